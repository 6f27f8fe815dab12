#include "persist/kept_tier.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/key_slot.h"
#include "persist/rdb_format.h"
#include "persist/rdb_reader.h"
#include "persist/rdb_writer.h"

namespace torc {
namespace {

// A state marked TORCTIER2 may lack its newest rows, so the start loads all keys instead.
constexpr std::string_view kKeptTierMagic = "TORCTIER3";
constexpr uint8_t kKeptTableFollows = 1;

void ReadKeptRows(RdbReader& reader, ColdFilter* filter) {
  for (std::string_view run = reader.String(); !run.empty(); run = reader.String()) {
    if (!filter->AddRun(run)) return reader.Fail("a run of rows is cut");
  }
}

void ReadKeptTable(RdbReader& reader, Tier* tier, KeptTier* kept) {
  const uint64_t db = reader.Length();
  const uint64_t partition = reader.Length();
  const uint64_t id = reader.Length();
  const uint64_t id_before = kept->tables.empty() ? 0 : kept->tables.back().rows->id;
  if (db >= INT32_MAX || partition >= static_cast<uint64_t>(kept->partition_count) ||
      id <= id_before || id > INT64_MAX) {
    return reader.Fail("a table is out of range");
  }
  KeptTier::Table table{.db = DbIndex(static_cast<uint32_t>(db)),
                        .partition = PartitionId(static_cast<uint16_t>(partition)),
                        .rows = tier->KeptTable(id),
                        .counts = {}};
  ReadKeptRows(reader, &table.rows->filter);
  table.counts = {.keys = table.rows->filter.size(), .expiries = reader.Length()};
  const auto bytes = static_cast<int64_t>(reader.Length());
  table.rows->row_expiries = table.counts.expiries;
  table.rows->earliest_ms = 0;  // the first search for due rows finds out
  tier->AddRowBytes(table.rows.get(), bytes);
  tier->AddColdBytes(table.rows.get(), bytes);
  kept->tables.push_back(std::move(table));
}

Status ReadKeptTier(Disk* disk, const std::string& path, Tier* tier, KeptTier* kept) {
  const auto file = disk->Open(path, Disk::Mode::kRead);
  if (!file.ok()) return file.status();
  const auto size_bytes = (*file)->Size();
  if (!size_bytes.ok()) return size_bytes.status();
  RdbFileSource source(file->get());
  RdbReader reader(&source, *size_bytes);
  if (reader.Bytes(kKeptTierMagic.size()) != kKeptTierMagic)
    reader.Fail("it is of another release");
  kept->snapshot_id = reader.Length();
  kept->hash_seed = reader.Length();
  kept->partition_count = static_cast<int>(std::min<uint64_t>(reader.Length(), kSlotCount));
  while (reader.ok() && reader.U8() == kKeptTableFollows) ReadKeptTable(reader, tier, kept);
  kept->checksum = reader.Length();
  const uint8_t next = reader.U8();
  const uint64_t sum = reader.Checksum();
  if (next != static_cast<uint8_t>(RdbOpcode::kEof) || reader.U64() != sum) {
    reader.Fail("its checksum is wrong");
  }
  return Status(reader.status()).WithContext(path);
}

}  // namespace

KeptTierWriter::KeptTierWriter(Disk* disk, const std::string& directory, const KeptTier& head)
    : file_(disk, {.directory = directory,
                   .temp_name = "temp-" + std::string(kKeptTierFile),
                   .name = std::string(kKeptTierFile)}) {
  RdbWriter writer(&out_);
  writer.Bytes(kKeptTierMagic);
  writer.Length(head.snapshot_id);
  writer.Length(head.hash_seed);
  writer.Length(static_cast<uint64_t>(head.partition_count));
}

void KeptTierWriter::AddTable(const TableOfRows& table) {
  RdbWriter writer(&out_, {.compress = false});
  writer.U8(kKeptTableFollows);
  writer.Length(table.place.db.value());
  writer.Length(table.place.partition.value());
  writer.Length(table.place.table);
  for (std::string run = table.filter->TakeRun(); !run.empty(); run = table.filter->TakeRun()) {
    writer.RawString(run);
    (void)file_.Append(out_.view()).ok();  // the file remembers an error for Finish
    out_.Clear();
  }
  writer.Length(0);
  writer.Length(table.counts.expiries);
  writer.Length(table.bytes);
}

Status KeptTierWriter::Finish(uint64_t checksum) {
  RdbWriter writer(&out_);
  writer.U8(0);
  writer.Length(checksum);
  TORC_RETURN_IF_ERROR(file_.Append(out_.view()));
  return file_.Finish();
}

Status LoadKeptTier(Disk* disk, const std::string& directory, Tier* tier) {
  KeptTier kept;
  Status read = ReadKeptTier(disk, directory + "/" + std::string(kKeptTierFile), tier, &kept);
  if (!read.ok()) kept.tables.clear();
  // Tables that were flushed, but could still be put back, had rows too.
  uint64_t unnamed = 0;
  for (const KeptTier::Table& table : kept.tables) {
    if (table.rows->id > unnamed) {
      tier->store().EraseRange(ColdTablePrefix(unnamed), ColdTablePrefix(table.rows->id));
    }
    unnamed = table.rows->id + 1;
  }
  tier->store().EraseRange(ColdTablePrefix(unnamed), ColdTablePrefix(UINT64_MAX));
  if (read.ok()) tier->kept() = std::move(kept);
  return read;
}

}  // namespace torc

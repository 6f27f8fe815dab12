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

constexpr std::string_view kKeptTierMagic = "TORCTIER1";
constexpr uint8_t kKeptTableFollows = 1;
constexpr size_t kKeptRowBytes = 5;
constexpr int kKeptHashShift = 64 - ColdFilter::kHashBits;
constexpr size_t kKeptRunBytes = kKeptRowBytes << 13;

void ReadKeptRows(RdbReader& reader, ColdFilter* filter) {
  for (std::string_view run = reader.String(); !run.empty(); run = reader.String()) {
    if (run.size() % kKeptRowBytes != 0) return reader.Fail("a run of rows is cut");
    for (size_t at = 0; at < run.size(); at += kKeptRowBytes) {
      uint64_t bits = 0;
      std::memcpy(&bits, run.data() + at, kKeptRowBytes);
      filter->Add(bits >> 1 << kKeptHashShift, (bits & 1) != 0 ? RowSize::kLarge : RowSize::kSmall);
    }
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
  table.rows->earliest_ms = reader.MsTime();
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
  if (reader.Bytes(kKeptTierMagic.size()) != kKeptTierMagic) reader.Fail("its format is unknown");
  kept->snapshot_id = reader.Length();
  kept->checksum = reader.Length();
  kept->hash_seed = reader.Length();
  kept->partition_count = static_cast<int>(std::min<uint64_t>(reader.Length(), kSlotCount));
  uint8_t next = reader.U8();
  for (; reader.ok() && next == kKeptTableFollows; next = reader.U8()) {
    ReadKeptTable(reader, tier, kept);
  }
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
  writer.Length(head.checksum);
  writer.Length(head.hash_seed);
  writer.Length(static_cast<uint64_t>(head.partition_count));
}

void KeptTierWriter::BeginTable(const ColdPlace& place) {
  RdbWriter writer(&out_);
  writer.U8(kKeptTableFollows);
  writer.Length(place.db.value());
  writer.Length(place.partition.value());
  writer.Length(place.table);
  counts_ = {};
  bytes_ = 0;
  earliest_ms_ = kNoColdDeadline;
}

void KeptTierWriter::AddRow(uint64_t hash, const RowFacts& facts) {
  const uint64_t bits = hash >> kKeptHashShift << 1 | (facts.size() == RowSize::kLarge ? 1 : 0);
  run_.append(reinterpret_cast<const char*>(&bits), kKeptRowBytes);
  counts_.Add({.keys = 1, .expiries = facts.has_expiry() ? 1U : 0U});
  bytes_ += facts.bytes();
  earliest_ms_ = std::min(earliest_ms_, facts.deadline_ms);
  if (run_.size() >= kKeptRunBytes) EndRun();
}

void KeptTierWriter::EndRun() {
  RdbWriter(&out_, {.compress = false}).RawString(run_);
  run_.clear();
  (void)file_.Append(out_.view()).ok();  // the file remembers an error for Finish
  out_.Clear();
}

void KeptTierWriter::EndTable() {
  if (!run_.empty()) EndRun();
  RdbWriter writer(&out_);
  writer.Length(0);
  writer.Length(counts_.expiries);
  writer.Length(bytes_);
  writer.MsTime(earliest_ms_);
}

Status KeptTierWriter::Finish() {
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

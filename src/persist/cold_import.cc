#include "persist/cold_import.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "persist/cold_codec.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

struct ListedTable {
  uint64_t db = 0;
  uint64_t id = 0;
  uint64_t row_count = 0;
};

Status ImportRow(const ColdImport& source, ColdReader& archive, DbIndex db, const RowName& name,
                 const ColdRow& head) {
  std::string body;
  std::optional<ColdRow> row = head;
  if (head.value.empty()) {
    TORC_RETURN_IF_ERROR(ReadRow(archive, name, RowSize::kLarge, &body));
    row = ColdRow::Parse(body);
  }
  const KeyRef key = source.owner_of(PartitionId(0)).Ref(name.key);
  Keyspace& owner = source.owner_of(key.partition);
  const TypeOps* const ops = row ? (*source.types)[static_cast<size_t>(row->type)] : nullptr;
  if (!row || ops == nullptr || owner.Peek(db, key)) return DamagedRow();
  Entry* const entry = RdbColdCodec().decode(*ops, name.key, *row, owner.options().limits);
  if (entry == nullptr) return DamagedRow();
  owner.Adopt(db, key, entry);
  if (KeyspaceTier* const tier = owner.tier()) {
    tier->spiller().Relieve({db, key.partition, entry});
    tier->spiller().WaitForDisk();
  }
  return Status::Ok();
}

}  // namespace

Status ImportColdKeys(const ColdImport& source) {
  constexpr uint64_t kKeysPerNote = 4096;
  ByteReader list(source.listed);
  const uint64_t id = list.U64();
  std::vector<ListedTable> tables;
  uint64_t total = 0;
  while (list.ok() && list.remaining() > 0) {
    tables.push_back({list.Varint(), list.Varint(), list.Varint()});
    total += tables.back().row_count;
    if (tables.back().db >= static_cast<uint64_t>(source.databases))
      return Status::Corruption("it has a database beyond those that 'databases' allows");
  }
  if (!list.ok()) return Status::Corruption("the list of its tables is damaged");
  const auto is_fatal = [&](const Status& read) {
    return !read.ok() && (source.lost_count == nullptr || IsPassingFailure(read));
  };
  const auto archive = source.open(source.path, id);
  if (is_fatal(archive.status())) return archive.status();
  uint64_t done = 0;
  for (size_t i = 0; archive.ok() && i < tables.size(); ++i) {
    const uint64_t end = done + tables[i].row_count;
    const DbIndex db(static_cast<uint32_t>(tables[i].db));
    Status imported;
    Status damage;
    const auto take = [&](const RowName& name, const ColdRow& head) {
      imported = ImportRow(source, **archive, db, name, head);
      if (imported.ok() && ++done % kKeysPerNote == 0) source.note_progress(done, total);
      return !is_fatal(imported) && !is_fatal(damage);
    };
    TORC_RETURN_IF_ERROR(ScanReadableHeads(**archive, tables[i].id, {}, take, &damage));
    if (is_fatal(imported)) return imported;
    if (is_fatal(damage)) return damage;
    if (done != end && source.lost_count == nullptr) return Status::Corruption("it lacks keys");
  }
  if (source.lost_count != nullptr) *source.lost_count = total - std::min(total, done);
  return Status::Ok();
}

}  // namespace torc

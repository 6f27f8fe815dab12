#include "node/available/available_files.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/crc.h"
#include "base/log.h"
#include "base/small_file.h"
#include "base/text.h"
#include "base/user_data.h"
#include "cluster/topology/metadata_record.h"
#include "node/available/former_log.h"
#include "node/available/policy_change.h"
#include "node/available/vnode.h"

namespace torc::cluster {
namespace {

constexpr const char* kPolicyFile = "policy";

}  // namespace

// --- Records

bool AvailableFiles::Replay(uint64_t boot, std::string_view records, available::Now now) {
  parts_.now = now;
  last_boot_ = boot;
  node_.Open();
  MakeRoom();
  return ReadRecords(records, this);
}

void AvailableFiles::MakeRoom() {
  for (size_t shard = 0; shard < node_.items().shard_count; ++shard) {
    Vnode& vnode = node_.VnodeOf(shard, parts_.now);
    vnode.values().keyspace().graveyard().Reclaim(SIZE_MAX);
    if (vnode.tier() == nullptr) continue;
    vnode.tier()->spiller().Relieve();
    vnode.tier()->spiller().WaitForDisk();
  }
}

void AvailableFiles::OnWriter(std::optional<PartitionId> partition, const available::Dot& last) {
  HolderOf(Slot()).coordinator().OnWriter(partition, last);
}

void AvailableFiles::OnItem(std::string_view name, const available::Item& item) {
  HolderOf(available::ItemTable::SlotOf(name)).coordinator().OnItem(name, item);
}

void AvailableFiles::OnDrop(std::string_view name) {
  HolderOf(available::ItemTable::SlotOf(name)).coordinator().OnDrop(name);
}

// --- The start

Status AvailableFiles::Start(Parts parts) {
  parts_ = std::move(parts);
  // A conversion removes segments only when the write-ahead log has all of their keys.
  const bool has_begun_conversion = node_.is_open();
  const auto former =
      ReadFormerLog(parts_.disk, parts_.directory,
                    [this](std::string_view records) { return Replay(0, records, parts_.now); });
  if (!former.ok()) return former.status();
  if (!has_begun_conversion && former->bytes < parts_.former_bytes_min) {
    Log(LogLevel::kWarning,
        "Cluster: clusterdir is damaged: a log in %s is missing, cut or old. What this node had of "
        "available keys comes back from the others, as far as they have it. Check its disk",
        parts_.directory.c_str());
  } else if (!former->damage.empty()) {
    Log(LogLevel::kNotice,
        "Cluster: %s. What is missing was not acknowledged, or comes back from the other nodes",
        former->damage.c_str());
  }
  const StatusOr<AvailablePolicy> policy = FindPolicy();
  if (!policy.ok()) return policy.status();
  if (policy->version > 0) {
    Log(LogLevel::kNotice,
        "Cluster: which keys are available was set by CLUSTER POLICY: "
        "cluster-available-prefix has no effect");
  } else if (node_.is_open()) {
    TORC_RETURN_IF_ERROR(CheckPrefixes(policy->rules));
  } else if (policy->rules.empty()) {
    return Status::Ok();
  }
  Begin(*policy);
  return former->paths.empty() ? Status::Ok() : Convert(former->paths);
}

// Two writes must never have one dot, so a node that may have forgotten some takes a new name.
void AvailableFiles::Begin(const AvailablePolicy& policy) {
  const available::Dot first = {available::WriterId(parts_.seed | 1), {}};
  const bool remembers_all = node_.is_open() && parts_.boot != 0 && last_boot_ == parts_.boot;
  node_.Open();
  if (!remembers_all) {
    for (auto& partition : node_.items().partitions) partition.last_write = first;
    std::string record;
    PutWriterRecord(std::nullopt, first, &record);
    (void)parts_.log->AppendAvailable(record);  // on a full disk all later records wait behind it
  }
  node_.Order([&](VnodeOrders& orders) {
    orders.policy = std::make_shared<const AvailablePolicy>(policy);
    orders.seed = first.writer.value();
  });
}

// Wherever it is interrupted, the next start does it again: to read the last segments on top of some
// or all of their result gives that result.
Status AvailableFiles::Convert(const std::vector<std::string>& paths) {
  const std::string doing = "moving the available keys in " + parts_.directory + " into the log";
  for (size_t shard = 0; shard < node_.items().shard_count; ++shard) {
    for (available::ItemTable::Cursor cursor; cursor.slot < kSlotCount; MakeRoom()) {
      std::string records;
      node_.VnodeOf(shard, parts_.now)
          .coordinator()
          .AppendSnapshot(&cursor, kBatchBytesGoal, &records);
      if (!parts_.log->AppendAvailable(records))
        return Status(parts_.log->trouble()).WithContext(doing);
    }
  }
  if (Status synced = parts_.log->SyncNow(); !synced.ok())
    return std::move(synced).WithContext(doing);
  for (const std::string& path : paths) {
    TORC_RETURN_IF_ERROR(parts_.disk->Remove(path));
    TORC_RETURN_IF_ERROR(parts_.disk->SyncDirectory(parts_.directory));
  }
  Log(LogLevel::kNotice, "Cluster: finished %s. Earlier releases cannot read it", doing.c_str());
  return Status::Ok();
}

Status AvailableFiles::CheckPrefixes(const AvailableRules& rules) {
  const RuleTable table(AvailablePolicy{.rules = rules}.Rows());
  for (int i = 0; i < kSlotCount; ++i) {
    const Slot slot(static_cast<uint16_t>(i));
    for (const auto& [db, key] : HolderOf(slot).KeysIn(slot)) {
      if (table.Find(DbIndex(db), key).is_available() || !HolderOf(slot).values().Has({key, db}))
        continue;
      return Status::InvalidArgument(Format(
          "this node has the available key '%s', which no cluster-available-prefix begins: set the "
          "prefixes as they were, delete such keys, and then take the prefix away",
          ShownData(key).c_str()));
    }
  }
  return Status::Ok();
}

// --- The policy

StatusOr<AvailablePolicy> AvailableFiles::FindPolicy() {
  StatusOr<AvailablePolicy> read = ReadPolicy();
  const bool is_missing = read.status().code() == StatusCode::kNotFound;
  const bool is_lost =
      is_missing ? node_.is_open() : read.status().code() == StatusCode::kCorruption;
  if (is_lost && parts_.policy.has_value()) {
    Log(LogLevel::kWarning,
        "Cluster: clusterdir is damaged: %s/%s is missing or cannot be read. It is rebuilt from "
        "the topology",
        parts_.directory.c_str(), kPolicyFile);
    TORC_RETURN_IF_ERROR(WritePolicy(*parts_.policy));
    return *parts_.policy;
  }
  if (!is_missing) return read;
  AvailableRules configured = RulesOfPrefixes(parts_.prefixes);
  if (configured.size() > AvailablePolicy::kConfiguredRulesMax) {
    return Status::InvalidArgument(
        Format("available keys have at most %zu prefixes", AvailablePolicy::kConfiguredRulesMax));
  }
  return AvailablePolicy{.rules = std::move(configured)};
}

// u64 version · the policy · u32 CRC32C of both.
StatusOr<AvailablePolicy> AvailableFiles::ReadPolicy() const {
  const std::string path = parts_.directory + "/" + kPolicyFile;
  const auto bytes = ReadSmallFile(parts_.disk, path, MetadataRecord::kBytesMax);
  if (!bytes.ok()) return bytes.status();
  const std::string_view body = std::string_view(*bytes).substr(0, bytes->size() - 4);
  const bool is_whole =
      bytes->size() >= 12 && LoadLe<uint32_t>(body.data() + body.size()) == Crc32c(0, body);
  const auto policy =
      is_whole ? DecodePolicy(body.substr(8), LoadLe<uint64_t>(body.data())) : std::nullopt;
  if (!policy) return Status::Corruption(path + " is damaged: copy that file from another node");
  return *policy;
}

Status AvailableFiles::WritePolicy(const AvailablePolicy& policy) const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U64(policy.version);
  out.Bytes(EncodePolicy(policy));
  out.U32(Crc32c(0, bytes));
  TORC_RETURN_IF_ERROR(parts_.disk->MakeDirectory(parts_.directory));
  return ReplaceWholeFile(parts_.disk, parts_.directory, kPolicyFile, bytes);
}

Status AvailableFiles::Adopt(const AvailablePolicy& policy) {
  TORC_RETURN_IF_ERROR(WritePolicy(policy));
  if (node_.orders().policy == nullptr) Begin(policy);
  node_.Order([&](VnodeOrders& orders) {
    orders.policy = std::make_shared<const AvailablePolicy>(policy);
  });
  return Status::Ok();
}

}  // namespace torc::cluster

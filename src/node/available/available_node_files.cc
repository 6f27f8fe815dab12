// AvailableNode: its log, and the file with the policy.

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/crc.h"
#include "base/log.h"
#include "base/small_file.h"
#include "base/text.h"
#include "cluster/topology/metadata_record.h"
#include "net/clock.h"
#include "node/available/available_node.h"
#include "node/driver/boot_clock.h"

namespace torc::cluster {
namespace {

constexpr int64_t kSyncUs = 1'000'000;
// A log is written anew when it has so much more than the keys take.
constexpr uint64_t kRewriteBytesMin = uint64_t{64} << 20;
// What a tick adds to a snapshot: 20 MB/s.
constexpr size_t kSnapshotBytes = size_t{2} << 20;
constexpr const char* kPolicyFile = "policy";

}  // namespace

// --- The start

Status AvailableNode::Recover(const Disks& disks, NodeId self, uint64_t seed) {
  disks_ = disks;
  self_ = self;
  seed_ = seed;
  const auto files = disks.disk->List(disks.directory);
  const bool has_files = files.ok() && !files->empty();
  const bool has_policy = has_files && std::ranges::count(*files, kPolicyFile) > 0;
  const Status read = has_policy ? ReadPolicy() : Status::Ok();
  const bool is_lost = read.code() == StatusCode::kCorruption || (has_files && !has_policy);
  if (is_lost && disks.policy.has_value()) {
    Log(LogLevel::kWarning,
        "Cluster: clusterdir is damaged: %s/%s is missing or cannot be read. It is rebuilt from "
        "the topology",
        disks.directory.c_str(), kPolicyFile);
    policy_.reset();
    return Adopt(*disks.policy);
  }
  TORC_RETURN_IF_ERROR(read);
  if (policy_ == nullptr) {
    // A first policy may have been on its way to the disk.
    const auto is_log = [](const std::string& name) { return !name.starts_with(kPolicyFile); };
    if (!has_files || std::ranges::none_of(*files, is_log)) return Status::Ok();
    return Status::InvalidArgument(disks.directory +
                                   " has available keys, but there is no cluster-available-prefix: "
                                   "set it as it was, or remove that folder on all nodes");
  }
  TORC_RETURN_IF_ERROR(Open());
  if (policy_->version == 0) return CheckPrefixes();
  Log(LogLevel::kNotice,
      "Cluster: which keys are available was set by CLUSTER POLICY: cluster-available-prefix has "
      "no "
      "effect");
  return Status::Ok();
}

// u64 version · the policy · u32 CRC32C of both.
Status AvailableNode::ReadPolicy() {
  const std::string path = disks_.directory + "/" + kPolicyFile;
  const auto bytes = ReadSmallFile(disks_.disk, path, MetadataRecord::kBytesMax);
  if (!bytes.ok()) return bytes.status();
  const std::string_view body = std::string_view(*bytes).substr(0, bytes->size() - 4);
  const bool is_whole =
      bytes->size() >= 12 && LoadLe<uint32_t>(body.data() + body.size()) == Crc32c(0, body);
  const auto policy =
      is_whole ? DecodePolicy(body.substr(8), LoadLe<uint64_t>(body.data())) : std::nullopt;
  if (!policy) return Status::Corruption(path + " is damaged: copy that file from another node");
  policy_ = std::make_shared<const AvailablePolicy>(*policy);
  if (policy->next) survey_.emplace();
  return Status::Ok();
}

Status AvailableNode::Adopt(const AvailablePolicy& policy) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U64(policy.version);
  out.Bytes(EncodePolicy(policy));
  out.U32(Crc32c(0, bytes));
  TORC_RETURN_IF_ERROR(disks_.disk->MakeDirectory(disks_.directory));
  TORC_RETURN_IF_ERROR(ReplaceWholeFile(disks_.disk, disks_.directory, kPolicyFile, bytes));
  if (policy_ == nullptr) TORC_RETURN_IF_ERROR(Open());
  survey_.reset();
  if (policy.next) survey_.emplace();
  const std::lock_guard lock(mutex_);
  policy_ = std::make_shared<const AvailablePolicy>(policy);
  return Status::Ok();
}

Status AvailableNode::Open() {
  const std::lock_guard lock(mutex_);
  auto coordinator = std::make_unique<available::Coordinator>(self_);
  auto values = std::make_unique<AvailableValues>(coordinator.get(), &options_, &meter_, process_);
  log_ = std::make_unique<AvailableLog>(disks_.disk, disks_.directory, disks_.boot);
  const available::Now now = {BootNow(), WallClockNow()};
  values->SetNow(now);
  std::unique_ptr<AvailableTier> tier;
  if (const KeyspaceTier* const of_shard = process_.dataset->shards()[0]->tier()) {
    tier = std::make_unique<AvailableTier>(values.get(), &of_shard->shared(), disks_.wake);
    tier->Configure(memory_limit_bytes_, is_removable_);
  }
  const auto found = log_->Recover([&](std::string_view records) {
    if (tier != nullptr) {
      tier->spiller().Relieve();
      tier->spiller().WaitForDisk();
    }
    return coordinator->Recover(records, now);
  });
  if (!found.ok()) return found.status();
  const bool is_short = found->bytes < disks_.log_bytes_min;
  if (is_short) {
    Log(LogLevel::kWarning,
        "Cluster: clusterdir is damaged: a log in %s is missing, cut or old. What this node had of "
        "available keys comes back from the others, as far as they have it. Check its disk",
        disks_.directory.c_str());
  } else if (!found->damage.empty()) {
    Log(LogLevel::kNotice,
        "Cluster: %s. What is missing was not acknowledged, or comes back from the other nodes",
        found->damage.c_str());
  }
  coordinator->BeginWriting(available::WriterId(seed_ | 1),
                            found->is_whole && found->damage.empty() && !is_short);
  TORC_RETURN_IF_ERROR(log_->Begin(coordinator->WriterRecord()));
  coordinator_ = std::move(coordinator);
  values_ = std::move(values);
  tier_ = std::move(tier);
  return Status::Ok();
}

Status AvailableNode::CheckPrefixes() const {
  for (int i = 0; i < kSlotCount; ++i) {
    for (const auto& [db, key] : KeysIn(Slot(static_cast<uint16_t>(i)))) {
      if (RuleOf(policy_->rules, DbIndex(db), key) != nullptr || !values_->Has({key, db})) continue;
      return Status::InvalidArgument(
          Format("%s has the available key '%s', which no cluster-available-prefix begins: set the "
                 "prefixes as they were, delete such keys, and then take the prefix away",
                 disks_.directory.c_str(), key.c_str()));
    }
  }
  return Status::Ok();
}

// --- Writing

uint64_t AvailableNode::log_bytes() const {
  return log_ == nullptr ? 0 : log_->older_bytes() + log_->segment_bytes();
}

// A disk that is full may have room later: then all goes on, and until then nobody gets an answer.
bool AvailableNode::WriteDown() {
  StatusOr<bool> is_whole = true;
  if (is_broken()) {
    if (Status begun = log_->Begin(unwritten_); !begun.ok()) is_whole = std::move(begun);
  } else if (!unwritten_.empty()) {
    is_whole = log_->AppendPart(unwritten_, available::kTurnBytesGoal);
  }
  if (!is_whole.ok()) {
    if (!is_broken()) {
      Log(LogLevel::kWarning,
          "Cluster: available keys cannot be written down: %s. Check space and permissions in dir",
          is_whole.status().message().c_str());
    }
    broken_ = true;
    snapshot_.reset();
    unsent_.clear();  // repair will find what they had
    return false;
  }
  if (!*is_whole) return false;
  unwritten_.clear();
  broken_ = false;
  written_ = taken_[0];
  return true;
}

void AvailableNode::Sync() {
  const MonoUs now = BootNow();
  const bool is_due = written_ > synced_ && (disks_.syncs_first || now >= next_sync_);
  if (syncs_ > 0 || !is_due) return;
  ++syncs_;
  next_sync_ = now + kSyncUs;
  log_->Sync(disks_.queue, [this, batch = written_](const Status& status) {
    --syncs_;
    if (!status.ok()) {
      Log(LogLevel::kWarning,
          "Cluster: the log of available keys cannot be synced: %s. Repair the disk and restart "
          "this node",
          status.message().c_str());
      return;
    }
    synced_ = batch;
  });
}

void AvailableNode::Snapshot() {
  if (!snapshot_) {
    const bool is_long =
        log_bytes() > kRewriteBytesMin + 2 * uint64_t{coordinator_->table().size_bytes()};
    if (!is_long || is_broken()) return;
    // After a failure the next turn begins another one.
    broken_ = !log_->Begin(coordinator_->WriterRecord()).ok();
    if (is_broken()) return;
    snapshot_.emplace();
    if (tier_ != nullptr) return tier_->ReadAhead(*snapshot_, kSnapshotBytes);
  }
  std::string records;
  coordinator_->AppendSnapshot(&*snapshot_, kSnapshotBytes, &records);
  if (tier_ != nullptr) tier_->ReadAhead(*snapshot_, kSnapshotBytes);
  broken_ = !log_->Append(records).ok();
  if (!is_broken() && snapshot_->slot < kSlotCount) return;
  snapshot_.reset();
  if (is_broken()) return;
  ++syncs_;
  log_->Sync(disks_.queue, [this, number = log_->number()](const Status& status) {
    --syncs_;
    const Status dropped = status.ok() ? log_->DropBefore(number) : status;
    if (dropped.ok()) return;
    Log(LogLevel::kWarning,
        "Cluster: old logs of available keys stay: %s. Check space and permissions in dir",
        dropped.message().c_str());
  });
}

}  // namespace torc::cluster

// ShardGroups: whether a call may run here. Redis Cluster's rules and words.

#include <algorithm>

#include "base/key_slot.h"
#include "base/text.h"
#include "command/blocking.h"
#include "command/dispatcher.h"
#include "command/key_extraction.h"
#include "command/pubsub.h"
#include "command/session.h"
#include "command/tracking.h"
#include "command/transaction.h"
#include "node/driver_bug.h"
#include "node/shard_groups.h"
#include "resp/errors.h"

namespace torc::cluster {
namespace {

constexpr std::string_view kBehindRefused =
    "TRYAGAIN a command before this one belongs to another node";
constexpr std::string_view kWaitOver =
    "UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)";

}  // namespace

bool ShardGroups::SlotOf(const Command& command, Argv argv, const KeyRef& hint, int* slot) const {
  const KeySpec* const specs = command.spec.keys.data();
  const bool has_one_key =
      hint.text.data() != nullptr && specs[0].last == 0 && specs[1].begin == KeySpec::Begin::kNone;
  if (has_one_key) {
    const int own = KeySlot(hint.text).value();
    if (*slot != kNoSlot && *slot != own) return false;
    *slot = own;
    return true;
  }
  // What does not fit the specs is refused by the command itself.
  const auto keys = KeysOf(command, argv);
  if (!keys) return true;
  for (const KeyArgument& key : *keys) {
    const int own = KeySlot(argv[key.position]).value();
    if (*slot != kNoSlot && *slot != own) return false;
    *slot = own;
  }
  return true;
}

bool ShardGroups::SlotOfQueue(const Session& session, int* slot) const {
  std::vector<std::string_view> views;
  for (size_t i = 0; i < session.transaction->size(); ++i) {
    const Argv argv = session.transaction->Args(i, &views);
    if (!SlotOf(session.transaction->command(i), argv, {}, slot)) return false;
  }
  return true;
}

PartitionId ShardGroups::PartitionOfSlot(int slot) const {
  return PartitionOf(Slot(static_cast<uint16_t>(slot)), static_cast<int>(groups_.size()));
}

std::string_view ShardGroups::Refusal(const Session& session, const Command& command, Argv argv,
                                      const KeyRef& hint) {
  if (parts_.available != nullptr) [[unlikely]] {
    const std::string_view verdict = JudgeAvailable(session, command, argv, hint);
    if (!verdict.empty()) return verdict;
  }
  int slot = kNoSlot;
  const bool runs_queue = command.Has(kRunsQueue) && session.transaction != nullptr;
  const bool fits = runs_queue ? SlotOfQueue(session, &slot) : SlotOf(command, argv, hint, &slot);
  slot_ = slot;
  write_copies_ = session.write_copies == WriteCopies::kConfigured ? *parts_.write_copies
                                                                   : session.write_copies;
  if (!fits) return errors::kCrossSlot;
  if (slot == kNoSlot) return {};
  if (session.forward_round != 0 && HasRefused(session)) [[unlikely]]
    return kBehindRefused;
  const PartitionId partition = PartitionOfSlot(slot);
  if (Of(partition).paused_.Has(partition)) return kLater;
  const bool is_held = Holds(partition);
  if (GroupOf(partition).leading) {
    // Another shard's is judged again where it runs, once that shard has it or is borrowed.
    // What else reads, too: a script, a transaction.
    if (!command.Has(kWrite) && IsPlanted(DriverBug::kReadNotHeld)) return {};
    const bool only_writes = command.Has(kWrite) && write_copies_ == WriteCopies::kOne;
    if (is_held) Touch(partition, only_writes ? WriteCopies::kOne : WriteCopies::kMost);
    return {};
  }
  if (!is_held && session.readonly && MayReadCopy(session, command, partition)) return {};
  // Any node begins a walk.
  if (command.spec.name == "clusterscan" && argv[1] == "0") return {};
  if (session.forward_round != 0) NoteRefused(session);
  return Redirect(slot, session);
}

std::string_view ShardGroups::RefusalInScript(const Command& command, Argv argv) {
  if (parts_.available != nullptr && ModeOf(command, argv, {}) != KeyMode::kStrong) {
    return "ERR Script attempted to access an available key (cluster-available-prefix)";
  }
  if (!SlotOf(command, argv, {}, &slot_)) {
    return "ERR Script attempted to access keys that do not hash to the same slot";
  }
  if (slot_ == kNoSlot) return {};
  const PartitionId partition = PartitionOfSlot(slot_);
  if (!GroupOf(partition).leading) {
    return "ERR Script attempted to access a non local key in a cluster node";
  }
  Touch(partition);
  return {};
}

bool ShardGroups::MayReadCopy(const Session& session, const Command& command,
                              PartitionId partition) const {
  const bool may = command.Has(kReadonly) && !command.Has(kBlocking) &&
                   session.transaction == nullptr && !picture_.primaries.empty();
  if (!may || GroupOf(partition).leading) return false;
  const std::vector<uint16_t>& replicas = picture_.replicas[partition.value()];
  return std::any_of(replicas.begin(), replicas.end(),
                     [this](uint16_t node) { return picture_.nodes[node].myself; });
}

bool ShardGroups::ReadCopy(Session& session, const Command& command, Argv argv) {
  if (slot_ == kNoSlot || !MayReadCopy(session, command, PartitionOfSlot(slot_))) return false;
  Shard& copies = *Of(PartitionOfSlot(slot_)).copies_;
  copies.BeginTurn();
  copies.keyspace().SuspendExpiry(true);  // what is due is hidden, and left to the primary
  copies.Execute(session, argv);
  return true;
}

void ShardGroups::EndListening(PartitionId partition) {
  const Services& services = parts_.shard->services();
  const auto is_there = [&](std::string_view key) {
    return parts_.shard->keyspace().Ref(key).partition == partition;
  };
  for (Session* session : services.process->blocking->WaitingForAny(is_there)) {
    services.dispatcher->EndWait(*session, kWaitOver);
  }
  parts_.shard->keyspace().watches().NoteChangeOf(is_there);
  services.process->tracking->InvalidateIf(is_there);
  for (const Services* shard : services.process->shards) shard->pubsub->EndShardChannels(is_there);
}

// Another node has sent more already, perhaps for the same key: nothing of it may run before what was
// refused, which comes again with the next round.
bool ShardGroups::HasRefused(const Session& session) const {
  const auto found = refused_rounds_.find(session.id.value());
  return found != refused_rounds_.end() && found->second == session.forward_round;
}

void ShardGroups::NoteRefused(const Session& session) {
  constexpr size_t kConnectionsMax = 4096;  // the oldest have ended
  refused_rounds_[session.id.value()] = session.forward_round;
  if (refused_rounds_.size() > kConnectionsMax) refused_rounds_.erase(refused_rounds_.begin());
}

uint16_t ShardGroups::PrimaryOf(PartitionId partition) const {
  if (picture_.primaries.empty()) return ClusterPicture::kNobody;
  const uint16_t primary = picture_.primaries[partition.value()];
  const bool is_there = primary != ClusterPicture::kNobody && !picture_.nodes[primary].failed;
  return is_there ? primary : ClusterPicture::kNobody;
}

bool ShardGroups::PrimaryElsewhere(PartitionId partition) const {
  const uint16_t primary = PrimaryOf(partition);
  return primary != ClusterPicture::kNobody && !picture_.nodes[primary].myself;
}

std::string_view ShardGroups::Redirect(int slot, const Session& session) {
  if (picture_.primaries.empty()) return errors::kClusterDown;
  const PartitionId partition = PartitionOfSlot(slot);
  if (!PrimaryElsewhere(partition)) return errors::kSlotNotServed;
  const ClusterNodeView& node = picture_.nodes[picture_.primaries[partition.value()]];
  WriteMoved(slot, node, session, picture_.endpoint_type, &redirect_);
  return redirect_;
}

}  // namespace torc::cluster

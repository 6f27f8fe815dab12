// ShardGroups: whether a call may run here. Redis Cluster's rules and words.

#include <algorithm>

#include "base/key_slot.h"
#include "base/text.h"
#include "command/blocking.h"
#include "command/dispatcher.h"
#include "command/pubsub.h"
#include "command/session.h"
#include "command/tracking.h"
#include "command/transaction.h"
#include "node/available/available_node.h"
#include "node/driver_bug.h"
#include "node/shard/shard_groups.h"
#include "resp/errors.h"

namespace torc::cluster {
namespace {

// Nodes within reach have a change of the topology some heartbeats after it is committed.
constexpr int64_t kTextSpreadsUs = 500'000;

constexpr std::string_view kBehindRefused =
    "TRYAGAIN a command before this one belongs to another node";
constexpr std::string_view kWaitOver =
    "UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)";

ClusterSession& ClusterPartOf(Session& session, const ShardGroups::Parts& parts) {
  if (session.cluster == nullptr) [[unlikely]] {
    session.cluster = std::make_unique<ClusterSession>(
        static_cast<size_t>(parts.options->keyspace.partition_count), parts.now().value());
  }
  return *session.cluster;
}

size_t BytesOf(Argv argv) {
  size_t bytes = 0;
  for (const std::string_view arg : argv) bytes += arg.size();
  return bytes;
}

// Whether the call may bring data, now and not at a later EXEC.
bool MayGrow(const Session& session, const Command& command) {
  if (session.transaction != nullptr) {
    return command.Has(kRunsQueue) &&
           (session.transaction->flags() & (kWrite | kMayReplicate)) != 0;
  }
  return command.Has(kDenyOom) ||
         (command.spec.group == torc::Group::kScripting && !command.Has(kReadonly));
}

// For WAIT and WAITAOF. Without a partition it may concern any.
void NoteWrite(Session& session, std::optional<PartitionId> partition, WriteCopies copies,
               const ShardGroups::Parts& parts) {
  if (session.visiting) return;
  for (ClusterSession::Writes& writes : ClusterPartOf(session, parts).writes) {
    if (partition.has_value()) {
      writes.partitions[partition->value()] = true;
    } else {
      writes.partitions.assign(writes.partitions.size(), true);
    }
    if (copies == WriteCopies::kOne && !writes.unconfirmed_since_us.has_value()) {
      writes.unconfirmed_since_us = parts.now().value();
    }
  }
}

}  // namespace

ClusterSession& ShardGroups::SessionOf(Session& session) {
  return ClusterPartOf(session, parts_);
}

bool ShardGroups::SlotOfQueue(const Session& session, int* slot) const {
  std::vector<std::string_view> views;
  for (size_t i = 0; i < session.transaction->size(); ++i) {
    const Argv argv = session.transaction->Args(i, &views);
    if (!SlotOfCall(session.transaction->command(i), argv, {}, slot)) return false;
  }
  return true;
}

PartitionId ShardGroups::PartitionOfSlot(int slot) const {
  return PartitionOf(Slot(static_cast<uint16_t>(slot)), static_cast<int>(groups_.size()));
}

bool ShardGroups::AdmitsRead(Session& session, PartitionId partition) {
  const Group& group = groups_[partition.value()];
  const bool is_usual = group.leading && paused_.empty() && cluster_map_.policy == nullptr &&
                        (session.forward_round == 0 || !HasRefused(session)) && !session.forwards &&
                        !IsPlanted(DriverBug::kReadNotHeld);
  if (!is_usual) return false;
  session.reads_copy = false;
  if (session.cluster != nullptr) session.cluster->waits_since_us.reset();
  slot_ = group.first_slot;
  touched_.Add(partition);
  return true;
}

Route ShardGroups::RouteOf(Session& session, const Command& command, Argv argv,
                           const KeyRef& hint) {
  Route route = Judge(session, command, argv, hint);
  route.slot = slot_;
  return route;
}

[[gnu::always_inline]] inline Route ShardGroups::Judge(Session& session, const Command& command,
                                                       Argv argv, const KeyRef& hint) {
  // A visitor's was decided where its client is.
  session.reads_copy &= session.visiting;
  std::optional<int64_t> came_us;
  if (session.cluster != nullptr) came_us = std::exchange(session.cluster->waits_since_us, {});
  if (available_.in_use()) [[unlikely]] {
    const Route route = available_.Judge(session, command, argv, hint, &slot_);
    if (!route.is_local() && command.Has(kWrite) && !session.visiting) {
      for (auto& writes : ClusterPartOf(session, parts_).writes) writes.has_available = true;
    }
    if (!route.is_local()) return route;
  }
  int slot = kNoSlot;
  const bool runs_queue = command.Has(kRunsQueue) && session.transaction != nullptr;
  const bool fits =
      runs_queue ? SlotOfQueue(session, &slot) : SlotOfCall(command, argv, hint, &slot);
  slot_ = slot;
  write_copies_ = session.write_copies == WriteCopies::kConfigured ? *parts_.write_copies
                                                                   : session.write_copies;
  if (!fits) return Route::Refused(errors::kCrossSlot);
  if (slot == kNoSlot) {
    const bool publishes = command.Has(kPubsub) && command.Has(kMayReplicate) && !session.visiting;
    if (publishes && parts_.shared_state->messages_out.is_full()) return kRetryRoute;
    if (command.spec.name == "readonly") ClusterPartOf(session, parts_).said_readonly = true;
    if (command.Has(kAllPartitions) && session.transaction == nullptr && !session.visiting) {
      const Route route = JudgeWholeNode(session, command, argv, came_us);
      if (!route.is_local()) return route;
    }
    const bool may_write =
        command.Has(kWrite) || runs_queue || command.spec.group == torc::Group::kScripting;
    if (may_write) NoteWrite(session, std::nullopt, write_copies_, parts_);
    return {};
  }
  if (session.forward_round != 0 && HasRefused(session)) [[unlikely]]
    return Route::Refused(kBehindRefused);
  const PartitionId partition = PartitionOfSlot(slot);
  if (Of(partition).paused_.Has(partition)) {
    // A copy needs no primary.
    if (GroupOf(partition).leading || session.forward_round != 0) return kRetryRoute;
    const Route route = JudgeElsewhere(session, command, came_us);
    return session.reads_copy ? route : kRetryRoute;
  }
  // A visitor's was let in where its client is.
  if (MayGrow(session, command) && !session.visiting && GroupOf(partition).leading) {
    const size_t bytes = runs_queue ? session.transaction->allocated_bytes() : BytesOf(argv);
    const size_t limit_bytes = parts_.shard->eviction().budget().limit_bytes();
    const bool never_fits = limit_bytes != 0 && bytes > limit_bytes;
    if (never_fits && command.Has(kDenyOom)) return Route::Refused(errors::kOom);
    if (!window_.Admits(bytes)) return kRetryRoute;
  }
  if (!command.Has(kReadonly)) NoteWrite(session, partition, write_copies_, parts_);
  if (GroupOf(partition).leading) {
    // Another shard's is judged again where it runs, once that shard has it or is borrowed.
    // What else reads, too: a script, a transaction.
    if (!command.Has(kWrite) && IsPlanted(DriverBug::kReadNotHeld)) return {};
    const bool only_writes = command.Has(kWrite) && write_copies_ == WriteCopies::kOne;
    const WriteCopies copies = only_writes ? WriteCopies::kOne : WriteCopies::kMost;
    if (Holds(partition)) touched_.Add(partition, copies);
    return {};
  }
  if (!PrimaryElsewhere(partition) && cluster_map_count_ < Of(partition).cluster_map_count_) {
    // The partition's shard has heard who leads now, and this one is about to.
    copy_reads_.RetryAt(parts_.now().value() + CopyReads::kPatienceUs);
    return kRetryRoute;
  }
  // Any node begins a walk.
  if (command.spec.name == "clusterscan" && argv[1] == "0") return {};
  return JudgeElsewhere(session, command, came_us);
}

Route ShardGroups::JudgeElsewhere(Session& session, const Command& command,
                                  std::optional<int64_t> came_us) {
  if (session.forward_round != 0) NoteRefused(session);
  const PartitionId partition = PartitionOfSlot(slot_);
  if (session.forward_round != 0 || session.visiting) return Elsewhere(partition);
  if (parts_.forwards && command.full_name.starts_with("fcall")) {
    // A library that was just loaded here is still on its way to the node that runs the call.
    const int64_t now_us = parts_.now().value();
    if (!shared_.empty() || !text_waits_.empty() ||
        now_us < parts_.shared_state->text_kept_at_us + kTextSpreadsUs) {
      copy_reads_.RetryAt(now_us + kTextSpreadsUs / 10);
      return kRetryRoute;
    }
  }
  ReadLevel level = session.reads;
  if (level.copies == ReadCopies::kConfigured) level.copies = parts_.live->reads.copies;
  if (level.age_ms_max == ReadLevel::kAnyAge) level.age_ms_max = parts_.live->reads.age_ms_max;
  const int64_t current_us = Of(partition).copy_reads_.current_us(partition);
  session.reads_copy = level.copies != ReadCopies::kMost && current_us != CopyReads::kNoCopy &&
                       command.Has(kReadonly) && !command.Has(kBlocking) &&
                       session.transaction == nullptr &&
                       command.spec.group != torc::Group::kCluster;
  ClusterSession& client = ClusterPartOf(session, parts_);
  const bool takes_any = level.copies == ReadCopies::kOne && level.age_ms_max == ReadLevel::kAnyAge;
  const bool may_be_misled =
      client.said_readonly && session.reads.copies == ReadCopies::kOne &&
      parts_.shared_state->former_leads.MisleadsClient(partition, session.created_unix_ms / 1000);
  if (session.reads_copy && (!takes_any || may_be_misled)) {
    const int64_t now_us = parts_.now().value();
    const CopyReads::Read read{partition, level, current_us, came_us.value_or(now_us), now_us};
    const auto verdict = takes_any ? JudgeFormerLead(read) : copy_reads_.Judge(session, read);
    session.reads_copy = verdict == CopyReads::Verdict::kHere;
    if (verdict == CopyReads::Verdict::kLater) {
      client.waits_since_us = read.came_us;
      return kRetryRoute;
    }
  }
  if (!session.reads_copy) client.seen_elsewhere[partition.value()] = true;
  return session.reads_copy && !Holds(partition) ? Route() : Elsewhere(partition);
}

std::string_view ShardGroups::RefusalInScript(DbIndex db, const Command& command, Argv argv) {
  if (available_.in_use() && !available_.AreAllStrong(db, command, argv)) {
    return "ERR Script attempted to access an available key (cluster-available-prefix)";
  }
  if (!SlotOfCall(command, argv, {}, &slot_)) {
    return "ERR Script attempted to access keys that do not hash to the same slot";
  }
  if (slot_ == kNoSlot) return {};
  const PartitionId partition = PartitionOfSlot(slot_);
  if (!GroupOf(partition).leading) {
    return "ERR Script attempted to access a non local key in a cluster node";
  }
  touched_.Add(partition);
  return {};
}

int ShardGroups::ListAvailable(DbIndex db, int slot, size_t count_goal,
                               std::vector<std::string>* keys) {
  if (!available_.in_use()) return kSlotCount;
  return parts_.available->List(db, slot, count_goal, parts_.shard->now(), keys);
}

bool ShardGroups::ReadCopy(Session& session, Argv argv) {
  if (slot_ == kNoSlot) return false;
  const PartitionId partition = PartitionOfSlot(slot_);
  const bool is_there = Of(partition).copy_reads_.current_us(partition) != CopyReads::kNoCopy;
  if (!is_there || GroupOf(partition).leading) return false;
  Shard& copies = *Of(partition).copies_;
  copies.BeginTurn();
  copies.keyspace().SuspendExpiry(true);  // what is due is hidden, and left to the primary
  copies.Execute(session, argv);
  return true;
}

void ShardGroups::EndListening(PartitionId partition, Loss loss) {
  const Services& services = parts_.shard->services();
  const auto is_there = [&](std::string_view key) {
    return parts_.shard->keyspace().Ref(key).partition == partition;
  };
  for (Session* session : services.process->blocking->WaitingForAny(is_there)) {
    if (loss == Loss::kDeposed && !parts_.forwards) {
      services.dispatcher->EndWait(*session, kWaitOver);
      continue;
    }
    // Like a new command it waits until the next leader is known, and gets MOVED or is forwarded.
    const std::unique_ptr<BlockedCommand> blocked = services.process->blocking->Remove(*session);
    session->reply_mode = blocked->reply_mode;
    ClusterPartOf(*session, parts_).again = std::move(blocked->args);
    services.outbox->NoteOutput(*session);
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
  if (cluster_map_.primaries.empty()) return ClusterMap::kNobody;
  const uint16_t primary = cluster_map_.primaries[partition.value()];
  const bool is_there = primary != ClusterMap::kNobody && !cluster_map_.nodes[primary].failed;
  return is_there ? primary : ClusterMap::kNobody;
}

bool ShardGroups::PrimaryElsewhere(PartitionId partition) const {
  const uint16_t primary = PrimaryOf(partition);
  return primary != ClusterMap::kNobody && !cluster_map_.nodes[primary].myself;
}

Route ShardGroups::Elsewhere(PartitionId partition) const {
  if (cluster_map_.primaries.empty()) return Route::Refused(errors::kClusterDown);
  return PrimaryElsewhere(partition) ? Route::Redirect(PrimaryOf(partition))
                                     : Route{.kind = Route::Kind::kNoLeader};
}

std::string_view ShardGroups::Redirection(const Session& session, const Route& route) {
  WriteMoved(route.slot, cluster_map_.nodes[route.node], session, cluster_map_.endpoint_type,
             &redirect_);
  // Seldom written: all shards share the line.
  if (!parts_.shared_state->has_redirected) parts_.shared_state->has_redirected = true;
  return redirect_;
}

}  // namespace torc::cluster

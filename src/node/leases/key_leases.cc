#include "node/leases/key_leases.h"

#include <algorithm>

#include "command/observers/monitors.h"
#include "node/driver_bug.h"
#include "node/txn/trial.h"
#include "node/wire/call_keys.h"

namespace torc::cluster {
namespace {

// Longer than any lease.
constexpr int64_t kSuspendLeasesUs = 1'000'000;
// A locked key does not expire, so its lease ends this much earlier.
constexpr int64_t kBeforeDeadlineMs = 20;
constexpr int64_t kFarDeadlineMs = 60'000;

}  // namespace

bool IsOfTimelessType(const Command& command) {
  using enum torc::Group;
  constexpr torc::Group kTimeless[] = {kString, kList,   kSet,  kSortedSet, kHash,
                                       kGeo,    kBitmap, kJson, kBloom,     kCuckoo};
  return std::ranges::find(kTimeless, command.spec.group) != std::end(kTimeless);
}

bool IsLeasable(const Command& command) {
  const std::string_view tips = command.spec.tips;
  return command.reads_one_key && command.is_plain && !command.Has(kMayReplicate) &&
         (tips.empty() || tips == "NONDETERMINISTIC_OUTPUT_ORDER") && IsOfTimelessType(command);
}

void KeyLeases::Suspend(const ShardState& state) {
  state.shared().leases_keys_from_us = (state.now() + kSuspendLeasesUs).value();
}

KeyLeases::KeyLeases(CallLink* link, Scratch* scratch, Participant* participant)
    : link_(link), scratch_(scratch), participant_(participant) {
  link->Serve<KeyLeaseAsk>({.is_for_partition = true}, std::bind_front(&KeyLeases::Grant, this));
  link->Serve<KeyLeaseReturn>({}, std::bind_front(&KeyLeases::TakeBack, this));
}

void KeyLeases::TakeBack(ShardAddress from, const KeyLeaseReturn& returned) {
  const auto found = leases_.find({returned.db, returned.key});
  if (found == leases_.end()) return;
  Lease& lease = found->second;
  if (lease.id != returned.lease || lease.phase != Lease::Phase::kRecalled) return;
  std::erase_if(lease.readers, [&](const auto& reader) { return reader.first == from; });
  if (lease.readers.empty()) Release(&lease);
}

MonoUs KeyLeases::EndOfLease(DbIndex db, const KeyRef& key, MonoUs now) const {
  const ShardState& state = link_->state();
  const ShardGroupsParts& parts = state.parts;
  const bool is_open = participant_->Serves(key.partition) && !IsClosed(key.partition) &&
                       now.value() >= parts.shared_state->leases_keys_from_us &&
                       link_->state().TrustsLeases() && parts.live->hot_key_reads_per_s > 0 &&
                       !parts.shard->services().process->monitors->any() &&
                       db.value() < DatabasesOfNode(parts.options->command);
  if (!is_open || state.locks.IsWanted(key.partition, key.hash) ||
      participant_->HasWaiting(key.partition))
    return now;
  const Entry* const entry = parts.shard->keyspace().Peek(db, key).entry;
  if (entry == nullptr) return now;
  const int64_t now_ms = parts.clock->WallMs();
  int64_t deadline_ms = now_ms + kFarDeadlineMs;
  if (entry->has_expiry()) deadline_ms = std::min(deadline_ms, entry->expiry_ms());
  if (entry->has_parts_deadline()) deadline_ms = std::min(deadline_ms, entry->parts_deadline_ms());
  const int64_t life_us = (std::max(deadline_ms, now_ms) - now_ms - kBeforeDeadlineMs) * 1000;
  if (IsPlanted(DriverBug::kKeyLeaseOutlastsLead)) return now + 2 * kSuspendLeasesUs;
  return std::min(now + life_us, parts.shared_state->LeaseUntil(key.partition));
}

void KeyLeases::Grant(ShardAddress from, const KeyLeaseAsk& ask) {
  const Scratch::Key key(ask.db, ask.key);
  ShardState& state = link_->state();
  Keyspace& keyspace = state.keyspace();
  const KeyRef ref = keyspace.Ref(key.second);
  const MonoUs now = link_->now();
  const MonoUs until = EndOfLease(key.first, ref, now);
  KeyLeaseGrant grant{.db = ask.db, .key = ask.key, .serial = ask.serial};
  auto found = leases_.find(key);
  const bool may_grant = found == leases_.end() ? leases_.size() < kLeasesMax
                                                : found->second.phase == Lease::Phase::kHeld;
  if (until <= now || !may_grant) return link_->Send(from, Pack(std::move(grant)));
  if (found == leases_.end()) {
    // The term names the node, and the clock is the same for all its shards.
    last_number_ = std::max(last_number_ + 1, static_cast<uint64_t>(now.value()));
    const TxnId id{state.GroupOf(ref.partition).term.value(), last_number_};
    found = leases_.emplace(key, Lease{id, ref.partition, until}).first;
    state.locks.Lease(ref.partition, id, ref.hash);
  }
  Lease& lease = found->second;
  lease.until = std::max(lease.until, until);
  due_ = std::min(due_, lease.until);
  std::erase_if(lease.readers,
                [&](const auto& reader) { return reader.first == from || reader.second <= now; });
  lease.readers.emplace_back(from, lease.until);
  keyspace.pools().ClockOf(key.first, ref.text).Touch(keyspace.Peek(key.first, ref).entry);
  grant.lease = lease.id;
  grant.duration_us = static_cast<uint64_t>(until - now);
  // A renewal tells nothing new of the key, so it need not wait for a commit.
  if (ask.reads.empty()) return link_->Send(from, Pack(std::move(grant)));
  grant.replies = RunReads(ask, ref.partition);
  link_->SendWhenSafe(ref.partition, WriteCopies::kMost, from, Pack(std::move(grant)));
}

Words KeyLeases::RunReads(const KeyLeaseAsk& ask, PartitionId partition) {
  ShardState& state = link_->state();
  Shard& shard = state.shard();
  Session reader;
  reader.db = ask.db;
  const LockSet no_locks;
  std::vector<PendingEffect> effects;
  Trial trial({&state, scratch_, partition, shard.now(), &no_locks, &effects});
  Words replies;
  for (const Step& step : ask.reads) {
    const std::vector<std::string_view> argv = ViewsOf(step.args);
    const Command* const command =
        argv.size() < 2 ? nullptr : CommandOf(*state.parts.commands, argv);
    const bool may_run =
        command != nullptr && IsLeasable(*command) && step.op == Step::Op::kCommand &&
        step.db == ask.db && argv[1] == ask.key &&
        (!state.available.in_use() || state.available.AreAllStrong(step.db, *command, argv)) &&
        !(command->Has(kMayYield) && shard.IsLong(reader, *command, argv));
    std::string reply = may_run ? trial.Run(step) : "";
    const bool is_kept = reply.size() <= kReplyBytesMax && !reply.starts_with('-');
    replies.push_back(is_kept ? std::move(reply) : "");
  }
  return replies;
}

void KeyLeases::Recall(const Scratch::Key& key, Lease* lease) {
  if (lease->phase != Lease::Phase::kHeld) return;
  lease->phase = Lease::Phase::kRecalled;
  ++link_->state().shared().hot_key_recalls;
  for (const auto& [reader, until] : lease->readers) {
    link_->Send(reader, Pack(KeyLeaseRevoke{{lease->partition, key.first, key.second, lease->id}}));
  }
  if (IsPlanted(DriverBug::kKeyLeaseNotRecalled)) Release(lease);
}

void KeyLeases::Release(Lease* lease) {
  link_->state().locks.Release(lease->partition, lease->id);
  participant_->NoteUnlocked(lease->partition);
  lease->phase = Lease::Phase::kResting;
  lease->until = link_->now() + kRestUs;
  due_ = std::min(due_, lease->until);
  TellIfFree(lease->partition);
}

void KeyLeases::Look(MonoUs now) {
  const std::vector<TxnId> recalled = link_->state().locks.TakeRecalled();
  if (now < due_ && recalled.empty()) return;
  std::erase_if(leases_, [=](const auto& item) {
    return item.second.phase == Lease::Phase::kResting && now >= item.second.until;
  });
  due_ = MonoUs(INT64_MAX);
  for (auto& [key, lease] : leases_) {
    if (now >= lease.until) Release(&lease);
    if (std::ranges::count(recalled, lease.id) > 0) Recall(key, &lease);
    due_ = std::min(due_, lease.until);
  }
}

void KeyLeases::Close(PartitionId partition, std::function<void()> then) {
  if (IsPlanted(DriverBug::kKeyLeaseHandedOver)) return then();
  closed_[partition] = std::move(then);
  for (auto& [key, lease] : leases_) {
    if (lease.partition == partition) Recall(key, &lease);
  }
  TellIfFree(partition);
}

void KeyLeases::TellIfFree(PartitionId partition) {
  const auto closed = closed_.find(partition);
  if (closed == closed_.end() || closed->second == nullptr) return;
  const auto holds = [=](const auto& item) {
    return item.second.partition == partition && item.second.phase != Lease::Phase::kResting;
  };
  if (std::ranges::none_of(leases_, holds)) std::exchange(closed->second, nullptr)();
}

void KeyLeases::Follow(PartitionId partition) {
  Reopen(partition);
  std::erase_if(leases_, [&](const auto& item) {
    if (item.second.partition != partition) return false;
    link_->state().locks.Release(partition, item.second.id);
    return true;
  });
}

}  // namespace torc::cluster

#include "node/reads/local_reads.h"

#include <algorithm>
#include <utility>

#include "command/spec/key_extraction.h"
#include "node/driver_bug.h"
#include "node/leases/key_leases.h"
#include "node/shard/copy_applier.h"
#include "node/wire/call_keys.h"
#include "store/tier/keyspace_tier.h"

namespace torc::cluster {
namespace {

// The nodes' clocks differ by less. Nearer to its deadline only the leader can say whether a key lives.
constexpr int64_t kNearDeadlineMs = 100;
constexpr size_t kKeptKeysMax = 1024;

// Whether holds(command, text) for each key of the queue.
bool AllQueuedKeys(const Transaction& queue, const auto& holds) {
  std::vector<std::string_view> views;
  for (size_t i = 0; i < queue.size(); ++i) {
    const Command& command = queue.command(i);
    const auto of_command = [&](std::string_view text) { return holds(command, text); };
    if (!AllKeys(command, queue.Args(i, &views), of_command)) return false;
  }
  return true;
}

}  // namespace

// Without a BusyHost no command yields: the copies change between turns, whatever is locked.
LocalReads::LocalReads(CallLink* link, CopyApplier* applier)
    : link_(link),
      state_(&link->state()),
      applier_(applier),
      shared_(&state_->shared().copy_leases),
      dataset_(static_cast<int>(state_->groups.size())) {
  link->Serve({CallMessage::Kind::kRead},
              {.needs_all_shards = [this](const CallMessage& read) { return !HoldsKeysOf(read); }},
              [this](CallMessage&& read) { Answer(read); });
  const Services& own = state_->services();
  dataset_.AddShard(own.keyspace);
  process_.commands = own.process->commands;
  process_.types = own.process->types;
  process_.options = own.process->options;
  process_.clock = own.process->clock;
  process_.dataset = &dataset_;
  services_.process = &process_;
  services_.keyspace = own.keyspace;
  services_.eviction = own.eviction;
  services_.feed = own.feed;
  services_.dispatcher = own.dispatcher;
  services_.cluster_version = own.cluster_version;
}

bool LocalReads::Covers(const Session& session, const Command& command) const {
  if (!command.is_plain || !command.Has(kReadonly) || command.Has(kMayReplicate) ||
      (command.Has(kMayYield) && !command.has_one_key))
    return false;
  // EXISTS, TYPE, TTL and their kin, which leave the access clock alone.
  const bool only_looks = command.spec.group == torc::Group::kGeneric && command.Has(kFast) &&
                          !command.Has(kTouchesKeys);
  return (only_looks || IsOfTimelessType(command)) && state_->parts.options->reads_by_lease &&
         session.tracking == nullptr && session.forward_round == 0 && !session.reads_copy &&
         !state_->services().process->monitors->any();
}

bool LocalReads::CoversQueue(const Session& session) const {
  if (!session.watches.empty() ||
      (session.cluster != nullptr && session.cluster->watches != nullptr))
    return false;
  const Transaction& queue = *session.transaction;
  for (size_t i = 0; i < queue.size(); ++i) {
    const bool is_judged = i > 0 && &queue.command(i) == &queue.command(i - 1);
    if (!is_judged && !Covers(session, queue.command(i))) return false;
  }
  return true;
}

bool LocalReads::IsLeased(PartitionId partition, MonoUs now) const {
  if (IsPlanted(DriverBug::kCopyLeaseNeverLapses)) now = MonoUs(0);
  return now.value() < shared_->Of(partition).held_until_us && state_->TrustsLeases();
}

// The lease is read before the notices: the driver sets them in the other order.
bool LocalReads::IsCurrentAtCopy(const KeyRef& key, MonoUs now) const {
  const LocalReads& peer = peers_.Of(key.partition);
  const UnappliedKeys& unapplied = peer.unapplied_;
  return IsLeased(key.partition, now) &&
         unapplied.last_notice(key.partition) == shared_->Of(key.partition).last_notice &&
         !unapplied.MayHave(key) && !peer.applier_->HasWaiting(key.partition) &&
         state_->shared().copy_faults.Of(key.partition) == 0;
}

bool LocalReads::AddKey(const Session& session, const Command& command, std::string_view text,
                        MonoUs now) {
  const KeyRef key = state_->keyspace().Ref(text);
  if (!state_->Holds(key.partition) || !state_->available.IsPlainlyStrong(session.db, text))
    return false;
  const bool is_used = !session.no_touch && command.spec.group != torc::Group::kGeneric;
  ShardState& owner = state_->Of(key.partition);
  if (IsCurrentAtCopy(key, now)) {
    keys_.push_back({key, owner.copy_shard.get(), true, is_used});
    return true;
  }
  const LocalGroup& group = owner.groups[key.partition];
  keys_.push_back({key, owner.parts.shard});
  return group.leading && !owner.groups.paused().Has(key.partition) &&
         !group.tail.MayHaveChanged(text) &&
         (!owner.locks.IsWanted(key.partition, key.hash) ||
          IsPlanted(DriverBug::kLockUnseenByRead));
}

bool LocalReads::AddKeys(const Session& session, const Command& command, Argv argv, MonoUs now) {
  return AllKeys(command, argv,
                 [&](std::string_view text) { return AddKey(session, command, text, now); });
}

bool LocalReads::FindEntry(DbIndex db, Key* key) const {
  const Keyspace& keyspace = key->source->keyspace();
  key->entry = PeekInMemory(keyspace, db, key->ref).entry;
  // Only the leader knows who fills a key.
  const KeyspacePools& pools = services_.keyspace->pools();
  if (key->entry == nullptr && key->is_copy && pools.fills() != nullptr &&
      pools.all()[pools.IdOf(db, key->ref.text)].rule->leases_fills())
    return false;
  if (key->entry == nullptr)
    return keyspace.tier() == nullptr || !keyspace.tier()->MayBeCold(db, key->ref);
  const UnixMs latest = state_->shard().now() + (key->is_copy ? kNearDeadlineMs : 0);
  return !key->entry->ExpiredAt(latest) && !key->entry->PartsDueAt(latest);
}

bool LocalReads::FindCurrent(const Session& session, const Command& command, Argv argv,
                             MonoUs now) {
  keys_.clear();
  if (!AddKeys(session, command, argv, now)) return false;
  if (!command.has_one_key) return FindEntries(session.db);
  return FindEntry(session.db, keys_.data()) &&
         !(command.Has(kMayYield) && keys_[0].source->IsLong(session, command, argv));
}

bool LocalReads::FindEntries(DbIndex db) {
  constexpr size_t kTogether = 64;
  for (size_t i = 0; i < keys_.size(); ++i) {
    if (i % kTogether == 0) {
      EntryTable::Prefetch(std::min(kTogether, keys_.size() - i), [&](size_t ahead) {
        return keys_[i + ahead].source->keyspace().Seek(db, keys_[i + ahead].ref);
      });
    }
    if (!FindEntry(db, &keys_[i])) return false;
  }
  return !keys_.empty();
}

void LocalReads::Open(DbIndex db, MonoUs now) {
  const AccessClock& clock = services_.keyspace->access_clock();
  for (const Key& key : keys_) {
    Keyspace& keyspace = key.source->keyspace();
    dataset_.SetOwner(key.ref.partition, &keyspace);
    if (!key.is_copy) continue;
    ++unpublished_reads_;
    if (keyspace.now() != clock.now()) keyspace.SetNow(clock.now(), clock.kind());
    if (key.is_used) touches_.Add(db, key.ref, key.entry, now);
  }
}

bool LocalReads::Admit(const Session& session, const Command& command, Argv argv) {
  const MonoUs now = state_->now();
  return FindCurrent(session, command, argv, now) && AdmitKeys(session.db, now);
}

bool LocalReads::MayAdmitQueue(const Session& session) const {
  const MonoUs now = state_->now();
  return AllQueuedKeys(*session.transaction,
                       [&](const Command& /*command*/, std::string_view text) {
                         return MayAnswer(services_.keyspace->Ref(text), now);
                       });
}

// No command of a transaction yields, so a long one is no obstacle.
bool LocalReads::AdmitQueue(const Session& session) {
  const MonoUs now = state_->now();
  const auto add = [&](const Command& command, std::string_view text) {
    return AddKey(session, command, text, now);
  };
  keys_.clear();
  return AllQueuedKeys(*session.transaction, add) && FindEntries(session.db) &&
         AdmitKeys(session.db, now);
}

// Each key has been current since before the first was judged, so all are current at that instant.
bool LocalReads::AdmitKeys(DbIndex db, MonoUs now) {
  const auto is_proven = [&](const Key& key) {
    return key.is_copy ||
           (state_->shared().LeaseHolds(key.ref.partition, now) && state_->TrustsLeases());
  };
  if (!std::ranges::all_of(keys_, is_proven)) return false;
  Open(db, now);
  // INFO does not show what the copies count.
  KeyspaceStats& stats = services_.keyspace->stats();
  for (const Key& key : keys_) {
    if (key.is_copy) ++(key.entry != nullptr ? stats.hits : stats.misses);
  }
  return true;
}

void LocalReads::NoteDemand(size_t key_count) {
  const int64_t reads_per_s = state_->parts.live->copy_lease_reads_per_s;
  const int64_t second = state_->shard().now().value() / 1000;
  if (std::exchange(demand_second_, second) != second) demand_ = 0;
  if (demand_ >= reads_per_s) return;
  demand_ += static_cast<int64_t>(key_count * state_->shards().size());
  if (demand_ >= reads_per_s) shared_->wanted_until_us = state_->now().value() + kLeasesWantedUs;
}

bool LocalReads::HasHolders(PartitionId partition) const {
  const int64_t until_us = shared_->Of(partition).granted_until_us;
  return until_us != INT64_MIN && state_->now().value() < until_us;
}

bool LocalReads::MayAcknowledgeEarly(PartitionId partition) {
  shared_->Of(partition).early_unit = state_->GroupOf(partition).proposed;
  return !HasHolders(partition);
}

void LocalReads::Lead(PartitionId partition) {
  shared_->Of(partition).early_unit = 0;  // those of earlier terms may never have been appended
  ages_.NotePartition(partition, state_->now());
}

void LocalReads::OnLeased(const ToShard& message) {
  unapplied_.OnLeased(message);
  ages_.NotePartition(message.partition, state_->now());
}

void LocalReads::NoteAges(PartitionId partition, UnitNumber number) {
  if (IsPlanted(DriverBug::kChangeLeavesNoAge)) return;
  const MonoUs now = state_->now();
  state_->GroupOf(partition).tail.ForEachImage(number, [&](const UndoImage& image) {
    if (image.db == kSystemDb) return;
    image.is_of_table() ? ages_.NotePartition(partition, now)
                        : ages_.NoteKey(services_.keyspace->HashOf(image.key_text()), now);
  });
}

void LocalReads::Look(MonoUs now) {
  if (unpublished_reads_ > 0) shared_->keys_read += std::exchange(unpublished_reads_, 0);
  if (keys_.capacity() > kKeptKeysMax) keys_ = std::vector<Key>();
  ages_.DropIfUnused(now);
  touches_.AddKept(now);
  if (now >= touches_.due()) touches_.Flush();
}

}  // namespace torc::cluster

#include "node/available/available_tier.h"

#include <absl/container/flat_hash_set.h>

#include <algorithm>
#include <utility>

#include "available/message.h"
#include "command/tier/readiness.h"
#include "node/wire/call_keys.h"

namespace torc::cluster {

AvailableTier::AvailableTier(AvailableValues* values, Tier* tier, std::function<void()> wake)
    : values_(values) {
  Eviction* const eviction = values->services().eviction;
  KeyspaceTier::Attach(
      std::make_unique<KeyspaceTier>(&values->keyspace(), eviction, tier, std::move(wake)));
  tier_ = values->keyspace().tier();
  const auto evict = [values](DbIndex db, std::string_view key) {
    values->Evict({key, db.value()});
  };
  tier_->SetAvailable(evict, std::bind_front(&AvailableValues::NoteLost, values));
  // As in memory, the leader evicts for all.
  eviction->set_spared([&layout = values->coordinator().layout()](PartitionId partition) {
    const size_t i = partition.value();
    return i >= layout.owners.size() || layout.owners[i].empty() ||
           layout.owners[i][0] != layout.self;
  });
}

bool AvailableTier::Turn() {
  const bool was_awaited = tier_->reads().has_finished() && tier_->reads().Finish() != 0;
  if (tier_->shared().needs_eviction()) tier_->reads().StartEvicting();
  return was_awaited;
}

void AvailableTier::Tick() {
  const Keyspace& keyspace = values_->keyspace();
  uint64_t bytes = 0;
  for (const DbIndex db : keyspace.NonEmptyDatabases()) {
    for (int i = 0; i < keyspace.options().partition_count; ++i) {
      const ColdTablePtr& cold = keyspace.TableOf(db, PartitionId(static_cast<uint16_t>(i)))->cold;
      if (cold != nullptr) bytes += cold->cold_bytes;
    }
  }
  if (values_->services().eviction->is_suspended()) bytes = 0;
  tier_->shared().AddAvailableBytes(bytes - std::exchange(noted_bytes_, bytes));
  tier_->reads().Tick(true);
  if (tier_->shared().options().forced == TierOptions::Forced::kNone) return;
  spiller().NoteCommandRuns();
  spiller().SpillByForce();
}

void AvailableTier::LoadAll() {
  Keyspace& keyspace = values_->keyspace();
  for (const DbIndex db : keyspace.NonEmptyDatabases()) {
    Words keys;
    keyspace.ForEach(db, [&](const Entry& entry) { keys.emplace_back(entry.key()); },
                     {.reads_values = false});
    for (const std::string& text : keys) {
      const KeyRef key = keyspace.Ref(text);
      Entry* const entry = keyspace.Peek(db, key).entry;
      if (entry != nullptr && entry->is_backed())
        tier_->Unback(*keyspace.TableOf(db, key.partition), entry);
    }
  }
}

ColdReads::Need AvailableTier::NeedOf(DbIndex db, const Command& command, Argv argv) {
  using Need = ColdReads::Need;
  if (command.Has(kReadsNoValue)) return Need::kNone;
  const bool is_held = command.Has(kDenyOom) && (spiller().MustPause() || spiller().HoldsWriters());
  Need need = is_held ? Need::kWait : Need::kNone;
  for (const CallKey& key : KeysOfCall(command, db, argv)) {
    const KeyRef ref = values_->keyspace().Ref(key.text);
    const Need of_key = tier_->reads().Want(key.db, ref, FetchCauseOf(command));
    if (of_key != Need::kUnreadable || !RunsWithout(key.db, ref, command.value_need(argv)))
      need = std::max(need, of_key);
  }
  tier_->reads().Submit();
  if (need == Need::kWait) tier_->reads().NoteWaiter(0);
  return need;
}

// An only copy keeps the key until it is replaced: a restart may still read it from the log. A
// removal needs the versions that it removes, so elsewhere it is refused until repair has brought them.
bool AvailableTier::RunsWithout(DbIndex db, const KeyRef& key, ValueNeed need) {
  const auto& owners = values_->coordinator().layout().owners;
  const size_t partition = key.partition.value();
  const bool has_copies = partition < owners.size() && owners[partition].size() > 1;
  const bool runs = need == ValueNeed::kOverwrite || (need == ValueNeed::kRemoval && !has_copies);
  if (!runs && !has_copies) return false;
  if (values_->keyspace().Peek(db, key)) return true;
  values_->ForgetLost();
  return runs;
}

bool AvailableTier::AwaitsValueOf(std::string_view name) {
  const available::KeyName key = available::PartsOf(name).key;
  return tier_->reads().Want(DbIndex(key.db), values_->keyspace().Ref(key.text)) ==
         ColdReads::Need::kWait;
}

bool AvailableTier::Awaits(const available::Message& message) {
  using What = available::Message::Kind;
  if (!message.items.empty() && spiller().MustPause()) return true;
  if (tier_->shared().cold_bytes() == 0) return false;
  bool waits = false;
  for (const available::NamedItem& named : message.items) waits |= AwaitsValueOf(named.name);
  for (const available::Scope& scope : message.scopes) waits |= AwaitsValueOf(scope.name);
  // Repair sends what the other node lacks.
  absl::flat_hash_set<uint64_t> theirs;
  for (const available::Summary& summary : message.summaries) theirs.insert(summary.digest);
  const auto look = [&](const available::ItemTable::Entry& entry) {
    if (entry.is_lent && !theirs.contains(entry.digest)) waits |= AwaitsValueOf(entry.name);
    return true;
  };
  const available::ItemTable& table = values_->coordinator().table();
  if (message.kind == What::kWant)
    std::ranges::for_each(table.FindAll(Slot(message.place), message.digests), look);
  if (message.kind == What::kSummaries)
    table.ForEachInLeaves(Slot(message.place), message.leaf_count, message.leaves, look);
  tier_->reads().Submit();
  return waits;
}

bool AvailableTier::AwaitsSnapshot(available::ItemTable::Cursor cursor, size_t bytes_goal) {
  constexpr size_t kItemsPerWalk = 16;
  bool waits = false;
  for (size_t bytes = 0; cursor.slot < kSlotCount && bytes < bytes_goal;) {
    for (const auto& entry : values_->coordinator().table().Walk(&cursor, kItemsPerWalk)) {
      bytes += entry.name.size() + entry.encoded_bytes;
      if (entry.is_lent) waits |= AwaitsValueOf(entry.name);
    }
  }
  tier_->reads().Submit();
  return waits;
}

}  // namespace torc::cluster

#pragma once

// AvailableValues: a shard's available keys as ordinary values in an ordinary keyspace, on which the
// commands' own handlers run. It follows the coordinator's items, which have the versions.
//
// What it shows does not depend on the time: of each item the latest version, and of a key that was
// given several types apart the first of string, hash, set and sorted set. Expiry is a change of the
// items (Settle).

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "available/coordinator.h"
#include "engine/shard.h"
#include "node/available/item_copier.h"
#include "node/available/value_changes.h"

namespace torc::cluster {

using KeyEvents = std::vector<ChangeRecord::Event>;

// Nothing: available keys cannot have this type.
std::optional<available::Kind> KindOf(const Entry& entry);

// The command that removes a part of such a value.
inline std::string_view RemovalOf(available::Kind kind) {
  if (kind == available::Kind::kHash) return "HDEL";
  return kind == available::Kind::kSet ? "SREM" : "ZREM";
}

// A string, field or member as an item has it.
struct PartValue {
  std::string bytes{};
  UnixMs expires{};
};
// Nothing if the entry has no such field or member.
std::optional<PartValue> PartOf(const Entry& entry, std::string_view field);
// Its fields or members. A string has one part, without a name.
std::vector<std::string> PartNamesOf(const Entry& entry);
inline UnixMs ExpiryOf(const Entry& entry) {
  return UnixMs(entry.has_expiry() ? std::max<int64_t>(entry.expiry_ms(), 1) : 0);
}

class AvailableValues final : public available::ValueStore {
 public:
  // Who changes the items just now.
  enum class Writer : uint8_t {
    kOther,    // another node, or time
    kCommand,  // which has events of its own
    kHandler,  // likewise, and it has changed the values already
  };

  // All must outlive it. The coordinator has no items yet.
  AvailableValues(available::Coordinator* coordinator, EngineOptions* options,
                  const ProcessServices& process);

  available::Coordinator& coordinator() { return *coordinator_; }
  Keyspace& keyspace() { return shard_.keyspace(); }
  const Services& services() { return shard_.services(); }
  void SetNow(available::Now now);
  available::Now now() const { return now_; }
  // Returns the former one.
  Writer SetWriter(Writer writer) { return std::exchange(writer_, writer); }
  available::KeyWriter WriterOf(available::KeyName key) { return {coordinator_, now_, key}; }
  ItemCopier& copier() { return copier_; }
  const ItemCopier& copier() const { return copier_; }
  ValueChanges& changes() { return changes_; }
  size_t BytesOf(PartitionId partition) const;
  // From now on counted_bytes() is what these take.
  void Count(std::span<const PartitionId> partitions);
  size_t counted_bytes() const { return static_cast<size_t>(std::max<int64_t>(counted_bytes_, 0)); }
  // The options have another hash seed.
  void Rehash();

  // Null if there is no such key. It may be due.
  const Entry* Peek(available::KeyName key) const;
  // A key on disk is not read for it, and counts until its expiry has been seen to.
  bool Has(available::KeyName key) const;
  // False if no key of the partition needs Settle.
  bool MayHaveDue(DbIndex db, PartitionId partition, UnixMs now) const {
    const Keyspace& all = shard_.keyspace();
    const PartitionTable* const table = all.TableOf(db, partition);
    return all.tier() != nullptr ||
           (table != nullptr && table->least_rank() < static_cast<uint64_t>(now.value()));
  }
  // Removes what is due of the key. False if some is left, because it is more than `items_max`, or busy.
  bool Settle(available::KeyName key, size_t items_max = SIZE_MAX);
  // A slice of that for all keys. True if there is more to do.
  bool SettleSome();
  // Whether a string that is due has come from another node since the last call.
  bool TakeArrivedDue() { return std::exchange(has_arrived_due_, false); }
  // On all nodes, as DEL does.
  void Remove(available::KeyName key);
  // The same, counted and with its event.
  void Evict(available::KeyName key);
  // Makes the value anew from the items, of which none may be lent.
  void Rebuild(available::KeyName key);
  // The disk tier could not read the key's value, which is gone from the keyspace.
  void NoteLost(DbIndex db, std::string_view key) { lost_.emplace_back(db, key); }
  // Forgets the items that such values had, so that repair brings them from the other copies. Not
  // within a walk over the table.
  void ForgetLost();
  // Shows the items of another type, if the key has lost its last one of type `gone`.
  void Reveal(available::KeyName key, available::Kind gone);
  // Runs a command on the values alone. The reply lives until the next call.
  std::string_view Ask(DbIndex db, std::initializer_list<std::string_view> argv);

  // --- Events of expiry, and of other nodes' writes
  void set_wants_events(bool wants) { wants_events_ = wants; }
  bool wants_events() const { return wants_events_; }
  bool has_events() const { return !events_.empty(); }
  KeyEvents TakeEvents() { return std::exchange(events_, {}); }

  // --- ValueStore
  bool Borrows(const available::NameParts& name, std::string_view value) const override;
  std::optional<std::string> Borrowed(const available::NameParts& name) const override;
  void Prefetch(std::span<const std::string_view> names) const override;
  void OnChanged(const available::NameParts& name, const available::Item& item) override;

 private:
  void Follow(const available::NameParts& name, const available::Item& item);
  void Show(const available::NameParts& name, const available::Item& item);
  void ShowField(const available::NameParts& name, const available::Item& item);
  void ShowDeadline(available::KeyName key);
  void ShowFrom(available::KeyName key, available::Kind first);
  void Hide(const available::NameParts& name);
  void Drop(available::KeyName key);
  void SettleFields(available::KeyName key, size_t count_max);
  void NoteBytes(available::KeyName key);
  void NoteExpired(available::KeyName key);
  void NoteExpired(available::KeyName key, std::vector<std::string> fields);
  void Note(available::KeyName key, EventClass event_class, std::string_view event,
            std::vector<std::string> parts = {});

  available::Coordinator* coordinator_;
  const EngineOptions* options_;
  mutable Shard shard_;
  Session session_;                                            // of Ask
  absl::flat_hash_map<std::string, const Command*> commands_;  // likewise
  available::Now now_{};
  Writer writer_ = Writer::kOther;
  bool wants_events_ = false;
  bool has_arrived_due_ = false;
  KeyEvents events_;
  std::vector<std::pair<DbIndex, std::string>> lost_;
  ItemCopier copier_{this};
  ValueChanges changes_{this};
  std::vector<bool> is_counted_;  // by partition; empty: none is
  int64_t counted_bytes_ = 0;
  size_t seen_bytes_ = 0;  // of all values, at the last change
};

}  // namespace torc::cluster

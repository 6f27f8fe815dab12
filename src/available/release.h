#pragma once

// Release: drops items that this node need not keep, once others have confirmed that they have them:
//
//   deletions  at all owners of the slot at once, when each has known of it for longer than any frame
//              is on its way: an old one would bring back what was deleted. The owner with the lowest
//              ID asks all nodes of the cluster, since any may have a guest, and only while none is
//              away.
//   guests     items of slots that others own: taken in while these could not be reached, or left
//              over from before the slot moved. They are handed back, and then leave this table.
//
// Whoever is asked has an item in the same state, or the two exchange what they have (Repair), and it
// is asked again later. So a guest needs no queue: the table is the queue, as durable as all else,
// and what was confirmed before an interruption stays confirmed by being there.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "available/layout.h"
#include "available/message.h"
#include "available/now.h"
#include "available/outbox.h"
#include "available/table.h"

namespace torc::available {

struct Retention {
  // Longer than any frame can be on its way: what was deleted must not come back with it.
  int64_t deleted_us = 60'000'000;
  // A guest that is older goes as soon as one owner has it: repair brings it to the others.
  int64_t hint_us = 3'600'000'000;
  // Beyond it no further guests are taken.
  size_t hint_bytes_max = size_t{256} << 20;

  bool operator==(const Retention&) const = default;
};

class Release {
 public:
  // All must outlive it.
  Release(const ItemTable* table, const Layout* layout, PeerOutbox* out, const Retention* retention)
      : table_(*table), layout_(*layout), out_(*out), retention_(*retention) {}

  // Asks the slot's owners about those of its items that may go. Returns the names of those that nobody has to
  // be asked about.
  std::vector<std::string> Ask(Slot slot, const std::vector<ItemTable::Entry>& items, Now now);
  // Both: the names of the items that may go now.
  std::vector<std::string> OnConfirmed(NodeId from, const Message& message, Now now);
  std::vector<std::string> OnForget(const Message& message, Now now) const;
  // Whether it has handed that item back as a deletion, and frames from when it still had a value may
  // be on their way. Then its absence here confirms nothing.
  bool HadLately(uint64_t name_hash) const;
  // A client is about to read the key of this name here: its guests stay for a few seconds.
  void KeepForReader(std::string_view name);
  void Tick(Now now);
  // Some slots of `other` are this one's from now on.
  void Inherit(const Release& other);

 private:
  struct Asked {
    std::string name;
    uint64_t digest = 0;
    std::vector<NodeId> missing{};  // have not confirmed it yet
    MonoUs until{};                 // then the owners are asked anew
    bool is_old_guest = false;
  };
  bool MayGo(Slot slot, const ItemTable::Entry& entry, Now now) const;
  bool IsRead(std::string_view name) const;
  bool IsKeeper(Slot slot) const;
  // Who has to confirm what leaves the slot here.
  std::vector<NodeId> Witnesses(Slot slot) const;

  const ItemTable& table_;
  const Layout& layout_;
  PeerOutbox& out_;
  const Retention& retention_;
  std::map<uint64_t, Asked> asked_;  // by the name's hash
  MonoUs tidy_at_{INT64_MIN};
  // Names' hashes for HadLately: of this period of Retention::deleted_us, and of the one before.
  std::set<uint64_t> had_now_;
  std::set<uint64_t> had_before_;
  MonoUs period_end_{INT64_MIN};
  // Hashes of keys, for KeepForReader: likewise of two periods.
  std::set<uint64_t> read_now_;
  std::set<uint64_t> read_before_;
  MonoUs read_period_end_{INT64_MIN};
};

}  // namespace torc::available

#pragma once

// Item: the smallest thing that is merged: a string, a field of a hash, a member of a set or of a
// sorted set. Two copies of an item that were changed apart have exactly one merge, whatever the
// order in which they meet (a join semilattice).
//
//   seen      what is known of each writer's work on this item
//   versions  the values that nothing known supersedes: one, or several that were written without
//             knowledge of one another (siblings). A write supersedes what its coordinator holds.
//   counter entries   what each writer has added by increments, on top of the value
//
// This is a dotted version vector set (Preguiça et al., arXiv:1011.5808). A value that is in one copy
// only was removed in the other if that has seen its dot, and is new there if it has not. So a
// deletion is the absence of a value whose dot was seen: it needs no dot of its own, and two nodes
// that delete the same end up with the same bytes. An item without a value is kept as long as some
// copy may not know of the deletion.
//
// A counter entry has the sum of a writer's increments since the item began, and how much of that was deleted
// or overwritten: increments that a deletion has not seen survive it. A writer goes on with its last
// counter entry; an item that was dropped and begins again gets another one, whatever other nodes still have.

#include <absl/container/inlined_vector.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "available/ids.h"
#include "available/version_vector.h"

namespace torc::available {

// Like any key, an item lives through the millisecond of its deadline. 0: there is none.
inline bool HasPassed(UnixMs deadline, UnixMs now) {
  return deadline != UnixMs() && deadline < now;
}

struct Version {
  Dot dot;
  Stamp stamp;
  UnixMs expires{};  // 0: never
  std::string bytes{};

  bool ExpiredAt(UnixMs now) const { return HasPassed(expires, now); }
  bool operator==(const Version&) const = default;
};

// One is the rule, and it takes no block of its own.
using Versions = absl::InlinedVector<Version, 1>;

// What an entry of floating-point increments has besides. Its sums are the bits of doubles.
struct RealCount {
  // The sum has the increments behind this one. It begins anew when all of it is cleared, because a
  // difference of large sums would lose small increments.
  WriteCount from{};
  // The value that the last increment has left, as its command computed it. It stands for as long as
  // the item is as it was then, which `state` is a hash of. So only concurrent increments are summed.
  uint64_t state = 0;
  std::string result{};

  bool operator==(const RealCount&) const = default;
};

struct CounterEntry {
  Dot begin;                 // the first increment: names the counter entry
  WriteCount count{};        // of the last one
  uint64_t sum = 0;          // of all, modulo 2^64
  WriteCount cleared{};      // increments up to this one no longer count …
  uint64_t cleared_sum = 0;  // … and this was their sum
  std::optional<RealCount> real{};

  bool live() const { return count > cleared; }
  int64_t value() const { return static_cast<int64_t>(sum - cleared_sum); }
  bool operator==(const CounterEntry&) const = default;
};

inline constexpr size_t kRealBytesMax = size_t{5} << 10;
// False if no increment can stand on this text. Quick, and true for some others too.
bool MayBeNumber(std::string_view text);

// A time at which nothing has expired.
inline constexpr UnixMs kBeforeExpiry{};

class Item {
 public:
  // More values than this are not kept side by side: the latest are.
  static constexpr size_t kVersionsMax = 15;
  // With so many writers it takes no new one. Merges may add as many again (item_codec.h).
  static constexpr size_t kWritersGoal = 512;

  Item() = default;
  // Makes it an item of this one write, in the memory that it has. The caller fills in the rest.
  Version& ResetTo(const Dot& dot);

  // A value in place of all that is here or, with `context`, of all that its reader had seen.
  void Write(Version version, const VersionVector* context = nullptr);
  // Removes what is here.
  void Remove();
  // Adds to the writer's counter entry.
  void Increment(const Dot& dot, int64_t by);
  void IncrementReal(const Dot& dot, double by, std::string_view result, UnixMs now);
  // The same value with another end of its life; it must be live.
  void SetExpiry(const Dot& dot, Stamp stamp, UnixMs expires, UnixMs now);
  // Removes values whose time is over, and what was added to them. True if there were any.
  bool Expire(UnixMs now);
  // Takes in another copy; true if that has changed this one.
  bool Merge(const Item& other);

  // Whether there is a value.
  bool live(UnixMs now) const;
  // The value that a plain read returns: the latest one, the same at all nodes. Null: none, but there
  // may be counter entries.
  const Version* Winner(UnixMs now) const;
  // The value as a number, with all that was added. Nothing if it is none.
  std::optional<int64_t> Number(UnixMs now) const;
  // The value as text.
  std::string Text(UnixMs now) const;
  // The same for a member of a sorted set: the bytes of a double.
  std::string Score(UnixMs now) const;
  bool HasRealIncrements() const;
  // How many values there are side by side.
  size_t SiblingCount() const { return versions_.size(); }
  size_t WriterCount() const { return std::max(seen_.dots().size(), counter_entries_.size()); }
  bool Admits(WriterId writer) const;

  const VersionVector& seen() const { return seen_; }
  const Versions& versions() const { return versions_; }  // in the order of their dots
  const std::vector<CounterEntry>& counter_entries() const { return counter_entries_; }  // likewise
  // The bytes of that version, for whoever keeps them elsewhere; null if it is not here.
  std::string* BytesOf(const Dot& dot);
  // Parts as a codec has read them.
  static Item Of(VersionVector seen, Versions versions, std::vector<CounterEntry> counter_entries);
  bool operator==(const Item&) const = default;

 private:
  void ClearCounterEntries();
  CounterEntry& EntryFor(const Dot& dot, bool is_real);
  uint64_t CountedState(UnixMs now) const;
  // Null unless one increment has seen all others.
  const std::string* RealResult(UnixMs now) const;
  double RealSum(double base) const;
  std::string RealText(UnixMs now) const;
  bool MergeCounterEntry(const CounterEntry& other);

  VersionVector seen_;
  Versions versions_;
  std::vector<CounterEntry> counter_entries_;
};

}  // namespace torc::available

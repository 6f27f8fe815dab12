#pragma once

// Bugs that can be planted on purpose, to show that the tests and the simulator find them. They exist
// only in a build with TORC_PLANTED_BUGS; otherwise HasBug() is constant false and the compiler drops
// every branch. Each name says what goes wrong, not what is right.

#include <cstdint>

namespace torc::available {

enum class AvailableBug : uint8_t {
  kNone,
  kLastWriterWins,              // a merge keeps the newest value and forgets concurrent ones
  kRemovedComesBack,            // a merge takes values that were removed here
  kSeenNotMerged,               // a merge keeps its own version vector
  kCounterEntryOfSmallerCount,  // a merge keeps the older sum of a writer
  kCounterEntryAddedTwice,      // a merge adds sums of the same writer
  kClearedForgotten,            // a merge forgets how much of a sum was deleted
  kDotUsedTwice,                // a writer starts to count from one after a restart
  kSentBeforeLogged,            // a client has its answer before the log has the write
  kHandedBackToOne,             // what is kept for others is dropped when one of them has it
  kHandedBackUnasked,           // … or as soon as it was sent
  kChangedWhileHandedBack,      // … or although it has changed since
  kRepairOneWay,                // who compares sends what is missing, and asks for nothing
  kRepairSkipsDeleted,          // deletions are not compared
  kForgottenUnconfirmed,        // a deletion is forgotten when one owner has it
  kNoStandIn,                   // nobody is asked in the place of an owner that is away
  kAnswerCountedTwice,          // an answer that comes twice counts for two nodes
  kStoredBeforeLogged,          // a node says that it has a write before its log does
  kReadRepairsNot,              // a read leaves a copy that is behind as it is
  kCount,
};

#ifdef TORC_PLANTED_BUGS
inline AvailableBug planted_bug = AvailableBug::kNone;
inline void Plant(AvailableBug bug) {
  planted_bug = bug;
}
inline bool HasBug(AvailableBug bug) {
  return planted_bug == bug;
}
#else
constexpr void Plant(AvailableBug) {}
constexpr bool HasBug(AvailableBug) {
  return false;
}
#endif

}  // namespace torc::available

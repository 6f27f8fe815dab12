#pragma once

// A group's log as one replica holds it in memory: a run of entries after a base whose index and
// term are known. Entries at or below the base live on only in a checkpoint.
//
//   base            committed        last
//    |  entries...      |   tail ...   |        base <= checkpoint <= committed <= last
//
// The log also answers which membership is in force at an index.

#include <cstdint>
#include <vector>

#include "base/check.h"
#include "base/lean_deque.h"
#include "base/shared_bytes.h"
#include "cluster/ids.h"
#include "cluster/raft/membership.h"

namespace torc::cluster {

struct LogEntry {
  enum class Kind : uint8_t {
    kEffects,     // payload: the effects of one atomic unit
    kNoOp,        // a new primary's first entry; empty payload
    kMembership,  // payload: EncodeMembership
  };
  Term term;
  Kind kind{};
  Epoch epoch;  // the topology it was made for
  SharedBytes payload;
  bool operator==(const LogEntry&) const = default;
};

class ReplicatedLog {
 public:
  // `owner`: the member whose log it is.
  ReplicatedLog(LogIndex base, Term base_term, Membership membership, const Member& owner = {});

  LogIndex base_index() const { return base_; }
  LogIndex last_index() const { return base_ + entries_.size(); }
  Term last_term() const { return TermAt(last_index()); }
  size_t size_bytes() const { return size_bytes_; }
  bool Has(LogIndex index) const { return index > base_ && index <= last_index(); }
  // Has(index), or index is the base.
  Term TermAt(LogIndex index) const {
    if (index == base_) return base_term_;
    TORC_CHECK(Has(index), "an index within the log");
    return At(index).term;
  }
  // Valid until the log changes. Has(index).
  const LogEntry& At(LogIndex index) const { return entries_[Position(index)]; }
  // True if the log holds an entry of that term there, or its base is just that.
  bool Matches(LogIndex index, Term term) const {
    return index == base_ ? term == base_term_ : Has(index) && At(index).term == term;
  }

  void Append(LogEntry entry);
  // Drops `first` and all behind it; first > base.
  void TruncateFrom(LogIndex first);
  // Forgets entries up to and including `index`, which becomes the base.
  void TrimTo(LogIndex index);
  // Starts over after a snapshot.
  void Reset(LogIndex base, Term base_term, Membership membership);

  // The latest membership in the log, and where it stands (the base if in no entry).
  const Membership& membership() const { return memberships_.back().membership; }
  LogIndex membership_index() const { return membership_index_; }
  // Of that membership.
  Epoch epoch() const { return epoch_; }
  size_t majority() const { return majority_; }
  bool owner_votes() const { return owner_votes_; }
  // The one in force at `index` >= base.
  const Membership& MembershipAt(LogIndex index) const;
  // A witness's log begins where it was admitted, or later.
  bool owner_is_witness() const { return owner_is_witness_; }
  // Where the member was admitted; the base if that was before.
  LogIndex AdmissionOf(const Member& member) const;

 private:
  struct Placed {
    LogIndex index;
    Membership membership;
  };
  size_t Position(LogIndex index) const { return static_cast<size_t>(index - base_ - 1); }
  void NoteMemberships();

  LogIndex base_;
  Term base_term_;
  size_t size_bytes_ = 0;  // payloads of entries_
  // Derived from memberships_, which an append would otherwise have to fetch.
  LogIndex membership_index_;
  Epoch epoch_;
  uint8_t majority_ = 0;
  bool owner_votes_ = false;
  bool owner_is_witness_ = false;
  bool has_one_membership_ = true;
  LeanDeque<LogEntry, 4> entries_;
  // Ascending by index; the first is in force at the base.
  std::vector<Placed> memberships_;
  Member owner_;
};

}  // namespace torc::cluster

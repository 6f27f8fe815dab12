#include "cluster/raft/replicated_log.h"

#include <algorithm>
#include <optional>

namespace torc::cluster {

ReplicatedLog::ReplicatedLog(LogIndex base, Term base_term, Membership membership,
                             const Member& owner)
    : base_(base), base_term_(base_term), owner_(owner) {
  memberships_.push_back({base, std::move(membership)});
  NoteMemberships();
}

void ReplicatedLog::NoteMemberships() {
  membership_index_ = memberships_.back().index;
  epoch_ = membership().epoch;
  majority_ = static_cast<uint8_t>(MajorityOf(membership().voters.size()));
  owner_votes_ = membership().IsVoter(owner_);
  owner_is_witness_ = memberships_.front().membership.IsWitness(owner_);
  has_one_membership_ = memberships_.size() == 1;
}

void ReplicatedLog::Append(LogEntry entry) {
  const LogIndex index = last_index() + 1;
  if (entry.kind == LogEntry::Kind::kMembership) {
    std::optional<Membership> membership = DecodeMembership(entry.payload);
    TORC_CHECK(membership.has_value(), "a membership entry that was checked before it was sent");
    memberships_.push_back({index, std::move(*membership)});
    NoteMemberships();
  }
  size_bytes_ += entry.payload.size();
  entries_.push_back(std::move(entry));
}

void ReplicatedLog::TruncateFrom(LogIndex first) {
  TORC_CHECK(first > base_, "truncation after the base");
  while (last_index() >= first) {
    size_bytes_ -= entries_.back().payload.size();
    entries_.pop_back();
  }
  while (memberships_.size() > 1 && memberships_.back().index >= first) memberships_.pop_back();
  NoteMemberships();
}

void ReplicatedLog::TrimTo(LogIndex index) {
  if (index <= base_) return;
  TORC_CHECK(index <= last_index(), "trimming within the log");
  base_term_ = TermAt(index);
  while (base_ < index) {
    size_bytes_ -= entries_.front().payload.size();
    entries_.pop_front();
    ++base_;
  }
  while (!has_one_membership_ && memberships_[1].index <= base_) {
    memberships_.erase(memberships_.begin());
    memberships_.shrink_to_fit();
    NoteMemberships();
  }
}

void ReplicatedLog::Reset(LogIndex base, Term base_term, Membership membership) {
  *this = ReplicatedLog(base, base_term, std::move(membership), owner_);
}

const Membership& ReplicatedLog::MembershipAt(LogIndex index) const {
  size_t i = memberships_.size() - 1;
  while (i > 0 && memberships_[i].index > index) --i;
  return memberships_[i].membership;
}

LogIndex ReplicatedLog::AdmissionOf(const Member& member) const {
  for (const Placed& placed : memberships_) {
    if (placed.membership.version == member.birth) return std::max(placed.index, base_);
  }
  return base_;
}

}  // namespace torc::cluster

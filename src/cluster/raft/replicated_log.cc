#include "cluster/raft/replicated_log.h"

#include <algorithm>
#include <optional>

#include "base/check.h"
#include "base/prefetch.h"

namespace torc::cluster {

ReplicatedLog::ReplicatedLog(LogIndex base, Term base_term, Membership membership)
    : base_(base), base_term_(base_term) {
  memberships_.push_back({base, std::move(membership)});
}

Term ReplicatedLog::TermAt(LogIndex index) const {
  if (index == base_) return base_term_;
  TORC_CHECK(Has(index), "an index within the log");
  return At(index).term;
}

bool ReplicatedLog::Matches(LogIndex index, Term term) const {
  if (index == base_) return term == base_term_;
  return Has(index) && At(index).term == term;
}

void ReplicatedLog::Append(LogEntry entry) {
  const LogIndex index = last_index() + 1;
  if (entry.kind == LogEntry::Kind::kMembership) {
    std::optional<Membership> membership = DecodeMembership(entry.payload);
    TORC_CHECK(membership.has_value(), "a membership entry that was checked before it was sent");
    memberships_.push_back({index, std::move(*membership)});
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
  while (memberships_.size() > 1 && memberships_[1].index <= base_) {
    memberships_.erase(memberships_.begin());
    memberships_.shrink_to_fit();
  }
}

void ReplicatedLog::Reset(LogIndex base, Term base_term, Membership membership) {
  *this = ReplicatedLog(base, base_term, std::move(membership));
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

void ReplicatedLog::Prefetch() const {
  const std::vector<Member>& voters = membership().voters;
  PrefetchBytes(voters.data(), voters.size() * sizeof(Member));
  if (!entries_.empty()) entries_.back().payload.Prefetch();
}

}  // namespace torc::cluster

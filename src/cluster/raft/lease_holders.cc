#include "cluster/raft/lease_holders.h"

#include <algorithm>
#include <utility>

namespace torc::cluster {
namespace {

// A holder outside the group gets no entries.
LogIndex MatchOfHolder(const Member& member, const PeerList& peers) {
  const PeerProgress* const peer = peers.Find(member);
  return peer == nullptr ? LogIndex(0) : peer->match;
}

}  // namespace

uint64_t LeaseHolders::Grant(const Member& member, MonoUs until) {
  auto holder = std::ranges::find(holders_, member, &Holder::member);
  if (holder == holders_.end()) holder = holders_.insert(holder, {member});
  holder->until = std::max(holder->until, until);
  holder->is_recalled = false;
  return holder->id = ++last_id_;
}

void LeaseHolders::Return(const Member& member, uint64_t id) {
  std::erase_if(holders_, [&](const Holder& it) { return it.member == member && it.id == id; });
}

bool LeaseHolders::TakeSlow(const Member& member, MonoUs now) {
  const auto holder = std::ranges::find(holders_, member, &Holder::member);
  if (holder == holders_.end()) return false;
  return std::exchange(holder->was_slow, false) ||
         (holder->owed > LogIndex(0) && now > holder->owed_since + kSlowUs);
}

bool LeaseHolders::Recall(Whom whom, const ReplicaState& leader, MonoUs now, Output* out) {
  bool any_holds = false;
  for (Holder& holder : holders_) {
    if (now >= holder.until) continue;
    if (whom == Whom::kFormerMembers && leader.membership().Contains(holder.member)) continue;
    any_holds = true;
    if (holder.is_recalled || out->message_sink == nullptr) continue;
    RaftMessage recall = leader.NewMessage(RaftMessage::Kind::kLeaseRecall, holder.member);
    recall.commit = LogIndex(holder.id);
    holder.is_recalled = out->message_sink->Add(recall);
  }
  return any_holds;
}

LogIndex LeaseHolders::Limit(LogIndex index, const PeerList& peers, MonoUs now) {
  LogIndex limit = index;
  for (Holder& holder : holders_) {
    const LogIndex match = MatchOfHolder(holder.member, peers);
    const bool has_lapsed = now >= holder.until;
    if (holder.owed > LogIndex(0) && (has_lapsed || match >= holder.owed)) {
      holder.was_slow |= now > holder.owed_since + kSlowUs;
      holder.owed = LogIndex(0);
    }
    if (has_lapsed) holder.until = MonoUs(INT64_MIN);
    if (has_lapsed || match >= index) continue;
    limit = std::min(limit, match);
    if (holder.owed > LogIndex(0)) continue;
    holder.owed = index;
    holder.owed_since = now;
  }
  std::erase_if(holders_, [&](const Holder& holder) {
    return now >= holder.until && (!holder.was_slow || peers.Find(holder.member) == nullptr);
  });
  return limit;
}

bool LeaseHolders::AllHave(LogIndex index, const PeerList& peers) const {
  return std::ranges::all_of(holders_, [&](const Holder& holder) {
    return holder.until == MonoUs(INT64_MIN) || MatchOfHolder(holder.member, peers) >= index;
  });
}

}  // namespace torc::cluster

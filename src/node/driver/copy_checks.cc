#include "node/driver/copy_checks.h"

#include <algorithm>

namespace torc::cluster {
namespace {

constexpr int64_t kAskAgainUs = 250'000;
constexpr int64_t kForgetCheckUs = 2'000'000;
// Words that wait, and words in a frame.
constexpr size_t kCopyWordsMax = 65'536;

}  // namespace

// Null if there is no copy here.
Replica* CopyChecks::ReplicaOf(PartitionId partition) const {
  if (partition.value() >= parts_.trackers.size()) return nullptr;
  Replica* const replica = parts_.node->groups().Find(GroupId(partition.value()));
  return replica == nullptr || IsWitness(*replica) ? nullptr : replica;
}

void CopyChecks::Say(NodeId to, const CopyWord& word) {
  if (to == parts_.node->id()) return Receive(to, {&word, 1});
  if (said_[to].size() < kCopyWordsMax) said_[to].push_back(word);
}

void CopyChecks::Receive(NodeId from, std::span<const CopyWord> words) {
  for (const CopyWord& word : words) heard_.emplace_back(from, word);
}

void CopyChecks::Check(PartitionId partition, MonoUs now) {
  const Replica* const replica = ReplicaOf(partition);
  if (replica == nullptr || !replica->primary().has_value()) return;
  Say(replica->primary()->node,
      {CopyWord::Kind::kAskIndex, partition, static_cast<uint64_t>(now.value())});
}

void CopyChecks::Count(const std::shared_ptr<CopyCount>& count, MonoUs now) {
  // By the clock, so that no answer to a former process fits.
  last_number_ = std::max(last_number_ + 1, static_cast<uint64_t>(now.value()));
  Counting& counting = counts_[last_number_];
  counting.count = count;
  for (size_t i = 0; i < count->partitions.size(); ++i) {
    if (count->partitions[i]) counting.kept[PartitionId(static_cast<uint16_t>(i))];
  }
}

void CopyChecks::OnRead(const RequestOutcome& outcome) {
  const auto found = asked_.find(outcome.token.value());
  if (found != asked_.end()) found->second.is_confirmed = outcome.result == Result::kOk;
}

void CopyChecks::Take(Open open) {
  CopyWord& word = open.word;
  if (word.kind == CopyWord::Kind::kKept) return TakeKept(open);
  Replica* const replica = ReplicaOf(word.partition);
  if (replica == nullptr || asked_.size() + awaited_.size() >= kCopyWordsMax) return;
  if (word.kind != CopyWord::Kind::kAskIndex) {
    if (word.kind != CopyWord::Kind::kIndex) Check(word.partition, open.since);
    return awaited_.push_back(open);
  }
  if (replica->role() != Role::kPrimary) return;
  word.term = replica->term();
  word.index = replica->log().last_index();
  const Token token(++last_number_ | kTokenBit);
  asked_.emplace(token.value(), open);
  replica->Read(token, read_by_, open.since, parts_.node->groups().output());
  parts_.node->groups().Flush(replica, open.since);
}

bool CopyChecks::AnswerIndex(const Open& open) {
  const Replica* const replica = ReplicaOf(open.word.partition);
  if (replica == nullptr || replica->term() != open.word.term) return true;
  if (!open.is_confirmed || replica->committed() < open.word.index) return false;
  CopyWord answer = open.word;
  answer.kind = CopyWord::Kind::kIndex;
  Say(open.from, answer);
  return true;
}

bool CopyChecks::ReachIndex(const Open& open, MonoUs now) {
  const CopyWord& word = open.word;
  const MonoUs asked_at(static_cast<int64_t>(word.number));
  Replica* const replica = ReplicaOf(word.partition);
  if (replica == nullptr || replica->term() != word.term || asked_at > now) return true;
  if (replica->role() != Role::kPrimary) {
    replica->HearCommit(word.index, now, parts_.node->groups().output());
    const ProposalTracker& tracker = parts_.trackers[word.partition.value()];
    const bool is_applied =
        tracker.store_index() >= word.index && tracker.settled() && !replica->state().IsDirty();
    if (replica->committed() < word.index || !is_applied) return false;
  }
  if (replica->durable() < word.index) return false;
  MonoUs& current = current_[word.partition.value()];
  current = std::max(current, asked_at);
  parts_.current(word.partition, current);
  return true;
}

bool CopyChecks::AnswerKept(Open* open, MonoUs now) {
  const PartitionId partition = open->word.partition;
  const Replica* const replica = ReplicaOf(partition);
  if (replica == nullptr) return true;
  if (current_[partition.value()] < open->since) return false;
  if (open->word.kind == CopyWord::Kind::kAskSynced) {
    if (parts_.node->health().condition().is_diskless) return true;
    if (open->position == 0) open->position = parts_.log->data_position();
    if (parts_.log->synced_position() < open->position) {
      parts_.log->SyncSoon();
      return false;
    }
  }
  const int64_t leadership_us =
      replica->role() == Role::kPrimary ? now - replica->leader_state().began_at() + 1 : 0;
  Say(open->from, {.kind = CopyWord::Kind::kKept,
                   .partition = partition,
                   .number = open->word.number,
                   .leadership_us = static_cast<uint64_t>(leadership_us)});
  return true;
}

void CopyChecks::TakeKept(const Open& open) {
  const auto counting = counts_.find(open.word.number);
  if (counting == counts_.end()) return;
  const std::shared_ptr<CopyCount> count = counting->second.count.lock();
  const auto keepers = counting->second.kept.find(open.word.partition);
  if (count == nullptr || keepers == counting->second.kept.end()) return;
  keepers->second.nodes.insert(open.from);
  counting->second.has_news = true;
  if (open.word.leadership_us == 0) return;
  const int64_t age_us =
      open.since.value() - count->unconfirmed_since_us.value_or(open.since.value());
  if (open.word.leadership_us >= static_cast<uint64_t>(age_us)) {
    keepers->second.has_primary = true;
  } else {
    count->in_doubt = true;
  }
}

bool CopyChecks::GoOnCounting(uint64_t number, Counting* counting, MonoUs now) {
  const std::shared_ptr<CopyCount> count = counting->count.lock();
  if (count == nullptr) return true;
  if (std::exchange(counting->has_news, false)) {
    size_t least = parts_.node->topology().copies();
    for (const auto& [partition, keepers] : counting->kept) {
      least = std::min(least, keepers.has_primary ? keepers.nodes.size() : 0);
    }
    count->copies = static_cast<int>(least);
  }
  const PlacementTable* const placement = parts_.node->view().placement();
  if (now < counting->ask_at || placement == nullptr) return false;
  if (count->is_over) return true;
  counting->ask_at = now + kAskAgainUs;
  const auto kind = count->on_disk ? CopyWord::Kind::kAskSynced : CopyWord::Kind::kAskKept;
  for (const auto& [partition, keepers] : counting->kept) {
    // While it moves, the copies are not where they should be.
    std::set<NodeId> owners(placement->owners(partition).begin(),
                            placement->owners(partition).end());
    if (const auto primary = parts_.node->PrimaryOf(partition)) owners.insert(*primary);
    if (const Replica* const replica = ReplicaOf(partition)) {
      for (const Member& voter : replica->membership().voters) owners.insert(voter.node);
    }
    for (const NodeId owner : owners) {
      if (!keepers.has_primary || !keepers.nodes.contains(owner))
        Say(owner, {kind, partition, number});
    }
  }
  return false;
}

bool CopyChecks::Look(MonoUs now) {
  for (const auto& [from, word] : std::exchange(heard_, {})) Take({from, word, now});
  const auto is_old = [=](const Open& open) { return now >= open.since + kForgetCheckUs; };
  std::erase_if(asked_,
                [&](const auto& item) { return AnswerIndex(item.second) || is_old(item.second); });
  std::erase_if(awaited_, [&](const Open& open) {
    return open.word.kind == CopyWord::Kind::kIndex && (ReachIndex(open, now) || is_old(open));
  });
  std::erase_if(awaited_, [&](Open& open) {
    if (open.word.kind == CopyWord::Kind::kIndex) return false;
    // A sync may take its time.
    const bool syncs = open.position != 0 && parts_.log->state() == WriteAheadLog::State::kWriting;
    return AnswerKept(&open, now) || (is_old(open) && !syncs);
  });
  for (auto at = counts_.begin(); at != counts_.end();) {
    at = GoOnCounting(at->first, &at->second, now) ? counts_.erase(at) : std::next(at);
  }
  for (const auto& [to, words] : std::exchange(said_, {})) parts_.send(to, EncodeCopyWords(words));
  return !heard_.empty() || !parts_.node->groups().output()->empty();
}

}  // namespace torc::cluster

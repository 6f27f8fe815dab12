#include "node/driver/remote_flushes.h"

#include <algorithm>

namespace torc::cluster {
namespace {

constexpr int64_t kFlushAgainUs = 20'000;
constexpr size_t kDoingMax = 65'536;

}  // namespace

void RemoteFlushes::Take(const ToConsensus& message, MonoUs now) {
  if (message.kind == ToConsensus::Kind::kFlush) {
    // The number comes from the clock, so that no answer to a former process matches it.
    last_number_ = std::max(last_number_ + 1, static_cast<uint64_t>(now.value()));
    Asking& asking = asking_[last_number_];
    asking.flush = message.flush;
    for (const PartitionId partition : message.flush->partitions) asking.open[partition];
    return;
  }
  const auto found = doing_.find(message.number);
  if (found == doing_.end()) return;
  Doing& doing = found->second;
  const Replica* const replica = parts_.node->groups().Find(GroupId(message.partition.value()));
  if (replica != nullptr && parts_.trackers[message.partition.value()].Accepts(message.term)) {
    doing.index = replica->log().last_index();
    return;
  }
  Answer(doing.from, doing.word, FlushWord::Kind::kRefused);
  doing_.erase(found);
}

void RemoteFlushes::Receive(NodeId from, const FlushWord& word) {
  if (word.partition.value() >= parts_.trackers.size()) return;
  if (word.kind == FlushWord::Kind::kAsk) {
    if (!parts_.trackers[word.partition.value()].Accepts(word.term) || doing_.size() >= kDoingMax) {
      return Answer(from, word, FlushWord::Kind::kRefused);
    }
    doing_.emplace(++last_number_, Doing{.from = from, .word = word});
    return parts_.tell({.kind = ToShard::Kind::kFlush,
                        .partition = word.partition,
                        .term = word.term,
                        .number = last_number_,
                        .db = word.db});
  }
  const auto asking = asking_.find(word.number);
  if (asking == asking_.end()) return;
  const auto request = asking->second.open.find(word.partition);
  // A request of a later term may be on its way.
  if (request == asking->second.open.end() || request->second.term != word.term) return;
  request->second.is_refused = true;
  if (word.kind == FlushWord::Kind::kDone) asking->second.open.erase(request);
}

void RemoteFlushes::Answer(NodeId to, FlushWord word, FlushWord::Kind kind) const {
  word.kind = kind;
  parts_.send(to, EncodeFlushWord(word));
}

Term RemoteFlushes::TermOf(PartitionId partition) const {
  const auto announced = parts_.node->gossip().board().Of(partition);
  const Replica* const replica = parts_.node->groups().Find(GroupId(partition.value()));
  const bool knows_primary = replica != nullptr && replica->primary().has_value();
  return std::max(announced ? announced->term : Term(), knows_primary ? replica->term() : Term());
}

void RemoteFlushes::Ask(uint64_t number, Asking* asking) {
  for (auto& [partition, request] : asking->open) {
    const std::optional<NodeId> primary = parts_.node->PrimaryOf(partition);
    const Term term = TermOf(partition);
    const bool is_due = term > request.term || (term == request.term && request.is_refused);
    if (!primary.has_value() || !is_due) continue;
    request = {.term = term};
    parts_.send(*primary, EncodeFlushWord({.kind = FlushWord::Kind::kAsk,
                                           .partition = partition,
                                           .number = number,
                                           .term = term,
                                           .db = asking->flush->db}));
  }
}

MonoUs RemoteFlushes::Look(MonoUs now) {
  std::erase_if(doing_, [this](const auto& item) {
    const auto& [from, word, index] = item.second;
    const Replica* const replica = parts_.node->groups().Find(GroupId(word.partition.value()));
    const bool leads =
        replica != nullptr && parts_.trackers[word.partition.value()].Accepts(word.term);
    if (leads && (index == LogIndex(0) || replica->committed() < index)) return false;
    Answer(from, word, leads ? FlushWord::Kind::kDone : FlushWord::Kind::kRefused);
    return true;
  });
  std::erase_if(asking_, [&](const auto& item) {
    RemoteFlush& flush = *item.second.flush;
    if (!item.second.open.empty()) return now.value() >= flush.until_us;
    flush.is_done = true;
    parts_.tell({.kind = ToShard::Kind::kFlushDone});
    return true;
  });
  for (auto& [number, asking] : asking_) {
    if (now < asking.ask_at) continue;
    asking.ask_at = now + kFlushAgainUs;
    Ask(number, &asking);
  }
  return asking_.empty() ? MonoUs(INT64_MAX) : now + kFlushAgainUs;
}

}  // namespace torc::cluster

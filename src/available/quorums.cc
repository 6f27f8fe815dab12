#include "available/quorums.h"

#include <algorithm>
#include <utility>

#include "available/planted_bug.h"

namespace torc::available {

void Quorums::Ask(uint64_t batch, std::shared_ptr<const Preference::List> list, size_t wanted,
                  std::string payload) {
  open_.push_back(
      {.batch = batch, .list = std::move(list), .payload = std::move(payload), .wanted = wanted});
  GoOn(&open_.back());
  DropEnded();
}

void Quorums::GoOn(Question* question) {
  if (question->list == nullptr) return;
  const Preference::List& list = *question->list;
  std::erase_if(question->awaited, [this](NodeId node) { return preference_.IsAway(node); });
  for (; question->next < list.nodes.size(); ++question->next) {
    const bool has_enough = question->answers + question->awaited.size() >= question->wanted ||
                            HasBug(AvailableBug::kNoStandIn);
    if (has_enough && question->next >= list.owner_count) break;
    const NodeId node = list.nodes[question->next];
    if (preference_.IsAway(node)) continue;
    question->awaited.push_back(node);
    question->asked_tick = tick_;
    out_.Send(node, question->payload);
  }
  const bool is_short = question->answers < question->wanted;
  if (is_short && !question->awaited.empty()) return;
  fallen_short_ += is_short ? 1 : 0;
  *question = {};
}

void Quorums::DropEnded() {
  for (; !open_.empty() && open_.front().list == nullptr; ++first_) open_.pop_front();
}

void Quorums::OnAnswer(NodeId from, uint64_t number, bool has_agreed) {
  preference_.NoteHeard(from);
  heard_ticks_[from] = tick_;
  if (number - first_ >= open_.size()) return;
  Question& question = open_[number - first_];
  const bool was_awaited = std::erase(question.awaited, from) > 0;
  if (!was_awaited && !HasBug(AvailableBug::kAnswerCountedTwice)) return;
  question.answers += has_agreed ? 1 : 0;
  GoOn(&question);
  DropEnded();
}

void Quorums::Tick() {
  ++tick_;
  std::erase_if(heard_ticks_,
                [this](const auto& heard) { return heard.second + kPatienceTicks <= tick_; });
  size_t repeated_bytes = 0;
  for (Question& question : open_) {
    if (question.asked_tick + kPatienceTicks > tick_) continue;
    const bool is_repeated = repeated_bytes < kTurnBytesGoal;
    if (is_repeated) question.asked_tick = tick_;
    for (const NodeId node : question.awaited) {
      if (!heard_ticks_.contains(node)) {
        preference_.NoteSilent(node);
      } else if (is_repeated) {
        out_.Send(node, question.payload);
        repeated_bytes += question.payload.size();
      }
    }
  }
  PassOverAway();
}

void Quorums::PassOverAway() {
  for (Question& question : open_) GoOn(&question);
  DropEnded();
}

uint64_t Quorums::FirstShortOf(size_t answers) const {
  const auto first = std::ranges::find_if(open_, [answers](const Question& question) {
    return question.list != nullptr && question.answers < answers;
  });
  return first == open_.end() ? UINT64_MAX : first->batch;
}

}  // namespace torc::available

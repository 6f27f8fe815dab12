#include "loop/order/remote_holds.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/cluster_version.h"

namespace torc {
namespace {

using HoldKind = cluster::CallMessage::Kind;

constexpr int64_t kHoldAnswerNs = 100 * kNsPerMs;
constexpr int64_t kHoldQuietNs = 1000 * kNsPerMs;
constexpr int64_t kHoldLookNs = 25 * kNsPerMs;

bool TakesHolds(const ClusterNodeView& node) {
  return !node.myself && !node.failed;
}

}  // namespace

RemoteHolds::RemoteHolds(Parts parts)
    : parts_(std::move(parts)), timer_(parts_.loop, parts_.clock) {
  parts_.link->Serve({HoldKind::kHoldKeys, HoldKind::kHoldAnswer, HoldKind::kFreeKeys}, {},
                     std::bind_front(&RemoteHolds::Receive, this));
}

bool RemoteHolds::IsWorthAsking(size_t round_trips) const {
  const ClusterMap& map = parts_.link->state().map();
  const auto is_doubtful = [](const ClusterNodeView& node) {
    return TakesHolds(node) && (node.suspect || node.leaving);
  };
  return map.Has(kFeatureKeyHolds) && map.nodes.size() <= 2 * round_trips &&
         std::ranges::none_of(map.nodes, is_doubtful) && parts_.clock->MonoNs() >= quiet_until_ns_;
}

size_t RemoteHolds::SendToOthers(const cluster::CallMessage& message) {
  const cluster::ShardState& state = parts_.link->state();
  size_t count = 0;
  for (const ClusterNodeView& node : state.map().nodes) {
    if (!TakesHolds(node)) continue;
    parts_.link->Send({cluster::NodeId(node.id), static_cast<uint32_t>(state.index())},
                      cluster::CallMessage(message));
    ++count;
  }
  return count;
}

uint64_t RemoteHolds::Ask(Connection& connection, std::span<const KeyCell> cells) {
  cluster::CallMessage question{.kind = HoldKind::kHoldKeys, .serial = ++last_number_};
  std::string& bytes = question.answers.emplace_back();
  for (const KeyCell cell : cells) bytes += {static_cast<char>(cell), static_cast<char>(cell >> 8)};
  const size_t count = SendToOthers(question);
  if (count == 0) return 0;
  const int64_t distance_ns = parts_.link->state().map().distance_us * kNsPerUs;
  questions_[question.serial] = {&connection, count,
                                 parts_.clock->MonoNs() + kHoldAnswerNs + 2 * distance_ns};
  return question.serial;
}

void RemoteHolds::Free(uint64_t number) {
  questions_.erase(number);
  SendToOthers({.kind = HoldKind::kFreeKeys, .serial = number});
}

void RemoteHolds::Receive(cluster::CallMessage&& message) {
  using Verdict = cluster::CallMessage::Verdict;
  if (message.kind == HoldKind::kHoldAnswer) return TakeAnswer(message);
  const auto [guest, is_new] =
      guests_.try_emplace({message.from.node.value(), message.from.shard, message.serial});
  if (is_new) {
    guest->second.until_ns =
        parts_.clock->MonoNs() + parts_.link->state().failover_wait_us() * kNsPerUs;
  }
  if (message.kind == HoldKind::kHoldKeys) {
    const bool holds =
        is_new && message.answers.size() == 1 && Host(message.answers[0], &guest->second);
    parts_.link->Send(message.from, {.kind = HoldKind::kHoldAnswer,
                                     .serial = message.serial,
                                     .verdict = holds ? Verdict::kOk : Verdict::kConflict});
  } else if (!is_new) {
    Dismiss(&guest->second);
    guests_.erase(guest);
  }
}

bool RemoteHolds::Host(std::string_view bytes, Guest* guest) {
  KeyHolds& holds = parts_.holds();
  guest->holds = true;
  guest->cells.reserve(bytes.size() / 2);
  bool has_all = holds.Begin();
  for (; has_all && bytes.size() >= 2; bytes.remove_prefix(2)) {
    const auto cell =
        static_cast<KeyCell>(static_cast<uint8_t>(bytes[0]) | static_cast<uint8_t>(bytes[1]) << 8);
    has_all = holds.Hold(cell);
    if (has_all) guest->cells.push_back(cell);
  }
  if (!has_all) Dismiss(guest);
  return has_all;
}

void RemoteHolds::Dismiss(Guest* guest) {
  if (std::exchange(guest->holds, false) && parts_.holds().End(guest->cells)) parts_.wake_waiters();
}

void RemoteHolds::TakeAnswer(const cluster::CallMessage& answer) {
  const auto question = questions_.find(answer.serial);
  if (question == questions_.end()) return;
  const bool is_held = answer.verdict == cluster::CallMessage::Verdict::kOk;
  if (is_held && --question->second.unanswered > 0) return;
  Connection& connection = *question->second.connection;
  questions_.erase(question);
  parts_.on_answer(connection, is_held);
}

void RemoteHolds::Look() {
  if (questions_.empty() && guests_.empty()) [[likely]]
    return;
  const int64_t now_ns = parts_.clock->MonoNs();
  if (now_ns < look_at_ns_) return timer_.Watch(look_at_ns_);
  look_at_ns_ = now_ns + kHoldLookNs;
  timer_.Watch(look_at_ns_);
  std::vector<uint64_t> late;
  for (const auto& [number, question] : questions_) {
    if (question.until_ns <= now_ns) late.push_back(number);
  }
  std::ranges::sort(late);  // a simulation repeats itself
  for (const uint64_t number : late) {
    quiet_until_ns_ = now_ns + kHoldQuietNs;
    TakeAnswer({.serial = number, .verdict = cluster::CallMessage::Verdict::kLost});
  }
  const std::vector<ClusterNodeView>& nodes = parts_.link->state().map().nodes;
  for (auto next = guests_.begin(); next != guests_.end();) {
    const auto guest = next++;
    const auto node = std::ranges::find(nodes, std::get<0>(guest->first), &ClusterNodeView::id);
    if (guest->second.until_ns > now_ns && node != nodes.end() && !node->failed) continue;
    Dismiss(&guest->second);
    guests_.erase(guest);
  }
}

}  // namespace torc

#include "cluster/health/report_exchange.h"

#include <algorithm>

namespace torc::cluster {

void ReportExchange::SetOwn(NodeReport report) {
  if (report == own_) return;
  own_ = std::move(report);
  ++stamp_.number;
}

const NodeReport* ReportExchange::Of(NodeId peer) const {
  const auto found = peers_.find(peer);
  return found == peers_.end() || !found->second.report.has_value() ? nullptr
                                                                    : &*found->second.report;
}

std::optional<ReportMessage> ReportExchange::Receive(NodeId from, ReportMessage message,
                                                     MonoUs now) {
  Peer& peer = peers_[from];
  peer.heard_at = now;
  peer.unanswered = 0;
  peer.acknowledged = message.held;
  const bool has_report = message.report.has_value();
  if (has_report && (message.own.run != peer.held.run || message.own.number > peer.held.number)) {
    peer.held = message.own;
    has_changed_ = true;
    peer.report = std::move(message.report);
  }
  if (message.own == peer.held && message.held.run == stamp_.run) {
    peer.answered = std::max(peer.answered, message.held.number);
  }
  if (!has_report) return std::nullopt;
  return ReportMessage{.own = stamp_, .held = peer.held};
}

bool ReportExchange::HasAnswered(NodeId peer, uint64_t number) const {
  const auto found = peers_.find(peer);
  return found != peers_.end() && found->second.answered >= number;
}

MonoUs ReportExchange::HeardAt(NodeId peer) const {
  const auto found = peers_.find(peer);
  return found == peers_.end() ? Peer().heard_at : found->second.heard_at;
}

void ReportExchange::Remind(NodeId peer) {
  const auto found = peers_.find(peer);
  if (found == peers_.end() || !found->second.report.has_value()) return;
  found->second.acknowledged = {};
  found->second.unanswered = std::min(found->second.unanswered, 2);
}

int64_t ReportExchange::IntervalUs(size_t peer_count) {
  constexpr int64_t kIntervalUsMin = 50'000;
  constexpr int64_t kUsForPeer = 5'000;
  return std::max(kIntervalUsMin, static_cast<int64_t>(peer_count) * kUsForPeer);
}

std::vector<std::pair<NodeId, ReportMessage>> ReportExchange::Due(std::span<const NodeId> peers,
                                                                  MonoUs now) {
  constexpr int kUnansweredDoublingsMax = 6;
  std::erase_if(peers_,
                [&](const auto& item) { return !std::ranges::binary_search(peers, item.first); });
  std::vector<std::pair<NodeId, ReportMessage>> due;
  for (const NodeId id : peers) {
    Peer& peer = peers_[id];
    // If the peer's report is missing, keep sending: `held` shows that, and so requests it.
    if (peer.acknowledged == stamp_ && peer.report.has_value()) continue;
    if (now < peer.sent_at + (IntervalUs(peers.size()) << peer.unanswered)) continue;
    peer.sent_at = now;
    peer.unanswered = std::min(peer.unanswered + 1, kUnansweredDoublingsMax);
    due.push_back({id, {.own = stamp_, .held = peer.held, .report = own_}});
  }
  return due;
}

}  // namespace torc::cluster

#include "node/driver/cluster_gate.h"

#include <algorithm>
#include <utility>

#include "cluster/gossip/gossip_codec.h"
#include "cluster/topology/topology_bootstrap.h"
#include "cluster/topology/topology_codec.h"
#include "cluster/wire/replication_codec.h"

namespace torc::cluster {
namespace {

// Of peers and complaints that are remembered.
constexpr size_t kRememberedMax = 4096;
// Seeds answer sooner than this.
constexpr int64_t kIgnoringUs = 5'000'000;

bool HasContent(FrameKind kind, std::string_view payload, PayloadContent content) {
  return kind == FrameKind::kReplication && !payload.empty() &&
         payload[0] == static_cast<char>(content);
}

NodeFrame TopologyQuestionTo(NodeId to, const NodeAddress& address) {
  NodeFrame frame{to, address, FrameKind::kReplication, {}};
  EncodeTopologyQuestion(Epoch(0), &frame.payload);
  return frame;
}

size_t HeldBytesOf(const ClusterGate::Frame& frame) {
  return sizeof(frame) + frame.payload.size();
}

}  // namespace

size_t ClusterPoll::CountOf(uint64_t cluster_id) const {
  return static_cast<size_t>(
      std::ranges::count_if(ids_, [&](const auto& each) { return each.second == cluster_id; }));
}

uint64_t ClusterPoll::Majority(size_t asked_count) const {
  const uint64_t best = Plurality();
  return CountOf(best) * 2 > asked_count ? best : 0;
}

uint64_t ClusterPoll::Plurality() const {
  std::map<uint64_t, size_t> counts;
  for (const auto& [node, cluster_id] : ids_) ++counts[cluster_id];
  uint64_t best = 0;
  size_t best_count = 0;
  for (const auto& [cluster_id, count] : counts) {
    if (count >= best_count) best = count > best_count ? cluster_id : 0;
    best_count = std::max(best_count, count);
  }
  return best;
}

void ClusterGate::AddSeed(const NodeAddress& address) {
  if (std::ranges::find(seeds_, address) == seeds_.end()) seeds_.push_back(address);
  ask_at_ = MonoUs(INT64_MIN);
}

bool ClusterGate::HaveFoundersLeft(const NodeAddress& address, std::span<const NodeAddress> listed,
                                   MonoUs now) {
  constexpr int64_t kRememberedUs = 30'000'000;
  const std::span<const NodeAddress> founders = listed.first(FounderCount(listed.size()));
  for (size_t i = 0; i < founders.size(); ++i) {
    if (founders[i].host == address.host && founders[i].bus_port == address.bus_port)
      foreign_until_[i] = now + kRememberedUs;
  }
  std::erase_if(foreign_until_, [&](const auto& foreign) { return foreign.second < now; });
  return foreign_until_.size() * 2 > founders.size();
}

bool ClusterGate::IsOurs(NodeId peer, std::optional<uint64_t> told_id, const Own& own) const {
  if (told_id.has_value()) return *told_id == own.cluster_id;
  if (own.cluster_id == 0) return false;
  if (own.topology->Find(peer) != nullptr) return true;
  const auto known = unproven_.find(peer);
  return known != unproven_.end() && known->second.cluster_id == own.cluster_id;
}

bool ClusterGate::Admits(NodeId from, std::optional<uint64_t> told_id, const NodeAddress& source,
                         FrameKind kind, std::string_view payload, const Own& own) {
  if (own.cluster_id == 0 && kind == FrameKind::kGossip) {
    NoticeOutsider(from, told_id.value_or(0) != 0, source, payload, own.now);
  }
  if (IsOurs(from, told_id, own)) return true;
  if (HasContent(kind, payload, PayloadContent::kTopologyAnswer)) {
    return AdmitsTopology(from, source, payload, own);
  }
  if (HasContent(kind, payload, PayloadContent::kTopologyQuestion) ||
      HasContent(kind, payload, PayloadContent::kBootstrap)) {
    return true;
  }
  if (own.cluster_id != 0 && !told_id.has_value()) AskForProof(from, source, own);
  Hold({from, source, kind, std::string(payload)}, own.now);
  return false;
}

// While this node has no cluster.
void ClusterGate::NoticeOutsider(NodeId from, bool has_cluster, const NodeAddress& source,
                                 std::string_view gossip, MonoUs now) {
  if (seeds_.empty() && inviters_.size() < kRememberedMax) {
    const std::optional<GossipMessage> message = DecodeGossip(gossip);
    if (message.has_value() && message->kind == GossipKind::kJoin) inviters_.insert(from);
  }
  if (has_cluster && own_section_hash_.has_value() && dialers_.size() < kRememberedMax &&
      dialers_.insert(from).second)
    ask_at_ = now;
  if (!has_cluster || !poll_.empty() || inviters_.contains(from)) return;
  if (!ignoring_since_.has_value()) {
    ignoring_since_ = now;
    ask_at_ = now;  // as a rule it is the seeds' cluster, founded a moment ago
  }
  if (now - *ignoring_since_ < kIgnoringUs) return;
  Complain(
      "a cluster with a node at " + source.host +
      " looks for one of its nodes at this address. This node is not configured to join it, "
      "and stays out. If it should, name that node in cluster-join, or send CLUSTER MEET here");
}

bool ClusterGate::AdmitsTopology(NodeId from, const NodeAddress& source, std::string_view payload,
                                 const Own& own) {
  const std::optional<TopologyState> topology = DecodeTopologyAnswer(payload);
  if (!topology.has_value() || !topology->founded()) return false;
  const uint64_t theirs = topology->cluster_id();
  if (unproven_.size() >= kRememberedMax) unproven_.clear();
  unproven_[from].cluster_id = theirs;
  if (own.cluster_id != 0) {
    if (theirs == own.cluster_id) return true;
    Complain("the node at " + source.host +
             " belongs to another cluster with the same name and secret, and is ignored. Its "
             "release does not keep clusters apart: upgrade it, or correct its cluster-nodes");
    return false;
  }
  if (topology->section_hash() == own_section_hash_) {
    returns_until_ = own.now + kHoldUs;
  } else if (dialers_.contains(from) && !inviters_.contains(from) &&
             std::ranges::find(seeds_, source) == seeds_.end()) {
    return false;
  }
  if (poll_.empty()) poll_ends_at_ = own.now + kPollUs;
  poll_.Add(from, theirs);
  if (own.now < poll_ends_at_) return theirs == poll_.Majority(seeds_.size());
  if (poll_.Plurality() == 0) {
    Complain(
        "the nodes that this one is to join belong to different clusters, and none has more of "
        "them than another: correct cluster-nodes or cluster-join");
  }
  return theirs == poll_.Plurality();
}

void ClusterGate::AskForProof(NodeId peer, const NodeAddress& source, const Own& own) {
  if (unproven_.size() >= kRememberedMax) unproven_.clear();
  Unproven& unproven = unproven_[peer];
  if (unproven.cluster_id != 0 || own.now < unproven.ask_at) return;
  // A peer that has not answered the first question has no cluster. It would learn of ours from
  // gossip, which it does not get, so it is sent the topology.
  if (unproven.ask_at != MonoUs(INT64_MIN) && own.topology->founded()) {
    NodeFrame& frame =
        output_.sends.emplace_back(NodeFrame{peer, source, FrameKind::kReplication, {}});
    EncodeTopologyAnswer(*own.topology, &frame.payload);
  }
  unproven.ask_at = own.now + kAskUs;
  output_.sends.push_back(TopologyQuestionTo(peer, source));
}

void ClusterGate::AskSeeds(MonoUs now) {
  // Answers that have not led into a cluster by now are large and in vain.
  constexpr int64_t kRareAskUs = 2'000'000;
  if (now < ask_at_) return;
  const bool is_in_vain = !poll_.empty() && now > poll_ends_at_ + kRareAskUs;
  ask_at_ = now + (is_in_vain ? kRareAskUs : kAskUs);
  for (const NodeAddress& seed : seeds_) output_.sends.push_back(TopologyQuestionTo({}, seed));
  for (const NodeId dialer : dialers_) output_.sends.push_back(TopologyQuestionTo(dialer, {}));
  if (!seeds_.empty()) return;
  for (const NodeId inviter : inviters_) output_.sends.push_back(TopologyQuestionTo(inviter, {}));
}

void ClusterGate::Hold(Frame frame, MonoUs now) {
  if (held_bytes_ + HeldBytesOf(frame) > kHeldBytesMax) return;
  held_bytes_ += HeldBytesOf(frame);
  held_.push_back({std::move(frame), now + kHoldUs});
}

void ClusterGate::Complain(std::string complaint) {
  if (complained_.size() >= kRememberedMax || !complained_.insert(complaint).second) return;
  output_.complaints.push_back(std::move(complaint));
}

bool ClusterGate::busy(const Own& own) const {
  return own.cluster_id == 0 || !held_.empty() || !output_.sends.empty() ||
         !output_.complaints.empty();
}

ClusterGate::Output ClusterGate::Look(
    const Own& own, const std::function<std::optional<uint64_t>(NodeId)>& told_id_of) {
  if (own.cluster_id == 0) AskSeeds(own.now);
  for (Held& held : std::exchange(held_, {})) {
    const bool is_due = own.now >= held.until;
    if (!is_due && !IsOurs(held.frame.from, told_id_of(held.frame.from), own)) {
      held_.push_back(std::move(held));
      continue;
    }
    held_bytes_ -= HeldBytesOf(held.frame);
    if (!is_due) output_.admitted.push_back(std::move(held.frame));
  }
  return std::exchange(output_, {});
}

}  // namespace torc::cluster

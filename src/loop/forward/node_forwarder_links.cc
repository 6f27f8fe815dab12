// NodeForwarder: choosing, opening and ending its links to other nodes.

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "command/cluster/script_calls.h"
#include "loop/forward/node_forwarder.h"

namespace torc {

NodeLink* NodeForwarder::LinkFor(const Call& call) {
  ForwardedCalls& calls = call.client->forwarded;
  const bool is_shared = call.use == NodeLink::Use::kShares;
  if (!is_shared && calls.own != nullptr) return calls.own;
  uint16_t place = call.goes_to_nearest
                       ? state_.map().NearestCopy(state_.PartitionOfSlot(call.hash_slot))
                       : PrimaryOf(call.hash_slot);
  if (call.goes_to_any_owner && (!call.goes_to_nearest || place == ClusterMap::kNobody)) {
    // If none is left, this node stands in.
    place = state_.available.OwnerElsewhere(call.hash_slot).value_or(state_.map().OwnPlace());
  }
  if (place == ClusterMap::kNobody) return nullptr;
  NodeLink* const link = LinkTo(place, is_shared);
  if (link == nullptr || link->settling()) return nullptr;
  if (is_shared) return link;
  calls.own = link;
  link->holder = call.client;
  (call.use == NodeLink::Use::kBlocks ? calls.blocks : calls.watches) = true;
  return link;
}

bool NodeForwarder::IsCutOffFromLeader(int slot) const {
  const uint16_t place = PrimaryOf(slot);
  if (place == ClusterMap::kNobody) return false;
  const ClusterNodeView& node = state_.map().nodes[place];
  return !node.failed && unreached_.Has(node.name, NowNs());
}

bool NodeForwarder::MayTakeDetour(const Session& session, const Command& command, Argv argv) const {
  const cluster::ShardAvailable& available = state_.available;
  if (available.in_use() && !available.AreAllStrong(session.db, command, argv)) return false;
  return command.Has(kRunsQueue) || IsTriedAtLeader(session, command) ||
         parts_.groups->calls().coordinator().RunsAtLeader(command, argv);
}

NodeLink* NodeForwarder::LinkTo(uint16_t place, bool is_shared) {
  const std::vector<ClusterNodeView>& nodes = state_.map().nodes;
  shared_.resize(nodes.size());
  if (is_shared && shared_[place] != nullptr) return shared_[place];
  const ClusterNodeView& node = nodes[place];
  const auto spare = std::find_if(spare_.begin(), spare_.end(),
                                  [&](const NodeLink* link) { return link->node() == node.name; });
  if (!is_shared && spare != spare_.end()) {
    NodeLink* const link = *spare;
    spare_.erase(spare);
    return link;
  }
  const auto found = std::find_if(links_.begin(), links_.end(), [&](const auto& link) {
    return link->is_shared && !link->ended() && link->node() == node.name;
  });
  if (is_shared && found != links_.end()) return shared_[place] = found->get();
  NodeLink::Target target = {.node = node.name, .host = node.host, .port = node.port};
  if (node.port == 0 || (parts_.access.encrypts && node.tls_port != 0)) {
    const auto tls = parts_.access.tls();
    if (!tls.ok()) return nullptr;
    target.tls = *tls;
    target.port = node.tls_port;
  }
  links_.push_back(std::make_unique<NodeLink>(parts_.loop, std::move(target), parts_.access.proof,
                                              [this](NodeLink* link) { NoteNews(link); }));
  NodeLink* const link = links_.back().get();
  link->is_shared = is_shared;
  link->began_ns = NowNs();
  if (is_shared) shared_[place] = link;
  retry_.StartOnce(kRetryMs);  // so that EndHopeless checks that it connects
  return link;
}

void NodeForwarder::Release(Connection& connection, Reuse reuse) {
  constexpr size_t kSparesMax = 64;
  ForwardedCalls& calls = connection.forwarded;
  NodeLink* const link = std::exchange(calls.own, nullptr);
  if (link == nullptr) return;
  calls.blocks = calls.watches = false;
  calls.watched_slots.clear();
  NoteForwards(connection);
  link->holder = nullptr;
  if (reuse == Reuse::kYes && !link->ended() && spare_.size() < kSparesMax) {
    spare_.push_back(link);
  } else {
    link->Dismiss();
    NoteNews(link);  // Dismiss does not notify if the link had already ended
  }
}

void NodeForwarder::Abandon(Connection& connection) {
  AbandonOverlapping(connection);
  NodeLink* const link = connection.forwarded.own;
  if (link == nullptr) return;
  link->Dismiss();
  if (link->idle()) Release(connection, Reuse::kNo);
}

void NodeForwarder::RemoveEnded() {
  const auto is_done = [](const NodeLink* link) {
    if (link == nullptr || !link->ended()) return false;
    // A link that a client holds stays until its EXEC finds it ended.
    return link->holder == nullptr && link->idle();
  };
  for (auto* list : {&spare_, &filled_, &news_}) std::erase_if(*list, is_done);
  std::replace_if(shared_.begin(), shared_.end(), is_done, nullptr);
  std::erase_if(links_, [&](const auto& link) {
    if (!is_done(link.get())) return false;
    if (!link->serves() && !link->is_dismissed()) {
      Complain(*link);
      unreached_.NoteFailure(link->node(), link->began_ns, NowNs());
    }
    if (link->lane != nullptr) lanes_.GiveBack(link->lane);
    return true;
  });
}

void NodeForwarder::Complain(const NodeLink& link) {
  constexpr int64_t kPauseNs = 60'000 * kNsPerMs;
  if (complained_ns_ != 0 && NowNs() - complained_ns_ < kPauseNs) return;
  complained_ns_ = NowNs();
  Log(LogLevel::kWarning, "Commands can't be forwarded to node %s at %s: %s", link.node().c_str(),
      link.address().c_str(), link.end().c_str());
}

void NodeForwarder::EndHopeless() {
  const std::vector<ClusterNodeView>& nodes = state_.map().nodes;
  bool any_connects = false;
  for (const auto& link : links_) {
    const auto node = std::find_if(nodes.begin(), nodes.end(),
                                   [&](const auto& one) { return one.name == link->node(); });
    if (node == nodes.end() || (node->failed && !node->leaving)) link->End("the node has failed");
    if (link->serves() && !link->ended()) unreached_.NoteOpen(link->node(), link->began_ns);
    if (link->serves() || link->ended()) continue;
    if (NowNs() - link->began_ns > kConnectNs) link->End("it does not answer");
    any_connects = true;
  }
  if (any_connects) retry_.StartOnce(kRetryMs);
}

}  // namespace torc

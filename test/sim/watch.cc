#include "sim/watch.h"

#include "base/hash.h"
#include "cluster/raft/generation.h"
#include "sim/sim_node.h"

namespace torc::cluster::sim {
namespace {

std::string Where(const Replica& replica, LogIndex index) {
  return "group " + std::to_string(replica.group().value()) + " index " +
         std::to_string(index.value());
}

}  // namespace

uint64_t Watch::HashOf(const LogEntry& entry) {
  const uint64_t seed = entry.term.value() * 4 + static_cast<uint64_t>(entry.kind);
  return HashBytes(entry.payload, seed);
}

void Watch::Elected(uint32_t node, const Replica& replica) {
  const uint32_t group = world_->PlaceOf(replica.group());
  world_->elected.push_back({group, node});
  const auto key = std::pair(group, replica.term().value());
  const auto [place, is_new] = primaries_.emplace(key, node);
  if (!is_new && place->second != node) {
    world_->Violate("two primaries of group " + std::to_string(key.first) + " in term " +
                    std::to_string(key.second));
  }
}

void Watch::Reported(const SimNode& node) {
  if (world_->options.on_quorum_loss != OnQuorumLoss::kBestCopy) return;
  for (const UnservedGroup& found : node.machine()->health().ReportOf(node.id())->unserved) {
    if (found.group == kTopologyGroup) continue;
    Survivor& survivor = survivors_[{node.id(), found.group}];
    if (survivor.reported != found) survivor = {found, node.CommittedElements(found.group.value())};
  }
}

// The survivors are the nodes that the recovering one has reports of.
void Watch::NoteRecovery(uint32_t node, uint32_t group) {
  committed_[group].clear();
  knowers_[group].clear();
  Break& noted = world_->breaks[group].emplace_back();
  noted.at = world_->now;
  noted.keeps_nothing = world_->options.on_quorum_loss == OnQuorumLoss::kEmpty;
  if (noted.keeps_nothing || world_->IdOf(group) == kTopologyGroup) return;
  for (const SimNode* other : world_->nodes) {
    const NodeReport* const report = world_->nodes[node]->machine()->health().ReportOf(other->id());
    const UnservedGroup* const found =
        report == nullptr ? nullptr : FindUnserved(*report, GroupId(group));
    if (found == nullptr || GenerationOf(found->last_term) != world_->generations[group]) continue;
    const Survivor& survivor = survivors_[{other->id(), found->group}];
    if (survivor.reported != *found) continue;
    for (const auto& [key, elements] : survivor.elements) {
      noted.survivors[key].insert(elements.begin(), elements.end());
    }
  }
}

void Watch::BeginAnew() {
  ++world_->bootstrap_count;
  primaries_.clear();
  for (uint32_t group = 0; group < world_->options.groups; ++group) {
    committed_[group].clear();
    world_->generations[group] = 0;
    world_->breaks[group].push_back({.at = world_->now, .keeps_nothing = true});
  }
}

void Watch::Committed(uint32_t node, const Replica& replica) {
  const uint32_t group = world_->PlaceOf(replica.group());
  // A recovery gives up what only the lost copies had agreed on.
  uint64_t& generation = world_->generations[group];
  if (GenerationOf(replica.term()) < generation) return;
  // A generation that nobody remembers may be begun again.
  const bool begins_again = generation > 0 && knowers_[group].empty() &&
                            replica.self().birth == FirstVersionOf(FirstTermOf(generation));
  if (GenerationOf(replica.term()) > generation || begins_again) NoteRecovery(node, group);
  generation = GenerationOf(replica.term());
  knowers_[group].insert(replica.self().node);
  LogIndex& checked = checked_[{group, replica.self()}];
  auto& places = committed_[group];
  for (LogIndex i = checked + 1; i <= replica.committed(); ++i) {
    if (!replica.log().Has(i)) continue;
    const uint64_t hash = HashOf(replica.log().At(i));
    if (places.size() < i.value()) places.resize(i.value());
    auto& place = places[i.value() - 1];
    if (place.known && place.hash != hash) {
      world_->Violate("two committed entries at " + Where(replica, i) + ", seen at node " +
                      std::to_string(node));
      return;
    }
    place = {hash, true};
  }
  checked = std::max(checked, replica.committed());
}

void Watch::Acknowledged(const Replica& replica, LogIndex index, std::string_view effects) {
  const auto& places = committed_[replica.group().value()];
  if (!replica.log().Has(index)) return;
  if (GenerationOf(replica.term()) < world_->generations[replica.group().value()]) {
    return world_->Violate("acknowledged by members that a recovery left behind: " +
                           Where(replica, index));
  }
  const LogEntry& entry = replica.log().At(index);
  const bool is_committed = index.value() <= places.size() && places[index.value() - 1].known &&
                            places[index.value() - 1].hash == HashOf(entry);
  if (!is_committed || (!effects.empty() && entry.payload != effects)) {
    world_->Violate("acknowledged without commit: " + Where(replica, index));
  }
}

void Watch::Lost(const LostEntry& lost) {
  early_.erase({lost.group.value(), HashOf(lost.entry)});
}

void Watch::AcknowledgedEarly(uint32_t node, GroupId group, const LogEntry& entry) {
  early_[{group.value(), HashOf(entry)}] = node;
}

void Watch::Ended(uint32_t node, NodeId id) {
  std::erase_if(checked_, [&](const auto& item) { return item.first.second.node == id; });
  std::erase_if(early_, [&](const auto& item) { return item.second == node; });
}

void Watch::Forgot(NodeId id) {
  for (auto& [group, nodes] : knowers_) nodes.erase(id);
}

std::string Watch::MissingEarly() const {
  for (const auto& [key, node] : early_) {
    bool found = false;
    for (const auto& place : committed_[key.first]) found = found || place.hash == key.second;
    if (!found) {
      return "acknowledged at W=1 by node " + std::to_string(node) +
             ", neither committed nor reported lost: group " + std::to_string(key.first);
    }
  }
  return {};
}

uint64_t Watch::CommittedCount() const {
  uint64_t count = 0;
  for (const auto& places : committed_) count += places.size();
  return count;
}

}  // namespace torc::cluster::sim

#include "cluster/placement/placement.h"

#include <algorithm>
#include <string>

#include "base/check.h"
#include "base/key_slot.h"
#include "base/text.h"
#include "cluster/placement/placement_copies.h"
#include "cluster/placement/placement_draft.h"
#include "cluster/placement/placement_primaries.h"
#include "cluster/placement/placement_shares.h"
#include "cluster/placement/ring.h"

namespace torc::cluster {
namespace {

// Few tokens mean few runs of slots. Three per node suffice, because the load caps do the rest.
constexpr int kTokensMin = 96;
constexpr int kTokensPerNode = 3;
// Runs of slots are cut at one of about this many aligned positions, unless balance needs a finer
// cut.
constexpr int kAlignedCuts = 512;
// Up to this many partitions cuts are not aligned: the table is short however it is cut.
constexpr int kFewPartitions = 4096;

int Quantum(int partition_count) {
  return partition_count <= kFewPartitions ? 1 : partition_count / kAlignedCuts;
}

int TokenBudget(size_t node_count) {
  return std::max(kTokensMin, kTokensPerNode * static_cast<int>(node_count));
}

// Runs of slots are merged when there are more than this: each adds about 100 bytes to CLUSTER
// SLOTS.
int RunsWanted(size_t node_count) {
  return std::min(1800, 60 + 30 * static_cast<int>(node_count));
}

// The nodes that take part, in order of id, with zones numbered from 0.
class Participants {
 public:
  explicit Participants(std::span<const PlacementNode> nodes) {
    for (const PlacementNode& node : nodes) {
      if (node.weight > 0) ids_.push_back(node.id);
    }
    std::sort(ids_.begin(), ids_.end());
    std::vector<ZoneId> zones;
    for (const PlacementNode& node : nodes) {
      if (node.weight > 0) zones.push_back(node.zone);
    }
    std::sort(zones.begin(), zones.end());
    zones.erase(std::unique(zones.begin(), zones.end()), zones.end());
    members_.resize(ids_.size());
    for (const PlacementNode& node : nodes) {
      if (node.weight == 0) continue;
      const auto zone = std::lower_bound(zones.begin(), zones.end(), node.zone) - zones.begin();
      members_[static_cast<size_t>(IndexOf(node.id))] = {node.weight, static_cast<int>(zone)};
    }
  }

  int count() const { return static_cast<int>(ids_.size()); }
  NodeId id(int index) const { return ids_[static_cast<size_t>(index)]; }
  const std::vector<ShareNode>& members() const { return members_; }
  const ShareNode& member(int index) const { return members_[static_cast<size_t>(index)]; }
  // Returns kVacant if the node does not take part.
  int IndexOf(NodeId id) const {
    const auto at = std::lower_bound(ids_.begin(), ids_.end(), id);
    return at != ids_.end() && *at == id ? static_cast<int>(at - ids_.begin()) : kVacant;
  }

 private:
  std::vector<NodeId> ids_;
  std::vector<ShareNode> members_;
};

Status CheckInputs(const PlacementPolicy& policy, std::span<const PlacementNode> nodes,
                   const PlacementTable* previous) {
  if (!ValidPartitionCount(policy.partition_count)) {
    return Status::InvalidArgument("partition count must be 1 to 16384");
  }
  if (policy.copies < 1 || policy.copies > kCopiesMax) {
    return Status::InvalidArgument(Format("copies must be 1 to %d", kCopiesMax));
  }
  if (nodes.size() > static_cast<size_t>(kPlacementNodesMax)) {
    return Status::ResourceExhausted(Format("more than %d nodes", kPlacementNodesMax));
  }
  std::vector<NodeId> ids;
  bool any_weight = false;
  for (const PlacementNode& node : nodes) {
    ids.push_back(node.id);
    any_weight = any_weight || node.weight > 0;
  }
  std::sort(ids.begin(), ids.end());
  if (std::adjacent_find(ids.begin(), ids.end()) != ids.end()) {
    return Status::InvalidArgument("a node is listed twice");
  }
  if (!any_weight) return Status::InvalidArgument("no node has a weight above 0");
  if (previous != nullptr && previous->partition_count() != policy.partition_count) {
    return Status::InvalidArgument("the number of partitions is fixed when a data set is created");
  }
  return Status::Ok();
}

class Planner {
 public:
  Planner(const PlacementPolicy& policy, std::span<const PlacementNode> nodes,
          const PlacementTable* previous)
      : policy_(policy),
        participants_(nodes),
        previous_(previous),
        copies_(std::min(policy.copies, participants_.count())),
        quantum_(Quantum(policy.partition_count)),
        owners_(static_cast<size_t>(policy.partition_count) * static_cast<size_t>(copies_)) {}

  PlacementTable Plan() {
    const std::span<const ShareNode> members = participants_.members();
    std::vector<RingMember> ring_members;
    ring_members.reserve(members.size());
    for (int node = 0; node < participants_.count(); ++node)
      ring_members.push_back({participants_.id(node), participants_.member(node).weight});
    const int size = policy_.partition_count;
    const int zone_copies_max = ZoneCopiesMax(members, copies_);
    const std::vector<double> shares = FairShares(members, copies_, zone_copies_max, size);
    std::vector<DraftNode> nodes;
    nodes.reserve(members.size());
    for (size_t i = 0; i < members.size(); ++i) nodes.push_back({members[i].zone, shares[i]});
    PlacementDraft draft(std::move(nodes), size, copies_, zone_copies_max);
    std::vector<Ring::Position> places;
    places.reserve(static_cast<size_t>(size));
    for (int p = 0; p < size; ++p) places.push_back(Ring::PositionOf(p, size));
    std::vector<int> primary(places.size(), kVacant);
    if (previous_ != nullptr) Keep(&draft, &primary);
    draft.MarkHeld();

    const Ring ring(ring_members, TokenBudget(members.size()), policy_.salt);
    CopyBalancer copies(ring, places, quantum_, &draft);
    copies.Fill();
    copies.Rebalance();
    PrimaryBalancer(ring, places, quantum_, draft, &primary).Run(RunsWanted(members.size()));
    for (int p = 0; p < size; ++p)
      Write(ring, places[static_cast<size_t>(p)], draft.owners(p), primary[static_cast<size_t>(p)],
            p);
    return {size, copies_, std::move(owners_)};
  }

 private:
  // Copies the previous table's owners into the draft, as far as they can stay.
  void Keep(PlacementDraft* draft, std::vector<int>* primary) const {
    for (size_t i = 0; i < primary->size(); ++i) {
      const auto position = static_cast<int>(i);
      bool first = true;
      for (const NodeId id : previous_->owners(PartitionId(static_cast<uint16_t>(i)))) {
        const int node = participants_.IndexOf(id);
        const bool leads = std::exchange(first, false);
        if (node == kVacant || draft->owners(position)[0] != kVacant) continue;
        if (!draft->Fits(position, node, kVacant)) continue;
        draft->Replace(position, kVacant, node);
        if (leads) (*primary)[i] = node;
      }
    }
  }

  // Writes a partition's owners: the primary, then the others in ring order.
  void Write(const Ring& ring, Ring::Position place, std::span<const int> owners, int primary,
             int partition) {
    std::vector<int> order = {primary};
    ring.Clockwise(place, [&](int node) {
      const bool owns = std::find(owners.begin(), owners.end(), node) != owners.end();
      if (owns && std::find(order.begin(), order.end(), node) == order.end()) {
        order.push_back(node);
      }
      return order.size() < owners.size();
    });
    TORC_CHECK(order.size() == owners.size(), "every owner has a token");
    for (size_t k = 0; k < order.size(); ++k) {
      owners_[static_cast<size_t>(partition) * static_cast<size_t>(copies_) + k] =
          participants_.id(order[k]);
    }
  }

  const PlacementPolicy& policy_;
  Participants participants_;
  const PlacementTable* previous_;
  int copies_;
  int quantum_;
  std::vector<NodeId> owners_;
};

}  // namespace

PlacementTable::PlacementTable(int partition_count, int copies, std::vector<NodeId> owners)
    : partition_count_(partition_count), copies_(copies), owners_(std::move(owners)) {
  TORC_CHECK(owners_.size() == static_cast<size_t>(partition_count) * static_cast<size_t>(copies),
             "every place of the table is given");
}

StatusOr<PlacementTable> PlanPlacement(const PlacementPolicy& policy,
                                       std::span<const PlacementNode> nodes,
                                       const PlacementTable* previous) {
  TORC_RETURN_IF_ERROR(CheckInputs(policy, nodes, previous));
  return Planner(policy, nodes, previous).Plan();
}

}  // namespace torc::cluster

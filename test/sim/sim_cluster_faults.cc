// SimCluster: what faults do to it.

#include <algorithm>

#include "sim/sim_cluster.h"

namespace torc::cluster::sim {
namespace {

// A member of a committed membership no more: its data may go.
bool IsRemoved(const Replica& replica) {
  return replica.role() != Role::kPrimary &&
         replica.log().membership_index() <= replica.committed() &&
         replica.membership().version > replica.self().birth &&
         !replica.membership().Contains(replica.self());
}

}  // namespace

void SimCluster::BeginFault(const Fault& fault) {
  switch (fault.kind) {
    case Fault::Kind::kIsolate:
      // Some cables are pulled with a reset: the others are fast to elect, the one left alone is
      // slow to see.
      if (fault.b % 2 == 0) ResetAll(fault.a);
      return CutFault(fault, true);
    case Fault::Kind::kCut:
    case Fault::Kind::kCutBoth:
    case Fault::Kind::kSplit:
    case Fault::Kind::kRing:
      return CutFault(fault, true);
    case Fault::Kind::kStorm: {
      Weather weather = world_.options.weather;
      weather.loss = 0.05 + 0.01 * fault.a;
      weather.duplicate = 0.1;
      weather.straggle = 0.05;
      weather.straggle_us_max = world_.options.weather.straggle_us_max;
      return world_.network.set_weather(weather);
    }
    case Fault::Kind::kMove:
      return Move(fault.a, fault.b);
    case Fault::Kind::kHandOver: {
      const int primary = PrimaryOf(fault.a);
      if (primary < 0) return;
      SimNode& node = *nodes_[static_cast<size_t>(primary)];
      if (!node.paused()) node.HandOver(fault.a);
      return;
    }
    case Fault::Kind::kChase:
      return BeginChase(fault);
    case Fault::Kind::kEstrange:
      return Estrange(fault);
    case Fault::Kind::kMoveAcross:
      return MoveAcross(fault);
    case Fault::Kind::kTugOfWar:
      return BeginTugOfWar(fault);
    case Fault::Kind::kReset:
      world_.After(100, EventKind::kPeerReset, fault.a, fault.b, 0);
      return world_.After(100, EventKind::kPeerReset, fault.b, fault.a, 0);
    case Fault::Kind::kKillAll:
    case Fault::Kind::kPowerLossAll: {
      const Demise demise =
          fault.kind == Fault::Kind::kKillAll ? Demise::kProcess : Demise::kMachine;
      if (!IsSafeToForgetAll(demise)) return;
      for (auto& node : nodes_) Crash(node->index(), demise, false);
      return;
    }
    default:
      return BeginNodeFault(fault);
  }
}

void SimCluster::BeginNodeFault(const Fault& fault) {
  SimNode& node = *nodes_[fault.a];
  switch (fault.kind) {
    case Fault::Kind::kKill:
      if (IsSafeToForget(fault.a, Demise::kProcess)) Crash(fault.a, Demise::kProcess, false);
      return;
    case Fault::Kind::kPowerLoss:
      if (IsSafeToForget(fault.a, Demise::kMachine)) Crash(fault.a, Demise::kMachine, false);
      return;
    case Fault::Kind::kWipe:
      Crash(fault.a, Demise::kMachine, true);
      return;
    case Fault::Kind::kStall:
      if (node.alive() && !node.paused()) node.Stall();
      [[fallthrough]];
    case Fault::Kind::kPause:
      if (node.alive()) node.Pause();
      return Suspect(fault.a);
    case Fault::Kind::kSlowDisk:
      return node.SlowDisk(fault.b);
    case Fault::Kind::kClockJump:
      return node.clock().JumpWall(fault.b % 2 == 0 ? 60'000 : -60'000);
    default:
      return;
  }
}

void SimCluster::EndFault(const Fault& fault) {
  switch (fault.kind) {
    case Fault::Kind::kCut:
    case Fault::Kind::kCutBoth:
    case Fault::Kind::kIsolate:
    case Fault::Kind::kSplit:
    case Fault::Kind::kRing:
      return CutFault(fault, false);
    case Fault::Kind::kStorm:
      return world_.network.set_weather(world_.options.weather);
    case Fault::Kind::kChase:
      --chased_[fault.a];
      return;
    case Fault::Kind::kTugOfWar:
      return EndTugOfWar(fault.a);
    case Fault::Kind::kSlowDisk:
      return nodes_[fault.a]->SlowDisk(world_.options.sync_us);
    case Fault::Kind::kStall:
    case Fault::Kind::kPause: {
      SimNode& node = *nodes_[fault.a];
      if (!node.alive() || !node.paused()) return;
      node.Resume();
      std::vector<std::pair<EventKind, Event>> waiting;
      waiting.swap(deferred_[fault.a]);
      // A stalled turn had read its sockets; the rest comes after it.
      const bool is_stall = fault.kind == Fault::Kind::kStall;
      for (const auto& [kind, event] : waiting) {
        if (is_stall && kind == EventKind::kRequest) HandleNode(event, &node);
      }
      node.EndTurn();
      for (const auto& [kind, event] : waiting) {
        if (!is_stall || kind != EventKind::kRequest) HandleNode(event, &node);
      }
      return;
    }
    case Fault::Kind::kKill:
    case Fault::Kind::kPowerLoss:
    case Fault::Kind::kWipe:
      if (!nodes_[fault.a]->alive()) Restart(fault.a);
      return;
    case Fault::Kind::kKillAll:
    case Fault::Kind::kPowerLossAll:
      for (auto& node : nodes_) {
        if (!node->alive()) Restart(node->index());
      }
      return;
    default:
      return;
  }
}

void SimCluster::Inject(const Fault& fault) {
  faults_.push_back(fault);
  fault_active_.push_back(false);
  world_.queue.Push(fault.at, EventKind::kFault, 0, static_cast<uint32_t>(faults_.size() - 1), 0);
}

// At once, not when the queue comes to it: nothing happens in between.
size_t SimCluster::Strike(const Fault& fault) {
  faults_.push_back(fault);
  fault_active_.push_back(true);
  const size_t index = faults_.size() - 1;
  world_.After(fault.duration_us, EventKind::kFaultEnd, 0, static_cast<uint32_t>(index), 0);
  BeginFault(fault);
  return index;
}

void SimCluster::CutFault(const Fault& fault, bool begins) {
  const uint32_t count = world_.options.nodes;
  const auto is_cut = [&](uint32_t from, uint32_t to) {
    switch (fault.kind) {
      case Fault::Kind::kCut:
        return from == fault.a && to == fault.b;
      case Fault::Kind::kCutBoth:
        return (from == fault.a && to == fault.b) || (from == fault.b && to == fault.a);
      case Fault::Kind::kIsolate:
        return (from == fault.a) != (to == fault.a);
      case Fault::Kind::kSplit:
        return ((fault.a >> from) & 1) != ((fault.a >> to) & 1);
      default: {
        const uint32_t distance = (from + count - to) % count;
        return distance != 0 && distance != 1 && distance != count - 1;
      }
    }
  };
  for (uint32_t from = 0; from < count; ++from) {
    for (uint32_t to = 0; to < count; ++to) {
      if (from == to || !is_cut(from, to)) continue;
      if (begins) {
        world_.network.Cut(from, to);
        world_.After(SuspectDelay(), EventKind::kPeerDown, to, from, 0);
      } else {
        world_.network.Mend(from, to);
      }
    }
  }
}

// Whether a majority of these voters would still remember.
bool SimCluster::RemembersWithout(uint32_t node, uint32_t group,
                                  const std::vector<Member>& voters) const {
  const auto remembers = [&](const Member& voter) {
    const auto owner = IndexOf(voter.node);
    const Replica* copy = nodes_[owner]->Find(group);
    const bool is_down_but_whole =
        !nodes_[owner]->alive() && nodes_[owner]->incarnation() == voter.incarnation;
    return owner != node && ((copy != nullptr && copy->self() == voter) || is_down_but_whole);
  };
  const auto count = std::count_if(voters.begin(), voters.end(), remembers);
  return static_cast<size_t>(count) >= MajorityOf(voters.size());
}

// Whether the witness could bring another member with data up to date: one that was out of reach
// for long may need what the witness has dropped.
bool SimCluster::HasDataWithout(uint32_t node, uint32_t group, const Membership& members) const {
  if (members.witnesses.empty() || members.witnesses[0].node == nodes_[node]->id()) return true;
  const Replica* tail = nodes_[IndexOf(members.witnesses[0].node)]->Find(group);
  if (tail == nullptr) return false;
  const LogIndex base = tail->log().base_index();
  return std::ranges::any_of(members.voters, [&](const Member& voter) {
    const auto owner = IndexOf(voter.node);
    const Replica* copy = nodes_[owner]->Find(group);
    if (owner == node || members.IsWitness(voter) || copy == nullptr) return false;
    return copy->self() == voter &&
           (copy->committed() >= base || copy->log().Matches(base, tail->log().TermAt(base)));
  });
}

// Whether the group is where it is wanted. While it moves, or shrinks, it has an even number of
// voters for moments, and bears no more loss than before: of a disk, too, until its primary knows.
bool SimCluster::IsAtRest(uint32_t group, const Membership& membership) const {
  if (truth_ == nullptr) return true;  // tests of single groups want to see what happens then
  const std::vector<WantedOwner> wanted = truth_->Wanted(group);
  const auto is_wanted = [&](const Member& voter) {
    return std::ranges::any_of(wanted, [&](const WantedOwner& owner) {
      return owner.node == voter.node && owner.is_witness == membership.IsWitness(voter);
    });
  };
  return membership.learners.empty() && membership.voters.size() == wanted.size() &&
         std::ranges::all_of(membership.voters, is_wanted);
}

// Whether every group would still have a majority of voters that remember, in each membership that
// some replica may act on. Nothing survives the loss of more; a simulation that went on would prove
// nothing.
bool SimCluster::IsSafeToForget(uint32_t node, Demise demise) const {
  if (!nodes_[node]->alive()) return false;
  if (!nodes_[node]->ForgetsAfter(demise)) return true;
  // A cache heals its partitions, and without disks its topology too.
  const SimOptions& options = world_.options;
  if (options.heals() && options.is_diskless) return true;
  const uint32_t first_group = options.heals() ? options.data_groups() : 0;
  // A whole cluster's groups change by themselves: each loss is known before the next one comes.
  if (truth_ != nullptr && world_.now < forgot_at_ + 2'000'000) return false;
  for (uint32_t group = first_group; group < options.groups; ++group) {
    // Who has promised to found something is counted on before there is anything.
    if (truth_ != nullptr && watch_.LastCommitted(group) == LogIndex(0)) return false;
    for (const auto& witness : nodes_) {
      const Replica* replica = witness->Find(group);
      if (replica == nullptr) continue;
      const Membership& committed = replica->log().MembershipAt(replica->committed());
      const bool is_safe = RemembersWithout(node, group, replica->membership().voters) &&
                           RemembersWithout(node, group, committed.voters) &&
                           HasDataWithout(node, group, replica->membership()) &&
                           HasDataWithout(node, group, committed) &&
                           (IsAtRest(group, replica->membership()) || IsRemoved(*replica));
      if (!is_safe) return false;
    }
  }
  // Who is down acts on what it knew, when it is back.
  return std::ranges::all_of(known_when_down_, [&](const KnownVoters& known) {
    return nodes_[known.node]->alive() || known.group < first_group ||
           RemembersWithout(node, known.group, known.voters);
  });
}

void SimCluster::NoteKnownVoters(uint32_t node, bool forgets) {
  std::erase_if(known_when_down_, [=](const KnownVoters& known) { return known.node == node; });
  for (uint32_t group = 0; !forgets && group < world_.options.groups; ++group) {
    const Replica* replica = nodes_[node]->Find(group);
    if (replica != nullptr) known_when_down_.push_back({node, group, replica->membership().voters});
  }
}

bool SimCluster::IsSafeToForgetAll(Demise demise) const {
  return world_.options.is_diskless || !nodes_[0]->ForgetsAfter(demise);
}

void SimCluster::Crash(uint32_t index, Demise demise, bool wipe) {
  SimNode& node = *nodes_[index];
  if (!node.alive()) return;
  // A wipe forgets whatever the level is.
  if (wipe) {
    SimOptions& options = world_.options;
    const Durability level = options.replica.durability;
    options.replica.durability = Durability::kMem;
    const bool is_safe = IsSafeToForget(index, Demise::kMachine);
    options.replica.durability = level;
    if (!is_safe) return;
  }
  // What waits in a paused node's sockets dies with it.
  std::vector<std::pair<EventKind, Event>> waiting;
  waiting.swap(deferred_[index]);
  const bool forgets = wipe || node.ForgetsAfter(demise);
  if (forgets) forgot_at_ = world_.now;
  NoteKnownVoters(index, forgets);
  if (wipe) {
    node.Wipe();
  } else if (demise == Demise::kProcess) {
    node.Kill();
  } else {
    node.PowerLoss();
  }
  const auto remembers = [](const auto& other) {
    return other->alive() && other->machine()->founded();
  };
  if (world_.options.is_diskless && std::ranges::none_of(nodes_, remembers)) BeginAnew();
  for (const auto& [kind, event] : waiting) HandleNode(event, &node);
  // A process's connections are reset by its kernel; a machine just falls silent.
  if (demise == Demise::kProcess) ResetAll(index);
  Suspect(index);
}

// The server's ClusterGate keeps a cluster's gossip from a node that has not joined it. There is none
// here, so a node that has heard announcements of the old cluster starts again.
void SimCluster::BeginAnew() {
  watch_.BeginAnew();
  for (const auto& node : nodes_) {
    if (!node->alive() || node->machine()->gossip().board().digests() == Digests()) continue;
    node->Kill();
    ResetAll(node->index());
    Restart(node->index());
  }
}

void SimCluster::ResetAll(uint32_t node) {
  for (uint32_t peer = 0; peer < world_.options.nodes; ++peer) {
    if (peer == node || world_.network.IsCut(node, peer)) continue;
    world_.After(world_.rng.Between(100, 2'000), EventKind::kPeerReset, peer, node, 0);
  }
}

// The failure detector needs a while; what it finds is checked when it does.
void SimCluster::Suspect(uint32_t node) {
  for (uint32_t peer = 0; peer < world_.options.nodes; ++peer) {
    if (peer == node) continue;
    world_.After(SuspectDelay(), EventKind::kPeerDown, peer, node, 0);
  }
}

void SimCluster::Do(Errand errand) {
  switch (errand.kind) {
    case Errand::Kind::kJoin:
      absent_[errand.node] = false;
      return Restart(errand.node);
    case Errand::Kind::kDrain:
      leaves_[errand.node] = true;
      return;
    case Errand::Kind::kLose:
      if (!nodes_[errand.node]->alive()) return Postpone(errand);
      Crash(errand.node, Demise::kMachine, true);
      absent_[errand.node] = !nodes_[errand.node]->alive();
      // Others are down, and their groups would not survive it: later.
      if (!absent_[errand.node]) Postpone(errand);
      return;
  }
}

void SimCluster::Postpone(Errand errand) {
  if (calm_) return;
  errand.at = world_.now + 300'000;
  errands_.push_back(errand);
  world_.queue.Push(errand.at, EventKind::kErrand, errand.node,
                    static_cast<uint32_t>(errands_.size() - 1), 0);
}

// Others learn that it is another life: gossip tells so, if no connection does.
void SimCluster::Restart(uint32_t node) {
  if (absent_[node] || nodes_[node]->has_left()) return;
  nodes_[node]->Start();
  for (uint32_t peer = 0; peer < world_.options.nodes; ++peer) {
    if (peer == node) continue;
    world_.After(world_.rng.Between(200, 300'000), EventKind::kPeerReset, peer, node, 0);
  }
}

}  // namespace torc::cluster::sim

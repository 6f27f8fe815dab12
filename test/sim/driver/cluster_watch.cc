#include "sim/driver/cluster_watch.h"

#include <algorithm>
#include <ranges>

#include "base/hash.h"
#include "base/text.h"
#include "cluster/raft/generation.h"
#include "node/wire/unit_codec.h"
#include "sim/driver/cluster_truth.h"
#include "sim/driver/driver_process.h"

namespace torc::cluster::sim {
namespace {

// Of DriverClients, whose keys end in their number.
std::vector<std::pair<uint32_t, uint32_t>> AppendsOf(const LogEntry& entry) {
  std::vector<std::pair<uint32_t, uint32_t>> appends;
  UnitView unit;
  if (entry.kind != LogEntry::Kind::kEffects || !unit.Decode(entry.payload)) return appends;
  for (const UnitEffect& effect : unit.effects) {
    const auto args = unit.Args(effect);
    if ((args[0] != "RPUSH" && args[0] != "APPEND") || !args[1].starts_with('{')) continue;
    appends.emplace_back(ParseUint64(args[1].substr(args[1].find('}') + 1)).value(),
                         std::stoul(std::string(args[2])));
  }
  return appends;
}

// Also brings `locks` up to date with the entry.
bool BreaksReadLock(const LogEntry& entry, std::map<std::string, LockRequest>* locks) {
  constexpr size_t kNameBytes = 17;  // of the read locks beside an intent (node/FORMAT.md)
  UnitView unit;
  if (entry.kind != LogEntry::Kind::kEffects) return false;
  if (!unit.Decode(entry.payload)) {
    locks->clear();
    return false;
  }
  for (const UnitEffect& effect : unit.effects) {
    const auto args = unit.Args(effect);
    if (args[0] == "RPUSH" || args[0] == "APPEND") {
      const auto covers = [&](const auto& lock) {
        return std::ranges::count(lock.second.keys | std::views::keys, args[1]) > 0;
      };
      if (std::ranges::any_of(*locks, covers)) return true;
    }
    if (effect.db != kSystemDb) continue;
    for (size_t i = 1; args[0] == "DEL" && i < args.size(); ++i) locks->erase(std::string(args[i]));
    if (args[0] == "SET" && args[1].size() == args[1].find('}') + 1 + kNameBytes)
      locks->emplace(args[1], DecodeLockRequest(args[2]).value());
  }
  return false;
}

// Raft's rules for changes of membership: one at a time, and not before the leader has committed.
bool ChangesTooEarly(const Replica& leader) {
  const ReplicatedLog& log = leader.log();
  const LogIndex latest = log.membership_index();
  if (latest <= leader.committed() || latest < leader.leader_state().start()) return false;
  return !leader.Established() ||
         log.MembershipAt(latest - 1).version != log.MembershipAt(leader.committed()).version;
}

std::string Where(const Replica& replica) {
  return " of group " + std::to_string(replica.group().value()) + " in term " +
         std::to_string(replica.term().value());
}

}  // namespace

void ClusterWatch::Look(size_t machine) {
  const Node& node = world_->machines[machine].process->node();
  if (!IsOfPresentCluster(node)) return;
  for (const auto& [id, replica] : node.groups().replicas()) {
    replica->CheckInvariants();
    if (replica->committed() > LogIndex(0)) CheckCommitted(node, *replica);
    if (replica->role() == Role::kPrimary) CheckLeader(machine, *replica);
  }
}

bool ClusterWatch::IsOfPresentCluster(const Node& node) {
  if (!node.founded()) return false;
  const uint64_t id = node.topology().cluster_id();
  if (std::ranges::count(cluster_ids_, id) > 0) return id == cluster_ids_.back();
  for (uint32_t i = 0; i < world_->options.partitions && !cluster_ids_.empty(); ++i)
    breaks_[GroupId(i)].push_back({.at = world_->now(), .keeps_nothing = true});
  cluster_ids_.push_back(id);
  groups_.clear();
  return true;
}

bool ClusterWatch::HoldsLease(size_t machine, const Replica* replica) const {
  return replica != nullptr && replica->role() == Role::kPrimary &&
         world_->machines[machine].clock.Mono(world_->now()) <
             replica->leader_state().lease().until();
}

void ClusterWatch::CheckLeader(size_t machine, const Replica& replica) {
  const NodeId self = replica.self().node;
  const NodeId first = groups_[replica.group()].leaders.emplace(replica.term(), self).first->second;
  // A generation that nobody remembers may be begun again.
  if (first != self && GenerationOf(replica.term()) == 0)
    world_->Violate("two leaders" + Where(replica));
  if (ChangesTooEarly(replica)) world_->Violate("members change too early" + Where(replica));
  CheckVoters(replica);
  CheckHolders(replica, HoldsLease(machine, &replica));
  const MemberTable& members = world_->machines[machine].process->node().gossip().members();
  const auto is_far = [&](const Member& member) { return members.DistanceUs(member.node) > 0; };
  // A learner promises too, and may be a voter before that has lapsed.
  if (std::ranges::any_of(replica.membership().voters, is_far) ||
      std::ranges::any_of(replica.membership().learners, is_far))
    extension_us_ = CoalescedHeartbeat::AddedLeaseUs(CoalescedHeartbeat::kExtensionUsMax);
  if (!HoldsLease(machine, &replica)) return;
  const MonoUs now = world_->machines[machine].clock.Mono(world_->now());
  if (replica.leader_state().lease().until() >
      now + replica.state().options.lease_us + extension_us_)
    world_->Violate("a lease outlasts the promises behind it" + Where(replica));
  for (size_t other = 0; other < world_->machines.size(); ++other) {
    const Replica* const rival = ReplicaAt(*world_, other, replica.group());
    if (other == machine || !HoldsLease(other, rival)) continue;
    // A group is recovered beside a leader that answers nobody: it can commit nothing, or has no data.
    const Replica& older = rival->term() < replica.term() ? *rival : replica;
    if (GenerationOf(rival->term()) == GenerationOf(replica.term()) ||
        (older.Established() && !IsWitness(older)))
      world_->Violate("leases overlap" + Where(replica) + ": " + Describe(replica) + "; " +
                      Describe(*rival));
  }
}

// A copy that may answer reads has all that is committed, and is in the leader's term.
void ClusterWatch::CheckHolders(const Replica& leader, bool holds_lease) {
  if (leader.group() == kTopologyGroup || !leader.Established()) return;
  for (size_t machine = 0; machine < world_->machines.size(); ++machine) {
    const DriverMachine& at = world_->machines[machine];
    if (at.process == nullptr) continue;
    const auto& lease = at.process->shared_state().copy_leases.partitions[leader.group().value()];
    if (at.clock.Mono(world_->now()).value() >= lease.held_until_us) continue;
    const Replica* const holder = ReplicaAt(*world_, machine, leader.group());
    if (holder != nullptr && holder->term() > leader.term()) continue;
    if (holder == nullptr || holder->term() < leader.term() ||
        holder->log().last_index() < leader.committed())
      world_->Violate("a leased copy lacks a committed entry" + Where(leader));
    if (!holds_lease) world_->Violate("a copy's lease outlasts its leader's" + Where(leader));
  }
}

// Of the voters that run, and have not lost any of their log.
std::vector<const Replica*> ClusterWatch::SoundVoters(const Replica& leader) const {
  std::vector<const Replica*> voters;
  for (size_t machine = 0; machine < world_->machines.size(); ++machine) {
    if (world_->machines[machine].has_lost_writes) continue;
    const Replica* const replica = ReplicaAt(*world_, machine, leader.group());
    if (replica != nullptr && leader.membership().IsVoter(replica->self()))
      voters.push_back(replica);
  }
  return voters;
}

// A voter keeps what its leader counts on, and one that lacks a committed entry cannot win an election.
void ClusterWatch::CheckVoters(const Replica& leader) {
  const std::vector<const Replica*> voters = SoundVoters(leader);
  const auto has = [&](const Replica* voter, LogIndex index) {
    if (index <= voter->log().base_index()) return true;
    if (index < leader.log().base_index()) return index <= voter->log().last_index();
    return voter->log().Matches(index, leader.log().TermAt(index));
  };
  const auto end_of = [](const Replica* voter) {
    return std::pair(voter->log().last_term(), voter->log().last_index());
  };
  for (const Replica* voter : voters) {
    if (voter->term() > leader.term()) return;
    const LogIndex match = leader.leader_state().MatchOf(voter->self()).value_or(LogIndex(0));
    // While a whole state is on its way to the disk, nothing counts as durable.
    if (!has(voter, match) || (voter->durable() > LogIndex(0) && voter->durable() < match))
      world_->Violate("a voter lacks what is counted on by the leader" + Where(leader));
  }
  // Until a change of members is committed, the former ones may have committed an entry.
  if (leader.log().membership_index() > leader.committed()) return;
  for (const Replica* voter : voters) {
    if (has(voter, leader.committed())) continue;
    const auto votes = std::ranges::count_if(
        voters, [&](const Replica* other) { return end_of(other) <= end_of(voter); });
    if (static_cast<size_t>(votes) >= MajorityOf(leader.membership().voters.size()))
      world_->Violate("a voter without a committed entry could be elected" + Where(leader));
  }
}

bool ClusterWatch::BeginsGeneration(const Replica& replica, const Group& group) const {
  const uint64_t generation = GenerationOf(replica.term());
  if (generation != group.generation) return generation > group.generation;
  const auto knows = [&](const DriverMachine& machine) {
    return group.knowers.contains(machine.remembers_as);
  };
  return generation > 0 && replica.self().birth == FirstVersionOf(FirstTermOf(generation)) &&
         std::ranges::none_of(world_->machines, knows);
}

void ClusterWatch::CheckCommitted(const Node& node, const Replica& replica) {
  Group& group = groups_[replica.group()];
  // An old copy learns of a new generation's term before it is replaced.
  const uint64_t generation = GenerationOf(replica.log().TermAt(replica.committed()));
  if (generation != GenerationOf(replica.term()) || generation < group.generation) return;
  if (BeginsGeneration(replica, group)) {
    NoteRecovery(node, replica.group());
    group = {};
    group.generation = generation;
  }
  group.knowers.insert(node.id());
  // Raft, section 5.4.2: entries of earlier terms are committed only along with one of the leader's own.
  if (replica.role() == Role::kPrimary && !replica.Established() &&
      group.commit_max > LogIndex(0) && replica.committed() > group.commit_max) {
    world_->Violate("an entry of an earlier term is committed by counting" + Where(replica));
  }
  group.commit_max = std::max(group.commit_max, replica.committed());
  LogIndex& compared = group.compared[{node.id(), replica.self().birth}];
  // Entries that are committed and dropped in one turn are never seen. By Raft's log matching property,
  // the term of the last one stands for them all.
  const LogIndex base = replica.log().base_index();
  const auto at_base = group.committed.find(base);
  if (at_base != group.committed.end() && at_base->second.term != replica.log().TermAt(base))
    world_->Violate("two committed entries at " + std::to_string(base.value()) + Where(replica));
  // A restart may have taken the commit index back.
  compared = std::max(std::min(compared, replica.committed()), base);
  while (compared < replica.committed()) {
    const LogEntry& entry = replica.log().At(++compared);
    const uint64_t hash =
        HashBytes(entry.payload, entry.term.value() * 4 + static_cast<uint64_t>(entry.kind));
    const auto [first, is_new] = group.committed.try_emplace(compared);
    if (is_new) {
      first->second = {hash, entry.term, replica.term(), AppendsOf(entry)};
      if (!group.committed.contains(compared - 1) || std::next(first) != group.committed.end())
        group.read_locks.clear();  // their end may not have been seen
      if (std::next(first) == group.committed.end() && BreaksReadLock(entry, &group.read_locks))
        world_->Violate("a key changes that a prepared transaction has read" + Where(replica));
    }
    if (first->second.hash != hash)
      world_->Violate("two committed entries at " + std::to_string(compared.value()) +
                      Where(replica));
  }
}

// The survivors are the copies that the recovering node has reports of. By Raft's leader completeness each
// has what was committed up to the term and the index of its last entry.
void ClusterWatch::NoteRecovery(const Node& node, GroupId id) {
  const Group& group = groups_[id];
  Break& noted = breaks_[id].emplace_back();
  noted.at = world_->now();
  noted.keeps_nothing = world_->options.live.on_quorum_loss == OnQuorumLoss::kEmpty;
  if (noted.keeps_nothing || id == kTopologyGroup) return;
  for (const DriverMachine& machine : world_->machines) {
    const NodeReport* const report = node.health().ReportOf(machine.remembers_as);
    const UnservedGroup* const copy = report == nullptr ? nullptr : FindUnserved(*report, id);
    if (copy == nullptr || copy->copy != UnservedGroup::Copy::kSound) continue;
    if (GenerationOf(copy->last_term) != group.generation) continue;
    for (const auto& [index, entry] : group.committed) {
      if (index > copy->last_index || entry.committed_by > copy->last_term) continue;
      for (const auto& [key, value] : entry.appends) noted.survivors[key].insert(value);
    }
  }
}

}  // namespace torc::cluster::sim

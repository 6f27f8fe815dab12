#include "node/forced_recovery.h"

#include <algorithm>
#include <utility>

namespace torc::cluster {
namespace {

Membership LastMembership(const Recovered& state) {
  for (size_t i = state.entries.size(); i-- > 0;) {
    if (state.entries[i].kind != Entry::Kind::kMembership) continue;
    const auto membership = DecodeMembership(state.entries[i].payload);
    if (membership.has_value()) return *membership;
  }
  return state.checkpoint.membership;
}

// The topology's commands that say that everybody else is gone.
std::vector<std::string> BuryOthers(TopologyState topology, const Recovered& state, NodeId self) {
  for (const Entry& entry : state.entries) {
    if (entry.kind != Entry::Kind::kEffects) continue;
    const auto command = DecodeTopologyCommand(entry.payload);
    if (command.has_value()) topology.Apply(*command);
  }
  std::vector<std::string> commands;
  for (const auto& [id, node] : topology.nodes()) {
    if (id == self || node.status == NodeStatus::kDead) continue;
    TopologyCommand command{.kind = TopologyCommand::Kind::kSetStatus};
    command.nodes = {node};
    command.nodes[0].status = NodeStatus::kDead;
    commands.push_back(EncodeTopologyCommand(command));
  }
  return commands;
}

// A witness has nothing to go on with: the partition begins empty.
void BeginAnew(GroupId group, const Membership& alone, Recovered* state,
               std::vector<Write>* writes) {
  for (const Write::Kind kind : {Write::Kind::kBirth, Write::Kind::kInstall}) {
    Write& write = writes->emplace_back();
    write.kind = kind;
    write.group = group;
    write.self = state->self;
    write.term = state->term;
    write.vote = state->vote;
    if (kind == Write::Kind::kInstall) write.checkpoint.membership = alone;
  }
  ApplyWrite(writes->end()[-2], state);
  ApplyWrite(writes->back(), state);
}

}  // namespace

std::vector<Write> GoOnAlone(const TopologyState& topology, NodeRecovered* recovered) {
  std::vector<Write> writes;
  std::erase_if(recovered->groups, [](const auto& group) { return group.second.retired; });
  if (!recovered->groups.contains(kTopologyGroup)) return writes;
  for (auto& [group, state] : recovered->groups) {
    const Term last = state.entries.empty() ? state.checkpoint.term : state.entries.back().term;
    state.term = std::max(state.term, last) + 1;
    state.vote = state.self;
    Membership alone = LastMembership(state);
    const bool is_witness = alone.IsWitness(state.self);
    ++alone.version;
    alone.voters = {state.self};
    alone.learners.clear();
    alone.witnesses.clear();
    if (is_witness) {
      BeginAnew(group, alone, &state, &writes);
      continue;
    }
    Write entries;
    entries.kind = Write::Kind::kEntries;
    entries.group = group;
    entries.self = state.self;
    entries.term = state.term;
    entries.vote = state.vote;
    entries.first = state.last_index() + 1;
    entries.entries.push_back(
        {state.term, Entry::Kind::kMembership, alone.epoch, {}, EncodeMembership(alone)});
    if (group == kTopologyGroup) {
      for (const std::string& command : BuryOthers(topology, state, state.self.node)) {
        entries.entries.push_back({state.term, Entry::Kind::kEffects, alone.epoch, {}, command});
      }
    }
    Write vote = entries;
    vote.kind = Write::Kind::kVote;
    vote.entries.clear();
    writes.push_back(std::move(vote));
    state.entries.insert(state.entries.end(), entries.entries.begin(), entries.entries.end());
    writes.push_back(std::move(entries));
  }
  return writes;
}

}  // namespace torc::cluster

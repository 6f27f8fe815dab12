#include "cluster/topology/topology_bootstrap.h"

#include <algorithm>

#include "base/hash.h"
#include "base/text.h"
#include "cluster/placement/placement_of_topology.h"
#include "cluster/topology/topology_voters.h"

namespace torc::cluster {

using BootstrapKind = BootstrapMessage::Kind;

uint64_t HashSection(const ClusterSection& section) {
  std::string bytes;
  for (const auto& [name, value] : section) {
    bytes.append(name).append(1, '\0').append(value).append(1, '\0');
  }
  return HashBytes(bytes, 0);
}

std::string FirstDifference(const ClusterSection& ours, const ClusterSection& theirs) {
  const auto value_in = [](const ClusterSection& section, const std::string& name) {
    const auto found = section.find(name);
    return found == section.end() ? std::string("not set") : "'" + found->second + "'";
  };
  ClusterSection all = ours;
  all.insert(theirs.begin(), theirs.end());
  for (const auto& [name, value] : all) {
    const std::string our_value = value_in(ours, name);
    const std::string their_value = value_in(theirs, name);
    if (our_value != their_value) {
      return Format("%s: theirs is %s, ours is %s", name.c_str(), their_value.c_str(),
                    our_value.c_str());
    }
  }
  return {};
}

size_t FounderCount(size_t initial_nodes) {
  return initial_nodes <= 3 ? initial_nodes : TopologyVoterCount(initial_nodes);
}

Bootstrap::Bootstrap(Options options, BootstrapState state)
    : options_(std::move(options)), state_(std::move(state)), tell_us_(options_.retry_us) {
  leading_id_ = std::max(options_.draw, state_.promised_id + 1);
  // The previous process may have exited before the other founders got the record.
  if (!state_.founded.has_value()) return;
  for (size_t place = 0; place < options_.founders; ++place) unaware_.insert(place);
  unaware_.erase(options_.place);
}

BootstrapMessage Bootstrap::To(size_t place, BootstrapKind kind) const {
  BootstrapMessage message;
  message.kind = kind;
  message.from = options_.place;
  message.to = place;
  message.cluster_id = leading_id_;
  return message;
}

// The leader keeps asking the founders that have not promised. After the bootstrap, every founder
// sends the record to those that may not have it.
BootstrapOutput Bootstrap::Tick(MonoUs now) {
  BootstrapOutput out;
  if (now < retry_at_) return out;
  if (done()) {
    retry_at_ = now + tell_us_;
    tell_us_ = std::min(2 * tell_us_, options_.tell_us_max);
    Tell(&out);
    return out;
  }
  if (!Leads()) return out;
  retry_at_ = now + options_.retry_us;
  if (!promised_.contains(0)) {
    promised_[0] = options_.self;
    state_.promised_id = leading_id_;
    out.save = true;
  }
  for (size_t place = 1; place < options_.founders; ++place) {
    if (promised_.contains(place) && !promises_lapse_) continue;
    BootstrapMessage message = To(place, BootstrapKind::kAsk);
    message.section = options_.section;
    out.messages.push_back(std::move(message));
  }
  if (HasAllPromises(now)) Found(MakeRecord(), &out);
  return out;
}

BootstrapOutput Bootstrap::Receive(const BootstrapMessage& message, MonoUs now) {
  BootstrapOutput out;
  if (message.to != options_.place || message.from >= options_.founders) return out;
  switch (message.kind) {
    case BootstrapKind::kAsk:
      OnAsk(message, &out);
      break;
    case BootstrapKind::kPromise:
      OnPromise(message, now, &out);
      break;
    case BootstrapKind::kFound:
      OnFound(message, now, &out);
      break;
    case BootstrapKind::kFounded:
      unaware_.erase(message.from);
      break;
    case BootstrapKind::kRefuse:
      OnRefuse(message, &out);
      break;
  }
  return out;
}

void Bootstrap::OnRefuse(const BootstrapMessage& message, BootstrapOutput* out) {
  if (done()) return;
  if (!message.reason.empty()) out->complaints.push_back(message.reason);
  if (!Leads() || message.cluster_id < leading_id_) return;
  // The founder has seen an id at least as high, so the clock was set back: retry with a higher id.
  leading_id_ = message.cluster_id + 1;
  promised_.clear();
}

BootstrapOutput Bootstrap::Join(uint64_t cluster_id) {
  BootstrapOutput out;
  if (done()) return out;
  state_.cluster_id = cluster_id;
  out.save = true;
  return out;
}

void Bootstrap::Hurry(MonoUs now) {
  if (unaware_.empty()) return;
  retry_at_ = std::min(retry_at_, now);
  tell_us_ = options_.retry_us;
}

void Bootstrap::GiveUpOn(const TopologyState& topology) {
  std::erase_if(unaware_, [&](size_t place) {
    const std::vector<TopologyNode>& founders = state_.founded->command.nodes;
    const TopologyNode* node =
        place < founders.size() ? topology.Find(founders[place].id) : nullptr;
    return node == nullptr || node->status == NodeStatus::kDead ||
           node->incarnation != founders[place].incarnation;
  });
}

void Bootstrap::Tell(BootstrapOutput* out) const {
  for (const size_t place : unaware_) {
    BootstrapMessage message = To(place, BootstrapKind::kFound);
    message.cluster_id = state_.cluster_id;
    message.record = *state_.founded;
    out->messages.push_back(std::move(message));
  }
}

void Bootstrap::OnAsk(const BootstrapMessage& message, BootstrapOutput* out) {
  BootstrapMessage refusal = To(message.from, BootstrapKind::kRefuse);
  if (done()) {
    refusal.cluster_id = state_.cluster_id;
    if (refusal.cluster_id == message.cluster_id) {
      refusal.kind = BootstrapKind::kFounded;
      out->messages.push_back(std::move(refusal));
      return;
    }
    refusal.reason = "a node of cluster-nodes belongs to a cluster already, and refuses a new one";
    out->messages.push_back(std::move(refusal));
    return;
  }
  const std::string difference = FirstDifference(options_.section, message.section);
  if (!difference.empty()) {
    refusal.cluster_id = 0;
    // The reason is logged by the leader, so "ours" and "theirs" are swapped in it.
    const std::string differs = "founder " + std::to_string(options_.place) + " differs in ";
    refusal.reason = differs + FirstDifference(message.section, options_.section);
    out->complaints.push_back(differs + difference);
    out->messages.push_back(std::move(refusal));
    return;
  }
  if (message.cluster_id < state_.promised_id) {
    refusal.cluster_id = state_.promised_id;
    out->messages.push_back(std::move(refusal));
    return;
  }
  state_.promised_id = message.cluster_id;
  out->save = true;
  BootstrapMessage promise = To(message.from, BootstrapKind::kPromise);
  promise.cluster_id = message.cluster_id;
  promise.self = options_.self;
  out->messages.push_back(std::move(promise));
}

void Bootstrap::OnPromise(const BootstrapMessage& message, MonoUs now, BootstrapOutput* out) {
  if (!Leads() || done() || message.cluster_id != leading_id_) return;
  promised_[message.from] = message.self;
  promised_at_[message.from] = now;
  if (HasAllPromises(now)) Found(MakeRecord(), out);
}

bool Bootstrap::HasAllPromises(MonoUs now) const {
  const auto has_lapsed = [&](const auto& heard) {
    return heard.second + 3 * options_.retry_us < now;
  };
  return promised_.size() == options_.founders &&
         !(promises_lapse_ && std::ranges::any_of(promised_at_, has_lapsed));
}

BootstrapRecord Bootstrap::MakeRecord() const {
  BootstrapRecord record;
  record.command.kind = TopologyCommand::Kind::kFound;
  record.command.cluster_id = leading_id_;
  record.command.section_hash = HashSection(options_.section);
  record.command.partition_count = options_.partition_count;
  record.command.copies = options_.copies;
  const size_t voters = TopologyVoterCount(options_.founders);
  for (const auto& [place, node] : promised_) {
    record.command.nodes.push_back(node);
    record.command.nodes.back().status = NodeStatus::kActive;
    if (place < voters) record.voters.voters.push_back({node.id, node.incarnation, 0});
  }
  // The record carries the placement, so that it is the same whatever a founder's planner version.
  TopologyState founded;
  founded.Apply(record.command);
  const std::optional<TopologyCommand> placement = NextPlacement(PolicyOf(founded), founded);
  if (placement.has_value()) record.command.bytes = placement->bytes;
  return record;
}

// Only the last promise counts, and only for the node id and incarnation that gave it.
bool Bootstrap::MayFound(const BootstrapMessage& message) const {
  const TopologyCommand& command = message.record.command;
  const bool names_us = std::ranges::any_of(command.nodes, [&](const TopologyNode& node) {
    return node.id == options_.self.id && node.incarnation == options_.self.incarnation;
  });
  if (state_.founded.has_value() || command.cluster_id == 0 || !names_us) return false;
  if (done()) return state_.cluster_id == command.cluster_id;
  return state_.promised_id == command.cluster_id;
}

void Bootstrap::OnFound(const BootstrapMessage& message, MonoUs now, BootstrapOutput* out) {
  const uint64_t id = message.record.command.cluster_id;
  if (MayFound(message)) {
    Found(message.record, out);
    // The leader is sending the record to the others right now, so wait before resending it.
    retry_at_ = now + 10 * options_.retry_us;
  }
  const bool is_ours = done() && state_.cluster_id == id;
  BootstrapMessage reply =
      To(message.from, is_ours ? BootstrapKind::kFounded : BootstrapKind::kRefuse);
  reply.cluster_id = is_ours ? id : 0;
  if (!is_ours) reply.reason = "a node of cluster-nodes has not agreed to this cluster id";
  out->messages.push_back(std::move(reply));
}

void Bootstrap::Found(const BootstrapRecord& record, BootstrapOutput* out) {
  state_.founded = record;
  state_.cluster_id = record.command.cluster_id;
  out->save = true;
  out->founded = record;
  for (size_t place = 0; place < options_.founders; ++place) unaware_.insert(place);
  unaware_.erase(options_.place);
  if (Leads()) Tell(out);
}

}  // namespace torc::cluster

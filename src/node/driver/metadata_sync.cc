#include "node/driver/metadata_sync.h"

#include <algorithm>
#include <format>
#include <memory>

#include "base/cluster_version.h"
#include "base/log.h"
#include "cluster/topology/version_record.h"

namespace torc::cluster {
namespace {

constexpr int64_t kRepeatNoteUs = 300'000;
constexpr int64_t kBusyLookUs = 100'000;
// Gossip brings a newer epoch within so many looks.
constexpr int kCurrentLooks = 4;

bool IsAllCommitted(const Replica* replica) {
  return replica == nullptr || replica->committed() == replica->log().last_index();
}

std::vector<std::string_view> UserNotesIn(const TopologyState& topology) {
  std::vector<std::string_view> notes;
  for (const auto& [name, bytes] : topology.policies()) {
    if (name.starts_with(kUserNotePrefix)) notes.emplace_back(bytes);
  }
  return notes;
}

}  // namespace

std::string_view MemberKeyOf(const TopologyState& topology) {
  const auto found = topology.policies().find(std::string(kMemberKeyName));
  return found == topology.policies().end() ? std::string_view() : found->second;
}

// The end of the topology's log counts only once it is committed again, but a client may have been told
// that a user or a function there is kept.
std::vector<SharedChange> MetadataSync::Begin(const TopologyState& heard) {
  records_.SetEdits(context_->users == nullptr ? UserEdits()
                                               : context_->users->Recall(UserNotesIn(heard)));
  if (context_->node->groups().Find(kTopologyGroup) == nullptr) return records_.Begin(heard);
  const TopologyState own = context_->node->NewestTopology();
  context_->link_proof->passes().SetMemberKey(MemberKeyOf(own));
  is_unsure_ = own.epoch() > heard.epoch();
  return records_.Begin(is_unsure_ ? own : heard);
}

void MetadataSync::NoteCommitted() {
  if (is_unsure_ && IsAllCommitted(context_->node->groups().Find(kTopologyGroup))) {
    is_unsure_ = false;
    records_.ForgetBeginning();
    epoch_ = Epoch();
  }
}

bool MetadataSync::Look(MonoUs now) {
  epoch_ = context_->node->epoch();
  if (std::exchange(counted_epoch_, epoch_) != epoch_) {
    uint64_t bytes = 0;
    for (const auto& [name, text] : context_->node->topology().policies())
      bytes += name.size() + text.size();
    context_->shared_state->text_bytes = bytes;
    context_->link_proof->passes().SetMemberKey(MemberKeyOf(context_->node->topology()));
  }
  ClusterMetadata::Output output;
  const uint64_t ticket = lock_.TicketIn(context_->node->topology(), context_->node->id());
  records_.FailUnlessUnder(ticket, context_->node->topology(), &output);
  records_.Look(context_->node->topology(), now, &output);
  for (const TopologyCommand& proposal : output.proposals)
    context_->node->Request(proposal, context_->Now());
  for (SharedChange& change : output.changes) {
    ToShard message{.kind = ToShard::Kind::kText};
    message.change = std::make_unique<SharedChange>(std::move(change));
    context_->messages[0].push_back(std::move(message));
  }
  const auto tell = [this](const std::vector<ClusterMetadata::Waiting>& all, ToShard::Kind kind) {
    for (const ClusterMetadata::Waiting& waiting : all) {
      context_->messages[waiting.shard].push_back({.kind = kind, .number = waiting.number});
    }
  };
  tell(output.kept, ToShard::Kind::kTextKept);
  tell(output.failed, ToShard::Kind::kTextFailed);
  const bool has_asked = LookAtLock(ticket, now);
  if (busy()) context_->TickBy(now + kBusyLookUs);
  return has_asked || !output.proposals.empty();
}

bool MetadataSync::LookAtLock(uint64_t ticket, MonoUs now) {
  Node& node = *context_->node;
  const MetadataLock::Output output =
      lock_.Look({.topology = &node.topology(),
                  .self = node.id(),
                  .is_alive = [&](NodeId other) { return node.view().IsAlive(other); },
                  .has_changes = records_.has_locked_changes(),
                  .now = now});
  if (output.granted.has_value()) {
    context_->messages[0].push_back(
        {.kind = ToShard::Kind::kTextLocked, .term = Term(*output.granted), .number = ticket});
  }
  if (output.proposal.has_value()) node.Request(*output.proposal, context_->Now());
  return output.proposal.has_value();
}

bool MetadataSync::HasCurrentTopology() const {
  const auto& members = context_->node->topology().nodes();
  const auto connected = std::ranges::count_if(members, [this](const auto& member) {
    return member.first == context_->node->id() || context_->bus->Connected(member.first);
  });
  return context_->node->founded() &&
         static_cast<size_t>(connected) >= MajorityOf(members.size()) &&
         context_->node->gossip().board().epoch().epoch <= context_->node->epoch() && !is_unsure_;
}

void MetadataSync::PublishUserNote(MonoUs now) {
  Node& node = *context_->node;
  if (now < note_at_ || node.topology().Find(node.id()) == nullptr) return;
  const TopologyCommand note{
      .kind = TopologyCommand::Kind::kSetPolicy,
      .name = std::string(kUserNotePrefix) + std::to_string(node.id().value()),
      .bytes = context_->users->Note()};
  const auto& policies = node.topology().policies();
  const auto found = policies.find(note.name);
  if (found == policies.end() ? note.bytes.empty() : found->second == note.bytes) return;
  note_at_ = now + kRepeatNoteUs;
  node.Request(note, context_->Now());
}

// Only the leader does, or a node that stops at once could keep a key that another's replaces.
void MetadataSync::ProposeMemberKey(MonoUs now) {
  Node& node = *context_->node;
  const TopologyState& topology = node.topology();
  const Replica* const replica = node.groups().Find(kTopologyGroup);
  if (context_->authenticator != nullptr || now < key_at_ || replica == nullptr ||
      replica->role() != Role::kPrimary || RecordedVersion(topology) < kFeatureNodePasses.since ||
      !MemberKeyOf(topology).empty())
    return;
  key_at_ = now + kRepeatNoteUs;
  node.Request({.kind = TopologyCommand::Kind::kSetPolicy,
                .name = std::string(kMemberKeyName),
                .bytes = std::format("{:016x}{:016x}", context_->entropy->Seed(),
                                     context_->entropy->Seed())},
               context_->Now());
}

void MetadataSync::LookAtUserEdits(MonoUs now) {
  if (context_->users == nullptr) return;
  PublishUserNote(now);
  ProposeMemberKey(now);
  if (has_shared_edits_) return;
  if (current_looks_ < kCurrentLooks) {
    current_looks_ = HasCurrentTopology() ? current_looks_ + 1 : 0;
    if (current_looks_ < kCurrentLooks) return;
    Look(now);  // the shards have the users that the edits are merged with
    const UserEdits::Outcome outcome = records_.ShareEdits(context_->node->topology(), now);
    for (const std::string& line : outcome.notices) {
      Log(LogLevel::kNotice, "Cluster: %s", line.c_str());
    }
    for (const std::string& line : outcome.warnings) {
      Log(LogLevel::kWarning, "Cluster: %s", line.c_str());
    }
  }
  has_shared_edits_ = records_.has_shared_edits();
  if (has_shared_edits_) context_->users->KeepConfigured();
}

}  // namespace torc::cluster

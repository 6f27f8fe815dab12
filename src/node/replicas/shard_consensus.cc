#include "node/replicas/shard_consensus.h"

#include <algorithm>
#include <utility>

#include "cluster/wire/shard_batch_codec.h"
#include "node/driver/copy_checks.h"
#include "node/driver_bug.h"

namespace torc::cluster {
namespace {

// The groups of so many messages are prefetched together.
constexpr size_t kPrefetchedMessages = 8;

bool IsReply(const RaftMessage& message) {
  return message.kind == RaftMessage::Kind::kAppendReply ||
         message.kind == RaftMessage::Kind::kHeartbeatReply;
}

bool IsOfReplication(const RaftMessage& message) {
  return IsReply(message) || message.kind == RaftMessage::Kind::kAppend ||
         message.kind == RaftMessage::Kind::kCommit ||
         message.kind == RaftMessage::Kind::kHeartbeat;
}

bool IsNote(const ToConsensus& message) {
  return message.kind == ToConsensus::Kind::kCall || message.kind == ToConsensus::Kind::kPublish ||
         message.kind == ToConsensus::Kind::kCheckCopy ||
         message.kind == ToConsensus::Kind::kDigest;
}

bool IsRoutineWrite(const Write& write) {
  const auto has_effects = [](const LogEntry& it) { return it.kind == LogEntry::Kind::kEffects; };
  return write.kind == Write::Kind::kCheckpoint ||
         (write.kind == Write::Kind::kEntries && std::ranges::all_of(write.entries, has_effects));
}

}  // namespace

ShardConsensus::ShardConsensus(DriverContext* context, GroupDriver* groups, MemoryKeeper* memory,
                               size_t shard)
    : context_(context),
      groups_(groups),
      memory_(memory),
      shard_(shard),
      port_(context->shards[shard]),
      entries_(IsDiskless(*context->options) ? EntryBatch::Encodes::kNo
                                             : EntryBatch::Encodes::kYes),
      arrived_(kPrefetchedMessages) {}

Status ShardConsensus::OpenStreams(const FrameIdentity& identity) {
  authenticator_ = context_->link_proof->NewAuthenticator();
  ShardStreamsParts parts{
      .shard = shard_, .identity = identity, .handler = this, .shard_loop = port_->loop};
  parts.identity.authenticator = authenticator_.get();
  auto streams = context_->host->OpenStreams(parts);
  if (!streams.ok()) return streams.status();
  streams_ = std::move(streams).value();
  outbox_ = std::make_unique<ShardOutbox>(streams_.get());
  call_streams_ = std::make_unique<CallStreams>(outbox_.get());
  vnode_writer_ = std::make_unique<VnodeWriter>(context_, outbox_.get(), shard_);
  output_.message_sink = outbox_.get();
  if (!IsPlanted(DriverBug::kLogHeldBack)) output_.entry_sink = &entries_;
  port_->driver = this;
  return Status::Ok();
}

// --- The two threads

bool ShardConsensus::Drive(bool has_messages) {
  shard_turns_.store(shard_turns_.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
  wants_poll_ |= streams_->TakeInputNotice();
  wants_turn_ |= has_messages || vnode_writer_->has_work();
  if (!wants_poll_ && !wants_turn_) return false;
  const bool has_entered = lock_.TryEnter();
  // Input that stays unread would keep the shard's loop from sleeping.
  streams_->WakeShardOnInput(has_entered);
  if (!has_entered) return false;
  wants_turn_ = false;
  caller_ = shard_;
  Work(wants_poll_);
  groups_->NoteAppended(vnode_writer_->Work(std::exchange(caller_, AvailableNode::kNoShard)));
  groups_->PostMessages();
  // A leader that has stepped down must revoke its lease before a frame says so.
  if (output_.empty()) Send();
  wants_poll_ = std::exchange(needs_poll_, false);
  awaits_node_ |= memory_->IsStep(groups_->appended_bytes());
  const bool wakes_node = awaits_node_ || context_->follows_groups;
  lock_.Leave(awaits_node_);
  if (wakes_node) context_->AskForTurn();
  return wants_poll_ || vnode_writer_->has_work();
}

void ShardConsensus::Hold() {
  if (!std::exchange(is_held_, true)) is_starved_ = lock_.Hold();
}

void ShardConsensus::PostMessages() {
  if (groups_->PostMessages()) port_->wake();
}

void ShardConsensus::Release() {
  if (!is_held_) return;
  groups_->NoteAppended(vnode_writer_->Work(caller_));
  PostMessages();
  Send();
  if (needs_poll_ || awaits_node_) context_->AskForTurn();
  if (awaits_node_) return;
  is_held_ = false;
  if (lock_.Release()) port_->wake();
}

bool ShardConsensus::TakeSilence() {
  const uint64_t turns = shard_turns_.load(std::memory_order_relaxed);
  return std::exchange(shard_turns_seen_, turns) == turns;
}

void ShardConsensus::Turn(bool is_silent) {
  is_starved_ = false;
  const bool has_input = Work(true);
  const bool has_returned = shard_turns_.load(std::memory_order_relaxed) != shard_turns_seen_;
  is_stalled_ = !has_returned && (is_stalled_ || (is_silent && has_input));
  streams_->WakeNodeOnInput(is_stalled_);
}

bool ShardConsensus::HandOver() {
  Node& node = *context_->node;
  output_.MoveTo(node.groups().output());
  for (const MessageBatch& batch : for_node_)
    node.Receive(batch, node.AddressOf(batch.from).value_or(NodeAddress()), context_->Now());
  for_node_.clear();
  for (const Heard& heard : heard_) {
    memory_->NoteHeard(heard.node);
    if (heard.has_backlog) node.TellGossip(GossipPeerBacklog{heard.node}, context_->Now());
  }
  heard_.clear();
  memory_->NoteAppended(groups_->TakeAppendedBytes());
  if (has_pending() && node.IsFenceDue(context_->Mono()))
    node.groups().SetFenced(true, context_->Mono());
  return !node.groups().output()->empty();
}

ToConsensus* ShardConsensus::TakeForNode() {
  if (!has_pending() || GroupDriver::IsForGroup(pending_.front())) return nullptr;
  ToConsensus* const message = &pending_.front();
  pending_ = pending_.subspan(1);
  return message;
}

void ShardConsensus::ReleaseSpareRoom() {
  groups_->ReleaseSpareRoom();
  if (!has_pending()) incoming_.ReleaseRoom();
  if (output_.empty()) output_.ReleaseRoom();
  taken_.ReleaseRoom();
  entries_.ReleaseRoom();
  outbox_->ReleaseRoom();
  call_streams_->ReleaseRoom(context_->Mono());
  streams_->ReleaseRoom();
  notes_.ReleaseRoom();
  ReleaseRoom(&new_notes_);
  ReleaseRoom(&touched_);
  written_ = std::vector<EntryBatch::Written>();
  arrived_ = std::vector<RaftMessage>(kPrefetchedMessages);
}

// --- A turn

bool ShardConsensus::Work(bool polls) {
  has_input_ = false;
  if (polls) streams_->Poll();
  TakeProposals();
  Drain();
  groups_->LookAtCopies();
  awaits_node_ = !output_.empty() || !for_node_.empty() || has_pending() || incoming_.has_more();
  if (has_input_) is_active_.store(true, std::memory_order_relaxed);
  return has_input_;
}

void ShardConsensus::NoteHeard(NodeId from, size_t payload_bytes) {
  has_input_ = true;
  auto heard = std::ranges::find(heard_, from, &Heard::node);
  if (heard == heard_.end()) heard = heard_.insert(heard, {from});
  heard->has_backlog |= payload_bytes >= Node::kBacklogFrameBytes;
}

void ShardConsensus::OnBatch(NodeId from, std::string_view payload) {
  NoteHeard(from, payload.size());
  if (payload.starts_with(CallStreams::kStreamMark))
    return CallStreams::Receive(from, payload, &context_->messages[shard_]);
  if (payload.starts_with(VnodeWriter::kStreamMark))
    return context_->available->Receive(from, payload.substr(VnodeWriter::kStreamMark.size()),
                                        caller_);
  const MonoUs now = context_->Mono();
  ShardBatchReader reader(from, context_->node->id(), payload);
  for (size_t count = arrived_.size(); count == arrived_.size();) {
    for (count = 0; count < arrived_.size() && reader.Next(&arrived_[count]); ++count) {
      const RaftMessage& next = arrived_[count];
      const bool is_for_leader = IsReply(next) || next.kind == RaftMessage::Kind::kLeaseAsk;
      groups_->Prefetch(next.group, is_for_leader ? Role::kPrimary : Role::kFollower);
    }
    for (RaftMessage& message : std::span(arrived_).first(count)) {
      Receive(message, now);
      message.entries.clear();
    }
  }
}

// Once a message is left to the node, so are all later ones: they keep their order.
void ShardConsensus::Receive(const RaftMessage& message, MonoUs now) {
  Replica* const replica = groups_->FindOwn(message.group);
  if (message.kind >= RaftMessage::Kind::kLeaseAsk) [[unlikely]] {
    if (replica != nullptr) groups_->copy_leases().Receive(message, replica, now, &output_);
    return;
  }
  if (for_node_.empty() && replica != nullptr && IsOfReplication(message) &&
      message.to == replica->self()) [[likely]] {
    return replica->Receive(message, now, &output_);
  }
  if (for_node_.empty() || for_node_.back().from != message.from.node)
    for_node_.push_back({message.from.node, message.to.node, {}});
  for_node_.back().messages.push_back(message);
}

// Stops at a message for the node that refers to the proposals before it.
void ShardConsensus::TakeProposals() {
  if (!has_pending()) pending_ = incoming_.Take(&port_->from_shard);
  if (!has_pending()) return;
  has_input_ = true;
  const MonoUs now = context_->Mono();
  if (context_->node->IsFenceDue(now)) return;
  size_t taken = 0;
  bool has_streamed = false;
  for (size_t fetched = 0; taken < pending_.size(); ++taken) {
    for (; fetched < std::min(taken + kPrefetchedMessages, pending_.size()); ++fetched)
      groups_->Prefetch(GroupId(pending_[fetched].partition.value()), Role::kPrimary);
    ToConsensus& message = pending_[taken];
    if (GroupDriver::IsForGroup(message)) {
      if (Replica* const replica = groups_->Handle(message, now, &output_))
        touched_.push_back(replica);
    } else if (message.may_stream && call_streams_->Add(message, now)) {
      has_streamed = true;
    } else if (IsNote(message)) {
      new_notes_.push_back(std::move(message));
    } else {
      break;
    }
  }
  pending_ = pending_.subspan(taken);
  // The first Flush of a replica sends all its entries in one message; a second finds nothing to do.
  for (Replica* replica : touched_) replica->Flush(now, &output_);
  touched_.clear();
  if (has_streamed) call_streams_->Flush();
  if (!new_notes_.empty() && notes_.Put(&new_notes_)) context_->host->Wake();
}

// Carrying out an output may produce another. One that is not the shard's own stays in output_.
void ShardConsensus::Drain() {
  for (WriteEntries(); !output_.empty() && IsOwn(output_); WriteEntries()) {
    output_.MoveTo(&taken_);
    GroupDriver::Tell({groups_, 1}, taken_, &output_);
    DoWrites(taken_.writes);
    for (const RequestOutcome& outcome : taken_.outcomes) groups_->OnRead(outcome, &output_);
    taken_.Clear();
  }
}

bool ShardConsensus::IsOwn(const Output& output) const {
  const auto is_apply = [](const StoreStep& step) { return step.kind == StoreStep::Kind::kApply; };
  return output.IsRoutine() && !context_->node->groups_sleep() &&
         std::ranges::all_of(output.store_steps, is_apply) &&
         std::ranges::all_of(output.writes, IsRoutineWrite) &&
         std::ranges::none_of(output.outcomes, CopyChecks::IsOwn);
}

void ShardConsensus::WriteEntries() {
  while (!entries_.empty()) {
    const bool is_written = context_->Append(entries_);
    entries_.MoveWritesTo(&written_);
    const MonoUs now = context_->Mono();
    for (const EntryBatch::Written& write : written_) {
      groups_->NoteWritten(write.group, write.memory_bytes);
      if (!is_written) continue;
      groups_->FindOwn(write.group)
          ->Persisted(write.seq, context_->log->appended_level(), now, &output_);
    }
  }
}

void ShardConsensus::DoWrites(const std::vector<Write>& writes) {
  if (writes.empty()) return;
  for (const Write& write : writes) groups_->OnWrite(write);
  if (!context_->Append(writes)) return;
  const MonoUs now = context_->Mono();
  for (const Write& write : writes) {
    groups_->FindOwn(write.group)
        ->Persisted(write.seq, context_->log->appended_level(), now, &output_);
  }
}

void ShardConsensus::Send() {
  outbox_->Flush(context_->Mono());
  needs_poll_ = streams_->Flush();
}

}  // namespace torc::cluster

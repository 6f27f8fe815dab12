#include "node/driver/call_post.h"

#include <utility>
#include <vector>

#include "base/bytes.h"
#include "node/wire/call_message.h"
#include "node/wire/messages.h"
#include "node/wire/txn_times.h"

namespace torc::cluster {
namespace {

constexpr size_t kTxnFrameBytes = size_t{256} << 10;
// Beyond it the link has enough to do.
constexpr size_t kTxnUnsentBytesMax = size_t{4} << 20;
constexpr int64_t kTxnFlushAgainUs = 1'000;
constexpr int64_t kThirdNodeTurnUs = 500'000;

// The beginning of a frame that goes by a third node.
std::string DetourHead(char kind, NodeId other_end) {
  std::string head(1, kind);
  ByteWriter(&head).U64(other_end.value());
  return head;
}

}  // namespace

void CallPost::Deliver(NodeId from, uint64_t shard, std::string bytes) {
  ToShard message{.kind = ToShard::Kind::kCall, .number = from.value()};
  message.payloads.push_back(std::move(bytes));
  context_->Note(shard % context_->shards.size(), std::move(message));
}

void CallPost::Take(ToConsensus* message) {
  const NodeId to(message->number);
  if (to == context_->node->id()) {
    return Deliver(to, message->term.value(), std::move(message->payload));
  }
  const bool detours = message->may_stream && context_->bus->FailsToReach(to);
  (detours ? detouring_ : leaving_)[to].push_back({.shard = message->term.value(),
                                                   .serial = ++last_serial_,
                                                   .bytes = std::move(message->payload),
                                                   .taken_at = context_->Mono()});
}

std::optional<NodeId> CallPost::ThirdNode(NodeId to, MonoUs now) const {
  std::vector<NodeId> thirds;
  for (const auto& [id, node] : context_->node->topology().nodes()) {
    if (id != to && context_->bus->Connected(id)) thirds.push_back(id);
  }
  if (thirds.empty()) return std::nullopt;
  return thirds[static_cast<uint64_t>(now.value() / kThirdNodeTurnUs) % thirds.size()];
}

void CallPost::FlushTo(NodeId to, NodeId via, std::deque<Carried>* queue, MonoUs now) {
  // Nobody waits for these any more.
  while (!queue->empty() && now >= queue->front().taken_at + kTxnPatienceUs) queue->pop_front();
  std::string frame;
  for (size_t unsent_bytes = context_->bus->WaitingBytes(via);
       !queue->empty() && unsent_bytes < kTxnUnsentBytesMax; unsent_bytes += frame.size()) {
    frame.assign(via == to ? std::string(1, kTxnFrameKind) : DetourHead(kTxnDetourKind, to));
    ByteWriter writer(&frame);
    while (!queue->empty() && frame.size() < kTxnFrameBytes) {
      Carried& first = queue->front();
      const std::string_view piece =
          std::string_view(first.bytes).substr(first.size_bytes, kTxnFrameBytes);
      for (const uint64_t number :
           {first.shard, first.serial, uint64_t{first.bytes.size()}, uint64_t{first.size_bytes}}) {
        writer.Varint(number);
      }
      writer.Blob(piece);
      first.size_bytes += piece.size();
      if (first.size_bytes == first.bytes.size()) queue->pop_front();
    }
    context_->ForwardTo(via, frame);
  }
}

void CallPost::Flush(MonoUs now) {
  if (leaving_.empty() && detouring_.empty()) return;
  for (auto& [to, queue] : leaving_) FlushTo(to, to, &queue, now);
  for (auto& [to, queue] : detouring_) FlushTo(to, ThirdNode(to, now).value_or(to), &queue, now);
  for (Queues* queues : {&leaving_, &detouring_})
    std::erase_if(*queues, [](const auto& peer) { return peer.second.empty(); });
  if (!leaving_.empty() || !detouring_.empty()) context_->TickBy(now + kTxnFlushAgainUs);
}

bool CallPost::Receive(NodeId from, std::string_view payload) {
  if (payload.starts_with(kTxnFrameKind)) {
    ReceiveMessages(from, payload.substr(1));
    return true;
  }
  if (!payload.starts_with(kTxnDetourKind) && !payload.starts_with(kTxnDetouredKind)) return false;
  ByteReader reader(payload.substr(1));
  const NodeId other_end(reader.U64());
  if (!reader.ok() || other_end == context_->node->id() ||
      context_->node->topology().Find(other_end) == nullptr)
    return true;
  const std::string_view messages = payload.substr(payload.size() - reader.remaining());
  if (payload.starts_with(kTxnDetouredKind)) {
    ReceiveMessages(other_end, messages);
  } else if (context_->bus->WaitingBytes(other_end) < kTxnUnsentBytesMax) {
    context_->ForwardTo(other_end, DetourHead(kTxnDetouredKind, from).append(messages));
  }
  return true;
}

void CallPost::ReceiveMessages(NodeId from, std::string_view messages) {
  ByteReader reader(messages);
  while (reader.remaining() > 0) {
    const uint64_t shard = reader.Varint();
    const uint64_t serial = reader.Varint();
    const uint64_t size_bytes = reader.Varint();
    const uint64_t offset = reader.Varint();
    const std::string_view piece = reader.Blob(SIZE_MAX);
    if (!reader.ok() || size_bytes > kCallMessageBytesMax) break;
    if (offset == 0 && piece.size() == size_bytes) {
      Deliver(from, shard, std::string(piece));
      continue;
    }
    Carried& partial = partial_[from];
    if (offset == 0) partial = {.shard = shard, .serial = serial, .size_bytes = size_bytes};
    const bool follows = partial.serial == serial && partial.bytes.size() == offset;
    if (follows) partial.bytes.append(piece);
    if (follows && partial.bytes.size() == partial.size_bytes) {
      Deliver(from, partial.shard, std::move(partial.bytes));
    } else if (follows && partial.bytes.size() < partial.size_bytes) {
      continue;
    }
    partial_.erase(from);
  }
}

}  // namespace torc::cluster

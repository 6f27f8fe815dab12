#include "node/driver/txn_post.h"

#include <utility>

#include "base/bytes.h"
#include "node/wire/messages.h"
#include "node/wire/txn_message.h"
#include "node/wire/txn_times.h"

namespace torc::cluster {
namespace {

constexpr size_t kTxnFrameBytes = size_t{256} << 10;
// Beyond it the link has enough to do.
constexpr size_t kTxnUnsentBytesMax = size_t{4} << 20;
constexpr int64_t kTxnFlushAgainUs = 1'000;

}  // namespace

void TxnPost::Deliver(NodeId from, uint64_t shard, std::string bytes) {
  ToShard message{.kind = ToShard::Kind::kTxn, .number = from.value()};
  message.payloads.push_back(std::move(bytes));
  context_->Note(shard % context_->shards.size(), std::move(message));
}

void TxnPost::Take(ToConsensus* message) {
  const NodeId to(message->number);
  if (to == context_->node->id()) {
    return Deliver(to, message->term.value(), std::move(message->payload));
  }
  leaving_[to].push_back({.shard = message->term.value(),
                          .serial = ++last_serial_,
                          .bytes = std::move(message->payload),
                          .taken_at = context_->Mono()});
}

void TxnPost::FlushTo(NodeId to, std::deque<Carried>* queue, MonoUs now) {
  // Nobody waits for these any more.
  while (!queue->empty() && now >= queue->front().taken_at + kTxnPatienceUs) queue->pop_front();
  std::string frame;
  for (size_t unsent_bytes = context_->bus->WaitingBytes(to);
       !queue->empty() && unsent_bytes < kTxnUnsentBytesMax; unsent_bytes += frame.size()) {
    frame.assign(1, kTxnFrameKind);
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
    context_->ForwardTo(to, frame);
  }
}

void TxnPost::Flush(MonoUs now) {
  if (leaving_.empty()) return;
  for (auto& [to, queue] : leaving_) FlushTo(to, &queue, now);
  std::erase_if(leaving_, [](const auto& peer) { return peer.second.empty(); });
  if (!leaving_.empty()) context_->TickBy(now + kTxnFlushAgainUs);
}

bool TxnPost::Receive(NodeId from, std::string_view payload) {
  if (!payload.starts_with(kTxnFrameKind)) return false;
  ByteReader reader(payload.substr(1));
  while (reader.remaining() > 0) {
    const uint64_t shard = reader.Varint();
    const uint64_t serial = reader.Varint();
    const uint64_t size_bytes = reader.Varint();
    const uint64_t offset = reader.Varint();
    const std::string_view piece = reader.Blob(SIZE_MAX);
    if (!reader.ok() || size_bytes > kTxnMessageBytesMax) break;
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
  return true;
}

}  // namespace torc::cluster

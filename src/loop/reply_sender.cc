#include "loop/reply_sender.h"

#include <utility>

namespace torc {
namespace {

// A buffer larger than this is not kept for reuse.
constexpr size_t kSpareBytesMax = size_t{16} << 10;
constexpr size_t kSparesMax = 64;
constexpr size_t kSubscribersBytesMax = size_t{256} << 10;

}  // namespace

void ReplySender::SendEach(std::span<const CommandBatch::Work> works, const ReplyGate& gate) {
  for (const CommandBatch::Work& work : works) work.connection->Flush(gate);
}

void ReplySender::Send(std::span<const CommandBatch::Work> works, const ReplyGate& gate) {
  if (ring_ == nullptr || works.size() < 2) return SendEach(works, gate);
  for (size_t at = 0; at < works.size();) {
    const size_t first = at;
    std::vector<size_t>& sizes = sendable_bytes_;
    sizes.clear();
    for (; at < works.size() && ring_->size() < SocketRing::kOperationsMax; ++at) {
      const std::string_view sendable = works[at].connection->Sendable(gate);
      sizes.push_back(sendable.size());
      if (!sendable.empty()) ring_->AddSend(works[at].connection->stream().descriptor(), sendable);
    }
    const std::vector<int>& results = ring_->Submit();
    size_t result = 0;
    for (size_t i = first; i < at; ++i) {
      const size_t sendable_bytes = sizes[i - first];
      if (sendable_bytes > 0) works[i].connection->Sent(sendable_bytes, results[result++]);
    }
  }
}

void ReplySender::LendBuffer(Session& session) {
  if (session.replies.bytes().capacity() > 0 || spares_.empty()) return;
  session.replies.bytes().Swap(spares_.back());
  spares_.pop_back();
}

void ReplySender::TakeBuffer(Session& session) {
  Buffer& bytes = session.replies.bytes();
  if (!bytes.empty() || bytes.capacity() == 0 || session.replies.awaited() > 0) return;
  if (bytes.capacity() <= kSpareBytesMax && spares_.size() < kSparesMax) {
    spares_.push_back(std::move(bytes));
  } else if (session.subscriptions == nullptr || bytes.capacity() <= kSpareBytesMax ||
             bytes.capacity() > kSubscribersBytesMax) {
    bytes.Release();
  }
}

void ReplySender::ReleaseKept(Session& session) {
  if (session.subscriptions != nullptr && session.replies.empty())
    session.replies.bytes().Release();
}

}  // namespace torc

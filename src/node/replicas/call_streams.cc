#include "node/replicas/call_streams.h"

#include <algorithm>

#include "base/bytes.h"
#include "node/wire/txn_times.h"

namespace torc::cluster {

bool CallStreams::Add(const ToConsensus& message, MonoUs now) {
  constexpr int64_t kFollowsOnBusUs = 100'000;
  const NodeId to(message.number);
  const std::optional<size_t> shard = outbox_->ReachNear(to, message.term.value());
  std::string* const frame = shard.has_value() ? &frames_[{to, *shard}] : nullptr;
  MonoUs& by_bus_until = by_bus_until_.try_emplace(to, now).first->second;
  if (frame == nullptr || frame->size() + message.payload.size() > kFrameBytesMax) {
    const auto megabytes = static_cast<int64_t>(message.payload.size() >> 20);
    by_bus_until = std::max(by_bus_until,
                            now + kFollowsOnBusUs + std::min(megabytes * kWorkUsPerMb, kWorkUsMax));
    return false;
  }
  if (now < by_bus_until) return false;
  if (frame->empty()) frame->assign(kStreamMark);
  ByteWriter(frame).Blob(message.payload);
  return true;
}

void CallStreams::Flush() {
  for (auto& [to, frame] : frames_) {
    if (!frame.empty()) outbox_->SendIfNear(to.first, to.second, frame);
    frame.clear();
  }
}

void CallStreams::ReleaseRoom(MonoUs now) {
  std::erase_if(frames_, [](const auto& item) { return item.second.empty(); });
  std::erase_if(by_bus_until_, [=](const auto& item) { return item.second <= now; });
}

void CallStreams::Receive(NodeId from, std::string_view frame, std::vector<ToShard>* out) {
  ToShard message{.kind = ToShard::Kind::kCall, .number = from.value()};
  for (ByteReader reader(frame.substr(kStreamMark.size())); reader.remaining() > 0;) {
    const std::string_view bytes = reader.Blob(kFrameBytesMax);
    if (!reader.ok() || bytes.empty()) break;
    message.payloads.emplace_back(bytes);
  }
  out->push_back(std::move(message));
}

}  // namespace torc::cluster

// Consensus: what nodes tell one another outside of any group (messages.h).

#include <string>
#include <utility>

#include "base/log.h"
#include "base/text.h"
#include "node/driver/boot_clock.h"
#include "node/driver/consensus.h"
#include "node/driver/messages.h"

namespace torc::cluster {

void Consensus::ForwardPublished(std::string_view payload) {
  if (parts_.shared_state->messages_out.Remove(payload.size())) {
    messages_[0].push_back({ToShard::Kind::kMayPublish});
  }
  if (payload.size() > kFramePayloadMax) {
    Log(LogLevel::kWarning,
        "Cluster: a published message of %s is too long for other nodes. Store it in a key, and "
        "publish the name",
        HumanBytes(payload.size()).c_str());
    return;
  }
  Forward(payload, Lane::kBulk);
}

// To every other node of the cluster that is there.
void Consensus::Forward(std::string_view payload, Lane lane) {
  for (const NodeView& view : node_->Nodes()) {
    if (view.id == node_->id() || view.state >= MemberState::kDead) continue;
    bus_->Send(view.id, view.address, FrameKind::kForward, payload, lane);
  }
}

void Consensus::ForwardTo(NodeId to, std::string_view payload) {
  if (to == node_->id()) return OnForwarded(to, payload);
  bus_->Send(to, node_->AddressOf(to).value_or(NodeAddress()), FrameKind::kForward, payload);
}

void Consensus::OnForwarded(NodeId from, std::string_view payload) {
  if (const auto words = DecodeCopyWords(payload)) return checks_->Receive(from, *words);
  if (const auto word = DecodeTime(payload)) return OnTime(from, *word);
  if (const auto flush = DecodeFlushWord(payload)) return flushes_->Receive(from, *flush);
  if (IsScanNotice(payload)) {
    return parts_.shared_state->former_leads.ScannedElsewhere(parts_.clock->WallMs() / 1000);
  }
  if (const auto bytes = DecodeRoom(payload)) return memory_->OnRoom(from, *bytes);
  if (const auto holds = DecodeHold(payload)) return memory_->OnHold(from, *holds, BootNow());
  if (const auto keys = DecodeAvailable(payload)) {
    if (parts_.available->policy() == nullptr) return;
    return parts_.available->Receive(from, *keys);
  }
  const auto published = DecodeMessage(payload);
  if (!published.has_value()) return;
  if (parts_.shared_state->messages_in.is_full()) {
    ++messages_dropped_;
    return;
  }
  parts_.shared_state->messages_in.Add(published->first.size() + published->second.size());
  ToShard message{.kind = ToShard::Kind::kMessage};
  message.payloads = {std::string(published->first), std::string(published->second)};
  messages_[0].push_back(std::move(message));
}

}  // namespace torc::cluster

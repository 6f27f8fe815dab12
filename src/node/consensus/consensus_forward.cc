// Consensus: what nodes tell one another outside of any group (messages.h).

#include <string>
#include <utility>

#include "base/log.h"
#include "base/text.h"
#include "node/consensus/consensus.h"
#include "node/wire/messages.h"

namespace torc::cluster {

void Consensus::ForwardPublished(std::string_view payload) {
  if (context_.shared_state->messages_out.Remove(payload.size())) {
    context_.Note(0, {ToShard::Kind::kMayPublish});
  }
  if (payload.size() > kFramePayloadMax) {
    Log(LogLevel::kWarning,
        "Cluster: a published message of %s is too long for other nodes. Store it in a key, and "
        "publish the name",
        HumanBytes(payload.size()).c_str());
    return;
  }
  context_.Forward(payload, Lane::kBulk);
}

void Consensus::ForwardTo(NodeId to, std::string_view payload) {
  if (to == context_.node->id()) return OnForwarded(to, payload);
  context_.ForwardTo(to, payload);
}

void Consensus::OnForwarded(NodeId from, std::string_view payload) {
  if (PassToShards(from, payload) || load_.Receive(from, payload)) return;
  if (const auto words = DecodeCopyWords(payload)) return checks_->Receive(from, *words);
  if (const auto word = DecodeTime(payload)) return clocks_.OnTime(from, *word);
  if (const auto flush = DecodeFlushWord(payload)) return flushes_->Receive(from, *flush);
  if (const auto word = DecodeDigestWord(payload)) return copy_watch_.Receive(from, *word);
  if (IsScanNotice(payload)) {
    return context_.shared_state->former_leads.ScannedElsewhere(context_.clock->WallMs() / 1000);
  }
  if (const auto bytes = DecodeRoom(payload)) return mover_->memory().OnRoom(from, *bytes);
  if (const auto bytes = DecodeDiskExcess(payload))
    return mover_->memory().OnDiskExcess(from, *bytes, context_.Mono());
  if (payload == EncodeHoldQuestion()) return mover_->memory().Greet(from);
  if (const auto holds = DecodeHold(payload))
    mover_->memory().OnHold(from, *holds, context_.Mono());
}

bool Consensus::PassToShards(NodeId from, std::string_view payload) {
  if (call_post_.Receive(from, payload)) return true;
  if (const auto keys = DecodeAvailable(payload)) {
    context_.available->Receive(from, *keys);
    return true;
  }
  const auto published = DecodeMessage(payload);
  if (!published.has_value()) return false;
  if (context_.shared_state->messages_in.is_full()) {
    ++messages_dropped_;
    return true;
  }
  context_.shared_state->messages_in.Add(published->channel.size() + published->text.size());
  ToShard message{.kind = ToShard::Kind::kMessage};
  message.number = published->is_sharded ? 1 : 0;
  message.payloads = {std::string(published->channel), std::string(published->text)};
  context_.Note(0, std::move(message));
  return true;
}

}  // namespace torc::cluster

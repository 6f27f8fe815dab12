#include "node/wire/typed_calls.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/text.h"

namespace torc::cluster {
namespace {

// The first step of a lease's message names its key.
CallMessage LeaseMessage(CallMessage::Kind kind, DbIndex db, std::string key) {
  return {.kind = kind, .steps = {{.db = db, .args = {std::move(key)}}}};
}

bool TakeLeasedKey(CallMessage* message, DbIndex* db, std::string* key) {
  if (message->steps.empty() || message->steps[0].args.empty()) return false;
  *db = message->steps[0].db;
  *key = std::move(message->steps[0].args[0]);
  return true;
}

CallMessage PackLeaseEnd(CallMessage::Kind kind, KeyLeaseEnd call) {
  CallMessage message = LeaseMessage(kind, call.db, std::move(call.key));
  message.id = call.lease;
  message.partition = call.partition;
  return message;
}

bool TakeOnlyAnswer(CallMessage* message, std::string* text) {
  if (message->answers.size() != 1) return false;
  *text = std::move(message->answers[0]);
  return true;
}

}  // namespace

CallMessage Pack(RelayedEvents call) {
  return {.kind = RelayedEvents::kKind, .answers = std::move(call.words)};
}
bool Unpack(CallMessage&& message, RelayedEvents* call) {
  call->words = std::move(message.answers);
  return call->words.size() % 2 == 0;
}

CallMessage Pack(const ChangedKeys& call) {
  CallMessage message{
      .kind = ChangedKeys::kKind, .serial = call.serial, .has_effects = call.is_flush};
  for (const auto& [writer, text] : call.keys)
    message.answers.insert(message.answers.end(), {std::to_string(writer.value()), text});
  return message;
}
bool Unpack(CallMessage&& message, ChangedKeys* call) {
  call->serial = message.serial;
  call->is_flush = message.has_effects;
  Words& words = message.answers;
  for (size_t i = 0; i + 1 < words.size(); i += 2)
    call->keys.push_back({ClientId(ParseUint64(words[i]).value_or(0)), std::move(words[i + 1])});
  return words.size() % 2 == 0;
}

CallMessage Pack(MonitorLine call) {
  return {.kind = MonitorLine::kKind, .answers = {std::move(call.text)}};
}
bool Unpack(CallMessage&& message, MonitorLine* call) {
  return TakeOnlyAnswer(&message, &call->text);
}

CallMessage Pack(RedirectedKeys call) {
  return {.kind = RedirectedKeys::kKind,
          .serial = call.client.value(),
          .answers = {std::move(call.keys)}};
}
bool Unpack(CallMessage&& message, RedirectedKeys* call) {
  call->client = ClientId(message.serial);
  return TakeOnlyAnswer(&message, &call->keys);
}

CallMessage Pack(WaitRenewal call) {
  return {.kind = WaitRenewal::kKind,
          .id = {.origin = call.origin},
          .partition = call.partition,
          .voided = std::move(call.numbers)};
}
bool Unpack(CallMessage&& message, WaitRenewal* call) {
  *call = {message.partition, message.id.origin, std::move(message.voided)};
  return true;
}

CallMessage Pack(KeyLeaseAsk call) {
  CallMessage message = LeaseMessage(KeyLeaseAsk::kKind, call.db, std::move(call.key));
  message.partition = call.partition;
  message.serial = call.serial;
  std::ranges::move(call.reads, std::back_inserter(message.steps));
  return message;
}
bool Unpack(CallMessage&& message, KeyLeaseAsk* call) {
  if (!TakeLeasedKey(&message, &call->db, &call->key)) return false;
  call->partition = message.partition;
  call->serial = message.serial;
  call->reads = std::move(message.steps);
  call->reads.erase(call->reads.begin());
  return true;
}

CallMessage Pack(KeyLeaseGrant call) {
  CallMessage message = LeaseMessage(KeyLeaseGrant::kKind, call.db, std::move(call.key));
  message.id = call.lease;
  message.serial = call.serial;
  message.steps[0].number = call.duration_us;
  message.answers = std::move(call.replies);
  return message;
}
bool Unpack(CallMessage&& message, KeyLeaseGrant* call) {
  if (!TakeLeasedKey(&message, &call->db, &call->key)) return false;
  call->lease = message.id;
  call->serial = message.serial;
  call->duration_us = message.steps[0].number;
  call->replies = std::move(message.answers);
  return true;
}

CallMessage Pack(KeyLeaseRevoke call) {
  return PackLeaseEnd(KeyLeaseRevoke::kKind, std::move(call));
}
CallMessage Pack(KeyLeaseReturn call) {
  return PackLeaseEnd(KeyLeaseReturn::kKind, std::move(call));
}
bool Unpack(CallMessage&& message, KeyLeaseEnd* call) {
  call->partition = message.partition;
  call->lease = message.id;
  return TakeLeasedKey(&message, &call->db, &call->key);
}

CallMessage Pack(WarmKeys call) {
  CallMessage message{.kind = WarmKeys::kKind, .partition = call.partition};
  for (auto& database : call.databases)
    message.steps.push_back({.db = database.db, .args = std::move(database.keys)});
  return message;
}
bool Unpack(CallMessage&& message, WarmKeys* call) {
  call->partition = message.partition;
  for (Step& step : message.steps) call->databases.push_back({step.db, std::move(step.args)});
  return true;
}

CallMessage Pack(const TouchedKeys& call) {
  CallMessage message{.kind = TouchedKeys::kKind};
  message.answers.emplace_back(reinterpret_cast<const char*>(call.keys.data()),
                               call.keys.size() * sizeof(TouchedKeys::Key));
  return message;
}
bool Unpack(CallMessage&& message, TouchedKeys* call) {
  constexpr size_t kKeyBytes = sizeof(TouchedKeys::Key);
  for (std::string_view batch : message.answers) {
    for (; batch.size() >= kKeyBytes; batch.remove_prefix(kKeyBytes))
      call->keys.push_back(LoadLe<TouchedKeys::Key>(batch.data()));
  }
  return true;
}

}  // namespace torc::cluster

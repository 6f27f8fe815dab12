// XNACK: a consumer gives back what it was given, for others to claim at once.

#include <algorithm>
#include <string>
#include <vector>

#include "command/blocking.h"
#include "command/context.h"
#include "resp/errors.h"
#include "types/stream/stream_access.h"
#include "types/stream/stream_commands.h"
#include "types/stream/stream_delivery.h"

namespace torc {
namespace {

// How much of an attempt the delivery was.
enum class Verdict : uint8_t {
  kSilent,  // none: it does not count
  kFail,    // one that failed
  kFatal,   // the last one: nobody should try again
};

struct ReturnArgs {
  Verdict verdict = Verdict::kFail;
  std::vector<StreamId> ids;
  std::optional<uint64_t> deliveries;  // RETRYCOUNT
  bool force = false;
};

Verdict TakeVerdict(ArgCursor& args) {
  if (args.Take("SILENT")) return Verdict::kSilent;
  if (args.Take("FATAL")) return Verdict::kFatal;
  if (!args.Take("FAIL")) args.Fail("ERR mode must be SILENT, FAIL, or FATAL");
  return Verdict::kFail;
}

std::vector<std::string_view> TakeIdWords(ArgCursor& args) {
  constexpr std::string_view kBadCount = "ERR numids must be a positive integer";
  const int64_t count = args.Integer(kBadCount);
  if (args.ok() && count < 1) args.Fail(kBadCount);
  if (args.ok() && static_cast<uint64_t>(count) > args.remaining()) {
    args.Fail("ERR number of IDs doesn't match numids");
  }
  std::vector<std::string_view> words;
  for (int64_t i = 0; i < count && args.ok(); ++i) words.push_back(args.Next());
  return words;
}

ReturnArgs ParseReturnArgs(ArgCursor& args) {
  ReturnArgs given;
  std::vector<std::string_view> id_words;
  given.verdict = TakeVerdict(args);
  while (!args.AtEnd() && args.ok()) {
    if (args.TakeWith("IDS", 1)) {
      id_words = TakeIdWords(args);
    } else if (args.TakeWith("RETRYCOUNT", 1)) {
      const int64_t count = args.Integer();
      if (count < 0) args.Fail("ERR Invalid RETRYCOUNT value, must be >= 0");
      given.deliveries = static_cast<uint64_t>(count);
    } else if (args.Take("FORCE")) {
      given.force = true;
    } else {
      args.Fail("ERR Unrecognized XNACK option '" + std::string(errors::ShownText(args.Next())) +
                "'");
    }
  }
  if (id_words.empty()) args.Fail("ERR syntax error, expected IDS keyword");
  ArgCursor ids(id_words, 0);
  while (!ids.AtEnd() && ids.ok()) given.ids.push_back(TakeStreamId(ids));
  if (!ids.ok()) args.Fail(ids.error());
  return given;
}

uint64_t DeliveriesAfter(const ReturnArgs& given, uint64_t before) {
  if (given.deliveries) return *given.deliveries;
  if (given.verdict == Verdict::kFatal) return PendingEntry::kDeliveriesMax;
  return given.verdict == Verdict::kSilent ? before - std::min<uint64_t>(before, 1) : before;
}

// Whether the entry was pending, or is now.
bool Return(CommandContext& context, const KeyRef& key, const StreamValue& stream,
            ConsumerGroup* group, StreamId id, const ReturnArgs& given) {
  const std::optional<PendingEntry> pending = group->FindPending(id);
  const bool is_there = stream.Contains(id);
  if (!pending && !(given.force && is_there)) return false;
  context.ChangedSilently();
  if (!is_there) {
    // Nobody could be given it: it goes, as it does when it is claimed.
    group->RemovePending(id);
    if (context.recording()) {
      context.Replay({"XACK", std::string(key.text), group->name(), StreamIdText(id)});
    }
    return true;
  }
  const uint64_t deliveries = DeliveriesAfter(given, pending ? pending->deliveries : 0);
  const PendingEntry returned = group->Return(id, deliveries);
  if (context.recording()) context.Replay(ClaimForm(key.text, *group, returned));
  return true;
}

void Xnack(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  const std::string_view name = args.Next();
  const StreamKey found = WriteStream(context, key);
  if (found.wrong_type) return;
  if (found.stream == nullptr || found.stream->FindGroup(name) == nullptr) {
    return ReplyNoGroup(context.reply, key.text, name);
  }
  const ReturnArgs given = ParseReturnArgs(args);
  if (!args.Done(context.reply)) return;
  ConsumerGroup* const group = found.stream->WriteGroup(name);
  int64_t count = 0;
  for (const StreamId id : given.ids) {
    if (Return(context, key, *found.stream, group, id, given)) ++count;
  }
  context.reply.Integer(count);
  if (count > 0)
    context.services.process->blocking->MakeReady(context.services, context.session.db, key.text);
}

constexpr CommandSpec kXnack = {
    .name = "xnack",
    .arity = AtLeast(7),
    .group = Group::kStream,
    .since = "8.8.0",
    .flags = kWrite | kFast,
    .keys = {OneKey(1, kKeyReadWrite | kKeyUpdate)},
    .syntax = "key group <SILENT | FAIL | FATAL> IDS numids id [id ...] [RETRYCOUNT count] [FORCE]",
    .complexity = "O(log N) an id, with N the entries pending",
    .summary = "Gives pending entries back to their group, for others to claim at once."};

}  // namespace

void RegisterStreamReturnCommands(CommandRegistry& registry) {
  registry.Add(kXnack, Xnack);
}

}  // namespace torc

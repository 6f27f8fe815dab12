// XCFGSET and XIDMPRECORD: how long a stream remembers the names that producers give their entries,
// and one such name, as a log says it.

#include <string>

#include "resp/errors.h"
#include "types/stream/stream_access.h"
#include "types/stream/stream_commands.h"
#include "types/stream/stream_producer_access.h"

namespace torc {
namespace {

// What XCFGSET names; 0: not given.
struct GivenSettings {
  int64_t duration_s = 0;
  int64_t ids_max = 0;
};

int64_t TakeSetting(ArgCursor& args, uint64_t most, std::string_view out_of_range) {
  const int64_t value = args.Integer();
  if (value < 1 || value > static_cast<int64_t>(most)) args.Fail(out_of_range);
  return value;
}

GivenSettings ParseSettings(ArgCursor& args) {
  GivenSettings given;
  while (!args.AtEnd() && args.ok()) {
    if (args.TakeWith("IDMP-DURATION", 1)) {
      if (given.duration_s != 0) args.Fail("ERR IDMP-DURATION specified multiple times");
      given.duration_s = TakeSetting(args, StreamProducers::kDurationMaxS,
                                     "ERR IDMP-DURATION must be between 1 and 86400 seconds");
    } else if (args.TakeWith("IDMP-MAXSIZE", 1)) {
      if (given.ids_max != 0) args.Fail("ERR IDMP-MAXSIZE specified multiple times");
      given.ids_max = TakeSetting(args, StreamProducers::kIdsMax,
                                  "ERR IDMP-MAXSIZE must be between 1 and 10000 entries");
    } else {
      args.FailSyntax();
    }
  }
  if (args.ok() && given.duration_s == 0 && given.ids_max == 0) {
    args.Fail("ERR At least one parameter must be specified");
  }
  return given;
}

void Xcfgset(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  const StreamKey found = WriteStream(context, key);
  if (found.wrong_type) return;
  if (found.stream == nullptr) return context.reply.Error(errors::kNoSuchKey);
  const GivenSettings given = ParseSettings(args);
  if (!args.Done(context.reply)) return;
  context.reply.Ok();
  const bool is_first = found.stream->producers() == nullptr;
  StreamProducers& producers = found.stream->WriteProducers(UsualProducerSettings(context, key));
  const StreamProducers::Settings before = producers.settings();
  StreamProducers::Settings settings = before;
  if (given.duration_s != 0) settings.duration_s = static_cast<uint64_t>(given.duration_s);
  if (given.ids_max != 0) settings.ids_max = static_cast<uint64_t>(given.ids_max);
  if (!is_first && settings == before) return;
  producers.Configure(settings);
  context.ChangedSilently();
  if (!context.recording()) return;
  context.Replay({"XCFGSET", std::string(key.text), "IDMP-DURATION",
                  std::to_string(settings.duration_s), "IDMP-MAXSIZE",
                  std::to_string(settings.ids_max)});
}

constexpr CommandSpec kXcfgset = {
    .name = "xcfgset",
    .arity = AtLeast(2),
    .group = Group::kStream,
    .since = "8.6.0",
    .flags = kWrite | kFast,
    .keys = {OneKey(1, kKeyReadWrite | kKeyUpdate)},
    .syntax = "key [IDMP-DURATION duration] [IDMP-MAXSIZE maxsize]",
    .complexity = "O(1), and O(N) with N the ids that are forgotten when a setting changes",
    .summary = "Sets how long a stream remembers the entries that producers have named."};

void Xidmprecord(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  const std::string_view producer = args.Next();
  const std::string_view id = args.Next();
  const StreamId entry = TakeStreamId(args);
  if (args.ok() && producer.empty()) args.Fail("ERR producer ID must be non-empty");
  if (args.ok() && id.empty()) args.Fail("ERR idempotent ID must be non-empty");
  if (!args.Done(context.reply)) return;
  const StreamKey found = WriteStream(context, key);
  if (found.wrong_type) return;
  if (found.stream == nullptr) return context.reply.Error(errors::kNoSuchKey);
  // What a log says was there, though it may be gone by now.
  if (!context.session.internal && !found.stream->Contains(entry)) {
    return context.reply.Error("ERR No such message in stream");
  }
  StreamProducers& producers = found.stream->WriteProducers(UsualProducerSettings(context, key));
  const auto known = producers.Find(producer, id, context.now.value());
  // A log knows that the earlier one had been forgotten.
  if (known && *known != entry && !context.session.internal) {
    return context.reply.Error(
        "ERR IID already exists for this producer with a different stream ID");
  }
  context.reply.Ok();
  if (known == entry) {
    if (context.session.internal) ++producers.duplicates;
    return;
  }
  producers.Remember(producer, id, entry, context.now.value());
  context.ChangedSilently();
}

constexpr CommandSpec kXidmprecord = {
    .name = "xidmprecord",
    .arity = Exactly(5),
    .group = Group::kStream,
    .since = "8.8.0",
    .flags = kWrite | kDenyOom | kFast,
    .keys = {OneKey(1, kKeyReadWrite | kKeyUpdate)},
    .syntax = "key pid iid stream-id",
    .complexity = "O(1)",
    .summary = "Names an entry of a stream as its producer does; meant for replication."};

}  // namespace

void RegisterStreamProducerCommands(CommandRegistry& registry) {
  registry.Add(kXcfgset, Xcfgset);
  registry.Add(kXidmprecord, Xidmprecord);
}

}  // namespace torc

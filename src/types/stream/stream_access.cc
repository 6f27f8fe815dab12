#include "types/stream/stream_access.h"

#include <string>

#include "base/check.h"
#include "command/compact_elements.h"
#include "command/value_type.h"
#include "resp/errors.h"

namespace torc {
namespace {

StreamKey StreamIn(CommandContext& context, const Entry* entry) {
  if (RefuseOtherType(context, entry, ValueType::kStream)) return {.wrong_type = true};
  if (entry == nullptr) return {};
  return {.stream = static_cast<StreamValue*>(entry->value_box())};
}

}  // namespace

StreamKey ReadStream(CommandContext& context, const KeyRef& key) {
  return StreamIn(context, context.Read(key));
}

StreamKey WriteStream(CommandContext& context, const KeyRef& key) {
  return StreamIn(context, context.Write(key).entry);
}

StreamKey ReadStreamForUpdate(CommandContext& context, const KeyRef& key) {
  return StreamForUpdate(context, key, context.Read(key));
}

StreamKey StreamForUpdate(CommandContext& context, const KeyRef& key, Entry* entry) {
  const StreamKey found = StreamIn(context, entry);
  if (found.stream == nullptr) return found;
  Keyspace& owner = context.Owner(key);
  owner.BeforeWrite(context.session.db, key.partition, entry);
  // The look-up was a read, which all other clocks have counted.
  if (owner.pools().ClockOf(context.session.db, key.text).kind() == ClockKind::kLrm &&
      !context.session.no_touch)
    owner.pools().ClockOf(context.session.db, key.text).TouchWritten(entry);
  return found;
}

StreamValue* WriteLockedStream(CommandContext& context, const KeyRef& key) {
  Entry* const entry = context.Find(key).entry;
  TORC_CHECK(entry != nullptr, "a held key stays");
  context.Owner(key).BeforeWrite(context.session.db, key.partition, entry);
  return static_cast<StreamValue*>(entry->value_box());
}

StreamValue* CreateStream(CommandContext& context, const KeyRef& key) {
  Keyspace& keyspace = context.Owner(key);
  Entry* const entry =
      keyspace.Put(context.session.db, key, {},
                   {.type = ValueType::kStream,
                    .boxed = true,
                    .inline_bytes = sizeof(void*),
                    .clock = keyspace.pools().ClockOf(context.session.db, key.text).Fresh()});
  auto* const stream = new StreamValue;
  entry->set_value_box(stream);
  return stream;
}

StreamId TakeStreamId(ArgCursor& args) {
  const auto id = ParseStreamId(args.Next(), 0);
  if (!id) args.Fail(kInvalidStreamId);
  return id.value_or(StreamId{});
}

StreamId RangeStart(ArgCursor& args, std::string_view text) {
  const auto bound = ParseStreamBound(text, 0);
  if (!bound) {
    args.Fail(kInvalidStreamId);
    return {};
  }
  if (!bound->excluded) return bound->id;
  const auto next = NextStreamId(bound->id);
  if (!next) args.Fail("ERR invalid start ID for the interval");
  return next.value_or(StreamId{});
}

StreamId RangeEnd(ArgCursor& args, std::string_view text) {
  const auto bound = ParseStreamBound(text, UINT64_MAX);
  if (!bound) {
    args.Fail(kInvalidStreamId);
    return {};
  }
  if (!bound->excluded) return bound->id;
  const auto previous = PreviousStreamId(bound->id);
  if (!previous) args.Fail("ERR invalid end ID for the interval");
  return previous.value_or(StreamId{});
}

[[gnu::flatten]] void ReplyStreamId(ReplyWriter& reply, StreamId id) {
  reply.Bulk(StreamIdText(id).view());
}

namespace {

void ReplyContent(ReplyWriter& reply, const StreamEntry& entry) {
  ReplyStreamId(reply, entry.id());
  reply.Array(size_t{2} * entry.field_count());
  entry.ForEachPair([&](const CompactElement& field, const CompactElement& value) {
    ReplyElement(reply, field);
    ReplyElement(reply, value);
  });
}

}  // namespace

void ReplyStreamEntry(ReplyWriter& reply, const StreamEntry& entry) {
  reply.Array(2);
  ReplyContent(reply, entry);
}

void ReplyClaimedEntry(ReplyWriter& reply, const StreamEntry& entry, int64_t idle_ms,
                       uint64_t deliveries) {
  reply.Array(4);
  ReplyContent(reply, entry);
  reply.Integer(idle_ms);
  reply.Integer(static_cast<int64_t>(deliveries));
}

bool ReplyStreamEntry(ReplyWriter& reply, const StreamValue& stream, StreamId id) {
  const StreamWalk walk(stream, id, id);
  if (walk.AtEnd()) return false;
  ReplyStreamEntry(reply, walk.entry());
  return true;
}

void ReplyNoGroup(ReplyWriter& reply, std::string_view key, std::string_view group) {
  reply.Error("NOGROUP No such key '" + std::string(errors::ShownText(key)) +
              "' or consumer group '" + std::string(errors::ShownText(group)) + "'");
}

}  // namespace torc

// XDELEX and XACKDEL: deleting entries with an eye on the groups that still have them to do.

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "command/context.h"
#include "resp/errors.h"
#include "types/stream/stream_access.h"
#include "types/stream/stream_commands.h"
#include "types/stream/stream_references.h"

namespace torc {
namespace {

struct DeleteArgs {
  ReferencesArg references;
  Argv ids;
};

Argv TakeCountedIds(ArgCursor& args) {
  const auto count = static_cast<size_t>(
      args.IntegerIn(1, INT64_MAX, "ERR Number of IDs must be a positive integer"));
  if (count > args.remaining()) {
    args.Fail("ERR The `numids` parameter must match the number of arguments");
  }
  return args.ok() ? args.Several(count) : Argv();
}

// Nothing, with the error replied, if a word is no id.
std::optional<std::vector<StreamId>> ParseIds(ReplyWriter& reply, Argv words) {
  std::vector<StreamId> ids;
  ArgCursor args(words, 0);
  while (!args.AtEnd()) ids.push_back(TakeStreamId(args));
  if (!args.Done(reply)) return std::nullopt;
  return ids;
}

DeleteArgs ParseDeleteArgs(ArgCursor& args) {
  DeleteArgs given;
  while (!args.AtEnd() && args.ok()) {
    if (args.TakeWith("IDS", 1)) {
      given.ids = TakeCountedIds(args);
    } else if (!given.references.Take(args)) {
      args.FailSyntax();
    }
  }
  if (given.ids.empty()) args.FailSyntax();
  return given;
}

// Deletes entries one by one and notes what that changes, in words that every Redis knows.
class EntryDeleter {
 public:
  enum Result : int64_t { kNoSuchId = -1, kDeleted = 1, kStillReferenced = 2 };

  EntryDeleter(CommandContext& context, const KeyRef& key, StreamValue* stream,
               References references)
      : context_(context), key_(key), stream_(stream), references_(references) {}

  Result Delete(StreamId id) {
    if (references_ == References::kDelete) {
      for (const std::string& group : DropReferences(stream_, id)) NoteAcknowledged(group, id);
    }
    // Also of what is gone: somebody still has it to do.
    if (references_ == References::kAcked && IsReferenced(*stream_, id)) return kStillReferenced;
    if (!stream_->Delete(id)) return kNoSuchId;
    deleted_.push_back(StreamIdText(id));
    return kDeleted;
  }
  void NoteAcknowledged(std::string_view group, StreamId id) {
    acknowledged_.push_back({"XACK", std::string(key_.text), std::string(group), StreamIdText(id)});
  }
  void Finish() {
    if (!deleted_.empty()) {
      context_.Changed(EventClass::kStream, "xdel", key_.text, deleted_.size());
    } else if (!acknowledged_.empty()) {
      context_.ChangedSilently(acknowledged_.size());
    }
    if (!context_.recording()) return;
    for (ReplayForm& form : acknowledged_) context_.Replay(std::move(form));
    if (deleted_.empty()) return;
    ReplayForm form = {"XDEL", std::string(key_.text)};
    form.insert(form.end(), deleted_.begin(), deleted_.end());
    context_.Replay(std::move(form));
  }

 private:
  CommandContext& context_;
  const KeyRef key_;
  StreamValue* const stream_;
  const References references_;
  std::vector<ReplayForm> acknowledged_;
  std::vector<std::string> deleted_;
};

void ReplyNoSuchIds(ReplyWriter& reply, size_t count) {
  reply.Array(count);
  for (size_t i = 0; i < count; ++i) reply.Integer(EntryDeleter::kNoSuchId);
}

void Xdelex(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  const StreamKey found = WriteStream(context, key);
  if (found.wrong_type) return;
  const DeleteArgs given = ParseDeleteArgs(args);
  if (!args.Done(context.reply)) return;
  if (found.stream == nullptr) return ReplyNoSuchIds(context.reply, given.ids.size());
  const auto ids = ParseIds(context.reply, given.ids);
  if (!ids) return;
  EntryDeleter deleter(context, key, found.stream, given.references.value());
  context.reply.Array(given.ids.size());
  for (const StreamId id : *ids) context.reply.Integer(deleter.Delete(id));
  deleter.Finish();
}

constexpr CommandSpec kXdelex = {
    .name = "xdelex",
    .arity = AtLeast(5),
    .group = Group::kStream,
    .since = "8.2.0",
    .flags = kWrite | kFast,
    .keys = {OneKey(1, kKeyReadWrite | kKeyDelete)},
    .syntax = "key [KEEPREF | DELREF | ACKED] IDS numids id [id ...]",
    .complexity = "O(log N) an id and a group",
    .summary = "Removes entries from a stream, and from what is pending if told so."};

void Xackdel(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  const std::string_view name = args.Next();
  const StreamKey found = WriteStream(context, key);
  if (found.wrong_type) return;
  const DeleteArgs given = ParseDeleteArgs(args);
  if (!args.Done(context.reply)) return;
  if (found.stream == nullptr || found.stream->FindGroup(name) == nullptr) {
    return ReplyNoSuchIds(context.reply, given.ids.size());
  }
  const auto ids = ParseIds(context.reply, given.ids);
  if (!ids) return;
  EntryDeleter deleter(context, key, found.stream, given.references.value());
  context.reply.Array(given.ids.size());
  for (const StreamId id : *ids) {
    if (!found.stream->WriteGroup(name)->RemovePending(id)) {
      context.reply.Integer(EntryDeleter::kNoSuchId);
      continue;
    }
    deleter.NoteAcknowledged(name, id);
    // What was pending and is gone counts as deleted.
    const EntryDeleter::Result result = deleter.Delete(id);
    context.reply.Integer(result == EntryDeleter::kNoSuchId ? EntryDeleter::kDeleted : result);
  }
  deleter.Finish();
}

constexpr CommandSpec kXackdel = {
    .name = "xackdel",
    .arity = AtLeast(6),
    .group = Group::kStream,
    .since = "8.2.0",
    .flags = kWrite | kFast,
    .keys = {OneKey(1, kKeyReadWrite | kKeyUpdate | kKeyDelete)},
    .syntax = "key group [KEEPREF | DELREF | ACKED] IDS numids id [id ...]",
    .complexity = "O(log N) an id and a group",
    .summary = "Acknowledges entries and removes them from the stream."};

}  // namespace

void RegisterStreamDeleteCommands(CommandRegistry& registry) {
  registry.Add(kXdelex, Xdelex);
  registry.Add(kXackdel, Xackdel);
}

}  // namespace torc

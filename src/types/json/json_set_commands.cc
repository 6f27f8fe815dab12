// JSON.SET, MSET, MERGE, DEL, FORGET, CLEAR: commands that put or remove values of any kind. Each is
// replayed as it was sent.

#include <absl/container/flat_hash_map.h>

#include <deque>
#include <vector>

#include "command/yield/yielder.h"
#include "types/json/json_builder.h"
#include "types/json/json_commands.h"
#include "types/json/json_edit.h"
#include "types/json/json_parser.h"

namespace torc {
namespace {

constexpr std::string_view kJsonNotAtRoot = "ERR new objects must be created at the root";

// Adds the member that a path without matches names. Returns false if its object does not exist.
bool AddAtPath(JsonEdit& edit, const JsonPathArgument& path, JsonView value, size_t depth) {
  if (!path.is_singular()) edit.Fail("ERR wrong static path");
  if (!edit.ok()) return false;
  const JsonStep& last = path.steps().back();
  JsonMatches parent;
  parent.wants_locations = true;
  FollowJsonSteps(path.steps().first(path.steps().size() - 1), edit.root(), &parent);
  if (parent.values.empty()) return false;
  const JsonKind kind = parent.values[0].kind();
  if (last.name == nullptr && kind == JsonKind::kArray) edit.Fail("ERR index out of bounds");
  if (last.name == nullptr || kind != JsonKind::kObject) return false;
  edit.CheckDepth(path.steps().size(), depth);
  edit.AddMember(parent.location(0), last.name_view(), value);
  return true;
}

enum class JsonCondition : uint8_t { kAlways, kIfAbsent, kIfPresent };

// Returns whether the value was set, unless the edit has failed.
bool SetAtPath(JsonEdit& edit, const JsonPathArgument& path, ParsedJson parsed,
               JsonCondition condition) {
  if (!edit.has_document() && condition == JsonCondition::kIfPresent) return false;
  if (path.is_root()) {
    if (edit.has_document() && condition == JsonCondition::kIfAbsent) return false;
    edit.SetRoot(std::move(parsed.value));
    return true;
  }
  if (!edit.has_document()) edit.Fail(kJsonNotAtRoot);
  JsonMatches matches;
  const std::vector<size_t> order = edit.Select(path, JsonEdit::Nested::kDrop, &matches);
  if (order.empty()) {
    return condition != JsonCondition::kIfPresent &&
           AddAtPath(edit, path, parsed.value.view(), parsed.depth);
  }
  if (condition == JsonCondition::kIfAbsent) return false;
  for (size_t i = 0; i < order.size() && edit.ok(); ++i) {
    edit.CheckDepth(matches.location(order[i]).size(), parsed.depth);
    edit.Replace(matches.location(order[i]), edit.ValueOf(matches, order[i]), parsed.value.view());
  }
  return true;
}

JsonFloats TakeJsonFloats(ArgCursor& args) {
  if (args.Take("FP16")) return JsonFloats::kFp16;
  if (args.Take("BF16")) return JsonFloats::kBf16;
  if (args.Take("FP32")) return JsonFloats::kFp32;
  if (!args.Take("FP64")) args.Fail("ERR invalid FPHA type");
  return JsonFloats::kFp64;
}

void JsonSet(CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  const JsonPathArgument path(args.Next());
  const std::string_view text = args.Next();
  auto condition = JsonCondition::kAlways;
  auto floats = JsonFloats::kAsGiven;
  while (!args.AtEnd() && args.ok()) {
    if (condition == JsonCondition::kAlways && args.Take("NX")) {
      condition = JsonCondition::kIfAbsent;
    } else if (condition == JsonCondition::kAlways && args.Take("XX")) {
      condition = JsonCondition::kIfPresent;
    } else if (floats == JsonFloats::kAsGiven && args.TakeWith("FPHA", 1)) {
      floats = TakeJsonFloats(args);
    } else {
      args.FailSyntax();
    }
  }
  if (!args.Done(context.reply) || path.RefuseForWriting(context.reply)) return;
  Yielder yielder(context);
  ParsedJson parsed = ParseJson(text, yielder, floats);
  if (!parsed.value) return context.reply.Error(parsed.error);
  JsonEdit edit(context, key, yielder);
  const bool is_set = SetAtPath(edit, path, std::move(parsed), condition);
  if (edit.Refuse()) return;
  edit.Commit();
  is_set ? context.reply.Ok() : context.reply.Null();
}

constexpr CommandSpec kJsonSet =
    JsonSpec(JsonAccess::kAdd, {.name = "json.set",
                                .arity = AtLeast(4),
                                .syntax = "key path value [NX | XX] [FPHA type]",
                                .summary = "Sets a JSON document, or the values at a path in it."});

// Later triples see what earlier ones did.
void JsonMset(CommandContext& context, ArgCursor args) {
  if (args.remaining() % 3 != 0)
    return context.reply.Error(errors::WrongArgumentCount("json.mset"));
  Yielder yielder(context);
  std::deque<JsonEdit> edits;
  absl::flat_hash_map<std::string_view, JsonEdit*> edit_of_key;
  while (!args.AtEnd()) {
    const std::string_view key = args.Key();
    const JsonPathArgument path(args.Next());
    if (path.RefuseForWriting(context.reply)) return;
    ParsedJson parsed = ParseJson(args.Next(), yielder);
    if (!parsed.value) return context.reply.Error(parsed.error);
    JsonEdit*& edit = edit_of_key[key];
    if (edit == nullptr) edit = &edits.emplace_back(context, key, yielder);
    edit->WorkOnCopy();
    if (!SetAtPath(*edit, path, std::move(parsed), JsonCondition::kAlways))
      edit->Fail(path.MissingError());
    if (edit->Refuse()) return;
  }
  for (JsonEdit& edit : edits) edit.Commit();
  context.reply.Ok();
}

constexpr CommandSpec kJsonMset =
    JsonSpec(JsonAccess::kAdd, {.name = "json.mset",
                                .arity = AtLeast(4),
                                .keys = {KeyRange(1, -1, 3, kKeyReadWrite | kKeyUpdate)},
                                .syntax = "key path value [key path value ...]",
                                .summary = "Sets values in several JSON documents, all or none."});

// What a patch makes of a value that is no object (RFC 7396): itself, less its null members.
void AddWithoutNulls(JsonView patch, JsonBuilder* builder, Pace& pace) {
  pace.Step(2);
  if (patch.kind() != JsonKind::kObject) return builder->Value(patch);
  const JsonBuilder::Mark mark = builder->Begin();
  uint32_t count = 0;
  for (JsonCursor at(patch); !at.done(); at.Next()) {
    if (at.value().kind() == JsonKind::kNull) continue;
    builder->Name(at.name());
    AddWithoutNulls(at.value(), builder, pace);
    ++count;
  }
  builder->End(mark, JsonKind::kObject, count, pace);
}

JsonValue WithoutNulls(JsonView patch, Pace& pace) {
  JsonBuilder builder;
  AddWithoutNulls(patch, &builder, pace);
  return builder.Finish();
}

void MergeAt(JsonEdit& edit, std::vector<uint32_t>* location, JsonView patch) {
  const JsonView old = edit.root().At(*location);
  if (patch.kind() != JsonKind::kObject || old.kind() != JsonKind::kObject)
    return edit.Replace(*location, old, WithoutNulls(patch, edit.pace()).view());
  for (JsonCursor at(patch); !at.done() && edit.ok(); at.Next()) {
    edit.pace().Step(20);
    const std::optional<JsonMember> member = edit.root().At(*location).Find(at.name());
    if (at.value().kind() == JsonKind::kNull) {
      if (member) edit.Erase(*location, member->position, 1);
    } else if (!member) {
      edit.AddMember(*location, at.name(), WithoutNulls(at.value(), edit.pace()).view());
    } else {
      location->push_back(member->position);
      MergeAt(edit, location, at.value());
      location->pop_back();
    }
  }
}

// Returns false if the path neither exists nor can be added.
bool MergeAtPath(JsonEdit& edit, const JsonPathArgument& path, const ParsedJson& patch) {
  if (!edit.has_document()) {
    path.is_root() ? edit.SetRoot(WithoutNulls(patch.value.view(), edit.pace()))
                   : edit.Fail(kJsonNotAtRoot);
    return true;
  }
  edit.WorkOnCopy();
  JsonMatches matches;
  const std::vector<size_t> order = edit.Select(path, JsonEdit::Nested::kKeep, &matches);
  if (order.empty())
    return AddAtPath(edit, path, WithoutNulls(patch.value.view(), edit.pace()).view(), patch.depth);
  for (size_t i = 0; i < order.size() && edit.ok(); ++i) {
    const JsonLocation match = matches.location(order[i]);
    std::vector<uint32_t> location(match.begin(), match.end());
    edit.CheckDepth(location.size(), patch.depth);
    MergeAt(edit, &location, patch.value.view());
  }
  return true;
}

void JsonMerge(CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  const JsonPathArgument path(args.Next());
  if (path.RefuseForWriting(context.reply)) return;
  Yielder yielder(context);
  const ParsedJson patch = ParseJson(args.Next(), yielder);
  if (!patch.value) return context.reply.Error(patch.error);
  JsonEdit edit(context, key, yielder);
  const bool is_merged = MergeAtPath(edit, path, patch);
  if (edit.Refuse()) return;
  edit.Commit();
  is_merged ? context.reply.Ok() : context.reply.Null();
}

constexpr CommandSpec kJsonMerge =
    JsonSpec(JsonAccess::kAdd, {.name = "json.merge",
                                .arity = Exactly(4),
                                .syntax = "key path value",
                                .summary = "Applies a JSON merge patch to the values at a path."});

void JsonDel(CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  const JsonPathArgument path(TakeJsonPathOrRoot(args));
  if (!args.Done(context.reply) || path.RefuseForWriting(context.reply)) return;
  Yielder yielder(context);
  JsonEdit edit(context, key, yielder);
  if (edit.ok() && !edit.has_document()) return context.reply.Integer(0);
  JsonMatches matches;
  const std::vector<size_t> order = edit.Select(path, JsonEdit::Nested::kDrop, &matches);
  if (edit.Refuse()) return;
  for (const size_t match : order) {
    const JsonLocation location = matches.location(match);
    if (!location.empty()) edit.Erase(location.first(location.size() - 1), location.back(), 1);
  }
  const bool is_gone = path.is_root() || (edit.has_changed() && edit.root().size() == 0);
  is_gone ? edit.RemoveKey() : edit.Commit();
  context.reply.Integer(std::ssize(order));
}

constexpr CommandSpec JsonDelSpec(std::string_view name) {
  return JsonSpec(JsonAccess::kRemove,
                  {.name = name,
                   .arity = AtLeast(2),
                   .syntax = "key [path]",
                   .summary = "Removes the values at a path, and the key if nothing is left."});
}
constexpr CommandSpec kJsonDel = JsonDelSpec("json.del");
constexpr CommandSpec kJsonForget = JsonDelSpec("json.forget");

void JsonClear(CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  const JsonPathArgument path(TakeJsonPathOrRoot(args));
  if (!args.Done(context.reply) || path.RefuseForWriting(context.reply)) return;
  Yielder yielder(context);
  JsonEdit edit(context, key, yielder);
  JsonMatches matches;
  int64_t cleared_count = 0;
  for (const size_t match : edit.Select(path, JsonEdit::Nested::kDrop, &matches)) {
    yielder.Step(1);
    const JsonView value = matches.values[match];
    if (value.is_number() ? value.number() == 0 : value.size() == 0) continue;
    const JsonValue cleared =
        value.is_number() ? JsonValue::Integer(0) : JsonValue::Empty(value.kind());
    edit.Replace(matches.location(match), value, cleared.view());
    ++cleared_count;
  }
  if (edit.Refuse()) return;
  edit.Commit();
  context.reply.Integer(cleared_count);
}

constexpr CommandSpec kJsonClear = JsonSpec(
    JsonAccess::kRemove, {.name = "json.clear",
                          .arity = AtLeast(2),
                          .syntax = "key [path]",
                          .summary = "Empties arrays and objects, and sets numbers to 0."});

}  // namespace

void RegisterJsonSetCommands(CommandRegistry& registry) {
  registry.Add(kJsonSet, JsonSet);
  registry.Add(kJsonMset, JsonMset);
  registry.Add(kJsonMerge, JsonMerge);
  registry.Add(kJsonDel, JsonDel);
  registry.Add(kJsonForget, JsonDel);
  registry.Add(kJsonClear, JsonClear);
}

}  // namespace torc

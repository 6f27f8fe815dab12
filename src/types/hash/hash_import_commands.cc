// HIMPORT: hashes of the same fields, whose names a client says once.

#include <algorithm>
#include <string>
#include <vector>

#include "command/context.h"
#include "command/session/field_sets.h"
#include "resp/errors.h"
#include "types/hash/hash_access.h"
#include "types/hash/hash_commands.h"

namespace torc {
namespace {

constexpr CommandSpec kHimport = {
    .name = "himport",
    .arity = AtLeast(2),
    .group = Group::kHash,
    .since = "8.10.0",
    .help_since = "8.10.0",
    .complexity = "Depends on the subcommand.",
    .summary = "A container for commands that set hashes of the same fields.",
    .fanout = Fanout::kUnsupported};

void HimportPrepare(CommandContext& context, ArgCursor args) {
  const std::string_view name = args.Next();
  const Argv fields = args.Rest();
  if (!CheckCompactSizes(context, fields)) return;
  std::vector<std::string_view> sorted(fields.begin(), fields.end());
  std::sort(sorted.begin(), sorted.end());
  if (std::adjacent_find(sorted.begin(), sorted.end()) != sorted.end()) {
    return context.reply.Error("ERR duplicate field name in fieldset");
  }
  auto& sets = context.session.field_sets;
  if (sets == nullptr) sets = std::make_unique<FieldSets>();
  sets->Put(name, {fields.begin(), fields.end()});
  context.reply.Ok();
}

constexpr CommandSpec kHimportPrepare = {.name = "prepare",
                                         .parent = "himport",
                                         .arity = AtLeast(4),
                                         .since = "8.10.0",
                                         .flags = kDenyOom | kOwnSession,
                                         .syntax = "fieldset-name field [field ...]",
                                         .complexity = "O(N log N) with N the fields",
                                         .summary = "Names a list of fields, for this connection."};

// In the log it is a hash set as any other: nobody else knows what was prepared.
void ReplayImport(CommandContext& context, std::string_view key, bool replaced, Argv pairs) {
  if (!context.recording()) return;
  if (replaced) context.Replay({"DEL", std::string(key)});
  context.Replay({"HSET", key}, pairs);
}

void HimportSet(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  const std::string_view name = args.Next();
  const Argv values = args.Rest();
  const WritableHash hash = WriteHash(context, key);
  if (hash.wrong_type) return;
  const FieldSets* const sets = context.session.field_sets.get();
  const std::vector<std::string>* const fields = sets == nullptr ? nullptr : sets->Find(name);
  if (fields == nullptr) return context.reply.Error("ERR no such fieldset");
  if (fields->size() != values.size()) {
    return context.reply.Error("ERR value count does not match fieldset field count");
  }
  if (!CheckCompactSizes(context, values)) return;
  const bool replaced = static_cast<bool>(hash.found);
  const bool had_expiry = replaced && hash.found.entry->has_expiry();
  HashEdit edit(context, hash);
  edit.value() = HashValue();
  edit.value().PrepareFor(values.size(), edit.limits());
  std::vector<std::string_view> pairs;
  for (size_t i = 0; i < values.size(); ++i) {
    edit.value().Set(CompactNeedle((*fields)[i]), CompactNeedle(values[i]), edit.limits());
    pairs.insert(pairs.end(), {(*fields)[i], values[i]});
  }
  edit.Finish();
  if (had_expiry) {
    Keyspace& owner = context.Owner(key);
    owner.SetExpiry(context.session.db, key, owner.Peek(context.session.db, key), Entry::kNoExpiry);
  }
  context.Changed(EventClass::kHash, "hset", key.text, values.size());
  context.TellParts(pairs, 2);
  ReplayImport(context, key.text, replaced, pairs);
  context.reply.Ok();
}

constexpr CommandSpec kHimportSet = {
    .name = "set",
    .parent = "himport",
    .arity = AtLeast(5),
    .since = "8.10.0",
    .flags = kWrite | kDenyOom | kOwnSession,
    .keys = {OneKey(2, kKeyOverwrite | kKeyUpdate)},
    .syntax = "key fieldset-name value [value ...]",
    .complexity = "O(N) with N the fields",
    .summary = "Sets a hash of prepared fields, in the place of one that was there."};

void HimportDiscard(CommandContext& context, ArgCursor args) {
  FieldSets* const sets = context.session.field_sets.get();
  context.reply.Integer(sets != nullptr && sets->Remove(args.Next()) ? 1 : 0);
}

constexpr CommandSpec kHimportDiscard = {.name = "discard",
                                         .parent = "himport",
                                         .arity = Exactly(3),
                                         .since = "8.10.0",
                                         .flags = kOwnSession,
                                         .syntax = "fieldset-name",
                                         .complexity = "O(log N) with N the lists",
                                         .summary = "Forgets a list of fields."};

void HimportDiscardAll(CommandContext& context, ArgCursor /*args*/) {
  auto& sets = context.session.field_sets;
  context.reply.Integer(sets == nullptr ? 0 : static_cast<int64_t>(sets->count()));
  sets.reset();
}

constexpr CommandSpec kHimportDiscardAll = {.name = "discardall",
                                            .parent = "himport",
                                            .arity = Exactly(2),
                                            .since = "8.10.0",
                                            .flags = kOwnSession,
                                            .complexity = "O(N) with N the lists",
                                            .summary = "Forgets all lists of fields."};

}  // namespace

void RegisterHashImportCommands(CommandRegistry& registry) {
  registry.Add(kHimport, nullptr);
  registry.Add(kHimportPrepare, HimportPrepare);
  registry.Add(kHimportSet, HimportSet);
  registry.Add(kHimportDiscard, HimportDiscard);
  registry.Add(kHimportDiscardAll, HimportDiscardAll);
}

}  // namespace torc

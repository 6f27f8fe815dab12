// MSET, MSETNX, MSETEX: several strings at once, all or nothing.

#include <optional>
#include <string>

#include "command/context.h"
#include "command/expiry_args.h"
#include "command/pool/pool_writes.h"
#include "resp/errors.h"
#include "types/string/key_walk.h"
#include "types/string/string.h"
#include "types/string/string_commands.h"

namespace torc {
namespace {

bool AnyExists(CommandContext& context, Argv pairs) {
  for (size_t i = 0; i < pairs.size(); i += 2) {
    if (context.Find(context.Key(pairs[i]))) return true;
  }
  return false;
}

[[gnu::flatten]] void StoreOne(CommandContext& context, const KeyRef& key, std::string_view value,
                               int64_t expiry_ms, bool expiry_is_new) {
  const StringPlace place{&context.Owner(key), context.session.db, key, context.Find(key)};
  const std::optional<ValueType> before = TypeFound(place.found);
  SetString(place, value, expiry_ms);
  if (!context.services.feed->wants_events()) return context.ChangedSilently();
  context.NotifyOverwrite(place.db, key.text, before, ValueType::kString);
  // In Redis's order, which is not that of SET.
  if (expiry_is_new) context.Notify(place.db, EventClass::kGeneric, "expire", key.text);
  context.Changed(EventClass::kString, "set", key.text);
}

void StorePairs(CommandContext& context, Argv pairs) {
  ForEachKey(context, pairs, 2, [&](size_t i, const KeyRef& key) {
    StoreOne(context, key, pairs[i + 1], Entry::kNoExpiry, false);
  });
}

void StorePairsInPools(CommandContext& context, Argv pairs) {
  ForEachKey(context, pairs, 2, [&](size_t i, const KeyRef& key) {
    const int64_t expiry_ms = DeadlineInPool(context, key, Entry::kNoExpiry);
    StoreOne(context, key, pairs[i + 1], expiry_ms, expiry_ms != Entry::kNoExpiry);
    ReplayString(context, key.text, pairs[i + 1], expiry_ms);
  });
}

void Mset(CommandContext& context, ArgCursor args) {
  const Argv pairs = args.Rest();
  if (pairs.size() % 2 != 0) return context.reply.Error(errors::WrongArgumentCount("mset"));
  PoolsSetDeadlines(context) ? StorePairsInPools(context, pairs) : StorePairs(context, pairs);
  context.reply.Ok();
}

constexpr CommandSpec kMset = {.name = "mset",
                               .arity = AtLeast(3),
                               .group = Group::kString,
                               .since = "1.0.1",
                               .flags = kWrite | kDenyOom,
                               .keys = {KeyRange(1, -1, 2, kKeyOverwrite | kKeyUpdate)},
                               .syntax = "key value [key value ...]",
                               .complexity = "O(N) with N the number of keys",
                               .summary = "Stores several strings at once.",
                               .tips = "REQUEST_POLICY:MULTI_SHARD,RESPONSE_POLICY:ALL_SUCCEEDED",
                               .fanout = Fanout::kSetEach,
                               .available = {.change = ItemChange::kSet}};

void Msetnx(CommandContext& context, ArgCursor args) {
  const Argv pairs = args.Rest();
  if (pairs.size() % 2 != 0) return context.reply.Error(errors::WrongArgumentCount("msetnx"));
  if (AnyExists(context, pairs)) return context.reply.Integer(0);
  StorePairs(context, pairs);
  context.reply.Integer(1);
}

constexpr CommandSpec kMsetnx = {
    .name = "msetnx",
    .arity = AtLeast(3),
    .group = Group::kString,
    .since = "1.0.1",
    .flags = kWrite | kDenyOom,
    .keys = {KeyRange(1, -1, 2, kKeyOverwrite | kKeyInsert)},
    .syntax = "key value [key value ...]",
    .complexity = "O(N) with N the number of keys",
    .summary = "Stores several strings at once if none of the keys exists.",
    .fanout = Fanout::kSetEachIfAbsent,
    .available = {.change = ItemChange::kSet, .is_conditional = true}};

struct MsetexOptions {
  enum class Condition : uint8_t { kAlways, kNoneExists, kAllExist };
  Condition condition = Condition::kAlways;
  bool keep_ttl = false;
  std::optional<ExpiryArg> expiry;
};

MsetexOptions ParseMsetexOptions(ArgCursor& args) {
  using Condition = MsetexOptions::Condition;
  MsetexOptions options;
  while (!args.AtEnd() && args.ok()) {
    const Condition before = options.condition;
    if (args.Take("NX")) {
      options.condition = Condition::kNoneExists;
    } else if (args.Take("XX")) {
      options.condition = Condition::kAllExist;
    } else if (args.Take("KEEPTTL")) {
      if (options.expiry) args.FailSyntax();
      options.keep_ttl = true;
    } else if (const auto expiry = TakeExpiry(args)) {
      const bool other_unit = options.expiry && options.expiry->unit != expiry->unit;
      if (other_unit || options.keep_ttl) args.FailSyntax();
      options.expiry = expiry;
    } else {
      args.FailSyntax();
    }
    if (before != Condition::kAlways && before != options.condition) args.FailSyntax();
  }
  return options;
}

bool MsetexConditionHolds(CommandContext& context, const MsetexOptions& options, Argv pairs) {
  using Condition = MsetexOptions::Condition;
  if (options.condition == Condition::kNoneExists) return !AnyExists(context, pairs);
  if (options.condition == Condition::kAllExist) {
    for (size_t i = 0; i < pairs.size(); i += 2) {
      if (!context.Find(context.Key(pairs[i]))) return false;
    }
  }
  return true;
}

void Msetex(CommandContext& context, ArgCursor args) {
  const int64_t key_count = args.Integer();
  if (!args.ok() || key_count <= 0 || key_count > INT32_MAX) {
    return context.reply.Error("ERR invalid numkeys value");
  }
  if (static_cast<uint64_t>(key_count) > args.remaining() / 2) {
    return context.reply.Error("ERR wrong number of key-value pairs");
  }
  const size_t pair_args = static_cast<size_t>(key_count) * 2;
  const Argv pairs = context.argv.subspan(2, pair_args);
  ArgCursor rest(context.argv, 2 + pair_args);
  const MsetexOptions options = ParseMsetexOptions(rest);
  int64_t expiry_ms = Entry::kNoExpiry;
  if (options.expiry && rest.ok()) {
    expiry_ms = DeadlineMs(*options.expiry, context.time_of_day(), "msetex", rest);
  }
  if (!rest.Done(context.reply)) return;
  if (!MsetexConditionHolds(context, options, pairs)) return context.reply.Integer(0);
  for (size_t i = 0; i < pairs.size(); i += 2) {
    const KeyRef key = context.Key(pairs[i]);
    const Keyspace::Found kept = options.keep_ttl ? context.Find(key) : Keyspace::Found();
    const int64_t wanted_ms = kept ? kept.entry->expiry_ms() : expiry_ms;
    const bool is_nx = options.condition == MsetexOptions::Condition::kNoneExists;
    const int64_t key_expiry_ms = is_nx ? wanted_ms : DeadlineInPool(context, key, wanted_ms);
    StoreOne(context, key, pairs[i + 1], key_expiry_ms,
             options.expiry.has_value() || key_expiry_ms != wanted_ms);
    ReplayString(context, key.text, pairs[i + 1], key_expiry_ms);
  }
  context.reply.Integer(1);
}

constexpr CommandSpec kMsetex = {
    .name = "msetex",
    .arity = AtLeast(4),
    .group = Group::kString,
    .since = "8.4.0",
    .flags = kWrite | kDenyOom,
    .keys = {KeySpec{.begin = KeySpec::Begin::kIndex,
                     .find = KeySpec::Find::kKeyNum,
                     .use = kKeyOverwrite | kKeyUpdate,
                     .index = 1,
                     .step = 2,
                     .key_count_at = 0,
                     .first_key_at = 1}},
    .syntax =
        "numkeys key value [key value ...] [NX | XX] [EX seconds | PX milliseconds | "
        "EXAT unix-time-seconds | PXAT unix-time-milliseconds | KEEPTTL]",
    .complexity = "O(N) with N the number of keys",
    .summary = "Stores several strings at once with one condition and one time to live.",
    .tips = "REQUEST_POLICY:MULTI_SHARD,RESPONSE_POLICY:ALL_SUCCEEDED",
    .available = {.change = ItemChange::kSet, .options_at = 2, .has_counted_pairs = true}};

}  // namespace

void RegisterStringMultiCommands(CommandRegistry& registry) {
  registry.Add(kMset, Mset);
  registry.Needs(AlwaysNeeds<ValueNeed::kOverwrite>);
  registry.Add(kMsetnx, Msetnx);
  registry.Add(kMsetex, Msetex);
}

}  // namespace torc

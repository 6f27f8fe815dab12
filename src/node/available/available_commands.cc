#include "node/available/available_commands.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "base/parse_hex.h"
#include "base/text.h"
#include "command/cluster/cluster_interface.h"
#include "command/expiry_args.h"
#include "node/available/available_replies.h"
#include "resp/errors.h"

namespace torc::cluster {
namespace {

using available::Fault;
using available::Keys;
using available::Kind;

// --- Strings

bool ShowsSiblings(const CommandContext& context, std::string_view key) {
  const AvailableRules& rules = context.services.cluster->cluster_map().policy->rules;
  return !RuleOf(rules, context.session.db, key)->last_writer_wins;
}

void Get(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  if (!HasType(keys, key, Kind::kString, context.reply)) return;
  const std::optional<std::string> value = keys.Get(key);
  const bool may_tell = value && context.session.takes_attributes && context.reply.protocol() == 3;
  const size_t count = may_tell && ShowsSiblings(context, key) ? keys.SiblingCount(key) : 1;
  if (count > 1) {
    context.reply.Attribute(1);
    context.reply.Bulk("siblings");
    context.reply.Integer(static_cast<int64_t>(count));
  }
  ReplyText(value, context.reply);
}

void Mget(Keys& keys, CommandContext& context, ArgCursor args) {
  const Argv names = args.Rest();
  context.reply.Array(names.size());
  for (const std::string_view key : names) {
    const bool is_string = keys.TypeOf(key) == Kind::kString;
    ReplyText(is_string ? keys.Get(key) : std::nullopt, context.reply);
  }
}

void Strlen(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  if (!HasType(keys, key, Kind::kString, context.reply)) return;
  context.reply.Integer(static_cast<int64_t>(keys.Get(key).value_or("").size()));
}

// Reads the options of SET. Returns the new value's deadline.
UnixMs TakeSetOptions(const Keys& keys, std::string_view key, CommandContext& context,
                      ArgCursor& args) {
  std::optional<int64_t> expires;
  bool keeps = false;
  while (args.ok() && !args.AtEnd()) {
    if (const auto expiry = expires || keeps ? std::nullopt : TakeExpiry(args)) {
      expires = DeadlineMs(*expiry, context.now, context.command.full_name, args);
    } else if (!expires && args.Take("KEEPTTL")) {
      keeps = true;
    } else if (args.Take("NX") || args.Take("XX") || args.Take("GET")) {
      args.Fail(kNeedsAgreement);
    } else {
      args.FailSyntax();
    }
  }
  return keeps ? keys.ExpiryOf(key) : UnixMs(expires.value_or(0));
}

void Set(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  const std::string_view value = args.Next();
  const UnixMs until = TakeSetOptions(keys, key, context, args);
  if (!args.Done(context.reply)) return;
  if (IsFine(keys.Set(key, value, until), context.reply)) context.reply.Ok();
}

void GetVersions(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  if (!HasType(keys, key, Kind::kString, context.reply)) return;
  Keys::Versions versions = keys.GetVersions(key);
  if (versions.values.size() > 1 && !ShowsSiblings(context, key)) versions.values.resize(1);
  context.reply.Array(2);
  context.reply.Bulk(Hex(versions.context));
  context.reply.Array(versions.values.size());
  for (const std::string& value : versions.values) context.reply.Bulk(value);
}

void SetVersion(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  const std::string seen = ParseHexBytes(args.Next()).value_or("");
  const std::string_view value = args.Next();
  const UnixMs until = TakeSetOptions(keys, key, context, args);
  if (!args.Done(context.reply)) return;
  Fault fault = keys.SetVersion(key, seen, value, until);
  const bool has_siblings =
      fault == Fault::kTooManySiblings || (fault == Fault::kNone && keys.SiblingCount(key) > 1);
  if (has_siblings && !ShowsSiblings(context, key)) fault = keys.Set(key, value, until);
  if (IsFine(fault, context.reply)) context.reply.Ok();
}

void SetWithTime(Keys& keys, CommandContext& context, ArgCursor args, ExpiryUnit unit) {
  const std::string_view key = args.Key();
  const ExpiryArg expiry = {unit, args.Next()};
  const std::string_view value = args.Next();
  const int64_t until = DeadlineMs(expiry, context.now, context.command.full_name, args);
  if (!args.Done(context.reply)) return;
  if (IsFine(keys.Set(key, value, UnixMs(until)), context.reply)) context.reply.Ok();
}

void Setex(Keys& keys, CommandContext& context, ArgCursor args) {
  SetWithTime(keys, context, args, ExpiryUnit::kSecondsFromNow);
}
void Psetex(Keys& keys, CommandContext& context, ArgCursor args) {
  SetWithTime(keys, context, args, ExpiryUnit::kMsFromNow);
}

void Add(Keys& keys, CommandContext& context, std::string_view key, int64_t by) {
  int64_t result = 0;
  if (IsFine(keys.Increment(key, by, &result), context.reply)) context.reply.Integer(result);
}

void Incr(Keys& keys, CommandContext& context, ArgCursor args) {
  Add(keys, context, args.Key(), 1);
}
void Decr(Keys& keys, CommandContext& context, ArgCursor args) {
  Add(keys, context, args.Key(), -1);
}
void Incrby(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  const int64_t by = args.Integer();
  if (args.Done(context.reply)) Add(keys, context, key, by);
}
void Decrby(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  const int64_t by = args.Integer();
  if (by == INT64_MIN) args.Fail(errors::kDecrementOverflow);
  if (args.Done(context.reply)) Add(keys, context, key, -by);
}

// --- Keys of any type

void Del(Keys& keys, CommandContext& context, ArgCursor args) {
  int64_t count = 0;
  for (const std::string_view key : args.Rest()) count += keys.Delete(key) ? 1 : 0;
  context.reply.Integer(count);
}

void Exists(Keys& keys, CommandContext& context, ArgCursor args) {
  int64_t count = 0;
  for (const std::string_view key : args.Rest()) count += keys.TypeOf(key) ? 1 : 0;
  context.reply.Integer(count);
}

void Type(Keys& keys, CommandContext& context, ArgCursor args) {
  constexpr std::string_view kNames[] = {"string", "hash", "set", "zset"};
  const std::optional<Kind> type = keys.TypeOf(args.Key());
  context.reply.SimpleString(type ? kNames[static_cast<size_t>(*type)] : "none");
}

void ReplyTime(Keys& keys, CommandContext& context, ArgCursor args, bool in_seconds,
               bool is_from_now) {
  const std::string_view key = args.Key();
  if (!keys.TypeOf(key)) return context.reply.Integer(-2);
  const UnixMs at = keys.ExpiryOf(key);
  if (at == UnixMs()) return context.reply.Integer(-1);
  const int64_t ms = is_from_now ? at - context.now : at.value();
  context.reply.Integer(in_seconds ? (ms + (is_from_now ? 500 : 0)) / 1000 : ms);
}

void Ttl(Keys& keys, CommandContext& context, ArgCursor args) {
  ReplyTime(keys, context, args, true, true);
}
void Pttl(Keys& keys, CommandContext& context, ArgCursor args) {
  ReplyTime(keys, context, args, false, true);
}
void Expiretime(Keys& keys, CommandContext& context, ArgCursor args) {
  ReplyTime(keys, context, args, true, false);
}
void Pexpiretime(Keys& keys, CommandContext& context, ArgCursor args) {
  ReplyTime(keys, context, args, false, false);
}

void SetTime(Keys& keys, CommandContext& context, ArgCursor args, ExpiryUnit unit) {
  const std::string_view key = args.Key();
  const int64_t value = args.Integer();
  const std::optional<int64_t> at = DeadlineFrom(value, unit, context.now);
  if (!at) args.Fail(errors::InvalidExpireTime(context.command.full_name));
  if (!args.AtEnd()) args.Fail(kNeedsAgreement);
  if (!args.Done(context.reply)) return;
  if (!keys.TypeOf(key)) return context.reply.Integer(0);
  // 0 would mean that there is no end.
  const Fault fault = keys.SetExpiry(key, UnixMs(std::max<int64_t>(*at, 1)));
  if (IsFine(fault, context.reply)) context.reply.Integer(1);
}

void Expire(Keys& keys, CommandContext& context, ArgCursor args) {
  SetTime(keys, context, args, ExpiryUnit::kSecondsFromNow);
}
void Pexpire(Keys& keys, CommandContext& context, ArgCursor args) {
  SetTime(keys, context, args, ExpiryUnit::kMsFromNow);
}
void Expireat(Keys& keys, CommandContext& context, ArgCursor args) {
  SetTime(keys, context, args, ExpiryUnit::kUnixSeconds);
}
void Pexpireat(Keys& keys, CommandContext& context, ArgCursor args) {
  SetTime(keys, context, args, ExpiryUnit::kUnixMs);
}

void Persist(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  if (keys.ExpiryOf(key) == UnixMs()) return context.reply.Integer(0);
  if (IsFine(keys.SetExpiry(key, UnixMs()), context.reply)) context.reply.Integer(1);
}

constexpr NamedHandler kKeyHandlers[] = {
    {"get", Get},
    {"mget", Mget},
    {"strlen", Strlen},
    {"set", Set},
    {"getversions", GetVersions},
    {"setversion", SetVersion},
    {"setex", Setex},
    {"psetex", Psetex},
    {"incr", Incr},
    {"decr", Decr},
    {"incrby", Incrby},
    {"decrby", Decrby},
    {"del", Del},
    {"unlink", Del},
    {"exists", Exists},
    {"type", Type},
    {"ttl", Ttl},
    {"pttl", Pttl},
    {"expiretime", Expiretime},
    {"pexpiretime", Pexpiretime},
    {"expire", Expire},
    {"pexpire", Pexpire},
    {"expireat", Expireat},
    {"pexpireat", Pexpireat},
    {"persist", Persist},
};

}  // namespace

AvailableHandler FindAvailableHandler(std::string_view name) {
  for (const auto handlers : {std::span<const NamedHandler>(kKeyHandlers), FieldHandlers()}) {
    const auto at = std::ranges::find(handlers, name, &NamedHandler::name);
    if (at != handlers.end()) return at->handler;
  }
  return nullptr;
}

}  // namespace torc::cluster

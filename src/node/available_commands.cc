#include "node/available_commands.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "available/item_codec.h"
#include "base/bytes.h"
#include "base/parse_hex.h"
#include "base/text.h"
#include "command/expiry_args.h"
#include "resp/errors.h"

namespace torc::cluster {
namespace {

using available::Fault;
using available::Item;
using available::Keys;
using available::Kind;

constexpr std::string_view kNeedsAgreement =
    "ERR this option does not work on available keys, which nodes change without agreement "
    "(cluster-available-prefix)";
constexpr std::string_view kTooLarge =
    "ERR an available key has values of up to 512 KB, and names of up to 64 KB";

// False, with the reason replied, if there was one.
bool IsFine(Fault fault, ReplyWriter& reply, std::string_view not_integer = errors::kNotInteger) {
  switch (fault) {
    case Fault::kNone:
      return true;
    case Fault::kWrongType:
      reply.Error(errors::kWrongType);
      break;
    case Fault::kNotInteger:
      reply.Error(not_integer);
      break;
    case Fault::kOverflow:
      reply.Error(errors::kIncrementOverflow);
      break;
    case Fault::kTooLarge:
      reply.Error(kTooLarge);
      break;
    case Fault::kBadContext:
      reply.Error(
          "ERR the context is damaged, or of another key or cluster: get one by GETVERSIONS");
      break;
    case Fault::kTooManySiblings:
      reply.Error(
          "ERR the key has 15 values that this context has not seen: merge those of GETVERSIONS");
      break;
  }
  return false;
}

// For reading: false, with the error replied, if the key is of another type.
bool HasType(const Keys& keys, std::string_view key, Kind kind, ReplyWriter& reply) {
  const std::optional<Kind> type = keys.TypeOf(key);
  return IsFine(type && *type != kind ? Fault::kWrongType : Fault::kNone, reply);
}

// --- Strings

void ReplyText(const std::optional<std::string>& text, ReplyWriter& reply) {
  text ? reply.Bulk(*text) : reply.Null();
}

void Get(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  if (HasType(keys, key, Kind::kString, context.reply)) ReplyText(keys.Get(key), context.reply);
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
  const Keys::Versions versions = keys.GetVersions(key);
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
  if (IsFine(keys.SetVersion(key, seen, value, until), context.reply)) context.reply.Ok();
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
  // 0 would mean that there is no end.
  context.reply.Integer(keys.SetExpiry(key, UnixMs(std::max<int64_t>(*at, 1))) ? 1 : 0);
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
  const bool expires = keys.ExpiryOf(key) != UnixMs();
  context.reply.Integer(expires && keys.SetExpiry(key, UnixMs()) ? 1 : 0);
}

// --- Fields and members

std::vector<std::pair<std::string, std::string>> AllOf(const Keys& keys, std::string_view key,
                                                       Kind kind) {
  std::vector<std::pair<std::string, std::string>> all;
  keys.ForEachField(key, kind, [&](std::string_view field, const Item& item) {
    all.emplace_back(field, item.Text(keys.now()));
  });
  return all;
}

void RemoveFields(Keys& keys, CommandContext& context, ArgCursor args, Kind kind) {
  const std::string_view key = args.Key();
  if (!HasType(keys, key, kind, context.reply)) return;
  int64_t count = 0;
  for (const std::string_view field : args.Rest()) {
    count += keys.RemoveField(key, kind, field) ? 1 : 0;
  }
  context.reply.Integer(count);
}

void CountFields(Keys& keys, CommandContext& context, ArgCursor args, Kind kind) {
  const std::string_view key = args.Key();
  if (!HasType(keys, key, kind, context.reply)) return;
  int64_t count = 0;
  keys.ForEachField(key, kind, [&](std::string_view, const Item&) { ++count; });
  context.reply.Integer(count);
}

void Sadd(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  int64_t count = 0;
  for (const std::string_view member : args.Rest()) {
    bool created = false;
    if (!IsFine(keys.SetField(key, Kind::kSet, member, {}, &created), context.reply)) return;
    count += created ? 1 : 0;
  }
  context.reply.Integer(count);
}
void Srem(Keys& keys, CommandContext& context, ArgCursor args) {
  RemoveFields(keys, context, args, Kind::kSet);
}
void Scard(Keys& keys, CommandContext& context, ArgCursor args) {
  CountFields(keys, context, args, Kind::kSet);
}
void Smembers(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  if (!HasType(keys, key, Kind::kSet, context.reply)) return;
  const auto members = AllOf(keys, key, Kind::kSet);
  context.reply.Set(members.size());
  for (const auto& [member, value] : members) context.reply.Bulk(member);
}
void Sismember(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  if (!HasType(keys, key, Kind::kSet, context.reply)) return;
  context.reply.Integer(keys.GetField(key, Kind::kSet, args.Next()) ? 1 : 0);
}
void Smismember(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  if (!HasType(keys, key, Kind::kSet, context.reply)) return;
  const Argv members = args.Rest();
  context.reply.Array(members.size());
  for (const std::string_view member : members) {
    context.reply.Integer(keys.GetField(key, Kind::kSet, member) ? 1 : 0);
  }
}

// Nothing, with the error replied, if they could not be set.
std::optional<int64_t> SetFields(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  if (args.remaining() % 2 != 0) {
    context.reply.Error(errors::WrongArgumentCount(context.command.full_name));
    return std::nullopt;
  }
  int64_t count = 0;
  while (!args.AtEnd()) {
    const std::string_view field = args.Next();
    bool created = false;
    const Fault fault = keys.SetField(key, Kind::kHash, field, args.Next(), &created);
    if (!IsFine(fault, context.reply)) return std::nullopt;
    count += created ? 1 : 0;
  }
  return count;
}
void Hset(Keys& keys, CommandContext& context, ArgCursor args) {
  if (const auto count = SetFields(keys, context, args)) context.reply.Integer(*count);
}
void Hmset(Keys& keys, CommandContext& context, ArgCursor args) {
  if (SetFields(keys, context, args)) context.reply.Ok();
}
void Hget(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  if (!HasType(keys, key, Kind::kHash, context.reply)) return;
  ReplyText(keys.GetField(key, Kind::kHash, args.Next()), context.reply);
}
void Hmget(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  if (!HasType(keys, key, Kind::kHash, context.reply)) return;
  const Argv fields = args.Rest();
  context.reply.Array(fields.size());
  for (const std::string_view field : fields) {
    ReplyText(keys.GetField(key, Kind::kHash, field), context.reply);
  }
}
void Hexists(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  if (!HasType(keys, key, Kind::kHash, context.reply)) return;
  context.reply.Integer(keys.GetField(key, Kind::kHash, args.Next()) ? 1 : 0);
}
void Hgetall(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  if (!HasType(keys, key, Kind::kHash, context.reply)) return;
  const auto fields = AllOf(keys, key, Kind::kHash);
  context.reply.Map(fields.size());
  for (const auto& [field, value] : fields) {
    context.reply.Bulk(field);
    context.reply.Bulk(value);
  }
}
void Hdel(Keys& keys, CommandContext& context, ArgCursor args) {
  RemoveFields(keys, context, args, Kind::kHash);
}
void Hlen(Keys& keys, CommandContext& context, ArgCursor args) {
  CountFields(keys, context, args, Kind::kHash);
}
void Hincrby(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  const std::string_view field = args.Next();
  const int64_t by = args.Integer();
  if (!args.Done(context.reply)) return;
  int64_t result = 0;
  const Fault fault = keys.IncrementField(key, field, by, &result);
  if (IsFine(fault, context.reply, "ERR hash value is not an integer")) {
    context.reply.Integer(result);
  }
}

// --- Sorted sets

struct Scored {
  std::string member;
  double score;
};

double ScoreOf(std::string_view bytes) {
  return bytes.size() == sizeof(double) ? LoadLe<double>(bytes.data()) : 0;
}

std::vector<Scored> SortedOf(const Keys& keys, std::string_view key) {
  std::vector<Scored> all;
  for (auto& [member, value] : AllOf(keys, key, Kind::kZset)) {
    all.push_back({std::move(member), ScoreOf(value)});
  }
  // They come in the order of the members.
  std::ranges::stable_sort(all, {}, &Scored::score);
  return all;
}

void Zadd(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  for (const std::string_view word : {"NX", "XX", "GT", "LT", "CH", "INCR"}) {
    if (EqualsIgnoreCase(args.Peek(), word)) return context.reply.Error(kNeedsAgreement);
  }
  if (args.remaining() % 2 != 0) return context.reply.Error(errors::kSyntax);
  std::vector<std::pair<std::string_view, double>> members;
  while (!args.AtEnd()) {
    const double score = args.Double();
    members.emplace_back(args.Next(), score);
  }
  if (!args.Done(context.reply)) return;
  int64_t count = 0;
  for (const auto& [member, score] : members) {
    char bytes[sizeof(double)];
    StoreLe(bytes, score);
    bool created = false;
    const Fault fault = keys.SetField(key, Kind::kZset, member, {bytes, sizeof(bytes)}, &created);
    if (!IsFine(fault, context.reply)) return;
    count += created ? 1 : 0;
  }
  context.reply.Integer(count);
}
void Zrem(Keys& keys, CommandContext& context, ArgCursor args) {
  RemoveFields(keys, context, args, Kind::kZset);
}
void Zcard(Keys& keys, CommandContext& context, ArgCursor args) {
  CountFields(keys, context, args, Kind::kZset);
}
void Zscore(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  if (!HasType(keys, key, Kind::kZset, context.reply)) return;
  const auto score = keys.GetField(key, Kind::kZset, args.Next());
  score ? context.reply.Double(ScoreOf(*score)) : context.reply.Null();
}

void ReplyRange(Keys& keys, CommandContext& context, ArgCursor args, bool is_reversed) {
  const std::string_view key = args.Key();
  int64_t start = args.Integer();
  int64_t stop = args.Integer();
  bool with_scores = false;
  while (args.ok() && !args.AtEnd()) {
    if (args.Take("WITHSCORES")) {
      with_scores = true;
    } else if (context.command.full_name == "zrange" && args.Take("REV")) {
      is_reversed = true;
    } else {
      args.Fail("ERR ranges of available keys are by index (cluster-available-prefix)");
    }
  }
  if (!args.Done(context.reply) || !HasType(keys, key, Kind::kZset, context.reply)) return;
  std::vector<Scored> all = SortedOf(keys, key);
  if (is_reversed) std::ranges::reverse(all);
  const auto size = static_cast<int64_t>(all.size());
  if (start < 0) start = std::max<int64_t>(start + size, 0);
  if (stop < 0) stop += size;
  stop = std::min(stop, size - 1);
  const int64_t count = std::max<int64_t>(stop - start + 1, 0);
  const bool in_pairs = with_scores && context.reply.protocol() == 3;
  context.reply.Array(static_cast<size_t>(with_scores && !in_pairs ? count * 2 : count));
  for (int64_t i = start; i < start + count; ++i) {
    const Scored& scored = all[static_cast<size_t>(i)];
    if (in_pairs) context.reply.Array(2);
    context.reply.Bulk(scored.member);
    if (with_scores) context.reply.Double(scored.score);
  }
}
void Zrange(Keys& keys, CommandContext& context, ArgCursor args) {
  ReplyRange(keys, context, args, false);
}
void Zrevrange(Keys& keys, CommandContext& context, ArgCursor args) {
  ReplyRange(keys, context, args, true);
}

struct Named {
  std::string_view name;
  AvailableHandler handler;
};
constexpr Named kHandlers[] = {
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
    {"sadd", Sadd},
    {"srem", Srem},
    {"scard", Scard},
    {"smembers", Smembers},
    {"sismember", Sismember},
    {"smismember", Smismember},
    {"hset", Hset},
    {"hmset", Hmset},
    {"hget", Hget},
    {"hmget", Hmget},
    {"hexists", Hexists},
    {"hgetall", Hgetall},
    {"hdel", Hdel},
    {"hlen", Hlen},
    {"hincrby", Hincrby},
    {"zadd", Zadd},
    {"zrem", Zrem},
    {"zcard", Zcard},
    {"zscore", Zscore},
    {"zrange", Zrange},
    {"zrevrange", Zrevrange},
};

}  // namespace

AvailableHandler FindAvailableHandler(std::string_view name) {
  const auto* const at = std::ranges::find(kHandlers, name, &Named::name);
  return at == std::end(kHandlers) ? nullptr : at->handler;
}

}  // namespace torc::cluster

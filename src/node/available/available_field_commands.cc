// The commands of available keys that have fields or members: hashes, sets and sorted sets.

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/text.h"
#include "node/available/available_commands.h"
#include "node/available/available_replies.h"
#include "types/hash/hash_fields.h"

namespace torc::cluster {
namespace {

using available::Fault;
using available::Item;
using available::Keys;
using available::Kind;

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

// --- Deadlines of fields

constexpr int64_t kFieldMissing = -2;
constexpr int64_t kFieldLasts = -1;

// Replies `answer(field, deadline)` for each field that the rest of the arguments name.
template <typename Answer>
void ReplyByField(Keys& keys, CommandContext& context, std::string_view key, ArgCursor args,
                  const Answer& answer) {
  const Argv fields = TakeFields(args);
  if (!args.Done(context.reply) || !HasType(keys, key, Kind::kHash, context.reply)) return;
  context.reply.Array(fields.size());
  for (const std::string_view field : fields) {
    const std::optional<UnixMs> at = keys.FieldExpiry(key, field);
    context.reply.Integer(at ? answer(field, *at) : kFieldMissing);
  }
}

template <ExpiryUnit kUnit>
void ExpireFields(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  const int64_t deadline_ms =
      FieldDeadline(args.Next(), kUnit, context.now, context.command.spec.name, args);
  for (const std::string_view word : {"NX", "XX", "GT", "LT"}) {
    if (args.Take(word)) args.Fail(kNeedsAgreement);
  }
  // 0 would mean that there is no end.
  const UnixMs until(std::max<int64_t>(deadline_ms, 1));
  ReplyByField(keys, context, key, args, [&](std::string_view field, UnixMs) -> int64_t {
    if (keys.SetFieldExpiry(key, field, until) != Fault::kNone) return 0;
    return until <= context.now ? 2 : 1;
  });
}

template <ExpiryUnit kUnit>
void ShowFieldDeadlines(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  constexpr bool kFromNow = kUnit == ExpiryUnit::kSecondsFromNow || kUnit == ExpiryUnit::kMsFromNow;
  constexpr bool kInMs = kUnit == ExpiryUnit::kMsFromNow || kUnit == ExpiryUnit::kUnixMs;
  ReplyByField(keys, context, key, args, [&](std::string_view, UnixMs at) {
    if (at == UnixMs()) return kFieldLasts;
    const int64_t ms = kFromNow ? at - context.now : at.value();
    return kInMs ? ms : (ms + 999) / 1000;
  });
}

void Hpersist(Keys& keys, CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  ReplyByField(keys, context, key, args, [&](std::string_view field, UnixMs at) -> int64_t {
    if (at == UnixMs()) return kFieldLasts;
    return keys.SetFieldExpiry(key, field, UnixMs()) == Fault::kNone ? 1 : 0;
  });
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

constexpr NamedHandler kFieldHandlers[] = {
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
    {"hexpire", ExpireFields<ExpiryUnit::kSecondsFromNow>},
    {"httl", ShowFieldDeadlines<ExpiryUnit::kSecondsFromNow>},
    {"hpexpire", ExpireFields<ExpiryUnit::kMsFromNow>},
    {"hpttl", ShowFieldDeadlines<ExpiryUnit::kMsFromNow>},
    {"hexpireat", ExpireFields<ExpiryUnit::kUnixSeconds>},
    {"hexpiretime", ShowFieldDeadlines<ExpiryUnit::kUnixSeconds>},
    {"hpexpireat", ExpireFields<ExpiryUnit::kUnixMs>},
    {"hpexpiretime", ShowFieldDeadlines<ExpiryUnit::kUnixMs>},
    {"hpersist", Hpersist},
};

}  // namespace

std::span<const NamedHandler> FieldHandlers() {
  return kFieldHandlers;
}

}  // namespace torc::cluster

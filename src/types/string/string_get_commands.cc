// GET, STRLEN, GETRANGE, SUBSTR, MGET, LCS: commands that read strings.

#include <algorithm>
#include <string>
#include <vector>

#include "command/context.h"
#include "command/pool/fill_read.h"
#include "command/yield/yielder.h"
#include "resp/errors.h"
#include "types/string/key_walk.h"
#include "types/string/lcs.h"
#include "types/string/string.h"
#include "types/string/string_commands.h"

namespace torc {
namespace {

[[gnu::noinline]] void ReplyMissOfGet(CommandContext& context, const KeyRef& key) {
  FillRead fill(context);
  const Entry* const expired = fill.Miss(key);
  expired == nullptr ? context.reply.Null() : context.reply.Bulk(StringView(*expired).text());
  fill.End();
}

[[gnu::flatten]] void Get(CommandContext& context, ArgCursor args) {
  const StringKey string = ReadString(context, context.Key(args.Key()));
  if (string.wrong_type) return;
  if (string.entry != nullptr) return context.reply.Bulk(StringView(*string.entry).text());
  if (!context.services.keyspace->pools().active()) return context.reply.Null();
  ReplyMissOfGet(context, context.Key(context.argv[1]));
}

constexpr CommandSpec kGet = {.name = "get",
                              .arity = Exactly(2),
                              .group = Group::kString,
                              .since = "1.0.0",
                              .flags = kReadonly | kFast,
                              .keys = {OneKey(1, kKeyReadOnly | kKeyAccess)},
                              .syntax = "key",
                              .complexity = "O(1)",
                              .summary = "Returns the string under a key.",
                              .available = {.tells_siblings = true}};

void Strlen(CommandContext& context, ArgCursor args) {
  const StringKey string = ReadString(context, context.Key(args.Key()));
  if (string.wrong_type) return;
  context.reply.Integer(string.entry == nullptr ? 0
                                                : static_cast<int64_t>(StringBytes(*string.entry)));
}

constexpr CommandSpec kStrlen = {.name = "strlen",
                                 .arity = Exactly(2),
                                 .group = Group::kString,
                                 .since = "2.2.0",
                                 .flags = kReadonly | kFast,
                                 .keys = {OneKey(1, kKeyReadOnly)},
                                 .syntax = "key",
                                 .complexity = "O(1)",
                                 .summary = "Returns how many bytes a string has."};

// The part of `text` from `start` to `end`, both included, negative ones counted from the end.
std::string_view RangeOf(std::string_view text, int64_t start, int64_t end) {
  const auto size = static_cast<int64_t>(text.size());
  if (start < 0 && end < 0 && start > end) return {};
  if (start < 0) start = std::max<int64_t>(start + size, 0);
  if (end < 0) end = std::max<int64_t>(end + size, 0);
  end = std::min(end, size - 1);
  if (start > end || size == 0) return {};
  return text.substr(static_cast<size_t>(start), static_cast<size_t>(end - start + 1));
}

void Getrange(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  const int64_t start = args.Integer();
  const int64_t end = args.Integer();
  if (!args.Done(context.reply)) return;
  const StringKey string = ReadString(context, key);
  if (string.wrong_type) return;
  if (string.entry == nullptr) return context.reply.Bulk("");
  context.reply.Bulk(RangeOf(StringView(*string.entry).text(), start, end));
}

constexpr CommandSpec kGetrange = {.name = "getrange",
                                   .arity = Exactly(4),
                                   .group = Group::kString,
                                   .since = "2.4.0",
                                   .flags = kReadonly,
                                   .keys = {OneKey(1, kKeyReadOnly | kKeyAccess)},
                                   .syntax = "key start end",
                                   .complexity = "O(N) with N the bytes answered",
                                   .summary = "Returns a part of a string."};

constexpr CommandSpec kSubstr = {.name = "substr",
                                 .arity = Exactly(4),
                                 .group = Group::kString,
                                 .since = "1.0.0",
                                 .flags = kReadonly,
                                 .keys = {OneKey(1, kKeyReadOnly | kKeyAccess)},
                                 .syntax = "key start end",
                                 .complexity = "O(N) with N the bytes answered",
                                 .summary = "Returns a part of a string.",
                                 .deprecated_since = "2.0.0",
                                 .replaced_by = "`GETRANGE`"};

// Room for the strings of all these keys at once: a reply that grows from one to the next is copied
// each time.
void MakeReplyRoom(CommandContext& context, Argv keys) {
  constexpr size_t kAroundBytes = 16;  // "$1000000\r\n" and the end
  if (context.reply.is_over_limit()) return;
  size_t bytes = 0;
  for (const std::string_view text : keys) {
    const KeyRef key = context.Key(text);
    const Keyspace::Found found = context.Owner(key).Peek(context.session.db, key);
    bytes += kAroundBytes;
    if (found && found.entry->type() == ValueType::kString) bytes += StringBytes(*found.entry);
  }
  context.reply.Expect(bytes);
}

void Mget(CommandContext& context, ArgCursor args) {
  constexpr size_t kLargeBytes = size_t{64} << 10;
  const Argv keys = args.Rest();
  FillRead fill(context);
  context.reply.Array(keys.size());
  ForEachKey(context, keys, 1, [&](size_t i, const KeyRef& key) {
    const Entry* entry = context.Read(key);
    if (entry == nullptr) entry = fill.Miss(key);
    if (entry == nullptr || entry->type() != ValueType::kString) return context.reply.Null();
    const StringView string(*entry);
    const size_t bytes = string.text().size();
    if (bytes >= kLargeBytes && context.reply.out()->free_bytes() < bytes) [[unlikely]]
      MakeReplyRoom(context, keys.subspan(i));
    context.reply.Bulk(string.text());
  });
  fill.End();
}

constexpr CommandSpec kMget = {.name = "mget",
                               .arity = AtLeast(2),
                               .group = Group::kString,
                               .since = "1.0.0",
                               .flags = kReadonly | kFast,
                               .keys = {KeyRange(1, -1, 1, kKeyReadOnly | kKeyAccess)},
                               .syntax = "key [key ...]",
                               .complexity = "O(N) with N the number of keys",
                               .summary = "Returns the strings under several keys at once.",
                               .tips = "REQUEST_POLICY:MULTI_SHARD",
                               .fanout = Fanout::kGetEach};

struct LcsOptions {
  bool length_only = false;
  bool indexes = false;
  bool match_lengths = false;
  int64_t match_length_min = 0;
};

LcsOptions ParseLcsOptions(ArgCursor& args) {
  LcsOptions options;
  while (!args.AtEnd() && args.ok()) {
    if (args.Take("IDX")) {
      options.indexes = true;
    } else if (args.Take("LEN")) {
      options.length_only = true;
    } else if (args.Take("WITHMATCHLEN")) {
      options.match_lengths = true;
    } else if (args.TakeWith("MINMATCHLEN", 1)) {
      options.match_length_min = std::max<int64_t>(args.Integer(), 0);
    } else {
      args.FailSyntax();
    }
  }
  return options;
}

void ReplyLcsMatches(ReplyWriter& reply, const LcsResult& lcs, const LcsOptions& options) {
  std::vector<LcsMatch> shown;
  for (const LcsMatch& match : lcs.matches) {
    if (match.length >= options.match_length_min) shown.push_back(match);
  }
  reply.Map(2);
  reply.Bulk("matches");
  reply.Array(shown.size());
  for (const LcsMatch& match : shown) {
    reply.Array(options.match_lengths ? 3 : 2);
    reply.Array(2);
    reply.Integer(match.a_start);
    reply.Integer(match.a_start + match.length - 1);
    reply.Array(2);
    reply.Integer(match.b_start);
    reply.Integer(match.b_start + match.length - 1);
    if (options.match_lengths) reply.Integer(match.length);
  }
  reply.Bulk("len");
  reply.Integer(static_cast<int64_t>(lcs.text.size()));
}

void Lcs(CommandContext& context, ArgCursor args) {
  const KeyRef key_a = context.Key(args.Key());
  const KeyRef key_b = context.Key(args.Key());
  const Entry* a = context.Read(key_a);
  const Entry* b = context.Read(key_b);
  const auto other_type = [](const Entry* e) {
    return e != nullptr && e->type() != ValueType::kString;
  };
  if (other_type(a) || other_type(b)) {
    return context.reply.Error("ERR The specified keys must contain string values");
  }
  const LcsOptions options = ParseLcsOptions(args);
  if (!args.Done(context.reply)) return;
  if (options.length_only && options.indexes) {
    return context.reply.Error("ERR If you want both the length and indexes, please just use IDX.");
  }
  const std::string text_a(a == nullptr ? "" : StringView(*a).text());
  const std::string text_b(b == nullptr ? "" : StringView(*b).text());
  if (!LcsFits(text_a.size(), text_b.size())) {
    return context.reply.Error(
        "ERR Insufficient memory, transient memory for LCS exceeds "
        "proto-max-bulk-len");
  }
  Yielder yielder(context);
  const LcsResult lcs = LongestCommonSubsequence(text_a, text_b, yielder);
  if (options.indexes) {
    ReplyLcsMatches(context.reply, lcs, options);
  } else if (options.length_only) {
    context.reply.Integer(static_cast<int64_t>(lcs.text.size()));
  } else {
    context.reply.Bulk(lcs.text);
  }
}

constexpr CommandSpec kLcs = {
    .name = "lcs",
    .arity = AtLeast(3),
    .group = Group::kString,
    .since = "7.0.0",
    .flags = kReadonly | kMayYield,
    .keys = {KeyRange(1, 1, 1, kKeyReadOnly | kKeyAccess)},
    .syntax = "key1 key2 [LEN] [IDX] [MINMATCHLEN min-match-len] [WITHMATCHLEN]",
    .complexity = "O(N*M) with N and M the lengths of the strings",
    .summary = "Finds the longest common subsequence of two strings."};

}  // namespace

void RegisterStringGetCommands(CommandRegistry& registry) {
  registry.Add(kGet, Get);
  registry.Add(kStrlen, Strlen);
  registry.Add(kGetrange, Getrange);
  registry.Add(kSubstr, Getrange);
  registry.Add(kMget, Mget);
  registry.Add(kLcs, Lcs);
}

}  // namespace torc

// FT.SUGADD, FT.SUGDEL, FT.SUGGET and FT.SUGLEN. The writes are replayed as they were sent.

#include "types/suggestions/suggestions_commands.h"

#include <optional>
#include <vector>

#include "command/value_type.h"
#include "command/yield/yielder.h"
#include "store/private_value.h"
#include "types/suggestions/suggestions_type.h"

namespace torc {
namespace {

constexpr std::string_view kBadSuggestionScore = "ERR invalid score";

constexpr CommandSpec SuggestionSpec(int key_use, CommandSpec spec) {
  spec.group = Group::kSuggestion;
  spec.since = "8.0.0";
  spec.acl = kAclSearch;
  spec.keys[0] = OneKey(1, key_use);
  return spec;
}

void Sugadd(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  const std::string_view text = args.Next();
  if (text.empty() || text.size() > kSuggestionBytesMax)
    args.Fail("ERR a suggestion must have 1 to 1024 bytes");
  double score = args.Double(kBadSuggestionScore);
  bool increments = false;
  std::optional<std::string_view> payload;
  while (!args.AtEnd() && args.ok()) {
    if (args.Take("INCR")) {
      increments = true;
    } else if (args.TakeWith("PAYLOAD", 1)) {
      payload = args.Next();
    } else {
      args.FailSyntax();
    }
  }
  if (!args.Done(context.reply)) return;
  Entry* entry = context.Write(key).entry;
  if (RefuseOtherType(context, entry, ValueType::kSuggestions)) return;
  if (const Suggestion* const old = entry == nullptr ? nullptr : SuggestionsOf(*entry).Find(text)) {
    if (increments) score += old->score();
    if (!payload) payload = old->payload();
  }
  if (!IsSuggestionScore(score)) return context.reply.Error(kBadSuggestionScore);
  if (entry == nullptr) {
    entry = PrivateValue(&context.Owner(key), ValueType::kSuggestions, 0, new Suggestions)
                .PutAt(context.session.db, key, {});
  }
  SuggestionsOf(*entry).Set(text, score, payload.value_or(""));
  context.Changed(EventClass::kModule, "ft.sugadd", key.text);
  context.reply.Integer(static_cast<int64_t>(SuggestionsOf(*entry).count()));
}

constexpr CommandSpec kSugadd =
    SuggestionSpec(kKeyReadWrite | kKeyUpdate,
                   {.name = "ft.sugadd",
                    .arity = AtLeast(4),
                    .flags = kWrite | kDenyOom,
                    .syntax = "key string score [INCR] [PAYLOAD payload]",
                    .complexity = "O(log N)",
                    .summary = "Adds a suggestion to a dictionary, or changes its score."});

void Sugdel(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  const Keyspace::Found found = context.Write(key);
  if (RefuseOtherType(context, found.entry, ValueType::kSuggestions)) return;
  if (!found || !SuggestionsOf(*found.entry).Remove(args.Next())) return context.reply.Integer(0);
  context.Changed(EventClass::kModule, "ft.sugdel", key.text);
  if (SuggestionsOf(*found.entry).count() == 0) {
    context.Owner(key).Remove(context.session.db, key, found);
    context.Notify(context.session.db, EventClass::kGeneric, "del", key.text);
  }
  context.reply.Integer(1);
}

constexpr CommandSpec kSugdel = SuggestionSpec(
    kKeyReadWrite | kKeyDelete, {.name = "ft.sugdel",
                                 .arity = Exactly(3),
                                 .flags = kWrite,
                                 .syntax = "key string",
                                 .complexity = "O(log N)",
                                 .summary = "Removes a suggestion from a dictionary."});

void Sugget(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  CompletionQuery query{.prefix = args.Next()};
  if (query.prefix.size() > kSuggestionBytesMax)
    args.Fail("ERR a prefix must have at most 1024 bytes");
  bool with_scores = false;
  bool with_payloads = false;
  while (!args.AtEnd() && args.ok()) {
    if (args.Take("FUZZY")) {
      query.is_fuzzy = true;
    } else if (args.Take("WITHSCORES")) {
      with_scores = true;
    } else if (args.Take("WITHPAYLOADS")) {
      with_payloads = true;
    } else if (args.TakeWith("MAX", 1)) {
      query.count_max =
          static_cast<uint64_t>(args.IntegerIn(0, INT64_MAX, "ERR invalid value for MAX"));
    } else {
      args.FailSyntax();
    }
  }
  if (!args.Done(context.reply)) return;
  const Entry* const entry = context.Read(key);
  if (RefuseOtherType(context, entry, ValueType::kSuggestions)) return;
  ReplyWriter& reply = context.reply;
  if (entry == nullptr) return reply.Array(0);
  Yielder yielder(context);
  const std::vector<Completion> best = SuggestionsOf(*entry).Complete(query, yielder);
  reply.Array(best.size() * (size_t{1} + with_scores + with_payloads));
  for (const auto& [suggestion, rank] : best) {
    const std::string_view payload = suggestion->payload();
    reply.Bulk(suggestion->text());
    if (with_scores) reply.Double(rank);
    if (with_payloads) payload.empty() ? reply.Null() : reply.Bulk(payload);
    yielder.Step(20 + payload.size() / 64);
  }
}

constexpr CommandSpec kSugget =
    SuggestionSpec(kKeyReadOnly | kKeyAccess,
                   {.name = "ft.sugget",
                    .arity = AtLeast(3),
                    .flags = kReadonly | kMayYield,
                    .syntax = "key prefix [FUZZY] [WITHSCORES] [WITHPAYLOADS] [MAX max]",
                    .complexity = "O(log N + M) with M the suggestions that match",
                    .summary = "Returns the best suggestions that begin with a prefix."});

void Suglen(CommandContext& context, ArgCursor args) {
  const Entry* const entry = context.Read(context.Key(args.Key()));
  if (RefuseOtherType(context, entry, ValueType::kSuggestions)) return;
  context.reply.Integer(entry == nullptr ? 0 : static_cast<int64_t>(SuggestionsOf(*entry).count()));
}

constexpr CommandSpec kSuglen =
    SuggestionSpec(kKeyReadOnly, {.name = "ft.suglen",
                                  .arity = Exactly(2),
                                  .flags = kReadonly,
                                  .syntax = "key",
                                  .complexity = "O(1)",
                                  .summary = "Returns the number of suggestions in a dictionary."});

}  // namespace

void RegisterSuggestionCommands(CommandRegistry& registry) {
  registry.Add(kSugadd, Sugadd);
  registry.Add(kSugdel, Sugdel);
  registry.Add(kSugget, Sugget);
  registry.Add(kSuglen, Suglen);
}

}  // namespace torc

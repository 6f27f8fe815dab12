// Commands that read JSON documents. A JSONPath gets a result for each match, a legacy path that of
// its first match. A reply that may be long is put together aside, because the command may yield,
// or fail at the limit of a reply.

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>

#include <algorithm>
#include <cstring>
#include <vector>

#include "command/value_type.h"
#include "command/yield/yielder.h"
#include "types/json/json_access.h"
#include "types/json/json_commands.h"
#include "types/json/json_parser.h"

namespace torc {
namespace {

// Writes the text straight into the reply, then moves it if its length has several digits.
void ReplyPackedText(ReplyWriter& reply, JsonView value, bool is_in_array) {
  constexpr size_t kHeadBytes = 4;  // "$7\r\n"
  Buffer& out = *reply.out();
  const size_t mark = out.size();
  std::memcpy(out.Reserve(kHeadBytes + 1), "$0\r\n[", kHeadBytes + 1);
  out.Commit(kHeadBytes + (is_in_array ? 1 : 0));
  AppendJsonText(value, &out);
  char* end = out.Reserve(kDecimalBytesMax);
  if (is_in_array) *end++ = ']';
  char* const head = out.data() + mark;
  const auto text_bytes = static_cast<size_t>(end - head) - kHeadBytes;
  size_t shift = 0;
  for (size_t rest = text_bytes; rest >= 10; rest /= 10) ++shift;
  if (shift > 0) std::memmove(head + kHeadBytes + shift, head + kHeadBytes, text_bytes);
  char* digit = head + 1 + shift;
  WriteLineEnd(digit + 1);
  for (size_t rest = text_bytes; digit > head; rest /= 10)
    *digit-- = static_cast<char>('0' + rest % 10);
  WriteLineEnd(end + shift);
  out.Commit((is_in_array ? 3 : 2) + shift);
}

// Returns false, having replied nothing, unless the path is plain and its value packed.
bool TryQuickGet(ReplyWriter& reply, JsonView value, std::string_view path_text) {
  JsonPlainPath path;
  if (!path.Read(path_text)) return false;
  for (const JsonStep& step : path.steps()) {
    const std::optional<JsonMember> child = step.From(value);
    if (!child) return false;
    value = child->value;
  }
  if (value.is_node()) return false;
  ReplyPackedText(reply, value, !path.is_legacy());
  return true;
}

// Prints all matches in an array, or only the first. Returns an error, or else an empty text.
std::string PrintMatches(const CommandContext& context, const JsonPathArgument& path, JsonView root,
                         bool is_in_array, JsonPrinter& printer, Pace& pace) {
  JsonMatches matches;
  if (!path.Select(context, root, pace, &matches)) return std::string(kJsonTooMuchWork);
  if (is_in_array) {
    printer.Open('[');
    for (size_t i = 0; i < matches.values.size() && !printer.is_too_long(); ++i) {
      printer.Element();
      printer.Value(matches.values[i]);
    }
    printer.Close(']');
  } else {
    if (matches.values.empty()) return path.MissingError();
    printer.Value(matches.values[0]);
  }
  return std::string(printer.is_too_long() ? kJsonReplyTooLong : "");
}

// Returns the paths, each once, and whether there were several.
std::vector<std::string_view> TakeGetArguments(ArgCursor& args, JsonStyle* style,
                                               bool* has_several) {
  std::vector<std::string_view> paths;
  absl::flat_hash_set<std::string_view> seen;
  while (!args.AtEnd()) {
    if (args.Take("INDENT")) {
      style->indent = args.Next();
    } else if (args.Take("NEWLINE")) {
      style->newline = args.Next();
    } else if (args.Take("SPACE")) {
      style->space = args.Next();
    } else if (!args.Take("NOESCAPE")) {  // nothing is escaped without need in any case
      *has_several = !paths.empty();
      if (const std::string_view path = args.Next(); seen.insert(path).second)
        paths.push_back(path);
    }
  }
  if (paths.empty()) paths.emplace_back(".");
  return paths;
}

[[gnu::noinline]] void GetInFull(CommandContext& context, ArgCursor& args, const Entry* entry) {
  JsonStyle style;
  bool has_several = false;
  const std::vector<std::string_view> texts = TakeGetArguments(args, &style, &has_several);
  if (!args.Done(context.reply)) return;
  if (entry == nullptr) return context.reply.Null();
  const bool is_in_array = !std::ranges::all_of(texts, IsLegacyJsonPath);
  Yielder yielder(context);
  Buffer out;
  JsonPrinter printer(&out, style, JsonReplyBytesMax(context), &yielder);
  if (has_several) printer.Open('{');
  for (const std::string_view text : texts) {
    const JsonPathArgument path(text);
    if (path.RefuseInvalid(context.reply)) return;
    yielder.Step(10 + text.size());
    if (has_several) printer.Member(text);
    const std::string error =
        PrintMatches(context, path, JsonOf(*entry), is_in_array, printer, yielder);
    if (!error.empty()) return context.reply.Error(error);
  }
  if (has_several) printer.Close('}');
  context.reply.Bulk(out.view());
}

void JsonGet(CommandContext& context, ArgCursor args) {
  const Entry* entry = context.Read(context.Key(args.Key()));
  if (RefuseOtherType(context, entry, ValueType::kJson)) return;
  const PlainEntry plain = entry == nullptr ? PlainEntry() : PlainJson(*entry);
  entry = plain.get();
  if (entry != nullptr && args.remaining() <= 1) {
    // A path without a sign at its start could be the name of an option.
    const std::string_view path = args.AtEnd() ? "." : args.Peek();
    const bool has_sign = path.starts_with('$') || path.starts_with('.');
    if (has_sign && TryQuickGet(context.reply, JsonOf(*entry), path)) return;
  }
  GetInFull(context, args, entry);
}

constexpr CommandSpec kJsonGet = JsonSpec(
    JsonAccess::kRead,
    {.name = "json.get",
     .arity = AtLeast(2),
     .syntax = "key [INDENT indent] [NEWLINE newline] [SPACE space] [NOESCAPE] [path [path ...]]",
     .summary = "Returns the values at one or more paths as JSON text."});

void JsonMget(CommandContext& context, ArgCursor args) {
  const Argv keys = args.Several(args.remaining() - 1);
  const JsonPathArgument path(args.Next());
  if (path.RefuseInvalid(context.reply)) return;
  Yielder yielder(context);
  Buffer out;
  Buffer text;
  ReplyWriter aside(&out, context.reply.protocol());
  aside.Array(keys.size());
  for (const std::string_view key : keys) {
    yielder.Step(10);
    const Entry* const entry = context.Read(context.Key(key));
    text.Clear();
    JsonPrinter printer(&text, {}, JsonReplyBytesMax(context), &yielder);
    const bool is_json = entry != nullptr && entry->type() == ValueType::kJson;
    const std::string error = is_json ? PrintMatches(context, path, JsonOf(*PlainJson(*entry)),
                                                     !path.is_legacy(), printer, yielder)
                                      : "";
    if (error == kJsonTooMuchWork) return context.reply.Error(error);
    if (out.size() + text.size() > JsonReplyBytesMax(context))
      return context.reply.Error(kJsonReplyTooLong);
    is_json&& error.empty() ? aside.Bulk(text.view()) : aside.Null();
  }
  context.reply.Raw(out.view());
}

constexpr CommandSpec kJsonMget =
    JsonSpec(JsonAccess::kRead, {.name = "json.mget",
                                 .arity = AtLeast(3),
                                 .keys = {KeyRange(1, -2, 1, kKeyReadOnly | kKeyAccess)},
                                 .syntax = "key [key ...] path",
                                 .summary = "Returns the values at a path in several documents.",
                                 .fanout = Fanout::kGetEach});

// What a command replies where there is no value.
enum class IfMissing : uint8_t { kError, kNull, kNullIfLegacy, kZeroOrEmpty };
struct ReadRule {
  std::optional<JsonKind> kind = {};  // that the command needs
  IfMissing key = IfMissing::kNullIfLegacy;
  IfMissing legacy_match = IfMissing::kError;
  bool is_wrapped = false;  // in an array of one
};

// A command that replies something of each match.
class MatchReader {
 public:
  explicit MatchReader(CommandContext& context)
      : context_(&context), yielder_(context), aside_(&out_, context.reply.protocol()) {}

  ReplyWriter& reply() { return aside_; }
  Pace& pace() { return yielder_; }
  // Counts one more part of the reply; returns false once that is too long.
  bool GoesOn() {
    yielder_.Step(3);
    return out_.size() <= JsonReplyBytesMax(*context_);
  }

  // describe(JsonView) writes one reply.
  template <class Describe>
  void Run(std::string_view key, std::string_view path_text, ReadRule rule, Describe&& describe) {
    ReplyWriter& reply = context_->reply;
    const JsonPathArgument path(path_text);
    if (path.RefuseInvalid(reply)) return;
    const Entry* const entry = context_->Read(context_->Key(key));
    if (RefuseOtherType(*context_, entry, ValueType::kJson)) return;
    const PlainEntry plain = entry == nullptr ? PlainEntry() : PlainJson(*entry);
    JsonMatches matches;
    if (entry != nullptr && !path.Select(*context_, JsonOf(*plain), yielder_, &matches))
      return reply.Error(kJsonTooMuchWork);
    const auto fits = [&](JsonView value) { return !rule.kind || value.kind() == *rule.kind; };
    if (rule.is_wrapped) aside_.Array(1);
    if (entry == nullptr) {
      if (!ReplyMissing(rule.key, path)) return reply.Error(kJsonNoKey);
    } else if (!path.is_legacy()) {
      aside_.Array(matches.values.size());
      for (size_t i = 0; i < matches.values.size() && GoesOn(); ++i)
        fits(matches.values[i]) ? describe(matches.values[i]) : aside_.Null();
    } else if (matches.values.empty()) {
      if (!ReplyMissing(rule.legacy_match, path)) return reply.Error(path.MissingError());
    } else if (const JsonView first = matches.values[0]; fits(first)) {
      describe(first);
    } else {
      return reply.Error(WrongJsonKindError(*rule.kind, first.kind()));
    }
    GoesOn() ? reply.Raw(out_.view()) : reply.Error(kJsonReplyTooLong);
  }

 private:
  // Returns false if it is an error.
  bool ReplyMissing(IfMissing missing, const JsonPathArgument& path) {
    if (missing == IfMissing::kZeroOrEmpty) {
      path.is_legacy() ? aside_.Integer(0) : aside_.Array(0);
      return true;
    }
    aside_.Null();
    return missing == IfMissing::kNull || (missing == IfMissing::kNullIfLegacy && path.is_legacy());
  }

  CommandContext* context_;
  Yielder yielder_;
  Buffer out_;
  ReplyWriter aside_;
};

// For commands of the form `key [path]`.
void DescribeMatches(CommandContext& context, ArgCursor& args, const ReadRule& rule,
                     void (*describe)(MatchReader& reader, JsonView value)) {
  const std::string_view key = args.Key();
  const std::string_view path = TakeJsonPathOrRoot(args);
  if (!args.Done(context.reply)) return;
  MatchReader reader(context);
  reader.Run(key, path, rule, [&](JsonView value) { describe(reader, value); });
}

constexpr CommandSpec JsonDescribingSpec(std::string_view name, std::string_view summary) {
  return JsonSpec(JsonAccess::kRead,
                  {.name = name, .arity = AtLeast(2), .syntax = "key [path]", .summary = summary});
}

void JsonType(CommandContext& context, ArgCursor args) {
  const ReadRule rule = {.key = IfMissing::kNull,
                         .legacy_match = IfMissing::kNull,
                         .is_wrapped = context.reply.protocol() == 3};
  DescribeMatches(context, args, rule, [](MatchReader& reader, JsonView value) {
    reader.reply().Bulk(JsonKindName(value.kind()));
  });
}

void JsonStrlen(CommandContext& context, ArgCursor args) {
  DescribeMatches(context, args, {.kind = JsonKind::kString},
                  [](MatchReader& reader, JsonView value) {
                    reader.reply().Integer(std::ssize(value.string()));
                  });
}

template <JsonKind kKind>
void JsonLength(CommandContext& context, ArgCursor args) {
  DescribeMatches(
      context, args, {.kind = kKind, .legacy_match = IfMissing::kNull},
      [](MatchReader& reader, JsonView value) { reader.reply().Integer(value.size()); });
}

void JsonObjkeys(CommandContext& context, ArgCursor args) {
  const ReadRule rule = {.kind = JsonKind::kObject, .legacy_match = IfMissing::kNull};
  DescribeMatches(context, args, rule, [](MatchReader& reader, JsonView value) {
    reader.reply().Array(value.size());
    for (JsonCursor at(value); !at.done() && reader.GoesOn(); at.Next())
      reader.reply().Bulk(at.name());
  });
}

void DescribeAsResp(MatchReader& reader, JsonView value) {
  ReplyWriter& reply = reader.reply();
  switch (value.kind()) {
    case JsonKind::kNull:
      return reply.Null();
    case JsonKind::kBoolean:
      return reply.SimpleString(value.boolean() ? "true" : "false");
    case JsonKind::kInteger:
      return reply.Integer(value.integer());
    case JsonKind::kNumber:
      return reply.Double(value.number());
    case JsonKind::kString:
      return reply.Bulk(value.string());
    default:
      JsonCursor at(value);
      reply.Array(1 + size_t{value.size()} * (at.is_object() ? 2 : 1));
      reply.SimpleString(at.is_object() ? "{" : "[");
      for (; !at.done() && reader.GoesOn(); at.Next()) {
        if (at.is_object()) reply.Bulk(at.name());
        DescribeAsResp(reader, at.value());
      }
  }
}

void JsonResp(CommandContext& context, ArgCursor args) {
  DescribeMatches(context, args, {.key = IfMissing::kNull}, DescribeAsResp);
}

void JsonDebugMemory(CommandContext& context, ArgCursor args) {
  DescribeMatches(context, args, {.key = IfMissing::kZeroOrEmpty},
                  [](MatchReader& reader, JsonView value) {
                    const uint64_t bytes =
                        value.is_node() ? value.node()->allocated_bytes : value.item().size();
                    reader.reply().Integer(static_cast<int64_t>(bytes));
                  });
}

constexpr CommandSpec kJsonTypeCommand =
    JsonDescribingSpec("json.type", "Returns the types of the values at a path.");
constexpr CommandSpec kJsonStrlen =
    JsonDescribingSpec("json.strlen", "Returns the lengths of the strings at a path, in bytes.");
constexpr CommandSpec kJsonArrlen =
    JsonDescribingSpec("json.arrlen", "Returns the lengths of the arrays at a path.");
constexpr CommandSpec kJsonObjlen =
    JsonDescribingSpec("json.objlen", "Returns how many members the objects at a path have.");
constexpr CommandSpec kJsonObjkeys = JsonDescribingSpec(
    "json.objkeys", "Returns the names of the members of the objects at a path.");
constexpr CommandSpec kJsonResp =
    JsonDescribingSpec("json.resp", "Returns the values at a path as nested replies.");
constexpr CommandSpec kJsonDebug = {.name = "json.debug",
                                    .arity = AtLeast(2),
                                    .group = Group::kJson,
                                    .since = "8.0.0",
                                    .help_since = "8.0.0",
                                    .complexity = "Depends on the subcommand.",
                                    .summary = "Inspects JSON documents."};
constexpr CommandSpec kJsonDebugMemory =
    JsonSpec(JsonAccess::kRead, {.name = "memory",
                                 .parent = "json.debug",
                                 .arity = AtLeast(3),
                                 .keys = {OneKey(2, kKeyReadOnly | kKeyAccess)},
                                 .syntax = "key [path]",
                                 .summary = "Returns the bytes that the values at a path take."});

// A stop of 0 is the end. 1 and 1.0 differ here.
int64_t IndexOfElement(JsonView array, JsonView sought, int64_t start, int64_t stop, Pace& pace) {
  const int64_t size = array.size();
  if (size == 0) return -1;
  const int64_t begin = std::clamp<int64_t>(start < 0 ? start + size : start, 0, size - 1);
  const int64_t end = stop <= 0 ? stop + size : std::min(stop, size);
  for (JsonCursor at(array, static_cast<uint32_t>(begin)); at.position() < end; at.Next()) {
    pace.Step(1 + std::min(at.value().packed_bytes(), sought.packed_bytes()) / 16);
    if (JsonEquals(at.value(), sought, JsonNumbers::kByKindAndValue)) return at.position();
  }
  return -1;
}

void JsonArrindex(CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  const std::string_view path = args.Next();
  const std::string_view text = args.Next();
  const int64_t start = args.AtEnd() ? 0 : args.Integer();
  const int64_t stop = args.AtEnd() ? 0 : args.Integer();
  if (!args.Done(context.reply)) return;
  MatchReader reader(context);
  const ParsedJson sought = ParseJson(text, reader.pace());
  if (!sought.value) return context.reply.Error(sought.error);
  // A path may match one array many times; it is searched once.
  absl::flat_hash_map<const char*, int64_t> known;
  reader.Run(key, path, {.kind = JsonKind::kArray, .key = IfMissing::kError}, [&](JsonView array) {
    const auto [place, is_new] = known.try_emplace(array.item().data());
    if (is_new)
      place->second = IndexOfElement(array, sought.value.view(), start, stop, reader.pace());
    reader.reply().Integer(place->second);
  });
}

constexpr CommandSpec kJsonArrindex = JsonSpec(
    JsonAccess::kRead, {.name = "json.arrindex",
                        .arity = AtLeast(4),
                        .syntax = "key path value [start [stop]]",
                        .summary = "Returns where a value first occurs in the arrays at a path."});

}  // namespace

void RegisterJsonReadCommands(CommandRegistry& registry) {
  registry.Add(kJsonGet, JsonGet);
  registry.Add(kJsonMget, JsonMget);
  registry.Add(kJsonTypeCommand, JsonType);
  registry.Add(kJsonStrlen, JsonStrlen);
  registry.Add(kJsonArrlen, JsonLength<JsonKind::kArray>);
  registry.Add(kJsonObjlen, JsonLength<JsonKind::kObject>);
  registry.Add(kJsonObjkeys, JsonObjkeys);
  registry.Add(kJsonResp, JsonResp);
  registry.Add(kJsonArrindex, JsonArrindex);
  registry.Add(kJsonDebug, nullptr);
  registry.Add(kJsonDebugMemory, JsonDebugMemory);
}

}  // namespace torc

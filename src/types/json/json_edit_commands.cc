// Commands that change the numbers, booleans, strings or arrays at a path. Each is replayed as it
// was sent.
//
// A JSONPath gets a result for each match, null for one of another kind. A legacy path changes the
// same values and gets the last result, or an error if there is none. A value that a path matches
// twice is changed once, and its second result is null.

#include <algorithm>
#include <vector>

#include "command/yield/yielder.h"
#include "types/json/json_builder.h"
#include "types/json/json_commands.h"
#include "types/json/json_edit.h"
#include "types/json/json_parser.h"

namespace torc {
namespace {

// A command's changes to the values of one kind at a path; JsonKind::kNumber includes integers.
class MatchEdit {
 public:
  MatchEdit(CommandContext& context, std::string_view path, JsonKind kind)
      : context_(&context), path_(path), kind_(kind), yielder_(context) {}

  bool is_legacy() const { return path_.is_legacy(); }
  Pace& pace() { return yielder_; }

  // change(JsonEdit&, JsonLocation, JsonView) changes one value and returns its result. Returns
  // false if an error has been replied.
  template <class Change>
  bool Run(Change&& change) {
    if (path_.RefuseForWriting(context_->reply)) return false;
    JsonEdit edit(*context_, context_->argv[1], yielder_);
    JsonMatches matches;
    const std::vector<size_t> order = edit.Select(path_, JsonEdit::Nested::kKeep, &matches);
    results_.resize(matches.values.size());
    for (size_t i = 0; i < order.size() && edit.ok(); ++i) {
      yielder_.Step(1);
      const JsonView old = matches.values[order[i]];
      if (kind_ == JsonKind::kNumber ? !old.is_number() : old.kind() != kind_) continue;
      // An earlier change may have been within an array.
      const JsonView value = old.is_container() ? edit.ValueOf(matches, order[i]) : old;
      results_[order[i]] = change(edit, matches.location(order[i]), value);
    }
    if (is_legacy()) {
      std::erase_if(results_, [](const JsonValue& result) { return !result; });
      if (results_.empty() && edit.ok()) {
        edit.Fail(order.empty() ? path_.MissingError()
                                : WrongJsonKindError(kind_, matches.values[0].kind()));
      }
      if (edit.ok()) results_.erase(results_.begin(), results_.end() - 1);
    }
    if (edit.Refuse()) return false;
    edit.Commit();
    return true;
  }

  void Reply() const {
    if (!is_legacy()) return ReplyArray();
    ReplyResult(results_[0]);
  }
  void ReplyArray() const {
    context_->reply.Array(results_.size());
    for (const JsonValue& result : results_) ReplyResult(result);
  }
  // The results as one JSON text.
  void ReplyText() const {
    Buffer text;
    if (!is_legacy()) text.Append("[");
    for (const JsonValue& result : results_) {
      if (&result != results_.data()) text.Append(",");
      AppendJsonText(result ? result.view() : JsonView(), &text);
    }
    if (!is_legacy()) text.Append("]");
    context_->reply.Bulk(text.view());
  }

 private:
  void ReplyResult(const JsonValue& result) const {
    ReplyWriter& reply = context_->reply;
    const JsonView value = result ? result.view() : JsonView();
    if (value.kind() == JsonKind::kInteger) return reply.Integer(value.integer());
    if (value.kind() == JsonKind::kNumber) return reply.Double(value.number());
    if (value.kind() == JsonKind::kBoolean) return reply.Integer(value.boolean() ? 1 : 0);
    value.kind() == JsonKind::kString ? reply.Bulk(value.string()) : reply.Null();
  }

  CommandContext* context_;
  JsonPathArgument path_;
  JsonKind kind_;
  Yielder yielder_;
  std::vector<JsonValue> results_;  // empty ones for matches that were passed over
};

// Holds nothing if an error has been replied.
JsonValue ParseOperand(CommandContext& context, std::string_view text, JsonKind kind, Pace& pace) {
  ParsedJson parsed = ParseJson(text, pace);
  if (parsed.value) {
    const JsonView value = parsed.value.view();
    if (kind == JsonKind::kNumber ? value.is_number() : value.kind() == kind) return parsed.value;
    parsed.error = std::string("ERR expected a JSON ").append(JsonKindName(kind));
  }
  context.reply.Error(parsed.error);
  return {};
}

template <JsonOp kOp>
void JsonCalculate(CommandContext& context, ArgCursor args) {
  args.Key();
  MatchEdit numbers(context, args.Next(), JsonKind::kNumber);
  const JsonValue operand = ParseOperand(context, args.Next(), JsonKind::kNumber, numbers.pace());
  const auto calculate = [&](JsonEdit& edit, JsonLocation location, JsonView old) {
    JsonValue result = JsonArithmetic(kOp, old, operand.view());
    result ? edit.Replace(location, old, result.view()) : edit.Fail("ERR numeric overflow");
    return result;
  };
  if (!operand || !numbers.Run(calculate)) return;
  context.reply.protocol() == 2 ? numbers.ReplyText() : numbers.ReplyArray();
}

constexpr CommandSpec kJsonNumincrby =
    JsonSpec(JsonAccess::kAdd, {.name = "json.numincrby",
                                .arity = Exactly(4),
                                .syntax = "key path value",
                                .summary = "Adds to the numbers at a path."});
constexpr CommandSpec kJsonNummultby =
    JsonSpec(JsonAccess::kAdd, {.name = "json.nummultby",
                                .arity = Exactly(4),
                                .syntax = "key path value",
                                .summary = "Multiplies the numbers at a path."});

void JsonToggle(CommandContext& context, ArgCursor args) {
  args.Key();
  MatchEdit booleans(context, TakeJsonPathOrRoot(args), JsonKind::kBoolean);
  const auto toggle = [](JsonEdit& edit, JsonLocation location, JsonView old) {
    JsonValue result = JsonValue::Boolean(!old.boolean());
    edit.Replace(location, old, result.view());
    return result;
  };
  if (!args.Done(context.reply) || !booleans.Run(toggle)) return;
  booleans.is_legacy() ? booleans.ReplyText() : booleans.ReplyArray();
}

constexpr CommandSpec kJsonToggle =
    JsonSpec(JsonAccess::kRemove, {.name = "json.toggle",
                                   .arity = AtLeast(2),
                                   .syntax = "key [path]",
                                   .summary = "Negates the booleans at a path."});

void JsonStrappend(CommandContext& context, ArgCursor args) {
  args.Key();
  MatchEdit strings(context, args.remaining() > 1 ? args.Next() : ".", JsonKind::kString);
  const std::string_view text = args.Next();
  if (!args.Done(context.reply)) return;
  const JsonValue more = ParseOperand(context, text, JsonKind::kString, strings.pace());
  const auto append = [&](JsonEdit& edit, JsonLocation location, JsonView old) {
    const int64_t size_bytes = std::ssize(old.string()) + std::ssize(more.view().string());
    edit.AppendText(location, more.view().string());
    return JsonValue::Integer(size_bytes);
  };
  if (more && strings.Run(append)) strings.Reply();
}

constexpr CommandSpec kJsonStrappend =
    JsonSpec(JsonAccess::kAdd, {.name = "json.strappend",
                                .arity = AtLeast(3),
                                .syntax = "key [path] value",
                                .summary = "Appends to the strings at a path."});

// Without an index, at the end.
void InsertIntoArrays(CommandContext& context, std::optional<int64_t> index, Argv texts) {
  MatchEdit arrays(context, context.argv[2], JsonKind::kArray);
  JsonBuilder elements;
  size_t depth = 0;
  uint64_t packed_bytes = 0;
  for (const std::string_view text : texts) {
    const ParsedJson parsed = ParseJson(text, arrays.pace());
    if (!parsed.value) return context.reply.Error(parsed.error);
    elements.Value(parsed.value.view());
    depth = std::max(depth, parsed.depth);
    packed_bytes += parsed.value.view().packed_bytes();
  }
  const auto count = static_cast<uint32_t>(texts.size());
  const auto insert = [&](JsonEdit& edit, JsonLocation location, JsonView array) {
    const int64_t size = array.size();
    const int64_t position = !index ? size : *index < 0 ? *index + size : *index;
    if (position < 0 || position > size) edit.Fail("ERR index out of bounds");
    edit.CheckDepth(location.size() + 1, depth);
    edit.InsertElements(location, static_cast<uint32_t>(position), elements.items(count),
                        packed_bytes);
    return JsonValue::Integer(size + count);
  };
  if (arrays.Run(insert)) arrays.Reply();
}

void JsonArrappend(CommandContext& context, ArgCursor /*args*/) {
  InsertIntoArrays(context, std::nullopt, context.argv.subspan(3));
}

constexpr CommandSpec kJsonArrappend =
    JsonSpec(JsonAccess::kAdd, {.name = "json.arrappend",
                                .arity = AtLeast(4),
                                .syntax = "key path value [value ...]",
                                .summary = "Appends values to the arrays at a path."});

void JsonArrinsert(CommandContext& context, ArgCursor args) {
  args.Several(2);
  const int64_t index = args.Integer();
  const Argv texts = args.Rest();
  if (args.Done(context.reply)) InsertIntoArrays(context, index, texts);
}

constexpr CommandSpec kJsonArrinsert =
    JsonSpec(JsonAccess::kAdd, {.name = "json.arrinsert",
                                .arity = AtLeast(5),
                                .syntax = "key path index value [value ...]",
                                .summary = "Inserts values into the arrays at a path."});

void JsonArrpop(CommandContext& context, ArgCursor args) {
  args.Key();
  MatchEdit arrays(context, TakeJsonPathOrRoot(args), JsonKind::kArray);
  const int64_t index = args.AtEnd() ? -1 : args.Integer();
  size_t bytes_left = std::min<size_t>(JsonReplyBytesMax(context), INT32_MAX);
  const auto pop = [&](JsonEdit& edit, JsonLocation location, JsonView array) {
    const int64_t size = array.size();
    if (size == 0) return JsonValue::CopyOf(JsonView());
    const auto position =
        static_cast<uint32_t>(std::clamp<int64_t>(index < 0 ? index + size : index, 0, size - 1));
    Buffer text;
    JsonPrinter printer(&text, {}, bytes_left, &edit.pace());
    // Nobody reads the reply to a command that is replayed.
    if (!context.session.internal) printer.Value(array.At(position));
    if (printer.is_too_long()) edit.Fail(kJsonReplyTooLong);
    if (!edit.ok()) return JsonValue();
    bytes_left -= text.size();
    edit.Erase(location, position, 1);
    return JsonValue::String(text.view());
  };
  if (args.Done(context.reply) && arrays.Run(pop)) arrays.Reply();
}

constexpr CommandSpec kJsonArrpop = JsonSpec(
    JsonAccess::kRemove, {.name = "json.arrpop",
                          .arity = AtLeast(2),
                          .syntax = "key [path [index]]",
                          .summary = "Removes and returns an element of each array at a path."});

void JsonArrtrim(CommandContext& context, ArgCursor args) {
  args.Key();
  MatchEdit arrays(context, args.Next(), JsonKind::kArray);
  const int64_t start = args.Integer();
  const int64_t stop = args.Integer();
  const auto trim = [&](JsonEdit& edit, JsonLocation location, JsonView array) {
    const int64_t size = array.size();
    const int64_t begin = std::clamp<int64_t>(start < 0 ? start + size : start, 0, size);
    const int64_t end = std::max(begin, std::min(stop < 0 ? stop + size : stop, size - 1) + 1);
    if (begin > 0 && end < size) edit.WorkOnCopy();
    edit.Erase(location, static_cast<uint32_t>(end), static_cast<uint32_t>(size - end));
    edit.Erase(location, 0, static_cast<uint32_t>(begin));
    return JsonValue::Integer(end - begin);
  };
  if (args.Done(context.reply) && arrays.Run(trim)) arrays.Reply();
}

constexpr CommandSpec kJsonArrtrim =
    JsonSpec(JsonAccess::kRemove, {.name = "json.arrtrim",
                                   .arity = Exactly(5),
                                   .syntax = "key path start stop",
                                   .summary = "Keeps only a range of each array at a path."});

}  // namespace

void RegisterJsonEditCommands(CommandRegistry& registry) {
  registry.Add(kJsonNumincrby, JsonCalculate<JsonOp::kAdd>);
  registry.Add(kJsonNummultby, JsonCalculate<JsonOp::kMultiply>);
  registry.Add(kJsonToggle, JsonToggle);
  registry.Add(kJsonStrappend, JsonStrappend);
  registry.Add(kJsonArrappend, JsonArrappend);
  registry.Add(kJsonArrinsert, JsonArrinsert);
  registry.Add(kJsonArrpop, JsonArrpop);
  registry.Add(kJsonArrtrim, JsonArrtrim);
}

}  // namespace torc

// BITOP.

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "command/yield/yielder.h"
#include "resp/errors.h"
#include "store/private_value.h"
#include "types/bitmap/bitmap_commands.h"
#include "types/bitmap/bits.h"
#include "types/string/string.h"

namespace torc {
namespace {

// How strings are combined: the first with each of the others; or the others with each other, and
// the first last.
struct BitCombination {
  std::string_view name;
  BitOperation each;
  std::optional<BitOperation> last = std::nullopt;
  bool needs_two = false;
  bool exactly_one = false;
};

constexpr std::array kCombinations = {
    BitCombination{"AND", BitOperation::kAnd},
    BitCombination{"OR", BitOperation::kOr},
    BitCombination{"XOR", BitOperation::kXor},
    BitCombination{"NOT", BitOperation::kNot},
    BitCombination{.name = "DIFF", .each = BitOperation::kAndNot, .needs_two = true},
    BitCombination{"DIFF1", BitOperation::kOr, BitOperation::kAndNot, true},
    BitCombination{"ANDOR", BitOperation::kOr, BitOperation::kAnd, true},
    BitCombination{.name = "ONE", .each = BitOperation::kOr, .exactly_one = true},
};

const BitCombination* FindCombination(std::string_view name) {
  const auto found = std::ranges::find_if(kCombinations, [name](const BitCombination& known) {
    return EqualsIgnoreCase(known.name, name);
  });
  return found == kCombinations.end() ? nullptr : &*found;
}

// The strings that are combined. A missing one is empty.
struct BitSources {
  std::vector<StringView> views;
  std::vector<std::string_view> texts;  // of the views, and empty ones
  size_t size_bytes = 0;                // of the longest
};

// Nothing, and a reply, if one of them is no string.
std::optional<BitSources> ReadSources(CommandContext& context, Argv keys) {
  BitSources sources;
  sources.views.reserve(keys.size());  // a text may lie in its view, which must not move
  for (const std::string_view key : keys) {
    const StringKey source = ReadString(context, context.Key(key));
    if (source.wrong_type) return std::nullopt;
    sources.texts.emplace_back();
    if (source.entry == nullptr) continue;
    sources.texts.back() = sources.views.emplace_back(*source.entry).text();
    sources.size_bytes = std::max(sources.size_bytes, sources.texts.back().size());
  }
  return sources;
}

// A bit that is 1 in exactly one of the sources: 1 in any of them, but not in two.
void CombineToOne(char* target, size_t target_bytes, std::span<const std::string_view> sources) {
  std::string several(target_bytes, '\0');
  std::string both;
  for (const std::string_view source : sources) {
    both.assign(target, target_bytes);
    CombineBits(both.data(), target_bytes, BitOperation::kAnd, source);
    CombineBits(several.data(), target_bytes, BitOperation::kOr, both);
    CombineBits(target, target_bytes, BitOperation::kOr, source);
  }
  CombineBits(target, target_bytes, BitOperation::kAndNot, several);
}

// The target is zeros.
void CombineStep(char* target, size_t target_bytes, const BitCombination& combination,
                 std::span<const std::string_view> sources) {
  if (combination.exactly_one) return CombineToOne(target, target_bytes, sources);
  const std::string_view first = sources.front();
  const auto others = sources.subspan(1);
  if (combination.last) {
    for (const std::string_view source : others) {
      CombineBits(target, target_bytes, combination.each, source);
    }
    return CombineBits(target, target_bytes, *combination.last, first);
  }
  if (combination.each == BitOperation::kNot) {
    return CombineBits(target, target_bytes, combination.each, first);
  }
  std::copy(first.begin(), first.end(), target);
  for (const std::string_view source : others) {
    CombineBits(target, target_bytes, combination.each, source);
  }
}

// Writes the sources' combination to a target of zeros as long as the longest.
void CombineAll(char* target, const BitCombination& combination, const BitSources& sources,
                Pace& pace) {
  std::vector<std::string_view> steps(sources.texts.size());
  for (size_t at = 0; at < sources.size_bytes; at += kCopyStepBytes) {
    const size_t step_bytes = std::min(kCopyStepBytes, sources.size_bytes - at);
    std::ranges::transform(sources.texts, steps.begin(), [at](std::string_view text) {
      return text.substr(std::min(at, text.size()), kCopyStepBytes);
    });
    CombineStep(target + at, step_bytes, combination, steps);
    if (step_bytes == kCopyStepBytes) pace.Step(kCopyStepUnits * sources.texts.size());
  }
}

void StoreCombination(CommandContext& context, const KeyRef& target,
                      const BitCombination& combination, const BitSources& sources) {
  constexpr size_t kBytesPerElement = 64;
  Keyspace& owner = context.Owner(target);
  Yielder yielder(context);
  if (!yielder.IsLong(sources.size_bytes * sources.texts.size() / kBytesPerElement)) {
    std::string result(sources.size_bytes, '\0');
    CombineAll(result.data(), combination, sources, yielder);
    SetString({&owner, context.session.db, target, context.Find(target)}, result, Entry::kNoExpiry,
              StringForm::kRaw);
    return;
  }
  void* const box = NewZeroStringBox(sources.size_bytes, sources.size_bytes);
  PrivateValue result(&owner, ValueType::kString, static_cast<uint8_t>(StringEncoding::kRaw), box);
  CombineAll(StringBoxBytes(box), combination, sources, yielder);
  result.PutAt(context.session.db, target, context.Find(target));
}

void Bitop(CommandContext& context, ArgCursor args) {
  const BitCombination* const combination = FindCombination(args.Next());
  if (combination == nullptr) return context.reply.Error(errors::kSyntax);
  const KeyRef target = context.Key(args.Key());
  const Argv keys = args.Rest();
  if (combination->each == BitOperation::kNot && keys.size() != 1) {
    return context.reply.Error("ERR BITOP NOT must be called with a single source key.");
  }
  if (combination->needs_two && keys.size() < 2) {
    return context.reply.Error("ERR BITOP " + std::string(combination->name) +
                               " must be called with at least two source keys.");
  }
  const auto sources = ReadSources(context, keys);
  if (!sources) return;
  if (sources->size_bytes > 0) {
    const auto before = TypeFound(context.Find(target));
    StoreCombination(context, target, *combination, *sources);
    context.NotifyOverwrite(context.session.db, target.text, before, ValueType::kString);
    context.Changed(EventClass::kString, "set", target.text);
  } else if (const Keyspace::Found found = context.Find(target)) {
    context.Owner(target).Remove(context.session.db, target, found);
    context.Changed(EventClass::kGeneric, "del", target.text);
  }
  context.reply.Integer(static_cast<int64_t>(sources->size_bytes));
}

constexpr CommandSpec kBitop = {
    .name = "bitop",
    .arity = AtLeast(4),
    .group = Group::kBitmap,
    .since = "2.6.0",
    .flags = kWrite | kDenyOom | kMayYield,
    .keys = {OneKey(2, kKeyOverwrite | kKeyUpdate), KeyRange(3, -1, 1, kKeyReadOnly | kKeyAccess)},
    .syntax = "<AND | OR | XOR | NOT | DIFF | DIFF1 | ANDOR | ONE> destkey key [key ...]",
    .complexity = "O(N)",
    .summary = "Combines strings bit by bit and stores the result.",
    .available = {.change = ItemChange::kSet, .depends_on_values = true}};

}  // namespace

void RegisterBitopCommand(CommandRegistry& registry) {
  registry.Add(kBitop, Bitop);
}

}  // namespace torc

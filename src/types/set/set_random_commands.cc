// SPOP and SRANDMEMBER: members by chance, each as likely as any other.

#include <algorithm>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "base/random_choice.h"
#include "base/rng.h"
#include "command/context.h"
#include "command/yield/working_copy.h"
#include "command/yield/yielder.h"
#include "resp/errors.h"
#include "types/set/set_access.h"
#include "types/set/set_commands.h"

namespace torc {
namespace {

// Members with repetitions in one reply: some gigabyte of it.
constexpr int64_t kRepeatsMax = int64_t{1} << 26;

void ReplyAll(CommandContext& context, const SetView& set) {
  context.reply.Set(set.size());
  set.ForEach([&](const CompactElement& member) {
    ReplyElement(context.reply, member);
    return true;
  });
}

// --- SPOP

// What was popped, spelled out for those who replay it.
void ReplayRemoval(CommandContext& context, std::string_view key,
                   std::vector<std::string> members) {
  constexpr size_t kMembersMax = 1024;
  for (size_t i = 0; i < members.size(); i += kMembersMax) {
    ReplayForm form = {"SREM", std::string(key)};
    const size_t end = std::min(members.size(), i + kMembersMax);
    for (size_t j = i; j < end; ++j) form.push_back(std::move(members[j]));
    context.Replay(std::move(form));
  }
}

void PopWhole(CommandContext& context, const WritableSet& set) {
  ReplyAll(context, set.view());
  context.Changed(EventClass::kSet, "spop", set.key.text, set.view().size());
  context.Owner(set.key).Remove(context.session.db, set.key, set.found);
  context.Notify(context.session.db, EventClass::kGeneric, "del", set.key.text);
  if (context.recording()) context.Replay({"DEL", std::string(set.key.text)});
}

// Redis builds what is left anew when that is the smaller part: its encoding shows.
void Rebuild(SetValue* set, const ValueLimits& limits, Pace& pace) {
  const CompactText first(set->view().At(0));
  SetValue rebuilt(CompactNeedle(first.view()), set->size(), limits);
  set->view().ForEach([&](const CompactElement& member) {
    rebuilt.Add(CompactNeedle(member), limits);
    pace.Step(kUnitsOfPick);
    return true;
  });
  *set = std::move(rebuilt);
}

// Removes `count` of the entry's members, which is fewer than there are, and returns them. Returns
// them if they are to be recorded.
std::vector<std::string> PopFrom(CommandContext& context, const KeyRef& key, Entry* entry,
                                 uint64_t count, Pace& pace) {
  constexpr uint64_t kRebuildRatio = 5;
  Rng& rng = context.Owner(key).rng();
  SetValue value = SetValue::TakeFrom(entry);
  std::vector<std::string> popped;
  context.reply.Set(count);
  for (uint64_t i = 0; i < count; ++i) {
    const uint64_t position = rng.Below(value.size());
    const CompactElement member = value.view().At(position);
    ReplyElement(context.reply, member);
    if (context.recording()) popped.emplace_back(CompactText(member).view());
    value.RemoveAt(position);
    pace.Step(2 * kUnitsOfPick);
  }
  if (value.size() * kRebuildRatio <= count && value.encoding() != SetEncoding::kListpack &&
      !entry->has_parts_deadline()) {
    Rebuild(&value, LimitsOf(context, key), pace);
  }
  value.StoreIn(entry);
  return popped;
}

void PopSome(CommandContext& context, const WritableSet& set, uint64_t count) {
  // Taking members out of a copy costs several times what it does in place: not for one slice or two.
  constexpr uint64_t kSlicesWorthACopy = 4;
  std::vector<std::string> popped;
  Yielder yielder(context);
  if (yielder.IsLong(kElementsOfPick * count / kSlicesWorthACopy)) {
    WorkingCopy copy(context, yielder, set.key, set.found);
    popped = PopFrom(context, set.key, copy.entry(), count, copy.pace());
    copy.Commit();
  } else {
    SteadyPace pace;
    popped = PopFrom(context, set.key, set.found.entry, count, pace);
  }
  context.Changed(EventClass::kSet, "spop", set.key.text, count);
  ReplayRemoval(context, set.key.text, std::move(popped));
}

void PopCount(CommandContext& context, const KeyRef& key, std::string_view count_text) {
  const auto count = ParseInt64(count_text);
  if (!count || *count < 0) {
    return context.reply.Error(errors::kNotPositive);
  }
  const WritableSet set = WriteSet(context, key);
  if (set.wrong_type) return;
  if (!set.found || *count == 0) return context.reply.Set(0);
  if (static_cast<uint64_t>(*count) >= set.view().size()) return PopWhole(context, set);
  PopSome(context, set, static_cast<uint64_t>(*count));
}

void Spop(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  if (args.remaining() == 1) return PopCount(context, key, args.Next());
  if (!args.Done(context.reply)) return;
  const WritableSet set = WriteSet(context, key);
  if (set.wrong_type) return;
  if (!set.found) return context.reply.Null();
  SetValue value = SetValue::TakeFrom(set.found.entry);
  const uint64_t position = context.Owner(key).rng().Below(value.size());
  const CompactElement member = value.view().At(position);
  ReplyElement(context.reply, member);
  context.Changed(EventClass::kSet, "spop", key.text);
  if (context.recording()) {
    context.Replay({"SREM", std::string(key.text), std::string(CompactText(member).view())});
  }
  value.RemoveAt(position);
  value.StoreIn(set.found.entry);
  RemoveIfEmpty(context, set);
}

constexpr CommandSpec kSpop = {.name = "spop",
                               .arity = AtLeast(2),
                               .group = Group::kSet,
                               .since = "1.0.0",
                               .flags = kWrite | kFast | kMayYield,
                               .keys = {OneKey(1, kKeyReadWrite | kKeyAccess | kKeyDelete)},
                               .work = WorkOfPicks,
                               .syntax = "key [count]",
                               .complexity = "O(1), with a count O(N) with N the count",
                               .summary = "Removes random members of a set and returns them.",
                               .tips = "NONDETERMINISTIC_OUTPUT",
                               .available = {.refusal = kPopsTwice}};

// --- SRANDMEMBER

void ReplyWithRepeats(CommandContext& context, const SetView& set, uint64_t count, Rng& rng) {
  context.reply.Array(count);
  Yielder yielder(context);
  for (uint64_t i = 0; i < count && !context.reply.is_over_limit(); ++i) {
    ReplyElement(context.reply, set.At(rng.Below(set.size())));
    yielder.Step(kUnitsOfPick);
  }
}

// `count` distinct ones, at most as many as there are.
void ReplyDistinct(CommandContext& context, const SetView& set, uint64_t count, Rng& rng) {
  context.reply.Array(count);
  Yielder yielder(context);
  const uint64_t size = set.size();
  if (set.encoding() != SetEncoding::kHashtable || count > size / kWalkedPerPick) {
    EvenChoice choice(size, count, rng);
    set.ForEach([&](const CompactElement& member) {
      yielder.Step(1);
      if (choice.Takes()) ReplyElement(context.reply, member);
      return !choice.complete();
    });
    return;
  }
  ForEachChosen(size, count, rng, [&](uint64_t position) {
    ReplyElement(context.reply, set.At(position));
    yielder.Step(kUnitsOfPick);
  });
}

void RandomCount(CommandContext& context, const KeyRef& key, std::string_view count_text) {
  const auto count = ParseInt64(count_text);
  if (!count) return context.reply.Error(errors::kNotInteger);
  if (*count == std::numeric_limits<int64_t>::min())
    return context.reply.Error(errors::kRandomCountRange);
  const FoundSet set = ReadSet(context, key);
  if (set.wrong_type) return;
  if (!set.exists || *count == 0) return context.reply.Array(0);
  Rng& rng = context.Owner(key).rng();
  if (*count < -kRepeatsMax) return context.reply.Error(errors::kValueOutOfRange);
  if (*count < 0) {
    return ReplyWithRepeats(context, set.view, static_cast<uint64_t>(-*count), rng);
  }
  const auto wanted = static_cast<uint64_t>(*count);
  ReplyDistinct(context, set.view, std::min(wanted, set.view.size()), rng);
}

void Srandmember(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  if (args.remaining() == 1) return RandomCount(context, key, args.Next());
  if (!args.Done(context.reply)) return;
  const FoundSet set = ReadSet(context, key);
  if (set.wrong_type) return;
  if (!set.exists) return context.reply.Null();
  ReplyElement(context.reply, set.view.At(context.Owner(key).rng().Below(set.view.size())));
}

constexpr CommandSpec kSrandmember = {.name = "srandmember",
                                      .arity = AtLeast(2),
                                      .group = Group::kSet,
                                      .since = "1.0.0",
                                      .flags = kReadonly | kMayYield,
                                      .keys = {OneKey(1, kKeyReadOnly | kKeyAccess)},
                                      .work = WorkOfPicks,
                                      .syntax = "key [count]",
                                      .complexity = "O(1), with a count O(N) with N the count",
                                      .summary = "Returns random members of a set.",
                                      .tips = "NONDETERMINISTIC_OUTPUT"};

}  // namespace

void RegisterSetRandomCommands(CommandRegistry& registry) {
  registry.Add(kSpop, Spop);
  registry.Add(kSrandmember, Srandmember);
}

}  // namespace torc

// HRANDFIELD: fields by chance, each as likely as any other.

#include <limits>

#include "base/random_choice.h"
#include "base/rng.h"
#include "command/context.h"
#include "command/yield/yielder.h"
#include "resp/errors.h"
#include "types/hash/hash_access.h"
#include "types/hash/hash_commands.h"

namespace torc {
namespace {

// Fields with repetitions in one reply: some gigabyte of it.
constexpr int64_t kRepeatsMax = int64_t{1} << 26;

enum class Values : uint8_t { kNo, kYes };

// Writes the chosen fields in the form that the protocol has for them.
class FieldsReply {
 public:
  FieldsReply(CommandContext& context, uint64_t count, Values values)
      : reply_(context.reply), values_(values), pairs_(context.reply.protocol() > 2) {
    reply_.Array(values == Values::kYes && !pairs_ ? count * 2 : count);
  }
  void Add(const HashView::Field& field) {
    if (values_ == Values::kYes && pairs_) reply_.Array(2);
    ReplyElement(reply_, field.key());
    if (values_ == Values::kYes) ReplyElement(reply_, field.value());
  }

 private:
  ReplyWriter& reply_;
  Values values_;
  bool pairs_;
};

// `count` distinct ones, at most as many as there are.
void ReplyDistinct(CommandContext& context, const HashView& hash, uint64_t count, Values values,
                   Rng& rng) {
  FieldsReply reply(context, count, values);
  Yielder yielder(context);
  const uint64_t size = hash.size();
  if (!hash.is_trie() || count > size / kWalkedPerPick) {
    EvenChoice choice(size, count, rng);
    hash.ForEach([&](const RecordView& records, RecordView::Place at) {
      yielder.Step(1);
      if (choice.Takes()) reply.Add({records, at});
      return !choice.complete();
    });
    return;
  }
  ForEachChosen(size, count, rng, [&](uint64_t position) {
    reply.Add(hash.At(position));
    yielder.Step(kUnitsOfPick);
  });
}

void RandomFields(CommandContext& context, const KeyRef& key, int64_t count, Values values) {
  const FoundHash hash = ReadHash(context, key);
  if (hash.wrong_type) return;
  if (!hash.exists || count == 0) return context.reply.Array(0);
  Rng& rng = context.Owner(key).rng();
  const uint64_t size = hash.view.size();
  if (count > 0) {
    return ReplyDistinct(context, hash.view, std::min(static_cast<uint64_t>(count), size), values,
                         rng);
  }
  if (count < -kRepeatsMax) return context.reply.Error(errors::kValueOutOfRange);
  FieldsReply reply(context, static_cast<uint64_t>(-count), values);
  Yielder yielder(context);
  for (; count < 0 && !context.reply.is_over_limit(); ++count) {
    reply.Add(hash.view.At(rng.Below(size)));
    yielder.Step(kUnitsOfPick);
  }
}

void Hrandfield(CommandContext& context, ArgCursor args) {
  constexpr int64_t kMax = std::numeric_limits<int64_t>::max();
  const KeyRef key = context.Key(args.Key());
  if (args.AtEnd()) {
    const FoundHash hash = ReadHash(context, key);
    if (hash.wrong_type) return;
    if (!hash.exists) return context.reply.Null();
    const uint64_t position = context.Owner(key).rng().Below(hash.view.size());
    return ReplyElement(context.reply, hash.view.At(position).key());
  }
  const int64_t count = args.Integer();
  if (args.ok() && count < -kMax) args.Fail(errors::kRandomCountRange);
  const Values values = args.Take("WITHVALUES") ? Values::kYes : Values::kNo;
  if (!args.Done(context.reply)) return;
  if (values == Values::kYes && (count < -kMax / 2 || count > kMax / 2)) {
    return context.reply.Error(errors::kValueOutOfRange);
  }
  RandomFields(context, key, count, values);
}

constexpr CommandSpec kHrandfield = {.name = "hrandfield",
                                     .arity = AtLeast(2),
                                     .group = Group::kHash,
                                     .since = "6.2.0",
                                     .flags = kReadonly | kMayYield,
                                     .keys = {OneKey(1, kKeyReadOnly | kKeyAccess)},
                                     .work = WorkOfPicks,
                                     .syntax = "key [count [WITHVALUES]]",
                                     .complexity = "O(1), with a count O(N) with N the count",
                                     .summary = "Returns random fields of a hash.",
                                     .tips = "NONDETERMINISTIC_OUTPUT"};

}  // namespace

void RegisterHashRandomCommands(CommandRegistry& registry) {
  registry.Add(kHrandfield, Hrandfield);
}

}  // namespace torc

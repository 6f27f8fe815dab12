// SADDEX, FIELDEXPIRE, FIELDTTL: deadlines of members, under Dragonfly's names. As there, the last two take
// a hash as well. Logs and replicas get FIELDPEXPIREAT, which is Torc's own.

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "command/context.h"
#include "command/expiry_args.h"
#include "command/spec/command_registry.h"
#include "command/value_type.h"
#include "resp/errors.h"
#include "types/hash/hash.h"
#include "types/set/set_access.h"
#include "types/set/set_commands.h"

namespace torc {
namespace {

void ReportDeadlines(CommandContext& context, std::string_view key, int64_t deadline_ms,
                     Argv members) {
  if (members.empty()) return;
  context.Changed(EventClass::kSet, "sexpire", key, members.size());
  context.Replay({"FIELDPEXPIREAT", key, std::to_string(deadline_ms)}, members);
}

// Tells the keyspace when the set is due next. Its entry may move.
void NoteLeastDeadline(CommandContext& context, const KeyRef& key) {
  Keyspace& owner = context.Owner(key);
  const Keyspace::Found found = owner.Peek(context.session.db, key);
  owner.SetPartsDeadline(context.session.db, key, found, SetView(*found.entry).least_deadline_ms());
}

void Saddex(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  const bool keeps_ttls = args.Take("KEEPTTL");
  const int64_t deadline_ms = FieldDeadline(args.Next(), ExpiryUnit::kSecondsFromNow,
                                            context.time_of_day(), "saddex", args);
  if (deadline_ms == context.time_of_day().value()) args.Fail(errors::InvalidExpireTime("saddex"));
  const Argv members = args.Rest();
  if (members.empty()) args.FailSyntax();
  if (!args.Done(context.reply)) return;
  const WritableSet set = WriteSet(context, key);
  if (set.wrong_type || !CheckCompactSizes(context, members)) return;

  const ValueLimits& limits = LimitsOf(context, key);
  SetValue value =
      set.found ? SetValue::TakeFrom(set.found.entry) : SetValue(SetEncoding::kHashtable, limits);
  std::vector<std::string_view> added;
  for (const std::string_view member : members) {
    const CompactNeedle needle(member);
    const bool is_new = value.Add(needle, limits);
    if (is_new) added.push_back(member);
    if (is_new || !keeps_ttls) value.SetDeadline(needle, deadline_ms, limits);
  }
  set.found ? value.StoreIn(set.found.entry) : PutSet(context, key, set.found, std::move(value));
  NoteLeastDeadline(context, key);
  if (!added.empty()) context.Changed(EventClass::kSet, "sadd", key.text, added.size());
  context.Replay({"SADD", key.text}, added);
  ReportDeadlines(context, key.text, deadline_ms, keeps_ttls ? Argv(added) : members);
  context.reply.Integer(std::ssize(added));
}

constexpr CommandSpec kSaddex = {.name = "saddex",
                                 .arity = AtLeast(4),
                                 .group = Group::kSet,
                                 .since = "8.0.0",
                                 .flags = kWrite | kDenyOom | kFast,
                                 .keys = {OneKey(1, kKeyReadWrite | kKeyUpdate)},
                                 .syntax = "key [KEEPTTL] seconds member [member ...]",
                                 .complexity = "O(1) for each member",
                                 .summary = "Adds members to a set, and lets them expire."};

// The replies for each member are those of HEXPIRE.
constexpr int64_t kNoMember = -2;
constexpr int64_t kDeadlineSet = 1;
constexpr int64_t kDeleted = 2;

void SetMemberDeadlines(CommandContext& context, const WritableSet& set, int64_t deadline_ms,
                        Argv members) {
  const ValueLimits& limits = LimitsOf(context, set.key);
  const bool deletes = IsPast(context, deadline_ms);
  SetValue value = SetValue::TakeFrom(set.found.entry);
  std::vector<std::string_view> changed;
  context.reply.Array(members.size());
  for (const std::string_view member : members) {
    const bool is_there = member.size() <= CompactBlock::kElementBytesMax && value.size() > 0 &&
                          (deletes ? value.Remove(CompactNeedle(member))
                                   : value.SetDeadline(CompactNeedle(member),
                                                       std::max<int64_t>(deadline_ms, 1), limits));
    if (is_there) changed.push_back(member);
    context.reply.Integer(!is_there ? kNoMember : deletes ? kDeleted : kDeadlineSet);
  }
  value.StoreIn(set.found.entry);
  if (changed.empty()) return;
  if (deletes) {
    context.Changed(EventClass::kSet, "srem", set.key.text, changed.size());
    RemoveIfEmpty(context, set);
    return context.Replay({"SREM", set.key.text}, changed);
  }
  NoteLeastDeadline(context, set.key);
  ReportDeadlines(context, set.key.text, deadline_ms, changed);
}

void ExpireParts(CommandContext& context, ArgCursor args, ExpiryUnit unit) {
  const KeyRef key = context.Key(args.Key());
  const int64_t deadline_ms =
      FieldDeadline(args.Next(), unit, context.time_of_day(), context.command.spec.name, args);
  const Argv parts = args.Rest();
  if (!args.Done(context.reply)) return;
  const Keyspace::Found found = context.Write(key);
  if (found && found.entry->type() == ValueType::kSet)
    return SetMemberDeadlines(context, {.key = key, .found = found}, deadline_ms, parts);
  const std::string deadline = std::to_string(deadline_ms);
  const std::string count = std::to_string(parts.size());
  std::vector<std::string_view> words = {"hpexpireat", key.text, deadline, "FIELDS", count};
  words.insert(words.end(), parts.begin(), parts.end());
  context.services.process->commands->FindOwn(words[0])->handler(context, ArgCursor(words, 1));
}

constexpr CommandSpec ExpirePartsSpec(std::string_view name, std::string_view syntax,
                                      std::string_view summary) {
  return {.name = name,
          .arity = AtLeast(4),
          .group = Group::kGeneric,
          .since = "8.0.0",
          .flags = kWrite | kFast,
          .acl = kAclSet | kAclHash,
          .keys = {OneKey(1, kKeyReadWrite | kKeyUpdate)},
          .syntax = syntax,
          .complexity = "O(1) for each member or field",
          .summary = summary};
}

void Fieldexpire(CommandContext& context, ArgCursor args) {
  ExpireParts(context, args, ExpiryUnit::kSecondsFromNow);
}
constexpr CommandSpec kFieldexpire =
    ExpirePartsSpec("fieldexpire", "key seconds field [field ...]",
                    "Lets members of a set or fields of a hash expire after a number of seconds.");

void Fieldpexpireat(CommandContext& context, ArgCursor args) {
  ExpireParts(context, args, ExpiryUnit::kUnixMs);
}
constexpr CommandSpec kFieldpexpireat = ExpirePartsSpec(
    "fieldpexpireat", "key unix-time-milliseconds field [field ...]",
    "Lets members of a set or fields of a hash expire at a Unix time in milliseconds.");

// As SetView::DeadlineOf, of a set or a hash.
std::optional<int64_t> DeadlineOfPart(const Entry& entry, std::string_view part) {
  if (part.size() > CompactBlock::kElementBytesMax) return std::nullopt;
  if (entry.type() == ValueType::kSet) return SetView(entry).DeadlineOf(CompactNeedle(part));
  const PlainEntry plain = PlainHash(entry);
  const HashView::Field field = HashView(*plain).Find(CompactNeedle(part));
  return field ? std::optional(field.rank()) : std::nullopt;
}

void Fieldttl(CommandContext& context, ArgCursor args) {
  constexpr int64_t kWithoutDeadline = -1;
  constexpr int64_t kNoKey = -2;
  constexpr int64_t kNoPart = -3;
  const Entry* const entry = context.Read(context.Key(args.Key()));
  if (entry == nullptr) return context.reply.Integer(kNoKey);
  if (entry->type() != ValueType::kHash && RefuseOtherType(context, entry, ValueType::kSet)) return;
  const std::optional<int64_t> deadline_ms = DeadlineOfPart(*entry, args.Next());
  if (deadline_ms == kUnranked) return context.reply.Integer(kWithoutDeadline);
  const int64_t left_ms = deadline_ms ? *deadline_ms - context.now.value() : -1;
  context.reply.Integer(left_ms < 0 ? kNoPart : left_ms / 1000 + (left_ms % 1000 > 0 ? 1 : 0));
}

constexpr CommandSpec kFieldttl = {
    .name = "fieldttl",
    .arity = Exactly(3),
    .group = Group::kGeneric,
    .since = "8.0.0",
    .flags = kReadonly | kFast,
    .acl = kAclSet | kAclHash,
    .keys = {OneKey(1, kKeyReadOnly | kKeyAccess)},
    .syntax = "key field",
    .complexity = "O(1)",
    .summary = "Returns how many seconds a member of a set or a field of a hash has left.",
    .tips = "NONDETERMINISTIC_OUTPUT"};

}  // namespace

void RegisterSetDeadlineCommands(CommandRegistry& registry) {
  registry.Add(kSaddex, Saddex);
  registry.Add(kFieldexpire, Fieldexpire);
  registry.Add(kFieldpexpireat, Fieldpexpireat);
  registry.Add(kFieldttl, Fieldttl);
}

}  // namespace torc

// BLPOP, BRPOP, BLMOVE, BLMOVEM, BRPOPLPUSH, BLMPOP.

#include <string>
#include <string_view>
#include <vector>

#include "command/context.h"
#include "command/value_type.h"
#include "features/blocking/blocking_commands.h"
#include "features/blocking/waiting_pop.h"
#include "resp/errors.h"

namespace torc {
namespace {

constexpr uint32_t kPopFlags = kWrite | kBlocking;

void PopFirstElement(CommandContext& context, ArgCursor args, std::string_view plain) {
  const auto key = FirstKeyOrWait(context, args, ValueType::kList);
  if (!key) return;
  context.reply.Array(2);
  context.reply.Bulk(*key);
  RunPlain(context, plain, {*key});
}

void Blpop(CommandContext& context, ArgCursor args) {
  PopFirstElement(context, args, "lpop");
}
void Brpop(CommandContext& context, ArgCursor args) {
  PopFirstElement(context, args, "rpop");
}

constexpr CommandSpec ListPopSpec(std::string_view name, std::string_view summary) {
  CommandSpec spec;
  spec.name = name;
  spec.arity = AtLeast(3);
  spec.group = Group::kList;
  spec.since = "2.0.0";
  spec.flags = kPopFlags;
  spec.keys = {KeyRange(1, -2, 1, kKeyReadWrite | kKeyAccess | kKeyDelete)};
  spec.syntax = "key [key ...] timeout";
  spec.complexity = "O(N) with N the number of keys";
  spec.summary = summary;
  return spec;
}
constexpr CommandSpec kBlpop =
    With(Fanout::kPopFirst,
         ListPopSpec("blpop",
                     "Takes the first element of the first list that has one, or waits for it."));
constexpr CommandSpec kBrpop =
    With(Fanout::kPopFirst,
         ListPopSpec("brpop",
                     "Takes the last element of the first list that has one, or waits for it."));

// Moves an element by the plain command, or waits for the source.
void MoveOrWait(CommandContext& context, std::string_view source, std::string_view seconds,
                std::string_view plain, const std::vector<std::string_view>& args) {
  const auto deadline_ns = WaitDeadlineNs(context, seconds);
  if (!deadline_ns) return;
  const Entry* const entry = context.Find(context.Key(source)).entry;
  if (RefuseOtherType(context, entry, ValueType::kList)) return;
  if (entry != nullptr) return RunPlain(context, plain, args);
  if (!context.may_block()) return context.reply.Null();
  context.Block({&source, 1}, ValueType::kList, *deadline_ns);
}

void Blmove(CommandContext& context, ArgCursor args) {
  const std::string_view source = args.Key();
  const std::string_view destination = args.Key();
  const std::string_view from = args.Next();
  const std::string_view to = args.Next();
  for (const std::string_view end : {from, to}) {
    if (EqualsIgnoreCase(end, "LEFT") || EqualsIgnoreCase(end, "RIGHT")) continue;
    return context.reply.Error(errors::kSyntax);
  }
  MoveOrWait(context, source, args.Next(), "lmove", {source, destination, from, to});
}

constexpr CommandSpec kBlmove = {
    .name = "blmove",
    .arity = Exactly(6),
    .group = Group::kList,
    .since = "6.2.0",
    .flags = kPopFlags | kDenyOom,
    .keys = {OneKey(1, kKeyReadWrite | kKeyAccess | kKeyDelete),
             OneKey(2, kKeyReadWrite | kKeyInsert)},
    .syntax = "source destination <LEFT | RIGHT> <LEFT | RIGHT> timeout",
    .complexity = "O(1)",
    .summary = "Moves an element from one list to another, or waits for it.",
    .fanout = Fanout::kMoveElement};

void Blmovem(CommandContext& context, ArgCursor args) {
  constexpr size_t kEnds = 4;  // the keys, and an end of each
  const Argv all = args.Rest();
  const auto deadline_ns = WaitDeadlineNs(context, all[kEnds]);
  if (!deadline_ns) return;
  std::vector<std::string_view> plain(all.begin(), all.begin() + kEnds);
  plain.insert(plain.end(), all.begin() + kEnds + 1, all.end());
  Buffer& out = *context.reply.out();
  const size_t reply_from = out.size();
  RunPlain(context, "lmovem", plain);
  const std::string_view reply = out.view().substr(reply_from);
  if (reply != "*0\r\n" && reply != "*-1\r\n" && reply != "_\r\n") return;
  out.Truncate(reply_from);
  if (!context.may_block()) return context.reply.NullArray();
  // Who needs that many at once may find too few where others find enough.
  const bool exactly = plain.size() > kEnds && EqualsIgnoreCase(plain[kEnds], "EXACTLY");
  const std::string_view supply = exactly ? plain[kEnds + 1] : std::string_view();
  context.Block(all.first(1), ValueType::kList, *deadline_ns, {.name = supply});
}

constexpr CommandSpec kBlmovem = {
    .name = "blmovem",
    .arity = AtLeast(6),
    .group = Group::kList,
    .since = "8.10.0",
    .flags = kPopFlags | kDenyOom,
    .keys = {OneKey(1, kKeyReadWrite | kKeyAccess | kKeyDelete),
             OneKey(2, kKeyReadWrite | kKeyInsert)},
    .syntax =
        "source destination <LEFT | RIGHT> <LEFT | RIGHT> timeout "
        "[<COUNT count | EXACTLY exactly> <OBO | BULK>]",
    .complexity = "O(N) with N the elements moved",
    .summary = "Moves several elements from one list to another, or waits for them.",
    .traits = kMayLeaveItems,
    .timeout_at = 5};

void Brpoplpush(CommandContext& context, ArgCursor args) {
  const std::string_view source = args.Key();
  const std::string_view destination = args.Key();
  MoveOrWait(context, source, args.Next(), "rpoplpush", {source, destination});
}

constexpr CommandSpec kBrpoplpush = {
    .name = "brpoplpush",
    .arity = Exactly(4),
    .group = Group::kList,
    .since = "2.2.0",
    .flags = kPopFlags | kDenyOom,
    .keys = {OneKey(1, kKeyReadWrite | kKeyAccess | kKeyDelete),
             OneKey(2, kKeyReadWrite | kKeyInsert)},
    .syntax = "source destination timeout",
    .complexity = "O(1)",
    .summary = "Moves the last element of a list to the front of another, or waits for it.",
    .deprecated_since = "6.2.0",
    .replaced_by = "`BLMOVE` with the `RIGHT` and `LEFT` arguments",
    .fanout = Fanout::kMoveElement};

void Blmpop(CommandContext& context, ArgCursor args) {
  PopSeveralOrWait(context, args, "lmpop", ValueType::kList);
}

constexpr CommandSpec kBlmpop = {
    .name = "blmpop",
    .arity = AtLeast(5),
    .group = Group::kList,
    .since = "7.0.0",
    .flags = kPopFlags,
    .keys = {CountedKeys(2, kKeyReadWrite | kKeyAccess | kKeyDelete)},
    .syntax = "timeout numkeys key [key ...] <LEFT | RIGHT> [COUNT count]",
    .complexity = "O(N+M) with N the number of keys and M the number of elements taken",
    .summary = "Takes elements of the first list that has some, or waits for them.",
    .timeout_at = 1,
    .fanout = Fanout::kPopFirst};

}  // namespace

void RegisterListBlockingCommands(CommandRegistry& registry) {
  registry.Add(kBlpop, Blpop);
  registry.Add(kBrpop, Brpop);
  registry.Add(kBlmove, Blmove);
  registry.Add(kBlmovem, Blmovem);
  registry.Add(kBrpoplpush, Brpoplpush);
  registry.Add(kBlmpop, Blmpop);
}

}  // namespace torc

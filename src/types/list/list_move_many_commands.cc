// LMOVEM: several elements from one list to another.

#include <algorithm>
#include <limits>
#include <string>
#include <vector>

#include "resp/errors.h"
#include "types/list/list_access.h"
#include "types/list/list_commands.h"

namespace torc {
namespace {

struct ManyMove {
  ListEnd from_end = ListEnd::kHead;
  ListEnd to_end = ListEnd::kHead;
  uint64_t count = 1;
  bool exactly = false;      // all of them or none
  bool keeps_order = false;  // BULK; else one by one
};

ManyMove TakeManyMove(ArgCursor& args) {
  constexpr int64_t kCountMax = std::numeric_limits<int64_t>::max();
  ManyMove move;
  move.from_end = TakeListEnd(args);
  move.to_end = TakeListEnd(args);
  if (!args.ok() || args.AtEnd()) return move;
  if (args.TakeWith("EXACTLY", 1)) {
    move.exactly = true;
  } else if (!args.TakeWith("COUNT", 1)) {
    args.FailSyntax();
  }
  if (!args.ok()) return move;
  move.count = static_cast<uint64_t>(args.IntegerIn(1, kCountMax, errors::kCountBelowOne));
  if (args.Take("BULK")) {
    move.keeps_order = true;
  } else if (!args.Take("OBO")) {
    args.FailSyntax();
  }
  return move;
}

// The elements as they will stand in the target.
std::vector<std::string> ElementsToMove(const List& source, const ManyMove& move, uint64_t count) {
  const bool from_head = move.from_end == ListEnd::kHead;
  std::vector<std::string> elements;
  elements.reserve(count);
  ListWalk walk(source, from_head ? 0 : source.size() - count, ListWalk::Direction::kForward);
  for (uint64_t i = 0; i < count; ++i, walk.Next()) {
    elements.emplace_back(PackedText(walk.element()).view());
  }
  // One by one: what is taken from an end and put to the same end comes to lie the other way round.
  const bool turns = !move.keeps_order && move.from_end == move.to_end;
  if (turns) std::reverse(elements.begin(), elements.end());
  return elements;
}

// In words that every server since Redis 6.2 knows.
void ReplayMove(CommandContext& context, const KeyRef& from, const KeyRef& to, const ManyMove& move,
                const std::vector<std::string>& elements, uint64_t source_size) {
  if (!context.recording()) return;
  const auto pop = [&](bool from_head) {
    context.Replay(
        {from_head ? "LPOP" : "RPOP", std::string(from.text), std::to_string(elements.size())});
  };
  // A list that moves onto itself must not become empty on the way, or it would lose its TTL.
  const bool pops_last = from.text == to.text && elements.size() == source_size;
  if (!pops_last) pop(move.from_end == ListEnd::kHead);
  const bool to_head = move.to_end == ListEnd::kHead;
  ReplayForm push = {to_head ? "LPUSH" : "RPUSH", std::string(to.text)};
  push.insert(push.end(), elements.begin(), elements.end());
  if (to_head) std::reverse(push.begin() + 2, push.end());
  context.Replay(std::move(push));
  if (pops_last) pop(!to_head);
}

void Lmovem(CommandContext& context, ArgCursor args) {
  const KeyRef from_key = context.Key(args.Key());
  const KeyRef to_key = context.Key(args.Key());
  const ManyMove move = TakeManyMove(args);
  if (!args.Done(context.reply)) return;
  WritableList from = WriteList(context, from_key);
  if (from.wrong_type) return;
  const uint64_t size = from.found ? from.list(context).size() : 0;
  if (size == 0 || (move.exactly && size < move.count)) return context.reply.NullArray();
  WritableList to = WriteList(context, to_key);
  if (to.wrong_type) return;
  List source = from.list(context);
  const std::vector<std::string> elements =
      ElementsToMove(source, move, std::min(size, move.count));
  source.Drop(move.from_end, elements.size());
  List target = ListOrNew(context, &to);
  size_t bytes = 0;
  for (const std::string& element : elements) bytes += element.size();
  target.MakeRoomFor(bytes, elements.size());
  if (move.to_end == ListEnd::kTail) {
    for (const std::string& element : elements) target.Push(ListEnd::kTail, element);
  } else {
    for (size_t i = elements.size(); i-- > 0;) target.Push(ListEnd::kHead, elements[i]);
  }
  context.Notify(context.session.db, EventClass::kList, PushEvent(move.to_end), to_key.text);
  // A new key may have moved the other one's slot.
  from.found = context.Find(from_key);
  AfterPop(context, from, move.from_end, elements.size());
  context.reply.Array(elements.size());
  for (const std::string& element : elements) context.reply.Bulk(element);
  ReplayMove(context, from_key, to_key, move, elements, size);
}

constexpr CommandSpec kLmovem = {
    .name = "lmovem",
    .arity = AtLeast(5),
    .group = Group::kList,
    .since = "8.10.0",
    .flags = kWrite | kDenyOom,
    .keys = {OneKey(1, kKeyReadWrite | kKeyAccess | kKeyDelete),
             OneKey(2, kKeyReadWrite | kKeyInsert)},
    .syntax =
        "source destination <LEFT | RIGHT> <LEFT | RIGHT> [<COUNT count | EXACTLY exactly> "
        "<OBO | BULK>]",
    .complexity = "O(N) with N the elements moved",
    .summary = "Moves several elements from an end of a list to an end of another."};

}  // namespace

void RegisterListMoveManyCommands(CommandRegistry& registry) {
  registry.Add(kLmovem, Lmovem);
}

}  // namespace torc

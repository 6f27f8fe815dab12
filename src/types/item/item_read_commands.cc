// MC.GET, MC.GETS, MC.GAT, MC.VIVIFY: the commands that return an item.

#include "command/pool/fill_read.h"
#include "command/value_type.h"
#include "memcached/item_reply.h"
#include "types/item/item_access.h"
#include "types/item/item_commands.h"

namespace torc {
namespace {

void ReplyItemOrNull(ReplyWriter& reply, const Entry* entry) {
  if (entry == nullptr || entry->type() != ValueType::kString) return reply.Null();
  reply.Array(2);
  reply.Bulk(StringView(*entry).text());
  reply.Integer(ItemHeaderOf(*entry).flags);
}

[[gnu::flatten]] void McGet(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  if (Entry* const entry = context.Read(key)) {
    ReplyItemOrNull(context.reply, entry);
    if (entry->type() == ValueType::kString) MarkFetched(entry);
    return;
  }
  FillRead fill(context);
  ReplyItemOrNull(context.reply, fill.Miss(key));
  fill.End();
}

constexpr CommandSpec kMcGet = {.name = "mc.get",
                                .arity = Exactly(2),
                                .group = Group::kString,
                                .since = "8.0.0",
                                .flags = kReadonly | kFast,
                                .keys = {OneKey(1, kKeyReadOnly | kKeyAccess)},
                                .syntax = "key",
                                .complexity = "O(1)",
                                .summary = "Returns a string and its memcached flags.",
                                .available = {.refusal = kKeepNoItems}};

// Whether a read may change an item's header here. Where it may not, no write is taken either.
bool MayMark(const CommandContext& context) {
  const CommandGate& gate = context.services.process->gate;
  return !context.session.reads_copy && gate.replication_refusal.empty() &&
         gate.log_failure.empty();
}

// Whether this client gets the right to recache: it is the first to find the item stale, or with R
// close to its end.
bool Wins(const ItemAccess& access, const ItemVersion& item) {
  const memcached::MetaFlags& flags = access.flags();
  if (!flags.Has('w') || (item.header.marks & ItemHeader::kIsWon) != 0) return false;
  if ((item.header.marks & ItemHeader::kIsStale) != 0) return true;
  return flags.Has('R') && item.expiry_ms != Entry::kNoExpiry &&
         item.expiry_ms < access.DeadlineOf(flags.recache_exptime);
}

ItemUse UseOf(const AccessClock& clock, const Entry& entry, const ItemHeader& header) {
  const bool knows_time = clock.kind() != ClockKind::kLfu && clock.kind() != ClockKind::kS3Fifo;
  return {.idle_s = knows_time ? clock.IdleMs(entry) / 1000 : 0,
          .state = static_cast<uint8_t>(
              ((header.marks & ItemHeader::kIsStale) != 0 ? memcached::kStateStale : 0) |
              ((header.marks & ItemHeader::kIsWon) != 0 ? memcached::kStateWonBefore : 0) |
              (header.is_fetched ? memcached::kStateFetched : 0))};
}

void FetchExisting(CommandContext& context, ItemAccess& access, Entry* entry) {
  const memcached::MetaFlags& flags = access.flags();
  const StringView value(*entry);
  ItemVersion item = {ItemHeaderOf(*entry), value.text(), entry->expiry_ms()};
  AccessClock& clock =
      context.Owner(access.key()).pools().ClockOf(context.session.db, access.key().text);
  ItemUse use = UseOf(clock, *entry, item.header);
  use.hides_value = flags.Has('C') && flags.cas != 0 && flags.cas == item.header.cas;
  if (!flags.Has('u')) {
    if (!context.session.no_touch) clock.Touch(entry);
    MarkFetched(entry);
    item.header.is_fetched = true;
  }
  // Only a header remembers a read, so h needs one too. A CAS value that is not stored matches nothing.
  const bool needs_cas = item.header.cas == 0 && (flags.Has('c') || flags.Has('h'));
  if (needs_cas) item.header.cas = access.FreshCas();
  const bool wins = Wins(access, item);
  const bool marks = (needs_cas || wins) && MayMark(context);
  if (marks && wins) {
    item.header.marks |= ItemHeader::kIsWon;
    use.state |= memcached::kStateWon;
  }
  const int64_t expiry_ms = flags.Has('T') ? access.DeadlineOf(flags.exptime) : item.expiry_ms;
  if (!flags.wants_old_ttl) item.expiry_ms = expiry_ms;
  access.Reply(item, use);
  if (!marks && !flags.Has('T')) return;
  access.Find();
  if (marks) access.SetHeader(item.header);
  access.SetDeadline(expiry_ms);
}

// An empty item stands in until the client that has won stores the value.
void Vivify(ItemAccess& access) {
  const ItemVersion item = {.header = {.cas = access.CasOfWrite(),
                                       .marks = ItemHeader::kIsWon,
                                       .is_fetched = !access.flags().Has('u')},
                            .expiry_ms = access.DeadlineOf(access.flags().vivify_exptime)};
  access.Reply(item, {.state = memcached::kStateWon});
  access.Write(item);
}

// The three commands differ in what they may change, and so in the rights and memory they need.
void Fetch(CommandContext& context, ArgCursor /*args*/) {
  ItemAccess access(context);
  if (!access.ParseFlags()) return;
  const memcached::MetaFlags& flags = access.flags();
  if ((flags.Has('T') && !context.command.Has(kWrite)) ||
      (flags.Has('N') && !context.command.Has(kDenyOom))) {
    return context.reply.Error("ERR invalid flag");
  }
  Entry* const entry = context.Read(access.key(), CommandContext::Touch::kNo);
  if (entry != nullptr && entry->type() == ValueType::kString) {
    return FetchExisting(context, access, entry);
  }
  if (entry != nullptr || !flags.Has('N')) return context.reply.Null();
  access.Find();
  Vivify(access);
}

constexpr CommandSpec kMcGets = {
    .name = "mc.gets",
    .arity = Exactly(3),
    .group = Group::kString,
    .since = "8.0.0",
    .flags = kReadonly | kMayReplicate | kFast,
    .keys = {OneKey(1, kKeyReadWrite | kKeyAccess)},
    .syntax = "key flags",
    .complexity = "O(1)",
    .summary = "Returns a string with its memcached flags, CAS value and state.",
    .available = {.refusal = kKeepNoItems}};

constexpr CommandSpec kMcGat = {.name = "mc.gat",
                                .arity = Exactly(3),
                                .group = Group::kString,
                                .since = "8.0.0",
                                .flags = kWrite | kFast,
                                .keys = {OneKey(1, kKeyReadWrite | kKeyAccess | kKeyUpdate)},
                                .syntax = "key flags",
                                .complexity = "O(1)",
                                .summary = "Like MC.GETS, and changes how long the key lives.",
                                .available = {.refusal = kKeepNoItems}};

constexpr CommandSpec kMcVivify = {.name = "mc.vivify",
                                   .arity = Exactly(3),
                                   .group = Group::kString,
                                   .since = "8.0.0",
                                   .flags = kWrite | kDenyOom | kFast,
                                   .keys = {OneKey(1, kKeyReadWrite | kKeyAccess | kKeyUpdate)},
                                   .syntax = "key flags",
                                   .complexity = "O(1)",
                                   .summary = "Like MC.GAT, and creates a missing key as empty.",
                                   .available = {.refusal = kKeepNoItems}};

}  // namespace

void RegisterItemReadCommands(CommandRegistry& registry) {
  registry.Add(kMcGet, McGet);
  registry.Add(kMcGets, Fetch);
  registry.Add(kMcGat, Fetch);
  registry.Add(kMcVivify, Fetch);
}

}  // namespace torc

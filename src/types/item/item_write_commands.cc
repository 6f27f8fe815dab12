// MC.SET, MC.DEL, MC.INCR, MC.MARK: the commands that change an item.

#include <algorithm>
#include <string>

#include "base/text.h"
#include "command/context.h"
#include "command/value_type.h"
#include "memcached/item_reply.h"
#include "resp/errors.h"
#include "types/item/cas_clock.h"
#include "types/item/item_access.h"
#include "types/item/item_commands.h"

namespace torc {
namespace {

// MC.SET needs no right to read, so it ignores v.
constexpr ItemUse kWithoutValue = {.hides_value = true};

// Parses the flags and finds the key. False if an error has been replied.
bool BeginWrite(ItemAccess& access) {
  if (!access.ParseFlags()) return false;
  access.Find();
  return true;
}

void StoreWhole(ItemAccess& access, std::string_view value, int64_t exptime) {
  const int64_t wanted_ms = access.DeadlineOf(exptime);
  const ItemVersion item = {{.cas = access.CasOfWrite(), .flags = access.flags().client_flags},
                            value,
                            access.flags().mode == 'E' ? wanted_ms : access.InPool(wanted_ms)};
  access.Write(item);
  access.Reply(item, kWithoutValue);
}

// With I a value from before the item's last change is stored all the same, but as stale.
void CompareAndStore(CommandContext& context, ItemAccess& access, std::string_view value) {
  const memcached::MetaFlags& flags = access.flags();
  if (access.string() == nullptr) return context.reply.Null();
  if (!access.CasDiffers()) return StoreWhole(access, value, flags.exptime);
  const ItemHeader& old = access.header();
  const bool is_older = flags.cas != 0 && (old.cas == 0 || flags.cas < old.cas);
  if (!flags.Has('I') || !is_older) return context.reply.SimpleString(memcached::kExistsStatus);
  const ItemVersion item = {{.cas = access.CasOfWrite(),
                             .flags = flags.client_flags,
                             .marks = static_cast<uint8_t>(old.marks | ItemHeader::kIsStale)},
                            value,
                            access.string()->expiry_ms()};
  access.Write(item);
  access.Reply(item, kWithoutValue);
}

void Concatenate(CommandContext& context, ItemAccess& access, std::string_view more) {
  const memcached::MetaFlags& flags = access.flags();
  if (!access.is_taken() && flags.Has('N')) return StoreWhole(access, more, flags.vivify_exptime);
  const Entry* const string = access.string();
  if (string == nullptr) return context.reply.SimpleString(memcached::kNotStoredStatus);
  if (flags.cas != 0 && access.CasDiffers()) {
    return context.reply.SimpleString(memcached::kExistsStatus);
  }
  const size_t old_bytes = StringBytes(*string);
  if (old_bytes + more.size() > flags.value_bytes_max) {
    return context.reply.SimpleString(memcached::kNotStoredStatus);
  }
  if (!CheckStringSize(context, old_bytes, more.size())) return;
  const bool appends = flags.mode == 'A';
  const StringView old(*string);
  std::string text;
  text.reserve(old_bytes + more.size());
  text.append(appends ? old.text() : more).append(appends ? more : old.text());
  const ItemVersion item = {
      {.cas = access.CasOfWrite(), .flags = access.header().flags}, text, string->expiry_ms()};
  access.Write(item, appends ? &more : nullptr);
  access.Reply(item, kWithoutValue);
}

void McSet(CommandContext& context, ArgCursor /*args*/) {
  ItemAccess access(context);
  if (!BeginWrite(access)) return;
  const memcached::MetaFlags& flags = access.flags();
  const std::string_view value = context.argv[3];
  if (flags.Has('M') && !memcached::IsStoreMode(flags.mode)) {
    return context.reply.Error("ERR invalid mode");
  }
  if (flags.mode == 'A' || flags.mode == 'P') return Concatenate(context, access, value);
  if (flags.mode != 'E' && flags.Has('C')) return CompareAndStore(context, access, value);
  if (flags.mode == 'E' ? access.is_taken() : flags.mode == 'R' && access.string() == nullptr) {
    return context.reply.SimpleString(memcached::kNotStoredStatus);
  }
  StoreWhole(access, value, flags.exptime);
}

constexpr CommandSpec kMcSet = {
    .name = "mc.set",
    .arity = Exactly(4),
    .group = Group::kString,
    .since = "8.0.0",
    .flags = kWrite | kDenyOom,
    .keys = {OneKey(1, kKeyReadWrite | kKeyUpdate)},
    .syntax = "key flags value",
    .complexity = "O(N) with N the size of the value",
    .summary = "Stores, compares and stores, appends or prepends by memcached's rules.",
    .available = {.refusal = kKeepNoItems}};

// With x the item stays without its value, and with I it is stale until somebody recaches it.
void McDel(CommandContext& context, ArgCursor /*args*/) {
  ItemAccess access(context);
  if (!BeginWrite(access)) return;
  const memcached::MetaFlags& flags = access.flags();
  if (!access.is_taken()) context.NoteDeleted(access.key());
  const bool keeps_key = flags.Has('I') || flags.Has('x');
  if (keeps_key ? access.string() == nullptr : !access.is_taken()) return context.reply.Null();
  if (flags.Has('C') && access.CasDiffers()) {
    return context.reply.SimpleString(memcached::kExistsStatus);
  }
  context.reply.Ok();
  if (!keeps_key) return access.Remove();
  const ItemHeader header = {.cas = access.CasOfWrite(),
                             .flags = flags.Has('x') ? flags.client_flags : access.header().flags,
                             .marks = flags.Has('I') ? ItemHeader::kIsStale : uint8_t{0},
                             .is_fetched = access.header().is_fetched};
  if (flags.Has('x')) return access.Write({header, "", access.DeadlineOf(flags.exptime)});
  access.SetHeader(header);
  context.Notify(context.session.db, EventClass::kUnannounced, "invalidate", access.key().text);
  if (flags.Has('T')) access.SetDeadline(access.DeadlineOf(flags.exptime));
}

constexpr CommandSpec kMcDel = {.name = "mc.del",
                                .arity = Exactly(3),
                                .group = Group::kString,
                                .since = "8.0.0",
                                .flags = kWrite | kFast,
                                .keys = {OneKey(1, kKeyReadWrite | kKeyDelete)},
                                .syntax = "key flags",
                                .complexity = "O(1)",
                                .summary = "Deletes a key, or marks its string as stale.",
                                .available = {.refusal = kKeepNoItems}};

// The number is unsigned: an increment wraps at 64 bits, and a decrement stops at 0.
void McIncr(CommandContext& context, ArgCursor /*args*/) {
  ItemAccess access(context);
  if (!BeginWrite(access)) return;
  const memcached::MetaFlags& flags = access.flags();
  if (!memcached::IsArithmeticMode(flags.mode)) return context.reply.Error("ERR invalid mode");
  uint64_t number = flags.initial;
  int64_t expiry_ms = access.DeadlineOf(flags.vivify_exptime);
  if (const Entry* const string = access.string()) {
    const StringView old(*string);
    if (flags.cas != 0 && access.CasDiffers() && !old.text().empty()) {
      return context.reply.SimpleString(memcached::kExistsStatus);
    }
    const auto before = memcached::ParseNumber(TrimBlanks(old.text()));
    if (!before) return context.reply.SimpleString(memcached::kNonNumericStatus);
    number = memcached::IsDecrement(flags.mode) ? *before - std::min(*before, flags.delta)
                                                : *before + flags.delta;
    expiry_ms = flags.Has('T') ? access.DeadlineOf(flags.exptime) : string->expiry_ms();
  } else if (!flags.Has('N')) {
    return context.reply.Null();
  } else if (access.is_taken()) {
    return context.reply.SimpleString(memcached::kNotStoredStatus);
  }
  const DecimalText digits = DecimalText::Unsigned(number);
  const ItemVersion item = {
      {.cas = access.CasOfWrite(), .flags = access.header().flags}, digits.view(), expiry_ms};
  access.Write(item);
  access.Reply(item);
}

constexpr CommandSpec kMcIncr = {.name = "mc.incr",
                                 .arity = Exactly(3),
                                 .group = Group::kString,
                                 .since = "8.0.0",
                                 .flags = kWrite | kDenyOom | kFast,
                                 .keys = {OneKey(1, kKeyReadWrite | kKeyAccess | kKeyUpdate)},
                                 .syntax = "key flags",
                                 .complexity = "O(1)",
                                 .summary = "Increments or decrements by memcached's rules.",
                                 .available = {.refusal = kKeepNoItems}};

void McMark(CommandContext& context, ArgCursor args) {
  ItemAccess access(context);
  args.Key();
  const int64_t client_flags = args.IntegerIn(0, UINT32_MAX, errors::kNotInteger);
  const auto cas = memcached::ParseNumber(args.Next());
  const int64_t marks = args.IntegerIn(0, ItemHeader::kAllMarks, errors::kNotInteger);
  const ItemHeader header = {.cas = cas.value_or(0),
                             .flags = static_cast<uint32_t>(client_flags),
                             .marks = static_cast<uint8_t>(marks)};
  if (!cas) args.Fail(errors::kNotInteger);
  if (header.empty()) args.Fail("ERR flags, CAS value and marks are all 0");
  if (!args.Done(context.reply)) return;
  PassCas(header.cas, context.time_of_day());
  access.Find();
  if (access.string() == nullptr) return context.reply.Null();
  access.SetHeader(header);
  context.reply.Ok();
}

constexpr CommandSpec kMcMark = {
    .name = "mc.mark",
    .arity = Exactly(5),
    .group = Group::kString,
    .since = "8.0.0",
    .flags = kWrite | kDenyOom | kSystemCommand,
    .keys = {OneKey(1, kKeyReadWrite | kKeyUpdate)},
    .syntax = "key flags cas marks",
    .complexity = "O(N) with N the size of the value",
    .summary = "Sets a string's memcached flags, CAS value and state, as logs and replicas do.",
    .available = {.refusal = kKeepNoItems}};

}  // namespace

void RegisterItemWriteCommands(CommandRegistry& registry) {
  registry.Add(kMcSet, McSet);
  registry.Add(kMcDel, McDel);
  registry.Add(kMcIncr, McIncr);
  registry.Add(kMcMark, McMark);
}

}  // namespace torc

#include "types/item/item_access.h"

#include <algorithm>
#include <string>

#include "memcached/item_reply.h"
#include "types/item/cas_clock.h"

namespace torc {

bool ItemAccess::ParseFlags() {
  const std::string_view error =
      memcached::ParseMetaFlags(context_.argv[2], memcached::kCommandLetters, &flags_);
  if (!error.empty()) context_.reply.Error("ERR " + std::string(error));
  return error.empty();
}

void ItemAccess::Find() {
  found_ = context_.Find(key_);
  header_ = string() == nullptr ? ItemHeader() : ItemHeaderOf(*string());
}

int64_t ItemAccess::DeadlineOf(int64_t exptime) const {
  if (exptime == 0) return Entry::kNoExpiry;
  if (exptime < 0) return 0;
  return memcached::UnixMsOfExptime(exptime, context_.time_of_day().value());
}

uint64_t ItemAccess::FreshCas() const {
  // The key may have been loaded from a snapshot of a server whose clock was ahead.
  PassCas(header_.cas, context_.time_of_day());
  return NextCas(context_.time_of_day(), context_.Owner(key_).rng());
}

uint64_t ItemAccess::CasOfWrite() const {
  if (flags_.new_cas != 0) return flags_.new_cas;
  return flags_.Has('c') || header_.cas != 0 ? FreshCas() : 0;
}

void ItemAccess::Write(const ItemVersion& item, const std::string_view* tail) {
  if (HasPassed(item.expiry_ms)) {
    if (is_taken()) Remove();
    return;
  }
  const StringPlace where = place();
  const bool has_events = context_.services.feed->wants_events();
  if (has_events && tail == nullptr) {
    context_.NotifyOverwrite(where.db, key_.text, TypeFound(found_), ValueType::kString);
  }
  SetItem(where, item.header, item.text, item.expiry_ms);
  context_.Changed(EventClass::kString, tail == nullptr ? "set" : "append", key_.text);
  if (!context_.recording()) return;
  if (tail != nullptr) {
    context_.Replay({"APPEND", std::string(key_.text), std::string(*tail)});
  } else {
    if (item.expiry_ms != Entry::kNoExpiry) {
      context_.Notify(where.db, EventClass::kGeneric, "expire", key_.text);
    }
    ReplayString(context_, key_.text, item.text, item.expiry_ms);
  }
  if (!item.header.empty()) ReplayItemHeader(context_, key_.text, item.header);
}

// The value stays, so no event is sent, and the access clock does not count a write.
void ItemAccess::SetHeader(const ItemHeader& new_header) {
  const uint32_t clock = found_.entry->clock();
  SetItem(place(), new_header, StringView(*found_.entry).text(), found_.entry->expiry_ms())
      ->set_clock(clock);
  context_.ChangedSilently();
  ReplayItemHeader(context_, key_.text, new_header);
  Find();
}

void ItemAccess::SetDeadline(int64_t expiry_ms) {
  if (expiry_ms == found_.entry->expiry_ms()) return;
  if (HasPassed(expiry_ms)) return Remove();
  context_.Owner(key_).SetExpiry(context_.session.db, key_, found_, expiry_ms);
  const bool persists = expiry_ms == Entry::kNoExpiry;
  context_.Changed(EventClass::kGeneric, persists ? "persist" : "expire", key_.text);
  if (!context_.recording()) return;
  const std::string name(key_.text);
  context_.Replay(persists ? ReplayForm{"PERSIST", name}
                           : ReplayForm{"PEXPIREAT", name, std::to_string(expiry_ms)});
}

void ItemAccess::Reply(const ItemVersion& item, const ItemUse& use) const {
  constexpr uint64_t kBasicLetters = memcached::LetterSet("vfc");
  constexpr uint64_t kDetailLetters = memcached::LetterSet("tslh");
  constexpr uint8_t kAlwaysTold =
      memcached::kStateStale | memcached::kStateWonBefore | memcached::kStateWon;
  ReplyWriter& reply = context_.reply;
  const bool has_details = (flags_.letters & kDetailLetters) != 0 || (use.state & kAlwaysTold) != 0;
  if (!has_details && (flags_.letters & kBasicLetters) == 0) return reply.Ok();
  reply.Array(has_details ? 7 : 3);
  flags_.Has('v') && !use.hides_value ? reply.Bulk(item.text) : reply.Null();
  reply.Integer(item.header.flags);
  reply.Integer(flags_.Has('c') ? static_cast<int64_t>(item.header.cas) : 0);
  if (!has_details) return;
  const int64_t left_ms = std::max<int64_t>(item.expiry_ms - context_.now.value(), 0);
  reply.Integer(item.expiry_ms == Entry::kNoExpiry ? -1 : left_ms / 1000 + (left_ms % 1000 > 0));
  reply.Integer(static_cast<int64_t>(item.text.size()));
  reply.Integer(use.idle_s);
  reply.Integer(use.state);
}

}  // namespace torc

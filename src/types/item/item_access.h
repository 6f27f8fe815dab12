#pragma once

// ItemAccess: what the MC.* commands share. One call's key and flags, the item as it was found, and
// the ways to change it and to reply.

#include <cstdint>
#include <string_view>

#include "command/context.h"
#include "command/pool/pool_writes.h"
#include "memcached/meta_flags.h"
#include "types/string/string.h"

namespace torc {

// An item as it is, or is about to be.
struct ItemVersion {
  ItemHeader header = {};
  std::string_view text = {};
  int64_t expiry_ms = Entry::kNoExpiry;
};

// What only reads report.
struct ItemUse {
  int64_t idle_s = 0;
  uint8_t state = 0;  // memcached::ItemState
  bool hides_value = false;
};

class ItemAccess {
 public:
  // The key is the command's first argument. The context must outlive the object.
  explicit ItemAccess(CommandContext& context)
      : context_(context), key_(context.Key(context.argv[1])) {}

  // Parses the second argument. If it is wrong, replies the error and returns false.
  bool ParseFlags();
  const memcached::MetaFlags& flags() const { return flags_; }
  const KeyRef& key() const { return key_; }

  // Looks the key up, for the methods below.
  void Find();
  // Whether the key exists, with any type.
  bool is_taken() const { return found_.entry != nullptr; }
  // Null unless it holds a string. Valid until the key is changed.
  const Entry* string() const {
    return is_taken() && found_.entry->type() == ValueType::kString ? found_.entry : nullptr;
  }
  // Of that string; else empty.
  const ItemHeader& header() const { return header_; }
  // Whether C names another version. An item without a CAS value matches none.
  bool CasDiffers() const { return header_.cas == 0 || header_.cas != flags_.cas; }

  // The deadline for an expiration time of memcached's.
  int64_t DeadlineOf(int64_t exptime) const;
  // The deadline that the key's pool makes of one.
  int64_t InPool(int64_t expiry_ms) const { return DeadlineInPool(context_, key_, expiry_ms); }
  uint64_t FreshCas() const;
  // The CAS of the next version: E's, a fresh one if clients use it on this key, or else none.
  uint64_t CasOfWrite() const;

  // Replaces the key's value, or deletes the key if the deadline has passed. `tail`, if not null, is
  // what the text has more than the old one, and is logged in its place.
  void Write(const ItemVersion& item, const std::string_view* tail = nullptr);
  // Gives a string a header that is not empty, and keeps its value.
  void SetHeader(const ItemHeader& new_header);
  // Deletes the key if the deadline has passed.
  void SetDeadline(int64_t expiry_ms);
  void Remove() { context_.Delete(key_, found_); }

  // Replies as much of the item as the flags ask for.
  void Reply(const ItemVersion& item, const ItemUse& use = {}) const;

 private:
  StringPlace place() const { return {&context_.Owner(key_), context_.session.db, key_, found_}; }
  bool HasPassed(int64_t expiry_ms) const {
    return expiry_ms != Entry::kNoExpiry && expiry_ms <= context_.now.value();
  }

  CommandContext& context_;
  KeyRef key_;
  memcached::MetaFlags flags_;
  Keyspace::Found found_;
  ItemHeader header_;
};

}  // namespace torc

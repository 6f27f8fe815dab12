#pragma once

// What nodes tell one another about available keys (FORMAT.md has the bytes).
//
//   kItems                                       new states of items, as they were written
//   kStore → kStored, kFull                      the same, where a client waits for it
//   kFetch → kFetched → kItems                   a read of several copies, and its repair
//   kTop → kGroups → kSlots → kLeaves → kSummaries → kItems, kWant → kItems      repair
//   kConfirm → kConfirmed, kItems, kWant; kForget                                release
//
// Each message is an answer to nothing but itself: one that is lost or comes twice changes nothing,
// and the next round begins anew.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "available/item.h"
#include "available/table.h"
#include "base/ids.h"

namespace torc::available {

inline constexpr size_t kGroupCount = 128;  // of slots
inline constexpr size_t kGroupSlots = kSlotCount / kGroupCount;
inline constexpr size_t kLeavesMax = ItemTable::kLeavesMax;
// A message is ended when it has become so long.
inline constexpr size_t kMessageBytesGoal = size_t{256} << 10;
// What a turn writes or sends of a large batch: its thread has heartbeats to send as well.
inline constexpr size_t kTurnBytesGoal = size_t{4} << 20;

struct NamedItem {
  std::string name;
  Item item;
  Slot slot = ItemTable::SlotOf(name);
  bool operator==(const NamedItem&) const = default;
};

// An item's state, by the hashes of its name and of all of it.
struct Summary {
  uint64_t name_hash = 0;
  uint64_t digest = 0;
  auto operator<=>(const Summary&) const = default;
};
std::vector<uint64_t> NameHashesOf(const std::vector<Summary>& summaries);

// What a read is about (read_repair.h), and the digest of the sender's items there.
struct Scope {
  std::string name;
  uint64_t digest = 0;
  bool operator==(const Scope&) const = default;
};

struct Message {
  enum class Kind : uint8_t {
    kItems,      // items
    kTop,        // digests: one, of all slots that both have
    kGroups,     // digests: of each group of slots
    kSlots,      // place: the group; digests: of its slots
    kLeaves,     // place: the slot; digests: of its leaves, a power of two
    kSummaries,  // place: the slot; leaf_count; leaves: those that the summaries are of, all of them
    kWant,       // place: the slot; digests: hashes of names
    kConfirm,  // place: the slot; summaries: have you had them like that for `number` microseconds?
    kConfirmed,  // place: the slot; summaries: those that it has
    kForget,     // place: the slot; summaries: items without a value that every owner has
    kStore,      // number; items, also of slots that others own
    kStored,     // number: the question's
    kFull,       // number: the same, but there is no room for them
    kFetch,      // number; scopes
    kFetched,    // number: the question's, or 0 if more follows; scopes: those that differ; items
  };
  Kind kind{};
  uint16_t place = 0;
  uint64_t number = 0;
  uint16_t leaf_count = 1;
  std::vector<uint16_t> leaves{};
  std::vector<uint64_t> digests{};
  std::vector<Summary> summaries{};
  std::vector<Scope> scopes{};
  std::vector<NamedItem> items{};
  bool operator==(const Message&) const = default;
};

std::string EncodeMessage(const Message& message);
// Nothing if the bytes are no message.
std::optional<Message> DecodeMessage(std::string_view bytes);

// Adds to an encoded message of a kind that has items: they are its end.
void AddItem(std::string_view name, const Item& item, std::string* out);

}  // namespace torc::available

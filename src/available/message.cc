#include "available/message.h"

#include <bit>
#include <utility>

#include "available/item_codec.h"
#include "available/item_name.h"
#include "base/bytes.h"

namespace torc::available {
namespace {

using What = Message::Kind;

bool HasDigests(What kind) {
  return kind == What::kTop || kind == What::kGroups || kind == What::kSlots ||
         kind == What::kLeaves || kind == What::kWant;
}

// As many of a fixed size as there are bytes left.
template <typename Element, typename Read>
std::vector<Element> ReadRest(ByteReader* in, size_t element_bytes, const Read& read) {
  std::vector<Element> out;
  if (in->remaining() % element_bytes != 0) {
    in->Invalidate();
    return out;
  }
  out.reserve(in->remaining() / element_bytes);
  while (in->remaining() > 0) out.push_back(read());
  return out;
}

void ReadLeaves(ByteReader* in, Message* out) {
  out->leaf_count = in->U16();
  const size_t count = in->U16();
  if (!std::has_single_bit(out->leaf_count) || out->leaf_count > kLeavesMax ||
      count > out->leaf_count) {
    in->Invalidate();
  }
  for (size_t i = 0; i < count && in->ok(); ++i) {
    out->leaves.push_back(in->U16());
    const bool in_order = i == 0 || out->leaves[i - 1] < out->leaves[i];
    if (!in_order || out->leaves[i] >= out->leaf_count) in->Invalidate();
  }
}

void ReadItems(ByteReader* in, Message* out) {
  const size_t all_bytes = in->remaining();
  while (in->remaining() > 0) {
    const std::string_view name = in->Blob(kNameBytesMax + kNameFixedBytes);
    if (!ParseName(name)) in->Invalidate();
    auto item = DecodeItem(in);
    if (!item) return;
    // The others are likely to be as long.
    if (out->items.empty())
      out->items.reserve(std::min<size_t>(all_bytes / (all_bytes - in->remaining()) + 1, 4096));
    out->items.push_back({std::string(name), std::move(*item)});
  }
}

void ReadScopes(ByteReader* in, Message* out) {
  for (uint64_t count = in->Varint(); count > 0 && in->ok(); --count) {
    const std::string_view name = in->Blob(kNameBytesMax + kNameFixedBytes);
    if (!ParseName(name)) in->Invalidate();
    out->scopes.push_back({std::string(name), in->U64()});
  }
}

bool HasGoodShape(const Message& message) {
  switch (message.kind) {
    case What::kTop:
      return message.digests.size() == 1;
    case What::kGroups:
      return message.digests.size() == kGroupCount;
    case What::kSlots:
      return message.place < kGroupCount && message.digests.size() == kGroupSlots;
    case What::kLeaves:
      return std::has_single_bit(message.digests.size()) && message.digests.size() <= kLeavesMax;
    default:
      return true;
  }
}

}  // namespace

std::vector<uint64_t> NameHashesOf(const std::vector<Summary>& summaries) {
  std::vector<uint64_t> hashes;
  hashes.reserve(summaries.size());
  for (const Summary& summary : summaries) hashes.push_back(summary.name_hash);
  return hashes;
}

void AddItem(std::string_view name, const Item& item, std::string* out) {
  ByteWriter writer(out);
  writer.Blob(name);
  EncodeItem(item, &writer);
}

std::string EncodeMessage(const Message& message) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U8(static_cast<uint8_t>(message.kind));
  if (message.kind >= What::kStore) {
    out.U64(message.number);
    out.Varint(message.scopes.size());
    for (const Scope& scope : message.scopes) {
      out.Blob(scope.name);
      out.U64(scope.digest);
    }
  }
  if (message.kind == What::kItems || message.kind >= What::kStore) {
    for (const NamedItem& named : message.items) AddItem(named.name, named.item, &bytes);
    return bytes;
  }
  out.U16(message.place);
  if (HasDigests(message.kind)) {
    for (const uint64_t digest : message.digests) out.U64(digest);
    return bytes;
  }
  out.U64(message.number);
  if (message.kind == What::kSummaries) {
    out.U16(message.leaf_count);
    out.U16(static_cast<uint16_t>(message.leaves.size()));
    for (const uint16_t leaf : message.leaves) out.U16(leaf);
  }
  for (const Summary& summary : message.summaries) {
    out.U64(summary.name_hash);
    out.U64(summary.digest);
  }
  return bytes;
}

std::optional<Message> DecodeMessage(std::string_view bytes) {
  ByteReader in(bytes);
  Message message;
  const uint8_t kind = in.U8();
  if (!in.ok() || kind > static_cast<uint8_t>(What::kFetched)) return std::nullopt;
  message.kind = static_cast<What>(kind);
  if (message.kind >= What::kStore) {
    message.number = in.U64();
    ReadScopes(&in, &message);
  }
  if (message.kind == What::kItems || message.kind >= What::kStore) {
    ReadItems(&in, &message);
    return in.ok() ? std::optional(std::move(message)) : std::nullopt;
  }
  message.place = in.U16();
  if (message.place >= kSlotCount) return std::nullopt;
  if (HasDigests(message.kind)) {
    message.digests = ReadRest<uint64_t>(&in, 8, [&in] { return in.U64(); });
  } else {
    message.number = in.U64();
    if (message.kind == What::kSummaries) ReadLeaves(&in, &message);
    message.summaries = ReadRest<Summary>(&in, 16, [&in] {
      const uint64_t name_hash = in.U64();
      return Summary{name_hash, in.U64()};
    });
  }
  if (!in.ok() || !HasGoodShape(message)) return std::nullopt;
  return message;
}

}  // namespace torc::available

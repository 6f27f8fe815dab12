#pragma once

// Items as bytes, in the log and between nodes (FORMAT.md), and contexts, which say to a coordinator
// what the client that brings one has seen. Equal items have equal bytes.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "available/item.h"
#include "base/buffer.h"
#include "base/bytes.h"

namespace torc::available {

// What a value may have: with as many versions as an item may have it still fits one frame.
inline constexpr size_t kValueBytesMax = size_t{512} << 10;
inline constexpr size_t kWritersMax = 1024;

void EncodeItem(const Item& item, ByteWriter* out);
void EncodeItem(const Item& item, Buffer* out);
// Nothing if the bytes are no item; the reader has failed then.
std::optional<Item> DecodeItem(ByteReader* in);
// What this process has encoded, as it was.
Item DecodeOwnItem(ByteReader* in);

// What a reader of the item knows, for a later write of the same key in the same cluster. It only
// ever supersedes values that are there, so one that was made up can do no more than a plain write.
std::string EncodeContext(const VersionVector& seen, std::string_view name, uint64_t cluster);
enum class ContextFault : uint8_t { kNone, kDamaged, kOtherCluster, kOtherItem };
ContextFault DecodeContext(std::string_view bytes, std::string_view name, uint64_t cluster,
                           VersionVector* seen);

}  // namespace torc::available

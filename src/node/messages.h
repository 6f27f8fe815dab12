#pragma once

// What one node forwards to others: the payload of a forward frame (FORMAT.md).

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace torc::cluster {

// A message for the subscribers of a channel, on whatever node they are.
std::string EncodeMessage(std::string_view channel, std::string_view message);
// Nothing if the bytes are not exactly that. Views into them.
std::optional<std::pair<std::string_view, std::string_view>> DecodeMessage(std::string_view bytes);

// What owners of available keys tell one another (available/FORMAT.md).
std::string EncodeAvailable(std::string_view message);
std::optional<std::string_view> DecodeAvailable(std::string_view bytes);

// A node that is nearly full asks a primary to evict so many bytes (shared_eviction.h).
std::string EncodeEviction(uint64_t wanted_bytes);
std::optional<uint64_t> DecodeEviction(std::string_view bytes);

}  // namespace torc::cluster

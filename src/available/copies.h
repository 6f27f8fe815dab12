#pragma once

#include <cstddef>
#include <cstdint>

namespace torc::available {

// How many nodes have a write before it is acknowledged, of as many as a slot has owners.
enum class Copies : uint8_t { kOne, kMost, kAll };
inline constexpr size_t kCopiesKinds = 3;

}  // namespace torc::available

#pragma once

// The eviction policies, under the names that maxmemory-policy gives them: which keys may go, and
// what an entry's access clock must remember so that the right ones do.

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "base/config.h"

namespace torc {

enum class EvictionPolicy : uint8_t {
  kNoEviction,
  kAllkeysLru,
  kAllkeysLfu,
  kAllkeysRandom,
  kAllkeysFifo,
  kAllkeysS3Fifo,
  kAllkeysLrm,
  kVolatileLru,
  kVolatileLfu,
  kVolatileRandom,
  kVolatileFifo,
  kVolatileTtl,
  kVolatileLrm,
  kVolatileS3Fifo,
};
inline constexpr size_t kEvictionPolicyCount = 14;

// For sets of policies.
constexpr uint32_t BitOf(EvictionPolicy policy) {
  return 1U << static_cast<int>(policy);
}

// What the access clock of an entry holds (access_clock.h).
enum class ClockKind : uint8_t { kLru, kLrm, kLfu, kFifo, kS3Fifo };
inline constexpr size_t kClockKindCount = 5;

// Which keys a policy may take.
enum class KeyScope : uint8_t { kAll, kVolatile };

// All of them, in the order in which Redis names those it knows.
std::span<const ConfigChoice> EvictionPolicyChoices();
std::string_view NameOf(EvictionPolicy policy);

// Policies that look at no clock keep the time of the last use, for OBJECT IDLETIME.
constexpr ClockKind ClockKindOf(EvictionPolicy policy) {
  switch (policy) {
    case EvictionPolicy::kAllkeysLfu:
    case EvictionPolicy::kVolatileLfu:
      return ClockKind::kLfu;
    case EvictionPolicy::kAllkeysFifo:
    case EvictionPolicy::kVolatileFifo:
      return ClockKind::kFifo;
    case EvictionPolicy::kAllkeysS3Fifo:
    case EvictionPolicy::kVolatileS3Fifo:
      return ClockKind::kS3Fifo;
    case EvictionPolicy::kAllkeysLrm:
    case EvictionPolicy::kVolatileLrm:
      return ClockKind::kLrm;
    default:
      return ClockKind::kLru;
  }
}

constexpr KeyScope ScopeOf(EvictionPolicy policy) {
  return policy >= EvictionPolicy::kVolatileLru ? KeyScope::kVolatile : KeyScope::kAll;
}

constexpr bool IsRandom(EvictionPolicy policy) {
  return policy == EvictionPolicy::kAllkeysRandom || policy == EvictionPolicy::kVolatileRandom;
}

constexpr bool MayEvictUnder(EvictionPolicy policy, bool has_expiry) {
  return policy != EvictionPolicy::kNoEviction && (has_expiry || ScopeOf(policy) == KeyScope::kAll);
}

// The policy that ranks keys as this one does, or else by their last use, and may take any.
constexpr EvictionPolicy OverAllKeys(EvictionPolicy policy) {
  switch (policy) {
    case EvictionPolicy::kVolatileLfu:
      return EvictionPolicy::kAllkeysLfu;
    case EvictionPolicy::kVolatileRandom:
      return EvictionPolicy::kAllkeysRandom;
    case EvictionPolicy::kVolatileFifo:
      return EvictionPolicy::kAllkeysFifo;
    case EvictionPolicy::kVolatileLrm:
      return EvictionPolicy::kAllkeysLrm;
    case EvictionPolicy::kVolatileS3Fifo:
      return EvictionPolicy::kAllkeysS3Fifo;
    case EvictionPolicy::kNoEviction:
    case EvictionPolicy::kVolatileLru:
    case EvictionPolicy::kVolatileTtl:
      return EvictionPolicy::kAllkeysLru;
    default:
      return policy;
  }
}

}  // namespace torc

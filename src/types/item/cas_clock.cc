#include "types/item/cas_clock.h"

#include <atomic>

namespace torc {
namespace {

constexpr int kCasCounterBits = 20;
constexpr int64_t kCasAheadMsMax = 86'400'000;

constinit std::atomic<uint64_t> last_cas = 0;

uint64_t FirstCasAt(int64_t unix_ms) {
  return static_cast<uint64_t>(unix_ms) << kCasCounterBits;
}

void RaiseLastCas(uint64_t cas) {
  uint64_t last = last_cas.load(std::memory_order_relaxed);
  while (last < cas && !last_cas.compare_exchange_weak(last, cas, std::memory_order_relaxed)) {
  }
}

}  // namespace

uint64_t NextCas(UnixMs now, Rng& rng) {
  const uint64_t first = FirstCasAt(now.value());
  if (last_cas.load(std::memory_order_relaxed) < first) {
    RaiseLastCas(first + rng.Below(uint64_t{1} << (kCasCounterBits - 1)));
  }
  return last_cas.fetch_add(1, std::memory_order_relaxed) + 1;
}

void PassCas(uint64_t cas, UnixMs now) {
  if (cas < FirstCasAt(now.value() + kCasAheadMsMax)) RaiseLastCas(cas);
}

}  // namespace torc

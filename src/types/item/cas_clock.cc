#include "types/item/cas_clock.h"

#include <atomic>

namespace torc {
namespace {

constexpr int kCasCounterBits = 20;
constexpr int64_t kCasAheadMsMax = 86'400'000;
constexpr uint64_t kCasJumpMax = 1 << 15;

constinit std::atomic<uint64_t> last_cas = 0;
// The last value that came from elsewhere and raised the clock. Its issuer goes on from it too.
constinit std::atomic<uint64_t> foreign_cas = 0;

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
  const bool is_foreign =
      last_cas.load(std::memory_order_relaxed) == foreign_cas.load(std::memory_order_relaxed);
  const uint64_t step = is_foreign ? 1 + rng.Below(kCasJumpMax) : 1;
  return last_cas.fetch_add(step, std::memory_order_relaxed) + step;
}

void PassCas(uint64_t cas, UnixMs now) {
  if (cas <= last_cas.load(std::memory_order_relaxed)) return;
  if (cas >= FirstCasAt(now.value() + kCasAheadMsMax)) return;
  foreign_cas.store(cas, std::memory_order_relaxed);
  RaiseLastCas(cas);
}

}  // namespace torc

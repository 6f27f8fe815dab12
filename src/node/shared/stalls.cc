#include "node/shared/stalls.h"

#include "base/log.h"

namespace torc::cluster {

void Stalls::NoteTurn(MonoUs now) {
  constexpr int64_t kBetweenLinesUs = 10'000'000;
  const MonoUs before = turned_.load(std::memory_order_relaxed);
  began_.store(LastBegan(now), std::memory_order_relaxed);
  turned_.store(now, std::memory_order_release);
  if (before == kNever || now < before + kStallUs || now < logs_from_) return;
  logs_from_ = now + kBetweenLinesUs;
  Log(LogLevel::kNotice,
      "Cluster: this node has stood still for %lld ms, so others may take it for failed. It lacks "
      "CPU, was suspended, or waits for swap or its disk",
      static_cast<long long>((now - before) / 1000));
}

}  // namespace torc::cluster

#pragma once

// The real clock and the real entropy: what a program that embeds the engine usually gives it.

#include <cstdint>
#include <memory>

#include "torc/env.h"

namespace torc {

class SteadyCounter;

// MonoNs reads the processor's counter where it is invariant and its rate is known (measured once,
// at construction, over a few milliseconds), else the system's monotonic clock.
class SystemClock final : public Clock {
 public:
  SystemClock();
  ~SystemClock() override;
  int64_t WallMs() override;
  int64_t WallUs() override;
  int64_t MonoNs() override;

 private:
  std::unique_ptr<SteadyCounter> counter_;  // null: there is no usable one
};

class SystemEntropy final : public Entropy {
 public:
  uint64_t Seed() override;
};

}  // namespace torc

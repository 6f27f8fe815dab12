#pragma once

#include "base/log.h"

namespace torc::cluster::sim {

// A fixture: the simulated nodes log nothing.
class Quiet {
 public:
  Quiet() { SetLogLevel(LogLevel::kNothing); }
  ~Quiet() { SetLogLevel(before_); }
  Quiet(const Quiet&) = delete;
  Quiet& operator=(const Quiet&) = delete;

 private:
  LogLevel before_ = CurrentLogLevel();
};

}  // namespace torc::cluster::sim

#pragma once

// The clock of leases and elections: it counts the time in which the machine was suspended, too, so
// that a node which wakes up knows that its lease is over. Threads compare its readings.

#include "base/ids.h"

namespace torc::cluster {

MonoUs BootNow();

}  // namespace torc::cluster

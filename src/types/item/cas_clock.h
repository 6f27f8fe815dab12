#pragma once

// CAS values come from a hybrid logical clock (Kulkarni et al. 2014): Unix milliseconds in the high
// bits, a counter in the low 20.
//
// Within a process they only grow. The clock also passes every value that is replayed from a log or
// a primary, so a restart or a failover continues above all that were acknowledged. Values of keys
// that were deleted before a snapshot are not seen again: these are passed because time has moved on.
// If it has been set back as well, they are met only by chance, since the counter starts at random in
// each millisecond. It also jumps at random past a replayed value, so that the nodes of a cluster,
// which replay each other's, give two keys the same value only by chance.
//
// There is one clock for the process, as there is one time of day: a key passes between keyspaces
// (shards, copies, transactions) that have nothing else in common. Thread-safe.

#include <cstdint>

#include "base/ids.h"
#include "base/rng.h"

namespace torc {

// Never 0, and below 2^63.
uint64_t NextCas(UnixMs now, Rng& rng);
// Later values are greater, unless `cas` is more than a day ahead: a client has chosen that one.
void PassCas(uint64_t cas, UnixMs now);

}  // namespace torc

#pragma once

// Makes RocksDB take every failure of its files for a full disk: a quota, EIO, no descriptor left.
//
// From a full disk RocksDB 7.8 recovers by itself, trying every five seconds. After any other error it
// waits for DB::Resume, which can hang for good: a flush job that starts while no recovery is under way
// returns without taking its request from the queue, and the request then counts as scheduled for ever.
// The recovery from a full disk stays under way until it has succeeded.
//
// Nothing is written to a file that has failed. RocksDB deletes it, and writes a new one from memory.

#include <rocksdb/env.h>

#include <cstdint>
#include <memory>
#include <string>

namespace torc {

// RocksDB tries again only when a file of `room_bytes` can be allocated in `folder`. The result does not
// depend on the lifetime of `base`.
std::unique_ptr<rocksdb::Env> RetryingRocksEnv(const rocksdb::Env& base, std::string folder,
                                               uint64_t room_bytes);

// The status as text, with the error that the system reported.
std::string TextOfRocks(const rocksdb::Status& status);

}  // namespace torc

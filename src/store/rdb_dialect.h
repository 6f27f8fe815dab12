#pragma once

#include <cstdint>

namespace torc {

// How an RDB file has the TTLs of hash fields: beside the record, in version 10, which every Redis since 7.0
// loads without them; or as Redis 7.4 or Valkey 9 has them, in a version that older ones refuse.
enum class RdbDialect : uint8_t { kOwn, kRedis, kValkey };

}  // namespace torc

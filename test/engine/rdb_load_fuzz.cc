// Any bytes as an RDB file: it is loaded or refused, and what was loaded is saved and loaded again
// without a difference. Checksums are not asked for, or no changed input would come far.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "support/fake_clock.h"
#include "support/rdb_round_trip.h"
#include "support/test_shard.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  torc::FakeClock clock;
  torc::TestShard first({}, &clock);
  const std::string_view bytes(reinterpret_cast<const char*>(data), size_bytes);
  if (torc::LoadRdbBytes(bytes, first.shard()).ok()) torc::CheckRdbRoundTrip(first.shard());
  return 0;
}

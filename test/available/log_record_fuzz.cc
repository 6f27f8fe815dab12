// Arbitrary bytes as a log: read as far as it is one, and what a node makes of it can be written and
// read again.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "available/coordinator.h"
#include "base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  using namespace torc;
  using namespace torc::available;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size_bytes);
  Coordinator node{NodeId(1)};
  node.Recover(bytes, {});
  std::string snapshot;
  ItemTable::Cursor cursor;
  node.AppendSnapshot(&cursor, SIZE_MAX / 2, &snapshot);
  TORC_CHECK(cursor.slot == kSlotCount, "all of it");
  Coordinator twin{NodeId(1)};
  TORC_CHECK(twin.Recover(snapshot, {}), "a snapshot can be read");
  TORC_CHECK(twin.table().item_count() == node.table().item_count(), "and has every item");
  return 0;
}

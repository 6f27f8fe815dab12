#include "store/tier/damaged_rows.h"

#include <doctest/doctest.h>

namespace torc {
namespace {

TEST_CASE("a damaged row that a snapshot reads after its table has gone is not remembered") {
  const Status damaged = Status::Corruption("a block's checksum is wrong");
  DamagedRows rows;
  rows.AddTable(1);
  rows.Note(damaged, {.table = 1, .hash = 7, .key = "key"});
  CHECK(rows.HasAnyOf(1));
  rows.ForgetTable(1);
  CHECK(rows.count() == 0);
  rows.Note(damaged, {.table = 1, .hash = 8, .key = "key"});
  CHECK(rows.count() == 0);
  CHECK(rows.read_errors() == 2);
}

}  // namespace
}  // namespace torc

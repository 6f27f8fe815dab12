#include "store/tier/cold_row.h"

#include <doctest/doctest.h>

#include <string>

#include "support/memory_cold_store.h"

namespace torc {
namespace {

std::string BytesOfRow(const ColdRow& row) {
  Buffer out;
  row.AppendHeader(&out);
  out.Append(row.value);
  return std::string(out.view());
}

TEST_CASE("a row's class is at most an eighth above its size") {
  for (size_t bytes = 0; bytes < size_t{1} << 30; bytes += 1 + bytes / 37) {
    const RowFacts facts{.size_class = RowFacts::ClassOf(bytes)};
    REQUIRE(facts.bytes() >= bytes + 32);
    REQUIRE(facts.bytes() <= (bytes + 32) * 9 / 8);
  }
}

TEST_CASE("a row is read as it was written, and not if it is cut") {
  for (const RowFacts facts :
       {RowFacts{.size_class = 20}, RowFacts{.size_class = 20, .expiry_ms = 5, .deadline_ms = 5},
        RowFacts{.size_class = 20, .expiry_ms = 5, .deadline_ms = 4},
        RowFacts{.size_class = 20, .deadline_ms = 4}}) {
    const std::string bytes = BytesOfRow({.type = ValueType::kHash,
                                          .encoding = 3,
                                          .boxed = true,
                                          .clock = 77,
                                          .facts = facts,
                                          .value = "v"});
    const std::optional<ColdRow> row = ColdRow::Parse(bytes);
    REQUIRE(row);
    CHECK(row->facts == facts);
    CHECK(BytesOfRow(*row) == bytes);
    for (size_t size = 0; size < bytes.size(); ++size)
      CHECK(!ColdRow::Parse(bytes.substr(0, size)));
  }
}

TEST_CASE("a row is found although the filter has told another key's size") {
  MemoryColdStore store;
  const RowName small{1, 9, "small"};
  const RowName large{1, 9, "large"};
  const RowFacts large_facts{.size_class = RowFacts::ClassOf(1000)};
  store.rows[small.Head()] = BytesOfRow({.facts = {.size_class = 20}, .value = "s"});
  store.rows[large.Head()] = BytesOfRow({.facts = large_facts});
  store.rows[large.Body()] = BytesOfRow({.facts = large_facts, .value = "l"});
  std::string bytes;
  CHECK(ReadRow(store, small, RowSize::kLarge, &bytes).ok());
  CHECK(bytes.back() == 's');
  CHECK(ReadRow(store, large, RowSize::kSmall, &bytes).ok());
  CHECK(bytes.back() == 'l');
  CHECK(ReadRow(store, {1, 9, "third"}, RowSize::kLarge, &bytes).code() == StatusCode::kNotFound);
  store.rows.erase(large.Body());
  CHECK(ReadRow(store, large, RowSize::kLarge, &bytes).code() == StatusCode::kCorruption);
}

}  // namespace
}  // namespace torc

#pragma once

// A key as the ColdStore has it: a *row*. FORMAT.md has the bytes.
//
// Rows are sorted as tables are walked, by the key's hash. Each has a *head*, which holds a small value
// too. A large value is in a *body* of its own, so that scans pass no large values and the LSM tree
// does not rewrite them. A row that has a deadline is listed under it as well.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/buffer.h"
#include "store/entry.h"
#include "store/tier/cold_filter.h"
#include "store/tier/cold_store.h"

namespace torc {

inline constexpr int64_t kNoColdDeadline = INT64_MAX;
// Values of the store from this size on are bodies.
inline constexpr size_t kColdBodyBytesMin = 512;

// What is known of a row without its value. An entry that was read from it tells all of this.
struct RowFacts {
  // The facts of an entry's row. It must have one.
  static RowFacts Of(const Entry& entry);
  // The class of a row with a key and a value of so many bytes; never 0.
  static uint8_t ClassOf(size_t key_and_value_bytes);
  // The class of the smallest row of that size.
  static uint8_t LeastClassOf(RowSize size);

  // What the row counts for: its size, rounded up by at most an eighth.
  uint64_t bytes() const { return uint64_t{8U + (size_class & 7U)} << (size_class >> 3); }
  RowSize size() const { return bytes() > kColdBodyBytesMin ? RowSize::kLarge : RowSize::kSmall; }
  bool has_expiry() const { return expiry_ms != Entry::kNoExpiry; }
  bool operator==(const RowFacts&) const = default;

  uint8_t size_class = 0;
  int64_t expiry_ms = Entry::kNoExpiry;
  int64_t deadline_ms = kNoColdDeadline;  // the earliest of the key's and its parts'
};

struct ColdRow {
  // Nothing if the bytes are no head or body. `value` views them.
  static std::optional<ColdRow> Parse(std::string_view bytes);
  // Appends all but the value.
  void AppendHeader(Buffer* out) const;

  ValueType type = ValueType::kString;
  uint8_t encoding = 0;
  bool boxed = false;
  uint32_t clock = 0;
  RowFacts facts{};
  std::string_view value{};  // as ColdCodec writes it; empty in the head of a large row
};

// Where a row is.
struct RowName {
  std::string Head() const;
  std::string Body() const;
  std::string Deadline(int64_t deadline_ms) const;

  uint64_t table = 0;
  uint64_t hash = 0;
  std::string_view key;
};

// The keys of the store from this one up to that of the next table are the table's.
std::string ColdTablePrefix(uint64_t table);

// Reads the head or body that holds the row's value. `likely` is what the filter says: if it is right,
// one Get is enough. kNotFound if there is no such row.
Status ReadRow(ColdReader& reader, const RowName& name, RowSize likely, std::string* bytes);

// Visits the heads of a table with hashes from `first` to `last`, while `visit` returns true.
struct HashRange {
  uint64_t first = 0;
  uint64_t last = UINT64_MAX;
};
using VisitHead = std::function<bool(const RowName& name, const ColdRow& head)>;
Status ScanHeads(ColdReader& reader, uint64_t table, HashRange hashes, const VisitHead& visit);

// The same, but it goes on behind what cannot be read, and leaves that error in `*damage`. It returns
// only a passing failure.
Status ScanReadableHeads(ColdReader& reader, uint64_t table, HashRange hashes,
                         const VisitHead& visit, Status* damage);

// Visits the rows of a table that have deadlines from `from_ms` on, the earliest first.
using VisitDeadline = std::function<bool(const RowName& name, int64_t deadline_ms)>;
Status ScanDeadlines(ColdReader& reader, uint64_t table, int64_t from_ms,
                     const VisitDeadline& visit);

Status DamagedRow();

}  // namespace torc

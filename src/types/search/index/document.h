#pragma once

// Document: all that an index has taken from one key. Whether it meets a query is decided on this
// record alone; the trees of the index only say which records are worth a look.

#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"
#include "types/search/index/term_dictionary.h"

namespace torc {

// A term at one place of a document.
struct Occurrence {
  // Positions run on through the fields. Later words of a longer document share the last position.
  static constexpr int kPositionBits = 22;
  static constexpr uint32_t kPositionMax = (1U << kPositionBits) - 1;
  static_assert(IndexDefinition::kFieldsMax <= 1U << (32 - kPositionBits));

  FieldIndex field() const { return static_cast<FieldIndex>(place >> kPositionBits); }
  uint32_t position() const { return place & kPositionMax; }
  auto operator<=>(const Occurrence&) const = default;

  TermId term = 0;
  uint32_t place = 0;  // the field, then the position
};

// A value that is no text.
struct Measure {
  FieldIndex field = 0;
  uint32_t vector = 0;  // VectorIndex::Handle
  double value = 0;     // a number, or a latitude
  double longitude = 0;
};

struct Document {
  static constexpr int64_t kNever = INT64_MAX;

  std::string key;
  uint64_t fingerprint = 0;    // of the values that it was made of
  int64_t expiry_ms = kNever;  // the key's
  uint32_t table_serial =
      0;  // ShardIndex::Part::table_serial when it was read; 0: unused or retired
  PartitionId partition;
  float score = 1;
  float length = 0;  // words, by the weights of their fields; likewise the next
  float frequency_max = 0;
  std::vector<Occurrence> occurrences;  // sorted
  std::vector<Measure> measures;        // by field
};

}  // namespace torc

#pragma once

// Deadlines of a value's parts (fields of a hash, members of a set) in RDB files. Version 10 has no word for them:
// they follow the record of their key as AUX fields, which Redis passes over.
//
//   AUX "torc-field-deadlines" listpack: deadline, part, deadline, part, …
//
// They come in batches, so that neither who writes nor who reads ever holds many of them at once.

#include <cstdint>
#include <functional>
#include <string_view>

#include "ds/compact_block.h"
#include "persist/rdb_packed.h"
#include "persist/rdb_reader.h"
#include "persist/rdb_writer.h"

namespace torc {

inline constexpr std::string_view kPartDeadlinesField = "torc-field-deadlines";

class PartDeadlineWriter {
 public:
  // `writer` must outlive this one.
  explicit PartDeadlineWriter(RdbWriter* writer) : writer_(writer) {}
  // Unix milliseconds, above 0.
  void Add(const CompactElement& part, int64_t deadline_ms);
  // To be called behind the last.
  void Finish();

 private:
  RdbWriter* writer_;
  ListpackBuilder batch_;
};

// If such a field comes next, reads up to its value and returns true.
bool TakePartDeadlinesHead(RdbReader& reader);
// The value of such a field: gives each deadline to `set`, which says whether there is such a part.
// Null if all was well, else what is wrong.
const char* ReadPartDeadlines(std::string_view batch,
                              const std::function<bool(std::string_view part, int64_t ms)>& set);

}  // namespace torc

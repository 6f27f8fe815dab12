#pragma once

// PipelineColumns: the names that steps use, and where the values behind them come from.
//
// Up to the first GROUPBY a row stands for a document, and a name that is not a column yet becomes
// one if the schema has it, or with LOAD * if a hash might. A GROUPBY starts afresh with its own
// columns. Every column of the last step is in the reply, in the order of its first mention.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "command/spec/arg_cursor.h"
#include "types/search/aggregate/pipeline_row.h"
#include "types/search/search_call.h"

namespace torc {

class PipelineColumns {
 public:
  static constexpr size_t kColumnsMax = 2048;

  // `definition` outlives it.
  explicit PipelineColumns(const IndexDefinition& definition) : definition_(definition) {}

  // Makes `name` stand for the number `index` of those that MakeRow is given, such as a score.
  void Offer(std::string_view name, size_t index);
  // The same for the distance that a range query returns under this name.
  void OfferDistance(std::string_view name);

  // These take names without the '@', and return the column. Errors go to `args`.
  size_t Load(std::string_view identifier, std::string_view name, ArgCursor& args);
  size_t Read(std::string_view name, ArgCursor& args);
  size_t Write(std::string_view name, ArgCursor& args);
  void LoadAll() { loads_all_ = true; }
  void AcceptAnyName() { accepts_any_name_ = true; }
  void BeginGroups();

  // Says what has to be loaded. It precedes MakeRow.
  void Describe(int dialect, Selection* selection);
  PipelineRow MakeRow(Hit hit, std::span<const std::optional<double>> offered,
                      PipelineLedger& ledger) const;
  // The NUMERIC field of the schema that a column of the first step is loaded from, or nothing.
  std::string_view NumericFieldOf(size_t column) const;

  const std::vector<std::string>& names() const { return names_; }
  bool Has(std::string_view name) const { return columns_.contains(name); }
  bool IsSet(std::string_view name, const PipelineRow& row) const {
    const auto found = columns_.find(name);
    return found != columns_.end() && !row.cell(found->second).is_absent();
  }
  bool is_grouped() const { return is_grouped_; }

 private:
  struct Source {
    enum class Kind : uint8_t { kKey, kOffered, kText, kNumber, kDistance, kJson };
    Kind kind = Kind::kKey;
    size_t index = 0;  // among the offered numbers, or in loads_
    size_t column = 0;
  };

  Source SourceOf(std::string_view identifier);
  size_t LoadIndexOf(std::string_view identifier);
  RowValue ValueOf(Source::Kind kind, const std::string& text) const;

  const IndexDefinition& definition_;
  std::vector<std::string> names_;
  std::map<std::string, size_t, std::less<>> columns_;  // of names_
  std::map<std::string, Source, std::less<>> offers_;
  std::vector<Source> sources_;
  std::vector<std::string> loads_;
  bool accepts_any_name_ = false;
  bool loads_all_ = false;
  bool loads_all_matches_ = false;
  bool is_grouped_ = false;
};

// Clients write a property's name with or without the '@'.
inline std::string_view PropertyName(std::string_view word) {
  return word.starts_with('@') ? word.substr(1) : word;
}

}  // namespace torc

#pragma once

// IndexSpec: one index as all shards know it. It never changes: FT.ALTER makes a new one.

#include <atomic>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "store/entry.h"
#include "types/search/aggregate/document_filter.h"
#include "types/search/definition.h"
#include "types/search/index/value_source.h"

namespace torc {

struct IndexSpec {
  // `words`: what follows the name in FT.CREATE. An error's message is the client's reply.
  static StatusOr<std::shared_ptr<IndexSpec>> Make(DbIndex db, std::string name,
                                                   std::vector<std::string> words);
  // The index after FT.ALTER. `added`: what follows SCHEMA ADD. Errors as above.
  StatusOr<std::shared_ptr<IndexSpec>> WithFields(std::span<const std::string_view> added) const;
  bool HasPrefixOf(std::string_view key) const;
  // Whether the key has one of the prefixes, and its value the type of the documents.
  bool Covers(const Entry& entry) const;
  // Of a field's name, else of a hash's field or a JSON path.
  ValueSource SourceOf(std::string_view field_name) const;

  DbIndex db{};
  std::string name{};
  std::vector<std::string> words{};
  uint64_t fingerprint = 0;  // of the words: equal on all nodes that have the same definition
  IndexDefinition definition{};
  std::vector<ValueSource> sources{};  // by FieldIndex
  std::optional<ValueSource> language_source{};
  std::optional<ValueSource> score_source{};
  std::optional<DocumentFilter> filter{};
  std::vector<ValueSource> filter_sources{};

  mutable std::atomic<size_t> unbuilt_shard_count = 0;  // that have not finished their first scan
  mutable std::atomic<uint64_t> stalled_shards = 0;  // a bit for each whose scan makes no progress
  mutable std::atomic<uint64_t> use_count = 0;
};

}  // namespace torc

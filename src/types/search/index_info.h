#pragma once

// FT.INFO.

#include <array>
#include <cstdint>
#include <span>
#include <string>

#include "resp/reply_writer.h"
#include "types/search/aggregate/cursor_table.h"
#include "types/search/index/matcher.h"
#include "types/search/index/shard_indexes.h"

namespace torc {

// Sums over shards and nodes. Documents and partitions count once; the others include copies.
struct IndexFigures {
  enum Count : uint8_t {
    kDocuments,
    kDocumentIds,
    kTerms,
    kPostings,
    kTermBytes,
    kVectorBytes,
    kDocumentBytes,
    kFailures,
    kKeys,
    kKeysScanned,
    kPartitionsUnscanned,
    kCountEnd
  };
  std::array<uint64_t, kCountEnd> counts{};
  std::string last_error{};
  std::string last_error_key{};
};

// A cursor is its user's on one index. Its owner is this, followed by the user's name.
inline std::string CursorOwnerPrefixOf(const IndexSpec& spec) {
  return std::to_string(spec.db.value()) + "/" + std::to_string(spec.name.size()) + "/" + spec.name;
}

IndexFigures FiguresOfIndex(const IndexSpec& spec, std::span<ShardIndexes* const> shards,
                            const PartitionSet& mask);
void ReplyIndexInfo(const IndexSpec& spec, const IndexFigures& figures, const CursorTable& cursors,
                    ReplyWriter& reply);

}  // namespace torc

#pragma once

// FT.INFO.

#include <array>
#include <cstdint>
#include <span>
#include <string>

#include "resp/reply_writer.h"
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

IndexFigures FiguresOfIndex(const IndexSpec& spec, std::span<ShardIndexes* const> shards,
                            const PartitionMask& mask);
void ReplyIndexInfo(const IndexSpec& spec, const IndexFigures& figures, size_t cursor_count,
                    ReplyWriter& reply);

}  // namespace torc

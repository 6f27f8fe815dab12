#pragma once

// SearchGathering: the answers to one round of a query (types/search/search_rounds.h), as they come
// from the nodes in pieces. Each partition is to be covered by exactly one answer.

#include <cstdint>
#include <string>
#include <vector>

#include "ds/partition_set.h"
#include "types/search/search_rounds.h"

namespace torc::cluster {

// A piece as it travels (types/search/FORMAT.md).
std::string EncodeAnswerPiece(AnswerPiece piece, size_t partition_count);

class SearchGathering {
 public:
  explicit SearchGathering(size_t partition_count)
      : partition_count_(partition_count), open_(PartitionSet::All(partition_count)) {}

  // A last piece counts if all before it have come, and no other has covered one of its partitions.
  // Returns whether its node has more to send.
  bool Take(std::string sent);
  // The partitions that no whole answer has covered.
  const PartitionSet& open() const { return open_; }
  size_t size_bytes() const { return size_bytes_; }
  // The bytes of the answers that have come whole, piece by piece.
  std::vector<std::string> TakeWholeAnswers();

 private:
  size_t partition_count_;
  PartitionSet open_;
  std::vector<AnswerPiece> pieces_;
  size_t size_bytes_ = 0;
};

}  // namespace torc::cluster

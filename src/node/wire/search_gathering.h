#pragma once

// SearchGathering: the answers to one round of a query, as they come
// from the nodes in pieces. Each partition is to be covered by exactly one answer.

#include <cstdint>
#include <string>
#include <vector>

#include "ds/partition_set.h"

namespace torc::cluster {

struct AnswerPiece {
  enum class Kind : char { kNone = '-', kBusy = '~', kMore = '>', kLast = '+' };
  Kind kind = Kind::kNone;  // kNone: this node has no such index, or none of the partitions
  PartitionSet partitions{};
  uint64_t run = 0;     // the same for all pieces of an answer
  uint32_t number = 0;  // of those before it
  std::string bytes{};
};

// A piece as it travels (node/FORMAT.md).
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

#pragma once

// The payload of transfer frames: a partition's snapshot for a replica that is too far behind the
// log, split into pieces because frames are limited in size. The bytes are in FORMAT.md.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/raft/replica_output.h"

namespace torc::cluster {

inline constexpr size_t kTransferPieceBytes = size_t{1} << 20;
// The largest snapshot of one partition that a node accepts.
inline constexpr uint64_t kTransferBytesMax = uint64_t{64} << 30;

struct TransferPiece {
  GroupId group;
  Member from;
  Member to;
  Term term;
  Checkpoint checkpoint;
  uint64_t total_bytes = 0;  // 0 in a piece with bytes: not known yet, more follows
  uint64_t offset = 0;
  std::string_view bytes{};
};

// Appends the payload of the piece's frame.
void EncodeTransferPiece(const TransferPiece& piece, std::string* out);
// Returns nothing unless the payload is exactly one piece within the limits. The piece points into
// the payload.
std::optional<TransferPiece> DecodeTransferPiece(std::string_view payload);

}  // namespace torc::cluster

#pragma once

// A partition's state on its way to a replica that is too far behind for the log: the payload of
// transfer frames, in pieces, since a frame has a limit. The bytes are in FORMAT.md.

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
  uint64_t total_bytes = 0;  // 0 with bytes: not known yet, and more follows
  uint64_t offset = 0;
  std::string_view bytes{};
};

// Appends the payload of its frame.
void EncodeTransferPiece(const TransferPiece& piece, std::string* out);
// Nothing if the bytes are not exactly one piece within the limits. It views them.
std::optional<TransferPiece> DecodeTransferPiece(std::string_view payload);

}  // namespace torc::cluster

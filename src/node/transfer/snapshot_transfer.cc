#include "node/transfer/snapshot_transfer.h"

#include "base/bytes.h"

namespace torc::cluster {
namespace {

constexpr size_t kMembershipBytesMax = 4096;

}  // namespace

void EncodeTransferPiece(const TransferPiece& piece, std::string* out) {
  ByteWriter writer(out);
  writer.U32(piece.group.value());
  WriteMember(piece.from, &writer);
  WriteMember(piece.to, &writer);
  writer.Varint(piece.term.value());
  writer.Varint(piece.checkpoint.index.value());
  writer.Varint(piece.checkpoint.term.value());
  writer.Blob(EncodeMembership(piece.checkpoint.membership));
  writer.Varint(piece.total_bytes);
  writer.Varint(piece.offset);
  writer.Blob(piece.bytes);
}

std::optional<TransferPiece> DecodeTransferPiece(std::string_view payload) {
  ByteReader reader(payload);
  TransferPiece piece;
  piece.group = GroupId(reader.U32());
  piece.from = ReadMember(&reader);
  piece.to = ReadMember(&reader);
  piece.term = Term(reader.Varint());
  piece.checkpoint.index = LogIndex(reader.Varint());
  piece.checkpoint.term = Term(reader.Varint());
  const auto membership = DecodeMembership(reader.Blob(kMembershipBytesMax));
  piece.total_bytes = reader.Varint();
  piece.offset = reader.Varint();
  piece.bytes = reader.Blob(kTransferPieceBytes);
  const uint64_t end = piece.total_bytes == 0 ? kTransferBytesMax : piece.total_bytes;
  const bool fits =
      end <= kTransferBytesMax && piece.offset <= end && piece.bytes.size() <= end - piece.offset;
  if (!reader.done() || !membership.has_value() || !fits) return std::nullopt;
  piece.checkpoint.membership = *membership;
  return piece;
}

}  // namespace torc::cluster

#include "node/wire/search_gathering.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"

namespace torc::cluster {
namespace {

using PieceKind = AnswerPiece::Kind;

AnswerPiece DecodeAnswerPiece(std::string sent, size_t partition_count) {
  constexpr size_t kTailBytes = 13;
  if (sent.size() < kTailBytes) return {};
  ByteReader tail(std::string_view(sent).substr(sent.size() - kTailBytes));
  AnswerPiece piece{.run = tail.U64(), .number = tail.U32()};
  piece.kind = static_cast<PieceKind>(tail.U8());
  if (piece.kind == PieceKind::kBusy) return piece;
  const size_t set_bytes = PartitionSet::BytesFor(partition_count);
  if (sent.size() <= kTailBytes + set_bytes) return {};
  const size_t size_bytes = sent.size() - set_bytes - kTailBytes;
  piece.partitions = PartitionSet::FromBytes(std::string_view(sent).substr(size_bytes, set_bytes),
                                             partition_count);
  sent.resize(size_bytes);
  piece.bytes = std::move(sent);
  return piece;
}

bool AreOfOneAnswer(const AnswerPiece& one, const AnswerPiece& other) {
  return one.run == other.run && one.partitions == other.partitions;
}

}  // namespace

std::string EncodeAnswerPiece(AnswerPiece piece, size_t partition_count) {
  if (piece.kind == PieceKind::kNone) return {};
  std::string sent = std::move(piece.bytes);
  if (piece.kind != PieceKind::kBusy) sent += piece.partitions.ToBytes(partition_count);
  ByteWriter writer(&sent);
  writer.U64(piece.run);
  writer.U32(piece.number);
  writer.U8(static_cast<uint8_t>(piece.kind));
  return sent;
}

bool SearchGathering::Take(std::string sent) {
  AnswerPiece piece = DecodeAnswerPiece(std::move(sent), partition_count_);
  const PieceKind kind = piece.kind;
  if (kind == PieceKind::kLast) {
    const auto is_before = [&](const AnswerPiece& kept) { return AreOfOneAnswer(kept, piece); };
    if (!open_.Includes(piece.partitions) ||
        std::ranges::count_if(pieces_, is_before) != piece.number)
      return false;
    open_.RemoveAll(piece.partitions);
  }
  if (kind == PieceKind::kLast || kind == PieceKind::kMore) {
    size_bytes_ += piece.bytes.size();
    pieces_.push_back(std::move(piece));
  }
  return kind == PieceKind::kBusy || kind == PieceKind::kMore;
}

std::vector<std::string> SearchGathering::TakeWholeAnswers() {
  std::vector<const AnswerPiece*> lasts;
  for (const AnswerPiece& piece : pieces_) {
    if (piece.kind == PieceKind::kLast) lasts.push_back(&piece);
  }
  std::vector<std::string> whole;
  for (AnswerPiece& piece : pieces_) {
    const auto ends_it = [&](const AnswerPiece* last) { return AreOfOneAnswer(*last, piece); };
    if (std::ranges::any_of(lasts, ends_it)) whole.push_back(std::move(piece.bytes));
  }
  return whole;
}

}  // namespace torc::cluster

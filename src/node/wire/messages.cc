#include "node/wire/messages.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/key_slot.h"

namespace torc::cluster {
namespace {

constexpr uint8_t kMessage = 1;
constexpr char kAvailable = 2;
constexpr uint8_t kEvictionWanted = 3;
constexpr uint8_t kCopyWords = 4;
constexpr uint8_t kTimeWord = 5;
constexpr char kScanNotice = 16;
constexpr uint8_t kFlushWord = 17;
constexpr uint8_t kRoomLeft = 18;
constexpr uint8_t kHold = 19;
constexpr char kLoadQuestion = 21;
constexpr uint8_t kLoadDetail = 22;
constexpr char kHoldQuestion = 23;
constexpr uint8_t kDigestWord = 24;
constexpr uint8_t kDiskExcess = 25;
constexpr uint8_t kShardMessage = 28;

}  // namespace

std::string EncodeMessage(const PublishedMessage& message) {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.U8(message.is_sharded ? kShardMessage : kMessage);
  writer.Blob(message.channel);
  writer.Blob(message.text);
  return bytes;
}

std::optional<PublishedMessage> DecodeMessage(std::string_view bytes) {
  ByteReader reader(bytes);
  const uint8_t kind = reader.U8();
  const std::string_view channel = reader.Blob(SIZE_MAX);
  const std::string_view message = reader.Blob(SIZE_MAX);
  if (!reader.done() || (kind != kMessage && kind != kShardMessage)) return std::nullopt;
  return PublishedMessage{channel, message, kind == kShardMessage};
}

std::string EncodeAvailable(std::string_view message) {
  std::string bytes(1, kAvailable);
  bytes += message;
  return bytes;
}

std::optional<std::string_view> DecodeAvailable(std::string_view bytes) {
  if (bytes.empty() || bytes[0] != kAvailable) return std::nullopt;
  return bytes.substr(1);
}

std::string EncodeRoom(int64_t room_bytes) {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.U8(room_bytes < 0 ? kEvictionWanted : kRoomLeft);
  writer.Varint(static_cast<uint64_t>(room_bytes < 0 ? -room_bytes : room_bytes));
  return bytes;
}

std::optional<int64_t> DecodeRoom(std::string_view bytes) {
  constexpr uint64_t kBytesMax = uint64_t{1} << 47;
  ByteReader reader(bytes);
  const uint8_t kind = reader.U8();
  if (kind != kEvictionWanted && kind != kRoomLeft) return std::nullopt;
  const auto room_bytes = static_cast<int64_t>(std::min(reader.Varint(), kBytesMax));
  if (!reader.done()) return std::nullopt;
  return kind == kRoomLeft ? room_bytes : -room_bytes;
}

std::string EncodeDiskExcess(uint64_t excess_bytes) {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.U8(kDiskExcess);
  writer.Varint(excess_bytes);
  return bytes;
}

std::optional<uint64_t> DecodeDiskExcess(std::string_view bytes) {
  ByteReader reader(bytes);
  if (reader.U8() != kDiskExcess) return std::nullopt;
  const uint64_t excess_bytes = reader.Varint();
  return reader.done() ? std::optional(excess_bytes) : std::nullopt;
}

std::string EncodeHold(bool holds) {
  return {static_cast<char>(kHold), holds ? '\1' : '\0'};
}

std::optional<bool> DecodeHold(std::string_view bytes) {
  if (bytes.size() != 2 || bytes[0] != kHold) return std::nullopt;
  return bytes[1] != 0;
}

std::string EncodeHoldQuestion() {
  return {kHoldQuestion};
}

std::string EncodeTime(const TimeWord& word) {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.U8(kTimeWord);
  writer.U64(static_cast<uint64_t>(word.asked_at.value()));
  writer.U64(static_cast<uint64_t>(word.time.value()));
  return bytes;
}

std::optional<TimeWord> DecodeTime(std::string_view bytes) {
  constexpr uint64_t kTimeMax = uint64_t{1} << 52;
  ByteReader reader(bytes);
  const uint8_t kind = reader.U8();
  const uint64_t asked_at = reader.U64();
  const uint64_t time = reader.U64();
  if (kind != kTimeWord || !reader.done() || time > kTimeMax) return std::nullopt;
  return TimeWord{MonoUs(static_cast<int64_t>(asked_at)), UnixMs(static_cast<int64_t>(time))};
}

std::string EncodeCopyWords(std::span<const CopyWord> words) {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.U8(kCopyWords);
  for (const CopyWord& word : words) {
    writer.U8(static_cast<uint8_t>(word.kind));
    writer.U16(word.partition.value());
    writer.Varint(word.number);
    writer.Varint(word.term.value());
    writer.Varint(word.index.value());
    writer.Varint(word.leadership_us);
  }
  return bytes;
}

std::optional<std::vector<CopyWord>> DecodeCopyWords(std::string_view bytes) {
  ByteReader reader(bytes);
  if (reader.U8() != kCopyWords) return std::nullopt;
  std::vector<CopyWord> words;
  while (reader.ok() && reader.remaining() > 0) {
    CopyWord& word = words.emplace_back();
    word.kind = static_cast<CopyWord::Kind>(reader.U8());
    word.partition = PartitionId(reader.U16());
    word.number = reader.Varint();
    word.term = Term(reader.Varint());
    word.index = LogIndex(reader.Varint());
    word.leadership_us = reader.Varint();
    if (word.kind > CopyWord::Kind::kKept) reader.Invalidate();
  }
  return reader.done() ? std::optional(std::move(words)) : std::nullopt;
}

std::string EncodeScanNotice() {
  return {kScanNotice};
}

bool IsScanNotice(std::string_view bytes) {
  return bytes.size() == 1 && bytes[0] == kScanNotice;
}

std::string EncodeFlushWord(const FlushWord& word) {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.U8(kFlushWord);
  writer.U8(static_cast<uint8_t>(word.kind));
  writer.U16(word.partition.value());
  writer.Varint(word.number);
  writer.Varint(word.term.value());
  writer.Varint(word.db ? uint64_t{word.db->value()} + 1 : 0);
  return bytes;
}

std::optional<FlushWord> DecodeFlushWord(std::string_view bytes) {
  ByteReader reader(bytes);
  if (reader.U8() != kFlushWord) return std::nullopt;
  FlushWord word;
  word.kind = static_cast<FlushWord::Kind>(reader.U8());
  word.partition = PartitionId(reader.U16());
  word.number = reader.Varint();
  word.term = Term(reader.Varint());
  const uint64_t db = reader.Varint();
  if (db != 0) word.db = DbIndex(static_cast<uint32_t>(db - 1));
  const bool fits = word.kind <= FlushWord::Kind::kRefused && db <= INT32_MAX;
  return reader.done() && fits ? std::optional(word) : std::nullopt;
}

std::string EncodeDigestWord(const DigestWord& word) {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.U8(kDigestWord);
  writer.U8(static_cast<uint8_t>(word.kind));
  writer.U16(word.partition.value());
  for (const uint64_t number : {word.birth, word.number, word.digest}) writer.U64(number);
  return bytes;
}

std::optional<DigestWord> DecodeDigestWord(std::string_view bytes) {
  ByteReader reader(bytes);
  if (reader.U8() != kDigestWord) return std::nullopt;
  const DigestWord word{static_cast<DigestWord::Kind>(reader.U8()), PartitionId(reader.U16()),
                        reader.U64(), reader.U64(), reader.U64()};
  return reader.done() && word.kind <= DigestWord::Kind::kOdd ? std::optional(word) : std::nullopt;
}

std::string EncodeLoadQuestion() {
  return {kLoadQuestion};
}

bool IsLoadQuestion(std::string_view bytes) {
  return bytes.size() == 1 && bytes[0] == kLoadQuestion;
}

std::string EncodeLoadDetail(const LoadDetail& detail) {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.U8(kLoadDetail);
  writer.U8(detail.is_moving ? 1 : 0);
  writer.Varint(detail.other_cpu_us);
  for (const LoadDetail::Partition& partition : detail.partitions) {
    writer.U16(partition.id.value());
    writer.Varint(partition.cpu_us);
    writer.Varint(partition.bytes);
  }
  return bytes;
}

std::optional<LoadDetail> DecodeLoadDetail(std::string_view bytes) {
  ByteReader reader(bytes);
  if (reader.U8() != kLoadDetail) return std::nullopt;
  LoadDetail detail;
  detail.is_moving = (reader.U8() & 1) != 0;
  detail.other_cpu_us = reader.Varint();
  if (detail.other_cpu_us > LoadDetail::kCpuUsMax) return std::nullopt;
  while (reader.ok() && reader.remaining() > 0) {
    const LoadDetail::Partition next{PartitionId(reader.U16()), reader.Varint(), reader.Varint()};
    const bool ascends = detail.partitions.empty() || detail.partitions.back().id < next.id;
    if (!ascends || next.id.value() >= kSlotCount || next.cpu_us > LoadDetail::kCpuUsMax ||
        next.bytes > LoadDetail::kBytesMax) {
      return std::nullopt;
    }
    detail.partitions.push_back(next);
  }
  if (!reader.ok()) return std::nullopt;
  return detail;
}

}  // namespace torc::cluster

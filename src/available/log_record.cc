#include "available/log_record.h"

#include <optional>

#include "available/item_codec.h"
#include "available/item_name.h"
#include "base/bytes.h"

namespace torc::available {
namespace {

enum class Record : uint8_t { kWriter = 1, kItem = 2, kDrop = 3, kPartitionWriter = 4 };

}  // namespace

void PutWriterRecord(std::optional<PartitionId> partition, const Dot& last, std::string* out) {
  ByteWriter writer(out);
  writer.U8(static_cast<uint8_t>(partition ? Record::kPartitionWriter : Record::kWriter));
  if (partition) writer.U16(partition->value());
  writer.U64(last.writer.value());
  writer.Varint(last.count.value());
}

void PutItemRecord(std::string_view name, const Item& item, std::string* out) {
  ByteWriter writer(out);
  writer.U8(static_cast<uint8_t>(Record::kItem));
  writer.Blob(name);
  EncodeItem(item, &writer);
}

std::string_view PutItemRecord(std::string_view name, std::string_view item, std::string* out) {
  ByteWriter writer(out);
  writer.U8(static_cast<uint8_t>(Record::kItem));
  const size_t from = out->size();
  writer.Blob(name);
  writer.Bytes(item);
  return std::string_view(*out).substr(from);
}

void PutDropRecord(std::string_view name, std::string* out) {
  ByteWriter writer(out);
  writer.U8(static_cast<uint8_t>(Record::kDrop));
  writer.Blob(name);
}

bool ReadRecords(std::string_view bytes, ItemLogReader* reader) {
  ByteReader in(bytes);
  while (in.remaining() > 0) {
    const auto record = static_cast<Record>(in.U8());
    if (record == Record::kWriter || record == Record::kPartitionWriter) {
      std::optional<PartitionId> partition;
      if (record == Record::kPartitionWriter) partition = PartitionId(in.U16());
      const WriterId writer(in.U64());
      const WriteCount count(in.Varint());
      if (!in.ok()) return false;
      reader->OnWriter(partition, {writer, count});
      continue;
    }
    const std::string_view name = in.Blob(kNameBytesMax + kNameFixedBytes);
    if (!in.ok() || !ParseName(name)) return false;
    if (record == Record::kDrop) {
      reader->OnDrop(name);
    } else if (record == Record::kItem) {
      const std::optional<Item> item = DecodeItem(&in);
      if (!item) return false;
      reader->OnItem(name, *item);
    } else {
      return false;
    }
  }
  return in.ok();
}

}  // namespace torc::available

#include "available/item_packer.h"

#include <utility>

#include "available/item_codec.h"
#include "base/byte_cursor.h"
#include "base/check.h"
#include "base/hash.h"

namespace torc::available {
namespace {

constexpr uint64_t kLentBit = 1;
constexpr uint64_t kShortBit = 2;
constexpr int kTimeShift = 14;

bool HasOneWrite(const Item& item) {
  return item.seen().dots().size() == 1 && item.counter_entries().empty() &&
         item.SiblingCount() <= 1 &&
         (item.versions().empty() || item.versions()[0].dot == item.seen().dots()[0]);
}

void PutShortForm(const Item& item, size_t writer_number, ByteCursor* out) {
  out->Varint(writer_number);
  out->Varint(item.seen().dots()[0].count.value());
  for (const Version& version : item.versions()) {
    out->U64(version.stamp.value());
    out->Varint(static_cast<uint64_t>(version.expires.value()));
    out->Bytes(version.bytes);
  }
}

}  // namespace

size_t ItemPacker::NumberOf(WriterId writer) {
  if (const auto known = numbers_.find(writer.value()); known != numbers_.end())
    return known->second;
  for (uint32_t i = 0; writer != WriterId() && writers_.back() == 0; ++i) {
    uint64_t there = writers_[i];
    if ((there == 0 && writers_[i].compare_exchange_strong(there, writer.value())) ||
        there == writer.value())
      return numbers_[writer.value()] = i;
  }
  return kNumberedWritersMax;
}

[[gnu::flatten]] std::string_view ItemPacker::Pack(const TableEntry& entry) {
  const Item& item = entry.item;
  const size_t number = HasOneWrite(item) ? NumberOf(item.seen().dots()[0].writer) : SIZE_MAX;
  const bool is_short = number < kNumberedWritersMax;
  packed_.Clear();
  {
    ByteCursor out(&packed_, 7 * kVarintBytesMax +
                                 (item.versions().empty() ? 0 : item.versions()[0].bytes.size()));
    out.Varint(static_cast<uint64_t>(entry.changed.value()) >> kTimeShift << 2 |
               (is_short ? kShortBit : 0) | (entry.is_lent ? kLentBit : 0));
    if (entry.is_lent) {
      out.U64(entry.digest);
      out.Varint(entry.encoded_bytes);
    }
    if (is_short) PutShortForm(item, number, &out);
  }
  if (!is_short) EncodeItem(item, &packed_);
  return packed_.view();
}

bool ItemPacker::IsPlainlyLive(std::string_view bytes, UnixMs now) {
  ByteReader in(bytes);
  const uint64_t head = in.Varint();
  if ((head & kShortBit) == 0) return false;
  if ((head & kLentBit) != 0) {
    in.U64();
    in.Varint();
  }
  in.Varint();
  in.Varint();
  in.U64();
  const UnixMs expires(static_cast<int64_t>(in.Varint()));
  return in.ok() && !HasPassed(expires, now);
}

void ItemPacker::Unpack(std::string_view bytes, TableEntry* entry) const {
  ByteReader in(bytes);
  const uint64_t head = in.Varint();
  entry->changed = MonoUs(static_cast<int64_t>(head >> 2 << kTimeShift));
  entry->is_lent = (head & kLentBit) != 0;
  if (entry->is_lent) {
    entry->digest = in.U64();
    entry->encoded_bytes = in.Varint();
  }
  std::string_view encoded = bytes.substr(bytes.size() - in.remaining());
  if ((head & kShortBit) == 0) {
    entry->item = DecodeOwnItem(&in);
    TORC_CHECK(in.done(), "what was packed can be unpacked");
  } else {
    const WriterId writer(writers_[in.Varint()]);
    Version& version = entry->item.ResetTo({writer, WriteCount(in.Varint())});
    const bool is_deleted = in.done();
    version.stamp = Stamp(in.U64());
    version.expires = UnixMs(static_cast<int64_t>(in.Varint()));
    version.bytes = in.Bytes(in.remaining());
    if (is_deleted) entry->item.Remove();
    if (entry->is_lent) return;
    encoded_.Clear();
    EncodeItem(entry->item, &encoded_);
    encoded = encoded_.view();
  }
  if (entry->is_lent) return;
  entry->digest = HashBytes(encoded, entry->name_hash);
  entry->encoded_bytes = encoded.size();
}

}  // namespace torc::available

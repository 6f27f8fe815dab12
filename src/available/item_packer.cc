#include "available/item_packer.h"

#include <utility>

#include "available/item_codec.h"
#include "base/check.h"
#include "base/hash.h"

namespace torc::available {
namespace {

constexpr uint64_t kLentBit = 1;
constexpr uint64_t kShortBit = 2;
constexpr int kTimeShift = 14;
// Numbers are never given back.
constexpr size_t kNumberedWritersMax = 16'384;

bool HasOneWrite(const Item& item) {
  return item.seen().dots().size() == 1 && item.counter_entries().empty() &&
         item.SiblingCount() <= 1 &&
         (item.versions().empty() || item.versions()[0].dot == item.seen().dots()[0]);
}

}  // namespace

std::string_view ItemPacker::Pack(const TableEntry& entry) {
  const Item& item = entry.item;
  const bool is_short = HasOneWrite(item) && writers_.size() < kNumberedWritersMax;
  packed_.clear();
  ByteWriter out(&packed_);
  out.Varint(static_cast<uint64_t>(entry.changed.value()) >> kTimeShift << 2 |
             (is_short ? kShortBit : 0) | (entry.is_lent ? kLentBit : 0));
  if (entry.is_lent) {
    out.U64(entry.digest);
    out.Varint(entry.encoded_bytes);
  }
  if (!is_short) {
    EncodeItem(item, &out);
    return packed_;
  }
  const Dot& dot = item.seen().dots()[0];
  const auto [number, is_new] =
      numbers_.try_emplace(dot.writer.value(), static_cast<uint32_t>(writers_.size()));
  if (is_new) writers_.push_back(dot.writer);
  out.Varint(number->second);
  out.Varint(dot.count.value());
  for (const Version& version : item.versions()) {
    out.U64(version.stamp.value());
    out.Varint(static_cast<uint64_t>(version.expires.value()));
    out.Bytes(version.bytes);
  }
  return packed_;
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
  return in.ok() && (expires == UnixMs() || expires > now);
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
    Version version;
    version.dot.writer = writers_[in.Varint()];
    version.dot.count = WriteCount(in.Varint());
    const bool is_deleted = in.done();
    version.stamp = Stamp(in.U64());
    version.expires = UnixMs(static_cast<int64_t>(in.Varint()));
    version.bytes = in.Bytes(in.remaining());
    entry->item = Item(std::move(version));
    if (is_deleted) entry->item.Remove();
    if (entry->is_lent) return;
    encoded_.clear();
    ByteWriter out(&encoded_);
    EncodeItem(entry->item, &out);
    encoded = encoded_;
  }
  if (entry->is_lent) return;
  entry->digest = HashBytes(encoded, entry->name_hash);
  entry->encoded_bytes = encoded.size();
}

}  // namespace torc::available

#include "types/string/string.h"

#include <algorithm>
#include <cstring>
#include <span>
#include <string>

#include "base/check.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/share_count.h"
#include "persist/rdb_format.h"
#include "persist/rdb_writer.h"
#include "store/packing/packed_entry.h"

namespace torc {
namespace {

// A large string outside its entry. Snapshots, undo images and copies of a very long one have
// references of their own; who writes to one with several references copies it first.
struct Blob {
  size_t size_bytes;
  uint32_t capacity_low;
  uint8_t capacity_high;
  uint8_t text_at;  // behind this header; further where the request's own block was kept
  uint16_t refs;
  size_t capacity_bytes() const { return size_t{capacity_high} << 32 | capacity_low; }
  size_t allocated_bytes() const { return text_at + capacity_bytes(); }
  char* data() { return reinterpret_cast<char*>(this) + text_at; }
  const char* data() const { return reinterpret_cast<const char*>(this) + text_at; }
};

static_assert(sizeof(Blob) == 16);

// Copies of strings from here on share the bytes, until one of them is written. A few references
// are left for snapshots.
constexpr size_t kSharedCopyBytesMin = size_t{256} << 10;
constexpr uint16_t kCopiesMax = 60000;

void SetCapacity(Blob* blob, size_t allocated_bytes) {
  const size_t capacity_bytes = allocated_bytes - blob->text_at;
  blob->capacity_low = static_cast<uint32_t>(capacity_bytes);
  blob->capacity_high = static_cast<uint8_t>(capacity_bytes >> 32);
}

enum class Content : uint8_t { kUnknown, kZeros };

Blob* NewBlob(size_t size_bytes, size_t capacity_bytes, Content content = Content::kUnknown) {
  const size_t total = AllocationSize(sizeof(Blob) + capacity_bytes);
  auto* blob =
      static_cast<Blob*>(content == Content::kZeros ? AllocateZeroed(total) : Allocate(total));
  blob->size_bytes = size_bytes;
  blob->text_at = sizeof(Blob);
  SetCapacity(blob, total);
  blob->refs = 1;
  return blob;
}

void Unref(Blob* blob) {
  if (ShareCount::Drop(blob->refs)) Free(blob);
}

// The text in the block that its request came in, if that may be kept: then the request has a
// reference, too, until it is done. Null otherwise.
[[gnu::noinline]] Blob* KeepRequest(const StringPlace& place, std::string_view text) {
  RequestBlock* const request = place.keyspace->request();
  if (request == nullptr) return nullptr;
  static_assert(sizeof(Blob) <= RequestBlock::kHeadBytes);
  const std::span<char> block =
      request->Take(text, [](char* taken) { Unref(reinterpret_cast<Blob*>(taken)); });
  if (block.empty()) return nullptr;
  auto* const blob = reinterpret_cast<Blob*>(block.data());
  blob->size_bytes = text.size();
  blob->text_at = static_cast<uint8_t>(text.data() - block.data());
  SetCapacity(blob, block.size());
  blob->refs = 2;
  return blob;
}

size_t CapacityToGrow(size_t size_bytes) {
  return size_bytes + std::min(size_bytes, kBlobSlackBytesMax);
}

Blob* BlobOf(const Entry& entry) {
  return static_cast<Blob*>(entry.value_box());
}

StringEncoding EncodingOf(const Entry& entry) {
  return static_cast<StringEncoding>(entry.encoding());
}

int64_t LoadInt(const Entry& entry) {
  int64_t value;
  std::memcpy(&value, entry.inline_value().data(), sizeof(value));
  return value;
}

void StoreInt(Entry* entry, int64_t value) {
  std::memcpy(entry->mutable_inline_value(), &value, sizeof(value));
}

// The bytes of a value that is not packed, with an item's header.
std::string_view RawText(const Entry& entry) {
  if (!entry.boxed()) return entry.inline_value();
  const Blob* blob = BlobOf(entry);
  return {blob->data(), blob->size_bytes};
}

// Whether the bytes of the entry's blob are the text itself.
bool HasPlainBlob(const Entry& entry) {
  return entry.boxed() && !entry.is_packed() && !IsItem(entry);
}

StoredItemHeader HeaderOfItem(const Entry& item) {
  return StoredItemHeader((item.is_packed() ? PackedHeadOf(item) : RawText(item)).data());
}

// Of a value that is neither an int nor packed.
std::string_view PlainText(const Entry& entry) {
  std::string_view bytes = RawText(entry);
  if (IsItem(entry)) [[unlikely]]
    bytes.remove_prefix(StoredItemHeader(bytes.data()).size_bytes());
  return bytes;
}

uint32_t ClockFor(const StringPlace& place) {
  const AccessClock& clock = place.keyspace->pools().ClockOf(place.db, place.key.text);
  return place.found ? clock.Rewritten(*place.found.entry) : clock.Fresh();
}

// An existing unboxed entry takes the new inline value where it lies, if shape and size class
// allow.
bool AssignInPlace(const StringPlace& place, std::string_view bytes, StringEncoding encoding,
                   int64_t expiry_ms) {
  Entry* entry = place.found.entry;
  if (entry == nullptr || entry->boxed() || entry->type() != ValueType::kString ||
      entry->has_expiry() != (expiry_ms != Entry::kNoExpiry)) {
    return false;
  }
  place.keyspace->BeforeWrite(place.db, place.key.partition, entry);
  if (!entry->ResizeInline(bytes.size())) return false;
  if (entry->has_expiry()) {
    place.keyspace->SetExpiry(place.db, place.key, place.found, expiry_ms);
  } else {
    place.keyspace->pools().workload().NoteWritten(place.db, place.key, *entry);
  }
  entry->set_encoding(static_cast<uint8_t>(encoding));
  if (!bytes.empty()) std::memcpy(entry->mutable_inline_value(), bytes.data(), bytes.size());
  entry->set_clock(ClockFor(place));
  return true;
}

Entry* PutInline(const StringPlace& place, std::string_view bytes, StringEncoding encoding,
                 int64_t expiry_ms) {
  if (AssignInPlace(place, bytes, encoding, expiry_ms)) return place.found.entry;
  Entry* entry = place.keyspace->Put(place.db, place.key, place.found,
                                     {.encoding = static_cast<uint8_t>(encoding),
                                      .inline_bytes = bytes.size(),
                                      .expiry_ms = expiry_ms,
                                      .clock = ClockFor(place)});
  if (!bytes.empty()) std::memcpy(entry->mutable_inline_value(), bytes.data(), bytes.size());
  return entry;
}

[[gnu::noinline]] Entry* PutBlob(const StringPlace& place, Blob* blob, StringEncoding encoding,
                                 int64_t expiry_ms) {
  Entry* entry = place.keyspace->Put(place.db, place.key, place.found,
                                     {.encoding = static_cast<uint8_t>(encoding),
                                      .boxed = true,
                                      .inline_bytes = sizeof(void*),
                                      .expiry_ms = expiry_ms,
                                      .clock = ClockFor(place)});
  entry->set_value_box(blob);
  return entry;
}

// Null, and nothing is put, if the text does not shrink.
[[gnu::noinline]] Entry* PutPacked(const StringPlace& place, const FlatValue& value,
                                   StringEncoding encoding, int64_t expiry_ms) {
  return place.keyspace->packing().PutPacked(place.db, place.key, place.found,
                                             {.encoding = static_cast<uint8_t>(encoding),
                                              .expiry_ms = expiry_ms,
                                              .clock = ClockFor(place)},
                                             value);
}

// The blob of a boxed entry, which nobody else reads any more.
Blob* OwnBlob(Entry* entry) {
  Blob* const shared = BlobOf(*entry);
  if (ShareCount::IsOne(shared->refs)) return shared;
  Blob* const own = NewBlob(shared->size_bytes, shared->capacity_bytes());
  std::memcpy(own->data(), shared->data(), shared->size_bytes);
  Unref(shared);
  entry->set_value_box(own);
  return own;
}

// Room for `size_bytes` bytes in the blob of a boxed entry, with slack for the next growth.
Blob* GrowBlob(Entry* entry, size_t size_bytes) {
  Blob* blob = OwnBlob(entry);
  if (size_bytes <= blob->capacity_bytes()) return blob;
  const size_t total = AllocationSize(blob->text_at + CapacityToGrow(size_bytes));
  blob = static_cast<Blob*>(Reallocate(blob, total));
  SetCapacity(blob, total);
  entry->set_value_box(blob);
  return blob;
}

// So far that fresh zeros are cheaper than clearing what a longer block has behind the old bytes.
bool GrowsFar(const Entry* entry, size_t size_bytes) {
  const Blob* blob = BlobOf(*entry);
  return size_bytes > blob->capacity_bytes() && size_bytes / 2 > blob->size_bytes;
}

char* Lengthen(Entry* entry, size_t size_bytes) {
  Blob* const old = BlobOf(*entry);
  Blob* const longer = NewBlob(size_bytes, CapacityToGrow(size_bytes), Content::kZeros);
  std::memcpy(longer->data(), old->data(), old->size_bytes);
  entry->set_value_box(longer);
  Unref(old);
  return longer->data();
}

}  // namespace

StringView::StringView(const Entry& entry) {
  if (EncodingOf(entry) == StringEncoding::kInt) {
    digits_.emplace(LoadInt(entry));
    text_ = digits_->view();
    return;
  }
  if (entry.is_packed()) [[unlikely]] {
    Unpack(entry);
  } else {
    text_ = PlainText(entry);
  }
}

[[gnu::noinline]] void StringView::Unpack(const Entry& packed) {
  const size_t text_bytes = packed.packing().text_bytes;
  unpacked_ = std::make_unique_for_overwrite<char[]>(text_bytes);
  UnpackText(packed, unpacked_.get());
  text_ = {unpacked_.get(), text_bytes};
}

std::optional<int64_t> IntegerOf(const Entry& entry) {
  if (EncodingOf(entry) == StringEncoding::kInt) return LoadInt(entry);
  if (entry.is_packed()) return std::nullopt;  // too long for a number
  return ParseInt64(PlainText(entry));
}

std::shared_ptr<const char> ShareText(const Entry& entry, std::string_view text) {
  if (entry.type() != ValueType::kString || !entry.boxed() || entry.is_packed()) return nullptr;
  Blob* const blob = BlobOf(entry);
  if (blob->data() != text.data() || ShareCount::Owners(blob->refs) >= kCopiesMax) return nullptr;
  ShareCount::Add(blob->refs);
  return {blob->data(), [blob](const char*) { Unref(blob); }};
}

size_t StringBytes(const Entry& entry) {
  if (EncodingOf(entry) == StringEncoding::kInt) return StringView(entry).text().size();
  return entry.is_packed() ? entry.packing().text_bytes : PlainText(entry).size();
}

[[gnu::flatten]] Entry* SetString(const StringPlace& place, std::string_view text,
                                  int64_t expiry_ms, StringForm form) {
  if (form != StringForm::kRaw) {
    constexpr size_t kDigitsMax = 20;
    if (form == StringForm::kAsSet && text.size() <= kDigitsMax) {
      if (const auto value = ParseInt64(text)) return SetInteger(place, *value, expiry_ms);
    }
    if (text.size() <= kEmbstrBytesMax) {
      return PutInline(place, text, StringEncoding::kEmbstr, expiry_ms);
    }
  }
  if (place.keyspace->options().limits.PacksAtOnce(text.size()) && form != StringForm::kRaw)
      [[unlikely]] {
    if (Entry* const packed = PutPacked(place, {{}, text}, StringEncoding::kRaw, expiry_ms))
      return packed;
  }
  if (text.size() <= Entry::kInlineBytesMax)
    return PutInline(place, text, StringEncoding::kRaw, expiry_ms);
  Blob* blob = KeepRequest(place, text);
  if (blob == nullptr) blob = static_cast<Blob*>(NewStringBox(text));
  return PutBlob(place, blob, StringEncoding::kRaw, expiry_ms);
}

[[gnu::noinline]] void* NewStringBox(std::string_view bytes) {
  Blob* blob = NewBlob(bytes.size(), bytes.size());
  std::memcpy(blob->data(), bytes.data(), bytes.size());
  return blob;
}

Entry* SetInteger(const StringPlace& place, int64_t value, int64_t expiry_ms) {
  Entry* entry = place.found.entry;
  if (entry != nullptr && entry->type() == ValueType::kString && !entry->boxed() &&
      EncodingOf(*entry) == StringEncoding::kInt && entry->expiry_ms() == expiry_ms) {
    place.keyspace->BeforeWrite(place.db, place.key.partition, entry);
    StoreInt(entry, value);
    entry->set_clock(ClockFor(place));
    place.keyspace->pools().workload().NoteWritten(place.db, place.key, *entry);
    return entry;
  }
  char bytes[sizeof(value)];
  std::memcpy(bytes, &value, sizeof(value));
  return PutInline(place, {bytes, sizeof(bytes)}, StringEncoding::kInt, expiry_ms);
}

ItemHeader ItemHeaderOf(const Entry& string) {
  return IsItem(string) ? HeaderOfItem(string).Read() : ItemHeader();
}

void MarkFetched(Entry* string) {
  if (!IsItem(*string) || HeaderOfItem(*string).is_fetched()) return;
  if (string->is_packed()) return StoredItemHeader::MarkFetched(MutablePackedHeadOf(string));
  if (!string->boxed()) return StoredItemHeader::MarkFetched(string->mutable_inline_value());
  Blob* const blob = BlobOf(*string);
  if (ShareCount::IsOne(blob->refs)) StoredItemHeader::MarkFetched(blob->data());
}

Entry* SetItem(const StringPlace& place, const ItemHeader& header, std::string_view text,
               int64_t expiry_ms) {
  if (header.empty()) return SetString(place, text, expiry_ms);
  char bytes[Entry::kInlineBytesMax];
  const size_t header_bytes = StoredItemHeader::Write(header, bytes);
  if (place.keyspace->options().limits.PacksAtOnce(text.size())) {
    const FlatValue value{{bytes, header_bytes}, text};
    if (Entry* const packed = PutPacked(place, value, StringEncoding::kItem, expiry_ms))
      return packed;
  }
  const size_t size_bytes = header_bytes + text.size();
  if (size_bytes <= sizeof(bytes)) {
    std::copy(text.begin(), text.end(), bytes + header_bytes);
    return PutInline(place, {bytes, size_bytes}, StringEncoding::kItem, expiry_ms);
  }
  Blob* const blob = NewBlob(size_bytes, size_bytes);
  std::copy(text.begin(), text.end(), std::copy_n(bytes, header_bytes, blob->data()));
  return PutBlob(place, blob, StringEncoding::kItem, expiry_ms);
}

LoadedValue WithItemHeader(const LoadedValue& string, const ItemHeader& header,
                           std::string* scratch) {
  const auto encoding = static_cast<StringEncoding>(string.encoding);
  std::string bytes(StoredItemHeader::kBytesMax, '\0');
  bytes.resize(StoredItemHeader::Write(header, bytes.data()));
  if (auto* const blob = static_cast<Blob*>(string.box)) {
    bytes.append(blob->data(), blob->size_bytes);
    Unref(blob);
  } else if (encoding == StringEncoding::kInt) {
    bytes.append(DecimalText(LoadLe<int64_t>(string.inline_bytes.data())).view());
  } else {
    bytes.append(string.inline_bytes);
  }
  LoadedValue item = {.encoding = static_cast<uint8_t>(StringEncoding::kItem),
                      .boxed = bytes.size() > Entry::kInlineBytesMax};
  if (item.boxed) {
    item.box = NewStringBox(bytes);
  } else {
    item.inline_bytes = scratch->assign(bytes);
  }
  return item;
}

void* NewZeroStringBox(size_t size_bytes, size_t capacity_bytes) {
  return NewBlob(size_bytes, capacity_bytes, Content::kZeros);
}

char* StringBoxBytes(void* box) {
  return static_cast<Blob*>(box)->data();
}

bool ResizeCopies(const Entry& entry, size_t size_bytes) {
  if (!HasPlainBlob(entry)) return false;
  const Blob* blob = BlobOf(entry);
  return size_bytes > blob->capacity_bytes() || !ShareCount::IsOne(blob->refs);
}

StringEdit ResizeString(const StringPlace& place, size_t size_bytes) {
  Entry* entry = place.found.entry;
  TORC_DCHECK(entry != nullptr, "only an existing string is resized");
  TORC_DCHECK(size_bytes >= StringBytes(*entry), "a string is never cut");
  if (HasPlainBlob(*entry)) {
    entry->set_heat(Heat::kStaysPlain);
    UndoPatch* patch = nullptr;
    if (UndoLog* const undo =
            place.keyspace->undo().BeforePatch(place.db, place.key.partition, entry)) {
      patch =
          undo->AddPatch(UndoImage::Kind::kBytes, place.db, place.key.partition, place.key.text);
      patch->size_bytes = BlobOf(*entry)->size_bytes;
    }
    if (GrowsFar(entry, size_bytes)) return StringEdit(Lengthen(entry, size_bytes), patch);
    Blob* blob = GrowBlob(entry, size_bytes);
    if (size_bytes > blob->size_bytes) {
      ClearBytes(blob->data() + blob->size_bytes, size_bytes - blob->size_bytes);
    }
    blob->size_bytes = size_bytes;
    return StringEdit(blob->data(), patch);
  }
  place.keyspace->BeforeWrite(place.db, place.key.partition, entry);
  const StringView old(*entry);
  const size_t kept = std::min(old.text().size(), size_bytes);
  const int64_t expiry_ms = entry->expiry_ms();
  if (size_bytes > Entry::kInlineBytesMax) {
    Blob* blob = NewBlob(size_bytes, CapacityToGrow(size_bytes), Content::kZeros);
    std::memcpy(blob->data(), old.text().data(), kept);
    PutBlob(place, blob, StringEncoding::kRaw, expiry_ms)->set_heat(Heat::kStaysPlain);
    return StringEdit(blob->data());
  }
  std::string bytes(old.text().substr(0, kept));
  bytes.resize(size_bytes, '\0');
  entry = PutInline(place, bytes, StringEncoding::kRaw, expiry_ms);
  entry->set_heat(Heat::kStaysPlain);
  return StringEdit(entry->mutable_inline_value());
}

namespace {

std::string_view EncodingName(const Entry& entry) {
  switch (EncodingOf(entry)) {
    case StringEncoding::kInt:
      return "int";
    case StringEncoding::kEmbstr:
      return "embstr";
    case StringEncoding::kRaw:
      return "raw";
    case StringEncoding::kItem:
      return StringBytes(entry) <= kEmbstrBytesMax ? "embstr" : "raw";
  }
  return "raw";
}

void FreeValue(Entry* entry) {
  Unref(BlobOf(*entry));
}

// A blob on its way into a snapshot: as it is, since what takes so long may not be compressed.
class ClonedBlob final : public ClonedValue {
 public:
  // `text` lies in the blob.
  ClonedBlob(Blob* blob, std::string_view text, const ItemHeader& header)
      : blob_(blob), text_(text), header_(header) {
    ShareCount::Add(blob_->refs);
  }
  ~ClonedBlob() override { Unref(blob_); }
  bool SaveSome(RdbWriter& writer, size_t bytes_max) override {
    if (written_bytes_ == 0) writer.Length(text_.size());
    const std::string_view step = text_.substr(written_bytes_, std::max<size_t>(bytes_max, 1));
    writer.Bytes(step);
    written_bytes_ += step.size();
    if (written_bytes_ == text_.size()) SaveItemHeader(header_, writer);
    return written_bytes_ < text_.size();
  }
  // Only the pages: the block follows, and costs little then.
  bool FreeSome(size_t items_max) override {
    if (blob_->capacity_bytes() < kPurgedWhenFreedBytes || !ShareCount::IsOne(blob_->refs)) {
      return false;
    }
    end_ = DiscardTail(blob_->data(), end_, std::min(items_max, kItemsMax) * kBytesPerItem);
    return end_ != blob_->data();
  }

 private:
  // What takes as long to free as an element of a collection.
  static constexpr size_t kBytesPerItem = 1024;
  static constexpr size_t kItemsMax = size_t{1} << 20;

  Blob* blob_;
  std::string_view text_;
  ItemHeader header_;
  size_t written_bytes_ = 0;
  char* end_ = blob_->data() + blob_->capacity_bytes();  // of what is left, while it is being freed
};

void ShareBlob(const Entry& from, Entry* to) {
  Blob* const blob = BlobOf(from);
  if (ShareCount::Owners(blob->refs) >= kCopiesMax) {
    return to->set_value_box(NewStringBox(RawText(from)));
  }
  ShareCount::Add(blob->refs);
  to->set_value_box(blob);
}

void RestoreBytes(Entry* entry, const UndoPatch& patch) {
  TORC_CHECK(entry->boxed() && BlobOf(*entry)->size_bytes >= patch.size_bytes,
             "a patch applies to the string that it was made of");
  Blob* const blob = OwnBlob(entry);
  for (auto range = patch.ranges.rbegin(); range != patch.ranges.rend(); ++range) {
    std::memcpy(blob->data() + range->offset, range->bytes.data(), range->bytes.size());
  }
  blob->size_bytes = patch.size_bytes;
}

void CopyValue(const Entry& from, Entry* to) {
  if (!from.boxed()) {
    const std::string_view bytes = from.inline_value();
    if (!bytes.empty()) std::memcpy(to->mutable_inline_value(), bytes.data(), bytes.size());
    return;
  }
  if (BlobOf(from)->size_bytes >= kSharedCopyBytesMin) return ShareBlob(from, to);
  to->set_value_box(NewStringBox(RawText(from)));
}

bool Relocate(Entry* entry, BlockMover& mover, uint64_t* /*place*/, size_t /*items_max*/) {
  if (entry->boxed() && ShareCount::IsOne(BlobOf(*entry)->refs)) {
    entry->set_value_box(mover.Move(entry->value_box()));
  }
  return false;
}

size_t OutsideBytes(const Entry& entry) {
  return entry.boxed() ? BlobOf(entry)->allocated_bytes() : 0;
}

size_t Length(const Entry& entry) {
  (void)entry;
  return 1;
}

int64_t ReferenceCount(const Entry& entry) {
  constexpr int64_t kSharedIntegers = 10000;
  const bool shared = EncodingOf(entry) == StringEncoding::kInt && LoadInt(entry) >= 0 &&
                      LoadInt(entry) < kSharedIntegers;
  return shared ? INT32_MAX : 1;
}

std::optional<FlatValue> FlattenString(const Entry& entry, std::string* /*scratch*/) {
  const std::string_view bytes = RawText(entry);
  // An undo patch needs the box back, which only a long string gets.
  if (entry.boxed() && bytes.size() <= Entry::kInlineBytesMax) return std::nullopt;
  const std::string_view text = PlainText(entry);
  return FlatValue{bytes.substr(0, bytes.size() - text.size()), text};
}

Entry* UnflattenString(const Entry& packed, Entry::Shape shape) {
  const std::string_view head = PackedHeadOf(packed);
  const size_t size_bytes = head.size() + packed.packing().text_bytes;
  shape.boxed = size_bytes > Entry::kInlineBytesMax;
  shape.inline_bytes = shape.boxed ? Entry::kBoxBytes : size_bytes;
  Entry* const entry = Entry::New(packed.key(), shape);
  if (shape.boxed) entry->set_value_box(NewBlob(size_bytes, size_bytes));
  char* const bytes = shape.boxed ? BlobOf(*entry)->data() : entry->mutable_inline_value();
  UnpackText(packed, std::ranges::copy(head, bytes).out);
  return entry;
}

uint64_t DigestValue(const Entry& entry, uint64_t seed) {
  if (const ItemHeader header = ItemHeaderOf(entry); !header.empty()) {
    const uint64_t words[] = {header.cas, header.flags, header.marks};
    seed = HashBytes({reinterpret_cast<const char*>(words), sizeof(words)}, seed);
  }
  return HashBytes(StringView(entry).text(), seed);
}

}  // namespace

std::unique_ptr<ClonedValue> CloneString(const Entry& entry) {
  if (!entry.boxed()) return nullptr;
  const std::string_view text = PlainText(entry);
  if (text.size() <= RdbWriter::kCompressedBytesMax) return nullptr;
  return std::make_unique<ClonedBlob>(BlobOf(entry), text, ItemHeaderOf(entry));
}

const TypeOps kStringType = {.name = "string",
                             .encoding = EncodingName,
                             .free_value = FreeValue,
                             .copy_value = CopyValue,
                             .outside_bytes = OutsideBytes,
                             .length = Length,
                             .text_bytes = StringBytes,
                             .reference_count = ReferenceCount,
                             .digest = DigestValue,
                             .flatten = FlattenString,
                             .unflatten = UnflattenString,
                             .of_packed = PackedOpsOf<kStringType>,
                             .share_value = ShareBlob,
                             .restore_bytes = RestoreBytes,
                             .relocate = Relocate,
                             .rdb_types = RdbTypes({RdbType::kString}),
                             .rdb_type = StringRdbType,
                             .save = SaveString,
                             .load = LoadString,
                             .save_beside = SaveStringBeside,
                             .save_whole = SaveStringWhole,
                             .clone = CloneString};

}  // namespace torc

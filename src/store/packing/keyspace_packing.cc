#include "store/packing/keyspace_packing.h"

#include <algorithm>
#include <utility>

#include "base/memory.h"
#include "store/keyspace.h"
#include "store/packing/dictionary_shelf.h"
#include "store/packing/packed_entry.h"
#include "store/packing/packing_sweep.h"
#include "store/packing/text_packer.h"

namespace torc {

KeyspacePacking::KeyspacePacking(Keyspace* keyspace) : keyspace_(keyspace), hot_values_(keyspace) {}
KeyspacePacking::~KeyspacePacking() = default;

void KeyspacePacking::Forgo() {
  is_forgone_ = true;
  sweep_.reset();
}

Entry* KeyspacePacking::Replace(DbIndex db, const KeyRef& key, Entry* old, Entry* entry) {
  PartitionTable& table = *keyspace_->TableOf(db, key.partition);
  entry->set_mark(old->mark());
  if (old->is_backed()) entry = Entry::Backed(entry, old->row_class());
  keyspace_->usage().Exchange(table, *old, *entry);
  table.Replace(table.Find(key.hash, [&](const Entry* each) { return each == old; }), entry);
  // The log knows entries by their addresses, and this one may have been another's.
  if (UndoLog* const undo = keyspace_->undo().log()) undo->Uncover(entry);
  keyspace_->pools().workload().NoteResized(db, key, *entry);
  keyspace_->graveyard().Discard(old);
  return entry;
}

Entry* KeyspacePacking::MakePlain(DbIndex db, const KeyRef& key, Entry* packed) {
  Entry* const plain = NewPlainEntry(keyspace_->ops(*packed).plain(), *packed);
  plain->set_heat(Heat::kHot);
  ++keyspace_->stats().unpacked_keys;
  return Replace(db, key, packed, plain);
}

[[gnu::noinline]] Entry* KeyspacePacking::NoteRead(DbIndex db, const KeyRef& key, Entry* watched,
                                                   bool may_move) {
  if (watched->is_packed()) ++keyspace_->stats().packed_reads;
  if (!hot_values_.CountRead(watched) || !may_move || keyspace_->locks().IsLocked(key.hash) ||
      keyspace_->usage().is_writing() || !hot_values_.Admits(db, *watched))
    return watched;
  const uint8_t heat = Heat::OfReads(watched->heat());
  Entry* const plain = MakePlain(db, key, watched);
  plain->set_heat(heat);
  return plain;
}

[[gnu::noinline]] Entry* KeyspacePacking::Open(DbIndex db, const KeyRef& key, Entry* entry) {
  if (entry->is_packed()) return MakePlain(db, key, entry);
  if (entry->is_watched()) {
    hot_values_.CountRead(entry);  // a change would unpack it too
  } else if (entry->heat() != Heat::kHot) {
    entry->set_heat(Heat::kFresh);
  }
  return entry;
}

std::string_view KeyspacePacking::PackAtOnce(const FlatValue& value, Entry::Shape* shape) {
  constexpr size_t kKeptBytesMax = size_t{64} << 10;
  if (packer_ == nullptr) packer_ = std::make_unique<TextPacker>();
  if (stored_.capacity() > kKeptBytesMax) std::string().swap(stored_);
  Packing packing;
  packing.text_bytes = static_cast<uint32_t>(value.text.size());
  packing.dictionary =
      keyspace_->options().limits.packing == PackingKind::kLz4 ? kLz4Alone : kZstdAlone;
  packing.head_bytes = value.head.size() & Packing::kHeadBytesMax;
  stored_ = value.head;
  packer_->Append(value.text, packing.dictionary, PackingEffort::kQuick, &stored_);
  if (stored_.size() > value.text.size() - value.text.size() / 8) return {};
  *shape = PackedShape(*shape, packing, stored_.size());
  return stored_;
}

[[gnu::noinline]] Entry* KeyspacePacking::PutPacked(DbIndex db, const KeyRef& key, FoundEntry found,
                                                    const Entry::Shape& shape,
                                                    const FlatValue& value) {
  Entry::Shape packed_shape = shape;
  const std::string_view stored = PackAtOnce(value, &packed_shape);
  if (stored.empty()) return nullptr;
  Entry* const entry = keyspace_->Put(db, key, found, packed_shape);
  StorePacked(stored, entry);
  return entry;
}

Entry* KeyspacePacking::PackLoaded(Entry* entry) {
  const ValueLimits& limits = keyspace_->options().limits;
  if (!limits.packs_at_once() || entry->type() != ValueType::kString) [[likely]]
    return entry;
  std::string scratch;
  const std::optional<FlatValue> value = keyspace_->ops(*entry).flatten(*entry, &scratch);
  if (!value || !limits.PacksAtOnce(value->text.size())) return entry;
  Entry::Shape shape = entry->shape();
  const std::string_view stored = PackAtOnce(*value, &shape);
  if (stored.empty()) return entry;
  Entry* const packed = Entry::New(entry->key(), shape);
  StorePacked(stored, packed);
  keyspace_->graveyard().Discard(entry);
  return packed;
}

PackingSweep* KeyspacePacking::sweep() {
  if (sweep_ == nullptr && !is_forgone_ && keyspace_->options().dictionaries != nullptr)
    sweep_ = std::make_unique<PackingSweep>(keyspace_);
  return sweep_.get();
}

PackingProgress KeyspacePacking::FreeSome(Instead instead) {
  if (keyspace_->options().limits.packing != PackingKind::kAuto || sweep() == nullptr)
    return PackingProgress::kRests;
  return sweep_->FreeSome(instead);
}

// Only what does not fit is packed here, since clients wait for the load. The sweep does the rest.
[[gnu::noinline]] void KeyspacePacking::RelieveLoad() {
  const size_t loaded_bytes = std::exchange(loaded_bytes_, 0);
  const DictionaryShelf* const shelf = keyspace_->options().dictionaries.get();
  const size_t limit_bytes = shelf == nullptr ? 0 : shelf->limit_bytes();
  const size_t used_bytes = limit_bytes == 0 ? 0 : CountedBytes();
  if (used_bytes <= limit_bytes / 4 * 3 || sweep() == nullptr) return;
  const Instead instead =
      used_bytes > limit_bytes - limit_bytes / 16 ? Instead::kRefusal : Instead::kEviction;
  const size_t data_bytes = keyspace_->usage().data_bytes();
  const size_t target_bytes = data_bytes - std::min(data_bytes, 2 * loaded_bytes);
  sweep_->set_trains_here(true);
  while (keyspace_->usage().data_bytes() > target_bytes &&
         sweep_->FreeSome(instead) != PackingProgress::kRests) {
  }
  sweep_->set_trains_here(false);
}

void KeyspacePacking::NoteCleared(std::optional<DbIndex> db) {
  DictionaryShelf* const shelf = keyspace_->options().dictionaries.get();
  if (shelf != nullptr && !is_forgone_) shelf->Forget(db);
}

}  // namespace torc

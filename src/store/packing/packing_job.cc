#include "store/packing/packing_job.h"

#include <utility>

#include "store/undo_copies.h"

namespace torc {

PackingJob::PackingJob(Keyspace* keyspace, PackingPlace place, Entry* entry)
    : keyspace_(keyspace), place_(place), is_new_(!entry->is_packed()), entry_(entry) {
  const TypeOps& ops = keyspace->ops(*entry).plain();
  const size_t text_bytes = ops.text_bytes == nullptr ? 0 : ops.text_bytes(*entry);
  if (is_new_ && std::cmp_greater(text_bytes, keyspace->options().limits.packing_bytes_max)) return;
  plain_ = PlainEntry(ops, *entry);
  value_ = ops.flatten(*plain_, &scratch_);
  if (value_ && value_->text.size() < kPackedTextBytesMin) value_.reset();
  if (!value_ || value_->text.size() <= kStepBytes) return;
  held_ = SharingCopy(*keyspace, *entry, Entry::kNoExpiry);
  if (is_new_) plain_ = PlainEntry(ops, *held_);  // the text lies in the box that both share
}

PackingJob::~PackingJob() {
  if (held_ != nullptr) keyspace_->graveyard().Discard(held_);
}

void PackingJob::LeavePlain() {
  if (entry_->is_packed())
    entry_ = keyspace_->packing().MakePlain(place_.db, KeyOf(*entry_), entry_);
  entry_->set_heat(Heat::kUnshrunk);
  has_left_plain_ = true;
}

void PackingJob::Begin(DictionaryShelf::Advice advice, PackingEffort effort, TextPacker& packer) {
  advice_ = std::move(advice);
  effort_ = effort;
  stored_ = value_->head;
  packer.Begin(value_->text, dictionary(), effort);
}

DictionaryId PackingJob::dictionary() const {
  return value_->text.size() > kRepackedBytesMax ? kZstdAlone : advice_.dictionary.id();
}

bool PackingJob::Step(TextPacker& packer) {
  if (held_ != nullptr && (entry_ = EntryIfUnchanged()) == nullptr) return true;
  if (!packer.AppendPart(kStepBytes, &stored_)) return false;
  Finish();
  return true;
}

Entry* PackingJob::EntryIfUnchanged() const {
  Entry* const entry = keyspace_->sampler().EntryOfHash(place_.db, place_.partition, place_.hash);
  const bool is_same = entry != nullptr && !keyspace_->locks().IsLocked(place_.hash) &&
                       entry->type() == held_->type() && entry->is_packed() == held_->is_packed() &&
                       (is_new_ ? entry->boxed() && entry->value_box() == held_->value_box()
                                : IsSamePacked(*entry, *held_));
  return is_same ? entry : nullptr;
}

void PackingJob::Finish() {
  Packing packing;
  packing.text_bytes = static_cast<uint32_t>(value_->text.size());
  packing.dictionary = dictionary() % kDictionaryIdCount;
  packing.is_thorough = is_thorough() ? 1 : 0;
  packing.head_bytes = value_->head.size() & Packing::kHeadBytesMax;
  const Entry::Shape shape = PackedShape(entry_->shape(), packing, stored_.size());
  const KeyspaceUsage& usage = keyspace_->usage();
  const size_t bytes =
      AllocatedBytesOfPacked(entry_->key(), shape, stored_.size()) + KeyspaceUsage::kSlotBytes;
  const size_t plain_bytes = usage.EntryBytes(*plain_);
  const bool repays =
      bytes <= plain_bytes - plain_bytes / 8 || keyspace_->options().limits.packing_is_forced;
  if (is_new_) {
    keyspace_->options().dictionaries->Report(advice_, plain_bytes, repays ? bytes : plain_bytes);
  } else if (!IsRetired(entry_->packing().dictionary) && bytes >= usage.EntryBytes(*entry_)) {
    return entry_->NotePackedThoroughly();
  }
  if (!repays) return LeavePlain();
  Entry* const packed = Entry::New(entry_->key(), shape);
  StorePacked(stored_, packed);
  entry_ = keyspace_->packing().Replace(place_.db, KeyOf(*entry_), entry_, packed);
}

}  // namespace torc

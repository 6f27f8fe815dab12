#include "store/undo_copies.h"

#include <cstring>
#include <map>
#include <utility>

#include "base/check.h"
#include "store/packing/packed_entry.h"

namespace torc {
namespace {

// Returns the key's entry from before the change that `image` undoes, or null if it was absent.
// `after` is its entry after that change, and is consumed.
Entry* StepBack(Keyspace* keyspace, const UndoImage& image, Entry* after) {
  const bool is_patch = image.patch != nullptr;
  TORC_CHECK(!is_patch || after != nullptr, "a patch has its key");
  if (image.kind == UndoImage::Kind::kBytes) {
    if (after->is_packed()) {
      keyspace->graveyard().Discard(
          std::exchange(after, NewPlainEntry(keyspace->ops(*after).plain(), *after)));
    }
    keyspace->ops(*after).restore_bytes(after, *image.patch);
    return after;
  }
  Entry* before = nullptr;
  if (is_patch) before = SharingCopy(*keyspace, *after, image.patch->expiry_ms);
  if (image.entry != nullptr) {
    before = SharingCopy(*keyspace, *image.entry, image.entry->expiry_ms());
  }
  if (after != nullptr) keyspace->graveyard().Discard(after);
  return before;
}

}  // namespace

Entry* SharingCopy(const Keyspace& keyspace, const Entry& entry, int64_t expiry_ms) {
  Entry::Shape shape = entry.shape();
  shape.expiry_ms = expiry_ms;
  Entry* const copy = Entry::New(entry.key(), shape);
  const std::string_view value = entry.inline_value();
  std::memcpy(copy->mutable_inline_value(), value.data(), value.size());
  if (!entry.boxed()) return copy;
  const TypeOps& type = keyspace.ops(entry);
  (type.share_value != nullptr ? type.share_value : type.copy_value)(entry, copy);
  return copy;
}

void VisitAsBefore(Keyspace* keyspace, std::span<const UndoImage> images, const KeySet& keys,
                   SnapshotVisitor* visitor) {
  if (keys.empty()) return;
  std::map<KeySet::value_type, Entry*> copies;
  for (const auto& key : keys) {
    const Entry* const now = keyspace->Peek(key.first, keyspace->Ref(key.second)).entry;
    copies[key] = now == nullptr ? nullptr : SharingCopy(*keyspace, *now, now->expiry_ms());
  }
  for (size_t i = images.size(); i-- > 0;) {
    const auto copy = copies.find({images[i].db, images[i].key_text()});
    if (copy != copies.end()) copy->second = StepBack(keyspace, images[i], copy->second);
  }
  for (const auto& [key, copy] : copies) {
    if (copy == nullptr) continue;
    visitor->Visit(key.first, *copy);
    keyspace->graveyard().Discard(copy);
  }
}

}  // namespace torc

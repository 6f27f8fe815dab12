#pragma once
// KeySample: follows the keys whose hash is below a bound, also after they have gone, and plays what
// happens to them through ScaledCaches. The bound falls when there are too many (Waldspurger and others,
// "Efficient MRC construction with SHARDS", FAST 2015).

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "store/keyspace.h"
#include "store/workload/recent_reads.h"
#include "store/workload/scaled_caches.h"

namespace torc {

class KeySample {
 public:
  // Both must outlive it.
  KeySample(Keyspace* keyspace, RecentReads* reads);

  uint64_t sampled_below() const { return sampled_below_; }
  // Of the keys that the largest cache would have, and some that it had.
  double EstimateKeys() const { return static_cast<double>(keys_.size()) / share(); }
  // Whether the key was read since it was created; nothing if it is not followed.
  std::optional<bool> WasRead(DbIndex db, uint64_t hash) const;

  // --- As Workload's taps. Keys that are not below the bound are ignored.

  void NoteRead(DbIndex db, const KeyRef& ref, const Entry* entry) {
    FollowedKey* const key = entry == nullptr ? nullptr : Find(db, ref.hash);
    if (key == nullptr || !IsPlain(*key)) return NoteOtherRead(db, ref, entry);
    Use(key);
    key->was_read = true;
  }
  // The key was missed a moment ago at another node's copy, which has counted it by prefix. `ref` has no
  // text. `entry` is what is here by now; null if nothing is.
  void NoteMissAtCopy(DbIndex db, const KeyRef& ref, const Entry* entry);
  void NoteWritten(DbIndex db, const KeyRef& ref, const Entry& entry, bool is_new) {
    FollowedKey* const key = entry.boxed() || is_new ? nullptr : Find(db, ref.hash);
    if (key != nullptr) Use(key);
    if (key == nullptr || !IsPlain(*key) || key->bytes != InlineBytes(entry))
      return NoteOtherWrite(db, ref, entry, is_new);
    key->written_at = event_;
    if (entry.has_expiry() || key->ttl != FollowedKey::kNever) Renew(key, entry);
  }
  void NoteResized(DbIndex db, uint64_t hash, size_t bytes);
  // A collection grows slowly as a rule, and to weigh it takes a look-up: one change in eight does that.
  void NoteChanging(DbIndex db, const KeyRef& ref, const Entry& entry) {
    FollowedKey* const key = Find(db, ref.hash);
    if (key != nullptr) Use(key);
    if (key == nullptr || !IsPlain(*key) || event_ % 8 == 0)
      return NoteOtherWrite(db, ref, entry, false);
    key->written_at = event_;
  }
  // A write was refused for lack of memory. A larger cache would have taken its `value_bytes`.
  void NoteRefused(DbIndex db, const KeyRef& ref, size_t value_bytes);
  void NoteDeleted(DbIndex db, uint64_t hash);
  // The keys of this database and partition are gone; nothing stands for any.
  void NoteGone(std::optional<DbIndex> db, std::optional<PartitionId> partition, MissCause cause);
  // The partition has a past that the sample has not seen.
  void NoteInherited(PartitionId partition);

  // Some times a second, between commands. `window_ms`: how long an unseen past counts.
  void Follow(const WorkloadRoom& room, int64_t window_ms);
  // Raises the bound if few keys are below it.
  void Widen();

 private:
  using Place = ScaledCaches::Place;
  static constexpr Place kNoPlace = UINT16_MAX;
  static constexpr int kTimeShift = 5;  // from milliseconds
  // A write whose size is known only when its command has ended.
  struct OpenWrite {
    DbIndex db;
    PartitionId partition;
    uint64_t hash;
  };
  using Tables = std::pair<std::optional<DbIndex>, std::optional<PartitionId>>;
  struct Loss {
    uint32_t event;
    MissCause cause;
  };

  double share() const { return static_cast<double>(sampled_below_) * 0x1p-64; }
  uint32_t TimeOf(int64_t unix_ms) const {
    return static_cast<uint32_t>(
        std::clamp<int64_t>((unix_ms - began_.value()) >> kTimeShift, 0, FollowedKey::kNever - 1));
  }
  ScaledCaches::Now now() const { return {event_, TimeOf(keyspace_->now().value())}; }
  uint32_t DeadlineOf(const Entry& entry) const {
    return entry.has_expiry() ? TimeOf(entry.expiry_ms()) : FollowedKey::kNever;
  }
  uint32_t DeadlineAfter(uint32_t ttl) const {
    return static_cast<uint32_t>(
        std::min<uint64_t>(uint64_t{now().time} + ttl, FollowedKey::kNever));
  }
  uint32_t TtlOf(uint32_t deadline) const {
    return deadline == FollowedKey::kNever ? deadline : deadline - std::min(deadline, now().time);
  }
  static uint32_t InlineBytes(const Entry& entry) {
    return static_cast<uint32_t>(KeyspaceUsage::InlineBytes(entry));
  }
  // Whether all caches have it, and go on having it.
  bool IsPlain(const FollowedKey& key) const {
    return key.held == kAllScales && !key.awaits_fill &&
           (key.first_deadline == FollowedKey::kNever || now().time <= key.first_deadline);
  }
  void Use(FollowedKey* key) {
    key->used_at = ++event_;
    if (key->new_uses < UINT8_MAX) ++key->new_uses;
  }

  // The key's slot, or the free one where it would be.
  size_t SlotOf(DbIndex db, uint64_t hash) const {
    for (size_t slot = hash + db.value();; ++slot) {
      slot &= slots_.size() - 1;
      const Place place = slots_[slot];
      if (place == kNoPlace ||
          (keys_[place].hash == hash && keys_[place].db == static_cast<uint16_t>(db.value())))
        return slot;
    }
  }
  FollowedKey* Find(DbIndex db, uint64_t hash) {
    const Place place = slots_[SlotOf(db, hash)];
    return place == kNoPlace ? nullptr : &keys_[place];
  }
  Place PlaceOf(const FollowedKey& key) const { return static_cast<Place>(&key - keys_.data()); }
  // Null if the key is not below the bound. Other keys may move.
  FollowedKey* FindOrAdd(DbIndex db, const KeyRef& ref);
  void Reindex();
  void Thin();
  void Clear();
  void SetLimits();
  // Takes keys that have expired or gone from the caches, where they would crowd out others.
  void Sweep();

  void NoteOtherRead(DbIndex db, const KeyRef& ref, const Entry* entry);
  void NoteHit(FollowedKey* key, const Entry& entry);
  void NoteMiss(FollowedKey* key);
  // A miss that is reported only after the key has been written again.
  void NoteFilledMiss(DbIndex db, uint64_t hash);
  // Takes the key from the caches that would have lost it.
  void DropIfGone(FollowedKey* key);
  void Forget(FollowedKey* key, MissCause cause);
  void CountMiss(FollowedKey* key, ScaleSet held);
  void NoteOtherWrite(DbIndex db, const KeyRef& ref, const Entry& entry, bool is_new);
  void EndOpenWrite();
  void Write(FollowedKey* key, const Entry& entry, size_t bytes);
  void Fill(FollowedKey* key, size_t bytes, uint32_t deadline);
  void Renew(FollowedKey* key, const Entry& entry);

  Keyspace* keyspace_;
  RecentReads* reads_;
  const UnixMs began_;
  uint64_t sampled_below_ = Workload::kSampledBelowMax;
  std::vector<FollowedKey> keys_;
  std::vector<Place> slots_;  // open addressing, at most half full
  ScaledCaches caches_;
  uint32_t event_ = 0;
  std::map<Tables, Loss> losses_;            // since the last Sweep
  std::map<PartitionId, UnixMs> inherited_;  // since when
  bool has_deadlines_ = false;               // a held key may have one
  uint32_t last_ttl_ = FollowedKey::kNever;  // of any key's write
  std::optional<OpenWrite> open_write_;
  WorkloadRoom room_;
  uint64_t pools_version_ = 0;
};

}  // namespace torc

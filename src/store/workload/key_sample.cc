#include "store/workload/key_sample.h"

#include <bit>
#include <limits>
#include <utility>

#include "base/memory.h"

namespace torc {
namespace {

constexpr double kUnlimitedBytes = std::numeric_limits<double>::infinity();

// A followed key takes 80 bytes, and about 20 in lists. All shards together take about 0.6 % of maxmemory, or
// more where that is small, but never a tenth of what it leaves for keys.
size_t FollowedKeysMax(const WorkloadRoom& room) {
  constexpr size_t kLimitBytesPerKey = 16384;
  constexpr size_t kLimitBytesPerKeyMin = 1024;
  constexpr size_t kEmptyServerBytes = size_t{1} << 20;
  constexpr size_t kOfProcessGoal = 8192;
  constexpr size_t kOfShardMin = 128;
  constexpr size_t kOfShardMax = 16384;
  size_t of_process = std::max(room.limit_bytes / kLimitBytesPerKey, kOfProcessGoal);
  if (room.limit_bytes != 0) {
    const size_t free_bytes = room.limit_bytes - std::min(room.limit_bytes, kEmptyServerBytes);
    of_process = std::min(of_process, free_bytes / kLimitBytesPerKeyMin);
  }
  return std::clamp(std::bit_floor(of_process / room.shard_count), kOfShardMin, kOfShardMax);
}

// Of the overhead, a part is there at any size, and the rest grows with the memory.
double CapacityBytes(const WorkloadRoom& room, double scale) {
  constexpr size_t kFixedBytesMax = size_t{3} << 20;
  const size_t overhead_bytes = std::min(room.overhead_bytes, room.limit_bytes);
  const size_t fixed_bytes = std::min(overhead_bytes, kFixedBytesMax);
  const double bytes =
      scale * static_cast<double>(room.limit_bytes - overhead_bytes + fixed_bytes) -
      static_cast<double>(fixed_bytes);
  return std::max(bytes, 0.0) * room.share;
}

// If the key's last write was refused, the misses from now on are due to that.
void BlameRefusal(FollowedKey* key) {
  if (!key->was_refused) return;
  key->held_before = key->held;
  if (key->absence != MissCause::kExpired) key->absence = MissCause::kRefused;
}

bool IsHeldAnywhere(const FollowedKey& key) {
  return key.held != 0;
}

}  // namespace

KeySample::KeySample(Keyspace* keyspace, RecentReads* reads)
    : keyspace_(keyspace),
      reads_(reads),
      began_(keyspace->now()),
      caches_(&keys_, keyspace->options().hash_seed + 4) {
  Clear();
}

// --- Which keys

std::optional<bool> KeySample::WasRead(DbIndex db, uint64_t hash) const {
  const Place place = slots_[SlotOf(db, hash)];
  return place == kNoPlace ? std::nullopt : std::optional(keys_[place].was_read);
}

FollowedKey* KeySample::FindOrAdd(DbIndex db, const KeyRef& ref) {
  const uint64_t hash = ref.hash;
  const KeyspacePools& pools = keyspace_->pools();
  if (pools_version_ != pools.version()) Clear();
  if (FollowedKey* const known = Find(db, hash)) return known;
  if (hash < sampled_below_ && keys_.size() >= FollowedKeysMax(room_)) Thin();
  if (hash >= sampled_below_) return nullptr;
  if (keys_.size() == keys_.capacity()) keys_.reserve(std::bit_ceil(keys_.size() + 1));
  slots_[SlotOf(db, hash)] = static_cast<Place>(keys_.size());
  keys_.push_back(
      {.hash = hash,
       .db = static_cast<uint16_t>(db.value()),
       .partition = ref.partition.value(),
       .pool = pools.active() ? pools.IdOf(db, ref.text) : kDefaultPool,
       .absence = inherited_.contains(ref.partition) ? MissCause::kUnknown : MissCause::kFirstUse});
  if (2 * keys_.size() > slots_.size()) Reindex();
  return &keys_.back();
}

void KeySample::Reindex() {
  slots_ = std::vector<Place>(std::bit_ceil(2 * keys_.size() + 2), kNoPlace);
  for (const FollowedKey& key : keys_) slots_[SlotOf(DbIndex(key.db), key.hash)] = PlaceOf(key);
}

// Keys that no cache holds only tell why they are missed: the most recent ones stay, where there is room.
void KeySample::Thin() {
  const size_t count_max = FollowedKeysMax(room_);
  Sweep();
  while (static_cast<size_t>(std::ranges::count_if(keys_, IsHeldAnywhere)) > count_max / 4 * 3) {
    sampled_below_ -= sampled_below_ / 4 + 1;
    std::erase_if(keys_, [this](const FollowedKey& key) { return key.hash >= sampled_below_; });
  }
  if (const size_t kept_count = count_max / 8 * 7; keys_.size() > kept_count) {
    const auto end = keys_.begin() + static_cast<ptrdiff_t>(kept_count);
    std::ranges::nth_element(keys_, end, {}, [this](const FollowedKey& key) {
      return key.held != 0 ? 0 : uint64_t{event_ - key.used_at} + 1;
    });
    keys_.erase(end, keys_.end());
  }
  if (keys_.capacity() > count_max) keys_.shrink_to_fit();
  Reindex();
  SetLimits();
  caches_.Relist();
}

void KeySample::Widen() {
  if (sampled_below_ == Workload::kSampledBelowMax) return;
  const auto held_count = static_cast<size_t>(std::ranges::count_if(keys_, IsHeldAnywhere));
  if (held_count >= FollowedKeysMax(room_) / 4) return;
  sampled_below_ = std::min(2 * sampled_below_ + 1, Workload::kSampledBelowMax);
  SetLimits();
}

void KeySample::Clear() {
  if (pools_version_ != keyspace_->pools().version()) reads_->RestartCurves();
  pools_version_ = keyspace_->pools().version();
  const bool forgets = !keys_.empty() && keyspace_->usage().key_count() > 0;
  for (int i = 0; forgets && i < keyspace_->options().partition_count; ++i)
    NoteInherited(PartitionId(static_cast<uint16_t>(i)));
  keys_ = std::vector<FollowedKey>();
  sampled_below_ = Workload::kSampledBelowMax;
  losses_.clear();
  open_write_.reset();
  Reindex();
  SetLimits();
  caches_.Relist();
}

void KeySample::Sweep() {
  if (!has_deadlines_ && losses_.empty()) return;
  has_deadlines_ = false;
  for (FollowedKey& key : keys_) {
    DropIfGone(&key);
    has_deadlines_ |= key.held != 0 && key.first_deadline != FollowedKey::kNever;
  }
  losses_.clear();
}

// --- Limits

void KeySample::SetLimits() {
  // With a disk tier no limit of memory costs a key.
  const bool evicts = keyspace_->tier() == nullptr;
  ScaledCaches::Limits limits{.sampled_share = share()};
  for (size_t scale = 0; scale < kScaleCount; ++scale) {
    limits.capacity_bytes[scale] =
        evicts && room_.limit_bytes != 0 ? CapacityBytes(room_, kScales[scale]) : kUnlimitedBytes;
  }
  const KeyspacePools& pools = keyspace_->pools();
  for (PoolId id = 0; id < static_cast<PoolId>(pools.all().size()); ++id) {
    const int64_t max_bytes = evicts ? pools.all()[id].rule->max.BytesOf(room_.limit_bytes) : 0;
    limits.pools.push_back(
        {pools.table().PolicyOf(id, room_.policy),
         static_cast<double>(pools.table().FloorBytes(id, room_.limit_bytes)) * room_.share,
         max_bytes == 0 ? kUnlimitedBytes : static_cast<double>(max_bytes) * room_.share});
  }
  if (!pools.active()) limits.pools.push_back({room_.policy, 0, kUnlimitedBytes});
  caches_.SetLimits(std::move(limits));
}

void KeySample::Follow(const WorkloadRoom& room, int64_t window_ms) {
  if (room.limit_bytes != room_.limit_bytes || room.policy != room_.policy) reads_->RestartCurves();
  room_ = room;
  std::erase_if(inherited_,
                [&](const auto& since) { return keyspace_->now() - since.second >= window_ms; });
  const bool is_flushed = !losses_.empty() && keyspace_->usage().key_count() == 0;
  if (is_flushed) inherited_.clear();
  if (is_flushed || pools_version_ != keyspace_->pools().version()) return Clear();
  SetLimits();
  EndOpenWrite();
  Sweep();
  reads_->set_room_deviations(caches_.RoomDeviations());
}

// --- Reads

[[gnu::noinline]] void KeySample::NoteOtherRead(DbIndex db, const KeyRef& ref, const Entry* entry) {
  EndOpenWrite();
  FollowedKey* const key = FindOrAdd(db, ref);
  if (key != nullptr) entry == nullptr ? NoteMiss(key) : NoteHit(key, *entry);
}

void KeySample::NoteMissAtCopy(DbIndex db, const KeyRef& ref, const Entry* entry) {
  if (ref.hash >= sampled_below_) return;
  // So many events take longer than a miss does to arrive.
  constexpr uint32_t kRecentEvents = 1024;
  const FollowedKey* const key = Find(db, ref.hash);
  const bool was_just_refused =
      key != nullptr && key->was_refused && event_ - key->used_at < kRecentEvents;
  if (entry != nullptr || was_just_refused) return NoteFilledMiss(db, ref.hash);
  // Without its name a new key's pool is unknown. It would be a miss at every scale.
  if (!keyspace_->pools().active() || key != nullptr) NoteOtherRead(db, ref, nullptr);
}

// The caches that lack the key are filled at once, as the application would fill them.
void KeySample::NoteHit(FollowedKey* key, const Entry& entry) {
  DropIfGone(key);
  // It came with its partition, or before the bound was raised: nobody knows which caches would have it.
  const bool is_unknown = key->bytes == 0 || key->awaits_fill || key->was_refused;
  if (!is_unknown)
    reads_->CountSampled({key->pool, key->hash, 1 / share(), key->held, std::nullopt});
  Use(key);
  key->was_read = true;
  if (is_unknown) return Write(key, entry, keyspace_->usage().EntryBytes(entry));
  has_deadlines_ |= key->ttl != FollowedKey::kNever;
  caches_.Fill(PlaceOf(*key), kAllScales & ~key->held, DeadlineAfter(key->ttl), now());
}

void KeySample::DropIfGone(FollowedKey* key) {
  caches_.DropExpired(key, now().time);
  if (losses_.empty()) return;
  const DbIndex db(key->db);
  const PartitionId partition(key->partition);
  for (const Tables& tables :
       {Tables(), Tables(db, {}), Tables({}, partition), Tables(db, partition)}) {
    const auto loss = losses_.find(tables);
    if (loss == losses_.end() || event_ - key->used_at < event_ - loss->second.event) continue;
    // A key that was never written cannot have been deleted.
    if (key->bytes != 0 || loss->second.cause != MissCause::kDeleted)
      Forget(key, loss->second.cause);
  }
}

// `held`: the caches that had the key when it was missed.
void KeySample::CountMiss(FollowedKey* key, ScaleSet held) {
  const MissCause lacked_room = key->was_refused ? MissCause::kRefused : MissCause::kEvicted;
  const MissCause cause = HasScale(held, kScaleCount - 1) ? lacked_room : key->absence;
  reads_->CountSampled({key->pool, key->hash, 1 / share(), held, cause});
}

void KeySample::NoteMiss(FollowedKey* key) {
  DropIfGone(key);
  BlameRefusal(key);
  CountMiss(key, key->held);
  Use(key);
  key->awaits_fill = true;
}

void KeySample::NoteFilledMiss(DbIndex db, uint64_t hash) {
  EndOpenWrite();
  FollowedKey* const key = Find(db, hash);
  if (key == nullptr || pools_version_ != keyspace_->pools().version()) return;
  CountMiss(key, key->held_before);
  caches_.UseIn(key, key->held_before);
  BlameRefusal(key);
}

// --- Writes

[[gnu::noinline]] void KeySample::NoteOtherWrite(DbIndex db, const KeyRef& ref, const Entry& entry,
                                                 bool is_new) {
  if (open_write_ && open_write_->hash != ref.hash) EndOpenWrite();
  FollowedKey* const key = FindOrAdd(db, ref);
  if (key == nullptr) return;
  if (is_new) {
    DropIfGone(key);
    key->held_before = key->held;
    key->was_read = false;
  }
  if (entry.boxed()) {
    open_write_ = OpenWrite{db, ref.partition, ref.hash};
  } else {
    open_write_.reset();
    Write(key, entry, InlineBytes(entry));
  }
}

// In the middle of a command its values cannot be weighed: then an earlier size has to do.
void KeySample::EndOpenWrite() {
  if (!open_write_) return;
  const OpenWrite write = *std::exchange(open_write_, std::nullopt);
  FollowedKey* const key = Find(write.db, write.hash);
  const Entry* const entry =
      keyspace_->sampler().EntryOfHash(write.db, write.partition, write.hash);
  if (key == nullptr || entry == nullptr || pools_version_ != keyspace_->pools().version()) return;
  const KeyspaceUsage& usage = keyspace_->usage();
  Write(key, *entry,
        usage.IsWriting(*entry) ? std::max(key->bytes, InlineBytes(*entry))
                                : usage.EntryBytes(*entry));
}

void KeySample::Write(FollowedKey* key, const Entry& entry, size_t bytes) {
  key->was_refused = false;
  if (!IsPlain(*key) || key->bytes != bytes) {
    Fill(key, bytes, DeadlineOf(entry));
  } else {
    key->used_at = key->written_at = ++event_;
    Renew(key, entry);
  }
  last_ttl_ = key->ttl;
}

// A fill after a real miss would not have happened in the caches that had the key.
void KeySample::Fill(FollowedKey* key, size_t bytes, uint32_t deadline) {
  caches_.DropExpired(key, now().time);
  const ScaleSet spared = key->awaits_fill ? key->held : 0;
  key->awaits_fill = false;
  key->used_at = ++event_;
  if (spared == 0) key->written_at = event_;
  key->ttl = TtlOf(deadline);
  has_deadlines_ |= deadline != FollowedKey::kNever;
  caches_.Resize(key, static_cast<uint32_t>(std::min<size_t>(bytes, UINT32_MAX)));
  caches_.Fill(PlaceOf(*key), kAllScales & ~spared, deadline, now());
}

void KeySample::NoteResized(DbIndex db, uint64_t hash, size_t bytes) {
  FollowedKey* const key = Find(db, hash);
  if (key != nullptr && key->bytes != 0) caches_.Resize(key, static_cast<uint32_t>(bytes));
}

void KeySample::Renew(FollowedKey* key, const Entry& entry) {
  const uint32_t deadline = DeadlineOf(entry);
  key->ttl = TtlOf(deadline);
  key->first_deadline = deadline;
  key->deadlines.fill(deadline);
  has_deadlines_ |= deadline != FollowedKey::kNever;
}

// The command has not run, so its key is taken to be a string that lives as long as the last one written.
void KeySample::NoteRefused(DbIndex db, const KeyRef& ref, size_t value_bytes) {
  if (ref.hash >= sampled_below_ ||
      keyspace_->sampler().EntryOfHash(db, ref.partition, ref.hash) != nullptr)
    return;
  EndOpenWrite();
  FollowedKey* const key = FindOrAdd(db, ref);
  if (key == nullptr) return;
  DropIfGone(key);
  key->held_before = key->held;
  key->was_refused = true;
  const size_t bytes = AllocationSize(Entry::kHeaderBytes + ref.text.size() + value_bytes);
  const MissCause absence = key->absence;
  Fill(key, bytes + KeyspaceUsage::kSlotBytes, DeadlineAfter(last_ttl_));
  key->absence = absence;  // the miss that led to this write may be yet to come from a copy
}

// --- Losses

void KeySample::Forget(FollowedKey* key, MissCause cause) {
  caches_.Drop(key, kAllScales, cause);
  key->bytes = 0;
}

void KeySample::NoteDeleted(DbIndex db, uint64_t hash) {
  FollowedKey* const key = Find(db, hash);
  if (key != nullptr && key->bytes != 0) Forget(key, MissCause::kDeleted);
}

void KeySample::NoteGone(std::optional<DbIndex> db, std::optional<PartitionId> partition,
                         MissCause cause) {
  losses_[{db, partition}] = {event_, cause};
}

void KeySample::NoteInherited(PartitionId partition) {
  inherited_[partition] = keyspace_->now();
}

}  // namespace torc

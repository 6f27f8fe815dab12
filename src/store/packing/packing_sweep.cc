#include "store/packing/packing_sweep.h"

#include <algorithm>
#include <cstdlib>
#include <span>
#include <utility>

#include "base/prefetch.h"

namespace torc {

PackingSweep::PackingSweep(Keyspace* keyspace)
    : keyspace_(keyspace), shelf_(keyspace->options().dictionaries.get()) {}

size_t PackingSweep::PlainBytes() const {
  return keyspace_->usage().data_bytes() - keyspace_->usage().packed().stored_bytes;
}

PackingSweep::Changes PackingSweep::ChangesNow() const {
  return {keyspace_->stats().changes, keyspace_->usage().key_count()};
}

bool PackingSweep::HasNewRetirements() const {
  return keyspace_->usage().packed().key_count > 0 &&
         shelf_->retirement_count() != retirements_at_lap_;
}

bool PackingSweep::has_work() const {
  return lap_ || leftovers_.retired || HasNewRetirements() ||
         (urge_.packs_plain && (leftovers_.cooling || leftovers_.quick || MayRetry() ||
                                changes_at_lap_ != ChangesNow()));
}

void PackingSweep::Tick(PackingUrge urge) {
  // Looking at a key takes some 50 ns, so laps that find nothing take a hundredth of the time.
  constexpr size_t kKeysPerRestMs = 200;
  constexpr int64_t kRestMsMin = 1000;
  urge_ = urge;
  if (lap_) return;
  packer_.DropRetired();
  const Changes changes = ChangesNow();
  const int64_t rest_ms =
      std::max(kRestMsMin, static_cast<int64_t>(changes.key_count / kKeysPerRestMs));
  if (std::abs(keyspace_->now() - lap_ended_at_) < rest_ms) return;
  // A partition that comes may bring values whose dictionary was retired on its way.
  const bool has_changed = changes != changes_at_lap_;
  const bool may_have_retired = leftovers_.retired || HasNewRetirements() ||
                                (has_changed && keyspace_->usage().packed().key_count > 0 &&
                                 keyspace_->partitions().twin() != nullptr);
  const bool may_have_cold = has_changed || leftovers_.cooling || leftovers_.hot || MayRetry() ||
                             (leftovers_.quick && urge.is_thorough) ||
                             keyspace_->stats().packed_reads != reads_at_lap_;
  if (may_have_retired || (urge.packs_plain && may_have_cold)) return BeginLap({});
  // A busy thread may be pressed at any time, and then cannot wait for its tables.
  if (urge.is_thorough || !urge.packs_plain) packer_ = {};
}

// A lap costs the same however little it finds, so it waits until it will find enough.
bool PackingSweep::IsLapWanted(PackingUrge urge) {
  constexpr size_t kPlainPart = 16;
  constexpr size_t kLastPlainPart = 256;
  constexpr size_t kGrownBytesMin = size_t{32} << 10;
  if (!urge.is_pressed) return false;
  if (keyspace_->options().limits.packing_is_forced) {
    // Values wait for the shelf, or for a lock. Tick begins a lap for the latter.
    const bool has_shelf_changed = shelf_->retirement_count() != retirements_at_lap_;
    return changes_at_lap_ != ChangesNow() || (leftovers_.cooling && has_shelf_changed) ||
           HasNewRetirements();
  }
  if (urge.takes_hot && (leftovers_.hot || leftovers_.quick || HasNewRetirements() || MayRetry()))
    return true;
  settled_bytes_ = std::min(settled_bytes_, PlainBytes());
  const size_t part = urge.takes_hot ? kLastPlainPart : kPlainPart;
  return PlainBytes() - settled_bytes_ >
         std::max(keyspace_->usage().data_bytes() / part, kGrownBytesMin);
}

void PackingSweep::BeginLap(PackingUrge urge) {
  // A partition that comes may bring values of a retired dictionary.
  constexpr uint64_t kLapsPerFullLook = 8;
  const uint64_t trained_count = shelf_->trained_count();
  lap_ =
      Lap{.is_last_resort = urge.takes_hot,
          .retries = std::exchange(trained_at_lap_, trained_count) != trained_count,
          .skims = urge.is_pressed && !urge.takes_hot && !urge.is_thorough && !leftovers_.retired &&
                   !HasNewRetirements() && ++lap_count_ % kLapsPerFullLook != 0};
  lap_->leftovers.quick = lap_->skims;
  settled_bytes_ = PlainBytes();
  changes_at_lap_ = ChangesNow();
  reads_at_lap_ = keyspace_->stats().packed_reads;
  retirements_at_lap_ = shelf_->retirement_count();
}

void PackingSweep::EndLap(PackingUrge urge) {
  keyspace_->packing().hot_values().EndLap(urge.is_pressed);
  leftovers_ = std::exchange(lap_, std::nullopt)->leftovers;
  lap_ended_at_ = keyspace_->now();
  for (DictionaryShelf::Training& training : shelf_->EndSampling(this, retirements_at_lap_))
    Run(std::move(training));
}

void PackingSweep::Run(DictionaryShelf::Training training) {
  trains_here_ ? training() : shelf_->Run(std::move(training));
}

bool PackingSweep::HasOrOrdersTables(DictionaryId dictionary, PackingEffort effort) {
  if (packer_.HasTables(dictionary, effort)) return true;
  if (auto builder = packer_.BuilderOfTables(dictionary, effort)) Run(std::move(builder));
  return packer_.HasTables(dictionary, effort);
}

bool PackingSweep::Chooses(DbIndex db, Entry* entry, PackingUrge urge) {
  Leftovers& leftovers = lap_->leftovers;
  HotValues& hot_values = keyspace_->packing().hot_values();
  const uint8_t heat = entry->heat();
  if (entry->is_packed()) {
    hot_values.CoolPacked(entry);
    if (lap_->skims) return false;
    const Packing packing = entry->packing();
    if (IsRetired(packing.dictionary)) return true;
    if (packing.is_thorough != 0 || packing.text_bytes > PackingJob::kRepackedBytesMax)
      return false;
    leftovers.quick |= !urge.is_thorough;
    return urge.packs_plain && urge.is_thorough;
  }
  if (!urge.packs_plain || heat == Heat::kStaysPlain || entry->has_parts_deadline() ||
      (!entry->boxed() && entry->inline_bytes() < kPackedTextBytesMin) ||
      keyspace_->ops(*entry).flatten == nullptr)
    return false;
  if (heat == Heat::kUnshrunk && !lap_->retries) {
    leftovers.unshrunk = true;
    return false;
  }
  if (!urge.takes_hot && hot_values.Keeps(db, entry, urge.is_pressed)) {
    leftovers.hot = true;
    return false;
  }
  settled_bytes_ -= std::min(settled_bytes_, keyspace_->usage().EntryBytes(*entry));
  if (heat != Heat::kFresh || urge.is_pressed) return true;
  entry->set_heat(Heat::kCold);
  leftovers.cooling = true;
  return false;
}

void PackingSweep::WalkOn(PackingUrge urge) {
  constexpr size_t kTogether = 32;
  DbIndex db;
  seen_.clear();
  // One segment, which is of one table.
  lap_->has_walked_all =
      !keyspace_->partitions().WalkSome(&lap_->place, 1, [&](DbIndex in, Entry* entry) {
        db = in;
        return seen_.emplace_back(entry);
      });
  for (size_t i = 0; i < seen_.size(); ++i) {
    if (i % kTogether == 0) FetchBlocks<Entry>({&seen_[i], std::min(seen_.size() - i, kTogether)});
    // A command that has paused may have the value in its hands.
    if (keyspace_->locks().IsLocked(*seen_[i])) {
      lap_->leftovers.cooling = true;
      lap_->leftovers.retired |= seen_[i]->is_packed();
    } else if (Chooses(db, seen_[i], urge)) {
      const KeyRef key = keyspace_->Ref(seen_[i]->key());
      chosen_.push_back({db, key.partition, key.hash});
    }
  }
}

void PackingSweep::BeginJob(PackingPlace place, PackingUrge urge) {
  Entry* const entry = keyspace_->sampler().EntryOfHash(place.db, place.partition, place.hash);
  if (entry == nullptr || keyspace_->locks().IsLocked(place.hash) || entry->has_parts_deadline() ||
      keyspace_->ops(*entry).flatten == nullptr)
    return;
  const KeyspacePools& pools = keyspace_->pools();
  const PoolId pool = pools.active() ? pools.IdOf(place.db, entry->key()) : kDefaultPool;
  const PackedFigures& packed = keyspace_->usage().packed();
  PackingJob& job = job_.emplace(keyspace_, place, entry);
  DictionaryShelf::Advice advice{.kind = DictionaryShelf::Advice::Kind::kLeave};
  if (job.value() && (!pools.active() || pools.table().rules()[pool].compresses)) {
    advice = shelf_->Advise({.scope = {place.db, pool, entry->type()},
                             .key = entry->key(),
                             .text = job.value()->text,
                             .is_new = job.is_new(),
                             .is_urgent = urge.is_pressed,
                             .keyspace_bytes = PlainBytes() + packed.plain_bytes,
                             .walk = this});
  }
  if (advice.training) Run(std::exchange(advice.training, {}));
  const PackingEffort effort = urge.is_thorough ? PackingEffort::kThorough : PackingEffort::kQuick;
  if (advice.kind == DictionaryShelf::Advice::Kind::kPack &&
      (urge.is_pressed || HasOrOrdersTables(advice.dictionary.id(), effort))) {
    lap_->leftovers.retired |= IsRetired(advice.dictionary.id());
    return job.Begin(std::move(advice), effort, packer_);
  }
  if (advice.kind == DictionaryShelf::Advice::Kind::kLeave) {
    job.LeavePlain();
    lap_->leftovers.unshrunk = true;
  } else {
    (job.is_new() ? lap_->leftovers.cooling : lap_->leftovers.retired) = true;
  }
  job_.reset();
}

PackingProgress PackingSweep::Step(PackingUrge urge) {
  if (keyspace_->usage().is_writing()) return PackingProgress::kRests;
  if (!lap_) {
    if (!IsLapWanted(urge)) return PackingProgress::kRests;
    BeginLap(urge);
  }
  const size_t bytes_before = keyspace_->usage().data_bytes();
  if (!job_ && !chosen_.empty()) {
    BeginJob(chosen_.back(), urge);
    chosen_.pop_back();
    if (job_ && job_->is_long()) return PackingProgress::kWorked;
  } else if (!job_) {
    lap_->has_walked_all ? EndLap(urge) : WalkOn(urge);
  }
  if (job_ && job_->Step(packer_)) {
    lap_->leftovers.unshrunk |= job_->has_left_plain();
    lap_->leftovers.quick |= !job_->has_left_plain() && !job_->is_thorough();
    job_.reset();
  }
  return keyspace_->usage().data_bytes() < bytes_before ? PackingProgress::kFreed
                                                        : PackingProgress::kWorked;
}

PackingProgress PackingSweep::FreeSome(KeyspacePacking::Instead instead) {
  // In units of about 2 us, for what frees nothing.
  constexpr int kEffortMax = 200;
  constexpr int kEffortOfWalk = 12;
  constexpr PackingUrge kPressed{.packs_plain = true, .is_pressed = true};
  constexpr PackingUrge kLastResort{
      .packs_plain = true, .is_pressed = true, .is_thorough = true, .takes_hot = true};
  for (int effort = 0; effort < kEffortMax;) {
    const bool is_last_resort = instead == KeyspacePacking::Instead::kRefusal &&
                                (lap_ ? lap_->is_last_resort : !IsLapWanted(kPressed));
    effort += chosen_.empty() || is_last_resort ? kEffortOfWalk : 1;
    const PackingProgress progress = Step(is_last_resort ? kLastResort : kPressed);
    if (progress != PackingProgress::kWorked) return progress;
    if (job_) return PackingProgress::kFreed;  // it will have, within a few steps
  }
  return PackingProgress::kWorked;
}

}  // namespace torc

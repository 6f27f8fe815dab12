#include "store/workload/workload.h"

#include "store/keyspace.h"
#include "store/workload/key_sample.h"
#include "store/workload/key_survey.h"
#include "store/workload/recent_reads.h"

namespace torc {

struct Workload::Parts {
  explicit Parts(Keyspace* keyspace)
      : reads(keyspace), sample(keyspace, &reads), survey(keyspace, &sample) {}

  RecentReads reads;
  KeySample sample;
  KeySurvey survey;
};

Workload::Workload(Keyspace* keyspace) : keyspace_(keyspace) {}

Workload::~Workload() = default;

void Workload::Start() {
  parts_ = std::make_unique<Parts>(keyspace_);
  turns_.fill({.reads_left = 1});
}

void Workload::Stop() {
  parts_.reset();
  sampled_below_ = 0;
  turns_.fill({});
}

void Workload::ReportTo(Workload* served, Reads reads) {
  parts_.reset();
  served_ = served;
  sampled_below_ = reads == Reads::kAlsoByKey ? kSampledBelowMax : 0;
  turns_.fill({.reads_left = 1});
}

void Workload::ResetStats() {
  reads().Restart();
  turns_.fill({.reads_left = 1});
}

KeySample& Workload::sample() {
  return parts_->sample;
}

RecentReads& Workload::reads() {
  return parts_->reads;
}

KeySurvey& Workload::survey() {
  return parts_->survey;
}

[[gnu::noinline]] void Workload::TakeTurn(DbIndex db, std::string_view key, bool is_hit) {
  RecentReads& reads = served_->reads();
  Turn& turn = turns_[is_hit];
  if (db != kSystemDb) reads.CountByPrefix(db, key, is_hit, turn.weight);
  turn.weight = reads.stride(is_hit);
  turn.reads_left = reads.DrawGap(turn.weight);
}

[[gnu::noinline, gnu::flatten]] void Workload::SampleRead(DbIndex db, const KeyRef& key,
                                                          const Entry* entry) {
  if (db != kSystemDb) served_->sample().NoteRead(db, key, entry);
}

[[gnu::noinline]] void Workload::SampleTurn(DbIndex db, const KeyRef& key, const Entry* entry) {
  TakeTurn(db, key.text, entry != nullptr);
  if (key.hash < sampled_below_) SampleRead(db, key, entry);
}

[[gnu::noinline, gnu::flatten]] void Workload::SampleWrite(DbIndex db, const KeyRef& key,
                                                           const Entry& entry, bool is_new) {
  if (parts_ != nullptr && db != kSystemDb) sample().NoteWritten(db, key, entry, is_new);
}

[[gnu::noinline, gnu::flatten]] void Workload::SampleChange(DbIndex db, const KeyRef& key,
                                                            const Entry& entry) {
  if (parts_ != nullptr && db != kSystemDb) sample().NoteChanging(db, key, entry);
}

void Workload::NoteResized(DbIndex db, const KeyRef& key, const Entry& entry) {
  if (key.hash < sampled_below_ && parts_ != nullptr)
    sample().NoteResized(db, key.hash, keyspace_->usage().EntryBytes(entry));
}

[[gnu::noinline]] void Workload::SampleDeletion(DbIndex db, uint64_t hash, const Entry* entry) {
  const bool stays_in_larger_cache =
      entry != nullptr && (entry->ExpiredAt(keyspace_->now()) || keyspace_->tier() != nullptr);
  if (parts_ != nullptr && !stays_in_larger_cache) sample().NoteDeleted(db, hash);
}

void Workload::NoteCleared(std::optional<DbIndex> db, std::optional<PartitionId> partition) {
  if (parts_ != nullptr) sample().NoteGone(db, partition, MissCause::kDeleted);
}

// Should the partition come back, anything may have happened to its keys meanwhile.
void Workload::NoteHandedOver(PartitionId partition) {
  if (parts_ != nullptr) sample().NoteGone(std::nullopt, partition, MissCause::kUnknown);
}

void Workload::NoteInherited(PartitionId partition) {
  if (parts_ != nullptr) sample().NoteInherited(partition);
}

size_t Workload::CountHeld() {
  const auto bytes_of = [](const Keyspace* keyspace) -> size_t {
    if (keyspace == nullptr) return 0;
    const KeyspaceUsage& usage = keyspace->usage();
    return usage.data_bytes() + usage.key_count() * KeyspaceUsage::kSlotBytes;
  };
  const size_t served_bytes = bytes_of(keyspace_);
  held_bytes_.store(served_bytes + bytes_of(keyspace_->partitions().twin()),
                    std::memory_order_relaxed);
  return served_bytes;
}

void Workload::Tick(const WorkloadRoom& room, int64_t window_ms) {
  sample().Follow(room, window_ms);
  if (reads().EndWindowIfDue(window_ms, sample().EstimateKeys())) sample().Widen();
  sampled_below_ = sample().sampled_below();
}

}  // namespace torc

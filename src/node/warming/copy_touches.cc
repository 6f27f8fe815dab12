#include "node/warming/copy_touches.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "store/workload/key_sample.h"

namespace torc::cluster {
namespace {

constexpr size_t kTouchBatchKeys = 2048;

void ConfirmCopy(Keyspace& copies, DbIndex db, PartitionId partition, uint64_t hash) {
  Entry* const entry = copies.sampler().EntryOfHash(db, partition, hash);
  if (entry != nullptr && copies.pools().ClockOf(db, entry->key()).kind() == ClockKind::kS3Fifo)
    entry->set_clock(copies.pools().s3_fifo().Confirm());
}

void TouchOwnKeys(const ShardState& state, const std::vector<TouchedKeys::Key>& keys) {
  constexpr size_t kTogether = 64;
  Keyspace& served = state.keyspace();
  const auto sought = [&](size_t i) {
    return served.Seek(DbIndex(keys[i].db), {{}, keys[i].hash, PartitionId(keys[i].partition)});
  };
  for (size_t i = 0; i < keys.size(); ++i) {
    if (i % kTogether == 0)
      EntryTable::Prefetch(std::min(kTogether, keys.size() - i),
                           [&](size_t ahead) { return sought(i + ahead); });
    const DbIndex db(keys[i].db);
    const PartitionId partition(keys[i].partition);
    if (!state.groups[partition].leading) {
      if (keys[i].was_missed == 0) ConfirmCopy(state.copies(), db, partition, keys[i].hash);
      continue;
    }
    Entry* const entry = served.sampler().EntryOfHash(db, partition, keys[i].hash);
    KeySample& sample = served.pools().workload().sample();
    if (keys[i].was_missed != 0) {
      sample.NoteMissAtCopy(db, {{}, keys[i].hash, partition}, entry);
    } else if (entry != nullptr) {
      served.pools().ClockOf(db, entry->key()).Touch(entry);
      if (keys[i].hash < sample.sampled_below())
        sample.NoteRead(db, {entry->key(), keys[i].hash, partition}, entry);
    }
  }
}

// A batch may come to any shard of the node.
void TouchKeys(ShardState* state, const TouchedKeys& batch) {
  std::vector<std::vector<TouchedKeys::Key>> by_shard(state->shards().size());
  for (const TouchedKeys::Key& key : batch.keys) {
    if (key.partition < state->groups.size())
      by_shard[state->Of(PartitionId(static_cast<uint16_t>(key.partition))).index()].push_back(key);
  }
  for (size_t shard = 0; shard < by_shard.size(); ++shard) {
    if (state->shards()[shard] == state) {
      TouchOwnKeys(*state, by_shard[shard]);
    } else if (!by_shard[shard].empty()) {
      state->services().router->Notify(
          shard, [owner = state->shards()[shard], keys = std::move(by_shard[shard])] {
            TouchOwnKeys(*owner, keys);
          });
    }
  }
}

}  // namespace

CopyTouches::CopyTouches(CallLink* link) : state_(&link->state()) {
  link->Serve<TouchedKeys>(
      {}, [this](ShardAddress /*from*/, TouchedKeys&& batch) { TouchKeys(state_, batch); });
}

void CopyTouches::Add(DbIndex db, const KeyRef& key, const Entry* entry, MonoUs now) {
  const AccessClock& clock = state_->keyspace().pools().ClockOf(db, key.text);
  const ClockKind kind = clock.kind();
  bool counts = key.hash < Workload::kSampledBelowMax;
  if (entry != nullptr && kind == ClockKind::kLru) counts |= entry->clock() != clock.Fresh();
  if (entry != nullptr && (kind == ClockKind::kLfu || kind == ClockKind::kS3Fifo)) counts = true;
  const uint16_t leader = counts ? state_->map().PrimaryOf(key.partition) : ClusterMap::kNobody;
  if (leader != ClusterMap::kNobody) AddFor(leader, db, key, entry == nullptr, now);
}

void CopyTouches::AddKept(MonoUs now) {
  const ClusterMap& map = state_->map();
  for (const S3Fifo::Arrival& kept : state_->keyspace().pools().s3_fifo().TakeKept()) {
    if (kept.partition >= map.replicas.size()) return;
    for (const uint16_t node : map.replicas[kept.partition]) {
      if (!map.nodes[node].myself && !map.nodes[node].failed)
        AddFor(node, DbIndex(kept.db), {{}, kept.hash, PartitionId(kept.partition)},
               /*was_missed=*/false, now);
    }
  }
}

void CopyTouches::AddFor(uint16_t node, DbIndex db, const KeyRef& key, bool was_missed,
                         MonoUs now) {
  std::vector<TouchedKeys::Key>& batch = batches_[state_->map().nodes[node].id].keys;
  batch.push_back({key.hash, db.value(), key.partition.value(), static_cast<uint16_t>(was_missed)});
  due_ = std::min(due_, now + kWaitUs);
  if (batch.size() >= kTouchBatchKeys) Flush();
}

void CopyTouches::Flush() {
  due_ = MonoUs(INT64_MAX);
  for (const auto& [node, batch] : std::exchange(batches_, {})) {
    PostCall(state_, {NodeId(node), static_cast<uint32_t>(state_->index())}, Pack(batch));
  }
}

}  // namespace torc::cluster

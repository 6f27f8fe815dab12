#pragma once

// State shared by the consensus thread and the shards, readable at any time: each partition's read
// lease, stats, and the current settings.

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "command/cluster/cluster_health.h"
#include "command/cluster/cluster_interface.h"
#include "node/shared/change_history.h"
#include "node/shared/cluster_options.h"
#include "node/shared/copy_faults.h"
#include "node/shared/former_leads.h"
#include "node/shared/lease_trust.h"
#include "node/shared/message_backlog.h"
#include "node/shared/shared_leases.h"
#include "node/shared/shared_load.h"
#include "node/shared/stalls.h"
#include "node/shared/write_window.h"
#include "node/wire/partition_state.h"

namespace torc::cluster {

// A value that one thread sets now and then, and others copy.
template <typename Value>
class Posted {
 public:
  void Set(Value value) {
    const std::lock_guard lock(mutex_);
    value_ = std::move(value);
  }
  Value Get() const {
    const std::lock_guard lock(mutex_);
    return value_;
  }

 private:
  mutable std::mutex mutex_;
  Value value_{};
};

struct LiveSettings {
  bool has_tier() const { return store.tier != nullptr; }

  LiveOptions cluster{};
  LoadedPartition::Settings store{};
  size_t memory_limit_bytes = 0;  // 0: none
  size_t machine_memory_bytes = 0;
  bool may_evict = false;        // for want of memory; not with a tier
  int64_t disk_limit_bytes = 0;  // above which cold keys are evicted; 0: none are
};

class SharedNodeState {
 public:
  explicit SharedNodeState(size_t partition_count)
      : is_down(partition_count),
        partition_bytes(partition_count),
        partition_weights(partition_count),
        changes(partition_count),
        copy_faults(partition_count),
        former_leads(partition_count),
        load(partition_count),
        copy_leases(partition_count),
        until_us_(std::make_unique<std::atomic<int64_t>[]>(partition_count)) {
    for (size_t i = 0; i < partition_count; ++i) until_us_[i].store(INT64_MIN);
    health.Set(std::make_shared<ClusterHealth>());
  }

  void SetLease(PartitionId partition, MonoUs until) {
    until_us_[partition.value()].store(until.value(), std::memory_order_release);
  }
  MonoUs LeaseUntil(PartitionId partition) const {
    return MonoUs(until_us_[partition.value()].load(std::memory_order_acquire));
  }
  // Read `now` from the clock after the reply has been computed.
  bool LeaseHolds(PartitionId partition, MonoUs now) const { return now < LeaseUntil(partition); }

  std::atomic<uint64_t> frames_sent = 0;
  std::atomic<uint64_t> frames_received = 0;
  std::atomic<uint64_t> bytes_sent = 0;
  std::atomic<uint64_t> bytes_saved = 0;
  std::atomic<uint64_t> link_overflows = 0;
  std::atomic<uint64_t> partitions_moving = 0;
  std::atomic<uint64_t> partitions_lacking = 0;
  std::atomic<uint64_t> commands_forwarded = 0;
  std::atomic<uint64_t> thread_moves = 0;
  std::atomic<uint64_t> hot_key_hits = 0;
  std::atomic<uint64_t> hot_key_recalls = 0;
  std::atomic<int64_t> leases_keys_from_us = INT64_MIN;  // see KeyLeases::Suspend
  std::atomic<uint64_t> transactions = 0;
  std::atomic<uint64_t> transactions_batched = 0;
  std::atomic<uint64_t> blocked_standalone_clients = 0;  // whose coordinated commands wait for keys
  std::atomic<bool> has_key_listeners = false;  // a node wants to hear of the keys that change here
  std::atomic<uint64_t> transaction_conflicts = 0;
  std::atomic<uint64_t> transaction_retries = 0;
  std::atomic<uint64_t> lock_wait_us = 0;
  std::atomic<uint64_t> intents = 0;
  std::atomic<uint64_t> text_bytes = 0;          // size of all cluster metadata
  std::atomic<uint64_t> pending_text_bytes = 0;  // size of its uncommitted changes

  std::atomic<uint64_t> elections_won = 0;
  std::atomic<uint64_t> writes_given_up = 0;
  std::atomic<uint64_t> log_memory_bytes = 0;
  Posted<std::vector<ClusterLinkView>> links;
  Posted<ClusterMoveView> move;
  Posted<std::shared_ptr<const ClusterHealth>> health;
  // By partition: it has had no leader for cluster-failover-wait, so no command waits for one.
  std::vector<std::atomic<bool>> is_down;
  std::vector<std::atomic<uint64_t>> partition_bytes;    // set by the shards if they may evict
  std::vector<std::atomic<uint64_t>> partition_weights;  // likewise (PoolLimits::WeightOf)
  std::atomic<uint64_t> data_bytes = 0;                  // the sum of partition_bytes, more recent
  std::atomic<uint64_t> garbage_bytes = 0;               // part of that: dropped, not yet freed
  std::atomic<uint64_t> checkpoint_backlog_bytes = 0;    // set by the first shard
  std::atomic<bool> may_cancel_checkpoint = false;       // likewise; its data counts as garbage
  std::atomic<bool> rations_keys = false;  // eviction follows kRoom alone, not maxmemory
  SharedWindow window;
  // Writes of available keys have their own: `window` stays full while strong ones lack a majority.
  SharedWindow available_window;
  std::atomic<int64_t> behind_at_us = 0;     // when a shard last had a long backlog
  std::atomic<bool> has_redirected = false;  // set by the shards; reset by a leaving node
  Posted<LiveSettings> settings;             // set by the first shard
  LeaseTrust lease_trust;
  std::atomic<bool> awaits_seed = false;             // the hash seed in `settings` is not final yet
  std::atomic<int64_t> text_kept_at_us = INT64_MIN;  // last commit of a local metadata change
  ChangeHistory changes;
  CopyFaults copy_faults;
  std::atomic<uint64_t> keys_compared = 0;
  std::atomic<uint8_t> store_troubles = 0;  // StoreTrouble bits; set by the first shard
  std::atomic<bool> is_base_stale = false;  // the checkpoint may have damage: another is wanted
  FormerLeads former_leads;
  SharedLoad load;
  SharedLeases copy_leases;
  Stalls stalls;
  MessageBacklog messages_out{size_t{8} << 20};  // beyond it PUBLISH waits
  MessageBacklog messages_in{size_t{64} << 20};  // beyond it other nodes' messages are dropped

 private:
  std::unique_ptr<std::atomic<int64_t>[]> until_us_;
};

}  // namespace torc::cluster

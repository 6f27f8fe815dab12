#pragma once

// ShardTransactions: all that a shard does for the standalone port (README.md): as coordinator for its
// own clients, and as participant for those of any node.

#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "node/coordinator/txn_coordinator.h"
#include "node/leases/key_leases.h"
#include "node/leases/leased_replies.h"
#include "node/reads/local_reads.h"
#include "node/shard/remote_listeners.h"
#include "node/txn/participant.h"
#include "node/txn/receipts.h"

namespace torc::cluster {

class ShardTransactions {
 public:
  // As TxnLink takes them.
  ShardTransactions(ShardState* state, std::function<uint64_t()> end_run);

  TxnCoordinator& coordinator() { return coordinator_; }
  Participant& participant() { return participant_; }
  KeyLeases& key_leases() { return key_leases_; }
  LeasedReplies& leased_replies() { return leased_replies_; }
  LocalReads& local_reads() { return local_reads_; }
  void Lead(PartitionId partition);
  void HandOver(PartitionId partition);
  void Follow(PartitionId partition);

  void Receive(NodeId from, std::string_view bytes);
  // At the beginning and at the end of each turn, between commands.
  void Work() {
    if (!is_quiet()) WorkOn();
  }
  // Whether the next Work has something to do, whatever time it is.
  bool has_work() const;
  // When it has at the latest, by ShardGroupsParts::now.
  MonoUs due() const;
  // A command that takes long is in its middle.
  bool MustStandStill() const;
  MonoUs now() const { return link_.now(); }
  // As ShardState's.
  int64_t failover_wait_us() const { return state_->failover_wait_us(); }
  bool IsDown(int slot) const {
    return slot != kNoSlot && state_->IsDown(state_->PartitionOfSlot(slot));
  }

 private:
  bool is_quiet() const {
    return look_at_ == MonoUs(INT64_MAX) && listen_at_ == MonoUs(INT64_MAX) && deferred_.empty() &&
           !listeners_.has_flushed() && link_.is_idle() && participant_.is_idle() &&
           coordinator_.is_idle() && receipts_.due() == MonoUs(INT64_MAX) &&
           key_leases_.due() == MonoUs(INT64_MAX) && leased_replies_.due() == MonoUs(INT64_MAX) &&
           state_->metadata_hold.ticket() == 0;
  }
  bool NeedsAllShards(const TxnMessage& message) const;
  void WorkOn();
  // Other nodes address a partition's usual shard. Returns true if another has it, and gets the message.
  bool PassOn(TxnMessage* message);
  void Deliver(TxnMessage&& message);
  void ServeOrDefer(TxnMessage&& node_call, MonoUs arrived);

  ShardState* state_;
  TxnLink link_;
  Scratch scratch_;
  Participant participant_{&link_, &scratch_};
  TxnCoordinator coordinator_{&link_, &scratch_};
  KeyLeases key_leases_{&link_, &scratch_, &participant_};
  LeasedReplies leased_replies_{&link_};
  LocalReads local_reads_{state_};
  Receipts receipts_{state_};
  RemoteListeners listeners_{state_};
  std::vector<TxnMessage> for_all_shards_;
  std::vector<std::pair<TxnMessage, MonoUs>> deferred_;  // node calls, and when they arrived
  MonoUs deferred_at_{INT64_MAX};                        // when they are looked at again
  bool has_asked_for_all_ = false;
  MonoUs look_at_{INT64_MAX};
  MonoUs listen_at_{INT64_MAX};
};

}  // namespace torc::cluster

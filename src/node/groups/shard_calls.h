#pragma once

// ShardCalls: a shard's link to other shards (calls/call_link.h) and all its users, which it gives their turns.

#include <cstdint>
#include <functional>

#include "node/coordinator/node_calls.h"
#include "node/coordinator/txn_coordinator.h"
#include "node/leases/key_leases.h"
#include "node/leases/leased_replies.h"
#include "node/listeners/remote_events.h"
#include "node/listeners/remote_listeners.h"
#include "node/reads/local_reads.h"
#include "node/txn/participant.h"
#include "node/txn/receipts.h"

namespace torc::cluster {

class ShardCalls {
 public:
  // `state` and `end_run`: as CallLink takes them. `applier` must outlive it.
  ShardCalls(ShardState* state, std::function<uint64_t()> end_run, CopyApplier* applier);

  CallLink& link() { return link_; }
  Receipts& receipts() { return receipts_; }
  RemoteEvents& events() { return events_; }
  RemoteListeners& listeners() { return listeners_; }
  TxnCoordinator& coordinator() { return coordinator_; }
  Participant& participant() { return participant_; }
  KeyLeases& key_leases() { return key_leases_; }
  LeasedReplies& leased_replies() { return leased_replies_; }
  LocalReads& local_reads() { return local_reads_; }
  void Lead(PartitionId partition);
  void HandOver(PartitionId partition);
  void Follow(PartitionId partition);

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

 private:
  bool is_quiet() const {
    return look_at_ == MonoUs(INT64_MAX) && listen_at_ == MonoUs(INT64_MAX) &&
           node_calls_.is_idle() && !listeners_.has_flushed() && link_.is_idle() &&
           participant_.is_idle() && coordinator_.is_idle() &&
           receipts_.due() == MonoUs(INT64_MAX) && key_leases_.due() == MonoUs(INT64_MAX) &&
           leased_replies_.due() == MonoUs(INT64_MAX) && state_->metadata_hold.ticket() == 0;
  }
  void WorkOn();

  ShardState* state_;
  CallLink link_;
  Scratch scratch_;
  LocalReads local_reads_;
  Participant participant_{&link_, &scratch_};
  TxnCoordinator coordinator_{&link_, &scratch_, &local_reads_};
  KeyLeases key_leases_{&link_, &scratch_, &participant_};
  LeasedReplies leased_replies_{&link_};
  Receipts receipts_{state_};
  RemoteEvents events_{&link_};
  RemoteListeners listeners_{&link_};
  NodeCalls node_calls_{&link_, &listeners_};
  bool has_asked_for_all_ = false;
  MonoUs look_at_{INT64_MAX};
  MonoUs listen_at_{INT64_MAX};
};

}  // namespace torc::cluster

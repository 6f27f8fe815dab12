#pragma once

// LocalReads: strong reads that this node answers without asking anybody, from partitions that it leads
// and from copies that it has leased (README.md). A key is *current* here if no other value of it can
// have been shown or acknowledged to any client.

#include <cstdint>
#include <vector>

#include "node/calls/call_link.h"
#include "node/reads/unapplied_keys.h"
#include "node/shard/copy_applier.h"
#include "node/warming/copy_touches.h"

namespace torc::cluster {

class LocalReads {
 public:
  // Both must outlive it.
  LocalReads(CallLink* link, CopyApplier* applier);
  LocalReads(const LocalReads&) = delete;
  LocalReads& operator=(const LocalReads&) = delete;

  // Whether any copy would give the session the same reply as the leader, and nobody observes the read.
  bool Covers(const Session& session, const Command& command) const;
  // Counts keys that a client reads and other nodes may lead. Frequent reads make the node take leases.
  void NoteDemand(size_t key_count);
  // For a command that it Covers: whether all keys are current in the shards at hand. If so the read is
  // counted, and must run at once, with services().
  bool Admit(const Session& session, const Command& command, Argv argv);
  // The same for the EXEC of a transaction that only reads and watches nothing.
  bool CoversQueue(const Session& session) const;
  // Whether AdmitQueue may succeed once the shards of the queue's keys are at hand.
  bool MayAdmitQueue(const Session& session) const;
  bool AdmitQueue(const Session& session);
  const Services& services() const { return services_; }
  // Whether any shard of this node has a lease on its copy of the partition.
  bool IsLeased(PartitionId partition, MonoUs now) const;

  // --- For OneRoundRead (local_reads_answer.cc)
  // Whether the key is led here, or seems current at a leased copy.
  bool MayAnswer(const KeyRef& key, MonoUs now) const;
  // Whether other nodes are likely to have leases on their copies.
  bool MayAskCopies(MonoUs now) const {
    return now >= asks_copies_from_ && now.value() < shared_->wanted_until_us;
  }
  void NoteUnleased(MonoUs now);
  CallLink& link() const { return *link_; }

  // --- For a partition that is led here
  // Whether its commits may wait for holders.
  bool HasHolders(PartitionId partition) const;
  // Whether they may wait for those or for a far node; or it is the only one, and its tail is seldom empty.
  bool MayCommitLate(PartitionId partition) const {
    return state_->groups.size() == 1 || state_->map().distance_us > 0 || HasHolders(partition);
  }
  // Whether the unit just proposed may be acknowledged before it commits, for `write-copies 1`.
  bool MayAcknowledgeEarly(PartitionId partition);
  void Lead(PartitionId partition);

  // --- The replicas' messages of these names
  void OnLeased(const ToShard& message);
  void OnLogged(const ToShard& message) { unapplied_.OnLogged(message); }
  void OnApply(const ToShard& message) {
    if (unapplied_.HasLogged(message.partition)) unapplied_.OnApply(message, &ages_, state_->now());
  }
  // Call it before the committed units leave the tail.
  void OnCommitted(PartitionId partition, UnitNumber number) {
    if (ages_.is_kept()) NoteAges(partition, number);
  }

  Peers<LocalReads>& peers() { return peers_; }
  MonoUs due() const { return touches_.due(); }
  void Look(MonoUs now);

 private:
  // Leases are kept so long after reads were frequent enough.
  static constexpr int64_t kLeasesWantedUs = 3'000'000;
  struct Key {
    KeyRef ref;
    Shard* source = nullptr;  // the shard that serves its partition, or that one's copies
    bool is_copy = false;
    bool is_used = false;  // the read counts for eviction
    const Entry* entry = nullptr;
  };
  // A step of a kRead.
  struct Read {
    const Command* command;
    std::vector<std::string_view> argv;
  };

  // Whether the shards at hand have all keys of a kRead.
  bool HoldsKeysOf(const CallMessage& read) const;
  void Answer(const CallMessage& read);
  // Fills keys_. False unless there are keys, and all are current.
  bool FindCurrent(const Session& session, const Command& command, Argv argv, MonoUs now);
  bool AddKeys(const Session& session, const Command& command, Argv argv, MonoUs now);
  bool AddKey(const Session& session, const Command& command, std::string_view text, MonoUs now);
  bool IsCurrentAtCopy(const KeyRef& key, MonoUs now) const;
  // False if the key may be on disk, or its deadline is too near.
  bool FindEntry(DbIndex db, Key* key) const;
  bool FindEntries(DbIndex db);
  // The rest of Admit, for current keys_.
  bool AdmitKeys(DbIndex db, MonoUs now);
  // Empty unless all steps are reads that it Covers.
  std::vector<Read> ReadsOf(const Session& reader, const CallMessage& read) const;
  bool FindCurrent(const Session& reader, const std::vector<Read>& reads, MonoUs now);
  // Runs the reads on keys_, and leaves it to the client's node to count hits and misses.
  void RunForOther(Session& reader, const std::vector<Read>& reads, CallMessage* answer);
  void NoteAges(PartitionId partition, UnitNumber number);
  // Makes services() reach keys_, and notes their use for eviction.
  void Open(DbIndex db, MonoUs now);

  CallLink* link_;
  ShardState* state_;
  CopyApplier* applier_;
  Peers<LocalReads> peers_{state_, this};
  SharedLeases* shared_;
  UnappliedKeys unapplied_{state_->parts.commands, &state_->copies()};
  KeyAges ages_;
  MonoUs asks_copies_from_{INT64_MIN};
  CopyTouches touches_{link_};
  Dataset dataset_;  // has the sources of keys_
  ProcessServices process_;
  Services services_;
  std::vector<Key> keys_;
  int64_t demand_ = 0;  // in demand_second_, as if all shards had as much
  int64_t demand_second_ = 0;
  uint64_t unpublished_reads_ = 0;
};

}  // namespace torc::cluster

#pragma once

// All replicas of one node: routes events to them, lets all their
// heartbeats fall due together, and gathers what they answer in one Output per turn, so that a turn
// costs one append to the disk and one frame per peer however many groups were touched.

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "base/rng.h"
#include "cluster/raft/replica.h"

namespace torc::cluster {

// What one node says to another in one frame.
struct MessageBatch {
  NodeId from;
  NodeId to;
  std::vector<RaftMessage> messages;
};

// Messages grouped by their destination, in order within each. What one batch cannot hold
// (kBatchMessagesMax, about kBatchBytesMax) goes into the next. Leaves `messages` empty.
inline constexpr size_t kBatchMessagesMax = 16'384;
inline constexpr size_t kBatchBytesMax = 1 << 20;
std::vector<MessageBatch> Bundle(std::vector<RaftMessage>* messages);

// Whether the replica's group, which is in that generation, has gone on without it.
bool IsSuperseded(const Replica& replica, uint64_t generation);

class GroupTable {
 public:
  static constexpr int64_t kTickUs = 10'000;

  GroupTable(NodeId node, Incarnation incarnation, const ReplicaOptions& options, uint64_t seed);
  GroupTable(const GroupTable&) = delete;
  GroupTable& operator=(const GroupTable&) = delete;

  // For all replicas, from their next timeout on. lease_us and promise_us must stay as they are.
  void set_options(const ReplicaOptions& options) { options_ = options; }
  // Adds a replica that was found on disk at the start, or remembers that it was retired.
  void Restore(GroupId group, Recovered recovered, MonoUs now);
  // Begins a group whose first members are in `membership`, this node among them.
  void Found(GroupId group, const Membership& membership, MonoUs now);
  // Begins an empty replica, in place of any that is here. Null if that birth, or a later one, is over.
  Replica* Bear(GroupId group, uint64_t birth, MonoUs now);
  // Drops a replica whose group has moved away. Its term and vote stay on record.
  void Retire(GroupId group);

  void Receive(const RaftMessage& message, MonoUs now);
  // Call it at due_at() or more often. It may be left out unless AnyAwake().
  void Tick(MonoUs now);
  // When the next tick is due: with the next heartbeat, or sooner for an election timeout, but not
  // within kTickUs.
  MonoUs due_at() const { return due_at_; }
  void Persisted(GroupId group, WriteSeq seq, Durability level, MonoUs now);
  void PeerLost(NodeId node, MonoUs now);
  // While it is fenced, replicas of partitions neither lead nor stand for election. They still vote.
  void SetFenced(bool is_fenced, MonoUs now);
  bool is_fenced() const { return is_fenced_; }
  // `generations` is by partition. A replica of a lower generation is fenced for good.
  void SetLowestGenerations(std::vector<uint64_t> generations, MonoUs now);
  uint64_t LowestGenerationOf(GroupId group) const {
    return group.value() < lowest_generations_.size() ? lowest_generations_[group.value()] : 0;
  }
  // Ends a turn in which Propose, Read, Change or Transfer were called on these replicas.
  void Flush(Replica* replica, MonoUs now) { replica->Flush(now, &output_); }

  // A thousand replicas do not fit in the CPU's cache. `role`: the one that the replica is expected to
  // have.
  void Prefetch(GroupId group, Role role) const {
    if (const Replica* const replica = Find(group)) replica->Prefetch(role);
  }

  // Null if there is none. Valid until the group is retired or born again.
  Replica* Find(GroupId group) const {
    if (group.value() < by_number_.size()) return by_number_[group.value()];
    const auto found = replicas_.find(group);
    return found == replicas_.end() ? nullptr : found->second.get();
  }
  // Whether there is a replica, or was one until it was retired. One that has lost its birth does not count.
  bool Knows(GroupId group) const;
  const std::map<GroupId, std::unique_ptr<Replica>>& replicas() const { return replicas_; }
  bool AnyAwake() const;
  // The output of all replicas since it was last cleared; the driver clears it.
  Output* output() { return &output_; }
  NodeId node() const { return node_; }
  Incarnation incarnation() const { return incarnation_; }

 private:
  Replica* FindOrBear(const RaftMessage& message, MonoUs now);
  Replica* Put(GroupId group, Recovered recovered, MonoUs now);
  bool IsFenced(const Replica& replica) const;

  NodeId node_;
  Incarnation incarnation_;
  ReplicaOptions options_;
  Rng rng_;
  bool is_fenced_ = false;
  std::vector<uint64_t> lowest_generations_;
  MonoUs due_at_{INT64_MIN};
  MonoUs heartbeat_at_{INT64_MIN};
  std::map<GroupId, std::unique_ptr<Replica>> replicas_;
  std::vector<Replica*>
      by_number_;  // those of partitions again: each write looks its own up ten times
  std::map<GroupId, Recovered> retired_;  // only self, term and vote
  Output output_;
};

}  // namespace torc::cluster

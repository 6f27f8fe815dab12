#pragma once

// OneRoundRead: an MGET, an EXISTS or a MULTI of reads over several nodes, with one request for each node
// and no locks (README.md). It succeeds if all values are older than the round, for then they all held at its start.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/memory.h"
#include "node/reads/local_reads.h"

namespace torc::cluster {

class OneRoundRead {
 public:
  static bool Covers(const LocalReads& reads, const Session& client, const Command& command);

  // Whether one round can answer the client's whole MULTI queue.
  static bool CoversQueue(const LocalReads& reads, const Session& client);

  // For a command that it Covers. `reads` and `args` must outlive it.
  OneRoundRead(LocalReads* reads, TxnId id, const Session& client, const Words* args);
  // A command of a MULTI queue.
  struct Queued {
    const Command* command;
    const Words* args;
  };
  OneRoundRead(LocalReads* reads, TxnId id, const Session& client, std::vector<Queued> queue);

  void Receive(CallMessage&& answer);
  // kIsLarge, at most once: a node has held back a large answer. The next call asks for it.
  // kFailed: the keys change too often, or a node cannot answer. The command has to take locks.
  enum class Progress : uint8_t { kWaits, kIsLarge, kDone, kFailed };
  Progress Advance(MonoUs now);
  MonoUs due() const { return due_; }
  // The leases of all rounds, and what the last one would wait for.
  const FillNote& fill_note() const { return fill_note_; }
  // The reply of each command, after kDone.
  Words& replies() { return replies_; }

 private:
  // What one node is asked.
  struct Part {
    uint16_t place = 0;  // in the cluster map's nodes; kNobody: this node
    PartitionId first_partition;
    NodeId node{};
    std::vector<Step> steps{};
    bool asks_copies = false;
    size_t key_count = 0;
    std::optional<Words> replies{};
  };

  // Each returns false or null if the command has to take locks.
  bool BeginRound(MonoUs now);
  Part* PartFor(const KeyRef& key, MonoUs now);
  bool AwaitsOnlyLiveNodes() const;
  bool Merge();
  bool MergeQueue();
  // Large answers must not count against maxmemory, or a crowd of reads would evict keys.
  void ClaimAnswers(size_t bytes);
  size_t key_count() const { return queue_.empty() ? args_->size() - 1 : queue_.size(); }
  const std::string& KeyAt(size_t index) const;
  void AddKeyTo(Part* part, size_t index) const;

  TransitClaim claim_;  // first, so that it outlives what it stands for
  LocalReads* reads_;
  CallLink* link_;
  TxnId id_;
  Step blank_;         // the client's settings
  const Words* args_;  // null for a queue
  std::vector<Queued> queue_;
  int round_count_ = 0;
  uint64_t first_serial_ = 0;  // of this round's parts
  MonoUs began_at_;
  MonoUs lost_at_;  // from then on the round's answers count as lost
  MonoUs due_;
  std::vector<Part> parts_;
  std::vector<uint16_t> part_of_key_;
  size_t awaited_count_ = 0;
  uint64_t hit_count_ = 0;
  enum class Size : uint8_t { kUnknown, kFoundLarge, kLarge };
  Size size_ = Size::kUnknown;
  bool needs_round_ = true;
  bool has_failed_ = false;
  FillNote fill_note_;
  Words replies_;
  size_t answer_bytes_ = 0;  // of this round
};

}  // namespace torc::cluster

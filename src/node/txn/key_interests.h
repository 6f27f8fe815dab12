#pragma once

// KeyInterests: what clients of the standalone port, on any node, want to know about keys that this
// shard leads. A WATCH is asked about at EXEC; a blocked command is woken when one of its keys changes.
// An interest ends with the term, or when its client's node has been silent for a while.
//
// Watches that hold, and the order of waiters, outlive a hand-over: the leader's last unit lists them.
// Every replica, the leader's too, keeps that list until another unit comes or one is undone. So one that
// begins to lead with it has the keys as they were then.

#include <list>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/calls/call_link.h"
#include "node/wire/typed_calls.h"

namespace torc::cluster {

class KeyInterests final : private EffectSink {
 public:
  // `state` must outlive it.
  explicit KeyInterests(ShardState* state) : state_(state) {}
  ~KeyInterests() override;
  KeyInterests(const KeyInterests&) = delete;
  KeyInterests& operator=(const KeyInterests&) = delete;

  // A step of kWatch, kCheckWatch or kAwait of this request. Returns its answer: "0" if the watch
  // has failed, or if it is an earlier waiter's turn to take what is there; else "1".
  std::string Run(const CallMessage& request, const Step& step);
  void Refresh(PartitionId partition, TxnId id);
  // Wakes those of the commands that it does not know, or that should have tried again by now.
  void Renew(ShardAddress client, const WaitRenewal& renewal);
  void Drop(PartitionId partition, TxnId id);
  // Of the partition, encoded; empty if there are none.
  std::string InterestsToHand(PartitionId partition) const;
  // The term begins with what the last leader has left.
  void Adopt(PartitionId partition, std::string_view encoded);
  // The term is over. Those who wait are woken, and look for the next leader.
  void DropAll(PartitionId partition);
  void DropSilent(MonoUs now);
  bool empty() const { return interests_.empty(); }

 private:
  using Key = std::pair<DbIndex, std::string>;
  using Name = std::pair<PartitionId, TxnId>;
  struct Waiter {
    Name name;
    ShardAddress client;
    // It removes what it finds, so it is woken only as the first of its kind.
    bool takes = false;
    bool is_woken = false;  // until it tries again
    // Until then later waiters leave the key to it. Reset when it finds no key.
    std::optional<MonoUs> turn_until{};
  };
  struct Interest {
    MonoUs until;
    std::map<Key, WatchTable::Watch> watches;
    std::map<Key, std::list<Waiter>::iterator> waits;
  };

  void OnEffect(const Effect& effect) override;
  void OnUnitEnd(uint64_t /*unit*/) override {}
  bool follows_keys() const override { return true; }
  Keyspace& keyspace() const { return state_->keyspace(); }
  void Watch(const Key& key, Interest* interest);
  bool Exists(const Key& key) const;
  // One that comes again keeps its place.
  Waiter& Enqueue(const Key& key, const Waiter& waiter);
  // Returns whether it may take what is there.
  bool Await(const CallMessage& request, const Step& step);
  // Whether no earlier waiter has the first claim on the key.
  bool IsTurnOf(const Waiter& waiter, const Key& key) const;
  // kLost: nothing is known to have come for it.
  void SendWake(ShardAddress client, const Name& name, CallMessage::Verdict verdict);
  void Wake(Waiter* waiter, CallMessage::Verdict verdict = CallMessage::Verdict::kOk);
  void WakeAll(PartitionId partition);
  // Which begins its turn.
  void WakeFirstTaker(std::list<Waiter>* waiters);
  void End(const Interest& interest);

  ShardState* state_;
  std::map<Name, Interest> interests_;
  std::map<Key, std::list<Waiter>> waiters_;  // in order of arrival
};

}  // namespace torc::cluster

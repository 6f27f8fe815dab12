#pragma once

// Clients that wait for keys: BLPOP and its kin, and whatever else is served by a key's coming.
//
// A command that finds nothing asks to wait (CommandContext::Block). Its session is then registered
// under each of its keys, in order of arrival, with the command as it was sent. The table listens
// to the effects while anybody waits: an event of a key that is waited for makes the key ready.
// Behind each command, transaction or script the dispatcher runs the commands of those who wait for
// ready keys again, first come first served; whoever finds nothing this time either keeps its
// place. So a client is served as if it had sent its command just then, and by keys in argument
// order.
//
// However many wait for a key, only those run again who may find something: those who take from one
// supply, a list or what is new to a consumer group, stand in one queue, which is left at the first
// who finds nothing.

#include <atomic>
#include <compare>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "command/session/blocked_command.h"
#include "store/effects.h"

namespace torc {

struct ProcessServices;
struct Services;

class BlockingTable final {
 public:
  static constexpr int64_t kNoDeadline = 0;
  using Key = std::pair<DbIndex, std::string>;

  // Where a session stands among those who wait for a key: by queue, there by arrival.
  struct Place {
    ValueType type{};
    bool needs_key = false;
    std::string supply = {};
    uint64_t arrival = 0;  // from 1 on
    auto operator<=>(const Place&) const = default;
    // Behind everybody of its queue.
    void LeaveQueue() { arrival = UINT64_MAX; }
  };

  // Must outlive the table.
  explicit BlockingTable(ProcessServices* process) : process_(process) {}
  BlockingTable(const BlockingTable&) = delete;
  BlockingTable& operator=(const BlockingTable&) = delete;

  // With several shards one table serves all: it listens to the feed of each. It is changed only by the
  // shard in turn; the others may call Waits, the counts, and what takes their Services.
  // AddShard is called before anybody waits.
  void AddShard(const Services* shard) { ears_.emplace_back(this, shard); }
  void RemoveShard(const Services* shard);
  // Stops listening if nobody waits. With all shards, so with several it is done only now and then.
  void Rest();
  // The caller is in turn, or reads under ProcessServices::observers_lock.
  bool Waits(DbIndex db, std::string_view key) const {
    return session_count() > 0 && waiting_.contains(KeyView(db, key));
  }

  // The session waits from now on. O(keys × log(waited-for keys)).
  void Add(Session& session, std::unique_ptr<BlockedCommand> blocked);
  // It waits no longer; returns what it had waited for. Null if it did not wait. As Add.
  std::unique_ptr<BlockedCommand> Remove(Session& session);
  // The session's command runs again at this time on the monotonic clock, if it still waits then; 0:
  // only when a key is ready. If it goes before that, the next of its queue looks instead.
  void LookAgainAt(Session& session, int64_t time_ns);

  size_t session_count() const { return session_count_.load(std::memory_order_relaxed); }
  size_t key_count() const { return waiting_.size(); }
  // Of them, those whose going ends a wait (BlockedCommand::needs_key).
  size_t needed_key_count() const { return needed_.size(); }
  // The earliest deadline, or time to look again, on the monotonic clock, or kNoDeadline.
  int64_t next_deadline_ns() const { return next_deadline_ns_.load(std::memory_order_relaxed); }
  // A session whose deadline, or time to look again, has come, or null.
  Session* Due(int64_t now_ns) const {
    return !due_.empty() && due_.begin()->first <= now_ns ? due_.begin()->second : nullptr;
  }

  // With several shards: whether keys that are waited for have expired or were evicted while a shard
  // ran by itself. They are kept until all are borrowed: then TakeGone makes them ready.
  bool any_gone() const { return any_gone_.load(std::memory_order_relaxed); }
  void TakeGone();

  bool any_ready() const { return any_ready_.load(std::memory_order_relaxed); }
  // The key that has been ready for longest, which is ready no more; nothing if there is none.
  std::optional<Key> TakeReady();
  // Who waits for the key, if anybody does, is to be served.
  void MakeReady(DbIndex db, std::string_view key);
  // The same for a command of that shard, which need not be in turn.
  void MakeReady(const Services& shard, DbIndex db, std::string_view key);
  // Any key that is waited for in the database, or in any, may have come or gone.
  void MakeAllReady(std::optional<DbIndex> db);
  // After that: makes those keys ready that are there, and those whose going ends a wait.
  void FindReady(const std::function<bool(DbIndex, std::string_view)>& is_there);
  // Who waits for a key behind `place`, which moves there; null if nobody does. O(log waiting).
  Session* Next(const Key& key, Place* place) const;
  // Who waits for any of the keys that are meant. O(waited-for keys).
  std::vector<Session*> WaitingForAny(const std::function<bool(std::string_view)>& is_meant) const;

 private:
  class Ear final : public EffectSink {
   public:
    Ear(BlockingTable* table, const Services* services) : shard(services), table_(table) {}
    void OnEffect(const Effect& effect) override { table_->OnEffect(*shard, effect); }
    void OnUnitEnd(uint64_t /*unit*/) override {}

    const Services* shard;

   private:
    BlockingTable* table_;
  };
  using KeyView = std::pair<DbIndex, std::string_view>;
  struct KeyLess {
    using is_transparent = void;
    static KeyView View(const Key& key) { return {key.first, key.second}; }
    static KeyView View(const KeyView& key) { return key; }
    template <typename A, typename B>
    bool operator()(const A& a, const B& b) const {
      return View(a) < View(b);
    }
  };
  struct Waited {
    std::map<Place, Session*> sessions;
    size_t needing_count = 0;  // of them, those that need the key
    bool ready = false;        // it is among ready_
  };

  void OnEffect(const Services& shard, const Effect& effect);
  // Keeps the key for TakeGone, if it is waited for.
  void NoteGone(const Services& shard, DbIndex db, std::string_view key);
  void NoteReady();
  void NoteDue();
  // The database, or all, are empty now: those whose wait ends with their key are to be served.
  void MakeNeededReady(std::optional<DbIndex> db);
  void MakeReady(std::pair<const Key, Waited>& waited);
  void PassOn(const BlockedCommand& gone);

  ProcessServices* process_;
  std::list<Ear> ears_;
  bool is_listening_ = false;
  std::map<Key, Waited, KeyLess> waiting_;      // only keys that somebody waits for
  std::set<KeyView> needed_;                    // those of waiting_ with a needing_count
  std::set<std::pair<int64_t, Session*>> due_;  // by BlockedCommand::due_ns
  std::deque<Key> ready_;
  std::vector<std::optional<DbIndex>> changed_databases_;  // nothing: all of them
  // Any shard reads these.
  std::atomic<size_t> session_count_ = 0;
  std::atomic<int64_t> next_deadline_ns_ = kNoDeadline;
  std::atomic<bool> any_ready_ = false;
  std::atomic<bool> any_gone_ = false;
  std::mutex gone_mutex_;
  std::vector<Key> gone_;
  uint64_t arrivals_ = 0;
};

}  // namespace torc

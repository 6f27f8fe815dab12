#pragma once

// AvailableNode: what the vnodes of a process (vnode.h) have in common, and the mailboxes around them.
//
//   other nodes ──Receive──▶ inbox ─▶ Vnode ─▶ batches ─▶ VnodeWriter ─▶ log, then frames, then replies
//   the node's thread ──Order──────────┘
//
// Until there is a policy there is no vnode, and other keys pay one test of a pointer.

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "available/coordinator.h"
#include "command/cluster/available_policy.h"
#include "command/spec/command_registry.h"
#include "command/stats/info.h"
#include "engine/shard.h"
#include "node/available/available_commands.h"
#include "node/shared/shard_link.h"
#include "node/shared/shared_node_state.h"

namespace torc::cluster {

class Vnode;

// What the node's thread has decided. Each vnode follows it in its next turn.
struct VnodeOrders {
  std::shared_ptr<const AvailablePolicy> policy;
  std::shared_ptr<const available::Layout> layout;
  available::Retention retention;
  std::set<NodeId> ignored;  // their frames are dropped
  uint64_t seed = 0;         // random
  uint64_t repairs = 0;      // counts CLUSTER REPAIR
  uint64_t snapshots = 0;    // counts the requests to log all items anew
  UnixMs drop_before;        // as Coordinator::DropBefore

  bool operator==(const VnodeOrders&) const = default;
};

// Of the directives. They change while all shards stand still.
struct VnodeSettings {
  KeyspaceOptions keyspace{};
  CommandOptions command{};
  EvictionOptions eviction{};
  size_t memory_limit_bytes = 0;
};

// A message of another node, for one or more vnodes.
struct Parcel {
  NodeId from;
  std::shared_ptr<const available::Message> message;
  size_t size_bytes = 0;
  uint64_t assignments = 0;  // of NodeItems, by which it was routed
  available::AnswersMissing missing{};
};

// How far a vnode's output goes.
struct VnodeMark {
  uint64_t batch = 0;
  uint64_t snapshots = 0;  // as in the orders
  UnixMs drop_before{};    // likewise

  bool operator==(const VnodeMark&) const = default;
};

struct VnodeBatch {
  VnodeMark mark;
  std::string records{};
  std::vector<available::Frame> frames{};
  std::vector<SharedBytes> changes{};  // units, for CHANGES
  uint64_t position = 0;               // of the log, behind its records
};

struct VnodePort {
  Mailbox<Parcel> inbox;
  Mailbox<VnodeBatch> batches;
  std::atomic<bool> has_batches = false;
  std::function<void()> wake;  // its shard
  std::atomic<bool> has_news = false;
  // The last mark that is as durable as a reply wants it.
  std::atomic<uint64_t> safe_batch = 0;
  std::atomic<uint64_t> safe_snapshots = 0;
  std::atomic<UnixMs> safe_drop_before{UnixMs()};
  std::atomic<size_t> size_bytes = 0;  // of its items
};

class AvailableNode {
 public:
  static constexpr size_t kNoShard = SIZE_MAX;
  struct Form {
    const Command* command = nullptr;
    const AvailableSpec* how = nullptr;  // null: it is refused
    std::unique_ptr<Command> form{};     // as it runs on available keys
  };

  // `process` must outlive it. `run_form`: the handler of every command's form for available keys.
  AvailableNode(std::string_view cluster_name, const ProcessServices& process, Handler run_form);
  ~AvailableNode();
  AvailableNode(const AvailableNode&) = delete;
  AvailableNode& operator=(const AvailableNode&) = delete;

  // --- Any thread
  const Form& FormOf(const Command& command) const { return forms_[command.index]; }
  VnodePort& port(size_t shard) { return ports_[shard]; }
  // There are slots for items.
  bool is_open() const { return is_open_; }
  // The log takes nothing just now.
  bool is_broken() const { return is_broken_.load(std::memory_order_relaxed); }
  void set_broken(bool is) {
    if (is != is_broken()) is_broken_ = is;
  }
  size_t size_bytes() const;
  // `caller`: the shard whose own thread this is, and which need not be woken.
  void Receive(NodeId from, std::string_view payload, size_t caller = kNoShard);
  void Route(Parcel parcel, size_t caller);
  void Notify(size_t shard, size_t caller = kNoShard);
  // Frames that the node's thread sends.
  Mailbox<available::Frame>& to_bus() { return to_bus_; }

  // --- Whoever has the shard
  // Once the node is open.
  Vnode& VnodeOf(size_t shard, available::Now now);

  // --- With all shards
  available::NodeItems& items() { return *items_; }
  void Follow(const EngineOptions& options);
  // INFO's section.
  void Show(InfoWriter& out) const;

  // --- The node's thread
  // Before all else but Follow.
  void Attach(std::span<ShardPort* const> shards);
  void Open();
  // Forgets all items, before the shards run.
  void Close();
  const VnodeOrders& orders() const { return orders_; }
  void Order(absl::FunctionRef<void(VnodeOrders&)> change);
  // Whether the log has all vnodes' snapshots and drops.
  bool HasLoggedOrders() const;

 private:
  friend class Vnode;

  const uint64_t cluster_;
  const ProcessServices& process_;
  std::vector<Form> forms_;  // by the commands' index
  VnodeSettings settings_;

  VnodeOrders orders_;
  Posted<VnodeOrders> posted_orders_;
  std::atomic<uint64_t> orders_count_ = 0;
  std::atomic<bool> is_open_ = false;
  std::atomic<bool> is_broken_ = false;
  std::atomic<size_t> inbox_bytes_ = 0;  // of all vnodes
  Mailbox<available::Frame> to_bus_;
  std::shared_ptr<available::NodeItems> items_;
  std::deque<VnodePort> ports_;
  std::array<std::unique_ptr<Vnode>, ShardSet::kShardsMax> vnodes_;
};

}  // namespace torc::cluster

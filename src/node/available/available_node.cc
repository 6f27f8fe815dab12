#include "node/available/available_node.h"

#include <bit>

#include "available/shard_routes.h"
#include "base/hash.h"
#include "base/memory.h"
#include "node/available/vnode.h"

namespace torc::cluster {
namespace {

constexpr size_t kInboxBytesMax = size_t{64} << 20;

void ShowPolicy(const AvailablePolicy& policy, InfoWriter& out) {
  std::string prefixes;
  std::string databases;
  for (const AvailableRule& rule : policy.rules) {
    const std::string db = std::to_string(rule.db.value());
    std::string& list = rule.prefix.empty() ? databases : prefixes;
    if (!list.empty()) list += ' ';
    if (rule.prefix.empty()) list += db;
    if (!rule.prefix.empty() && rule.db != DbIndex()) list += "db" + db + "/";
    list += InfoText(rule.prefix);
  }
  out.Field("available_prefixes", prefixes);
  out.Field("available_databases", databases);
  out.Field("available_policy_version", policy.version);
  out.Field("available_policy_changing", policy.next ? 1 : 0);
}

}  // namespace

AvailableNode::AvailableNode(std::string_view cluster_name, const ProcessServices& process,
                             Handler run_form)
    : cluster_(HashBytes(cluster_name, 0)),
      process_(process),
      forms_(process.commands->size()),
      items_(std::make_shared<available::NodeItems>(process.dataset->partition_count())) {
  settings_.keyspace = process.dataset->shards()[0]->options();
  for (const Command& command : process.commands->all()) {
    const AvailableSpec* const how = AvailableSpecOf(command);
    if (how == nullptr) continue;
    auto form = std::make_unique<Command>(command);
    form->handler = run_form;
    form->is_on_available_keys = true;
    form->reach = Reach::kKeys;
    forms_[command.index] = {&command, how, std::move(form)};
  }
}

AvailableNode::~AvailableNode() = default;

void AvailableNode::Attach(std::span<ShardPort* const> shards) {
  for (const ShardPort* shard : shards) ports_.emplace_back().wake = shard->wake;
  items_->shard_count = shards.size();
  for (int i = 0; i < items_->partition_count(); ++i) {
    const PartitionId partition(static_cast<uint16_t>(i));
    items_->Assign(partition, ShardOf(partition, shards.size()));
  }
}

void AvailableNode::Open() {
  if (!is_open_) items_->Allocate();
  is_open_ = true;
}

void AvailableNode::Close() {
  for (auto& vnode : vnodes_) vnode.reset();
  is_open_ = false;
}

Vnode& AvailableNode::VnodeOf(size_t shard, available::Now now) {
  if (vnodes_[shard] == nullptr) vnodes_[shard] = std::make_unique<Vnode>(this, shard, now);
  return *vnodes_[shard];
}

size_t AvailableNode::size_bytes() const {
  size_t bytes = 0;
  for (const VnodePort& each : ports_) bytes += each.size_bytes;
  return bytes;
}

// --- To the vnodes

void AvailableNode::Notify(size_t shard, size_t caller) {
  if (!ports_[shard].has_news.exchange(true) && shard != caller) ports_[shard].wake();
}

void AvailableNode::Order(absl::FunctionRef<void(VnodeOrders&)> change) {
  const VnodeOrders before = orders_;
  change(orders_);
  if (orders_ == before) return;
  posted_orders_.Set(orders_);
  ++orders_count_;
  for (size_t shard = 0; shard < ports_.size(); ++shard) Notify(shard);
}

bool AvailableNode::HasLoggedOrders() const {
  return std::ranges::all_of(ports_, [this](const VnodePort& each) {
    return each.safe_snapshots == orders_.snapshots &&
           each.safe_drop_before.load() == orders_.drop_before;
  });
}

void AvailableNode::Receive(NodeId from, std::string_view payload, size_t caller) {
  // What is dropped is asked for again, or found by repair.
  if (!is_open() || inbox_bytes_ > kInboxBytesMax) return;
  const Unmetered unmetered;  // another thread may free it
  std::optional<available::Message> message = available::DecodeMessage(payload);
  if (!message) return;
  const size_t bytes =
      payload.size() + sizeof(*message) + message->items.size() * sizeof(available::NamedItem);
  Route({from, std::make_shared<available::Message>(std::move(*message)), bytes}, caller);
}

void AvailableNode::Route(Parcel parcel, size_t caller) {
  parcel.assignments = items_->assignments;
  uint64_t shards = ReceiversOf(*parcel.message, *items_);
  const auto count = static_cast<size_t>(std::popcount(shards));
  parcel.missing = count > 1 ? std::make_shared<size_t>(count) : nullptr;
  parcel.size_bytes /= count;
  for (; shards != 0; shards &= shards - 1) {
    const auto shard = static_cast<size_t>(std::countr_zero(shards));
    inbox_bytes_ += parcel.size_bytes;
    ports_[shard].inbox.Put(parcel);
    Notify(shard, caller);
  }
}

// --- With all shards

void AvailableNode::Follow(const EngineOptions& options) {
  settings_ = {options.keyspace, options.command, options.eviction, MemoryLimitBytes(options)};
  // Its queues need one place where all keys come and go.
  if (ClockKindOf(options.eviction.policy) == ClockKind::kS3Fifo) {
    settings_.eviction.policy = ScopeOf(options.eviction.policy) == KeyScope::kAll
                                    ? EvictionPolicy::kAllkeysLru
                                    : EvictionPolicy::kVolatileLru;
  }
  for (const auto& vnode : vnodes_) {
    if (vnode != nullptr) vnode->FollowSettings();
  }
}

void AvailableNode::Show(InfoWriter& out) const {
  using available::Coordinator;
  const VnodeOrders orders = posted_orders_.Get();
  if (orders.policy == nullptr) return ShowPolicy({}, out);
  ShowPolicy(*orders.policy, out);
  const auto show = [&](std::string_view name, absl::FunctionRef<uint64_t(const Coordinator&)> of) {
    uint64_t all = 0;
    for (const auto& vnode : vnodes_) {
      const uint64_t own = vnode == nullptr ? 0 : of(vnode->coordinator());
      all = name.ends_with("_max") ? std::max(all, own) : all + own;
    }
    out.Field(name, all);
  };
  show("available_items", [](auto& it) { return it.table().item_count(); });
  show("available_bytes", [](auto& it) { return it.table().size_bytes(); });
  show("available_items_received", [](auto& it) { return it.figures().items_received; });
  show("available_items_repaired", [](auto& it) { return it.repair_figures().items_sent; });
  show("available_comparisons", [](auto& it) { return it.repair_figures().comparisons; });
  show("available_read_repairs", [](auto& it) { return it.figures().read_repairs; });
  show("available_quorums_missed", [](auto& it) { return it.quorums_missed(); });
  // A backup waits for 0, so this must not lag behind the slot map.
  show("available_hint_bytes", [&](auto& it) {
    return it.HintBytesUnder(orders.layout != nullptr ? *orders.layout : it.layout());
  });
  show("available_hints_refused", [](auto& it) { return it.figures().hints_refused; });
  show("available_siblings_made", [](auto& it) { return it.figures().siblings_made; });
  show("available_siblings_max", [](auto& it) { return it.figures().siblings_max; });
  show("available_writers_max", [](auto& it) { return it.figures().writers_max; });
  show("available_clocks_refused", [](auto& it) { return it.figures().clocks_refused; });
  out.Field("available_all_nodes_reached",
            orders.layout != nullptr && orders.layout->is_whole ? 1 : 0);
  if (vnodes_[0] == nullptr) return;
  if (const auto repair = vnodes_[0]->coordinator().RepairProgress(vnodes_[0]->values().now().mono))
    out.Field("progress_repair", repair->InfoValue());
}

}  // namespace torc::cluster

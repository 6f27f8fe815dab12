#include "node/available/available_node.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/hash.h"
#include "base/key_slot.h"
#include "base/sanitizers.h"
#include "net/clock.h"
#include "node/available/mode_survey.h"
#include "node/driver/boot_clock.h"
#include "node/driver/cluster_map.h"
#include "node/shard/call_router.h"

namespace torc::cluster {
namespace {

using available::Coordinator;
using available::Copies;

constexpr std::chrono::milliseconds kLockPatience(2);
// For how long a turn takes frames in, and how many may wait.
constexpr int64_t kInboxUs = 2000;
constexpr size_t kInboxBytesMax = size_t{64} << 20;

// The handler of all forms.
void RunForm(CommandContext& context, ArgCursor /*args*/) {
  static_cast<CallRouter*>(context.services.cluster)->available().Run(context);
}

bool Raise(std::atomic<uint64_t>* mark, uint64_t to) {
  if (to <= mark->load(std::memory_order_relaxed)) return false;
  mark->store(to, std::memory_order_release);
  return true;
}

void ShowPolicy(const AvailablePolicy& policy, InfoWriter& out) {
  std::string prefixes;
  std::string databases;
  for (const AvailableRule& rule : policy.rules) {
    const std::string db = std::to_string(rule.db.value());
    std::string& list = rule.prefix.empty() ? databases : prefixes;
    if (!list.empty()) list += ' ';
    if (rule.prefix.empty()) list += db;
    if (!rule.prefix.empty() && rule.db != DbIndex()) list += "db" + db + "/";
    for (const char c : rule.prefix) list += static_cast<unsigned char>(c) < ' ' ? '?' : c;
  }
  out.Field("available_prefixes", prefixes);
  out.Field("available_databases", databases);
  out.Field("available_policy_version", policy.version);
  out.Field("available_policy_changing", policy.next ? 1 : 0);
}

std::unique_lock<std::timed_mutex> LockIfSoon(std::timed_mutex& mutex) {
#ifdef TORC_TSAN  // that of g++ 12 does not see a lock that was waited for by the steady clock
  return {mutex, std::chrono::system_clock::now() + kLockPatience};
#else
  return {mutex, kLockPatience};
#endif
}

}  // namespace

AvailableNode::AvailableNode(const std::vector<std::string>& prefixes,
                             std::string_view cluster_name, const ProcessServices& process)
    : cluster_(HashBytes(cluster_name, 0)),
      process_(process),
      forms_(process.commands->size()),
      meter_(static_cast<size_t>(process.dataset->partition_count())) {
  options_.keyspace = process.dataset->shards()[0]->options();
  AvailablePolicy policy;
  for (const std::string& prefix : prefixes) {
    if (!prefix.empty()) policy.rules.push_back({.prefix = prefix});
  }
  if (!policy.rules.empty()) policy_ = std::make_shared<const AvailablePolicy>(std::move(policy));
  for (const Command& command : process.commands->all()) {
    const AvailableCommand* const how = FindAvailableCommand(command);
    if (how == nullptr) continue;
    auto form = std::make_unique<Command>(command);
    form->handler = RunForm;
    // It runs on its client's shard.
    form->reach = Reach::kSession;
    form->has_one_key = form->reads_one_key = false;
    forms_[command.index] = {&command, how, std::move(form)};
  }
}

void AvailableNode::Show(InfoWriter& out) const {
  const std::lock_guard lock(mutex_);
  if (policy_ == nullptr) return ShowPolicy({}, out);
  ShowPolicy(*policy_, out);
  const available::CoordinatorFigures& figures = coordinator_->figures();
  out.Field("available_items", uint64_t{coordinator_->table().item_count()});
  out.Field("available_bytes", uint64_t{coordinator_->table().size_bytes()});
  out.Field("available_items_received", figures.items_received);
  out.Field("available_items_repaired", coordinator_->repair_figures().items_sent);
  out.Field("available_comparisons", coordinator_->repair_figures().comparisons);
  out.Field("available_read_repairs", figures.read_repairs);
  out.Field("available_quorums_missed", coordinator_->quorums_missed());
  out.Field("available_hint_bytes", uint64_t{coordinator_->hint_bytes()});
  out.Field("available_hints_refused", figures.hints_refused);
  out.Field("available_siblings_made", figures.siblings_made);
  out.Field("available_siblings_max", figures.siblings_max);
  out.Field("available_writers_max", figures.writers_max);
  out.Field("available_clocks_refused", figures.clocks_refused);
  out.Field("available_all_nodes_reached", coordinator_->layout().is_whole ? 1 : 0);
  if (const auto repair = coordinator_->RepairProgress(BootNow())) {
    out.Field("progress_repair", repair->InfoValue());
  }
}

// --- The consensus thread

std::optional<std::string> AvailableNode::Survey() {
  constexpr size_t kItemsPerStep = 20'000;
  if (!survey_) return std::nullopt;
  const std::unique_lock lock = LockIfSoon(mutex_);
  if (lock) values_->SetNow({BootNow(), WallClockNow()});
  for (size_t count = 0; survey_->slot < kSlotCount;) {
    if (!lock || count > kItemsPerStep) return std::nullopt;
    for (const available::ItemTable::Entry& entry :
         coordinator_->table().Walk(&*survey_, kItemsPerStep)) {
      ++count;
      const available::KeyName key = available::PartsOf(entry.name).key;
      if (policy_->ModeOf(DbIndex(key.db), key.text) != KeyMode::kChanging) continue;
      if (!values_->Has(key)) continue;
      survey_.reset();
      return ObjectionTo("available", DbIndex(key.db), key.text);
    }
  }
  survey_.reset();
  return "";
}

void AvailableNode::Learn(const ClusterMap& cluster_map, bool keeps_deletions) {
  available::Layout layout;
  layout.owners.assign(std::max<size_t>(cluster_map.primaries.size(), 1), {});
  layout.copies = static_cast<size_t>(cluster_map.copies);
  layout.is_whole = !keeps_deletions;
  std::vector<NodeId>& nodes = layout.nodes;
  for (const ClusterNodeView& node : cluster_map.nodes) {
    nodes.push_back(*IdOf(node.name));
    if (node.failed) layout.failed.push_back(nodes.back());
    layout.is_whole &= node.member && !node.suspect && !node.failed;
  }
  for (size_t i = 0; i < cluster_map.primaries.size(); ++i) {
    if (cluster_map.primaries[i] != ClusterMap::kNobody) {
      layout.owners[i].push_back(nodes[cluster_map.primaries[i]]);
    }
    for (const uint16_t place : cluster_map.replicas[i]) layout.owners[i].push_back(nodes[place]);
  }
  layout_ = std::move(layout);
}

void AvailableNode::Configure(const available::Retention& retention, std::set<NodeId> ignored) {
  ignored_ = std::move(ignored);
  retention_ = retention;
}

void AvailableNode::RepairNow() {
  next_tick_ = MonoUs();
  repairs_now_ = true;
}

size_t AvailableNode::DropBefore(UnixMs time) {
  const std::lock_guard lock(mutex_);
  return coordinator_->DropBefore(time);
}

bool AvailableNode::has_items() const {
  const std::lock_guard lock(mutex_);
  return coordinator_ != nullptr && coordinator_->table().item_count() > 0;
}

void AvailableNode::Receive(NodeId from, std::string_view payload) {
  // What is dropped is asked for again, or found by repair.
  if (is_broken() || ignored_.contains(from) || inbox_bytes_ > kInboxBytesMax) return;
  inbox_bytes_ += payload.size();
  inbox_.emplace_back(from, payload);
}

// The keys of the frames behind the first are read at the same time.
bool AvailableNode::AwaitsTier() {
  constexpr size_t kFramesAhead = 16;
  if (!tier_->Awaits(inbox_.front().second)) {
    inbox_read_ahead_ -= std::min<size_t>(inbox_read_ahead_, 1);
    return false;
  }
  for (; inbox_read_ahead_ < std::min(inbox_.size(), kFramesAhead) && !tier_->is_crowded();
       ++inbox_read_ahead_)
    tier_->Awaits(inbox_[inbox_read_ahead_].second);
  return true;
}

void AvailableNode::TakeWhatWaits(available::Now now) {
  if (layout_) coordinator_->SetLayout(*std::exchange(layout_, std::nullopt));
  coordinator_->SetRetention(retention_);
  if (std::exchange(repairs_now_, false)) coordinator_->RepairNow();
  if (tier_ != nullptr && tier_->Turn()) ++cold_reads_;
  is_behind_ = false;
  for (; !inbox_.empty() && BootNow() < now.mono + kInboxUs; inbox_.pop_front()) {
    if (tier_ != nullptr && AwaitsTier()) return;
    inbox_bytes_ -= inbox_.front().second.size();
    coordinator_->Receive(inbox_.front().first, inbox_.front().second, now);
  }
  is_behind_ = !inbox_.empty();
}

bool AvailableNode::TakeBatch(UnixMs wall) {
  std::unique_lock lock = LockIfSoon(mutex_);
  if (!lock) return false;
  const available::Now now = {BootNow(), wall};
  BeginChanges(now);
  TakeWhatWaits(now);
  const bool is_tick = now.mono >= next_tick_;
  if (is_tick || is_settling_) is_settling_ = values_->SettleSome();
  is_behind_ |= is_settling_;
  if (is_tick) {
    next_tick_ = now.mono + Coordinator::kTickUs;
    Snapshot();
    LogRepair(now.mono);
    coordinator_->Tick(now);
    WeighPartitions();
    if (tier_ != nullptr) tier_->Tick();
  }
  EndChanges();
  Coordinator::Output output = coordinator_->TakeOutput();
  taken_ = {output.batch, coordinator_->stored(Copies::kMost), coordinator_->stored(Copies::kAll)};
  Raise(&fetched_, coordinator_->fetched());
  is_woken_ = false;
  lock.unlock();
  changed_bytes_ += output.log.size();
  std::ranges::move(output.frames, std::back_inserter(unsent_));
  unwritten_ = unwritten_.empty() ? std::move(output.log) : std::move(unwritten_) + output.log;
  return !is_broken() || is_tick;
}

bool AvailableNode::SendFrames(const Send& send) {
  for (size_t bytes = 0; !unsent_.empty() && bytes < available::kTurnBytesGoal;
       unsent_.pop_front()) {
    available::Frame& frame = unsent_.front();
    bytes += frame.payload.size();
    if (frame.is_receipt) {
      receipts_.emplace_back(written_, std::move(frame));
    } else {
      send(frame);
    }
  }
  return unsent_.empty();
}

bool AvailableNode::Turn(UnixMs wall, const Send& send) {
  const uint64_t fetched_before = fetched() + cold_reads();
  is_behind_ = true;  // unless it gets to what waits
  const bool is_through = (is_in_batch() || TakeBatch(wall)) && WriteDown() && SendFrames(send);
  bool has_grown = fetched() + cold_reads() > fetched_before;
  if (!is_through) return has_grown;
  Sync();
  const uint64_t safe = disks_.syncs_first ? synced_ : written_;
  for (; !receipts_.empty() && receipts_.front().first <= safe; receipts_.pop_front()) {
    send(receipts_.front().second);
  }
  for (size_t i = 0; i < kept_.size(); ++i)
    has_grown |= Raise(&kept_[i], std::min(safe, taken_[i]));
  return has_grown;
}

void AvailableNode::LogRepair(MonoUs now) {
  const std::optional<Progress> repair = coordinator_->RepairProgress(now);
  if (!repair) {
    repair_log_ = {};
    repaired_slots_max_ = 0;
    return;
  }
  // Under heavy load, writes in flight look like a repair that never advances.
  if (repair->done <= repaired_slots_max_) return;
  repaired_slots_max_ = repair->done;
  repair_log_.Note("Cluster: repairing available keys", *repair);
}

void AvailableNode::Close(UnixMs wall) {
  if (coordinator_ == nullptr) return;
  // The one that may be under way, and the last.
  for (int batches = 0; batches < 2; batches += is_in_batch() ? 0 : 1) {
    Turn(wall, [](const available::Frame&) {});
  }
  while (syncs_ > 0) disks_.queue->Wait();
}

}  // namespace torc::cluster

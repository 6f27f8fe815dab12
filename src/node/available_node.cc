#include "node/available_node.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"
#include "base/log.h"
#include "base/text.h"
#include "command/info.h"
#include "net/clock.h"
#include "node/boot_clock.h"
#include "node/cluster_picture.h"
#include "node/shard_groups.h"

namespace torc::cluster {
namespace {

using available::Coordinator;

constexpr int64_t kSyncUs = 1'000'000;
// A log is written anew when it has so much more than the keys take.
constexpr uint64_t kRewriteBytesMin = uint64_t{64} << 20;
// What a tick adds to a snapshot: 40 MB/s.
constexpr size_t kSnapshotBytes = size_t{4} << 20;

// The handler of all forms.
void RunForm(CommandContext& context, ArgCursor args) {
  static_cast<ShardGroups*>(context.services.cluster)->RunAvailable(context, args);
}

}  // namespace

AvailableNode::AvailableNode(std::vector<std::string> prefixes, std::string_view cluster_name,
                             const CommandRegistry& commands)
    : prefixes_(std::move(prefixes)),
      cluster_(HashBytes(cluster_name, 0)),
      forms_(commands.size()),
      handlers_(commands.size()) {
  for (const Command& command : commands.all()) {
    handlers_[command.index] = FindAvailableHandler(command.full_name);
    if (handlers_[command.index] == nullptr) continue;
    auto form = std::make_unique<Command>(command);
    form->handler = RunForm;
    // It runs on its client's shard, and nobody is told when what it has read changes.
    form->reach = Reach::kSession;
    form->has_one_key = false;
    form->spec.flags &= ~uint32_t{kReadonly};
    forms_[command.index] = std::move(form);
  }
}

bool AvailableNode::Takes(std::string_view key) const {
  return std::ranges::any_of(prefixes_,
                             [key](const std::string& prefix) { return StartsWith(key, prefix); });
}

const Command* AvailableNode::FormOf(const Command& command) const {
  return forms_[command.index].get();
}

uint64_t AvailableNode::Run(CommandContext& context, ArgCursor args, bool* wakes) {
  const std::lock_guard lock(mutex_);
  available::Keys keys(coordinator_.get(), {BootNow(), context.now}, cluster_);
  handlers_[context.command.index](keys, context, args);
  *wakes = coordinator_->has_output() && !std::exchange(is_woken_, true);
  // What was changed before may be on its way yet.
  return coordinator_->has_output() ? batch_ : batch_ - 1;
}

void AvailableNode::Show(InfoWriter& out) const {
  const std::lock_guard lock(mutex_);
  const available::CoordinatorFigures& figures = coordinator_->figures();
  std::string prefixes;
  for (const std::string& prefix : prefixes_) prefixes += (prefixes.empty() ? "" : " ") + prefix;
  out.Field("available_prefixes", prefixes);
  out.Field("available_items", uint64_t{coordinator_->table().item_count()});
  out.Field("available_bytes", uint64_t{coordinator_->table().size_bytes()});
  out.Field("available_items_received", figures.items_received);
  out.Field("available_items_repaired", coordinator_->repair_figures().items_sent);
  out.Field("available_siblings_made", figures.siblings_made);
  out.Field("available_clocks_refused", figures.clocks_refused);
  out.Field("available_all_nodes_reached", coordinator_->layout().is_whole ? 1 : 0);
  if (const auto repair = coordinator_->RepairProgress(BootNow())) {
    out.Field("progress_repair", repair->InfoValue());
  }
}

// --- The consensus thread

available::Now AvailableNode::Now() const {
  return {BootNow(), WallClockNow()};
}

Status AvailableNode::CheckPrefixes() const {
  for (int i = 0; i < kSlotCount; ++i) {
    for (const auto& [name, entry] : coordinator_->table().items(Slot(static_cast<uint16_t>(i)))) {
      const std::string_view key = available::PartsOf(name).key;
      if (Takes(key) || !entry.item.live(WallClockNow())) continue;
      return Status::InvalidArgument(
          Format("%s has the available key '%s', which no cluster-available-prefix begins: set the "
                 "prefixes as they were, delete such keys, and then take the prefix away",
                 disks_.directory.c_str(), std::string(key).c_str()));
    }
  }
  return Status::Ok();
}

Status AvailableNode::Recover(const Disks& disks, NodeId self, uint64_t seed) {
  disks_ = disks;
  coordinator_ = std::make_unique<Coordinator>(self);
  log_ = std::make_unique<AvailableLog>(disks.disk, disks.directory, disks.boot);
  const auto found = log_->Recover(
      [&](std::string_view records) { return coordinator_->Recover(records, Now()); });
  if (!found.ok()) return found.status();
  TORC_RETURN_IF_ERROR(CheckPrefixes());
  if (!found->damage.empty()) {
    Log(LogLevel::kNotice,
        "Cluster: %s. What is missing was not acknowledged, or comes back from the other nodes",
        found->damage.c_str());
  }
  coordinator_->BeginWriting(available::WriterId(seed | 1),
                             found->is_whole && found->damage.empty());
  return log_->Begin(coordinator_->WriterRecord());
}

void AvailableNode::Learn(const ClusterPicture& picture) {
  available::Layout layout;
  layout.owners.assign(std::max<size_t>(picture.primaries.size(), 1), {});
  layout.is_whole = true;
  std::vector<NodeId>& nodes = layout.nodes;
  for (const ClusterNodeView& node : picture.nodes) {
    nodes.push_back(*IdOf(node.name));
    layout.is_whole &= node.member && !node.suspect && !node.failed;
  }
  for (size_t i = 0; i < picture.primaries.size(); ++i) {
    if (picture.primaries[i] != ClusterPicture::kNobody) {
      layout.owners[i].push_back(nodes[picture.primaries[i]]);
    }
    for (const uint16_t place : picture.replicas[i]) layout.owners[i].push_back(nodes[place]);
  }
  const std::lock_guard lock(mutex_);
  coordinator_->SetLayout(std::move(layout));
}

void AvailableNode::Receive(NodeId from, std::string_view payload) {
  if (is_broken()) return;
  const std::lock_guard lock(mutex_);
  coordinator_->Receive(from, payload, Now());
}

bool AvailableNode::Turn(const std::function<void(const available::Frame&)>& send) {
  const available::Now now = Now();
  const bool is_tick = now.mono >= next_tick_;
  if (is_tick) {
    next_tick_ = now.mono + Coordinator::kTickUs;
    Snapshot();
    LogRepair(now.mono);
  }
  Coordinator::Output output;
  uint64_t batch = 0;
  {
    const std::lock_guard lock(mutex_);
    if (is_tick) coordinator_->Tick(now);
    batch = coordinator_->has_output() ? batch_++ : batch_ - 1;
    output = coordinator_->TakeOutput();
    is_woken_ = false;
  }
  std::ranges::move(output.frames, std::back_inserter(unsent_));
  unwritten_ += output.log;
  const bool may_try = !is_broken() || is_tick;
  if (!may_try || !WriteDown(batch)) return false;
  for (const available::Frame& frame : std::exchange(unsent_, {})) send(frame);
  Sync();
  return std::exchange(grown_, false);
}

void AvailableNode::LogRepair(MonoUs now) {
  std::unique_lock lock(mutex_);
  const std::optional<Progress> repair = coordinator_->RepairProgress(now);
  lock.unlock();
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

// A disk that is full may have room later: then all goes on, and until then nobody gets an answer.
bool AvailableNode::WriteDown(uint64_t batch) {
  if (is_broken() || !unwritten_.empty()) {
    const Status status = is_broken() ? log_->Begin(unwritten_) : log_->Append(unwritten_);
    if (!status.ok()) {
      if (!is_broken()) {
        Log(LogLevel::kWarning,
            "Cluster: available keys cannot be written down: %s. Check space and permissions in "
            "dir",
            status.message().c_str());
      }
      broken_ = true;
      snapshot_slot_ = -1;
      unsent_.clear();  // repair will find what they had
      return false;
    }
    unwritten_.clear();
    broken_ = false;
  }
  written_ = batch;
  if (!disks_.syncs_first && written_ > kept()) {
    kept_.store(written_, std::memory_order_release);
    grown_ = true;
  }
  return true;
}

void AvailableNode::Sync() {
  const MonoUs now = BootNow();
  const bool is_due =
      disks_.syncs_first ? written_ > kept() : written_ > synced_ && now >= next_sync_;
  if (syncs_ > 0 || !is_due) return;
  ++syncs_;
  next_sync_ = now + kSyncUs;
  log_->Sync(disks_.queue, [this, batch = written_](const Status& status) {
    --syncs_;
    if (!status.ok()) {
      Log(LogLevel::kWarning,
          "Cluster: the log of available keys cannot be synced: %s. Repair the disk and restart "
          "this node",
          status.message().c_str());
      return;
    }
    synced_ = batch;
    if (batch <= kept()) return;
    kept_.store(batch, std::memory_order_release);
    grown_ = true;
  });
}

void AvailableNode::Snapshot() {
  if (snapshot_slot_ < 0) {
    const uint64_t log_bytes = log_->older_bytes() + log_->segment_bytes();
    size_t item_bytes = 0;
    std::string writer;
    {
      const std::lock_guard lock(mutex_);
      item_bytes = coordinator_->table().size_bytes();
      writer = coordinator_->WriterRecord();
    }
    const bool is_long = log_bytes > kRewriteBytesMin + 2 * uint64_t{item_bytes};
    if (!is_long || is_broken()) return;
    broken_ = !log_->Begin(writer).ok();  // then the next turn begins another one
    if (is_broken()) return;
    snapshot_slot_ = 0;
  }
  std::string records;
  {
    const std::lock_guard lock(mutex_);
    snapshot_slot_ = coordinator_->AppendSnapshot(snapshot_slot_, kSnapshotBytes, &records);
  }
  broken_ = !log_->Append(records).ok();
  if (!is_broken() && snapshot_slot_ < kSlotCount) return;
  snapshot_slot_ = -1;
  if (is_broken()) return;
  ++syncs_;
  log_->Sync(disks_.queue, [this, number = log_->number()](const Status& status) {
    --syncs_;
    const Status dropped = status.ok() ? log_->DropBefore(number) : status;
    if (dropped.ok()) return;
    Log(LogLevel::kWarning,
        "Cluster: old logs of available keys stay: %s. Check space and permissions in dir",
        dropped.message().c_str());
  });
}

void AvailableNode::Close() {
  if (log_ == nullptr) return;
  Turn([](const available::Frame&) {});
  while (syncs_ > 0) disks_.queue->Wait();
}

}  // namespace torc::cluster

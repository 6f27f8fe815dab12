#include "node/available/vnode.h"

#include "available/shard_routes.h"
#include "base/log.h"
#include "base/memory.h"

namespace torc::cluster {
namespace {

EngineOptions* CopySettings(const VnodeSettings& settings, EngineOptions* options) {
  options->keyspace = settings.keyspace;
  options->command = settings.command;
  options->eviction = settings.eviction;
  return options;
}

}  // namespace

Vnode::Vnode(AvailableNode* node, size_t shard, available::Now now)
    : node_(*node),
      shard_(shard),
      port_(node->port(shard)),
      coordinator_(node->items_, shard, now.mono),
      values_(&coordinator_, CopySettings(node->settings_, &options_), node->process_) {
  values_.SetNow(now);
  if (const KeyspaceTier* const of_shard = node->process_.dataset->shards()[shard]->tier()) {
    tier_ = std::make_unique<AvailableTier>(&values_, &of_shard->shared(),
                                            [node, shard] { node->Notify(shard); });
  }
  FollowSettings();
  FollowOrders();
}

void Vnode::FollowSettings() {
  const VnodeSettings& settings = node_.settings_;
  const bool has_new_seed = settings.keyspace.hash_seed != options_.keyspace.hash_seed;
  if (tier_ != nullptr) tier_->spiller().set_memory_limit_bytes(settings.memory_limit_bytes);
  if (tier_ != nullptr && has_new_seed) tier_->LoadAll();
  CopySettings(settings, &options_);
  if (has_new_seed) values_.Rehash();
}

void Vnode::FollowOrders() {
  if (orders_count_ == node_.orders_count_) [[likely]]
    return;
  orders_count_ = node_.orders_count_;
  const VnodeOrders before = std::exchange(orders_, node_.posted_orders_.Get());
  if (orders_.seed != before.seed)
    coordinator_.BeginWriting(available::WriterId(orders_.seed), true);
  if (orders_.policy != before.policy)
    values_.keyspace().pools().SetPolicyRows(orders_.policy->Rows());
  if (orders_.layout != before.layout) coordinator_.SetLayout(*orders_.layout);
  coordinator_.SetRetention(orders_.retention);
  if (orders_.repairs != before.repairs && shard_ == 0) {
    coordinator_.RepairNow();
    next_tick_ = MonoUs(INT64_MIN);
  }
  if (orders_.snapshots != before.snapshots) snapshot_.emplace();
  if (orders_.drop_before != before.drop_before) {
    values_.copier().Finish();
    coordinator_.DropBefore(mark_.drop_before = orders_.drop_before);
  }
}

bool Vnode::Work(available::Now now) {
  constexpr size_t kReclaimedAtOnce = 2000;
  values_.SetNow(now);
  if (port_.has_news && port_.has_news.exchange(false)) {
    const Unmetered unmetered;
    port_.inbox.Take(&arrived_);
    std::ranges::move(arrived_, std::back_inserter(inbox_));
    arrived_.clear();
  }
  FollowOrders();
  const bool has_read = tier_ != nullptr && tier_->has_news();
  const bool was_awaited = tier_ != nullptr && tier_->Turn();
  const bool has_finished = values_.copier().Continue();
  const bool is_tick = now.mono >= next_tick_;
  if (has_read || has_finished || is_tick) {
    const Unmetered unmetered;
    inbox_.insert(inbox_.begin(), postponed_.begin(), postponed_.end());
    postponed_.clear();
  }
  is_behind_ = false;
  TakeInbox(now);
  if (is_tick) Tick(now);
  if (values_.TakeArrivedDue() || is_settling_) is_settling_ = values_.SettleSome();
  if (snapshot_ && now.mono >= next_slice_) ContinueSnapshot(now.mono);
  values_.ForgetLost();
  if (tier_ != nullptr) tier_->spiller().Relieve();
  Keyspace& keyspace = values_.keyspace();
  if (keyspace.graveyard().has_garbage())
    is_behind_ |= keyspace.graveyard().Reclaim(kReclaimedAtOnce);
  is_behind_ |= is_settling_;
  return was_awaited || has_finished;
}

// --- Other nodes

bool Vnode::IsAboutBusyKeys(const Parcel& parcel) const {
  bool is_busy = false;
  if (values_.copier().is_busy())
    ForEachSlotOf(*parcel.message, [&](Slot slot) { is_busy |= values_.copier().IsBusy(slot); });
  return is_busy;
}

void Vnode::TakeInbox(available::Now now) {
  using enum available::Message::Kind;
  constexpr size_t kTurnBytesGoal = size_t{1} << 20;
  constexpr size_t kReadAheadMax = 16;
  // The last frame of an answer must not overtake those with its items.
  const auto is_answer = [](const Parcel& parcel) { return parcel.message->kind == kFetched; };
  for (size_t bytes = 0; !inbox_.empty();) {
    const bool awaits_disk = tier_ != nullptr && !postponed_.empty() && !values_.copier().is_busy();
    if (awaits_disk && (postponed_.size() >= kReadAheadMax || tier_->is_crowded())) return;
    is_behind_ = bytes >= kTurnBytesGoal;
    if (is_behind_) return;
    Parcel& parcel = inbox_.front();
    const available::Message& message = *parcel.message;
    // Comparisons take more work than they have bytes.
    bytes += parcel.size_bytes +
             (message.kind > kItems && message.kind < kStore ? kTurnBytesGoal / 64 : 0);
    const bool is_misled = parcel.assignments != node_.items_->assignments;
    const bool is_wanted = !is_misled && !orders_.ignored.contains(parcel.from) &&
                           (!node_.is_broken() || message.kind == kStored);
    const bool waits =
        is_wanted && (IsAboutBusyKeys(parcel) || (tier_ != nullptr && tier_->Awaits(message)) ||
                      (is_answer(parcel) && std::ranges::any_of(postponed_, is_answer)));
    if (is_wanted && !waits) coordinator_.Receive(parcel.from, message, now, parcel.missing);

    const Unmetered unmetered;
    if (waits) {
      postponed_.push_back(std::move(parcel));
    } else {
      node_.inbox_bytes_ -= parcel.size_bytes;
      if (is_misled) node_.Route(std::move(parcel), shard_);
    }
    inbox_.pop_front();
  }
}

// --- Time

void Vnode::Tick(available::Now now) {
  next_tick_ = now.mono + available::Coordinator::kTickUs;
  port_.size_bytes = coordinator_.table().size_bytes();
  if (node_.is_broken()) return;
  is_settling_ = values_.SettleSome();
  LogRepair(now.mono);
  coordinator_.Tick(now);
  if (tier_ != nullptr) tier_->Tick();
}

void Vnode::LogRepair(MonoUs now) {
  const std::optional<Progress> repair = coordinator_.RepairProgress(now);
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

// --- Output

// Records are whole states, so a snapshot may lie among the changes that come meanwhile.
void Vnode::ContinueSnapshot(MonoUs now) {
  constexpr size_t kSliceBytes = size_t{128} << 10;
  constexpr int64_t kPauseUs = 1000;
  constexpr int kColdSlicesMax = 100;
  // Busy clients make long turns and much log, with which it has to keep up.
  const size_t bytes_goal =
      kSliceBytes + std::min(std::exchange(logged_bytes_, 0), available::kTurnBytesGoal);
  next_slice_ = now + kPauseUs;
  if (!snapshot_ || node_.is_broken() || port_.has_batches) return;
  if (tier_ != nullptr && tier_->AwaitsSnapshot(*snapshot_, bytes_goal) &&
      ++cold_slices_ < kColdSlicesMax)
    return;
  cold_slices_ = 0;
  HandOver();
  VnodeBatch batch{mark_};
  coordinator_.AppendSnapshot(&*snapshot_, bytes_goal, &batch.records);
  if (snapshot_->slot == kSlotCount) {
    batch.records += coordinator_.WriterRecord();
    mark_.snapshots = orders_.snapshots;
    snapshot_.reset();
  }
  port_.batches.Put(std::move(batch));
  port_.has_batches = true;
}

void Vnode::HandOver() {
  if (!has_output()) return;
  available::Coordinator::Output output = coordinator_.TakeOutput();
  logged_bytes_ += snapshot_ ? output.log.size() : 0;
  size_t from = 0;
  for (const size_t cut : output.cuts) {
    port_.batches.Put({handed_, output.log.substr(from, cut - from)});
    from = cut;
  }
  mark_.batch = output.batch;
  handed_ = mark_;
  port_.batches.Put({mark_, from == 0 ? std::move(output.log) : output.log.substr(from),
                     std::move(output.frames), values_.changes().Take()});
  port_.size_bytes.store(coordinator_.table().size_bytes(), std::memory_order_relaxed);
  port_.has_batches = true;
}

uint64_t Vnode::Kept(available::Copies copies) const {
  const uint64_t safe = port_.safe_batch;
  return copies == available::Copies::kOne ? safe : std::min(safe, coordinator_.stored(copies));
}

}  // namespace torc::cluster

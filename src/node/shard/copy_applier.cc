#include "node/shard/copy_applier.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/log.h"
#include "base/text.h"
#include "base/user_data.h"
#include "command/tier/readiness.h"
#include "node/wire/call_keys.h"
#include "node/wire/partition_state.h"
#include "node/wire/record_keys.h"
#include "store/request_block.h"
#include "store/tier/keyspace_tier.h"

namespace torc::cluster {
namespace {

// Commands that are looked up and prefetched in one batch.
constexpr size_t kReplayedTogether = 64;
constexpr size_t kReplayedBytesMax = size_t{64} << 10;

}  // namespace

CopyApplier::CopyApplier(ShardState* state) : state_(state) {
  state_->copy_shard->Welcome(replay_session_, ClientId(0));
  replay_session_.internal = true;
  replay_session_.standalone = true;  // MOVE and COPY reach all of its databases
  replay_session_.cluster = std::make_unique<ClusterSession>(0, 0);  // marks it as a copy's session
}

CopyApplier::~CopyApplier() {
  state_->copy_shard->Farewell(replay_session_);
}

void CopyApplier::Install(PartitionId partition, LoadedPartition* loaded) {
  Keyspace& copies = state_->copies();
  LocalGroup& group = state_->GroupOf(partition);
  TORC_CHECK(!group.leading, "only copies are replaced");
  // Uncommitted units are dropped together with the data they changed.
  group.tail.Commit(UINT64_MAX, &copies);
  group.units = loaded == nullptr ? UnitAssembly() : std::move(loaded->units());
  group.ForgetHandedInterests();
  copies.partitions().DropPartition(copies.partitions().TakePartition(partition));
  if (loaded != nullptr) copies.partitions().PutPartition(partition, loaded->Take());
  state_->shared().copy_faults.Remove(partition, CopyFaults::kAll);
  state_->saver.GiveUp(partition);
  InvalidateCopy(partition);
}

void CopyApplier::Apply(PartitionId partition, SharedBytes payload) {
  if (state_->saver.busy()) state_->saver.GiveUp(partition);
  LocalGroup& group = state_->GroupOf(partition);
  group.ForgetHandedInterests();
  UnitAssembly& assembly = group.units;
  const std::optional<std::string_view> unit = assembly.Add(payload);
  if (!unit.has_value() || *unit == kUnitWithoutEffects) return;
  std::optional<RequestBlock> block;
  if (assembly.block() != nullptr) {
    Replay();
    state_->copies().OfferRequest(&block.emplace(assembly.block()));
  }
  if (!view_.Decode(*unit)) {
    view_.effects.clear();
    NoteFailed(partition, "it is malformed");
  }
  for (const UnitEffect& effect : view_.effects) {
    const auto args = view_.Args(effect);
    // Earlier releases log FUNCTION within a transaction, although functions belong to no
    // partition.
    if (EqualsIgnoreCase(args[0], "FUNCTION")) continue;
    const bool is_of_partition = IsOfWholePartition(args[0]);
    const bool is_record = effect.db == kSystemDb;
    if (const auto range = is_record ? RangeComparedBy(args) : std::nullopt) {
      Compare(partition, *range);
      continue;
    }
    if (!is_record && (effect.db != db_ || is_of_partition)) Replay();
    if (!is_record) db_ = effect.db;
    if (is_record && group.handed_interests.empty())
      group.handed_interests = InterestsHandedBy(args);
    if (const auto swapped = is_of_partition ? SwappedBy(args) : std::nullopt) {
      state_->copies().partitions().Swap(swapped->first, swapped->second, partition);
      continue;
    }
    if (is_of_partition) {
      FlushCopies(partition, effect.db, args[0].size() == std::string_view("FLUSHALL").size());
      continue;
    }
    auto& [batch, partitions] = is_record ? records_ : batch_;
    partitions.push_back(partition);
    batch.commands.push_back(
        {static_cast<uint32_t>(batch.args.size()), static_cast<uint32_t>(args.size()), 0});
    batch.args.insert(batch.args.end(), args.begin(), args.end());
    if (batch.commands.size() == kReplayedTogether) Replay();
  }
  // A long unit is replayed at once instead of being batched.
  if (unit->size() <= kReplayedBytesMax && !block.has_value()) {
    if (has_batched()) batch_units_.push_back(std::move(payload));
    return;
  }
  Replay();
  state_->copies().OfferRequest(nullptr);
  block.reset();
  assembly.Clear();
}

// A start leaves the comparisons in its log alone: they are long over.
void CopyApplier::Compare(PartitionId partition, const ComparedRange& range) {
  if (!state_->map().founded || range.seed_tag != SeedTagOf(state_->copies())) return;
  Replay();
  const std::optional<RangeDigest> own = DigestOfRange(state_->copies(), partition, range);
  if (!own) return;
  state_->shared().keys_compared += own->key_count;
  state_->post.Send({ToConsensus::Kind::kDigest, partition, Term(own->digest), range.number});
}

void CopyApplier::NoteFailed(PartitionId partition, std::string_view error) {
  const CopyFaults::Bit fault = std::exchange(replay_session_.met_unreadable_key, false)
                                    ? CopyFaults::kMissedWrite
                                    : CopyFaults::kDiverged;
  if (!state_->shared().copy_faults.Add(partition, fault)) return;
  Log(LogLevel::kWarning,
      "Cluster: a write of partition %u cannot be applied to this node's copy, which is out of "
      "service until it is rebuilt: %s",
      unsigned{partition.value()}, ShownData(error.substr(0, error.find('\r'))).c_str());
}

// A part of a long unit cannot be read by itself: its keys are read on the spot.
bool CopyApplier::AwaitsKeys(PartitionId partition, std::string_view payload) {
  KeyspaceTier& tier = *state_->copies().tier();
  bool waits = tier.spiller().MustPause();
  if (tier.shared().cold_bytes() == 0 || !view_.Decode(payload)) return waits;
  for (const UnitEffect& effect : view_.effects) {
    const auto args = view_.Args(effect);
    if (const auto range = effect.db == kSystemDb ? RangeComparedBy(args) : std::nullopt) {
      waits |= tier.reads().AwaitsRows(range->db, partition,
                                       {.position = range->first, .with_values = true});
    }
    const Command* const command = CommandOf(*state_->parts.commands, args);
    if (command == nullptr || effect.db == kSystemDb) continue;
    for (const CallKey& key : KeysOfCall(*command, effect.db, args)) {
      waits |= tier.reads().Want(key.db, state_->copies().Ref(key.text), FetchCause::kOther,
                                 FetchPartOf(*command, args)) == ColdReads::Need::kWait;
    }
  }
  return waits;
}

void CopyApplier::ApplyWhenRead(PartitionId partition, SharedBytes payload) {
  if (!AwaitsKeys(partition, payload) && waiting_counts_[partition.value()] == 0)
    return Apply(partition, std::move(payload));
  ++waiting_counts_[partition.value()];
  waiting_bytes_ += payload.size();
  waiting_.emplace_back(partition, std::move(payload));
}

void CopyApplier::Resume() {
  for (; has_waiting(); waiting_.pop_front()) {
    auto& [partition, payload] = waiting_.front();
    if (AwaitsKeys(partition, payload)) break;
    --waiting_counts_[partition.value()];
    waiting_bytes_ -= payload.size();
    Apply(partition, std::move(payload));
  }
}

void CopyApplier::CatchUp(PartitionId partition) {
  if (std::exchange(waiting_counts_[partition.value()], 0) == 0) return;
  for (auto& [of, payload] : waiting_) {
    if (of != partition) continue;
    waiting_bytes_ -= payload.size();
    Apply(partition, std::move(payload));
  }
  std::erase_if(waiting_, [=](const auto& unit) { return unit.first == partition; });
  Replay();
}

bool CopyApplier::HoldsUp(const ToShard& message) const {
  constexpr size_t kWaitingMax = 1024;
  constexpr size_t kWaitingBytesMax = size_t{1} << 20;
  if (message.kind == ToShard::Kind::kApply) {
    return waiting_.size() >= kWaitingMax || waiting_bytes_ >= kWaitingBytesMax ||
           state_->copies().tier()->reads().is_crowded();
  }
  if (message.kind == ToShard::Kind::kCall || message.kind == ToShard::Kind::kLogged) return false;
  return message.kind == ToShard::Kind::kCheckpoint ||
         waiting_counts_[message.partition.value()] > 0;
}

void CopyApplier::Replay() {
  if (!has_batched()) return;
  Run(db_, &batch_);
  Run(kSystemDb, &records_);
  batch_units_.clear();
}

void CopyApplier::Run(DbIndex db, Batch* batched) {
  RequestBatch* const batch = &batched->requests;
  if (batch->empty()) return;
  replay_session_.db = db;
  prepared_.clear();
  state_->copy_shard->Prepare(replay_session_, *batch, 0, batch->commands.size(), &prepared_);
  state_->copy_shard->Prefetch(prepared_);
  state_->copy_shard->BeginBatch();
  Buffer& replies = replay_session_.replies.bytes();
  for (size_t i = 0; i < batch->commands.size(); ++i) {
    const size_t from = replies.size();
    state_->copy_shard->Replay(replay_session_, batch->Args(batch->commands[i]), prepared_[i]);
    if (replies.size() > from && replies.data()[from] == '-')
      NoteFailed(batched->partitions[i], replies.view().substr(from + 1));
  }
  replies.Clear();
  batch->Clear();
  batched->partitions.clear();
}

void CopyApplier::FlushCopies(PartitionId partition, DbIndex db, bool all) {
  Keyspace& copies = state_->copies();
  copies.packing().NoteCleared(all ? std::nullopt : std::optional(db));
  PartitionData data = copies.partitions().TakePartition(partition);
  PartitionData kept;
  const auto stays = [&](const auto& part) {
    return all ? part.first == kSystemDb : part.first != db;
  };
  for (auto& part : data) {
    if (stays(part)) kept.push_back(std::move(part));
  }
  std::erase_if(data, stays);
  copies.partitions().DropPartition(std::move(data));
  copies.partitions().PutPartition(partition, std::move(kept));
  InvalidateCopy(partition);
}

void CopyApplier::InvalidateCopy(PartitionId partition) {
  if (state_->services().process->tracking->client_count() == 0) return;
  state_->parts.run_alone([this, partition] {
    state_->services().process->tracking->InvalidateIf(
        [&](std::string_view key) { return state_->keyspace().Ref(key).partition == partition; });
  });
}

void CopyApplier::ReleaseSpareRoom() {
  if (has_batched()) return;
  batch_ = {};
  records_ = {};
  prepared_ = std::vector<PreparedCommand>();
  ReleaseRoom(&batch_units_);
}

}  // namespace torc::cluster

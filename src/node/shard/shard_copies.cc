// ShardGroups: the copies of partitions that other nodes lead, which do what those have agreed on.

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/log.h"
#include "base/text.h"
#include "node/shard/shard_groups.h"
#include "node/transfer/partition_state.h"
#include "store/request_block.h"

namespace torc::cluster {
namespace {

// Looked up and prefetched together.
constexpr size_t kReplayedTogether = 64;
constexpr size_t kReplayedBytesMax = size_t{64} << 10;

}  // namespace

void ShardGroups::Install(PartitionId partition, LoadedPartition* loaded) {
  Keyspace& copies = copies_->keyspace();
  Group& group = GroupOf(partition);
  TORC_CHECK(!group.leading, "only copies are replaced");
  // What was not committed is gone with the data it was about.
  group.tail.Commit(UINT64_MAX, &copies);
  group.units.Clear();
  copies.DropPartition(copies.TakePartition(partition));
  if (loaded != nullptr) copies.PutPartition(partition, loaded->Take());
  saver_.GiveUp(partition);
  InvalidateCopy(partition);
}

void ShardGroups::Apply(PartitionId partition, SharedBytes payload) {
  if (saver_.busy()) saver_.GiveUp(partition);
  UnitAssembly& assembly = GroupOf(partition).units;
  const std::optional<std::string_view> unit = assembly.Add(payload);
  if (!unit.has_value()) return;
  std::optional<RequestBlock> block;
  if (assembly.block() != nullptr) {
    Replay();
    copies().OfferRequest(&block.emplace(assembly.block()));
  }
  TORC_CHECK(view_.Decode(*unit), "an entry that the group agreed on can be read");
  for (const UnitEffect& effect : view_.effects) {
    const auto args = view_.Args(effect);
    // Earlier releases log it within a transaction, although functions are not a partition's.
    if (EqualsIgnoreCase(args[0], "FUNCTION")) continue;
    const bool is_flush = IsFlush(args[0]);
    if (effect.db != replay_session_.db || is_flush) Replay();
    replay_session_.db = effect.db;
    if (is_flush) {
      FlushCopies(partition, effect.db, args[0].size() == std::string_view("FLUSHALL").size());
      continue;
    }
    batch_.commands.push_back(
        {static_cast<uint32_t>(batch_.args.size()), static_cast<uint32_t>(args.size()), 0});
    batch_.args.insert(batch_.args.end(), args.begin(), args.end());
    if (batch_.commands.size() == kReplayedTogether) Replay();
  }
  // What is long does not wait for more.
  if (unit->size() <= kReplayedBytesMax && !block.has_value()) {
    if (!batch_.empty()) batch_units_.push_back(std::move(payload));
    return;
  }
  Replay();
  copies().OfferRequest(nullptr);
  block.reset();
  assembly.Clear();
}

void ShardGroups::Recover(ToShard message) {
  if (message.kind != ToShard::Kind::kSeed) {
    ShardGroups& owner = Of(message.partition);
    owner.Handle(message);
    // Nothing else frees what the log has dropped or replaced until the node serves.
    owner.copies().Reclaim(SIZE_MAX);
    return;
  }
  parts_.shared_state->former_leads.Recovered();  // only a member knows the seed from its disk
  AdoptSeed(message.number);
}

void ShardGroups::EndRecovery() {
  parts_.shared_state->former_leads.Start(NowS());
  for (ShardGroups* groups : shards_) groups->Replay();
}

// A node learns the seed before it gets any key. One that has keys all the same keeps its own seed.
void ShardGroups::AdoptSeed(uint64_t seed) {
  awaits_seed_ = false;
  KeyspaceOptions& options = parts_.options->keyspace;
  std::vector<Keyspace*> all;
  for (ShardGroups* groups : shards_) {
    all.insert(all.end(), {&groups->parts_.shard->keyspace(), &groups->copies()});
  }
  const auto is_empty = [](const Keyspace* keyspace) {
    return keyspace->NonEmptyDatabases().empty();
  };
  if (!options.shares_seed && std::ranges::all_of(all, is_empty)) {
    options.hash_seed = options.limits.hash_seed = seed;
    options.shares_seed = true;
    // Empty tables have a seed, too.
    for (Keyspace* keyspace : all) {
      for (uint32_t db = 0; db < parts_.options->command.databases; ++db) {
        keyspace->Flush(DbIndex(db), Keyspace::FlushMode::kNow);
      }
    }
  }
  shards_.front()->EveryTick();
  parts_.shared_state->awaits_seed = false;
}

void ShardGroups::Replay() {
  if (batch_.empty()) return;
  prepared_.clear();
  copies_->Prepare(replay_session_, batch_, 0, batch_.commands.size(), &prepared_);
  copies_->Prefetch(prepared_);
  copies_->BeginBatch();
  Buffer& replies = replay_session_.replies.bytes();
  for (size_t i = 0; i < batch_.commands.size(); ++i) {
    const size_t from = replies.size();
    copies_->Replay(replay_session_, batch_.Args(batch_.commands[i]), prepared_[i]);
    if (replies.size() > from && replies.data()[from] == '-') {
      Log(LogLevel::kWarning, "A replicated command failed here: %.*s",
          static_cast<int>(std::min<size_t>(replies.size() - from, 200)), replies.data() + from);
      TORC_CHECK(false, "what the primary did can be done here");
    }
  }
  replies.Clear();
  batch_.Clear();
  batch_units_.clear();
}

void ShardGroups::FlushCopies(PartitionId partition, DbIndex db, bool all) {
  Keyspace& copies = copies_->keyspace();
  Keyspace::PartitionData data = copies.TakePartition(partition);
  Keyspace::PartitionData kept;
  for (auto& part : data) {
    if (!all && part.first != db) kept.push_back(std::move(part));
  }
  std::erase_if(data, [&](const auto& part) { return !all && part.first != db; });
  copies.DropPartition(std::move(data));
  copies.PutPartition(partition, std::move(kept));
  InvalidateCopy(partition);
}

void ShardGroups::InvalidateCopy(PartitionId partition) {
  if (parts_.shard->services().process->tracking->key_count() == 0) return;
  parts_.run_alone([this, partition] {
    parts_.shard->services().process->tracking->InvalidateIf([&](std::string_view key) {
      return parts_.shard->keyspace().Ref(key).partition == partition;
    });
  });
}

}  // namespace torc::cluster

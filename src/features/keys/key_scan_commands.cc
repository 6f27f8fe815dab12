// SCAN, KEYS, RANDOMKEY: commands over a whole database.
//
// A SCAN cursor is the partition in its upper bits and the table's position in hash order in its
// lower 39: at most 53 bits, because some clients keep cursors in a double. A node of a cluster has
// a NodeCursor (command/scan_args.h).

#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "base/glob.h"
#include "command/cluster/available_keys.h"
#include "command/cluster/cluster_interface.h"
#include "command/context.h"
#include "command/key_names.h"
#include "command/reply_room.h"
#include "command/scan_args.h"
#include "command/tier/readiness.h"
#include "features/keys/key_commands.h"
#include "resp/errors.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

constexpr int kPositionBits = kTablePositionBits;
constexpr uint64_t kPositionMask = (uint64_t{1} << kPositionBits) - 1;

bool HasType(const Keyspace& owner, const Entry& entry, const ScanOptions& options) {
  return !options.type || EqualsIgnoreCase(TypeNameOf(owner.ops(entry), entry), *options.type);
}

// What a walk met that the caller wants to know of.
struct Met {
  std::vector<std::string> keys;
  std::vector<std::string> expired;  // of any type: to be removed
  Status failure;                    // of the disk tier
};

// Visits some keys of a partition from `position` on; returns how many, and moves the position on.
int64_t ScanStep(const CommandContext& context, const Keyspace& owner, PartitionId partition,
                 const ScanOptions& options, ScanHint hint, uint64_t* position, Met* met) {
  int64_t seen = 0;
  const auto visit = [&](const Entry& entry) {
    ++seen;
    if (!options.Matches(entry.key())) return;
    if (entry.ExpiredAt(context.now)) {
      met->expired.emplace_back(entry.key());
    } else if (HasType(owner, entry, options) &&
               MaySeeKey(context.session, context.session.db, entry.key())) {
      met->keys.emplace_back(entry.key());
    }
  };
  *position =
      ScanBothKinds(context.services.cluster, owner, context.session.db, partition, *position,
                    visit, {.reads_values = false, .failure = &met->failure}, &hint);
  return seen + static_cast<int64_t>(hint.passed_count);
}

// How far one call goes: until it has seen COUNT keys. If a filter has left fewer, it goes on for a slice of
// time, but not to keys that it would have to read from the disk.
class ScanLimit {
 public:
  // All must outlive it.
  ScanLimit(const CommandContext* context, const ScanOptions* options, const Met* met)
      : context_(context), options_(options), met_(met) {
    // Empty stretches are walked too, but only so many.
    constexpr int64_t kStepsPerKeyMax = 10;
    const ProcessServices& process = *context->services.process;
    steps_left_ =
        std::min(options->count, std::numeric_limits<int64_t>::max() / (2 * kStepsPerKeyMax)) *
            kStepsPerKeyMax +
        process.dataset->partition_count();
    if (options->filters() && process.options->long_command_slice_us > 0)
      end_ns_ = process.clock->MonoNs() + process.options->long_command_slice_us * kNsPerUs;
  }

  void NoteSeen(int64_t count) { seen_ += count; }
  // A step with a hint passes some hundred keys, which would overshoot a small COUNT.
  ScanHint hint() const {
    constexpr int64_t kSmallCountMax = 256;
    return {seen_ < std::min(options_->count, kSmallCountMax) ? "" : prefix_};
  }
  bool AllowsStep(uint64_t partition, uint64_t position) {
    if (seen_ < options_->count && steps_left_-- > 0) return true;
    const Services& services = context_->services;
    // Each expired key is work for later.
    const size_t found = met_->keys.size() + met_->expired.size();
    return end_ns_.has_value() && found < static_cast<uint64_t>(options_->count) &&
           services.process->clock->MonoNs() < *end_ns_ &&
           !StepReadsDisk(services, context_->session.db,
                          PartitionId(static_cast<uint16_t>(partition)), position);
  }

 private:
  const CommandContext* context_;
  const ScanOptions* options_;
  const Met* met_;
  std::string_view prefix_ = GlobPrefix(options_->pattern);
  int64_t seen_ = 0;
  int64_t steps_left_;
  std::optional<int64_t> end_ns_;
};

// Walks on from `cursor`; returns the next cursor.
uint64_t ScanFrom(CommandContext& context, uint64_t cursor, const ScanOptions& options, Met* met) {
  const Dataset& dataset = *context.services.process->dataset;
  uint64_t partition = cursor >> kPositionBits;
  uint64_t position = cursor & kPositionMask;
  ScanLimit limit(&context, &options, met);
  const auto partition_count = static_cast<uint64_t>(dataset.partition_count());
  while (partition < partition_count && limit.AllowsStep(partition, position)) {
    const PartitionId id(static_cast<uint16_t>(partition));
    limit.NoteSeen(ScanStep(context, dataset.Owner(id), id, options, limit.hint(), &position, met));
    if (position == 0) ++partition;
  }
  return partition < partition_count ? partition << kPositionBits | position : 0;
}

// The same at a node of a cluster. Nothing: keys that the scan has to return have left the node.
std::optional<uint64_t> ScanNodeFrom(CommandContext& context, uint64_t cursor,
                                     const ScanOptions& options, Met* met) {
  const Dataset& dataset = *context.services.process->dataset;
  const auto partition_count = static_cast<uint64_t>(dataset.partition_count());
  NodeCursor at(cursor, dataset.partition_count(), context.now.value() / 1000);
  const uint64_t first = at.ForClient();
  ScanLimit limit(&context, &options, met);
  size_t earlier_keys = 0;  // of partitions before the one that is scanned
  while (at.partition < partition_count &&
         (limit.AllowsStep(at.partition, at.position) || at.ForClient() == first)) {
    const PartitionId id(static_cast<uint16_t>(at.partition));
    const ClusterInterface::Scanned scanned = context.services.cluster->ScanOf(id, at.began_s);
    if (scanned.is_gone && cursor != 0) return std::nullopt;
    if (scanned.keyspace != nullptr) {
      limit.NoteSeen(
          ScanStep(context, *scanned.keyspace, id, options, limit.hint(), &at.position, met));
      if (at.position != 0) continue;
    }
    ++at.partition;
    at.position = 0;
    earlier_keys = met->keys.size();
  }
  if (at.partition >= partition_count) return 0;
  // The cursor is rounded down: the next call returns what lies beyond it.
  const auto comes_again = [&](const std::string& key) {
    const uint64_t position = dataset.shards()[0]->HashOf(key) >> (64 - kPositionBits);
    return position >> at.dropped_bits >= at.position >> at.dropped_bits;
  };
  const auto own_keys = met->keys.begin() + static_cast<ptrdiff_t>(earlier_keys);
  met->keys.erase(std::remove_if(own_keys, met->keys.end(), comes_again), met->keys.end());
  return at.ForClient();
}

void Scan(CommandContext& context, ArgCursor args) {
  const auto cursor = ParseScanCursor(args.Next());
  if (!cursor) return context.reply.Error(errors::kInvalidCursor);
  const ScanOptions options = ParseScanOptions(args, ScanKind::kKeys);
  if (!args.Done(context.reply)) return;
  context.TellsData();
  Met met;
  const std::optional<uint64_t> next = context.services.cluster == nullptr
                                           ? ScanFrom(context, *cursor, options, &met)
                                           : ScanNodeFrom(context, *cursor, options, &met);
  if (!next) {
    return context.reply.Error(
        "ERR Keys have left this node during the scan. Start it again at all nodes, or use "
        "CLUSTERSCAN");
  }
  if (!met.failure.ok()) return context.reply.Error(kUnreadableKeyError);
  // To look for an expired key is to remove it. One on disk is not worth the wait.
  for (const std::string& text : met.expired) {
    const KeyRef key = context.Key(text);
    if (PeekInMemory(context.Owner(key), context.session.db, key)) context.Find(key);
  }
  context.reply.Array(2);
  context.reply.Bulk(DecimalText::Unsigned(*next).view());
  context.reply.Array(met.keys.size());
  for (const std::string& key : met.keys) context.reply.Bulk(key);
}

bool ReadAheadOfScan(const Services& services, DbIndex db, Argv argv) {
  constexpr int64_t kKeysMax = 100'000;
  const int partition_count = services.process->dataset->partition_count();
  ArgCursor args(argv, 1);
  const uint64_t cursor = ParseScanCursor(args.Next()).value_or(0);
  auto count = static_cast<uint64_t>(
      std::clamp<int64_t>(ParseScanOptions(args, ScanKind::kKeys).count, 0, kKeysMax));
  NodeCursor at(cursor, partition_count, services.keyspace->now().value() / 1000);
  if (services.cluster == nullptr) {
    at.partition = cursor >> kPositionBits;
    at.position = cursor & kPositionMask;
  }
  bool waits = false;
  for (; count > 0 && at.partition < static_cast<uint64_t>(partition_count); ++at.partition) {
    const PartitionId id(static_cast<uint16_t>(at.partition));
    const uint64_t position = std::exchange(at.position, 0);
    if (services.cluster == nullptr || services.cluster->ScanOf(id, at.began_s).keyspace != nullptr)
      waits |= AwaitsWalk(services, db, id, position, &count);
  }
  return waits;
}

constexpr CommandSpec kScan = {
    .name = "scan",
    .arity = AtLeast(2),
    .group = Group::kGeneric,
    .since = "2.8.0",
    .flags = kReadonly | kTouchesArbitraryKeys | kAllPartitions,
    .acl = kAclKeyspace,
    .syntax = "cursor [MATCH pattern] [COUNT count] [TYPE type]",
    .complexity = "O(1) for each call, O(N) for a whole walk over N keys",
    .summary = "Walks over the keys of the database in steps.",
    .tips = "NONDETERMINISTIC_OUTPUT,REQUEST_POLICY:SPECIAL,RESPONSE_POLICY:SPECIAL",
    .fanout = Fanout::kScan};

// Empty: KEYS may run.
std::string RefusalOfKeys(const CommandContext& context) {
  const KeyspaceTier* const tier = context.services.keyspace->tier();
  if (tier == nullptr) return {};
  uint64_t count = 0;
  const auto add = [&](const Keyspace& keyspace, PartitionId partition) {
    if (const PartitionTable* const table = keyspace.TableOf(context.session.db, partition))
      count += table->cold_counts.keys;
  };
  const Dataset& dataset = *context.services.process->dataset;
  for (int i = 0; i < dataset.partition_count(); ++i) {
    const PartitionId partition(static_cast<uint16_t>(i));
    add(dataset.Owner(partition), partition);
  }
  if (context.services.cluster != nullptr)
    context.services.cluster->VisitAvailable(context.session.db, {}, add);
  return tier->shared().RefusalToList(count);
}

void Keys(CommandContext& context, ArgCursor args) {
  if (const std::string refusal = RefusalOfKeys(context); !refusal.empty())
    return context.reply.Error(refusal);
  const std::string_view pattern = args.Next();
  const bool all = pattern == "*";
  uint64_t count = 0;
  const size_t reply_from = context.reply.out()->size();
  const size_t mark = context.reply.ArrayLater();
  uint64_t count_max = 0;
  for (const Keyspace* keyspace : context.AllKeyspaces()) {
    if (all && MaySeeAllKeys(context.session)) count_max += keyspace->KeyCount(context.session.db);
  }
  ReplyRoom room(&context.reply, count_max);
  const auto visit = [&](const Entry& entry) {
    if (entry.ExpiredAt(context.now) || !(all || GlobMatch(pattern, entry.key()))) return;
    if (!MaySeeKey(context.session, context.session.db, entry.key())) return;
    context.reply.Bulk(entry.key());
    ++count;
    room.Wrote();
  };
  Status failure;
  for (const Keyspace* keyspace : context.AllKeyspaces()) {
    keyspace->ForEach(context.session.db, visit, {.reads_values = false, .failure = &failure});
  }
  if (const ClusterInterface* const cluster = context.services.cluster) {
    cluster->VisitAvailable(
        context.session.db, {}, [&](const Keyspace& values, PartitionId partition) {
          const PartitionTable& table = *values.TableOf(context.session.db, partition);
          table.ForEach([&](const Entry* entry) { visit(*entry); });
          if (table.cold_counts.keys > 0)
            values.tier()->ForEachCold(table, visit, {.reads_values = false, .failure = &failure});
        });
  }
  context.reply.CloseArray(mark, count);
  if (failure.ok()) return;
  context.reply.out()->Truncate(reply_from);
  context.reply.Error(kUnreadableKeyError);
}

constexpr CommandSpec kKeys = {.name = "keys",
                               .arity = Exactly(2),
                               .group = Group::kGeneric,
                               .since = "1.0.0",
                               .flags = kReadonly | kAllPartitions,
                               .acl = kAclKeyspace | kAclDangerous,
                               .syntax = "pattern",
                               .complexity = "O(N) with N the keys of the database",
                               .summary = "Returns all keys that match a pattern.",
                               .tips = "REQUEST_POLICY:ALL_SHARDS,NONDETERMINISTIC_OUTPUT_ORDER",
                               .fanout = Fanout::kListKeys};

bool ReadAheadOfRandomkey(const Services& services, DbIndex db, Argv /*argv*/) {
  bool waits = false;
  for (const Keyspace* keyspace : services.process->dataset->shards()) {
    if (!keyspace->tier()->AwaitsRandom(db)) continue;
    keyspace->tier()->reads().NoteWaiter(services.keyspace->shard_index());
    waits = true;
  }
  return waits;
}

std::optional<std::string> DrawKey(CommandContext& context) {
  const DbIndex db = context.session.db;
  // A shard in proportion to its keys, then a fair key of it.
  uint64_t total = 0;
  for (const Keyspace* keyspace : context.AllKeyspaces()) total += keyspace->KeyCount(db);
  Rng& rng = context.AllKeyspaces()[0]->rng();
  const size_t available = CountAvailable(context.services.cluster, db).keys;
  if (available > 0 && rng.Below(total + available) < available) {
    if (auto key = RandomAvailableKey(context.services.cluster, db, rng, context.now)) return key;
  }
  const Entry* entry = nullptr;
  if (total > 0) {
    uint64_t at = rng.Below(total);
    for (Keyspace* keyspace : context.AllKeyspaces()) {
      if (at < keyspace->KeyCount(db)) {
        entry = keyspace->sampler().RandomKey(db, context.now);
        break;
      }
      at -= keyspace->KeyCount(db);
    }
  }
  return entry == nullptr ? std::nullopt : std::optional<std::string>(entry->key());
}

void Randomkey(CommandContext& context, ArgCursor /*args*/) {
  // For a user who may read only some keys.
  constexpr int kDrawsMax = 100;
  const KeyspaceTier* const tier = context.services.keyspace->tier();
  const uint64_t errors_before = tier == nullptr ? 0 : tier->shared().damaged().read_errors();
  for (int i = 0; i < kDrawsMax; ++i) {
    const std::optional<std::string> key = DrawKey(context);
    if (!key.has_value()) break;
    if (MaySeeKey(context.session, context.session.db, *key)) return context.reply.Bulk(*key);
  }
  if (tier != nullptr && tier->shared().damaged().read_errors() > errors_before)
    return context.reply.Error(kUnreadableKeyError);
  context.reply.Null();
}

constexpr CommandSpec kRandomkey = {
    .name = "randomkey",
    .arity = Exactly(1),
    .group = Group::kGeneric,
    .since = "1.0.0",
    .flags = kReadonly | kTouchesArbitraryKeys | kAllPartitions,
    .acl = kAclKeyspace,
    .complexity = "O(1)",
    .summary = "Returns a random key of the database.",
    .tips = "REQUEST_POLICY:ALL_SHARDS,RESPONSE_POLICY:SPECIAL,NONDETERMINISTIC_OUTPUT",
    .fanout = Fanout::kRandomKey};

}  // namespace

void RegisterKeyScanCommands(CommandRegistry& registry) {
  registry.Add(kScan, Scan, nullptr, ReadAheadOfScan);
  registry.Add(kKeys, Keys);
  registry.Add(kRandomkey, Randomkey, nullptr, ReadAheadOfRandomkey);
}

}  // namespace torc

#include "features/cluster/cluster_slot_commands.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "base/key_slot.h"
#include "base/text.h"
#include "command/cluster/available_keys.h"
#include "command/key_names.h"
#include "command/scan_args.h"
#include "command/stats/slot_figures.h"
#include "command/tier/readiness.h"
#include "command/yield/yielder.h"
#include "features/cluster/cluster_view_commands.h"
#include "resp/errors.h"

namespace torc {
namespace {

// Visits keys of the slot that this node leads, until the visitor has had enough.
template <typename Visit>
void VisitSlot(CommandContext& context, int slot, const Visit& visit) {
  const int partition_count = context.services.process->dataset->partition_count();
  const PartitionId partition = PartitionOf(Slot(static_cast<uint16_t>(slot)), partition_count);
  const Keyspace& owner = context.services.process->dataset->Owner(partition);
  uint64_t position = 0;
  bool more = true;
  const ClusterInterface* const cluster =
      ClusterMapOf(context).IsLedHere(slot) ? context.services.cluster : nullptr;
  do {
    position = ScanBothKinds(cluster, owner, context.session.db, partition, position,
                             [&](const Entry& entry) {
                               if (more && KeySlot(entry.key()).value() == slot)
                                 more = visit(entry);
                             },
                             {.reads_values = false});
  } while (more && position != 0);
}

}  // namespace

void CountKeysInSlot(CommandContext& context, ArgCursor args) {
  const int64_t slot = args.Integer();
  if (slot < 0 || slot >= kSlotCount) args.Fail("ERR Invalid slot");
  if (!args.Done(context.reply)) return;
  int64_t count = 0;
  VisitSlot(context, static_cast<int>(slot), [&](const Entry&) {
    ++count;
    return true;
  });
  context.reply.Integer(count);
}

void GetKeysInSlot(CommandContext& context, ArgCursor args) {
  const int64_t slot = args.Integer();
  const int64_t count_max = args.Integer();
  if (slot < 0 || slot >= kSlotCount || count_max < 0) {
    args.Fail("ERR Invalid slot or number of keys");
  }
  if (!args.Done(context.reply)) return;
  std::vector<std::string> keys;
  if (count_max > 0) {
    VisitSlot(context, static_cast<int>(slot), [&](const Entry& entry) {
      if (MaySeeKey(context.session, context.session.db, entry.key()))
        keys.emplace_back(entry.key());
      return static_cast<int64_t>(keys.size()) < count_max;
    });
  }
  context.reply.Array(keys.size());
  for (const std::string_view key : keys) context.reply.Bulk(key);
}

// --- CLUSTER SLOT-STATS

namespace {

constexpr std::array<std::string_view, 5> kMetrics = {"key-count", "memory-bytes", "cpu-usec",
                                                      "network-bytes-in", "network-bytes-out"};

struct SlotRow {
  int slot;
  std::array<uint64_t, kMetrics.size()> values;
};

struct SlotContent {
  uint64_t keys = 0;
  uint64_t bytes = 0;  // of the keys with their values
};

// What the slots from `begin` to before `end`, all of one partition, hold.
std::vector<SlotContent> ContentOf(CommandContext& context, Yielder& yielder, int begin, int end) {
  const Dataset& dataset = *context.services.process->dataset;
  const PartitionId partition =
      PartitionOf(Slot(static_cast<uint16_t>(begin)), dataset.partition_count());
  std::vector<SlotContent> content(static_cast<size_t>(end - begin));
  uint64_t position = 0;
  do {
    const Keyspace& owner = dataset.Owner(partition);
    uint64_t seen = 1;
    const auto count = [&](const Entry& entry) {
      ++seen;
      const int slot = KeySlot(entry.key()).value();
      if (slot < begin || slot >= end) return;
      SlotContent& of = content[static_cast<size_t>(slot - begin)];
      ++of.keys;
      of.bytes += owner.usage().EntryBytes(entry);
    };
    position = ScanBothKinds(context.services.cluster, owner, context.session.db, partition,
                             position, count);
    yielder.Step(seen * 4);
  } while (position != 0);
  return content;
}

// Looks at all slots from `first` to `last` that this node leads, in one walk.
std::vector<SlotRow> RowsOf(CommandContext& context, int first, int last) {
  Yielder yielder(context);
  const Dataset& dataset = *context.services.process->dataset;
  std::vector<SlotRow> rows;
  for (int slot = first; slot <= last;) {
    const PartitionId partition =
        PartitionOf(Slot(static_cast<uint16_t>(slot)), dataset.partition_count());
    const int end = std::min(SlotsOf(partition, dataset.partition_count()).end, last + 1);
    const int begin = std::exchange(slot, end);
    if (!ClusterMapOf(context).IsLedHere(begin)) continue;
    const std::vector<SlotContent> content = ContentOf(context, yielder, begin, end);
    for (int of = begin; of < end; ++of) {
      SlotRow& row = rows.emplace_back(SlotRow{of, {}});
      row.values[0] = content[static_cast<size_t>(of - begin)].keys;
      row.values[1] = content[static_cast<size_t>(of - begin)].bytes;
      for (const Services* shard : context.services.process->shards) {
        if (shard->stats->slots == nullptr) continue;
        const SlotFigures::Slot& figures = shard->stats->slots->Of(of);
        row.values[2] += figures.cpu_ns / 1000;
        row.values[3] += figures.bytes_in;
        row.values[4] += figures.bytes_out;
      }
    }
  }
  return rows;
}

void ReplyRows(CommandContext& context, const std::vector<SlotRow>& rows, size_t metric_count) {
  context.reply.Array(rows.size());
  for (const SlotRow& row : rows) {
    context.reply.Array(2);
    context.reply.Integer(row.slot);
    context.reply.Map(metric_count);
    for (size_t i = 0; i < metric_count; ++i) {
      context.reply.Bulk(kMetrics[i]);
      context.reply.Integer(static_cast<int64_t>(row.values[i]));
    }
  }
}

}  // namespace

void SlotStats(CommandContext& context, ArgCursor args) {
  const size_t metric_count = context.services.stats->slots == nullptr ? 1 : kMetrics.size();
  if (args.remaining() == 3 && args.Take("SLOTSRANGE")) {
    const int first = TakeSlot(args);
    const int last = TakeSlot(args);
    if (!args.ok()) return context.reply.Error(args.error());
    if (first > last) {
      args.Fail(Format("ERR Start slot number %d is greater than end slot number %d", first, last));
    }
    if (args.Done(context.reply)) ReplyRows(context, RowsOf(context, first, last), metric_count);
    return;
  }
  if (!args.TakeWith("ORDERBY", 1)) {
    return context.reply.Error(errors::SubcommandSyntax("CLUSTER", context.argv[1]));
  }
  const std::string_view by = args.Next();
  const auto metric =
      std::find_if(kMetrics.begin(), kMetrics.begin() + metric_count,
                   [by](std::string_view name) { return EqualsIgnoreCase(name, by); });
  if (metric == kMetrics.begin() + metric_count) {
    return context.reply.Error("ERR Unrecognized sort metric for ORDERBY.");
  }
  std::optional<int64_t> limit;
  std::optional<bool> ascending;
  while (args.ok() && !args.AtEnd()) {
    const bool again =
        EqualsIgnoreCase(args.Peek(), "LIMIT") ? limit.has_value() : ascending.has_value();
    if (args.TakeWith("LIMIT", 1)) {
      limit = args.IntegerIn(
          1, kSlotCount, "ERR Limit has to lie in between 1 and 16384 (maximum number of slots).");
    } else if (args.Take("ASC")) {
      ascending = true;
    } else if (args.Take("DESC")) {
      ascending = false;
    } else {
      args.FailSyntax();
    }
    if (again) args.Fail("ERR Multiple filters of the same type are disallowed.");
  }
  if (!args.Done(context.reply)) return;
  std::vector<SlotRow> rows = RowsOf(context, 0, kSlotCount - 1);
  const auto at = static_cast<size_t>(metric - kMetrics.begin());
  std::stable_sort(rows.begin(), rows.end(), [&](const SlotRow& a, const SlotRow& b) {
    return ascending.value_or(false) ? a.values[at] < b.values[at] : a.values[at] > b.values[at];
  });
  rows.resize(std::min(rows.size(), static_cast<size_t>(limit.value_or(kSlotCount))));
  ReplyRows(context, rows, metric_count);
}

// --- CLUSTERSCAN, as Valkey 9.1 has it
//
// A cursor is "seed-{tag}-position": the tag's slot is where the walk is, so that clients send the
// next call to who leads it. Positions are good for one hash seed: with another, as behind a
// failover, the slot begins anew. Slots of one partition are walked together.

namespace {

// A short tag of the slot, with its braces.
std::string TagOf(int slot) {
  constexpr std::string_view kLetters =
      "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  for (const char first : kLetters) {
    for (const char second : kLetters) {
      for (const char third : kLetters) {
        std::string tag{'{', first, second, third, '}'};
        if (KeySlot(tag).value() == slot) return tag;
      }
    }
  }
  TORC_CHECK(false, "238,328 tags are enough for all slots");
}

struct ClusterCursor {
  int slot = 0;
  uint64_t position = 0;
};

std::string SeedText(const Keyspace& keyspace) {
  return Format("%08x", static_cast<unsigned>(keyspace.HashOf("seed")));
}

std::optional<ClusterCursor> ParseClusterCursor(std::string_view text, std::string_view seed) {
  const size_t tag = text.find("-{");
  const size_t behind = text.find("}-", tag == std::string_view::npos ? 0 : tag);
  if (tag == std::string_view::npos || behind == std::string_view::npos || behind == tag + 2) {
    return std::nullopt;
  }
  const auto position = ParseScanCursor(text.substr(behind + 2));
  if (!position) return std::nullopt;
  return ClusterCursor{KeySlot(text).value(), text.substr(0, tag) == seed ? *position : 0};
}

std::string NextCursor(std::string_view seed, int slot, uint64_t position) {
  if (slot == kSlotCount) return "0";
  return Format("%s-%s-%llu", position == 0 ? "0" : std::string(seed).c_str(), TagOf(slot).c_str(),
                static_cast<unsigned long long>(position));
}

void ClusterScan(CommandContext& context, ArgCursor args) {
  if (context.services.cluster == nullptr) return context.reply.Error(errors::kClusterDisabled);
  const std::string_view text = args.Next();
  // SLOT may stand anywhere among SCAN's options.
  std::vector<std::string_view> others;
  std::optional<int> only_slot;
  while (!args.AtEnd()) {
    if (!args.TakeWith("SLOT", 1)) {
      others.push_back(args.Next());
      if (!args.AtEnd()) others.push_back(args.Next());
      continue;
    }
    if (only_slot) return context.reply.Error("ERR SLOT option can only be specified once");
    only_slot = TakeSlot(args);
    if (!args.ok()) return context.reply.Error(args.error());
  }
  ArgCursor scan_args(others, 0);
  const ScanOptions options = ParseScanOptions(scan_args, ScanKind::kKeys);
  if (!scan_args.Done(context.reply)) return;

  const Dataset& dataset = *context.services.process->dataset;
  const std::string seed = SeedText(*dataset.shards()[0]);
  const auto reply = [&](const std::string& next, const std::vector<std::string>& keys) {
    context.reply.Array(2);
    context.reply.Bulk(next);
    context.reply.Array(keys.size());
    for (const std::string_view key : keys) context.reply.Bulk(key);
  };
  if (text == "0") return reply(NextCursor(seed, only_slot.value_or(0), 0), {});
  const auto cursor = ParseClusterCursor(text, seed);
  if (!cursor) return context.reply.Error("ERR Invalid cursor");
  if (only_slot && *only_slot != cursor->slot) {
    return context.reply.Error("ERR Cursor slot mismatch with SLOT argument");
  }
  const PartitionId partition =
      PartitionOf(Slot(static_cast<uint16_t>(cursor->slot)), dataset.partition_count());
  const int end = only_slot ? cursor->slot + 1 : SlotsOf(partition, dataset.partition_count()).end;
  const Keyspace& owner = dataset.Owner(partition);
  std::vector<std::string> keys;
  uint64_t position = cursor->position;
  int64_t seen = 0;
  do {
    position = ScanBothKinds(
        context.services.cluster, owner, context.session.db, partition, position,
        [&](const Entry& entry) {
          ++seen;
          const int slot = KeySlot(entry.key()).value();
          const bool is_wanted =
              slot >= cursor->slot && slot < end && options.Matches(entry.key()) &&
              !entry.ExpiredAt(context.now) &&
              (!options.type ||
               EqualsIgnoreCase(TypeNameOf(owner.ops(entry), entry), *options.type));
          if (is_wanted && MaySeeKey(context.session, context.session.db, entry.key()))
            keys.emplace_back(entry.key());
        },
        {.reads_values = false});
  } while (position != 0 && seen < options.count);
  context.TellsData();
  if (position != 0) return reply(NextCursor(seed, cursor->slot, position), keys);
  reply(NextCursor(seed, only_slot ? kSlotCount : end, 0), keys);
}

bool ReadAheadOfClusterScan(const Services& services, DbIndex db, Argv argv) {
  const auto cursor = ParseClusterCursor(argv[1], SeedText(*services.keyspace));
  if (services.cluster == nullptr || !cursor) return false;
  auto count = static_cast<uint64_t>(ScanOptions().count);
  for (size_t i = 2; i + 1 < argv.size(); i += 2) {
    if (EqualsIgnoreCase(argv[i], "COUNT")) count = ParseUint64(argv[i + 1]).value_or(count);
  }
  const PartitionId partition = PartitionOf(Slot(static_cast<uint16_t>(cursor->slot)),
                                            services.process->dataset->partition_count());
  return AwaitsWalk(services, db, partition, cursor->position, &count);
}

constexpr CommandSpec kClusterScan = {
    .name = "clusterscan",
    .arity = AtLeast(2),
    .group = Group::kCluster,
    .since = "7.2.0",
    .flags = kReadonly,
    .acl = kAclKeyspace,
    .keys = {OneKey(1, kKeyNotKey)},
    .syntax = "cursor [MATCH pattern] [COUNT count] [TYPE type] [SLOT slot]",
    .complexity = "O(N) with N the number of keys looked at",
    .summary = "Walks over the keys of the whole cluster in steps.",
    .tips = "NONDETERMINISTIC_OUTPUT",
    .traits = kStartsAnywhere};

}  // namespace

void RegisterClusterScan(CommandRegistry& registry) {
  registry.Add(kClusterScan, ClusterScan, nullptr, ReadAheadOfClusterScan);
}

}  // namespace torc

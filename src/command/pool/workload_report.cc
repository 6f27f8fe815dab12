#include "command/pool/workload_report.h"

#include <algorithm>
#include <cmath>
#include <span>
#include <utility>

#include "base/text.h"
#include "command/cluster/available_keys.h"
#include "command/cluster/cluster_interface.h"
#include "command/pool/pool_figures.h"
#include "command/pool/pool_rules.h"
#include "resp/reply_parts.h"

namespace torc {
namespace {

constexpr size_t kReportedRowsMax = 1000;

// Calls `visit(double&)` for each of its numbers, in the order in which nodes send them. A later release
// may add more at the end.
template <typename Report, typename Visit>
void ForEachNumberOfPool(Report& pool, const Visit& visit) {
  for (auto* number : {&pool.keys, &pool.bytes, &pool.evicted_keys, &pool.limit_bytes,
                       &pool.unlimited_nodes, &pool.curve.reads, &pool.curve.hits})
    visit(*number);
  for (auto& number : pool.curve.gains) visit(number);
  for (auto& number : pool.curve.variances) visit(number);
  for (auto& number : pool.curve.causes) visit(number);
}

void AddPoolReport(const PoolReport& from, PoolReport* to) {
  to->keys += from.keys;
  to->bytes += from.bytes;
  to->evicted_keys += from.evicted_keys;
  to->limit_bytes += from.limit_bytes;
  to->unlimited_nodes += from.unlimited_nodes;
  to->curve.Add(from.curve);
}

// The memory of a witness, or of a node that has just come, makes no hit.
bool HoldsPartitions(const Services& services) {
  if (services.cluster == nullptr) return true;
  const ClusterMap& map = services.cluster->cluster_map();
  const auto leads = [&](uint16_t node) {
    return node != ClusterMap::kNobody && map.nodes[node].myself;
  };
  const auto has_keys = [](const Services* shard) {
    return shard->keyspace->pools().workload().held_bytes() > 0;
  };
  return std::ranges::any_of(map.primaries, leads) ||
         std::ranges::any_of(services.process->shards, has_keys);
}

PoolReport ReportOfLimit(const Services& services, size_t limit_bytes) {
  PoolReport pool;
  if (HoldsPartitions(services)) {
    pool.limit_bytes = static_cast<double>(limit_bytes);
    pool.unlimited_nodes = limit_bytes == 0 ? 1 : 0;
  }
  return pool;
}

double AvailableKeyCount(const Services& services) {
  double count = 0;
  for (uint32_t db = 0;
       services.cluster != nullptr && db < DatabasesOfNode(*services.process->options); ++db)
    count += static_cast<double>(CountAvailable(services.cluster, DbIndex(db)).keys);
  return count;
}

PoolReport ReportOfAllKeys(const Services& services) {
  const MemoryBudget& budget = services.eviction->budget();
  PoolReport all = ReportOfLimit(services, budget.limit_bytes());
  all.policy = NameOf(services.eviction->options().policy);
  all.bytes = static_cast<double>(budget.used_bytes());
  for (const Services* shard : services.process->shards) {
    for (const DbIndex db : shard->keyspace->NonEmptyDatabases())
      all.keys += static_cast<double>(shard->keyspace->KeyCount(db));
    all.evicted_keys += static_cast<double>(shard->keyspace->stats().evicted_keys);
    all.curve.Add(shard->keyspace->pools().workload().reads().Tally());
  }
  all.keys += AvailableKeyCount(services);
  return all;
}

MemoryUse MemoryUseOf(const Services& services) {
  MemoryUse use;
  for (const Services* shard : services.process->shards) {
    use.key_bytes += static_cast<double>(shard->keyspace->usage().data_bytes());
    if (const Keyspace* const copies = shard->keyspace->partitions().twin())
      use.copy_bytes += static_cast<double>(copies->usage().data_bytes());
  }
  return use;
}

size_t SurveyedKeysOfShard(const Services& services) {
  constexpr size_t kOfProcess = 32768;
  constexpr size_t kOfShardMin = 2048;
  return std::max(kOfProcess / services.process->shards.size(), kOfShardMin);
}

// They have no KeySurvey: which of them a node leads is known only here.
SurveyedKeys SurveyAvailableKeys(const Services& services) {
  constexpr double kKeysMax = 2048;
  const auto db_count = static_cast<uint32_t>(DatabasesOfNode(*services.process->options));
  const double key_count = AvailableKeyCount(services);
  TableSurvey survey(kKeysMax / std::max(key_count, kKeysMax), nullptr);
  for (uint32_t db = 0; key_count > 0 && db < db_count; ++db) {
    services.cluster->VisitAvailable(DbIndex(db), std::nullopt,
                                     [&](const Keyspace& values, PartitionId partition) {
                                       while (survey.Step(values, DbIndex(db), partition) > 0) {
                                       }
                                     });
  }
  return survey.Finish();
}

// --- Between nodes

void WritePoolReport(const PoolReport& pool, ReplyWriter& reply) {
  const size_t mark = reply.ArrayLater();
  size_t count = 2;
  reply.Bulk(pool.name);
  reply.Bulk(pool.policy);
  ForEachNumberOfPool(pool, [&](double number) {
    reply.Bulk(FormatDouble(number));
    ++count;
  });
  reply.CloseArray(mark, count);
}

// The elements of an array, one after the other. One that is missing or wrong spoils it.
class ReportFields {
 public:
  ReportFields(std::string_view array, bool* is_valid)
      : fields_(ElementsOf(array)), is_valid_(is_valid) {}

  bool AtEnd() const { return at_ == fields_.size(); }
  std::string_view Next() {
    *is_valid_ &= at_ < fields_.size();
    return at_ < fields_.size() ? fields_[at_++] : "";
  }
  double Number() {
    constexpr double kNumberMax = 1e60;
    const std::optional<double> number = ParseDouble(TextOf(Next()));
    const bool is_fit = number && std::abs(*number) < kNumberMax;
    *is_valid_ &= is_fit;
    return is_fit ? *number : 0;
  }

 private:
  std::vector<std::string_view> fields_;
  size_t at_ = 0;
  bool* is_valid_;
};

PoolReport ParsePoolReport(std::string_view array, bool* is_valid) {
  ReportFields fields(array, is_valid);
  PoolReport pool;
  pool.name = TextOf(fields.Next());
  pool.policy = TextOf(fields.Next());
  // The first release of this format ends with the cause "evicted".
  const double& last_required = pool.curve.causes[static_cast<size_t>(MissCause::kEvicted)];
  bool may_end = false;
  ForEachNumberOfPool(pool, [&](double& number) {
    if (!may_end || !fields.AtEnd()) number = fields.Number();
    may_end |= &number == &last_required;
  });
  *is_valid &= std::ranges::min(pool.curve.variances) >= 0;
  return pool;
}

PrefixRow ParsePrefixRow(std::string_view array, bool* is_valid) {
  ReportFields fields(array, is_valid);
  PrefixRow row;
  row.db = DbIndex(static_cast<uint32_t>(IntegerOf(fields.Next())));
  row.pattern = TextOf(fields.Next());
  for (const auto figure : kPrefixFigures) {
    // The row of a node of 0.2.0 ends before it.
    if (figure != &PrefixFigures::saved_bytes || !fields.AtEnd())
      row.figures.*figure = fields.Number();
  }
  *is_valid &= row.pattern.size() <= kPatternBytesMax;
  return row;
}

}  // namespace

void WorkloadReport::Add(const WorkloadReport& other) {
  nodes += other.nodes;
  tiered_nodes += other.tiered_nodes;
  covered_ms = std::max(covered_ms, other.covered_ms);
  memory = memory && other.memory
               ? std::optional(MemoryUse{memory->key_bytes + other.memory->key_bytes,
                                         memory->copy_bytes + other.memory->copy_bytes})
               : std::nullopt;
  AddPoolReport(other.all, &all);
  for (const PoolReport& pool : other.pools) {
    const auto same = std::ranges::find(pools, pool.name, &PoolReport::name);
    if (same != pools.end()) AddPoolReport(pool, &*same);
  }
  rows.insert(rows.end(), other.rows.begin(), other.rows.end());
}

std::vector<CurveTally> TalliesOfPools(const Services& services, size_t pool_count) {
  std::vector<CurveTally> tallies(pool_count);
  for (const Services* shard : services.process->shards)
    shard->keyspace->pools().workload().reads().AddTalliesTo(tallies);
  return tallies;
}

SurveyedKeys SurveyKeys(const Services& services) {
  SurveyedKeys keys = services.cluster == nullptr ? SurveyedKeys() : SurveyAvailableKeys(services);
  for (const Services* shard : services.process->shards)
    keys.Add(shard->keyspace->pools().workload().survey().Ask(SurveyedKeysOfShard(services)));
  return keys;
}

bool PrepareSurvey(const Services& services) {
  constexpr size_t kSliceKeys = 1024;
  return std::ranges::all_of(services.process->shards, [&](const Services* shard) {
    return shard->keyspace->pools().workload().survey().Prepare(SurveyedKeysOfShard(services),
                                                                kSliceKeys);
  });
}

WorkloadReport ReportWorkload(const Services& services, WithPrefixes with_prefixes) {
  const std::vector<PoolFigures> figures = FiguresOfPools(services);
  WorkloadReport report{
      .tiered_nodes = services.keyspace->tier() != nullptr ? 1.0 : 0.0,
      .covered_ms = static_cast<double>(services.keyspace->pools().workload().reads().covered_ms()),
      .memory = MemoryUseOf(services),
      .all = ReportOfAllKeys(services)};
  const size_t limit_bytes = services.eviction->budget().limit_bytes();
  const std::vector<CurveTally> tallies = TalliesOfPools(services, figures.size());
  for (PoolId id = 0; id < static_cast<PoolId>(figures.size()); ++id) {
    const PoolTable& table = *services.process->pools->table();
    const auto max_bytes = static_cast<size_t>(table.rules()[id].max.BytesOf(limit_bytes));
    PoolReport& pool = report.pools.emplace_back(
        ReportOfLimit(services, max_bytes != 0 ? max_bytes : limit_bytes));
    pool.curve = tallies[id];
    pool.name = table.rules()[id].name;
    pool.policy = NameOf(table.PolicyOf(id, services.eviction->options().policy));
    pool.keys = static_cast<double>(figures[id].usage.keys);
    pool.bytes = static_cast<double>(figures[id].usage.bytes);
    pool.evicted_keys = static_cast<double>(figures[id].stats.evicted_keys);
  }
  if (with_prefixes == WithPrefixes::kNo) return report;
  report.rows = SurveyKeys(services).rows;
  for (const Services* shard : services.process->shards)
    shard->keyspace->pools().workload().reads().AddRowsTo(&report.rows);
  FoldRows(&report.rows);
  KeepLargestRows(kReportedRowsMax, &report.rows);
  return report;
}

void ResetWorkload(const Services& services) {
  for (const Services* shard : services.process->shards)
    shard->keyspace->pools().workload().ResetStats();
}

void WriteWorkloadReport(const WorkloadReport& report, ReplyWriter& reply) {
  reply.Array(report.memory ? 7 : 5);
  reply.Bulk(FormatDouble(report.tiered_nodes));
  reply.Bulk(FormatDouble(report.covered_ms));
  WritePoolReport(report.all, reply);
  reply.Array(report.pools.size());
  for (const PoolReport& pool : report.pools) WritePoolReport(pool, reply);
  reply.Array(report.rows.size());
  for (const PrefixRow& row : report.rows) {
    reply.Array(2 + kPrefixFigures.size());
    reply.Integer(row.db.value());
    reply.Bulk(row.pattern);
    for (const auto figure : kPrefixFigures) reply.Bulk(FormatDouble(row.figures.*figure));
  }
  if (!report.memory) return;
  reply.Bulk(FormatDouble(report.memory->key_bytes));
  reply.Bulk(FormatDouble(report.memory->copy_bytes));
}

std::optional<WorkloadReport> ParseWorkloadReport(std::string_view reply) {
  bool is_valid = true;
  ReportFields fields(reply, &is_valid);
  WorkloadReport report;
  report.tiered_nodes = fields.Number();
  report.covered_ms = fields.Number();
  report.all = ParsePoolReport(fields.Next(), &is_valid);
  const std::vector<std::string_view> pools = ElementsOf(fields.Next());
  const std::vector<std::string_view> rows = ElementsOf(fields.Next());
  if (!fields.AtEnd())
    report.memory = {.key_bytes = fields.Number(), .copy_bytes = fields.Number()};
  if (pools.size() > kPoolsMax) return std::nullopt;
  for (const std::string_view pool : pools)
    report.pools.push_back(ParsePoolReport(pool, &is_valid));
  for (const std::string_view row : rows) report.rows.push_back(ParsePrefixRow(row, &is_valid));
  return is_valid ? std::optional(std::move(report)) : std::nullopt;
}

}  // namespace torc

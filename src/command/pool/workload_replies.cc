#include "command/pool/workload_replies.h"

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>

#include "command/acl/access.h"
#include "command/pool/pool_rules.h"

namespace torc {
namespace {

void WriteRounded(ReplyWriter& reply, double number) {
  constexpr double kNumberMax = 9e18;
  reply.Integer(std::llround(std::clamp(number, 0.0, kNumberMax)));
}

void WriteNamedCount(ReplyWriter& reply, std::string_view name, double number) {
  reply.Bulk(name);
  WriteRounded(reply, number);
}

void WriteShare(ReplyWriter& reply, double share) {
  reply.Double(std::round(share * 10000) / 10000);
}

// Empty if it has one.
std::string_view WhyNoCurve(const WorkloadReport& report, const PoolReport& pool) {
  if (report.tiered_nodes > 0)
    return "ERR With a disk tier the hit ratio does not depend on memory: see INFO tier";
  if (pool.unlimited_nodes > 0 || pool.limit_bytes <= 0)
    return "ERR Without maxmemory, or a max for the pool, nothing is evicted and there is no curve";
  return {};
}

void WriteCurve(const PoolReport& pool, ReplyWriter& reply) {
  reply.Array(kScaleCount);
  for (size_t scale = 0; scale < kScaleCount; ++scale) {
    const CurvePoint point = PointOf(pool.curve, scale);
    reply.Array(3);
    WriteRounded(reply, pool.limit_bytes * kScales[scale]);
    WriteShare(reply, point.hit_ratio);
    WriteShare(reply, point.error);
  }
}

void ReplyCurve(const WorkloadReport& report, ArgCursor args, ReplyWriter& reply) {
  const bool is_of_pool = !args.AtEnd();
  const std::string_view name = is_of_pool ? args.Next() : kDefaultPoolName;
  if (!args.Done(reply)) return;
  const auto named = std::ranges::find(report.pools, name, &PoolReport::name);
  if (named == report.pools.end() && name != kDefaultPoolName) return reply.Error(kNoSuchPool);
  const PoolReport& pool = is_of_pool && named != report.pools.end() ? *named : report.all;
  const std::string_view refusal = WhyNoCurve(report, pool);
  refusal.empty() ? WriteCurve(pool, reply) : reply.Error(refusal);
}

// So many pairs of a map.
constexpr size_t kPoolStatsCount = 8 + kMissCauseNames.size();

void WritePoolStats(const WorkloadReport& report, const PoolReport& pool, ReplyWriter& reply) {
  reply.Bulk("policy");
  reply.Bulk(pool.policy);
  WriteNamedCount(reply, "keys", pool.keys);
  WriteNamedCount(reply, "bytes", pool.bytes);
  WriteNamedCount(reply, "limit-bytes", pool.unlimited_nodes > 0 ? 0 : pool.limit_bytes);
  WriteNamedCount(reply, "evicted-keys", pool.evicted_keys);
  WriteNamedCount(reply, "hits", pool.curve.hits);
  WriteNamedCount(reply, "misses", pool.curve.misses());
  for (size_t cause = 0; cause < kMissCauseFields.size(); ++cause)
    WriteNamedCount(reply, kMissCauseFields[cause],
                    pool.curve.MissesBy(static_cast<MissCause>(cause)));
  reply.Bulk("curve");
  WhyNoCurve(report, pool).empty() ? WriteCurve(pool, reply) : reply.Array(0);
}

void ReplyStats(const WorkloadReport& report, ReplyWriter& reply) {
  reply.Map(5 + kPoolStatsCount);
  WriteNamedCount(reply, "nodes", report.nodes);
  WriteNamedCount(reply, "seconds", report.covered_ms / 1000);
  WritePoolStats(report, report.all, reply);
  reply.Bulk("key-bytes");
  report.memory ? WriteRounded(reply, report.memory->key_bytes) : reply.Null();
  reply.Bulk("copy-bytes");
  report.memory ? WriteRounded(reply, report.memory->copy_bytes) : reply.Null();
  reply.Bulk("pools");
  reply.Array(report.pools.size());
  for (const PoolReport& pool : report.pools) {
    reply.Map(1 + kPoolStatsCount);
    reply.Bulk("name");
    reply.Bulk(pool.name);
    WritePoolStats(report, pool, reply);
  }
}

// Whether the client may read every key that the row stands for.
bool MaySeeRow(const Session& client, const Command& command, Argv argv, const PrefixRow& row) {
  if (MayDoEverything(client)) return true;
  const size_t star = row.pattern.find('*');
  const std::string_view head = std::string_view(row.pattern).substr(0, star);
  AclCall call(command, argv, row.db);
  return std::ranges::any_of(client.user->selectors(), [&](const AclSelector& selector) {
    return selector.AllowsDatabase(row.db.value()) && selector.Check(call).allowed() &&
           (star == std::string::npos ? selector.AllowsKey(head, kKeyAccess)
                                      : selector.AllowsPrefix(head, kKeyAccess));
  });
}

void WritePrefixRow(const PrefixRow& row, ReplyWriter& reply) {
  constexpr double kTellingKeysMin = 10;
  const PrefixFigures& figures = row.figures;
  reply.Map(10);
  reply.Bulk("prefix");
  reply.Bulk(row.pattern);
  WriteNamedCount(reply, "db", row.db.value());
  WriteNamedCount(reply, "keys", figures.keys);
  WriteNamedCount(reply, "bytes", figures.bytes);
  WriteNamedCount(reply, "hits", figures.hits);
  WriteNamedCount(reply, "misses", figures.misses);
  WriteNamedCount(reply, "expires", figures.expiries);
  WriteNamedCount(reply, "avg-ttl", figures.ttl_ms / std::max(figures.expiries, 1.0));
  reply.Bulk("never-read");
  figures.followed_keys < kTellingKeysMin
      ? reply.Null()
      : WriteShare(reply, figures.unread_bytes / std::max(figures.followed_bytes, 1.0));
  WriteNamedCount(reply, "plain-bytes", figures.bytes + figures.saved_bytes);
}

void ReplyPrefixes(std::vector<PrefixRow> rows, const Session& client, const Command& command,
                   Argv argv, ReplyWriter& reply) {
  constexpr int64_t kUsualCount = 50;
  constexpr int64_t kCountMax = 1000;
  ArgCursor args(argv, 2);
  const int64_t count = args.TakeWith("COUNT", 1)
                            ? args.IntegerIn(1, kCountMax, "ERR COUNT must be between 1 and 1000")
                            : kUsualCount;
  if (!args.Done(reply)) return;
  const auto is_hidden = [&](const PrefixRow& row) {
    return !MaySeeRow(client, command, argv, row);
  };
  std::erase_if(rows, is_hidden);
  KeepLargestRows(static_cast<size_t>(count), &rows);
  reply.Array(rows.size());
  for (const PrefixRow& row : rows) WritePrefixRow(row, reply);
}

}  // namespace

WithPrefixes PrefixesWantedBy(const Command& command) {
  return command.spec.name == "prefixes" ? WithPrefixes::kYes : WithPrefixes::kNo;
}

void ReplyOfWorkload(WorkloadReport report, const Session& client, const Command& command,
                     Argv argv, ReplyWriter& reply) {
  if (PrefixesWantedBy(command) == WithPrefixes::kYes)
    return ReplyPrefixes(std::move(report.rows), client, command, argv, reply);
  command.spec.name == "curve" ? ReplyCurve(report, ArgCursor(argv, 2), reply)
                               : ReplyStats(report, reply);
}

}  // namespace torc

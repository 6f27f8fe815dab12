#include "store/pool/pool_table.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "base/text.h"
#include "base/user_data.h"

namespace torc {
namespace {

Status CheckPrefixes(std::span<const PoolRule> rules) {
  std::map<std::pair<DbIndex, std::string_view>, const PoolRule*> owners;
  for (const PoolRule& rule : rules) {
    for (const std::string& prefix : rule.prefixes) {
      const auto [owner, is_new] = owners.try_emplace({rule.db, prefix}, &rule);
      if (is_new) continue;
      const std::string keys = prefix.empty() ? "all" : "the prefix '" + ShownData(prefix) + "'";
      return Status::InvalidArgument(owner->second == &rule
                                         ? "pool " + rule.name + " names " + keys + " twice"
                                         : Format("pools %s and %s both name %s of database %u",
                                                  owner->second->name.c_str(), rule.name.c_str(),
                                                  keys.c_str(), rule.db.value()));
    }
  }
  if (owners.size() > kPoolPrefixesMax)
    return Status::InvalidArgument(Format("pools have at most %zu prefixes", kPoolPrefixesMax));
  return Status::Ok();
}

bool NamesSameKeys(const PoolRule& one, const PoolRule& other) {
  return one.name == other.name && one.db == other.db && one.prefixes == other.prefixes;
}

}  // namespace

std::vector<RuleTable::Row> RowsOfPools(std::span<const PoolRule> rules) {
  std::vector<RuleTable::Row> rows;
  for (size_t pool = 0; pool < rules.size(); ++pool) {
    for (const std::string& prefix : rules[pool].prefixes)
      rows.push_back({rules[pool].db, prefix, {.pool = static_cast<PoolId>(pool)}});
  }
  return rows;
}

PoolLayout::PoolLayout(std::span<const PoolRule> rules)
    : index(RowsOfPools(rules)), totals(rules.size()) {}

StatusOr<std::shared_ptr<const PoolTable>> PoolTable::Make(std::vector<PoolRule> rules,
                                                           const PoolTable* before) {
  if (rules.empty()) return std::shared_ptr<const PoolTable>();
  if (std::ranges::count(rules, kDefaultPoolName, &PoolRule::name) == 0)
    rules.push_back({.name = std::string(kDefaultPoolName)});
  if (rules.size() > kPoolsMax) {
    return Status::InvalidArgument(
        Format("there are at most %zu pools, the default one included", kPoolsMax));
  }
  std::ranges::sort(rules, {}, [](const PoolRule& rule) {
    return std::pair(rule.name != kDefaultPoolName, std::string_view(rule.name));
  });
  const auto twice = std::ranges::adjacent_find(rules, {}, &PoolRule::name);
  if (twice != rules.end())
    return Status::InvalidArgument("pool " + twice->name + " has two rules");
  TORC_RETURN_IF_ERROR(CheckPrefixes(rules));

  auto table = std::make_shared<PoolTable>();
  const bool is_alike =
      before != nullptr && std::ranges::equal(rules, before->rules_, NamesSameKeys);
  table->layout_ = is_alike ? before->layout_ : std::make_shared<PoolLayout>(rules);
  for (const PoolRule& rule : rules) {
    table->floors_.bytes += rule.min.bytes;
    table->floors_.percent += rule.min.percent;
    table->evicts_ |= rule.policy && *rule.policy != EvictionPolicy::kNoEviction;
  }
  table->rules_ = std::move(rules);
  return std::shared_ptr<const PoolTable>(std::move(table));
}

Status PoolTable::CheckFit(size_t limit_bytes, int64_t database_count) const {
  for (const PoolRule& rule : rules_) {
    if (rule.db.value() >= database_count) {
      return Status::InvalidArgument(
          Format("pool %s: there is no database %u", rule.name.c_str(), rule.db.value()));
    }
    const int64_t ceiling_bytes = rule.max.BytesOf(limit_bytes);
    if (ceiling_bytes != 0 && rule.min.BytesOf(limit_bytes) > ceiling_bytes)
      return Status::InvalidArgument("pool " + rule.name + ": min is above max");
  }
  if (floors_.percent > 100) {
    return Status::InvalidArgument("the pools' min add up to " + std::to_string(floors_.percent) +
                                   "% of maxmemory");
  }
  const auto floor_bytes = static_cast<size_t>(floors_.BytesOf(limit_bytes));
  if (limit_bytes == 0 || floor_bytes <= limit_bytes) return Status::Ok();
  return Status::InvalidArgument("the pools' min add up to " + HumanBytes(floor_bytes) +
                                 ", and maxmemory is " + HumanBytes(limit_bytes));
}

std::optional<PoolId> PoolTable::Named(std::string_view name) const {
  const auto found = std::ranges::find(rules_, name, &PoolRule::name);
  if (found == rules_.end()) return std::nullopt;
  return static_cast<PoolId>(found - rules_.begin());
}

int64_t PoolTable::FloorBytes(PoolId pool, size_t limit_bytes) const {
  const int64_t bytes = rules_[pool].min.BytesOf(limit_bytes);
  if (bytes == 0 || limit_bytes == 0) return bytes;
  const double fit =
      static_cast<double>(limit_bytes) / static_cast<double>(floors_.BytesOf(limit_bytes));
  return fit >= 1 ? bytes : static_cast<int64_t>(static_cast<double>(bytes) * fit);
}

}  // namespace torc

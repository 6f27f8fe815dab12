#include "command/pool/pool_rules.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/config_words.h"
#include "base/log.h"
#include "command/cluster/cluster_interface.h"
#include "command/services.h"

namespace torc {
namespace {

// The first word of each line of a saved text.
constexpr std::string_view kHeldRule = "pool";
constexpr std::string_view kTakenUpRule = "file";
constexpr std::string_view kHolder = "holder";

StatusOr<PoolRule> ParseRuleWords(std::span<const std::string> words) {
  return ParsePoolRule(std::vector<std::string_view>(words.begin(), words.end()));
}

StatusOr<std::shared_ptr<const PoolTable>> TableOfRules(const PoolRules::ByName& rules,
                                                        const PoolTable* before) {
  std::vector<PoolRule> list;
  for (const auto& [name, rule] : rules) list.push_back(rule);
  return PoolTable::Make(std::move(list), before);
}

// Other rules lose the prefixes that it names, so a pool can be renamed in the file.
void PutOverOthers(const PoolRule& rule, PoolRules::ByName* rules) {
  for (auto next = rules->begin(); next != rules->end();) {
    const auto at = next++;
    PoolRule& other = at->second;
    const auto is_taken = [&](const std::string& prefix) {
      return other.db == rule.db && std::ranges::count(rule.prefixes, prefix) > 0;
    };
    if (std::erase_if(other.prefixes, is_taken) > 0 && other.prefixes.empty()) rules->erase(at);
  }
  (*rules)[rule.name] = rule;
}

}  // namespace

Status PoolRules::CheckFit(size_t limit_bytes, int64_t database_count) const {
  return table() == nullptr ? Status::Ok() : table()->CheckFit(limit_bytes, database_count);
}

Status PoolRules::Adopt(ByName rules) {
  auto made = TableOfRules(rules, table());
  if (!made.ok()) return made.status();
  Adopt(std::move(rules), *std::move(made));
  return Status::Ok();
}

void PoolRules::Adopt(ByName rules, std::shared_ptr<const PoolTable> table) {
  options_->pools = std::move(table);
  rules_ = std::move(rules);
}

Status PoolRules::AddOfFile(std::span<const std::string> words) {
  const StatusOr<PoolRule> rule = ParseRuleWords(words);
  if (!rule.ok()) return rule.status();
  // As with other directives the last line counts, so a file can override one that it includes.
  ByName rules = rules_;
  rules[rule->name] = *rule;
  TORC_RETURN_IF_ERROR(Adopt(std::move(rules)));
  of_file_[rule->name] = taken_up_[rule->name] = *rule;
  return Status::Ok();
}

Status PoolRules::Set(PoolRule rule, size_t limit_bytes, int64_t database_count) {
  ByName rules = rules_;
  PoolRule& place = rules[rule.name];
  place = std::move(rule);
  auto made = TableOfRules(rules, table());
  if (!made.ok()) return made.status();
  TORC_RETURN_IF_ERROR((*made)->CheckFit(limit_bytes, database_count));
  Adopt(std::move(rules), *std::move(made));
  return Status::Ok();
}

bool PoolRules::Remove(std::string_view name) {
  ByName rules = rules_;
  if (rules.erase(std::string(name)) == 0) return false;
  const Status adopted = Adopt(std::move(rules));
  TORC_CHECK(adopted.ok(), "fewer rules contradict each other no more");
  return true;
}

std::string PoolRules::Save() const {
  std::string text;
  for (const auto& [kind, rules] : {std::pair(kHeldRule, &rules_), {kTakenUpRule, &taken_up_}}) {
    for (const auto& [name, rule] : *rules) {
      text += kind;
      for (const std::string& word : WordsOf(rule)) text += " " + QuoteConfigWordIfNeeded(word);
      text += '\n';
    }
  }
  auto holders = holders_;
  holders.erase(own_holder_);
  for (const auto& [name, rule] : of_file_) {
    if (!own_holder_.empty()) holders[own_holder_].insert(name);
  }
  for (const auto& [holder, names] : holders) {
    text += std::string(kHolder) + " " + QuoteConfigWordIfNeeded(holder);
    for (const std::string& name : names) text += " " + name;
    text += '\n';
  }
  return text;
}

void PoolRules::HoldLines(const std::string& holder, std::span<const std::string> others) {
  own_holder_ = holder;
  const std::set<std::string> former = holders_[holder];
  std::erase_if(holders_, [&](const auto& held) {
    return held.first == holder || std::ranges::count(others, held.first) == 0;
  });
  for (const std::string& name : former) {
    const auto has_line = [&](const auto& held) { return held.second.contains(name); };
    if (of_file_.contains(name) || std::ranges::any_of(holders_, has_line)) continue;
    const auto line = taken_up_.extract(name);
    const auto rule = rules_.find(name);
    if (line.empty() || rule == rules_.end() || rule->second != line.mapped()) continue;
    Log(LogLevel::kNotice, "The pool %s is removed, since its line has left the configuration",
        name.c_str());
    Remove(name);
  }
}

Status PoolRules::Load(std::string_view text, FileLines lines) {
  ByName rules;
  ByName taken_up;
  decltype(holders_) holders;
  for (const std::string_view line : SplitConfigLines(text)) {
    const auto words = SplitConfigLine(line);
    if (words && words->empty()) continue;
    if (words && words->size() > 2 && words->front() == kHolder) {
      holders[(*words)[1]].insert(words->begin() + 2, words->end());
      continue;
    }
    if (!words || (words->front() != kHeldRule && words->front() != kTakenUpRule))
      return Status::InvalidArgument("the saved rules of pools cannot be read");
    const StatusOr<PoolRule> rule = ParseRuleWords(std::span(*words).subspan(1));
    if (!rule.ok()) return rule.status();
    ByName& kept = words->front() == kHeldRule ? rules : taken_up;
    kept[rule->name] = *rule;
    if (rules.size() > kPoolsMax) break;  // Adopt names the limit
  }
  // Lines that no rule is left of are remembered only as long as there is room.
  if (taken_up.size() > 2 * kPoolsMax)
    std::erase_if(taken_up, [&](const auto& named) { return !rules.contains(named.first); });
  for (const auto& [name, rule] : of_file_) {
    if (lines == FileLines::kIgnore || std::exchange(taken_up[name], rule) == rule) continue;
    PutOverOthers(rule, &rules);
  }
  TORC_RETURN_IF_ERROR(Adopt(std::move(rules)));
  taken_up_ = std::move(taken_up);
  holders_ = std::move(holders);
  return Status::Ok();
}

void FollowPoolRules(const Services& services) {
  for (const Services* shard : services.process->shards) {
    shard->keyspace->pools().FollowAtOnce();
    shard->eviction->pool_limits().Follow();
  }
  if (services.cluster != nullptr) services.cluster->NoteSettings();
}

std::function<Status(std::string_view)> PoolRulesLoader(const Services& services) {
  if (services.cluster != nullptr) return {};
  return [&services](std::string_view text) {
    TORC_RETURN_IF_ERROR(services.process->pools->Load(text, PoolRules::FileLines::kApply));
    FollowPoolRules(services);
    return Status::Ok();
  };
}

EvictionPolicy PolicyOfDatabase(const Services& services, DbIndex db) {
  const EvictionPolicy of_server = services.eviction->options().policy;
  const PoolTable* const table = services.process->pools->table();
  return table == nullptr ? of_server : table->PolicyOf(table->PoolOf(db, ""), of_server);
}

}  // namespace torc

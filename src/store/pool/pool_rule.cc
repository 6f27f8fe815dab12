#include "store/pool/pool_rule.h"

#include <algorithm>
#include <set>

#include "base/config_words.h"
#include "base/text.h"
#include "base/user_data.h"

namespace torc {
namespace {

struct TimeWord {
  std::string_view name;
  int64_t PoolRule::*field;
  std::string_view unit;
  int64_t max;
};

constexpr TimeWord kTimeWords[] = {
    {"ttl", &PoolRule::ttl_s, "seconds", INT32_MAX},
    {"max-ttl", &PoolRule::ttl_s_max, "seconds", INT32_MAX},
    {"fill-wait", &PoolRule::fill_wait_ms, "milliseconds", 60'000},
    {"grace", &PoolRule::grace_s, "seconds", 86'400},
    {"stale-ttl", &PoolRule::stale_ttl_ms, "milliseconds", 60'000},
    {"expire-early", &PoolRule::expire_early_ms, "milliseconds", 60'000}};

bool IsPoolName(std::string_view name) {
  constexpr size_t kBytesMax = 64;
  const auto fits = [](char c) {
    return (ToLower(c) >= 'a' && ToLower(c) <= 'z') || (c >= '0' && c <= '9') || c == '_' ||
           c == '-';
  };
  return !name.empty() && name.size() <= kBytesMax && std::ranges::all_of(name, fits);
}

Status ParseShare(const std::string& word, std::string_view value, MemoryShare* share) {
  constexpr uint64_t kBytesMax = uint64_t{1} << 50;
  const bool is_percent = value.ends_with('%');
  const auto number =
      is_percent ? ParseUint64(value.substr(0, value.size() - 1)) : ParseMemory(value);
  if (!number || *number > (is_percent ? 100 : kBytesMax))
    return Status::InvalidArgument(word + " takes a size such as 100mb, or 0% to 100%");
  (is_percent ? share->percent : share->bytes) = static_cast<int64_t>(*number);
  return Status::Ok();
}

Status ParsePolicy(std::string_view value, PoolRule* rule) {
  std::string names;
  for (const ConfigChoice& choice : EvictionPolicyChoices()) {
    if (EqualsIgnoreCase(choice.name, value)) rule->policy = EvictionPolicy(choice.value);
    names.append(names.empty() ? "" : ", ").append(choice.name);
  }
  return rule->policy ? Status::Ok() : Status::InvalidArgument("policy takes one of " + names);
}

Status ParsePrefix(std::string_view value, PoolRule* rule) {
  if (value.size() > kPoolPrefixBytesMax)
    return Status::InvalidArgument(Format("a prefix has at most %zu bytes", kPoolPrefixBytesMax));
  // Taken literally it would match no key, and the rule would protect nothing.
  if (value.ends_with('*'))
    return Status::InvalidArgument("a prefix is not a pattern: leave out the * at its end");
  rule->prefixes.emplace_back(value);
  return Status::Ok();
}

Status ParseOption(const std::string& word, std::string_view value, PoolRule* rule) {
  if (word == "prefix") return ParsePrefix(value, rule);
  if (word == "policy") return ParsePolicy(value, rule);
  if (word == "min") return ParseShare(word, value, &rule->min);
  if (word == "max") return ParseShare(word, value, &rule->max);
  if (word == "compress") {
    rule->compresses = EqualsIgnoreCase(value, "yes");
    if (rule->compresses || EqualsIgnoreCase(value, "no")) return Status::Ok();
    return Status::InvalidArgument("compress takes yes or no");
  }
  const int64_t number = ParseInt64(value).value_or(-1);
  if (word == "db") {
    if (number < 0 || number > UINT16_MAX)
      return Status::InvalidArgument("db takes a number from 0 to 65535");
    rule->db = DbIndex(static_cast<uint32_t>(number));
    return Status::Ok();
  }
  const auto* const time = std::ranges::find(kTimeWords, word, &TimeWord::name);
  if (time == std::end(kTimeWords)) {
    return Status::InvalidArgument("'" + ShownData(word) +
                                   "' is not one of db, prefix, policy, min, max, ttl, max-ttl, "
                                   "fill-wait, grace, stale-ttl, expire-early and compress");
  }
  if (number < 0 || number > time->max) {
    return Status::InvalidArgument(word + " takes 0 to " + std::to_string(time->max) + " " +
                                   std::string(time->unit));
  }
  rule->*time->field = number;
  return Status::Ok();
}

Status ParseOptions(std::span<const std::string_view> words, PoolRule* rule) {
  std::set<std::string> given;
  for (size_t i = 0; i < words.size(); i += 2) {
    const std::string word = Lowercase(words[i]);
    if (i + 1 == words.size())
      return Status::InvalidArgument("'" + ShownData(word) + "' has no value");
    if (!given.insert(word).second && word != "prefix")
      return Status::InvalidArgument(word + " is given twice");
    TORC_RETURN_IF_ERROR(ParseOption(word, words[i + 1], rule));
  }
  if (rule->name != kDefaultPoolName) {
    if (rule->prefixes.empty()) rule->prefixes.emplace_back();
  } else if (given.contains("db") || given.contains("prefix") || given.contains("policy")) {
    return Status::InvalidArgument(
        "it has the keys that no rule names, and maxmemory-policy: it takes no db, prefix or "
        "policy");
  }
  if (rule->ttl_s_max != 0 && rule->ttl_s > rule->ttl_s_max)
    return Status::InvalidArgument("ttl is above max-ttl");
  return Status::Ok();
}

std::string TextOfShare(const MemoryShare& share) {
  return share.percent != 0 ? std::to_string(share.percent) + "%"
                            : ConfigMemoryText(static_cast<uint64_t>(share.bytes));
}

}  // namespace

StatusOr<PoolRule> ParsePoolRule(std::span<const std::string_view> words) {
  if (words.empty() || !IsPoolName(words[0]))
    return Status::InvalidArgument("a pool's name has 1 to 64 letters, digits, _ or -");
  PoolRule rule{.name = std::string(words[0])};
  const Status parsed = ParseOptions(words.subspan(1), &rule);
  if (!parsed.ok()) return Status::InvalidArgument("pool " + rule.name + ": " + parsed.message());
  return rule;
}

std::vector<std::string> WordsOf(const PoolRule& rule) {
  std::vector<std::string> words = {rule.name};
  const auto add = [&](std::string_view word, std::string_view value) {
    words.emplace_back(word);
    words.emplace_back(value);
  };
  const bool is_whole = rule.prefixes.size() == 1 && rule.prefixes[0].empty();
  if (is_whole || rule.db != DbIndex()) add("db", std::to_string(rule.db.value()));
  for (const std::string& prefix : rule.prefixes) {
    if (!is_whole) add("prefix", prefix);
  }
  if (rule.policy) add("policy", NameOf(*rule.policy));
  if (rule.min.is_set()) add("min", TextOfShare(rule.min));
  if (rule.max.is_set()) add("max", TextOfShare(rule.max));
  for (const TimeWord& time : kTimeWords) {
    if (rule.*time.field != 0) add(time.name, std::to_string(rule.*time.field));
  }
  if (!rule.compresses) add("compress", "no");
  return words;
}

}  // namespace torc

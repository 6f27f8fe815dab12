#include "command/users/user_limits.h"

#include <algorithm>
#include <optional>

#include "base/config_words.h"
#include "base/text.h"

namespace torc {
namespace {

constexpr int64_t kBurstNs = 1'000'000'000;
constexpr std::string_view kOverLimit = "over-limit";

struct LimitWord {
  std::string_view name;
  int64_t UserLimits::*field;
};
constexpr LimitWord kLimitWords[] = {{"max-requests", &UserLimits::requests_per_s},
                                     {"max-bytes", &UserLimits::bytes_per_s},
                                     {"max-connections", &UserLimits::connections}};

const LimitWord* LimitWordOf(std::string_view rule) {
  const std::string name = Lowercase(rule.substr(0, rule.find('=')));
  const auto* const found = std::ranges::find(kLimitWords, name, &LimitWord::name);
  return found == std::end(kLimitWords) ? nullptr : found;
}

int64_t CostNs(int64_t amount, int64_t per_s) {
  // A reply of gigabytes under a tiny limit must not overflow, nor lock its user out for years.
  constexpr double kCostNsMax = 60.0 * kBurstNs;
  return static_cast<int64_t>(
      std::min(static_cast<double>(amount) * kBurstNs / static_cast<double>(per_s), kCostNsMax));
}

void Pay(std::atomic<int64_t>* paid_ns, int64_t amount, int64_t per_s, int64_t now_ns) {
  if (amount == 0 || per_s == 0) return;
  const int64_t cost_ns = CostNs(amount, per_s);
  int64_t before_ns = paid_ns->load(std::memory_order_relaxed);
  while (!paid_ns->compare_exchange_weak(before_ns, std::max(before_ns, now_ns) + cost_ns,
                                         std::memory_order_relaxed)) {
  }
}

}  // namespace

bool UserLimits::IsRule(std::string_view rule) {
  const size_t equals = rule.find('=');
  return equals != std::string_view::npos &&
         (LimitWordOf(rule) != nullptr || EqualsIgnoreCase(rule.substr(0, equals), kOverLimit));
}

bool UserLimits::Apply(std::string_view rule) {
  constexpr uint64_t kNumberMax = uint64_t{1} << 40;
  const std::string_view value = rule.substr(rule.find('=') + 1);
  const LimitWord* const word = LimitWordOf(rule);
  if (word == nullptr) {
    refuses = EqualsIgnoreCase(value, "refuse");
    return refuses || EqualsIgnoreCase(value, "wait");
  }
  const std::optional<uint64_t> number =
      word->field == &UserLimits::bytes_per_s ? ParseMemory(value) : ParseUint64(value);
  if (value.empty() || !number || *number > kNumberMax) return false;
  this->*word->field = static_cast<int64_t>(*number);
  return true;
}

std::string UserLimits::Rules() const {
  std::string text;
  const auto add = [&](std::string_view name, std::string_view value) {
    text.append(text.empty() ? "" : " ").append(name).append("=").append(value);
  };
  for (const LimitWord& word : kLimitWords) {
    if (this->*word.field != 0) add(word.name, std::to_string(this->*word.field));
  }
  if (refuses) add(kOverLimit, "refuse");
  return text;
}

int64_t UserMeter::Allowance(const UserLimits& limits, int64_t now_ns) const {
  if (now_ns < NextRequestNs(limits)) return 0;
  if (limits.requests_per_s == 0) return INT64_MAX;
  const int64_t owed_ns =
      std::max<int64_t>(requests_paid_ns_.load(std::memory_order_relaxed) - now_ns, 0);
  const double share = static_cast<double>(kBurstNs - owed_ns) / kBurstNs;
  return std::max<int64_t>(static_cast<int64_t>(share * static_cast<double>(limits.requests_per_s)),
                           1);
}

int64_t UserMeter::NextRequestNs(const UserLimits& limits) const {
  int64_t paid_ns = limits.bytes_per_s == 0 ? 0 : bytes_paid_ns_.load(std::memory_order_relaxed);
  if (limits.requests_per_s != 0) {
    paid_ns = std::max(paid_ns, requests_paid_ns_.load(std::memory_order_relaxed) +
                                    CostNs(1, limits.requests_per_s));
  }
  return paid_ns - kBurstNs;
}

void UserMeter::Charge(const UserLimits& limits, int64_t requests, int64_t bytes, int64_t now_ns) {
  Pay(&requests_paid_ns_, requests, limits.requests_per_s, now_ns);
  Pay(&bytes_paid_ns_, bytes, limits.bytes_per_s, now_ns);
}

}  // namespace torc

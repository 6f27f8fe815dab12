#include "node/available/mode_survey.h"

#include <algorithm>
#include <utility>

#include "resp/errors.h"

namespace torc::cluster {
namespace {

std::string ObjectionTo(std::string_view mode, DbIndex db, std::string_view key) {
  constexpr size_t kShownBytes = 128;
  return "has the " + std::string(mode) + " key '" +
         std::string(errors::ShownText(key, kShownBytes)) + "' in database " +
         std::to_string(db.value()) + ". Keys do not change their mode: delete all such keys first";
}

}  // namespace

ModeSurvey::ModeSurvey(const AvailablePolicy& policy)
    : version_(policy.version), rules_(policy.Rows()) {
  const auto add = [this](const AvailableRules& rules, KeyMode mode) {
    for (const AvailableRule& rule : rules) {
      if (rules_.Find(rule.db, rule.prefix).mode() == KeyMode::kChanging &&
          std::ranges::count(dbs_, std::pair(rule.db, mode)) == 0)
        dbs_.emplace_back(rule.db, mode);
    }
  };
  add(*policy.next, KeyMode::kStrong);
  add(policy.rules, KeyMode::kAvailable);
}

std::optional<std::string> ModeSurvey::Step(const Keyspace& led, const Keyspace& copies,
                                            const Keyspace& available) {
  constexpr size_t kEntriesPerStep = 2000;
  std::string objection;
  for (size_t entries = 0; entries < kEntriesPerStep; ++entries) {
    if (dbs_.empty() || !objection.empty()) return objection;
    if (partition_ >= static_cast<size_t>(led.options().partition_count)) {
      dbs_.pop_back();
      partition_ = 0;
      continue;
    }
    const DbIndex db = dbs_.back().first;
    const bool is_strong = dbs_.back().second == KeyMode::kStrong;
    const PartitionId partition(static_cast<uint16_t>(partition_));
    const Keyspace& strong = led.partitions().KeyCount(db, partition) > 0 ? led : copies;
    position_ = (is_strong ? strong : available)
                    .partitions()
                    .ScanPartition(db, partition, position_,
                                   [&](const torc::Entry& entry) {
                                     ++entries;
                                     if (entry.ExpiredAt(led.now()) ||
                                         rules_.Find(db, entry.key()).mode() != KeyMode::kChanging)
                                       return;
                                     objection = ObjectionTo(is_strong ? "strong" : "available", db,
                                                             entry.key());
                                   },
                                   {.reads_values = false});
    if (position_ == 0) ++partition_;
  }
  return objection.empty() ? std::nullopt : std::optional(objection);
}

}  // namespace torc::cluster

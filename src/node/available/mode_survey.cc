#include "node/available/mode_survey.h"

#include <algorithm>
#include <utility>

#include "resp/errors.h"

namespace torc::cluster {

std::string ObjectionTo(std::string_view mode, DbIndex db, std::string_view key) {
  constexpr size_t kShownBytes = 128;
  return "has the " + std::string(mode) + " key '" +
         std::string(errors::ShownText(key, kShownBytes)) + "' in database " +
         std::to_string(db.value()) + ". Keys do not change their mode: delete all such keys first";
}

ModeSurvey::ModeSurvey(std::shared_ptr<const AvailablePolicy> policy, size_t first, size_t stride)
    : policy_(std::move(policy)), first_(first), stride_(stride), partition_(first) {
  for (const AvailableRule& rule : *policy_->next) {
    const bool adds_keys = RuleOf(policy_->rules, rule.db, rule.prefix) == nullptr;
    if (adds_keys && std::ranges::count(dbs_, rule.db) == 0) dbs_.push_back(rule.db);
  }
}

std::optional<std::string> ModeSurvey::Step(const Keyspace& led, const Keyspace& copies) {
  constexpr size_t kEntriesPerStep = 2000;
  std::string objection;
  for (size_t entries = 0; entries < kEntriesPerStep; ++entries) {
    if (dbs_.empty() || !objection.empty()) return objection;
    if (partition_ >= static_cast<size_t>(led.options().partition_count)) {
      dbs_.pop_back();
      partition_ = first_;
      continue;
    }
    const DbIndex db = dbs_.back();
    const PartitionId partition(static_cast<uint16_t>(partition_));
    const Keyspace& holder = led.partitions().KeyCount(db, partition) > 0 ? led : copies;
    position_ = holder.partitions().ScanPartition(
        db, partition, position_,
        [&](const torc::Entry& entry) {
          ++entries;
          if (entry.ExpiredAt(led.now()) || policy_->ModeOf(db, entry.key()) != KeyMode::kChanging)
            return;
          objection = ObjectionTo("strong", db, entry.key());
        },
        {.reads_values = false});
    if (position_ == 0) partition_ += stride_;
  }
  return objection.empty() ? std::nullopt : std::optional(objection);
}

}  // namespace torc::cluster

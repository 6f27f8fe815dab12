#include "node/shard/key_listing.h"

#include <utility>

#include "base/glob.h"
#include "base/text.h"
#include "command/cluster/available_keys.h"

namespace torc::cluster {

void KeyListing::LookAt(const Entry& entry) {
  ++list_.seen;
  const std::string& pattern = args_[2];
  const bool fits = !entry.ExpiredAt(now_) && (pattern == "*" || GlobMatch(pattern, entry.key())) &&
                    (args_.size() == 3 ||
                     EqualsIgnoreCase(TypeNameOf(state_->keyspace().ops(entry), entry), args_[3]));
  if (fits) list_.keys.emplace_back(entry.key());
}

void KeyListing::Walk(DbIndex db, PartitionId partition,
                      absl::FunctionRef<bool(const Entry&)> is_replaced, Status* failure) {
  constexpr uint64_t kStretchesPerKey = 10;
  constexpr uint64_t kPositionMask = (uint64_t{1} << kTablePositionBits) - 1;
  list_.next = ParseUint64(args_[0]).value_or(0) & kPositionMask;
  const uint64_t count = ParseUint64(args_[1]).value_or(1);
  ScanHint hint{GlobPrefix(args_[2])};
  for (uint64_t stretches = 1;; ++stretches) {
    list_.next = ScanBothKinds(
        state_->services().cluster, state_->keyspace(), db, partition, list_.next,
        [&](const Entry& entry) {
          if (!is_replaced(entry)) LookAt(entry);
        },
        {.reads_values = false, .failure = failure}, &hint);
    list_.seen += std::exchange(hint.passed_count, 0);
    if (list_.next == 0 || list_.seen >= count || stretches / kStretchesPerKey >= count) return;
  }
}

}  // namespace torc::cluster

#include "features/keys/match_deletion.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/cluster_version.h"
#include "base/key_slot.h"
#include "command/acl/access.h"
#include "command/pool/pool_rules.h"
#include "resp/reply_parts.h"
#include "resp/resp_text.h"

namespace torc {
namespace {

constexpr size_t kPageKeysGoal = 256;
// Of one UNLINK: a page, which has some more than its goal. Others wait for it, in a cluster also while it
// commits.
constexpr size_t kUnlinkedKeysMax = 2 * kPageKeysGoal;
constexpr size_t kUnlinkedBytesGoal = size_t{256} << 10;

// Matches all keys that begin with one of them, and perhaps more.
std::string PatternOfPrefixes(std::span<const std::string> prefixes) {
  std::string_view common = prefixes.front();
  for (const std::string& prefix : prefixes)
    common = {common.begin(), std::ranges::mismatch(common, prefix).in1};
  std::string pattern;
  for (const char c : common)
    pattern.append(std::string_view("*?[\\").find(c) == std::string_view::npos ? "" : "\\") += c;
  return pattern + "*";
}

}  // namespace

MatchDeletion::MatchDeletion(const Services& services, const Session& client, Argv argv)
    : scan_(services.process->commands->FindOwn("scan")),
      unlink_(services.process->commands->FindOwn("unlink")),
      del_(services.process->commands->FindOwn("del")),
      invalidate_(services.process->commands->FindFull("pool|invalidate")),
      pools_(services.keyspace->options().pools),
      partition_count_(services.keyspace->options().partition_count),
      db_(client.db),
      last_db_(client.db) {
  if (argv.size() == 2) {
    pattern_ = argv[1];
  } else {
    ChoosePool(services, client, argv[2]);
  }
  if (is_over()) return;
  const auto is_concerned = [this](const PoolRule& rule) {
    const bool is_default = rule.prefixes.empty();
    return rule.heeds_deletions() && (is_default || (rule.db >= db_ && rule.db <= last_db_));
  };
  if (pools_ == nullptr || std::ranges::none_of(pools_->rules(), is_concerned)) {
    ChooseNext(client);
    return;
  }
  invalidation_ = {"POOL", "INVALIDATE"};
  if (db_ == last_db_ && services.MayUse(kFeatureFillWords))
    invalidation_.insert(invalidation_.end(), {std::to_string(db_.value()), pattern_});
  command_ = invalidate_;
  args_ = invalidation_;
}

void MatchDeletion::ChoosePool(const Services& services, const Session& client,
                               std::string_view name) {
  pool_ = pools_ == nullptr ? std::nullopt : pools_->Named(name);
  if (!pool_) {
    reply_ = EncodedError(kNoSuchPool);
  } else if (*pool_ != kDefaultPool) {
    db_ = last_db_ = pools_->rules()[*pool_].db;
    pattern_ = PatternOfPrefixes(pools_->rules()[*pool_].prefixes);
  } else {
    auto count =
        static_cast<size_t>(client.standalone ? DatabasesOfNode(*services.process->options) : 1);
    for (const Keyspace* shard : services.process->dataset->shards()) {
      if (!client.standalone) count = std::max(count, shard->partitions().database_count());
    }
    db_ = DbIndex(0);
    last_db_ = DbIndex(static_cast<uint32_t>(count - 1));
  }
}

std::string MatchDeletion::RemovedText() const {
  return (pool_ ? " POOL FLUSH" : " DELMATCH") +
         (" has removed " + std::to_string(removed_count_)) +
         (removed_count_ == 1 ? " key" : " keys");
}

void MatchDeletion::Take(std::string_view reply, const Session& client) {
  if (IsError(reply)) {
    // Clients go by the first word.
    const std::string_view text = reply.substr(1, reply.find('\r') - 1);
    const size_t word_end = std::min(text.find(' '), text.size());
    reply_ = EncodedError(std::string(text.substr(0, word_end)) + RemovedText() +
                          ", and its next step failed:" + std::string(text.substr(word_end)));
    return;
  }
  if (command_ == scan_) {
    TakePage(reply);
  } else if (command_ == unlink_) {
    removed_count_ += IntegerOf(reply);
  }
  ChooseNext(client);
}

void MatchDeletion::TakePage(std::string_view reply) {
  const std::vector<std::string_view> page = ElementsOf(reply);
  cursor_ = TextOf(page[0]);
  if (cursor_ == "0") cursor_.reset();
  for (const std::string_view key : ElementsOf(page[1])) {
    if (!pool_ || pools_->PoolOf(db_, TextOf(key)) == *pool_) found_.emplace_back(TextOf(key));
  }
}

// A page is in the order of partitions. One with many keys gets a call of its own, which needs no
// two-phase commit.
size_t MatchDeletion::KeptForLater() const {
  constexpr size_t kManyKeys = 64;
  if (found_.empty()) return 0;
  const auto partition_of = [this](const std::string& key) {
    return PartitionOf(KeySlot(key), partition_count_);
  };
  const PartitionId last = partition_of(found_.back());
  const size_t spanned = size_t{last.value()} - partition_of(found_.front()).value() + 1;
  if (found_.size() / kManyKeys < spanned) return 0;
  return static_cast<size_t>(std::ranges::lower_bound(found_, last, {}, partition_of) -
                             found_.begin());
}

bool MatchDeletion::ChooseUnlink(const Session& client) {
  command_ = unlink_;
  args_ = {"UNLINK"};
  size_t bytes = 0;
  const size_t kept_count = KeptForLater();
  while (found_.size() > kept_count && args_.size() <= kUnlinkedKeysMax &&
         bytes < kUnlinkedBytesGoal) {
    if (MayDelete(client, found_.back())) {
      bytes += args_.emplace_back(std::move(found_.back())).size();
    } else {
      has_left_keys_ = true;
    }
    found_.pop_back();
  }
  return args_.size() > 1;
}

void MatchDeletion::ChooseNext(const Session& client) {
  while (!found_.empty()) {
    if (ChooseUnlink(client)) return;
  }
  if (!cursor_.has_value() && db_ != last_db_) {
    db_ = DbIndex(db_.value() + 1);
    cursor_ = "0";
  }
  if (cursor_.has_value()) {
    command_ = scan_;
    args_ = {"SCAN", *cursor_, "MATCH", pattern_, "COUNT", std::to_string(kPageKeysGoal)};
  } else if (!invalidation_.empty()) {
    command_ = invalidate_;
    args_ = std::exchange(invalidation_, {});
  } else if (has_left_keys_) {
    reply_ =
        EncodedError("NOPERM" + RemovedText() + ". Others match that this user may not delete");
  } else {
    reply_ = EncodedInteger(removed_count_);
  }
}

bool MatchDeletion::MayDelete(const Session& client, std::string_view key) const {
  const auto allows = [&](const Command* command) {
    const std::array<std::string_view, 2> argv = {command->own_name(), key};
    AclCall call(*command, argv, db_);
    return client.user->Check(call).allowed();
  };
  return MayDoEverything(client) || allows(unlink_) || allows(del_);
}

}  // namespace torc

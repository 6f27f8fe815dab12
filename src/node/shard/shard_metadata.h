#pragma once

// ShardMetadata: users and libraries of functions, which all nodes of a cluster have in common. A
// command changes them here first, and its reply waits until the topology has the change.

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/shard/shard_state.h"

namespace torc::cluster {

class ShardMetadata {
 public:
  explicit ShardMetadata(ShardState* state) : state_(state) {}

  // As those of ClusterInterface.
  std::string_view RefusalOfText(std::string_view name, size_t bytes) const;
  void Share(ClusterText kind, std::string_view name, std::optional<std::string> text);
  bool HasJustFollowed(ClusterText kind, std::string_view name) const;
  // Does what a client of another node did.
  void FollowText(const SharedChange& change);

  // Changes made here since the last Await.
  size_t unawaited_count() const { return shared_.size(); }
  // The reply waits for each of them, until EndTexts.
  void Await(GroupWait wait) {
    for (const UnitNumber number : shared_) text_waits_.emplace_back(number, wait);
    shared_.clear();
  }
  void EndTexts(UnitNumber number, bool is_kept);
  // Some change made here is not committed yet.
  bool has_pending() const { return !shared_.empty() || !text_waits_.empty(); }

 private:
  ShardState* state_;
  std::vector<UnitNumber> shared_;
  std::vector<std::pair<UnitNumber, GroupWait>> text_waits_;
  bool follows_text_ = false;
};

}  // namespace torc::cluster

#pragma once

// ShardMetadata: users and libraries of functions, which all nodes of a cluster have in common. A
// command changes them here first, and its reply waits until the topology has the change.
//
// The topology also keeps settings that clients of standalone-port have changed. Running nodes get those
// from the command itself, so only a node that starts takes them from there.

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/shard/shard_state.h"

namespace torc::cluster {

class ShardMetadata {
 public:
  explicit ShardMetadata(ShardState* state) : state_(state) {}

  // These implement the calls of ClusterInterface with the same names.
  std::string_view RefusalOfText(std::string_view name, size_t bytes) const;
  void Share(ClusterText kind, std::string_view name, std::optional<std::string> text);
  bool HasJustFollowed(ClusterText kind, std::string_view name) const;
  enum class When : uint8_t { kAtStart, kRunning };
  // Applies a change that a client of another node has made.
  void FollowText(const SharedChange& change, When when);

  // Changes made here since the last Await.
  size_t unawaited_count() const { return shared_.size(); }
  // The reply waits for each of them, until EndTexts.
  void Await(GroupWait wait);
  void EndTexts(UnitNumber number, bool is_kept);
  // Some change made here is not committed yet.
  bool has_pending() const { return !pending_.empty(); }

 private:
  struct Pending {
    size_t size_bytes = 0;
    std::optional<GroupWait> wait{};
  };

  ShardState* state_;
  std::vector<UnitNumber> shared_;
  std::map<UnitNumber, Pending> pending_;
  MonoUs tidy_at_{INT64_MIN};  // of ShardState::followed_texts
  bool follows_text_ = false;
};

}  // namespace torc::cluster

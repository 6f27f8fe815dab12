#pragma once

// ShardMetadata: users, function libraries, indexes and the rules of pools, which all nodes of a cluster share. A command
// takes the cluster's lock (metadata_hold.h) and changes them on this node, and its reply waits until
// the topology has committed the change.
//
// The topology also stores settings changed by clients of standalone-port. Running nodes get those
// from the command itself, so a node reads them from the topology only at startup.

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/shard/peers.h"

namespace torc::cluster {

class ShardMetadata {
 public:
  explicit ShardMetadata(ShardState* state) : state_(state) {}
  Peers<ShardMetadata>& peers() { return peers_; }

  // These implement the calls of ClusterInterface with the same names.
  std::string_view RefusalOfText(std::string_view name, size_t bytes) const;
  void Share(ClusterText kind, std::string_view name, std::optional<std::string> text);
  bool HasJustFollowed(ClusterText kind, std::string_view name) const;
  enum class When : uint8_t { kAtStart, kRunning };
  // Applies a change that a client of another node has made.
  void FollowText(const SharedChange& change, When when);
  // On the first shard, between turns: gives the cluster the `pool` lines of this node's config file that
  // it has not seen. It takes the lock for that, so that it knows the cluster's current rules.
  void SharePoolLines(MonoUs now);
  // Passes MetadataLock to the shard that has asked for it. Call it after the changes before it.
  void GrantLock(size_t shard, uint64_t ticket);

  // Changes made here since the last Await.
  size_t unawaited_count() const { return shared_.size(); }
  // Makes the reply wait for each of those changes, until EndTexts is called for it.
  void Await(GroupWait wait);
  void EndTexts(UnitNumber number, bool is_kept);
  // Whether some change made here is not committed yet.
  bool has_pending() const { return !pending_.empty(); }

 private:
  struct Pending {
    size_t size_bytes = 0;
    std::optional<GroupWait> wait{};
  };

  void FollowPools(std::string_view text);
  // The rest of SharePoolLines, with all shards borrowed.
  void ShareHeldPoolLines();

  ShardState* state_;
  Peers<ShardMetadata> peers_{state_, this};
  std::vector<UnitNumber> shared_;
  std::map<UnitNumber, Pending> pending_;
  MonoUs tidy_at_{INT64_MIN};  // when to prune followed_texts_ next
  bool follows_text_ = false;
  // Only the first shard uses the following.
  std::map<std::string, MonoUs, std::less<>> followed_texts_;  // that other nodes changed recently
  std::string cluster_pools_;                                  // as last heard
  bool has_shared_pool_lines_ = false;
  bool is_sharing_pool_lines_ = false;           // it waits for the other shards
  std::optional<UnitNumber> pool_lines_change_;  // while it is being committed
};

}  // namespace torc::cluster

#pragma once

// ShardCluster: the cluster as a shard's handlers see it.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "command/cluster/cluster_interface.h"
#include "node/groups/shard_calls.h"
#include "node/shard/shard_metadata.h"

namespace torc::cluster {

class ShardCluster final : public ClusterInterface {
 public:
  // All must outlive it.
  ShardCluster(ShardState* state, ShardMetadata* metadata, ShardCalls* calls)
      : state_(state), metadata_(metadata), calls_(calls) {}
  Peers<ShardCluster>& peers() { return peers_; }

  void NoteSettings() override;
  int ListAvailable(DbIndex db, int slot, size_t count_goal,
                    std::vector<std::string>* keys) override;
  void VisitAllAvailable(const std::function<void(const Keyspace&)>& visit) const override {
    state_->available.VisitAll(visit);
  }
  void VisitAvailable(DbIndex db, std::optional<PartitionId> partition,
                      const TableVisitor& visit) const override {
    state_->available.Visit(db, partition, visit);
  }
  ChangesRead ReadChanges(std::string* place, bool with_available,
                          const ChangeVisitor& visit) const override {
    return state_->shared().changes.Read(place, visit, with_available);
  }
  Scanned ScanOf(PartitionId partition, int64_t began_s) const override;
  bool IsAvailable(DbIndex db, std::string_view key) const override {
    return !state_->available.IsPlainlyStrong(db, key);
  }
  void Publish(ChannelKind kind, std::string_view channel, std::string_view message) override;
  const ClusterMap& cluster_map() const override { return state_->map(); }
  std::string_view RefusalOfText(std::string_view name, size_t bytes) const override {
    return metadata_->RefusalOfText(name, bytes);
  }
  void Share(ClusterText kind, std::string_view name, std::optional<std::string> text) override {
    metadata_->Share(kind, name, std::move(text));
  }
  bool HasJustFollowed(ClusterText kind, std::string_view name) const override {
    return metadata_->HasJustFollowed(kind, name);
  }
  ClusterSession& SessionOf(Session& session) override;
  void Abandon(Session& session) override;
  void Unblock(const Session& session, std::string_view error) override;
  void Announce(std::string_view channel, std::string_view message) override {
    calls_->events().Add(channel, message);
  }
  void Redirect(ClientId target, std::string_view keys) override {
    calls_->listeners().Redirect(target, keys);
  }
  void Ask(AdminRequest admin_request) override;
  std::vector<ClusterLinkView> links() const override { return state_->shared().links.Get(); }
  std::optional<uint64_t> ServingTerm(PartitionId partition) const override {
    const LocalGroup& group = state_->GroupOf(partition);
    return group.leading ? std::optional<uint64_t>(group.term.value()) : std::nullopt;
  }
  ClusterFigures figures() const override;
  std::string LinkChallenge(const Session& session) const override {
    return state_->parts.link_proof->Challenge(session.id);
  }
  bool AdmitLink(const Session& session, std::string_view answer, bool is_local) const override {
    return state_->parts.link_proof->Admits(session.id, answer, is_local);
  }

 private:
  ShardState* state_;
  ShardMetadata* metadata_;
  ShardCalls* calls_;
  Peers<ShardCluster> peers_{state_, this};
};

}  // namespace torc::cluster

#include "server/cluster_member.h"

#include <utility>

#include "node/shared/boot_clock.h"

namespace torc {

ClusterMember::ClusterMember(Parts parts)
    : parts_(std::move(parts)),
      shared_state_(static_cast<size_t>(parts_.options->partitions)),
      link_proof_(parts_.options->secret, parts_.options->name, parts_.entropy),
      available_(parts_.options->name, *parts_.shards[0].groups.shard->services().process,
                 cluster::RunAvailableForm),
      ports_(parts_.shards.size()),
      consensus_(PartsOfConsensus(), parts_.fail) {
  std::vector<cluster::ShardGroups*> all;
  for (size_t i = 0; i < ports_.size(); ++i) {
    cluster::ShardGroups::Parts groups = parts_.shards[i].groups;
    groups.port = ports_[i].get();
    groups.shared_state = &shared_state_;
    groups.link_proof = &link_proof_;
    groups.available = &available_;
    groups.now = cluster::BootNow;
    groups_.push_back(std::make_unique<cluster::ShardGroups>(std::move(groups)));
    all.push_back(groups_.back().get());
  }
  for (const auto& groups : groups_) groups->Join(all);
}

cluster::ConsensusParts ClusterMember::PartsOfConsensus() {
  cluster::ConsensusParts parts;
  parts.options = parts_.options;
  parts.bind = parts_.bind;
  parts.client_port = parts_.port;
  parts.client_tls_port = parts_.tls_port;
  parts.tls = parts_.tls;
  parts.directory = parts_.directory;
  parts.disk = parts_.disk;
  parts.plain_disk = parts_.plain_disk;
  parts.entropy = parts_.entropy;
  parts.clock = parts_.clock;
  for (size_t i = 0; i < ports_.size(); ++i) {
    ports_[i] = std::make_unique<cluster::ShardPort>();
    ports_[i]->loop = parts_.shards[i].loop;
    ports_[i]->wake = [loop = parts_.shards[i].loop] { loop->Wake(); };
    parts.shards.push_back(ports_[i].get());
  }
  parts.shared_state = &shared_state_;
  parts.link_proof = &link_proof_;
  parts.available = &available_;
  parts.users = parts_.users;
  return parts;
}

Status ClusterMember::ApplySecrets() {
  return link_proof_.SetSecrets({parts_.options->secret, parts_.options->accepted_secret});
}

Status ClusterMember::Start() {
  TORC_RETURN_IF_ERROR(ApplySecrets());
  TORC_RETURN_IF_ERROR(consensus_.Recover(
      std::bind_front(&cluster::ShardGroups::LoadBase, &*groups_[0]),
      [this](cluster::ToShard message) { groups_[0]->Recover(std::move(message)); }));
  groups_[0]->EndRecovery();
  TORC_RETURN_IF_ERROR(consensus_.Start(
      [this](const cluster::SharedChange& text) { groups_[0]->FollowText(text); }));
  groups_[0]->AwaitClusterMap();
  return Status::Ok();
}

void ClusterMember::Leave() {
  if (std::exchange(leaving_, true)) return parts_.shards[0].loop->RequestStop();
  consensus_.Leave([loop = parts_.shards[0].loop] { loop->RequestStop(); });
}

}  // namespace torc

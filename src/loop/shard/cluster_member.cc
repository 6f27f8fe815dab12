#include "loop/shard/cluster_member.h"

#include <utility>

#include "command/acl/access.h"

namespace torc {

ClusterMember::ClusterMember(Parts parts)
    : parts_(std::move(parts)),
      shared_state_(static_cast<size_t>(options().partitions)),
      link_proof_(options().secret, options().name, parts_.consensus.entropy),
      last_standalone_client_(FirstStandaloneClient(parts_.consensus.entropy->Seed())),
      available_(options().name, *parts_.loops[0]->shard().services().process,
                 cluster::RunAvailableForm),
      ports_(parts_.loops.size()) {
  cluster::ConsensusParts consensus = parts_.consensus;
  consensus.shared_state = &shared_state_;
  consensus.link_proof = &link_proof_;
  consensus.available = &available_;
  std::vector<cluster::ShardGroups*> all;
  for (size_t i = 0; i < ports_.size(); ++i) {
    ports_[i].loop = &parts_.loops[i]->loop();
    ports_[i].wake = [loop = ports_[i].loop] { loop->Wake(); };
    consensus.shards.push_back(&ports_[i]);
    groups_.push_back(std::make_unique<cluster::ShardGroups>(PartsOfGroups(i)));
    all.push_back(groups_.back().get());
  }
  for (cluster::ShardGroups* groups : all) groups->Join(all);
  consensus_ = std::make_unique<cluster::Consensus>(std::move(consensus));
}

cluster::ShardGroups::Parts ClusterMember::PartsOfGroups(size_t shard) {
  ShardLoop* const loop = parts_.loops[shard];
  const ProcessServices& process = *loop->shard().services().process;
  cluster::ShardGroups::Parts groups{.shard = &loop->shard(),
                                     .options = parts_.engine_options,
                                     .commands = process.commands,
                                     .types = process.types,
                                     .config = process.config,
                                     .live = &options().live,
                                     .write_copies = &options().write_copies,
                                     .counts_slots = &options().counts_slots,
                                     .forwards = options().forwards,
                                     .crosses_slots = options().crosses_slots,
                                     .standalone_port = options().standalone_port,
                                     .clock = parts_.consensus.clock,
                                     .port = &ports_[shard],
                                     .shared_state = &shared_state_,
                                     .link_proof = &link_proof_,
                                     .available = &available_,
                                     .now = parts_.now,
                                     .snapshots = parts_.snapshots,
                                     .disk = parts_.consensus.disk,
                                     .queue = parts_.disk_queue,
                                     .open_archive = parts_.open_archive};
  if (parts_.cpu_us != nullptr)
    groups.cpu_us = [this, loop] { return parts_.cpu_us(loop->shard()); };
  groups.run_alone = [loop, is_only = ports_.size() == 1](std::function<void()> work) {
    is_only ? work() : loop->RunAlone(std::move(work));
  };
  return groups;
}

std::optional<NodeAccess> ClusterMember::AccessToNodes() {
  const bool is_needed = options().forwards || options().crosses_slots ||
                         options().has_standalone_port() || parts_.has_memcached_port;
  if (!is_needed) return std::nullopt;
  return NodeAccess{.proof = &link_proof_,
                    .tls = parts_.peer_tls,
                    .for_all_clients = options().forwards,
                    .encrypts = parts_.consensus.tls != nullptr,
                    .commands_forwarded = &shared_state_.commands_forwarded,
                    .entropy = parts_.consensus.entropy};
}

Status ClusterMember::ApplySecrets() {
  return link_proof_.SetSecrets({options().secret, options().accepted_secret});
}

Status ClusterMember::Start() {
  cluster::ShardInbox& first = groups_[0]->inbox();
  TORC_RETURN_IF_ERROR(ApplySecrets());
  link_proof_.passes().SetUsers(parts_.loops[0]->shard().services().process->access->users);
  TORC_RETURN_IF_ERROR(consensus_->Recover(
      std::bind_front(&cluster::ShardInbox::LoadBase, &first),
      [&first](cluster::ToShard message) { first.Recover(std::move(message)); }));
  first.EndRecovery();
  TORC_RETURN_IF_ERROR(consensus_->Start([this](const cluster::SharedChange& text) {
    groups_[0]->metadata().FollowText(text, cluster::ShardMetadata::When::kAtStart);
  }));
  first.AwaitClusterMap();
  for (size_t i = 0; i < groups_.size(); ++i)
    parts_.loops[i]->JoinCluster(groups_[i].get(), AccessToNodes());
  return Status::Ok();
}

}  // namespace torc

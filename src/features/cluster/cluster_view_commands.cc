// What CLUSTER tells of a cluster. Each node leads some slots and has copies of others; Redis's
// words know nodes only as masters or as replicas of one, so all nodes are shown as masters of what
// they lead. Clients give each address one role, so SLOTS and SHARDS show a node as a replica only
// at a second port, cluster-replica-port.

#include "features/cluster/cluster_view_commands.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "base/key_slot.h"
#include "command/help.h"
#include "features/cluster/cluster_capacity.h"
#include "features/cluster/cluster_health_commands.h"
#include "features/cluster/cluster_slot_commands.h"

namespace torc {
namespace {

std::string CountsText(const ClusterMoveView::Counts& counts) {
  std::string text;
  for (const auto& [name, count] : counts) {
    text += (text.empty() ? "" : ",") + name + "=" + std::to_string(count);
  }
  return text;
}

std::string SlotsText(const std::vector<ClusterSlotRun>& runs, size_t node) {
  std::string text;
  for (size_t i = 0; i < runs.size(); ++i) {
    if (runs[i].primary != node) continue;
    // Runs with other replicas but the same master are one to whoever reads this.
    const int first = runs[i].first;
    while (i + 1 < runs.size() && runs[i + 1].primary == node &&
           runs[i + 1].first == runs[i].last + 1) {
      ++i;
    }
    text += first == runs[i].last ? Format(" %d", first) : Format(" %d-%d", first, runs[i].last);
  }
  return text;
}

// What this node was given for a cluster that is not founded yet.
std::string ClaimsText(const ClusterMap& cluster_map) {
  std::string text;
  for (const auto& [first, last] : cluster_map.claims) {
    text += first == last ? Format(" %d", first) : Format(" %d-%d", first, last);
  }
  return text;
}

std::string NodeLine(const ClusterMap& cluster_map, const std::vector<ClusterSlotRun>& runs,
                     size_t at, int64_t now_ms, const Session& client) {
  const ClusterNodeView& node = cluster_map.nodes[at];
  std::string flags = node.myself ? "myself,master" : "master";
  if (node.failed) flags += ",fail";
  if (node.suspect) flags += ",fail?";
  const std::string slots = SlotsText(runs, at) + (node.myself ? ClaimsText(cluster_map) : "");
  const std::string hostname = node.hostname.empty() ? "" : "," + node.hostname;
  return Format("%s %s:%d@%d%s %s - 0 %lld %llu %s%s\n", node.name.c_str(),
                IpFor(node, client).c_str(), static_cast<int>(PortFor(node, client.encrypted)),
                static_cast<int>(node.bus_port), hostname.c_str(), flags.c_str(),
                node.myself ? 0LL : static_cast<long long>(now_ms),
                static_cast<unsigned long long>(cluster_map.epoch),
                node.failed ? "disconnected" : "connected", slots.c_str());
}

void Nodes(CommandContext& context, ArgCursor args) {
  if (!args.Done(context.reply)) return;
  const ClusterMap& cluster_map = ClusterMapOf(context);
  const auto runs = SlotRunsOf(cluster_map);
  std::string text;
  for (size_t i = 0; i < cluster_map.nodes.size(); ++i) {
    text += NodeLine(cluster_map, runs, i, context.now.value(), context.session);
  }
  context.reply.Verbatim("txt", text);
}

void WriteSlotNode(ReplyWriter& reply, const ClusterNodeView& node, const Session& client,
                   EndpointType type) {
  reply.Array(4);
  type == EndpointType::kUnknown ? reply.Null() : reply.Bulk(EndpointFor(node, client, type));
  reply.Integer(PortFor(node, client.encrypted));
  reply.Bulk(node.name);
  const bool adds_ip = type != EndpointType::kIp;
  const bool adds_hostname = type != EndpointType::kHostname && !node.hostname.empty();
  reply.Map((adds_ip ? 1 : 0) + (adds_hostname ? 1 : 0) + (node.zone.empty() ? 0 : 1));
  if (adds_ip) {
    reply.Bulk("ip");
    reply.Bulk(IpFor(node, client));
  }
  if (adds_hostname) {
    reply.Bulk("hostname");
    reply.Bulk(node.hostname);
  }
  if (node.zone.empty()) return;
  reply.Bulk("availability-zone");
  reply.Bulk(node.zone);
}

// The node as clients reach it at its replica ports, under a name of its own.
ClusterNodeView AsReplica(ClusterNodeView node) {
  std::ranges::reverse(node.name);
  node.port = node.replica_port;
  node.tls_port = node.replica_tls_port;
  node.client_port = node.client_tls_port = 0;
  return node;
}

// With only those replicas that this client can read from.
std::vector<ClusterSlotRun> RunsFor(const ClusterMap& cluster_map, const Session& client) {
  std::vector<ClusterSlotRun> runs;
  for (ClusterSlotRun& run : SlotRunsOf(cluster_map)) {
    std::erase_if(run.replicas, [&](uint16_t place) {
      const ClusterNodeView& node = cluster_map.nodes[place];
      return node.failed || (client.encrypted ? node.replica_tls_port : node.replica_port) == 0;
    });
    const bool goes_on = !runs.empty() && runs.back().primary == run.primary &&
                         runs.back().last + 1 == run.first && runs.back().replicas == run.replicas;
    if (goes_on) {
      runs.back().last = run.last;
    } else {
      runs.push_back(std::move(run));
    }
  }
  return runs;
}

void Slots(CommandContext& context, ArgCursor args) {
  if (!args.Done(context.reply)) return;
  const ClusterMap& cluster_map = ClusterMapOf(context);
  const std::vector<ClusterSlotRun> runs = RunsFor(cluster_map, context.session);
  context.reply.Array(runs.size());
  for (const ClusterSlotRun& run : runs) {
    context.reply.Array(3 + run.replicas.size());
    context.reply.Integer(run.first);
    context.reply.Integer(run.last);
    WriteSlotNode(context.reply, cluster_map.nodes[run.primary], context.session,
                  cluster_map.endpoint_type);
    for (const uint16_t replica : run.replicas) {
      WriteSlotNode(context.reply, AsReplica(cluster_map.nodes[replica]), context.session,
                    cluster_map.endpoint_type);
    }
  }
}

void WriteShardNode(ReplyWriter& reply, const ClusterMap& cluster_map, const ClusterNodeView& node,
                    std::string_view role, const Session& client) {
  const uint16_t port = ClientPort(node, false);
  const uint16_t tls_port = ClientPort(node, true);
  reply.Map(6 + (port != 0 ? 1 : 0) + (tls_port != 0 ? 1 : 0) + (node.hostname.empty() ? 0 : 1) +
            (node.zone.empty() ? 0 : 1));
  reply.Bulk("id");
  reply.Bulk(node.name);
  if (port != 0) {
    reply.Bulk("port");
    reply.Integer(port);
  }
  if (tls_port != 0) {
    reply.Bulk("tls-port");
    reply.Integer(tls_port);
  }
  reply.Bulk("ip");
  reply.Bulk(IpFor(node, client));
  reply.Bulk("endpoint");
  reply.Bulk(EndpointFor(node, client, cluster_map.endpoint_type));
  if (!node.hostname.empty()) {
    reply.Bulk("hostname");
    reply.Bulk(node.hostname);
  }
  reply.Bulk("role");
  reply.Bulk(role);
  reply.Bulk("replication-offset");
  reply.Integer(static_cast<int64_t>(cluster_map.epoch));
  reply.Bulk("health");
  reply.Bulk(node.failed ? "fail" : "online");
  if (node.zone.empty()) return;
  reply.Bulk("availability-zone");
  reply.Bulk(node.zone);
}

// The replicas of a shard have a copy of all its slots.
std::vector<uint16_t> ReplicasOfShard(const std::vector<ClusterSlotRun>& runs, size_t primary) {
  std::optional<std::vector<uint16_t>> common;
  for (const ClusterSlotRun& run : runs) {
    if (run.primary != primary) continue;
    if (!common.has_value()) common = run.replicas;
    std::erase_if(*common,
                  [&](uint16_t place) { return std::ranges::count(run.replicas, place) == 0; });
  }
  return common.value_or(std::vector<uint16_t>());
}

void Shards(CommandContext& context, ArgCursor args) {
  if (!args.Done(context.reply)) return;
  const ClusterMap& cluster_map = ClusterMapOf(context);
  const auto runs = SlotRunsOf(cluster_map);
  const auto readable = RunsFor(cluster_map, context.session);
  ReplyWriter& reply = context.reply;
  reply.Array(cluster_map.nodes.size());
  for (size_t i = 0; i < cluster_map.nodes.size(); ++i) {
    reply.Map(2);
    reply.Bulk("slots");
    const size_t mark = reply.ArrayLater();
    size_t count = 0;
    for (const ClusterSlotRun& run : runs) {
      if (run.primary != i) continue;
      reply.Integer(run.first);
      reply.Integer(run.last);
      count += 2;
    }
    reply.CloseArray(mark, count);
    reply.Bulk("nodes");
    const std::vector<uint16_t> replicas = ReplicasOfShard(readable, i);
    reply.Array(1 + replicas.size());
    WriteShardNode(reply, cluster_map, cluster_map.nodes[i], "master", context.session);
    for (const uint16_t replica : replicas) {
      WriteShardNode(reply, cluster_map, AsReplica(cluster_map.nodes[replica]), "replica",
                     context.session);
    }
  }
}

std::string SitesInfo(const ClusterMap& cluster_map) {
  std::string text = "cluster_node_role:";
  ClusterMoveView::Counts far;
  for (const ClusterNodeView& node : cluster_map.nodes) {
    if (node.myself) text += node.role;
    if (node.distance_us > 0 && !node.failed)
      far[node.name] = static_cast<uint64_t>(node.distance_us / 1000);
  }
  return text + "\r\ncluster_round_trip_ms:" + std::to_string(cluster_map.distance_us / 1000) +
         "\r\ncluster_far_nodes:" + CountsText(far) + "\r\n";
}

void Info(CommandContext& context, ArgCursor args) {
  if (!args.Done(context.reply)) return;
  const ClusterMap& cluster_map = ClusterMapOf(context);
  const ClusterFigures figures = context.services.cluster->figures();
  // The cluster map by which this shard routes may be a moment older.
  const size_t lost = std::max(figures.health->slots_down, cluster_map.SlotsWithoutPrimary());
  const std::vector<bool> leads = cluster_map.Leaders();
  std::string text;
  const auto line = [&text](const char* name, uint64_t value) {
    text += Format("%s:%llu\r\n", name, static_cast<unsigned long long>(value));
  };
  text += lost == 0 ? "cluster_state:ok\r\n" : "cluster_state:fail\r\n";
  line("cluster_slots_assigned", cluster_map.primaries.empty() ? 0 : kSlotCount);
  line("cluster_slots_ok", kSlotCount - lost);
  line("cluster_slots_pfail", 0);
  line("cluster_slots_fail", cluster_map.primaries.empty() ? 0 : lost);
  line("cluster_known_nodes", cluster_map.nodes.size());
  line("cluster_size", static_cast<uint64_t>(std::count(leads.begin(), leads.end(), true)));
  line("cluster_current_epoch", cluster_map.epoch);
  line("cluster_my_epoch", cluster_map.epoch);
  line("cluster_stats_messages_sent", figures.messages_sent);
  line("cluster_stats_messages_received", figures.messages_received);
  line("total_cluster_links_buffer_limit_exceeded", figures.link_overflows);
  line("cluster_commands_forwarded", figures.commands_forwarded);
  line("cluster_copies", static_cast<uint64_t>(cluster_map.copies));
  const size_t limit = context.services.eviction->budget().limit_bytes();
  line("cluster_data_max_bytes", ClusterCapacity(cluster_map, limit));
  line("cluster_version", static_cast<uint64_t>(cluster_map.version));
  text += HealthInfo(*figures.health);
  line("cluster_partitions_moving", figures.partitions_moving);
  line("cluster_partitions_lacking_copies", figures.partitions_lacking_copies);
  for (const std::string_view status : {"joining", "draining"}) {
    const auto has = [&](const ClusterNodeView& node) { return node.status == status; };
    line(status == "joining" ? "cluster_nodes_joining" : "cluster_nodes_draining",
         static_cast<uint64_t>(
             std::count_if(cluster_map.nodes.begin(), cluster_map.nodes.end(), has)));
  }
  line("cluster_move_percent", figures.move.percent);
  line("cluster_move_bytes_per_second", figures.move.bytes_per_s);
  line("cluster_move_bytes_per_second_max", figures.move.bytes_per_s_max);
  text += "cluster_move_seconds_left:" + std::to_string(figures.move.seconds_left) + "\r\n";
  text += "cluster_move_targets:" + CountsText(figures.move.targets) + "\r\n";
  text += "cluster_move_sources:" + CountsText(figures.move.sources) + "\r\n";
  line("cluster_stats_bytes_moved", figures.move.bytes_sent);
  line("cluster_copy_leases", figures.copy_leases);
  line("cluster_stats_copy_lease_reads", figures.copy_lease_reads);
  line("cluster_stats_copy_lease_suspensions", figures.copy_lease_suspensions);
  line("cluster_stats_transactions", figures.transactions);
  line("cluster_stats_transactions_batched", figures.transactions_batched);
  line("cluster_stats_transaction_conflicts", figures.transaction_conflicts);
  line("cluster_stats_transaction_retries", figures.transaction_retries);
  line("cluster_stats_lock_wait_us", figures.lock_wait_us);
  line("cluster_stats_elections_won", figures.elections_won);
  line("cluster_stats_writes_given_up", figures.writes_given_up);
  line("cluster_stats_partitions_recovered", figures.health->recovered_from_copy);
  line("cluster_stats_partitions_emptied", figures.health->recovered_empty);
  line("cluster_stats_keys_compared", figures.keys_compared);
  line("cluster_stats_copies_damaged", figures.copies_damaged);
  line("cluster_log_memory_bytes", figures.log_memory_bytes);
  line("cluster_changes_memory_bytes", figures.changes_memory_bytes);
  line("cluster_stats_bus_bytes_sent", figures.bytes_sent);
  line("cluster_stats_bus_bytes_saved", figures.bytes_saved);
  text += SitesInfo(cluster_map);
  context.reply.Verbatim("txt", text);
}

void MyId(CommandContext& context, ArgCursor args) {
  if (!args.Done(context.reply)) return;
  for (const ClusterNodeView& node : ClusterMapOf(context).nodes) {
    if (node.myself) return context.reply.Bulk(node.name);
  }
  context.reply.Error("ERR This node has no name yet: it is starting");
}

void KeySlotOf(CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Next();
  if (args.Done(context.reply)) context.reply.Integer(KeySlot(key).value());
}

void Replicas(CommandContext& context, ArgCursor args) {
  const std::string_view name = args.Next();
  if (args.Done(context.reply) && FindNode(context, name) != nullptr) context.reply.Array(0);
}

void CountFailureReports(CommandContext& context, ArgCursor args) {
  const std::string_view name = args.Next();
  if (!args.Done(context.reply)) return;
  const ClusterNodeView* const node = FindNode(context, name);
  if (node != nullptr) context.reply.Integer(node->failed || node->suspect ? 1 : 0);
}

// What a node has of the cluster is on its disk whenever it matters.
void SaveConfig(CommandContext& context, ArgCursor args) {
  if (args.Done(context.reply)) context.reply.Ok();
}

void Failover(CommandContext& context, ArgCursor args) {
  (void)args.Rest();
  context.reply.Error("ERR You should send CLUSTER FAILOVER to a replica");
}

constexpr std::array<std::pair<std::string_view, ClusterHandler>, 16> kHandlers = {{
    {"count-failure-reports", CountFailureReports},
    {"countkeysinslot", CountKeysInSlot},
    {"failover", Failover},
    {"getkeysinslot", GetKeysInSlot},
    {"help", HelpHandler},
    {"info", Info},
    {"keyslot", KeySlotOf},
    {"myid", MyId},
    {"myshardid", MyId},
    {"nodes", Nodes},
    {"replicas", Replicas},
    {"saveconfig", SaveConfig},
    {"shards", Shards},
    {"slaves", Replicas},
    {"slot-stats", SlotStats},
    {"slots", Slots},
}};

}  // namespace

const ClusterNodeView* FindNode(CommandContext& context, std::string_view name) {
  for (const ClusterNodeView& node : ClusterMapOf(context).nodes) {
    if (node.name == name) return &node;
  }
  context.reply.Error("ERR Unknown node " + std::string(name));
  return nullptr;
}

ClusterHandler FindClusterHandler(std::string_view subcommand) {
  for (const auto& [name, handler] : kHandlers) {
    if (name == subcommand) return handler;
  }
  return nullptr;
}

}  // namespace torc

#include "features/cluster/cluster_health_commands.h"

#include <array>
#include <string_view>
#include <utility>

#include "command/cluster/cluster_interface.h"

namespace torc {
namespace {

using TextField = std::pair<std::string_view, std::string_view>;

void WriteTextFields(ReplyWriter& reply, const std::array<TextField, 3>& fields) {
  reply.Map(fields.size());
  for (const auto& [name, text] : fields) {
    reply.Bulk(name);
    reply.Bulk(text);
  }
}

void WriteObjection(ReplyWriter& reply, std::string_view name, const std::string& text) {
  reply.Bulk(name);
  text.empty() ? reply.Null() : reply.Bulk(text);
}

}  // namespace

void ShowHealth(CommandContext& context, ArgCursor args) {
  if (!args.Done(context.reply)) return;
  const auto health = context.services.cluster->figures().health;
  ReplyWriter& reply = context.reply;
  reply.Map(5);
  reply.Bulk("state");
  reply.Bulk(health->state);
  reply.Bulk("findings");
  reply.Array(health->findings.size());
  for (const ClusterHealth::Finding& one : health->findings) {
    WriteTextFields(reply, {{{"state", one.state}, {"cause", one.cause}, {"remedy", one.remedy}}});
  }
  reply.Bulk("nodes");
  reply.Array(health->nodes.size());
  for (const ClusterHealth::NodeLine& node : health->nodes) {
    WriteTextFields(reply, {{{"id", node.name}, {"address", node.address}, {"state", node.state}}});
  }
  WriteObjection(reply, "not-ready", health->unready);
  WriteObjection(reply, "do-not-stop", health->indispensable);
}

void RecoverPartitions(CommandContext& context, ArgCursor args) {
  const bool confirms = args.Take("CONFIRM");
  const std::string_view token = confirms ? args.Next() : std::string_view();
  if (!args.Done(context.reply)) return;
  const auto health = context.services.cluster->figures().health;
  if (!confirms) return context.reply.Verbatim("txt", health->recovery);
  if (token.empty() || token != health->recovery_token) {
    return context.reply.Error(
        "ERR That is not the token of the present plan: send CLUSTER RECOVER, and read what it "
        "would do now");
  }
  context.services.cluster->Ask(
      {.kind = AdminRequest::Kind::kRecover, .token = std::string(token)});
  context.reply.Ok();
}

std::string HealthInfo(const ClusterHealth& health) {
  std::string text = "cluster_health:" + std::string(health.state) + "\r\n";
  const auto line = [&text](const std::string& name, size_t value) {
    text += name + ":" + std::to_string(value) + "\r\n";
  };
  for (size_t i = 0; i < health.partition_counts.size(); ++i) {
    line("cluster_partitions_" + std::string(ClusterHealth::kPartitionStates[i]),
         health.partition_counts[i]);
  }
  for (size_t i = 0; i < health.node_counts.size(); ++i) {
    line("cluster_nodes_" + std::string(ClusterHealth::kNodeStates[i]), health.node_counts[i]);
  }
  line("cluster_disk_slow", health.is_disk_slow ? 1 : 0);
  line("cluster_disk_failing", health.is_disk_failing ? 1 : 0);
  line("cluster_ready", health.unready.empty() ? 1 : 0);
  line("cluster_may_stop", health.indispensable.empty() ? 1 : 0);
  const ClusterHealth::Load& load = health.load;
  line("cluster_cpu_percent", load.cpu_percent);
  line("cluster_busiest_percent", load.busiest_percent);
  line("cluster_largest_partition_percent", load.largest_partition_percent);
  text += "cluster_balance:" + std::string(load.balance) + "\r\n";
  line("cluster_stats_leads_balanced", load.leads_moved);
  line("cluster_stats_copies_balanced", load.copies_moved);
  line("cluster_stats_thread_moves", load.thread_moves);
  line("cluster_stats_hot_key_hits", load.hot_key_hits);
  line("cluster_stats_hot_key_recalls", load.hot_key_recalls);
  line("cluster_nodes_wanted", load.nodes_wanted);
  text += "cluster_nodes_wanted_for:" + std::string(load.wanted_for) + "\r\n";
  return text;
}

}  // namespace torc

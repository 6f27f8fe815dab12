#include "command/cluster/sentinel_view.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "base/text.h"
#include "command/session/session.h"

namespace torc {
namespace {

// Clients of Sentinel act on the addresses in these events.
constexpr std::string_view kSentinelChannels[] = {"+switch-master",
                                                  "+sdown",
                                                  "-sdown",
                                                  "+odown",
                                                  "-odown",
                                                  "+sentinel",
                                                  "+slave",
                                                  "+reboot",
                                                  "+slave-reconf-done",
                                                  "+replica-reconf-done"};

std::string AddressWords(const ClusterMap& cluster_map, const ClusterNodeView& node,
                         bool encrypted) {
  return std::string(MasterHost(cluster_map, node, Session())) + " " +
         std::to_string(StandalonePort(node, encrypted));
}

}  // namespace

uint16_t SentinelPortFor(const ClusterNodeView& node, const Session& client) {
  if (!client.on_sentinel_port) return StandalonePort(node, client.encrypted);
  return client.encrypted ? node.sentinel_tls_port : node.sentinel_port;
}

bool IsCommandOfSentinel(const Command& command) {
  constexpr std::string_view kNames[] = {"auth",         "client",    "command",    "echo",
                                         "hello",        "info",      "ping",       "psubscribe",
                                         "punsubscribe", "quit",      "reset",      "role",
                                         "sentinel",     "subscribe", "unsubscribe"};
  // Tracking would tell of keys.
  return std::ranges::count(kNames, command.own_name()) > 0 &&
         command.full_name != "client|tracking";
}

std::string_view MasterHost(const ClusterMap& cluster_map, const ClusterNodeView& node,
                            const Session& client) {
  const bool by_name = cluster_map.endpoint_type == EndpointType::kHostname;
  return EndpointFor(node, client, by_name ? EndpointType::kHostname : EndpointType::kIp);
}

// A node that leads nothing is still joining, or about to leave.
const ClusterNodeView* MasterNamed(const ClusterMap& cluster_map, std::string_view name,
                                   bool encrypted) {
  const std::vector<bool> leads = cluster_map.Leaders();
  const ClusterNodeView* best = nullptr;
  std::pair<bool, uint64_t> best_rank;
  for (size_t i = 0; i < cluster_map.nodes.size(); ++i) {
    const ClusterNodeView& node = cluster_map.nodes[i];
    if (node.failed || !node.member || StandalonePort(node, encrypted) == 0) continue;
    const std::pair<bool, uint64_t> rank(leads[i], HashBytes(name, node.id));
    if (best != nullptr && rank <= best_rank) continue;
    best = &node;
    best_rank = rank;
  }
  return best;
}

bool IsCutOff(const ClusterMap& cluster_map) {
  int64_t lead = 0;
  for (const ClusterNodeView& node : cluster_map.nodes) {
    if (node.member && node.status != "dead") lead += node.failed || node.suspect ? -1 : 1;
  }
  return lead <= 0 || cluster_map.primaries.empty();
}

void AnnounceSwitches(const ClusterMap& before, const ClusterMap& after, PubsubRegistry* pubsub) {
  static constexpr std::span<const std::string_view> kReserved(kSentinelChannels);
  pubsub->Reserve(after.master_names.empty() ? nullptr : &kReserved);
  if (after.master_names.empty() || IsCutOff(after)) return;
  for (const std::string& name : after.master_names) {
    for (const bool encrypted : {false, true}) {
      const ClusterNodeView* const former = MasterNamed(before, name, encrypted);
      const ClusterNodeView* const master = MasterNamed(after, name, encrypted);
      if (former == nullptr || master == nullptr) continue;
      const std::string from = AddressWords(before, *former, encrypted);
      const std::string to = AddressWords(after, *master, encrypted);
      // What has changed while this node was cut off was not announced.
      if (from == to && !IsCutOff(before)) continue;
      const auto publish = [&](std::string_view channel, const std::string& text) {
        pubsub->Publish(ChannelKind::kChannel, channel, text,
                        encrypted ? Audience::kSentinelTls : Audience::kSentinelPlain);
      };
      // node-redis asks for the master again only after these, so they come with a planned change too.
      const std::string instance = Format("master %s %s", name.c_str(), from.c_str());
      const size_t quorum = after.nodes.size() / 2 + 1;
      publish(from == to ? "-sdown" : "+sdown", instance);
      from == to ? publish("-odown", instance)
                 : publish("+odown", instance + Format(" #quorum %zu/%zu", quorum, quorum));
      publish("+switch-master", Format("%s %s %s", name.c_str(), from.c_str(), to.c_str()));
    }
  }
}

}  // namespace torc

#include "features/cluster/sentinel_command.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/text.h"
#include "command/cluster/sentinel_view.h"
#include "command/context.h"
#include "resp/errors.h"

namespace torc {
namespace {

using SentinelFields = std::vector<std::pair<std::string_view, std::string>>;

constexpr std::string_view kNoSuchMaster = "ERR No such master with that name";

void WriteSentinelFields(ReplyWriter& reply, const SentinelFields& fields) {
  reply.Map(fields.size());
  for (const auto& [name, value] : fields) {
    reply.Bulk(name);
    reply.Bulk(value);
  }
}

// One SENTINEL call.
class SentinelCall {
 public:
  explicit SentinelCall(CommandContext* context)
      : cluster_(*context->services.cluster),
        map_(context->services.cluster->cluster_map()),
        client_(context->session),
        reply_(context->reply) {}

  bool Knows(std::string_view name) const {
    return std::ranges::find(map_.master_names, name) != map_.master_names.end();
  }

  // Without an address a client asks the next Sentinel.
  void Address(std::string_view name) {
    const ClusterNodeView* const master = MasterNamed(map_, name, client_.encrypted);
    if (!Knows(name) || master == nullptr || IsCutOff(map_)) return reply_.NullArray();
    reply_.Array(2);
    reply_.Bulk(MasterHost(map_, *master, client_));
    reply_.Bulk(std::to_string(StandalonePort(*master, client_.encrypted)));
  }

  void Master(std::string_view name) {
    const ClusterNodeView* const master = MasterNamed(map_, name, client_.encrypted);
    const bool is_down = master == nullptr || IsCutOff(map_);
    const ClusterNodeView node = master == nullptr ? ClusterNodeView() : *master;
    SentinelFields fields = FieldsOf(node, StandalonePort(node, client_.encrypted), name,
                                     is_down          ? "s_down,master,disconnected"
                                     : IsLinked(node) ? "master"
                                                      : "master,disconnected");
    fields.insert(fields.end(), {{"role-reported", "master"},
                                 {"config-epoch", std::to_string(map_.epoch)},
                                 {"num-slaves", "0"},
                                 {"num-other-sentinels", std::to_string(Others().size())},
                                 {"quorum", std::to_string(map_.nodes.size() / 2 + 1)}});
    WriteSentinelFields(reply_, fields);
  }

  void Masters() {
    reply_.Array(map_.master_names.size());
    for (const std::string& name : map_.master_names) Master(name);
  }

  void Sentinels() {
    const std::vector<const ClusterNodeView*> others = Others();
    reply_.Array(others.size());
    for (const ClusterNodeView* node : others) {
      const std::string_view flags = node->failed ? "s_down,sentinel,disconnected" : "sentinel";
      WriteSentinelFields(reply_,
                          FieldsOf(*node, SentinelPortFor(*node, client_), node->name, flags));
    }
  }

 private:
  // A node that has ended counts as failed only a moment later. If node-redis is sent there in that
  // moment, it tries that address for good.
  bool IsLinked(const ClusterNodeView& node) const {
    return node.myself ||
           std::ranges::count(cluster_.links(), node.name, &ClusterLinkView::node) > 0;
  }

  std::vector<const ClusterNodeView*> Others() const {
    std::vector<const ClusterNodeView*> others;
    for (const ClusterNodeView& node : map_.nodes) {
      const bool has_port = SentinelPortFor(node, client_) != 0;
      if (has_port && !node.myself && node.status != "dead") others.push_back(&node);
    }
    return others;
  }

  SentinelFields FieldsOf(const ClusterNodeView& node, uint16_t port, std::string_view name,
                          std::string_view flags) const {
    return {{"name", std::string(name)},
            {"ip", std::string(MasterHost(map_, node, client_))},
            {"port", std::to_string(port)},
            {"runid", node.name},
            {"flags", std::string(flags)}};
  }

  const ClusterInterface& cluster_;
  const ClusterMap& map_;
  const Session& client_;
  ReplyWriter& reply_;
};

// Some clients find out by this error that a server is no Sentinel.
void DenySentinel(CommandContext& context) {
  errors::UnknownCommand error(context.argv[0]);
  for (const std::string_view argument : context.argv.subspan(1)) error.AddArgument(argument);
  context.reply.Error(error.text());
}

void Sentinel(CommandContext& context, ArgCursor args) {
  Session& session = context.session;
  if (context.services.cluster == nullptr || !(session.standalone || session.on_sentinel_port) ||
      context.services.cluster->cluster_map().master_names.empty()) {
    return DenySentinel(context);
  }
  // StackExchange.Redis probes every server with SENTINEL MASTERS, and then believes INFO.
  if (session.taken_for == TakenFor::kUnknown) session.taken_for = TakenFor::kSentinel;
  SentinelCall call(&context);
  if (args.remaining() == 1 && args.Take("MASTERS")) return call.Masters();
  if (args.remaining() == 2) {
    const std::string_view name = context.argv[2];
    const auto is_known = [&] {
      if (!call.Knows(name)) context.reply.Error(kNoSuchMaster);
      return call.Knows(name);
    };
    if (args.Take("GET-MASTER-ADDR-BY-NAME")) return call.Address(name);
    if (args.Take("MASTER")) return is_known() ? call.Master(name) : void();
    if (args.Take("SENTINELS")) return is_known() ? call.Sentinels() : void();
    if (args.Take("REPLICAS") || args.Take("SLAVES")) {
      return is_known() ? context.reply.Array(0) : void();
    }
  }
  context.reply.Error(
      "ERR A node answers only SENTINEL MASTERS, and GET-MASTER-ADDR-BY-NAME, MASTER, REPLICAS and "
      "SENTINELS with a name");
}

constexpr CommandSpec kSentinelSpec = {
    .name = "sentinel",
    .arity = AtLeast(1),
    .group = Group::kCluster,
    .since = "7.2.0",
    .flags = kNoScript | kLoading | kStale,
    .acl = kAclConnection,
    .syntax =
        "<MASTERS | GET-MASTER-ADDR-BY-NAME name | MASTER name | REPLICAS name | SENTINELS name>",
    .complexity = "O(N) with N the number of partitions",
    .summary = "Names a node of the cluster to clients that know Sentinel."};

}  // namespace

void RegisterSentinelCommand(CommandRegistry& registry) {
  registry.Add(kSentinelSpec, Sentinel);
}

}  // namespace torc

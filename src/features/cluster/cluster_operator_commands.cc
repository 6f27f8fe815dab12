// What operators change of a cluster by CLUSTER: nodes come, are emptied and go. Slots and copies
// are placed by the cluster itself. Before it is founded `redis-cli --cluster create` gives slots to
// nodes and makes them replicas, which says no more than who is to take part.

#include "features/cluster/cluster_operator_commands.h"

#include <array>
#include <utility>

#include "base/key_slot.h"
#include "features/cluster/cluster_health_commands.h"
#include "resp/errors.h"

namespace torc {
namespace {

constexpr int kBusPortOffset = 10000;
constexpr int kPortMax = 65535;

void Ask(CommandContext& context, AdminRequest admin_request) {
  context.services.cluster->Ask(std::move(admin_request));
  context.reply.Ok();
}

void Meet(CommandContext& context, ArgCursor args) {
  AdminRequest admin_request{.kind = AdminRequest::Kind::kMeet};
  admin_request.host = args.Next();
  const std::string_view port_text = args.Next();
  const int64_t port = ParseInt64(port_text).value_or(0);
  const int64_t bus_port =
      args.AtEnd() ? port + kBusPortOffset : ParseInt64(args.Next()).value_or(0);
  if (!args.Done(context.reply)) return;
  if (admin_request.host.empty() || port < 1 || port > kPortMax || bus_port < 1 ||
      bus_port > kPortMax) {
    return context.reply.Error("ERR Invalid node address specified: " +
                               std::string(errors::ShownText(admin_request.host)) + ":" +
                               std::string(errors::ShownText(port_text)));
  }
  admin_request.port = static_cast<uint16_t>(port);
  admin_request.bus_port = static_cast<uint16_t>(bus_port);
  Ask(context, std::move(admin_request));
}

void Forget(CommandContext& context, ArgCursor args) {
  const std::string_view name = args.Next();
  if (!args.Done(context.reply)) return;
  const ClusterNodeView* const node = FindNode(context, name);
  if (node == nullptr) return;
  if (node->myself) {
    return context.reply.Error("ERR I tried hard but I can't forget myself...");
  }
  if (!node->failed) {
    return context.reply.Error(
        "ERR The node is there: CLUSTER DRAIN empties it, and then it leaves by itself");
  }
  Ask(context, {.kind = AdminRequest::Kind::kForget, .node = node->name});
}

void Drain(CommandContext& context, ArgCursor args) {
  bool stays = false;
  bool rests = false;
  bool is_guarded = false;
  const auto take_purpose = [&] {
    if (is_guarded) return;
    stays |= args.Take("CANCEL");
    is_guarded = !stays && !rests && args.Take("SAFELY");
    if (stays || is_guarded || !args.Take("FOR")) return;
    rests = args.Take("restart");
    if (!rests) args.FailSyntax();
  };
  take_purpose();
  const ClusterNodeView* node = nullptr;
  if (args.ok() && !args.AtEnd()) {
    node = FindNode(context, args.Next());
    if (node == nullptr) return;
    take_purpose();
  }
  if (!args.Done(context.reply)) return;
  const ClusterMap& cluster_map = ClusterMapOf(context);
  size_t others = 0;
  for (const ClusterNodeView& other : cluster_map.nodes) {
    if (node == nullptr && other.myself) node = &other;
  }
  for (const ClusterNodeView& other : cluster_map.nodes) {
    others += &other != node && !other.failed && other.status != "draining" ? 1 : 0;
  }
  if (!cluster_map.founded || node == nullptr) return context.reply.Error(errors::kClusterDown);
  if (stays) return Ask(context, {.kind = AdminRequest::Kind::kStay, .node = node->name});
  if (others == 0) {
    return context.reply.Error("ERR There is no other node that could take what this one has");
  }
  if (rests && !node->myself) {
    return context.reply.Error("ERR Send CLUSTER DRAIN FOR restart to the node that is to restart");
  }
  if (rests) return Ask(context, {.kind = AdminRequest::Kind::kRest, .node = node->name});
  const auto health = context.services.cluster->figures().health;
  for (const ClusterHealth::NodeLine& line : health->nodes) {
    if (!is_guarded || line.name != node->name || line.drain_refusal.empty()) continue;
    return context.reply.Error("ERR " + line.drain_refusal + ", or drain it anyway without SAFELY");
  }
  Ask(context, {.kind = AdminRequest::Kind::kDrain, .node = node->name, .is_guarded = is_guarded});
}

void Claim(CommandContext& context, const std::vector<std::pair<int, int>>& slots) {
  if (ClusterMapOf(context).founded) return context.reply.Error(kPlacedByItself);
  for (const auto& [first, last] : slots) {
    context.services.cluster->Ask(
        {.kind = AdminRequest::Kind::kClaim, .first = first, .last = last});
  }
  context.reply.Ok();
}

void AddSlots(CommandContext& context, ArgCursor args) {
  std::vector<std::pair<int, int>> slots;
  while (!args.AtEnd() && args.ok()) {
    const int slot = TakeSlot(args);
    if (!slots.empty() && slots.back().second + 1 == slot) {
      slots.back().second = slot;
    } else {
      slots.emplace_back(slot, slot);
    }
  }
  if (args.Done(context.reply)) Claim(context, slots);
}

void AddSlotsRange(CommandContext& context, ArgCursor args) {
  std::vector<std::pair<int, int>> slots;
  while (!args.AtEnd() && args.ok()) {
    const int first = TakeSlot(args);
    const int last = TakeSlot(args);
    if (args.ok() && first > last) {
      return context.reply.Error("ERR start slot number " + std::to_string(first) +
                                 " is greater than end slot number " + std::to_string(last));
    }
    slots.emplace_back(first, last);
  }
  if (args.Done(context.reply)) Claim(context, slots);
}

void FlushSlots(CommandContext& context, ArgCursor args) {
  if (!args.Done(context.reply)) return;
  if (ClusterMapOf(context).founded) return context.reply.Error(kPlacedByItself);
  Ask(context, {.kind = AdminRequest::Kind::kUnclaim});
}

// Epochs are the cluster's own affair: before there is one any number is right.
void SetConfigEpoch(CommandContext& context, ArgCursor args) {
  (void)args.IntegerIn(0, INT64_MAX, "ERR Invalid config epoch specified");
  if (!args.Done(context.reply)) return;
  if (ClusterMapOf(context).founded) {
    return context.reply.Error(
        "ERR The user can assign a config epoch only when the node does not know any other node.");
  }
  context.reply.Ok();
}

// Each node has copies of what others lead, whoever they are.
void Replicate(CommandContext& context, ArgCursor args) {
  const std::string_view name = args.Next();
  if (!args.Done(context.reply)) return;
  const ClusterNodeView* const node = FindNode(context, name);
  if (node == nullptr) return;
  if (node->myself) return context.reply.Error("ERR Can't replicate myself");
  context.reply.Ok();
}

void Reset(CommandContext& context, ArgCursor args) {
  if (!args.AtEnd() && !args.Take("HARD")) (void)args.Take("SOFT");
  if (!args.Done(context.reply)) return;
  if (ClusterMapOf(context).founded) {
    return context.reply.Error("ERR A node leaves its cluster by CLUSTER DRAIN");
  }
  Ask(context, {.kind = AdminRequest::Kind::kUnclaim});
}

void Links(CommandContext& context, ArgCursor args) {
  if (!args.Done(context.reply)) return;
  const std::vector<ClusterLinkView> links = context.services.cluster->links();
  ReplyWriter& reply = context.reply;
  reply.Array(links.size());
  for (const ClusterLinkView& link : links) {
    reply.Map(6);
    reply.Bulk("direction");
    reply.Bulk(link.to ? "to" : "from");
    reply.Bulk("node");
    reply.Bulk(link.node);
    reply.Bulk("create-time");
    reply.Integer(link.created_unix_ms);
    reply.Bulk("events");
    reply.Bulk(link.send_buffer_used_bytes > 0 ? "rw" : "r");
    reply.Bulk("send-buffer-allocated");
    reply.Integer(static_cast<int64_t>(link.send_buffer_allocated_bytes));
    reply.Bulk("send-buffer-used");
    reply.Integer(static_cast<int64_t>(link.send_buffer_used_bytes));
  }
}

constexpr std::array<std::pair<std::string_view, ClusterHandler>, 12> kOperatorHandlers = {{
    {"addslots", AddSlots},
    {"addslotsrange", AddSlotsRange},
    {"drain", Drain},
    {"flushslots", FlushSlots},
    {"forget", Forget},
    {"health", ShowHealth},
    {"links", Links},
    {"meet", Meet},
    {"recover", RecoverPartitions},
    {"replicate", Replicate},
    {"reset", Reset},
    {"set-config-epoch", SetConfigEpoch},
}};

}  // namespace

ClusterHandler FindOperatorHandler(std::string_view subcommand) {
  for (const auto& [name, handler] : kOperatorHandlers) {
    if (name == subcommand) return handler;
  }
  return nullptr;
}

}  // namespace torc

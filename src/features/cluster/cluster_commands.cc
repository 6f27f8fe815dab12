// CLUSTER and its subcommands; ASKING, READONLY, READWRITE: what cluster clients ask a node and say
// of a connection. A server that is no cluster's node refuses them in Redis's words, by which
// clients recognise it.

#include "features/cluster/cluster_commands.h"

#include "command/context.h"
#include "features/cluster/available_key_commands.h"
#include "features/cluster/cluster_forward_command.h"
#include "features/cluster/cluster_operator_commands.h"
#include "features/cluster/cluster_slot_commands.h"
#include "features/cluster/cluster_view_commands.h"
#include "features/cluster/sentinel_command.h"
#include "features/cluster/version_commands.h"
#include "resp/errors.h"

namespace torc {
namespace {

void RunClusterCommand(CommandContext& context, ArgCursor args) {
  if (context.services.cluster == nullptr) return context.reply.Error(errors::kClusterDisabled);
  ClusterHandler handler = FindClusterHandler(context.command.spec.name);
  if (handler == nullptr) handler = FindOperatorHandler(context.command.spec.name);
  if (context.command.spec.name == "forward") handler = ServeNode;
  if (handler == nullptr) return context.reply.Error(kPlacedByItself);
  handler(context, args);
}

// READONLY, READWRITE: whether the connection may read copies. ASKING: nothing moves by ASK here.
void SetConnectionMode(CommandContext& context, ArgCursor args) {
  if (context.services.cluster == nullptr || context.session.standalone) {
    return context.reply.Error(errors::kClusterDisabled);
  }
  if (!args.Done(context.reply)) return;
  if (context.command.spec.name == "readonly") {
    context.session.reads = {ReadCopies::kOne};
    context.services.cluster->SessionOf(context.session).said_readonly = true;
  }
  if (context.command.spec.name == "readwrite") context.session.reads = {};
  context.reply.Ok();
}

// CLIENT QUORUM: how many copies answer for what this connection writes and reads.
void SetQuorum(CommandContext& context, ArgCursor args) {
  if (context.services.cluster == nullptr) return context.reply.Error(errors::kClusterDisabled);
  const int copies = context.services.cluster->cluster_map().copies;
  WriteCopies writes = context.session.write_copies;
  ReadLevel reads = context.session.reads;
  TakeQuorum(args, copies, &writes, &reads);
  if (!args.Done(context.reply)) return;
  context.session.write_copies = writes;
  context.session.reads = reads;
  context.reply.Ok();
}

constexpr CommandSpec kQuorumSpec = {
    .name = "quorum",
    .parent = "client",
    .arity = AtLeast(4),
    .since = "7.2.0",
    .flags = kNoScript | kLoading | kStale,
    .acl = kAclConnection,
    .syntax =
        "[W <copies | majority | all | configured>] [R <copies | strong | session | eventual | "
        "nearest | configured>] [MAXAGE milliseconds]",
    .complexity = "O(1)",
    .summary = "Says how many copies answer for the connection's writes and reads."};

// In a cluster the dispatcher runs the command behind it instead.
void RefusePrefix(CommandContext& context, ArgCursor /*args*/) {
  for (size_t i = 2; i < context.argv.size(); ++i) context.RedactArg(i);  // it may be a MIGRATE
  context.reply.Error(errors::kClusterDisabled);
}

constexpr CommandSpec kQuorumPrefixSpec = {
    .name = "quorum",
    .arity = AtLeast(5),
    .group = Group::kCluster,
    .since = "7.2.0",
    .flags = kNoScript | kNoMulti | kQuorumPrefix,
    .acl = kAclConnection,
    .keys = {OneKey(1, kKeyNotKey)},
    .syntax =
        "key [W <copies | majority | all>] [R <copies | strong | session | eventual>] [MAXAGE "
        "milliseconds] command [arg [arg ...]]",
    .complexity = "That of the command.",
    .summary = "Runs one command with its own number of copies; clients route it by the key."};

constexpr CommandSpec ConnectionSpec(std::string_view name, uint32_t flags,
                                     std::string_view summary) {
  return {.name = name,
          .arity = Exactly(1),
          .group = Group::kCluster,
          .since = "3.0.0",
          .flags = flags,
          .acl = kAclConnection,
          .complexity = "O(1)",
          .summary = summary};
}

constexpr CommandSpec kAskingSpec =
    ConnectionSpec("asking", kFast, "Lets the next command follow an ASK redirection.");
constexpr CommandSpec kReadonlySpec = ConnectionSpec(
    "readonly", kFast | kLoading | kStale, "Allows reads from a replica on this connection.");
constexpr CommandSpec kReadwriteSpec =
    ConnectionSpec("readwrite", kFast | kLoading | kStale, "Undoes READONLY on this connection.");

constexpr CommandSpec kClusterSpec = {.name = "cluster",
                                      .arity = AtLeast(2),
                                      .group = Group::kCluster,
                                      .since = "3.0.0",
                                      .complexity = "Depends on the subcommand.",
                                      .summary = "Shows the cluster and changes it.",
                                      .fanout = Fanout::kForClusterClients};

constexpr CommandSpec Sub(std::string_view name, Arity arity, uint32_t flags,
                          std::string_view since, std::string_view syntax,
                          std::string_view complexity, std::string_view summary,
                          std::string_view tips = {}) {
  return {.name = name,
          .parent = "cluster",
          .arity = arity,
          .since = since,
          .flags = flags,
          .syntax = syntax,
          .complexity = complexity,
          .summary = summary,
          .tips = tips};
}

constexpr CommandSpec Deprecated(CommandSpec spec, std::string_view since,
                                 std::string_view replaced_by) {
  spec.deprecated_since = since;
  spec.replaced_by = replaced_by;
  return spec;
}

constexpr uint32_t kChanges = kAdmin | kNoAsyncLoading | kStale;
constexpr std::string_view kNondeterministic = "NONDETERMINISTIC_OUTPUT";

constexpr CommandSpec kClusterSubSpecs[] = {
    Sub("addslots", AtLeast(3), kChanges, "3.0.0", "slot [slot ...]",
        "O(N) with N the number of slots", "Makes slots this node's."),
    Sub("addslotsrange", AtLeast(4), kChanges, "7.0.0",
        "start-slot end-slot [start-slot end-slot ...]", "O(N) with N the number of slots",
        "Makes ranges of slots this node's."),
    Sub("bumpepoch", Exactly(2), kChanges, "3.0.0", "", "O(1)",
        "Raises the epoch of the cluster's configuration.", kNondeterministic),
    With(kIsPolled, Sub("count-failure-reports", Exactly(3), kAdmin | kStale, "3.0.0", "node-id",
                        "O(N) with N the number of reports",
                        "Counts the nodes that report a node as failed.", kNondeterministic)),
    Sub("countkeysinslot", Exactly(3), kStale, "3.0.0", "slot", "O(1)",
        "Counts the keys of a slot."),
    Sub("delslots", AtLeast(3), kChanges, "3.0.0", "slot [slot ...]",
        "O(N) with N the number of slots", "Makes slots nobody's."),
    Sub("delslotsrange", AtLeast(4), kChanges, "7.0.0",
        "start-slot end-slot [start-slot end-slot ...]", "O(N) with N the number of slots",
        "Makes ranges of slots nobody's."),
    Sub("drain", AtLeast(2), kChanges, "7.2.0", "[node-id] [CANCEL | SAFELY | FOR restart]",
        "O(1), moving the data aside",
        "Moves all that a node has to others, after which it leaves the cluster."),
    Sub("failover", AtLeast(2), kChanges, "3.0.0", "[FORCE | TAKEOVER]", "O(1)",
        "Puts a replica in its primary's place."),
    Sub("flushslots", Exactly(2), kChanges, "3.0.0", "", "O(1)",
        "Makes all slots of this node nobody's."),
    Sub("forget", Exactly(3), kChanges, "3.0.0", "node-id", "O(1)",
        "Strikes a node off this node's list."),
    Sub("forward", AtLeast(3), kNoAuth | kNoScript | kFast | kStale | kSkipSlowlog | kSkipMonitor,
        "7.2.0", "<HELLO | PROOF answer | FOR user db protocol write-copies no-touch>", "O(1)",
        "Lets another node of the cluster run what its clients want."),
    Sub("getkeysinslot", Exactly(4), kStale, "3.0.0", "slot count",
        "O(N) with N the number of keys asked for", "Names keys of a slot.", kNondeterministic),
    Sub("health", Exactly(2), kStale, "7.2.0", "", "O(N) with N the number of nodes",
        "Returns what is amiss in the cluster, each with its cause and remedy.", kNondeterministic),
    Sub("help", Exactly(2), kLoading | kStale, "5.0.0", "", "O(1)",
        "Prints the subcommands and what each does."),
    Sub("info", Exactly(2), kStale, "3.0.0", "", "O(1)",
        "Returns how the cluster fares, as this node sees it.", kNondeterministic),
    Sub("keyslot", Exactly(3), kStale, "3.0.0", "key", "O(N) with N the key's bytes",
        "Returns a key's slot."),
    Sub("links", Exactly(2), kStale, "7.0.0", "", "O(N) with N the number of nodes",
        "Lists the connections to other nodes.", kNondeterministic),
    Sub("meet", AtLeast(4), kChanges, "3.0.0", "ip port [cluster-bus-port]", "O(1)",
        "Joins this node with another one."),
    Sub("myid", Exactly(2), kStale, "3.0.0", "", "O(1)", "Returns this node's name."),
    Sub("myshardid", Exactly(2), kStale, "7.2.0", "", "O(1)",
        "Returns the name of this node's shard.", kNondeterministic),
    Sub("nodes", Exactly(2), kStale, "3.0.0", "", "O(N) with N the number of nodes",
        "Lists the nodes with their slots.", kNondeterministic),
    Sub("recover", AtLeast(2), kChanges | kNoScript, "7.2.0", "[CONFIRM token]",
        "O(N) with N the number of partitions",
        "Shows the best copy of each partition without a quorum; confirmed, continues from it.",
        kNondeterministic),
    With(kIsPolled, Sub("replicas", Exactly(3), kAdmin | kStale, "5.0.0", "node-id",
                        "O(N) with N the number of replicas", "Lists the replicas of a primary.",
                        kNondeterministic)),
    Sub("replicate", Exactly(3), kChanges, "3.0.0", "node-id", "O(1)",
        "Makes this node a replica of another."),
    Sub("reset", AtLeast(2), kAdmin | kNoScript | kStale, "3.0.0", "[HARD | SOFT]",
        "O(N) with N the number of nodes", "Makes this node forget its cluster."),
    Sub("saveconfig", Exactly(2), kChanges, "3.0.0", "", "O(1)",
        "Writes the node's configuration to disk."),
    Sub("set-config-epoch", Exactly(3), kChanges, "3.0.0", "config-epoch", "O(1)",
        "Gives a new node its first epoch."),
    Sub("setslot", AtLeast(4), kChanges, "3.0.0",
        "slot <IMPORTING node-id | MIGRATING node-id | NODE node-id | STABLE>", "O(1)",
        "Says whose a slot is, or that it moves."),
    Sub("shards", Exactly(2), kLoading | kStale, "7.0.0", "", "O(N) with N the number of nodes",
        "Lists the shards with their slots and nodes.", kNondeterministic),
    Deprecated(With(kIsPolled, Sub("slaves", Exactly(3), kAdmin | kStale, "3.0.0", "node-id",
                                   "O(N) with N the number of replicas",
                                   "Lists the replicas of a primary.", kNondeterministic)),
               "5.0.0", "`CLUSTER REPLICAS`"),
    Sub("slot-stats", AtLeast(4), kStale, "7.2.0",
        "<SLOTSRANGE start-slot end-slot | ORDERBY metric [LIMIT limit] [ASC | DESC]>",
        "O(N) with N the number of keys in the slots",
        "Returns how much each slot of this node has and takes.", kNondeterministic),
    Deprecated(
        Sub("slots", Exactly(2), kLoading | kStale, "3.0.0", "", "O(N) with N the number of nodes",
            "Lists the ranges of slots with their nodes.", kNondeterministic),
        "7.0.0", "`CLUSTER SHARDS`"),
};

}  // namespace

void RegisterClusterCommands(CommandRegistry& registry) {
  registry.Add(kClusterSpec, nullptr);
  for (const CommandSpec& spec : kClusterSubSpecs) registry.Add(spec, RunClusterCommand);
  RegisterClusterScan(registry);
  RegisterSentinelCommand(registry);
  RegisterAvailableKeyCommands(registry);
  RegisterVersionCommands(registry);
  registry.Add(kQuorumSpec, SetQuorum);
  registry.Add(kQuorumPrefixSpec, RefusePrefix);
  registry.Add(kAskingSpec, SetConnectionMode);
  registry.Add(kReadonlySpec, SetConnectionMode);
  registry.Add(kReadwriteSpec, SetConnectionMode);
}

}  // namespace torc

#include "features/replication/replication_commands.h"

#include <limits>
#include <memory>
#include <string>
#include <string_view>

#include "base/text.h"
#include "command/cluster/cluster_interface.h"
#include "command/context.h"
#include "command/replication.h"
#include "resp/errors.h"

namespace torc {
namespace {

constexpr int64_t kPortMax = 65535;

std::string Refused(std::string_view name, const CommandContext& context) {
  return "ERR " + Uppercase(name) +
         (context.services.cluster != nullptr ? " not allowed in cluster mode."
                                              : " is not possible here: nothing replicates.");
}

// Null where servers do not follow one another.
ReplicationControl* ControlOf(const CommandContext& context) {
  return context.services.cluster != nullptr ? nullptr : context.services.process->replication;
}

// --- REPLICAOF

void ReplicaOf(CommandContext& context, ArgCursor args) {
  ReplicationControl* const replication = ControlOf(context);
  if (replication == nullptr) return context.reply.Error(Refused("replicaof", context));
  const std::string_view host = args.Next();
  const std::string_view port_text = args.Next();
  if (EqualsIgnoreCase(host, "no") && EqualsIgnoreCase(port_text, "one")) {
    replication->Follow({}, 0);
    return context.reply.Ok();
  }
  if (context.session.replica != nullptr) {
    return context.reply.Error("ERR Command is not valid when client is a replica.");
  }
  const auto port = ParseInt64(port_text);
  if (!port) return context.reply.Error(errors::kNotInteger);
  if (*port < 0 || *port > kPortMax) return context.reply.Error("ERR Invalid master port");
  if (!replication->Follow(host, *port)) {
    return context.reply.SimpleString("OK Already connected to specified master");
  }
  context.reply.Ok();
}

constexpr CommandSpec kReplicaof = {
    .name = "replicaof",
    .arity = Exactly(3),
    .group = Group::kServer,
    .since = "5.0.0",
    .flags = kNoAsyncLoading | kAdmin | kNoScript | kStale,
    .syntax = "<host port | NO ONE>",
    .complexity = "O(1)",
    .summary = "Makes this server a replica of another one, or a primary again."};

constexpr CommandSpec kSlaveof = {
    .name = "slaveof",
    .arity = Exactly(3),
    .group = Group::kServer,
    .since = "1.0.0",
    .flags = kNoAsyncLoading | kAdmin | kNoScript | kStale,
    .syntax = "<host port | NO ONE>",
    .complexity = "O(1)",
    .summary = "Makes this server a replica of another one, or a primary again.",
    .deprecated_since = "5.0.0",
    .replaced_by = "`REPLICAOF`"};

// --- FAILOVER

void Failover(CommandContext& context, ArgCursor args) {
  ReplicationControl* const replication = ControlOf(context);
  if (replication == nullptr) return context.reply.Error(Refused("failover", context));
  ReplicationControl::Failover failover;
  bool aborts = false;
  bool has_timeout = false;
  while (!args.AtEnd()) {
    if (args.Take("ABORT")) {
      aborts = true;
    } else if (args.Take("FORCE")) {
      failover.force = true;
    } else if (args.TakeWith("TIMEOUT", 1)) {
      failover.timeout_ms = args.Integer();
      has_timeout = true;
    } else if (args.TakeWith("TO", 2)) {
      failover.host = args.Next();
      failover.port = args.Integer();
    } else {
      return context.reply.Error(errors::kSyntax);
    }
    if (!args.ok()) return context.reply.Error(args.error());
  }
  if (aborts && context.argv.size() > 2) return context.reply.Error(errors::kSyntax);
  if (has_timeout && failover.timeout_ms <= 0) {
    return context.reply.Error("ERR FAILOVER timeout must be greater than 0");
  }
  if (failover.force && (!has_timeout || failover.host.empty())) {
    return context.reply.Error(
        "ERR FAILOVER with force option requires both a timeout and target HOST and IP.");
  }
  const Status status =
      aborts ? replication->AbortFailover() : replication->BeginFailover(failover);
  if (!status.ok()) return context.reply.Error("ERR " + status.message());
  context.reply.Ok();
}

constexpr CommandSpec kFailover = {
    .name = "failover",
    .arity = AtLeast(1),
    .group = Group::kServer,
    .since = "6.2.0",
    .flags = kAdmin | kNoScript | kStale,
    .syntax = "[TO host port [FORCE]] [ABORT] [TIMEOUT milliseconds]",
    .complexity = "O(1)",
    .summary = "Hands this primary's part over to one of its replicas, without losing a write."};

// --- ROLE

void Role(CommandContext& context, ArgCursor /*args*/) {
  if (context.session.on_sentinel_port) {
    const std::vector<std::string>& names = context.services.cluster->cluster_map().master_names;
    context.reply.Array(2);
    context.reply.Bulk("sentinel");
    context.reply.Array(names.size());
    for (const std::string& name : names) context.reply.Bulk(name);
    return;
  }
  const ReplicationControl* const replication = context.services.process->replication;
  if (replication != nullptr) return replication->WriteRole(context.reply);
  context.reply.Array(3);
  context.reply.Bulk("master");
  context.reply.Integer(0);
  context.reply.Array(0);
}

constexpr CommandSpec kRole = {.name = "role",
                               .arity = Exactly(1),
                               .group = Group::kServer,
                               .since = "2.8.12",
                               .flags = kNoScript | kLoading | kStale | kFast,
                               .acl = kAclAdmin | kAclDangerous,
                               .complexity = "O(1)",
                               .summary = "Returns the server's part in replication."};

// --- What replicas say

ReplicaSession& ReplicaOfSession(CommandContext& context) {
  if (context.session.replica == nullptr) {
    context.session.replica = std::make_unique<ReplicaSession>();
  }
  return *context.session.replica;
}

// Where it has come to; there is no answer, which would stand in the middle of the stream.
void Acknowledge(CommandContext& context, ReplicaSession& replica, Argv words) {
  using Phase = ReplicaSession::Phase;
  const auto position = ParseUint64(words[1]);
  if (!position || replica.phase == Phase::kGreets) return;
  replica.heard_ms = context.now.value();
  replica.acknowledged = std::max(replica.acknowledged, *position);
  if (words.size() >= 4 && EqualsIgnoreCase(words[2], "FACK")) {
    replica.on_disk = ParseUint64(words[3]).value_or(replica.on_disk);
  }
  if (replica.phase == Phase::kLoadsCopy) replica.phase = Phase::kFollows;
}

// False, with the error replied, if it says what it may not.
bool Note(CommandContext& context, ReplicaSession& replica, std::string_view name,
          std::string_view value) {
  constexpr size_t kHostBytesMax = 255;
  const auto number = ParseInt64(value);
  if (EqualsIgnoreCase(name, "listening-port")) {
    if (!number || *number < 0 || *number > kPortMax) {
      context.reply.Error(errors::kNotInteger);
      return false;
    }
    replica.port = *number;
  } else if (EqualsIgnoreCase(name, "ip-address")) {
    if (value.size() > kHostBytesMax) {
      context.reply.Error("ERR REPLCONF ip-address provided by replica instance is too long");
      return false;
    }
    replica.host = value;
  } else if (EqualsIgnoreCase(name, "capa")) {
    // What is not known is passed over: that is what they are for.
    replica.takes_marked_copy |= EqualsIgnoreCase(value, "eof");
    replica.knows_new_ids |= EqualsIgnoreCase(value, "psync2");
    replica.is_torc |= EqualsIgnoreCase(value, "torc");
  } else if (EqualsIgnoreCase(name, "version")) {
    replica.valkey_major = ParseInt64(value.substr(0, value.find('.'))).value_or(0);
  } else if (EqualsIgnoreCase(name, "rdb-only")) {
    replica.wants =
        number.value_or(0) == 1 ? ReplicaSession::Wants::kCopyOnly : ReplicaSession::Wants::kAll;
  } else if (EqualsIgnoreCase(name, "rdb-filter-only")) {
    const bool functions = EqualsIgnoreCase(value, "functions");
    if (!functions && !value.empty()) {
      context.reply.Error("ERR Unsupported rdb-filter-only option: " + std::string(value));
      return false;
    }
    if (functions) replica.wants = ReplicaSession::Wants::kFunctionsOnly;
  } else {
    context.reply.Error("ERR Unrecognized REPLCONF option: " + std::string(name));
    return false;
  }
  return true;
}

void Replconf(CommandContext& context, ArgCursor args) {
  const Argv words = args.Rest();
  if (words.size() % 2 != 0) return context.reply.Error(errors::kSyntax);
  if (words.empty()) return context.reply.Ok();
  ReplicaSession& replica = ReplicaOfSession(context);
  if (EqualsIgnoreCase(words[0], "ACK")) return Acknowledge(context, replica, words);
  if (EqualsIgnoreCase(words[0], "GETACK")) return;  // a primary's word: see PrimaryLink
  for (size_t i = 0; i < words.size(); i += 2) {
    if (!Note(context, replica, words[i], words[i + 1])) return;
  }
  context.reply.Ok();
}

constexpr CommandSpec kReplconf = {
    .name = "replconf",
    .arity = AtLeast(1),
    .group = Group::kServer,
    .since = "3.0.0",
    .flags = kAdmin | kNoScript | kLoading | kStale | kAllowBusy | kSystemCommand | kOwnSession,
    .complexity = "O(1)",
    .summary = "Tells a primary about a replica. Replicas use it.",
    .traits = kIsPolled};

void Serve(CommandContext& context, const ReplicationControl::Request& request) {
  ReplicationControl* const replication = context.services.process->replication;
  if (replication == nullptr) return context.reply.Error(Refused(context.argv[0], context));
  replication->Serve(context.session, context.services, request, context.reply);
}

void Psync(CommandContext& context, ArgCursor args) {
  ReplicationControl::Request request;
  request.id = args.Next();
  const auto position = ParseInt64(args.Next());
  if (!position) return context.reply.Error(errors::kNotInteger);
  request.position = *position;
  request.takes_over = args.Take("FAILOVER");
  Serve(context, request);
}

constexpr CommandSpec kPsync = {.name = "psync",
                                .arity = AtLeast(3),
                                .group = Group::kServer,
                                .since = "2.8.0",
                                .flags = kNoAsyncLoading | kAdmin | kNoMulti | kNoScript,
                                .syntax = "replicationid offset",
                                .complexity = "O(N) with N what the replica lacks",
                                .summary = "Asks for all changes from a place on. Replicas use it.",
                                .fanout = Fanout::kOfOneNode};

void Sync(CommandContext& context, ArgCursor /*args*/) {
  // A cluster's node has no stream to give. `redis-cli --cluster backup` wants only the copy, but
  // does not say so.
  if (context.services.cluster != nullptr) {
    ReplicaSession& replica = ReplicaOfSession(context);
    if (replica.wants == ReplicaSession::Wants::kAll)
      replica.wants = ReplicaSession::Wants::kCopyOnly;
  }
  Serve(context, {});
}

constexpr CommandSpec kSync = {.name = "sync",
                               .arity = Exactly(1),
                               .group = Group::kServer,
                               .since = "1.0.0",
                               .flags = kNoAsyncLoading | kAdmin | kNoMulti | kNoScript,
                               .complexity = "O(N) with N the number of keys",
                               .summary = "Asks for the data set and all changes behind it.",
                               .fanout = Fanout::kOfOneNode};

}  // namespace

void RegisterReplicationCommands(CommandRegistry& registry) {
  registry.Add(kReplicaof, ReplicaOf);
  registry.Add(kSlaveof, ReplicaOf);
  registry.Add(kFailover, Failover);
  registry.Add(kRole, Role);
  registry.Add(kReplconf, Replconf);
  registry.Add(kPsync, Psync);
  registry.Add(kSync, Sync);
  RegisterChangesCommand(registry);
}

}  // namespace torc

// CONFIG GET, SET, REWRITE, RESETSTAT.

#include <string>
#include <vector>

#include "base/text.h"
#include "command/acl/access.h"
#include "command/cluster/cluster_interface.h"
#include "command/context.h"
#include "command/observers/tracking.h"
#include "command/pool/pool_figures.h"
#include "command/pool/pool_rules.h"
#include "command/pool/workload_report.h"
#include "features/admin/access.h"
#include "features/admin/admin_commands.h"
#include "resp/errors.h"

namespace torc {
namespace {

constexpr uint32_t kConfigFlags = kAdmin | kNoScript | kLoading | kStale;
constexpr std::string_view kOnAllNodes = "REQUEST_POLICY:ALL_NODES,RESPONSE_POLICY:ALL_SUCCEEDED";

constexpr CommandSpec kConfig = {.name = "config",
                                 .arity = AtLeast(2),
                                 .group = Group::kServer,
                                 .since = "2.0.0",
                                 .complexity = "Depends on the subcommand.",
                                 .summary = "Shows and changes settings."};

void ConfigGet(CommandContext& context, ArgCursor args) {
  context.session.taken_for = TakenFor::kServer;
  const auto values = context.services.process->config->Get(args.Rest());
  context.reply.Map(values.size());
  for (const ConfigValue& value : values) {
    context.reply.Bulk(value.name);
    if (context.session.standalone && EqualsIgnoreCase(value.name, "databases")) {
      context.reply.BulkInteger(DatabasesOfNode(*context.services.process->options));
      continue;
    }
    if (EqualsIgnoreCase(value.name, "maxmemory-policy")) {
      context.reply.Bulk(NameOf(PolicyOfDatabase(context.services, context.session.db)));
      continue;
    }
    // ACL commands, `user` lines and aclfile override it.
    const AclUsers& users = context.services.process->access->users;
    const bool is_void =
        EqualsIgnoreCase(value.name, "requirepass") &&
        !(users.default_user().enabled() && users.default_user().HasPassword(value.value));
    context.reply.Bulk(is_void ? std::string_view() : value.value);
  }
}

constexpr CommandSpec kConfigGet = {.name = "get",
                                    .parent = "config",
                                    .arity = AtLeast(3),
                                    .since = "2.0.0",
                                    .flags = kConfigFlags,
                                    .syntax = "parameter [parameter ...]",
                                    .complexity = "O(N) with N the number of settings",
                                    .summary = "Returns the settings whose names fit the patterns.",
                                    .traits = kIsPolled};

void ConfigSet(CommandContext& context, ArgCursor args) {
  if (args.remaining() % 2 != 0) {
    // Which of them is a password cannot be told.
    for (size_t i = 2; i < context.argv.size(); ++i) context.RedactArg(i);
    return context.reply.Error(errors::kSyntax);
  }
  ConfigRegistry& config = *context.services.process->config;
  std::vector<ConfigPair> pairs;
  while (!args.AtEnd()) {
    const std::string_view name = args.Next();
    if (config.IsSensitive(name)) context.RedactArg(context.argv.size() - args.remaining());
    pairs.push_back({name, args.Next()});
  }
  // Users are the cluster's, and so is the password of the default one.
  ClusterInterface* const cluster = context.services.cluster;
  const bool shares_password = cluster != nullptr && SetsPassword(context.command, context.argv);
  if (shares_password) {
    const std::string_view refusal =
        cluster->RefusalOfText(AclUsers::kDefaultName, ArgumentBytes(context.argv));
    if (!refusal.empty()) return context.reply.Error(refusal);
  }
  const std::string access = SettingText(context.services, "enable-protected-configs", "no");
  const Status status =
      config.Set(pairs, AllowedBySetting(context, access) ? ProtectedConfigs::kAllow
                                                          : ProtectedConfigs::kRefuse);
  if (!status.ok()) return context.reply.Error("ERR " + status.message());
  context.services.process->tracking->TrimTable();  // its limit may be another one now
  if (shares_password) {
    cluster->Share(ClusterText::kUser, AclUsers::kDefaultName,
                   context.services.process->access->users.default_user().Rules());
  }
  if (cluster != nullptr) cluster->NoteSettings();
  context.reply.Ok();
}

constexpr CommandSpec kConfigSet = {.name = "set",
                                    .parent = "config",
                                    .arity = AtLeast(4),
                                    .since = "2.0.0",
                                    .flags = kConfigFlags,
                                    .syntax = "parameter value [parameter value ...]",
                                    .complexity = "O(N) with N the number of settings given",
                                    .summary = "Changes settings: all that are given, or none.",
                                    .tips = kOnAllNodes,
                                    .traits = kHasSecrets,
                                    .fanout = Fanout::kSetConfig};

void ConfigRewrite(CommandContext& context, ArgCursor /*args*/) {
  ServerControl* server = context.services.process->server;
  const Status status = server != nullptr
                            ? server->RewriteConfig()
                            : Status::NotFound("The server is running without a config file");
  if (!status.ok()) return context.reply.Error("ERR " + status.message());
  context.reply.Ok();
}

constexpr CommandSpec kConfigRewrite = {
    .name = "rewrite",
    .parent = "config",
    .arity = Exactly(2),
    .since = "2.8.0",
    .flags = kConfigFlags,
    .complexity = "O(N) with N the number of settings",
    .summary = "Writes the settings that hold now into the configuration file.",
    .tips = kOnAllNodes,
    .fanout = Fanout::kEverywhere};

void ConfigResetstat(CommandContext& context, ArgCursor /*args*/) {
  for (Services* shard : context.services.process->shards) shard->stats->Reset();
  for (Keyspace* keyspace : context.AllKeyspaces()) {
    KeyspaceStats& stats = keyspace->stats();
    const uint64_t changes = stats.changes;
    stats = {};
    stats.changes = changes;
  }
  ResetPoolStats(context.services);
  ResetWorkload(context.services);
  if (context.services.process->server != nullptr) context.services.process->server->ResetStats();
  context.reply.Ok();
}

constexpr CommandSpec kConfigResetstat = {
    .name = "resetstat",
    .parent = "config",
    .arity = Exactly(2),
    .since = "2.0.0",
    .flags = kConfigFlags,
    .complexity = "O(1)",
    .summary = "Lets the counters that INFO shows begin at zero.",
    .tips = kOnAllNodes,
    .fanout = Fanout::kEverywhere};

}  // namespace

void RegisterConfigCommands(CommandRegistry& registry) {
  registry.Add(kConfig, nullptr);
  registry.Add(kConfigGet, ConfigGet);
  registry.Add(kConfigSet, ConfigSet);
  registry.Add(kConfigRewrite, ConfigRewrite);
  registry.Add(kConfigResetstat, ConfigResetstat);
}

}  // namespace torc

#include "features/cluster/version_commands.h"

#include "command/context.h"

namespace torc {
namespace {

void RefuseVersions(CommandContext& context, ArgCursor /*args*/) {
  context.reply.Error(
      "ERR only available keys of a cluster have versions (cluster-available-prefix): use GET, and "
      "SET with IFEQ");
}

constexpr CommandSpec kGetVersions = {
    .name = "getversions",
    .arity = Exactly(2),
    .group = Group::kCluster,
    .since = "7.2.0",
    .flags = kReadonly,
    .acl = kAclString,
    .keys = {OneKey(1, kKeyReadOnly | kKeyAccess)},
    .syntax = "key",
    .complexity = "O(N) with N the number of values, at most 15",
    .summary = "Returns a context, and all concurrent values of an available string.",
    .available = {.change = ItemChange::kGetVersions}};

constexpr CommandSpec kSetVersion = {
    .name = "setversion",
    .arity = AtLeast(4),
    .group = Group::kCluster,
    .since = "7.2.0",
    .flags = kWrite | kDenyOom,
    .acl = kAclString,
    .keys = {OneKey(1, kKeyReadWrite | kKeyUpdate)},
    .syntax =
        "key context value [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT "
        "unix-time-milliseconds | KEEPTTL]",
    .complexity = "O(N) with N the number of values, at most 15",
    .summary = "Replaces those values of an available string that were read with the context.",
    .available = {.change = ItemChange::kSetVersion}};

}  // namespace

void RegisterVersionCommands(CommandRegistry& registry) {
  registry.Add(kGetVersions, RefuseVersions);
  registry.Add(kSetVersion, RefuseVersions);
}

}  // namespace torc

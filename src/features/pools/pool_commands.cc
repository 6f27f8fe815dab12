#include "features/pools/pool_commands.h"

#include <string>
#include <utility>
#include <vector>

#include "base/cluster_version.h"
#include "base/text.h"
#include "command/acl/access.h"
#include "command/cluster/cluster_interface.h"
#include "command/context.h"
#include "command/pool/pool_rules.h"
#include "command/pool/workload_replies.h"
#include "command/value_type.h"
#include "resp/errors.h"
#include "store/pool/fill_leases.h"

namespace torc {
namespace {

constexpr CommandSpec PoolSub(std::string_view name, Arity arity, uint32_t flags,
                              std::string_view syntax, std::string_view summary) {
  return {.name = name,
          .parent = "pool",
          .arity = arity,
          .since = "8.0.0",
          .flags = flags | kAdmin | kNoScript,
          .syntax = syntax,
          .complexity = "O(N) with N the number of rules",
          .summary = summary};
}

constexpr CommandSpec kPool = {
    .name = "pool",
    .arity = AtLeast(2),
    .group = Group::kServer,
    .since = "8.0.0",
    .complexity = "Depends on the subcommand.",
    .summary = "Shows and changes the rules of pools, and explains the cache."};

// False: replied why the cluster cannot take new rules.
bool MayChangePools(CommandContext& context) {
  const ClusterInterface* const cluster = context.services.cluster;
  if (cluster == nullptr) return true;
  size_t bytes = context.services.process->pools->Save().size();
  for (const std::string_view word : context.argv) bytes += word.size();
  const std::string_view refusal =
      cluster->cluster_map().founded ? cluster->RefusalOfText({}, bytes) : errors::kClusterDown;
  if (!refusal.empty()) context.reply.Error(refusal);
  return refusal.empty();
}

// Logs, replicas and other nodes get all rules, so none of them can differ.
void PassOnPools(CommandContext& context) {
  FollowPoolRules(context.services);
  std::string text = context.services.process->pools->Save();
  if (context.services.cluster != nullptr) {
    context.services.cluster->Share(ClusterText::kPools, {}, std::move(text));
  } else {
    context.ChangedSilently();
    context.Replay({"POOL", "LOAD", std::move(text)});
  }
  context.reply.Ok();
}

void PoolSet(CommandContext& context, ArgCursor args) {
  StatusOr<PoolRule> rule = ParsePoolRule(args.Rest());
  if (!rule.ok()) return context.reply.Error("ERR " + rule.status().message());
  if (rule->changes_fills() && RefuseUntilUpgraded(context, kFeatureFillWords)) return;
  if (!MayChangePools(context)) return;
  const ProcessServices& process = *context.services.process;
  const Status set =
      process.pools->Set(*std::move(rule), context.services.eviction->budget().limit_bytes(),
                         DatabasesOfServer(*process.options, context.services.cluster != nullptr));
  if (!set.ok()) return context.reply.Error("ERR " + set.message());
  PassOnPools(context);
}

constexpr CommandSpec kPoolSet = With(
    Fanout::kChangePools,
    PoolSub("set", AtLeast(3), kWrite,
            "name [DB database] [PREFIX prefix [PREFIX prefix ...]] [POLICY policy] [MIN floor] "
            "[MAX ceiling] "
            "[TTL seconds] [MAX-TTL max-seconds] [FILL-WAIT milliseconds] [GRACE grace-seconds] "
            "[STALE-TTL stale-milliseconds] [EXPIRE-EARLY early-milliseconds]",
            "Adds a pool's rule, or replaces it."));

void PoolDel(CommandContext& context, ArgCursor args) {
  if (!MayChangePools(context)) return;
  if (!context.services.process->pools->Remove(args.Next()))
    return context.reply.Error(kNoSuchPool);
  PassOnPools(context);
}

constexpr CommandSpec kPoolDel =
    With(Fanout::kChangePools,
         PoolSub("del", Exactly(3), kWrite, "name", "Removes a pool's rule, and keeps its keys."));

void PoolList(CommandContext& context, ArgCursor /*args*/) {
  const PoolRules::ByName& rules = context.services.process->pools->rules();
  context.reply.Array(rules.size());
  for (const auto& [name, rule] : rules) {
    const std::vector<std::string> words = WordsOf(rule);
    context.reply.Array(words.size());
    for (const std::string& word : words) context.reply.Bulk(word);
  }
}

constexpr CommandSpec kPoolList = With(
    kShowsMetadata, With(kIsPolled, PoolSub("list", Exactly(2), kLoading | kStale, {},
                                            "Returns each rule as the arguments of POOL SET.")));

void PoolLoad(CommandContext& context, ArgCursor args) {
  if (!MayChangePools(context)) return;
  const ProcessServices& process = *context.services.process;
  const Status loaded =
      process.pools->Load(args.Next(), process.gate.loading ? PoolRules::FileLines::kApply
                                                            : PoolRules::FileLines::kIgnore);
  if (!loaded.ok()) return context.reply.Error("ERR " + loaded.message());
  PassOnPools(context);
}

constexpr CommandSpec kPoolLoad =
    With(Fanout::kChangePools, PoolSub("load", Exactly(3), kWrite | kSystemCommand, "rules",
                                       "Replaces all rules, as logs and replicas do."));

void PoolInvalidate(CommandContext& context, ArgCursor args) {
  if (args.remaining() == 0) {
    for (Keyspace* keyspace : context.AllKeyspaces()) keyspace->pools().NoteAllCleared();
    return context.reply.Ok();
  }
  const std::optional<uint64_t> db = ParseUint64(args.Next());
  const std::string_view pattern = args.Next();
  if (!args.Done(context.reply)) return;
  if (!db || *db > UINT16_MAX) return context.reply.Error(errors::kDbIndexOutOfRange);
  for (Keyspace* keyspace : context.AllKeyspaces()) {
    if (FillLeases* const leases = keyspace->pools().fills())
      leases->NoteDeletedMatching(DbIndex(static_cast<uint32_t>(*db)), pattern);
  }
  context.reply.Ok();
}

constexpr CommandSpec kPoolInvalidate = With(
    Fanout::kReachable,
    PoolSub("invalidate", AtLeast(2), 0, "[database pattern]",
            "Drops the values that are in their grace, and takes the fills under way for stale."));

void PoolRelease(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Next());
  if (FillLeases* const leases = context.Owner(key).pools().fills())
    leases->Release(context.session.db, key, ParseUint64(args.Next()).value_or(0));
  context.reply.Ok();
}

constexpr CommandSpec kPoolRelease = {
    .name = "release",
    .parent = "pool",
    .arity = Exactly(4),
    .since = "8.0.0",
    .flags = kReadonly | kFast | kNoScript | kSkipMonitor | kSystemCommand,
    .keys = {OneKey(2, kKeyReadOnly)},
    .syntax = "key lease",
    .complexity = "O(1)",
    .summary = "Ends the lease of a reader that has disconnected without filling the key."};

void PoolWorkload(CommandContext& context, ArgCursor /*args*/) {
  ReplyOfWorkload(ReportWorkload(context.services, PrefixesWantedBy(context.command)),
                  context.session, context.command, context.argv, context.reply);
}

constexpr CommandSpec WorkloadSub(std::string_view name, Arity arity, std::string_view syntax,
                                  std::string_view summary, uint32_t flags = 0) {
  CommandSpec spec = PoolSub(name, arity, flags | kStale, syntax, summary);
  spec.complexity = "O(N) with N the size of the samples, which is bounded";
  spec.tips = "NONDETERMINISTIC_OUTPUT";
  return With(kIsPolled, spec);
}

constexpr CommandSpec kPoolCurve =
    With(Fanout::kWorkload,
         WorkloadSub("curve", AtLeast(2), "[name]",
                     "Predicts the hit ratio with a quarter to eight times the memory."));
constexpr CommandSpec kPoolPrefixes =
    With(Fanout::kWorkload,
         WorkloadSub("prefixes", AtLeast(2), "[COUNT count]",
                     "Returns the families of keys, with their memory, hits and misses."));
constexpr CommandSpec kPoolStats =
    With(Fanout::kWorkload,
         WorkloadSub(
             "stats", Exactly(2), {},
             "Returns memory, recent hits, causes of misses and the curve, in all and by pool."));

Advanced AdvanceSurvey(CommandContext& context) {
  return PrepareSurvey(context.services) ? Advanced::kWholly : Advanced::kPartly;
}

void PoolTally(CommandContext& context, ArgCursor args) {
  if (args.remaining() == 1 && args.Take("PREPARE"))
    return context.reply.Integer(PrepareSurvey(context.services) ? 1 : 0);
  const WithPrefixes with_prefixes = args.Take("PREFIXES") ? WithPrefixes::kYes : WithPrefixes::kNo;
  if (!args.Done(context.reply)) return;
  if (with_prefixes == WithPrefixes::kYes && !MayDoEverything(context.session))
    return context.reply.Error(
        "NOPERM this is for nodes and for users without restrictions: use POOL PREFIXES");
  WriteWorkloadReport(ReportWorkload(context.services, with_prefixes), context.reply);
}

constexpr CommandSpec kPoolTally =
    With(kAnswersNodes, WorkloadSub("tally", AtLeast(2), "[PREFIXES | PREPARE]",
                                    "Returns this node's part of POOL CURVE, PREFIXES and STATS.",
                                    kSystemCommand));

}  // namespace

void RegisterPoolCommands(CommandRegistry& registry) {
  registry.Add(kPool, nullptr);
  registry.Add(kPoolSet, PoolSet);
  registry.Add(kPoolDel, PoolDel);
  registry.Add(kPoolList, PoolList);
  registry.Add(kPoolLoad, PoolLoad);
  registry.Add(kPoolInvalidate, PoolInvalidate);
  registry.Add(kPoolRelease, PoolRelease);
  registry.Add(kPoolCurve, PoolWorkload);
  registry.Add(kPoolStats, PoolWorkload);
  registry.Add(kPoolPrefixes, PoolWorkload);
  registry.AdvancesBy(AdvanceSurvey);
  registry.Add(kPoolTally, PoolTally);
}

}  // namespace torc

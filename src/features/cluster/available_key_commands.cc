#include "features/cluster/available_key_commands.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "base/text.h"
#include "command/key_names.h"
#include "command/run_again.h"
#include "command/scan_args.h"
#include "features/cluster/cluster_view_commands.h"
#include "resp/errors.h"

namespace torc {
namespace {

constexpr int64_t kPolicyLookNs = 10 * kNsPerMs;
// The cluster gives a change up sooner.
constexpr int64_t kPolicyWaitNs = 75'000 * kNsPerMs;
// Until a change that no majority has taken up counts as failed: a wish is repeated for less long.
constexpr int64_t kPolicyBeginNs = 12'000 * kNsPerMs;
constexpr std::string_view kOtherChange =
    "TRYAGAIN another change of the policy is under way: see CLUSTER POLICY";

bool IsOfCluster(CommandContext& context) {
  if (context.services.cluster == nullptr) context.reply.Error(errors::kClusterDisabled);
  return context.services.cluster != nullptr;
}

AvailablePolicy PolicyInForce(const CommandContext& context) {
  const auto& policy = ClusterMapOf(context).policy;
  return policy == nullptr ? AvailablePolicy() : *policy;
}

void ShowRules(const AvailableRules& rules, ReplyWriter& reply) {
  reply.Array(rules.size());
  for (const AvailableRule& rule : rules) {
    reply.Map(3);
    reply.Bulk("db");
    reply.Integer(rule.db.value());
    reply.Bulk("prefix");
    reply.Bulk(rule.prefix);
    reply.Bulk("strings");
    reply.Bulk(rule.last_writer_wins ? "lww" : "siblings");
  }
}

// The rules as the arguments want them.
AvailableRules TakeRuleChange(const CommandContext& context, ArgCursor& args,
                              const AvailablePolicy& in_force) {
  AvailableRules rules = in_force.rules;
  AvailableRule rule;
  const bool has_db = args.TakeWith("DB", 1);
  if (has_db) {
    const int64_t last = context.services.process->options->databases - 1;
    rule.db =
        DbIndex(static_cast<uint32_t>(args.IntegerIn(0, last, "ERR DB index is out of range")));
  }
  if (args.TakeWith("PREFIX", 1)) rule.prefix = args.Next();
  if (!has_db && rule.prefix.empty())
    args.Fail("ERR name a DB, a PREFIX that is not empty, or both");
  if (rule.prefix.size() > AvailablePolicy::kPrefixBytesMax) {
    args.Fail("ERR a prefix has at most 1024 bytes");
  }
  const auto known = std::ranges::find_if(
      rules, [&](const AvailableRule& of) { return of.db == rule.db && of.prefix == rule.prefix; });
  if (args.Take("STRONG")) {
    if (known != rules.end()) {
      rules.erase(known);
    } else if (RuleTable(in_force.Rows()).Find(rule.db, rule.prefix).is_available()) {
      args.Fail("ERR these keys are available by a wider rule: make that one STRONG");
    }
    return rules;
  }
  if (!args.Take("AVAILABLE")) args.FailSyntax();
  rule.last_writer_wins = args.Take("LWW");
  if (known != rules.end()) {
    *known = std::move(rule);
  } else if (rules.size() < AvailablePolicy::kRulesMax) {
    rules.push_back(std::move(rule));
  } else {
    args.Fail("ERR a policy has at most 64 rules");
  }
  return rules;
}

// The last words are notes: the change's name, the version it began from, and when.
void AwaitPolicyChange(CommandContext& context) {
  const Argv notes = context.argv.last(3);
  const AvailablePolicy policy = PolicyInForce(context);
  const bool is_mine = policy.change == ParseUint64(notes[0]);
  const bool has_begun = policy.version != ParseUint64(notes[1]);
  const int64_t now_ns = context.services.process->clock->MonoNs();
  const int64_t waited_ns = now_ns - ParseInt64(notes[2]).value_or(0);
  if (is_mine && !policy.next) {
    if (policy.objection.empty()) return context.reply.Ok();
    return context.reply.Error("ERR the policy stays as it was: " + policy.objection);
  }
  if (has_begun && !is_mine) return context.reply.Error(kOtherChange);
  if (waited_ns > (has_begun ? kPolicyWaitNs : kPolicyBeginNs)) {
    return context.reply.Error(
        "ERR most nodes are out of reach, so it is not known whether the policy changes: see "
        "CLUSTER POLICY when they are back");
  }
  const std::vector<std::string> kept(notes.begin(), notes.end());
  RunAgainAt(context, now_ns + kPolicyLookNs, kept);
}

void ClusterPolicy(CommandContext& context, ArgCursor args) {
  if (!IsOfCluster(context)) return;
  if (context.session.blocked != nullptr) return AwaitPolicyChange(context);
  AvailablePolicy policy = PolicyInForce(context);
  if (args.AtEnd()) return ShowRules(policy.rules, context.reply);
  AvailableRules next = TakeRuleChange(context, args, policy);
  if (!args.Done(context.reply)) return;
  if (policy.next) return context.reply.Error(kOtherChange);
  if (next == policy.rules) return context.reply.Ok();
  const ClusterMap& cluster_map = ClusterMapOf(context);
  if (!cluster_map.founded) return context.reply.Error(errors::kClusterDown);
  if (std::ranges::any_of(cluster_map.nodes, &ClusterNodeView::failed)) {
    return context.reply.Error("ERR the policy changes only while all nodes are within reach");
  }
  const int64_t now_ns = context.services.process->clock->MonoNs();
  policy.next = std::move(next);
  policy.objection.clear();
  policy.change = HashBytes(EncodePolicy(policy), static_cast<uint64_t>(now_ns));
  const std::string notes[] = {std::to_string(policy.change), std::to_string(policy.version++),
                               std::to_string(now_ns)};
  context.services.cluster->Ask({.kind = AdminRequest::Kind::kPolicy, .policy = std::move(policy)});
  RunAgainAt(context, now_ns + kPolicyLookNs, notes);
}

constexpr CommandSpec kClusterPolicy = {
    .name = "policy",
    .parent = "cluster",
    .arity = AtLeast(2),
    .since = "7.2.0",
    .flags = kAdmin | kNoScript | kNoMulti | kStale | kBlocking,
    .syntax = "[DB index] [PREFIX prefix] [STRONG | AVAILABLE [LWW]]",
    .complexity = "O(N) with N the number of keys, which all nodes look at in slices",
    .summary = "Lists or changes which keys stay writable while the cluster is cut."};

void ClusterRepair(CommandContext& context, ArgCursor /*args*/) {
  if (!IsOfCluster(context)) return;
  context.services.cluster->Ask({.kind = AdminRequest::Kind::kRepair});
  context.reply.Ok();
}

constexpr CommandSpec kClusterRepair = {
    .name = "repair",
    .parent = "cluster",
    .arity = Exactly(2),
    .since = "7.2.0",
    .flags = kAdmin | kStale,
    .complexity = "O(1), the repair aside",
    .summary = "Compares this node's available keys with all other copies now."};

void ScanAvailable(CommandContext& context, ArgCursor args) {
  if (!IsOfCluster(context)) return;
  const auto cursor = static_cast<int>(args.IntegerIn(0, kSlotCount - 1, "ERR invalid cursor"));
  const ScanOptions options = ParseScanOptions(args, ScanKind::kMembers);
  if (!args.Done(context.reply)) return;
  std::vector<std::string> keys;
  const int next = context.services.cluster->ListAvailable(
      context.session.db, cursor, static_cast<size_t>(options.count), &keys);
  std::erase_if(keys, [&](const std::string& key) {
    return !options.Matches(key) || !MaySeeKey(context.session, context.session.db, key);
  });
  context.reply.Array(2);
  context.reply.Bulk(std::to_string(next % kSlotCount));
  context.reply.Array(keys.size());
  for (const std::string& key : keys) context.reply.Bulk(key);
}

constexpr CommandSpec kScanAvailable = {
    .name = "scanavailable",
    .parent = "cluster",
    .arity = AtLeast(3),
    .since = "7.2.0",
    .acl = kAclKeyspace | kAclRead,
    .syntax = "cursor [MATCH pattern] [COUNT count]",
    .complexity = "O(N) with N the items of the slots that it visits",
    .summary = "Iterates over the available keys of which this node has a copy.",
    .tips = "NONDETERMINISTIC_OUTPUT"};

}  // namespace

void RegisterAvailableKeyCommands(CommandRegistry& registry) {
  registry.Add(kClusterPolicy, ClusterPolicy);
  registry.Add(kClusterRepair, ClusterRepair);
  registry.Add(kScanAvailable, ScanAvailable);
}

}  // namespace torc

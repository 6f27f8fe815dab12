// Plans for commands about what each node has for itself: subscribers, scripts, clients, settings.

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "base/text.h"
#include "command/acl/access.h"
#include "command/index_control.h"
#include "node/coordinator/plan.h"
#include "node/listeners/remote_listeners.h"

namespace torc::cluster {
namespace {

using Nodes = Stage::Nodes;

// True once the nodes' replies are there, and none is an error. This node's is the first.
bool HasAllReplies(Stage& stage, Nodes nodes) {
  if (!stage.HasAsked(nodes)) return false;
  std::erase(stage.answers(), "");
  return !stage.PassesOnError();
}

void ReplyReceivers(Stage& stage) {
  int64_t sum = 0;
  for (const std::string& count : stage.answers()) sum += ParseInt64(count).value_or(0);
  stage.ReplyInteger(sum);
}

// Inside a transaction the message leaves after the commit (TxnProgram::Publish).
void PlanPublish(Stage& stage) {
  const Step::Op op = stage.call().is_inside ? Step::Op::kCountReceivers : Step::Op::kPublish;
  stage.OnNodes(Nodes::kAllThatAnswer, op, stage.call().args);
  stage.EndWith(ReplyReceivers);
}

std::set<std::string_view> UnionOf(const std::vector<std::string>& arrays) {
  std::set<std::string_view> all;
  for (const std::string& array : arrays) {
    for (const std::string_view element : ElementsOf(array)) all.insert(element);
  }
  return all;
}

void PlanChannels(Stage& stage) {
  if (!HasAllReplies(stage, Nodes::kAll)) return;
  std::set<std::string_view> channels = UnionOf(stage.answers());
  std::erase_if(channels, [&](std::string_view channel) {
    return !MaySeeEvent(stage.client(), TextOf(channel), {});
  });
  stage.ReplyBy([&](ReplyWriter& reply) {
    reply.Array(channels.size());
    for (const std::string_view channel : channels) reply.Raw(channel);
  });
}

void PlanPatternCount(Stage& stage) {
  if (stage.number() == 0) return stage.OnNodes(Nodes::kAll, Step::Op::kPatterns, {});
  stage.ReplyInteger(std::ssize(UnionOf(stage.answers())));
}

// Arrays of one shape, whose integers are added: PUBSUB NUMSUB; or of which any 1 counts: SCRIPT EXISTS.
void PlanAddedArrays(Stage& stage) {
  if (!HasAllReplies(stage, Nodes::kAll)) return;
  const std::vector<std::string_view> own = ElementsOf(stage.answers()[0]);
  std::vector<int64_t> sums(own.size());
  for (const std::string& answer : stage.answers()) {
    const std::vector<std::string_view> elements = ElementsOf(answer);
    for (size_t i = 0; i < std::min(sums.size(), elements.size()); ++i)
      sums[i] += IntegerOf(elements[i]);
  }
  const int64_t sum_max = stage.command().Is(Fanout::kOrArrays) ? 1 : INT64_MAX;
  stage.ReplyBy([&](ReplyWriter& reply) {
    reply.Array(own.size());
    for (size_t i = 0; i < own.size(); ++i) {
      own[i].starts_with(':') ? reply.Integer(std::min(sums[i], sum_max)) : reply.Raw(own[i]);
    }
  });
}

// A node that misses a SCRIPT LOAD gets the script when it needs it (PlanFetchScript).
void PlanEverywhere(Stage& stage) {
  const bool may_miss_nodes = stage.command().Is(Fanout::kReachable);
  const Nodes nodes = may_miss_nodes ? Nodes::kAllThatAnswer : Nodes::kAll;
  if (HasAllReplies(stage, nodes)) stage.Reply(std::move(stage.answers()[0]));
}

// Integers are added. Else the first reply counts that is no error.
void PlanAnywhere(Stage& stage) {
  if (!stage.HasAsked(Nodes::kAll)) return;
  std::vector<std::string>& answers = stage.answers();
  std::erase(answers, "");
  int64_t sum = 0;
  for (const std::string& answer : answers) sum += IntegerOf(answer);
  if (answers[0].starts_with(':')) return stage.ReplyInteger(sum);
  const auto found = std::ranges::find_if_not(answers, IsError);
  stage.Reply(std::move(found == answers.end() ? answers[0] : *found));
}

void PlanClientList(Stage& stage) {
  if (!HasAllReplies(stage, Nodes::kAll)) return;
  std::string lines;
  for (const std::string& answer : stage.answers()) lines += TextOf(answer);
  stage.ReplyBy([&](ReplyWriter& reply) { reply.Verbatim("txt", lines); });
}

// CLIENT TRACKING and MONITOR, before they run on the connection.
void PlanListen(Stage& stage) {
  if (stage.number() > 0) return stage.Reply({});
  const bool monitors = stage.command().Is(Fanout::kMonitor);
  stage.OnNodes(Nodes::kAllThatAnswer, Step::Op::kListen,
                {std::string(monitors ? RemoteListeners::kCommands : RemoteListeners::kKeys)});
}

// All but those that name a machine's addresses, files or place. The password goes by the topology.
bool IsSharedConfig(std::string_view name) {
  constexpr std::string_view kPrefixes[] = {"bind",
                                            "port",
                                            "http-port",
                                            "standalone-",
                                            "tls-",
                                            "dir",
                                            "dbfilename",
                                            "encryption-",
                                            "cluster-announce-",
                                            "replica-announce",
                                            "slave-announce",
                                            "cluster-zone",
                                            "cluster-weight",
                                            "requirepass"};
  const std::string lower = Lowercase(name);
  return std::ranges::none_of(kPrefixes, [&](auto prefix) { return lower.starts_with(prefix); });
}

// Settings that decide what becomes of keys have to be alike on all nodes, also on one that starts later.
void KeepSettingsOfKeys(Stage& stage) {
  constexpr std::string_view kPrefixes[] = {"notify-keyspace-events",
                                            "maxmemory",
                                            "lfu-",
                                            "hash-max-",
                                            "set-max-",
                                            "zset-max-",
                                            "list-",
                                            "stream-",
                                            "hll-",
                                            "proto-max-bulk-len"};
  constexpr std::string_view kFormerWord = "ziplist";
  const Words& args = stage.call().args;
  for (size_t i = 2; i + 1 < args.size(); i += 2) {
    std::string name = Lowercase(args[i]);
    if (std::ranges::none_of(kPrefixes, [&](auto prefix) { return name.starts_with(prefix); }))
      continue;
    if (const size_t at = name.find(kFormerWord); at != std::string::npos)
      name.replace(at, kFormerWord.size(), "listpack");
    stage.state().services().cluster->Share(ClusterText::kSetting, name, args[i + 1]);
  }
}

void WriteWithoutArguments(std::string_view entry, ReplyWriter& reply) {
  constexpr size_t kWordsField = 3;
  const std::vector<std::string_view> fields = ElementsOf(entry);
  reply.Array(fields.size());
  for (size_t i = 0; i < fields.size(); ++i) {
    if (i == kWordsField) reply.Array(1);
    reply.Raw(i == kWordsField ? ElementsOf(fields[i]).front() : fields[i]);
  }
}

// The newest entries of all nodes.
void PlanSlowlog(Stage& stage) {
  constexpr int64_t kUsualCount = 10;
  if (!HasAllReplies(stage, Nodes::kAll)) return;
  std::multimap<int64_t, std::string_view, std::greater<>> by_time;
  for (const std::string& answer : stage.answers()) {
    const std::vector<std::string_view> entries = ElementsOf(answer);
    if (entries.empty()) continue;
    // An earlier release tells no microseconds.
    const std::vector<std::string_view> times_us = Split(TextOf(entries.back()), ' ');
    for (size_t i = 0; i < entries.size(); ++i) {
      const std::vector<std::string_view> fields = ElementsOf(entries[i]);
      if (fields.size() < 2) continue;
      const auto time_us = i < times_us.size() ? ParseInt64(times_us[i]) : std::nullopt;
      by_time.emplace(time_us.value_or(IntegerOf(fields[1]) * 1'000'000), entries[i]);
    }
  }
  const Words& args = stage.call().args;
  const int64_t wanted = args.size() > 2 ? ParseInt64(args[2]).value_or(0) : kUsualCount;
  while (wanted >= 0 && std::ssize(by_time) > wanted) by_time.erase(std::prev(by_time.end()));
  stage.ReplyBy([&](ReplyWriter& reply) {
    reply.Array(by_time.size());
    for (const auto& [time, entry] : by_time)
      MaySeeAllKeys(stage.client()) ? reply.Raw(entry) : WriteWithoutArguments(entry, reply);
  });
}

// Each node tells of a command how many calls took at most 1, 2, 4 … microseconds.
void PlanLatencyHistogram(Stage& stage) {
  if (!HasAllReplies(stage, Nodes::kAll)) return;
  struct Histogram {
    int64_t calls = 0;
    std::map<int64_t, int64_t> calls_by_bound;  // not cumulative
  };
  std::map<std::string_view, Histogram> histograms;
  for (const std::string& answer : stage.answers()) {
    const std::vector<std::string_view> commands = ElementsOf(answer);
    for (size_t i = 0; i + 1 < commands.size(); i += 2) {
      const std::vector<std::string_view> figures = ElementsOf(commands[i + 1]);
      if (figures.size() < 4) continue;
      Histogram& sum = histograms[TextOf(commands[i])];
      sum.calls += IntegerOf(figures[1]);
      const std::vector<std::string_view> buckets = ElementsOf(figures[3]);
      int64_t below = 0;
      for (size_t b = 0; b + 1 < buckets.size(); b += 2) {
        const int64_t calls = IntegerOf(buckets[b + 1]);
        sum.calls_by_bound[IntegerOf(buckets[b])] += calls - std::exchange(below, calls);
      }
    }
  }
  stage.ReplyBy([&](ReplyWriter& reply) {
    reply.Map(histograms.size());
    for (const auto& [name, sum] : histograms) {
      reply.Bulk(name);
      reply.Map(2);
      reply.Bulk("calls");
      reply.Integer(sum.calls);
      reply.Bulk("histogram_usec");
      reply.Map(sum.calls_by_bound.size());
      int64_t so_far = 0;
      for (const auto& [bound_us, calls] : sum.calls_by_bound) {
        reply.Integer(bound_us);
        reply.Integer(so_far += calls);
      }
    }
  });
}

// The call whose reply shows what this one has changed. Empty: the indexes.
Words DigestedCallOf(const Call& call) {
  switch (call.command->spec.fanout) {
    case Fanout::kSetUser:
      return {"ACL", "GETUSER", call.args[2]};
    case Fanout::kSetConfig:
      return {"ACL", "GETUSER", "default"};
    case Fanout::kDeleteUsers:
      return {"ACL", "GETUSER", call.args.back()};
    case Fanout::kLoadLibrary:
    case Fanout::kChangeLibraries:
      return {"FUNCTION", "DUMP"};
    case Fanout::kChangePools:
      return {"POOL", "LIST"};
    default:
      return {};
  }
}

struct SpreadingChange final : PlanState {
  std::string reply;
  UnixMs until;
};

void CompareDigests(Stage& stage) {
  auto& change = stage.StateAs<SpreadingChange>();
  std::vector<std::string>& answers = stage.answers();
  std::erase(answers, "");
  const bool is_same = std::ranges::adjacent_find(answers, std::not_equal_to()) == answers.end();
  if (is_same || stage.state().shard().now() >= change.until)
    return stage.Reply(std::move(change.reply));
  stage.OnNodes(Nodes::kAllThatAnswer, Step::Op::kDigest, DigestedCallOf(stage.call()));
}

// Users, libraries and indexes reach other nodes with the topology, a heartbeat after its commit. The reply
// waits for that, since the client's next connection may be to any node.
void AwaitSharedText(Stage& stage, std::string reply) {
  constexpr int64_t kPatienceMs = 1000;
  auto& change = stage.StateAs<SpreadingChange>();
  change.reply = std::move(reply);
  change.until = UnixMs(stage.state().shard().now().value() + kPatienceMs);
  stage.OnNodes(Nodes::kAllThatAnswer, Step::Op::kDigest, DigestedCallOf(stage.call()));
  stage.GoOnWith(CompareDigests);
}

void PlanConfigSet(Stage& stage) {
  const Words& args = stage.call().args;
  if (stage.number() == 0) return stage.OnNodes(Nodes::kThis, Step::Op::kNodeCommand, args);
  if (stage.PassesOnError()) return;
  if (stage.number() > 1 || !SetsSharedConfig(stage.argv())) {
    KeepSettingsOfKeys(stage);
    if (SetsPassword(stage.command(), stage.argv()))
      return AwaitSharedText(stage, std::move(stage.answers()[0]));
    return stage.Reply(std::move(stage.answers()[0]));
  }
  Words shared = {args[0], args[1]};
  for (size_t i = 2; i + 1 < args.size(); i += 2) {
    if (IsSharedConfig(args[i])) shared.insert(shared.end(), {args[i], args[i + 1]});
  }
  stage.OnNodes(Nodes::kAll, Step::Op::kNodeCommand, std::move(shared));
}

void PlanSharedText(Stage& stage) {
  if (stage.HasAsked(Nodes::kThis) && !stage.PassesOnError())
    AwaitSharedText(stage, std::move(stage.answers()[0]));
}

}  // namespace

bool SetsSharedConfig(Argv argv) {
  for (size_t i = 2; i + 1 < argv.size(); i += 2) {
    if (IsSharedConfig(argv[i])) return true;
  }
  return false;
}

void PlanFetchScript(Stage& stage) {
  if (stage.number() == 0) {
    return stage.OnNodes(Nodes::kAllThatAnswer, Step::Op::kNodeCommand,
                         {"SCRIPT", "SHOW", stage.call().args[0]});
  }
  const auto text = std::ranges::find_if(
      stage.answers(), [](const std::string& one) { return one.starts_with('$'); });
  if (stage.number() > 1 || text == stage.answers().end()) return stage.Reply({});
  stage.OnNodes(Nodes::kThis, Step::Op::kNodeCommand,
                {"SCRIPT", "LOAD", std::string(TextOf(*text))});
}

void PlanAwaitSharedText(Stage& stage) {
  AwaitSharedText(stage, {});
}

bool ChangesSharedText(const Command& command) {
  const Fanout fanout = command.spec.fanout;
  return (fanout >= Fanout::kSetUser && fanout <= Fanout::kChangePools) ||
         (command.spec.group == torc::Group::kSearch && command.Has(kWrite));
}

bool NeedsMetadataLock(const ShardState& state, const Command& command, Argv argv) {
  if (command.reach != Reach::kProcess) return false;
  return ChangesSharedText(command) || command.Has(kReloadsMetadata) ||
         SetsPassword(command, argv) ||
         (command.Flushes() && !state.services().process->indexes->empty());
}

Plan NodePlanOf(const Command& command) {
  if (ChangesSharedText(command)) return PlanSharedText;
  switch (command.spec.fanout) {
    case Fanout::kEverywhere:
    case Fanout::kReachable:
      return PlanEverywhere;
    case Fanout::kAnywhere:
      return PlanAnywhere;
    case Fanout::kUnion:
      return PlanChannels;
    case Fanout::kAddArrays:
    case Fanout::kOrArrays:
      return PlanAddedArrays;
    case Fanout::kJoinLines:
      return PlanClientList;
    case Fanout::kNewestEntries:
      return PlanSlowlog;
    case Fanout::kHistograms:
      return PlanLatencyHistogram;
    case Fanout::kPublish:
      return PlanPublish;
    case Fanout::kCountPatterns:
      return PlanPatternCount;
    case Fanout::kTrack:
    case Fanout::kMonitor:
      return PlanListen;
    case Fanout::kSetConfig:
      return PlanConfigSet;
    case Fanout::kChangeHotKeys:
      return PlanHotkeysChange;
    case Fanout::kHotKeys:
      return PlanHotkeysGet;
    case Fanout::kUsage:
      return PlanUsage;
    case Fanout::kWorkload:
      return PlanWorkload;
    case Fanout::kInfo:
      return PlanInfo;
    default:
      return nullptr;
  }
}

}  // namespace torc::cluster

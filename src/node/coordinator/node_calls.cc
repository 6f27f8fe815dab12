#include "node/coordinator/node_calls.h"

#include <algorithm>
#include <map>

#include "base/hash.h"
#include "base/text.h"
#include "command/cluster/available_keys.h"
#include "command/index_control.h"
#include "command/observers/process_totals.h"
#include "node/coordinator/partition_round.h"
#include "node/coordinator/plan.h"
#include "node/search/search_answers.h"
#include "node/wire/txn_times.h"

namespace torc::cluster {
namespace {

// A reply has only the seconds of its entries, so their microseconds follow it, as one string.
void AddSlowlogTimes(const Services& services, Session* proxy) {
  const size_t count = ElementsOf(proxy->replies.bytes().view()).size();
  const auto& entries = GatheredLog(services, &Services::slowlog).entries();
  std::string times;
  for (size_t i = 0; i < std::min(count, entries.size()); ++i)
    times += std::to_string(entries[i].unix_time_us) + " ";
  if (count > 0) ReplyWriter(&proxy->replies.bytes(), proxy->protocol).Bulk(times);
}

std::string RunNodeCommand(const ShardState& state, const Step& step) {
  const Services& services = state.services();
  const std::vector<std::string_view> argv = ViewsOf(step.args);
  const Command* const command = CommandOf(*state.parts.commands, argv);
  const auto is_allowed = [&] {
    if (step.op == Step::Op::kDigest) return command->Has(kShowsMetadata);
    return command->Has(kAnswersNodes) ||
           (NodePlanOf(*command) != nullptr && !ListensToNodes(*command));
  };
  if (command == nullptr || !is_allowed()) return std::string(kNotRunForNodes);
  // It stands in for the client, whose rights were checked where it is connected.
  Session proxy;
  proxy.id = ClientId(step.client);
  proxy.db = step.db;
  proxy.authenticated = true;
  proxy.standalone = true;
  // But which keys an index covers is known only to the handler, which runs on the client's node.
  if (command->spec.group == torc::Group::kSearch && services.clients != nullptr) {
    const Session* const client = services.clients->SessionOf(proxy.id);
    if (client == nullptr) return "-ERR the client has gone\r\n";
    proxy.user = client->user;
  }
  state.shard().BeginBatch();
  RunHandler(services, proxy, *command, argv, state.shard().now());
  if (command->Is(Fanout::kNewestEntries)) AddSlowlogTimes(services, &proxy);
  // A report does not say how many keys were asked for.
  if (command->Is(Fanout::kHotKeys) && services.stats->hot_keys != nullptr) {
    const auto count = static_cast<int64_t>(services.stats->hot_keys->settings().count);
    ReplyWriter(&proxy.replies.bytes(), proxy.protocol).Integer(count);
  }
  if (proxy.close_after_reply && services.clients != nullptr) {
    if (Session* const client = services.clients->SessionOf(proxy.id))
      client->close_after_reply = true;
  }
  return std::string(proxy.replies.bytes().view());
}

size_t PublishOrCount(const Services& services, const Step& step) {
  if (step.args.size() != 3) return 0;
  const ChannelKind kind = EqualsIgnoreCase(step.args[0], "SPUBLISH") ? ChannelKind::kShardChannel
                                                                      : ChannelKind::kChannel;
  if (step.op == Step::Op::kPublish)
    return PublishToAll(services, kind, step.args[1], step.args[2]);
  size_t count = 0;
  for (const Services* shard : services.process->shards) {
    count += shard->pubsub->ReceiverCount(kind, step.args[1]);
  }
  return count;
}

std::string PatternsOf(const Services& services) {
  const std::vector<std::string_view> patterns = AllChannels(services, ChannelKind::kPattern);
  Buffer bytes;
  ReplyWriter writer(&bytes, 2);
  writer.Array(patterns.size());
  for (const std::string_view pattern : patterns) writer.Bulk(pattern);
  return std::string(bytes.view());
}

NodeFigures FiguresOf(const ShardState& state) {
  NodeFigures figures;
  if (const ServerControl* const server = state.services().process->server) {
    figures.blocked_clients = server->BlockedClientCount();
  }
  figures.blocked_clients += state.shared().blocked_standalone_clients;
  for (const ShardState* shard : state.shards()) {
    figures.partitions_led += shard->groups.CountLed();
    Keyspace& keyspace = shard->keyspace();
    for (const DbIndex db : keyspace.NonEmptyDatabases()) {
      const int64_t ttl_ms = keyspace.sampler().AverageTtlMs(db, state.shard().now());
      figures.databases.push_back({db, keyspace.KeyCount(db), keyspace.usage().ExpiryCount(db),
                                   static_cast<uint64_t>(std::max<int64_t>(ttl_ms, 0))});
    }
  }
  for (uint32_t i = 0; i < DatabasesOfNode(state.parts.options->command); ++i) {
    const AvailableCounts counts = CountAvailable(state.services().cluster, DbIndex(i));
    if (counts.keys == 0) continue;
    const int64_t ttl_ms =
        AvailableAverageTtlMs(state.services().cluster, DbIndex(i), state.shard().now());
    figures.databases.push_back(
        {DbIndex(i), counts.keys, counts.expiries, static_cast<uint64_t>(ttl_ms)});
  }
  return figures;
}

std::string DigestOf(const ShardState& state, const Step& step) {
  if (!step.args.empty()) return std::to_string(HashBytes(RunNodeCommand(state, step), 0));
  uint64_t digest = 0;
  for (const std::string& index : state.services().process->indexes->Save())
    digest = HashBytes(index, digest);
  return std::to_string(digest);
}

std::string AnswerToNodeStep(ShardState& state, const Step& step) {
  const Services& services = state.services();
  switch (step.op) {
    case Step::Op::kNodeCommand:
      return RunNodeCommand(state, step);
    case Step::Op::kDigest:
      return DigestOf(state, step);
    case Step::Op::kCount:
    case Step::Op::kList:
      return AnswerRoundOfNode(state, step);
    case Step::Op::kSearch:
      return AnswerSearchOfNode(&state, step);
    case Step::Op::kPublish:
    case Step::Op::kCountReceivers:
      return std::to_string(PublishOrCount(services, step));
    case Step::Op::kAvailable:
      return state.available.Serve(step);
    case Step::Op::kPatterns:
      return PatternsOf(services);
    case Step::Op::kFigures:
      return EncodeNodeFigures(FiguresOf(state));
    default:
      return {};
  }
}

// Whether the step was sent before this node's last stall. If its sender still waits, it sends it again.
bool RefusesAsStale(CallLink* link, const CallMessage& call) {
  const Step& step = call.steps[0];
  if (step.op != Step::Op::kAvailable || step.stall() == 0) return false;
  const uint64_t stall = link->state().shared().stalls.NameOfLast(link->now());
  if (step.stall() == stall) return false;
  link->Send(call.from, {.kind = CallMessage::Kind::kNodeAnswer,
                         .id = call.id,
                         .serial = call.serial,
                         .verdict = CallMessage::Verdict::kLost,
                         .answers = {std::to_string(stall)}});
  return true;
}

bool NodeCallNeedsAll(const CallMessage& call) {
  return std::ranges::any_of(call.steps, [](const Step& step) {
    return step.op != Step::Op::kPublish && step.op != Step::Op::kCountReceivers;
  });
}

// Whether the call counts keys and has to wait. It would miss a transaction whose client has its reply,
// but whose intents are not applied yet.
bool NodeCallAwaitsIntents(const CallLink& link, const CallMessage& call, MonoUs arrived) {
  if (call.steps.empty() || call.steps[0].op != Step::Op::kFigures) return false;
  const MonoUs first = link.now() - kIntentAwaitedUs;
  return std::ranges::any_of(link.state().shards(), [=](const ShardState* shard) {
    return shard->locks.HasPrepared(first, arrived);
  });
}

}  // namespace

NodeCalls::NodeCalls(CallLink* link, RemoteListeners* listeners)
    : link_(link), listeners_(listeners) {
  link->Serve({CallMessage::Kind::kNodeCall}, {.needs_all_shards = NodeCallNeedsAll},
              [this](CallMessage&& call) { ServeOrDefer(std::move(call), link_->now()); });
}

void NodeCalls::ServeOrDefer(CallMessage&& call, MonoUs arrived) {
  if (!NodeCallAwaitsIntents(*link_, call, arrived)) return Serve(call);
  deferred_.emplace_back(std::move(call), arrived);
  due_ = link_->now() + kIntentLookUs;
}

void NodeCalls::ServeDeferred() {
  if (deferred_.empty() || !link_->state().shard().exclusive()) return;
  due_ = MonoUs(INT64_MAX);
  for (auto& [call, arrived] : std::exchange(deferred_, {})) ServeOrDefer(std::move(call), arrived);
}

void NodeCalls::Serve(const CallMessage& call) {
  if (call.steps.empty() || RefusesAsStale(link_, call)) return;
  if (call.steps[0].op == Step::Op::kListen) listeners_->Listen(call.from.node, call.steps[0]);
  const Step::Op op = call.steps[0].op;
  const bool reads_partitions =
      op == Step::Op::kSearch || op == Step::Op::kCount || op == Step::Op::kList;
  // Nobody waits for the answer, and rows would be lost to their cursor.
  if (call.serial == 0 && reads_partitions) return;
  std::string answer = AnswerToNodeStep(link_->state(), call.steps[0]);
  if (call.serial == 0) return;
  if (answer.size() > kTxnBytesMax) answer = "-ERR the reply of another node is too large\r\n";
  link_->SendWhenKept(call.from,
                      {.kind = CallMessage::Kind::kNodeAnswer,
                       .id = call.id,
                       .serial = call.serial,
                       .answers = {std::move(answer)}},
                      reads_partitions ? CallLink::IfLost::kEmptied : CallLink::IfLost::kDropped);
}

}  // namespace torc::cluster

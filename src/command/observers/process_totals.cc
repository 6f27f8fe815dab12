#include "command/observers/process_totals.h"

#include <algorithm>
#include <string>
#include <unordered_set>
#include <utility>

namespace torc {

CommandFigures TotalFigures(const Services& services, const Command& command) {
  CommandFigures total;
  for (const Services* shard : services.process->shards) {
    const CommandFigures& figures = shard->stats->by_command[command.index];
    total.calls += figures.calls;
    total.duration_ns += figures.duration_ns;
    total.rejected_calls += figures.rejected_calls;
    total.failed_calls += figures.failed_calls;
    if (figures.latency.count() > 0) total.latency.Merge(figures.latency);
    total.waited_calls += figures.waited_calls;
    total.waited_runs += figures.waited_runs;
  }
  // A forwarded call has run on another node.
  total.latency.RemoveShortest(
      std::min(total.waited_runs, total.latency.count() - total.waited_calls));
  return total;
}

CommandStats TotalStats(const Services& services) {
  CommandStats total;
  total.memory_at_start_bytes = services.process->shards.front()->stats->memory_at_start_bytes;
  for (const Services* shard : services.process->shards) {
    const CommandStats& stats = *shard->stats;
    for (const auto& [word, count] : stats.errors) total.errors[word] += count;
    for (const auto& [cause, figures] : stats.waits) {
      total.waits[cause].calls += figures.calls;
      total.waits[cause].duration_ns += figures.duration_ns;
    }
    total.total_errors += stats.total_errors;
    total.total_calls += stats.total_calls;
    total.NoteMemory(stats.memory_peak_bytes);
  }
  return total;
}

CommandLog& GatheredLog(const Services& services, CommandLog* Services::*log) {
  CommandLog& gathered = *(services.process->shards.front()->*log);
  for (const Services* shard : services.process->shards) {
    if (shard->*log != &gathered) gathered.TakeFrom(*(shard->*log));
  }
  return gathered;
}

std::vector<std::string_view> AllChannels(const Services& services, ChannelKind kind) {
  std::vector<std::string_view> names;
  std::unordered_set<std::string_view> known;
  const bool may_repeat = services.process->shards.size() > 1;
  for (const Services* shard : services.process->shards) {
    shard->pubsub->ForEach(kind, [&](const Channel& channel) {
      if (!may_repeat || known.insert(channel.name).second) names.push_back(channel.name);
    });
  }
  return names;
}

size_t CountChannels(const Services& services, ChannelKind kind) {
  return services.router == nullptr ? services.pubsub->Count(kind)
                                    : AllChannels(services, kind).size();
}

void OnFirstShard(const Services& services, std::function<void()> work) {
  const bool here = services.router == nullptr || services.process->exclusive ||
                    services.keyspace->shard_index() == 0;
  here ? work() : services.router->Notify(0, std::move(work));
}

size_t PublishToAll(const Services& services, ChannelKind kind, std::string_view channel,
                    std::string_view message, Audience audience) {
  size_t receivers = services.pubsub->Publish(kind, channel, message, audience);
  if (services.router == nullptr) [[likely]]
    return receivers;
  for (size_t i = 0; i < services.process->shards.size(); ++i) {
    const Services& shard = *(services.process->shards)[i];
    if (&shard == &services) continue;
    const size_t count = shard.pubsub->ReceiverCount(kind, channel);
    receivers += count;
    if (count == 0) continue;
    // Also with the process to itself: what others have published before may still be on its way.
    services.router->Notify(
        i, [pubsub = shard.pubsub, kind, audience, to = std::string(channel),
            text = std::string(message)] { pubsub->Publish(kind, to, text, audience); });
  }
  return receivers;
}

}  // namespace torc

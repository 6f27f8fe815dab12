#pragma once

// What commands tell of the process where each shard counts for itself. Whoever asks has all
// shards to itself, or there is one.

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "command/pubsub.h"
#include "command/services.h"
#include "command/session/subscriptions.h"
#include "command/stats/command_stats.h"

namespace torc {

// The figures of one command.
CommandFigures TotalFigures(const Services& services, const Command& command);
// All but those of single commands.
CommandStats TotalStats(const Services& services);
// One of their logs of commands, with the entries of all shards in order: they move to the first's.
CommandLog& GatheredLog(const Services& services, CommandLog* Services::*log);

// Every name that somebody on any shard is subscribed to, once, in no order. As long as nobody
// subscribes or unsubscribes.
std::vector<std::string_view> AllChannels(const Services& services, ChannelKind kind);
size_t CountChannels(const Services& services, ChannelKind kind);

// Runs `work` where what the process keeps by the way (ACL LOG, the latency monitor) may be
// changed: at once on the first shard's thread or with all shards borrowed, else soon on that
// thread.
void OnFirstShard(const Services& services, std::function<void()> work);

// Sends a message to its subscribers on all shards; returns how many there are. To be called from
// any shard, at any time: what concerns another shard's sessions is delivered there, soon.
size_t PublishToAll(const Services& services, ChannelKind kind, std::string_view channel,
                    std::string_view message, Audience audience = Audience::kAll);

}  // namespace torc

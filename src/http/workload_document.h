#pragma once

// /v1/workload: what the cache holds and who uses it, as JSON, for the page at / and for scripts. On a node
// with a standalone port it is the whole cluster's. Names are those of the commands' replies with _ for -.
//
//   time_unix_ms   when it was asked
//   stats          POOL STATS
//   prefixes       POOL PREFIXES
//   clients        of CLIENT LIST, the busy ones: those with a command in the last ten seconds, but for
//                  the HTTP port's own monitoring. Of more than 1,000, those with the most commands
//                  for each second of their age
//   busy_clients   how many there are in all
//   users          ACL USAGE: {"default": {"tot_cmds": …}}
//   failed         {"clients": "NOPERM …"}: the error of each part that is null
//
// Pure.

#include <cstdint>
#include <string>
#include <vector>

#include "torc/reply.h"

namespace torc {

// What to ask for.
std::vector<std::vector<std::string>> WorkloadCommands();
// Of the replies, in the same order.
std::string WorkloadJson(const std::vector<Reply>& replies, int64_t now_unix_ms);

}  // namespace torc

#pragma once

// /v1/status: what the server knows of itself at this moment as JSON, for the page at / and for
// scripts. It is asked for by commands, and names are those of their replies with _ for -.
//
//   time_unix_ms        when it was asked
//   info                the fields of INFO; of those that there are several of, these:
//   databases, shards,  {"0": {…}}
//   replicas
//   types, errors       {"string": {"keys": …, "bytes": …}}, {"WRONGTYPE": {"count": …}}
//   progress            {"save": {"unit": "keys", "percent": …}}: the long tasks under way
//   commands            {"get": {"calls": …, "usec": …}}, as INFO COMMANDSTATS
//   latency_us          {"get": [[16, 2], [32, 7]]}: 7 calls took 32 µs or less, as LATENCY HISTOGRAM
//   slowlog             the last entries, the newest first
//   hotkeys             HOTKEYS GET, with [key, figure] pairs; null while it has not been started
//   cluster             {"info": {…}, "nodes": [{…}], "health": {…}, "zone": "…"}, the zone of this
//                       node; null where there is no cluster
//   failed              {"slowlog": "NOPERM …"}: the error of each part that is null for one
//
// Pure.

#include <cstdint>
#include <string>
#include <vector>

#include "torc/reply.h"

namespace torc {

// What to ask for.
std::vector<std::vector<std::string>> StatusCommands();
// Of the replies, in the same order. The first must not be an error.
std::string StatusJson(const std::vector<Reply>& replies, int64_t now_unix_ms);

}  // namespace torc

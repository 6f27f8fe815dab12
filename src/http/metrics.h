#pragma once

// The server's figures in Prometheus's text format. They are those of INFO and its kin, asked for by
// commands; what redis_exporter tells too has the name and value that it gives it, so its dashboards
// and alerts work. Names that begin with torc_ are our own. Pure.

#include <cstdint>
#include <string>
#include <vector>

#include "torc/reply.h"

namespace torc {

// Prefixes are parts of keys.
enum class KeyNames : bool { kHidden, kShown };
// What to ask for.
std::vector<std::vector<std::string>> MetricsCommands(KeyNames names = KeyNames::kShown);
// Of the replies, in the same order. The first must not be an error; others may, and lack then.
std::string MetricsText(const std::vector<Reply>& replies, int64_t now_unix_s);

}  // namespace torc

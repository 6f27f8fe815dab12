#pragma once

// A command over the indexes of several nodes, as rounds. In each round one request is answered for
// every partition exactly once, by whichever nodes lead them (node/txn/search_plans.cc); the answers
// make the next request, or the reply. Nothing is kept between rounds but their bytes (FORMAT.md).

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "command/arg_cursor.h"

namespace torc {

struct Command;
struct IndexSpec;
struct Services;
struct Session;
class ShardIndexes;

inline constexpr std::string_view kSearchInsideTransaction =
    "ERR In a cluster an index cannot be read inside a transaction or a script";

struct SearchClient {
  const Services* services = nullptr;
  const Session* session = nullptr;
  const Command* command = nullptr;
  Argv argv{};
};

// One of the three is set.
struct SearchRound {
  std::string reply{};
  std::string request{};
  std::optional<std::vector<std::string>> keys{};  // that FT.DROPINDEX DD is to delete
};

// FT.SEARCH, FT.AGGREGATE, FT.HYBRID, FT.TAGVALS, FT.INFO and FT.DROPINDEX DD.
bool RunsInRounds(const Command& command, Argv argv);
// `request` is empty at first, and then the last round's.
SearchRound NextSearchRound(const SearchClient& client, std::string_view request,
                            std::span<const std::string> answers);
// Whether the index of a request has been dropped or altered since.
bool IsSearchOutdated(const SearchClient& client, std::string_view request);
// With the shards of the partitions borrowed. Nothing if this node has no such definition, or has not
// indexed them yet: then it has worked on that for a slice.
std::optional<std::string> AnswerSearchRound(const Services& services, DbIndex db, Argv argv,
                                             std::string_view request,
                                             const std::vector<bool>& partitions);

std::vector<std::string> DocumentKeys(const IndexSpec& spec, std::span<ShardIndexes* const> shards,
                                      const std::vector<bool>& partitions);
// An error if the index would cover available keys, which it cannot see; else empty.
std::string_view RefusalOfAvailableKeys(const Services& services, const IndexSpec& spec);

}  // namespace torc

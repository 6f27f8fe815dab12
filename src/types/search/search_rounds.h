#pragma once

// A command over the indexes of several nodes, as rounds. In each round one request is answered for
// every partition exactly once, by whichever nodes lead them (node/coordinator/search_plans.cc); the answers
// make the next request, or the reply. Both are jobs (run/query_job.h): each call here works for a
// slice, and is repeated until the work is done.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "command/spec/arg_cursor.h"
#include "ds/partition_set.h"

namespace torc {

struct Command;
struct IndexSpec;
struct Services;
struct Session;

inline constexpr std::string_view kSearchInsideTransaction =
    "ERR In a cluster an index cannot be read inside a transaction or a script";

// --- The client's node

struct SearchClient {
  const Services* services = nullptr;
  const Session* session = nullptr;
  const Command* command = nullptr;
  Argv argv{};
  uint64_t random = 0;  // tells the next request from all others
};

// At most one of the three is set. None: the conclusion is not done.
struct SearchRound {
  std::string reply{};
  std::string request{};
  std::optional<std::vector<std::string>> keys{};  // that FT.DROPINDEX DD is to delete
};

// FT.SEARCH, FT.AGGREGATE, FT.HYBRID, FT.TAGVALS, FT.INFO and FT.DROPINDEX DD.
bool RunsInRounds(const Command& command, Argv argv);
SearchRound FirstSearchRound(const SearchClient& client);
// Whether the index of a request has been dropped or altered since.
bool IsSearchOutdated(const SearchClient& client, std::string_view request);
// The reply to a query whose time limit has passed; else empty.
std::string TimeoutOfSearch(const SearchClient& client, std::string_view request);
// `pieces`: those of all answers, in the first call; null in the later ones.
SearchRound ConcludeSearchRound(const SearchClient& client, std::string_view request,
                                std::vector<std::string>* pieces);
// For FT.DEL in that database: what TYPE says of a key that it deletes; empty if it deletes none of
// that name. An error's message is the client's reply.
StatusOr<std::string_view> TypeOfDocument(const SearchClient& client, DbIndex db);
// The end of FT.DROPINDEX DD, with all shards borrowed.
void DropIndexByName(const Services& services, DbIndex db, std::string_view name);
// An error if the index would cover available keys, which it cannot see; else empty.
std::string_view RefusalOfAvailableKeys(const Services& services, const IndexSpec& spec);

// --- FT.CURSOR (cursor_commands.cc)

// The reply, or else a request for the other nodes: this one does not have the cursor.
SearchRound FirstCursorRound(const SearchClient& client);
// The reply; empty if this node does not have the cursor.
std::string AnswerCursorRequest(const Services& services, std::string_view request);
// The reply if no node has it.
std::string UnansweredCursorRequest(const Services& services, std::string_view request);

// --- A node that answers (round_answers.cc)

struct AskedPartitions {
  // By partition: the term in which this node leads it, if it is asked for; else 0.
  std::vector<uint64_t> terms{};
  PartitionSet readable{};            // those of them that no transaction has locked
  std::optional<PartitionId> only{};  // if the step is a partition's
};

struct AnswerPiece {
  enum class Kind : char { kNone = '-', kBusy = '~', kMore = '>', kLast = '+' };
  Kind kind = Kind::kNone;  // kNone: this node has no such index, or none of the partitions
  PartitionSet partitions{};
  uint64_t run = 0;     // the same for all pieces of an answer
  uint32_t number = 0;  // of those before it
  std::string bytes{};
};

// With the shards of the partitions borrowed.
AnswerPiece AnswerSearchRound(const Services& services, DbIndex db, Argv argv,
                              std::string_view request, AskedPartitions asked);

}  // namespace torc

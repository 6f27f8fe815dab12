#pragma once

// What a query does alike on one server and over a cluster.

#include <absl/container/btree_set.h>

#include <functional>
#include <string>

#include "command/users/acl_user.h"
#include "types/search/index/selection_run.h"
#include "types/search/indexes.h"
#include "types/search/run/query_job.h"
#include "types/search/search_call.h"

namespace torc {

inline constexpr std::string_view kSearchInsideTransaction =
    "ERR In a cluster an index cannot be read inside a transaction or a script";

struct SearchClient {
  const Services* services = nullptr;
  const Session* session = nullptr;
  const Command* command = nullptr;
  Argv argv{};
};

// Whether a call needs the documents of all partitions: the queries, FT.INFO and FT.DROPINDEX DD.
bool ReadsWholeIndex(const Command& command, Argv argv);
// What it needs of them. kStats: the counts of its words, and then hits.
enum class IndexNeed : uint8_t { kStats, kHits, kTags, kFigures, kKeys };
struct CheckedQuery {
  const IndexSpec* spec = nullptr;
  IndexNeed need = IndexNeed::kHits;
  CallScope scope{};
  int64_t timeout_ms = 0;  // 0: none
};
// Checks the rights and the words of such a call. An error's message is the client's reply.
StatusOr<CheckedQuery> CheckQuery(const SearchClient& client);
// An error if the index would cover available keys, which it cannot see; else empty.
std::string_view RefusalOfAvailableKeys(const Services& services, const IndexSpec& spec);

// As those of search_call.h.
ParsedCall ParseProfileCall(Argv argv, const IndexDefinition& definition, const CallScope& scope);
ParsedCall ParseSpellcheckCall(Argv argv, const IndexDefinition& definition,
                               const CallScope& scope);
ParsedCall ParseGetCall(Argv argv, std::string_view name);
// `argv`: any command that is a SearchCall, by its own name.
ParsedCall ParseQueryCall(Argv argv, std::string_view name, const IndexDefinition& definition,
                          const CallScope& scope);
// The same for a job's own words, which also gets their time limit.
ParsedCall ParseQueryCall(QueryJob& job, std::string_view name);

// 0: no limit.
inline int64_t TimeoutMsOf(const SearchCall& call, const CallScope& scope) {
  return call.selections()[0].query.timeout_ms.value_or(scope.settings.timeout_ms);
}
inline bool HasTimedOut(int64_t timeout_ms, int64_t elapsed_ns) {
  return timeout_ms > 0 && elapsed_ns / kNsPerMs >= timeout_ms;
}

// Gives the call the next of a selection's hits; `*left` begins as its limit. False if it takes no more.
bool GiveHit(SearchCall& call, size_t selection, const SelectionTotals& totals, Hit hit,
             uint64_t* left, Status* status);

inline std::string UserNameOf(const Session& session) {
  return session.user == nullptr ? "" : session.user->name();
}

// What a job knows of its client, who may go before it ends.
struct QueryReplyTo {
  static QueryReplyTo Of(const Services& services, const Session& session);
  int protocol = 2;
  CursorTable* cursors = nullptr;
  std::string user{};
  Clock* clock = nullptr;
};
// Into the job's output.
void ReplyToQuery(SearchCall& call, const QueryReplyTo& client, uint64_t total,
                  const TermStats& stats, QueryJob& job);

// --- FT.TAGVALS
// An error's message is the client's reply.
StatusOr<FieldIndex> TagFieldOf(const IndexSpec& spec, std::string_view name);
// Those that a document of the job's views has, once for each view.
void ForEachTag(QueryJob& job, const std::function<void(std::string tag)>& visit);
using TagSet = absl::btree_set<std::string, TextLess>;
void AddTag(std::string tag, Pace& pace, TagSet* tags);
void ReplyTags(TagSet tags, Pace& pace, ReplyWriter& reply);

// --- FT.CURSOR
struct CursorRequest {
  bool reads = false;  // else it deletes
  int protocol = 2;
  std::string owner{};
  uint64_t id = 0;
  uint64_t count = 0;
};
// Nothing, having replied an error, if the call is wrong or not allowed.
std::optional<CursorRequest> ParseCursorCall(const SearchClient& client, ReplyWriter& reply);
bool HasCursor(const Services& services, const CursorRequest& request);
void ServeCursor(const Services& services, const CursorRequest& request, ReplyWriter& reply);

}  // namespace torc

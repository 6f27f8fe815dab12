#pragma once

// What a query does alike on one server and over a cluster.

#include <string>

#include "command/users/acl_user.h"
#include "types/search/index/selection_run.h"
#include "types/search/indexes.h"
#include "types/search/run/query_job.h"
#include "types/search/search_call.h"

namespace torc {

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

}  // namespace torc

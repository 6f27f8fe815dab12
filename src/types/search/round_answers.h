#pragma once

// The two halves of a round, as the bodies of jobs. One server runs both in the same job.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "types/search/query_commands.h"
#include "types/search/search_wire.h"

namespace torc {

// Gives the answer for the job's views, a large one in several parts.
void AnswerRound(QueryJob& job, const RoundRequest& request,
                 const std::function<void(const SearchAnswer& part, bool is_last)>& give);
// Writes the reply into the job's output; after statistics, the next request.
void ConcludeRound(QueryJob& job, const QueryReplyTo& client, RoundRequest request,
                   std::vector<std::string> pieces);

// Null unless this node has the very definition.
std::shared_ptr<const IndexSpec> SpecOfRequest(const Services& services, DbIndex db,
                                               const RoundRequest& request);
CallScope ScopeOfRequest(const Services& services, DbIndex db, const RoundRequest& request);
std::optional<FieldIndex> TagFieldOf(const IndexSpec& spec, std::string_view name);

}  // namespace torc

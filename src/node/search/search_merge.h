#pragma once

// What the client's node makes of all answers to a round of a query.

#include <string>
#include <vector>

#include "node/wire/search_wire.h"

namespace torc::cluster {

// The body of a job. Its output is the client's reply; after statistics the next request, or an error.
void MergeRound(QueryJob& job, const QueryReplyTo& client, RoundRequest request,
                std::vector<std::string> pieces);
// Adds up statistics and figures, and joins keys. An error's message is the client's reply.
StatusOr<SearchAnswer> AddUpAnswers(std::vector<std::string>& pieces, Pace& pace);

}  // namespace torc::cluster

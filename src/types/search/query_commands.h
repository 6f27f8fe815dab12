#pragma once

// What a query does alike on one server and over a cluster.

#include <string>

#include "types/search/index/selection_run.h"
#include "types/search/indexes.h"
#include "types/search/search_call.h"

namespace torc {

// `argv`: FT.SEARCH, FT.AGGREGATE or FT.HYBRID, by its own name.
ParsedCall ParseQueryCall(Argv argv, std::string_view name, const IndexDefinition& definition);

// Gives the call the next of a selection's hits; `*left` begins as its limit. False if it takes no more.
bool GiveHit(SearchCall& call, size_t selection, const SelectionTotals& totals, Hit hit,
             uint64_t* left, Status* status);
void ReplyToQuery(SearchCall& call, const Services& services, const Session& session,
                  uint64_t total, ReplyWriter& reply, Pace& pace);

}  // namespace torc

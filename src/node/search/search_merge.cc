#include "node/search/search_merge.h"

#include <algorithm>
#include <utility>

namespace torc::cluster {
namespace {

constexpr std::string_view kMalformedRound = "ERR Another node has sent a malformed answer";

// Decodes and frees the pieces one by one, until `take` returns an error.
Status ForEachAnswer(std::vector<std::string>& pieces, Pace& pace,
                     const std::function<Status(SearchAnswer& answer)>& take) {
  for (size_t i = 0; i < pieces.size() && !pace.is_stopped(); ++i) {
    const std::string bytes = std::move(pieces[i]);
    std::optional<SearchAnswer> answer = DecodeSearchAnswer(bytes);
    if (!answer || !answer->error.empty())
      return Status::InvalidArgument(answer ? answer->error : std::string(kMalformedRound));
    pace.Step(bytes.size() / 2);
    TORC_RETURN_IF_ERROR(take(*answer));
  }
  return Status::Ok();
}

// The hits of all nodes for one selection.
struct GatheredHits {
  // Gives them to the call in their order, and keeps none.
  Status GiveTo(SearchCall& call, size_t place, Pace& pace) {
    const Selection& selection = call.selections()[place];
    SortHits(selection, &hits, pace);
    if (selection.query.nearest) totals.count = hits.size();
    Status status;
    bool takes_more = true;
    for (uint64_t left = selection.limit; !hits.empty(); hits.pop_front()) {
      Hit& hit = hits.front().hit;
      if (hit.values.size() != selection.loads.size() || hit.all.size() % 2 != 0)
        return Status::InvalidArgument(std::string(kMalformedRound));
      pace.Step(30 * (1 + hit.values.size() + hit.all.size()));
      takes_more = takes_more && !pace.is_stopped() &&
                   GiveHit(call, place, totals, std::move(hit), &left, &status);
    }
    return status;
  }

  SelectionTotals totals;
  std::deque<RankedHit> hits;
};

Status MergeHits(QueryJob& job, const QueryReplyTo& client, const RoundRequest& request,
                 std::vector<std::string>& pieces) {
  const ParsedCall parsed = ParseQueryCall(job, request.command);
  if (!parsed.ok()) return parsed.status();
  SearchCall& call = **parsed;
  const Selection& first = call.selections()[0];
  const bool needs_all_at_once = call.selections().size() > 1 || first.query.nearest ||
                                 first.limit != Selection::kNoLimit ||
                                 first.scorer == Scorer::kBm25StdNorm;
  std::vector<GatheredHits> all(call.selections().size());
  TORC_RETURN_IF_ERROR(ForEachAnswer(pieces, job, [&](SearchAnswer& answer) {
    for (size_t i = 0; i < std::min(all.size(), answer.selections.size()); ++i) {
      SelectionAnswer& part = answer.selections[i];
      all[i].totals.count += part.totals.count;
      all[i].totals.score_max = std::max(all[i].totals.score_max, part.totals.score_max);
      std::ranges::move(part.hits, std::back_inserter(all[i].hits));
    }
    return needs_all_at_once ? Status::Ok() : all[0].GiveTo(call, 0, job);
  }));
  for (size_t i = 0; i < all.size(); ++i) TORC_RETURN_IF_ERROR(all[i].GiveTo(call, i, job));
  ReplyToQuery(call, client, all[0].totals.count,
               request.stats.empty() ? TermStats() : request.stats[0], job);
  return Status::Ok();
}

Status MergeTags(QueryJob& job, std::vector<std::string>& pieces, ReplyWriter& reply) {
  TagSet tags;
  TORC_RETURN_IF_ERROR(ForEachAnswer(pieces, job, [&](SearchAnswer& answer) {
    for (std::string& tag : answer.texts) AddTag(std::move(tag), job, &tags);
    return Status::Ok();
  }));
  ReplyTags(std::move(tags), job, reply);
  return Status::Ok();
}

Status MergeSum(QueryJob& job, const QueryReplyTo& client, RoundRequest request,
                std::vector<std::string>& pieces, ReplyWriter& reply) {
  StatusOr<SearchAnswer> sum = AddUpAnswers(pieces, job);
  if (!sum.ok()) return sum.status();
  if (request.kind == IndexNeed::kFigures) {
    ReplyIndexInfo(job.spec(), sum->figures, *client.cursors, reply);
    return Status::Ok();
  }
  request.kind = IndexNeed::kHits;
  ++request.random;
  request.stats = std::move(sum->stats);
  job.output().Append(EncodeRoundRequest(request));
  return Status::Ok();
}

}  // namespace

StatusOr<SearchAnswer> AddUpAnswers(std::vector<std::string>& pieces, Pace& pace) {
  SearchAnswer sum;
  TORC_RETURN_IF_ERROR(ForEachAnswer(pieces, pace, [&](SearchAnswer& answer) {
    sum.stats.resize(std::max(sum.stats.size(), answer.stats.size()));
    for (size_t i = 0; i < answer.stats.size(); ++i)
      sum.stats[i].Add(std::move(answer.stats[i]), pace);
    std::ranges::move(answer.texts, std::back_inserter(sum.texts));
    for (size_t i = 0; i < sum.figures.counts.size(); ++i)
      sum.figures.counts[i] += answer.figures.counts[i];
    if (!answer.figures.last_error.empty()) {
      sum.figures.last_error = std::move(answer.figures.last_error);
      sum.figures.last_error_key = std::move(answer.figures.last_error_key);
    }
    return Status::Ok();
  }));
  return sum;
}

void MergeRound(QueryJob& job, const QueryReplyTo& client, RoundRequest request,
                std::vector<std::string> pieces) {
  ReplyWriter reply(&job.output(), client.protocol);
  const IndexNeed kind = request.kind;
  const Status status = kind == IndexNeed::kHits ? MergeHits(job, client, request, pieces)
                        : kind == IndexNeed::kTags
                            ? MergeTags(job, pieces, reply)
                            : MergeSum(job, client, std::move(request), pieces, reply);
  if (!status.ok()) reply.Error(status.message());
}

}  // namespace torc::cluster

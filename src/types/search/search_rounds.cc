#include "types/search/search_rounds.h"

#include <absl/container/btree_set.h>

#include <algorithm>
#include <utility>

#include "command/cluster/cluster_interface.h"
#include "resp/resp_text.h"
#include "types/search/round_answers.h"

namespace torc {
namespace {

using RoundKind = RoundRequest::Kind;

constexpr std::string_view kMalformedRound = "ERR Another node has sent a malformed answer";

SearchRound RoundWithError(std::string_view error) {
  return {.reply = EncodedError(error)};
}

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

Status ConcludeHits(QueryJob& job, const QueryReplyTo& client, const RoundRequest& request,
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

Status ConcludeTags(QueryJob& job, std::vector<std::string>& pieces, ReplyWriter& reply) {
  constexpr uint64_t kUnitsOfTag = 30;
  absl::btree_set<std::string, TextLess> tags;
  TORC_RETURN_IF_ERROR(ForEachAnswer(pieces, job, [&](SearchAnswer& answer) {
    for (std::string& tag : answer.texts) {
      tags.insert(std::move(tag));
      job.Step(kUnitsOfTag);
    }
    return Status::Ok();
  }));
  reply.Set(tags.size());
  for (; !tags.empty(); tags.erase(tags.begin()), job.Step(kUnitsOfTag)) reply.Bulk(*tags.begin());
  return Status::Ok();
}

StatusOr<SearchAnswer> SumOfAnswers(std::vector<std::string>& pieces, Pace& pace) {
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

Status ConcludeSum(QueryJob& job, const QueryReplyTo& client, RoundRequest request,
                   std::vector<std::string>& pieces, ReplyWriter& reply) {
  StatusOr<SearchAnswer> sum = SumOfAnswers(pieces, job);
  if (!sum.ok()) return sum.status();
  if (request.kind == RoundKind::kFigures) {
    ReplyIndexInfo(job.spec(), sum->figures, *client.cursors, reply);
    return Status::Ok();
  }
  request.kind = RoundKind::kHits;
  ++request.random;
  request.stats = std::move(sum->stats);
  job.output().Append(EncodeRoundRequest(request));
  return Status::Ok();
}

}  // namespace

void ConcludeRound(QueryJob& job, const QueryReplyTo& client, RoundRequest request,
                   std::vector<std::string> pieces) {
  ReplyWriter reply(&job.output(), client.protocol);
  const RoundKind kind = request.kind;
  const Status status = kind == RoundKind::kHits ? ConcludeHits(job, client, request, pieces)
                        : kind == RoundKind::kTags
                            ? ConcludeTags(job, pieces, reply)
                            : ConcludeSum(job, client, std::move(request), pieces, reply);
  if (!status.ok()) reply.Error(status.message());
}

bool RunsInRounds(const Command& command, Argv argv) {
  if (command.spec.group != Group::kSearch) return false;
  if (command.spec.name == "ft.dropindex")
    return argv.size() == 3 && EqualsIgnoreCase(argv[2], "DD");
  return command.Has(kMayYield) || command.spec.name == "ft.info";
}

SearchRound FirstSearchRound(const SearchClient& client) {
  const std::string_view name = client.command->spec.name;
  const uint16_t use = name == "ft.dropindex" ? kKeyAccess | kKeyDelete : kKeyAccess;
  const auto record = Indexes::Of(*client.services)
                          .Open(*client.session, *client.command, client.argv, client.argv[1], use);
  if (!record.ok()) return RoundWithError(record.status().message());
  const IndexSpec& spec = *(*record)->spec;
  RoundRequest request{RoundKind::kHits, std::string(name), spec.name, spec.fingerprint,
                       client.random};
  const std::string_view refusal = RefusalOfAvailableKeys(*client.services, spec);
  const CallScope scope = CallScope::Of(*client.services, spec.db);
  request.began_ns = static_cast<uint64_t>(scope.began_ns);
  if (name == "ft.info") {
    request.kind = RoundKind::kFigures;
  } else if (!refusal.empty()) {
    return RoundWithError(refusal);
  } else if (name == "ft.dropindex") {
    request.kind = RoundKind::kKeys;
  } else if (name == "ft.tagvals") {
    if (!TagFieldOf(spec, client.argv[2]))
      return RoundWithError(spec.definition.Find(client.argv[2]) ? "Not a tag field"
                                                                 : "No such field");
    request.kind = RoundKind::kTags;
    request.timeout_ms = static_cast<uint64_t>(scope.settings.timeout_ms);
  } else {
    const ParsedCall parsed = ParseQueryCall(client.argv, name, spec.definition, scope);
    if (!parsed.ok()) return RoundWithError(parsed.status().message());
    request.dialect = static_cast<uint64_t>(scope.settings.dialect);
    request.timeout_ms = static_cast<uint64_t>(TimeoutMsOf(**parsed, scope));
    ++spec.use_count;
    if (std::ranges::any_of((*parsed)->selections(), NeedsTermStats))
      request.kind = RoundKind::kStats;
  }
  return {.request = EncodeRoundRequest(request)};
}

bool IsSearchOutdated(const SearchClient& client, std::string_view request) {
  const std::optional<RoundRequest> asked = DecodeRoundRequest(request);
  return !asked || SpecOfRequest(*client.services, client.session->db, *asked) == nullptr;
}

std::string TimeoutOfSearch(const SearchClient& client, std::string_view request) {
  const std::optional<RoundRequest> asked = DecodeRoundRequest(request);
  const int64_t now_ns = client.services->process->clock->MonoNs();
  const bool is_over = asked && HasTimedOut(static_cast<int64_t>(asked->timeout_ms),
                                            now_ns - static_cast<int64_t>(asked->began_ns));
  return is_over ? EncodedError(kQueryTimedOut) : "";
}

SearchRound ConcludeSearchRound(const SearchClient& client, std::string_view request,
                                std::vector<std::string>* pieces) {
  const Services& services = *client.services;
  std::optional<RoundRequest> asked = DecodeRoundRequest(request);
  const auto spec = asked ? SpecOfRequest(services, client.session->db, *asked) : nullptr;
  if (spec == nullptr) return FirstSearchRound(client);
  const RoundKind kind = asked->kind;
  if (kind == RoundKind::kKeys) {
    SteadyPace pace;
    StatusOr<SearchAnswer> sum = SumOfAnswers(*pieces, pace);
    return sum.ok() ? SearchRound{.keys = std::move(sum->texts)}
                    : RoundWithError(sum.status().message());
  }
  QueryJobs& jobs = Indexes::Of(services).jobs(services);
  const QueryJobs::Key key{QueryJobs::Key::Kind::kConclusion, asked->random};
  if (pieces != nullptr) {
    auto made = std::make_unique<QueryJob>(services.process->clock, spec, client.argv);
    made->scope = ScopeOfRequest(services, spec->db, *asked);
    jobs.Add(key, std::move(made),
             [to = QueryReplyTo::Of(services, *client.session), round = *std::move(asked),
              all = std::move(*pieces)](QueryJob& job) mutable {
               ConcludeRound(job, to, std::move(round), std::move(all));
             });
  }
  QueryJob* const job = jobs.Find(key);
  if (job == nullptr) return FirstSearchRound(client);
  const QueryJob::State state = job->RunSlice(services.process->options->long_command_slice_us);
  if (state == QueryJob::State::kRunning) return {};
  std::string bytes = state == QueryJob::State::kDone ? std::string(job->output().view())
                                                      : EncodedError(kQueryTimedOut);
  jobs.Remove(key);
  const bool is_request = kind == RoundKind::kStats && !bytes.starts_with('-');
  return is_request ? SearchRound{.request = std::move(bytes)}
                    : SearchRound{.reply = std::move(bytes)};
}

StatusOr<std::string_view> TypeOfDocument(const SearchClient& client, DbIndex db) {
  Session caller;
  caller.db = db;
  caller.user = client.session->user;
  const auto record =
      Indexes::Of(*client.services).Open(caller, *client.command, client.argv, client.argv[1]);
  if (!record.ok()) return record.status();
  const IndexSpec& spec = *(*record)->spec;
  if (!spec.HasPrefixOf(client.argv[2])) return std::string_view();
  return std::string_view(spec.definition.on_json ? "ReJSON-RL" : "hash");
}

void DropIndexByName(const Services& services, DbIndex db, std::string_view name) {
  Indexes& indexes = Indexes::Of(services);
  if (const Indexes::Record* const record = indexes.Find(db, name))
    indexes.Drop(services, *record->spec);
}

std::string_view RefusalOfAvailableKeys(const Services& services, const IndexSpec& spec) {
  if (services.cluster == nullptr || services.cluster->cluster_map().policy == nullptr) return {};
  const std::vector<std::string>& prefixes = spec.definition.prefixes;
  for (const AvailableRule& rule : services.cluster->cluster_map().policy->rules) {
    const auto overlaps = [&](const std::string& prefix) {
      return prefix.starts_with(rule.prefix) || rule.prefix.starts_with(prefix);
    };
    if (rule.db == spec.db && (prefixes.empty() || std::ranges::any_of(prefixes, overlaps)))
      return "ERR An index cannot cover available keys: give it a PREFIX that no available key has";
  }
  return {};
}

}  // namespace torc

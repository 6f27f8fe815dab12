#include "types/search/search_rounds.h"

#include <algorithm>
#include <set>
#include <utility>

#include "command/cluster/cluster_interface.h"
#include "resp/resp_text.h"
#include "types/search/query_commands.h"
#include "types/search/search_wire.h"

namespace torc {
namespace {

using RoundKind = RoundRequest::Kind;

// Of indexing, by a node that cannot answer yet.
constexpr int64_t kRoundSliceNs = 500'000;
// Of the texts that one node sends; the cluster's own limit for a message is twice that.
constexpr size_t kRoundBytesMax = size_t{64} << 20;
constexpr std::string_view kMalformedRound = "ERR Another node has sent a malformed answer";

SearchRound RoundWithError(std::string_view error) {
  return {.reply = EncodedError(error)};
}

template <typename Write>
SearchRound RoundWithReply(const SearchClient& client, const Write& write) {
  Buffer bytes;
  ReplyWriter reply(&bytes, client.session->protocol);
  write(reply);
  return {.reply = std::string(bytes.view())};
}

const IndexSpec* SpecOfRequest(const Services& services, DbIndex db, const RoundRequest& request) {
  const Indexes::Record* const record = Indexes::Of(services).Find(db, request.index);
  const bool is_same = record != nullptr && record->spec->fingerprint == request.fingerprint;
  return is_same ? record->spec.get() : nullptr;
}

std::optional<FieldIndex> TagFieldOf(const IndexSpec& spec, std::string_view name) {
  const std::optional<FieldIndex> field = spec.definition.Find(name);
  return field && spec.definition.fields[*field].kind == IndexField::Kind::kTag ? field
                                                                                : std::nullopt;
}

// --- A node answers

struct RoundAtNode {
  const IndexSpec& spec;
  std::span<ShardIndexes* const> shards;
  const PartitionMask& mask;
  UnixMs now;
};

std::vector<std::string> TagsOfField(const RoundAtNode& round, FieldIndex field) {
  std::vector<std::string> tags;
  const std::string prefix = TagKey(field, "");
  const QueryNode nothing;
  SteadyPace pace;
  for (ShardIndexes* shard : round.shards) {
    const ShardIndex& index = shard->Of(round.spec);
    const Matcher matcher(&index, nothing, &round.mask, round.now, &pace);
    index.terms().ForEachWithPrefix(prefix, [&](TermId id) {
      const TermDictionary::Term& term = index.terms()[id];
      if (std::ranges::any_of(term.documents,
                              [&](DocumentId one) { return matcher.IsVisible(one); }))
        tags.push_back(term.key.substr(prefix.size()));
    });
  }
  return tags;
}

size_t BytesOfHit(const Hit& hit) {
  size_t bytes = sizeof(hit) + hit.key.size();
  for (const auto& value : hit.values) bytes += sizeof(value) + (value ? value->size() : 0);
  for (const std::string& text : hit.all) bytes += sizeof(std::string) + text.size();
  return bytes;
}

SearchAnswer AnswerToQuery(const RoundAtNode& round, const RoundRequest& request, Argv argv) {
  const ParsedCall parsed = ParseQueryCall(argv, request.command, round.spec.definition);
  if (!parsed.ok()) return {.error = parsed.status().message()};
  SearchAnswer answer;
  SteadyPace pace;
  size_t bytes = 0;
  for (const Selection& selection : (*parsed)->selections()) {
    SelectionRun run(round.spec, &selection, round.shards, &round.mask, round.now, &pace);
    if (request.kind == RoundKind::kStats) {
      answer.stats.push_back(run.Stats());
      continue;
    }
    const size_t place = answer.selections.size();
    SelectionAnswer& found = answer.selections.emplace_back();
    found.totals = run.Rank(place < request.stats.size() ? request.stats[place] : TermStats());
    run.Load([&](RankedHit one) {
      bytes += BytesOfHit(found.hits.emplace_back(std::move(one)).hit);
      return bytes <= kRoundBytesMax;
    });
  }
  if (bytes <= kRoundBytesMax) return answer;
  return {.error = "ERR In a cluster a query can fetch at most 64 MB from each node"};
}

// --- The client's node goes on

SearchRound FirstRound(const SearchClient& client) {
  const std::string_view name = client.command->spec.name;
  const uint16_t use = name == "ft.dropindex" ? kKeyAccess | kKeyDelete : kKeyAccess;
  const auto record = Indexes::Of(*client.services)
                          .Open(*client.session, *client.command, client.argv, client.argv[1], use);
  if (!record.ok()) return RoundWithError(record.status().message());
  const IndexSpec& spec = *(*record)->spec;
  RoundRequest request{RoundKind::kHits, std::string(name), spec.name, spec.fingerprint};
  const std::string_view refusal = RefusalOfAvailableKeys(*client.services, spec);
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
  } else {
    const ParsedCall parsed = ParseQueryCall(client.argv, name, spec.definition);
    if (!parsed.ok()) return RoundWithError(parsed.status().message());
    ++spec.use_count;
    if (std::ranges::any_of((*parsed)->selections(), NeedsTermStats))
      request.kind = RoundKind::kStats;
  }
  return {.request = EncodeRoundRequest(request)};
}

SearchRound ReplyOfHits(const SearchClient& client, const IndexSpec& spec,
                        std::vector<SearchAnswer> answers) {
  const ParsedCall parsed = ParseQueryCall(client.argv, client.command->spec.name, spec.definition);
  if (!parsed.ok()) return RoundWithError(parsed.status().message());
  SearchCall& call = **parsed;
  SteadyPace pace;
  uint64_t total = 0;
  Status status;
  for (size_t i = 0; i < call.selections().size() && status.ok(); ++i) {
    const Selection& selection = call.selections()[i];
    SelectionAnswer all;
    for (SearchAnswer& answer : answers) {
      if (i >= answer.selections.size()) return RoundWithError(kMalformedRound);
      all.totals.count += answer.selections[i].totals.count;
      all.totals.score_max = std::max(all.totals.score_max, answer.selections[i].totals.score_max);
      std::ranges::move(answer.selections[i].hits, std::back_inserter(all.hits));
    }
    SortHits(selection, &all.hits, pace);
    if (i == 0) total = selection.query.nearest ? all.hits.size() : all.totals.count;
    uint64_t left = selection.limit;
    for (RankedHit& one : all.hits) {
      if (one.hit.values.size() != selection.loads.size() || one.hit.all.size() % 2 != 0)
        return RoundWithError(kMalformedRound);
      if (!GiveHit(call, i, all.totals, std::move(one.hit), &left, &status)) break;
    }
  }
  if (!status.ok()) return RoundWithError(status.message());
  return RoundWithReply(client, [&](ReplyWriter& reply) {
    ReplyToQuery(call, *client.services, *client.session, total, reply, pace);
  });
}

SearchAnswer SumOfAnswers(std::vector<SearchAnswer> answers) {
  SearchAnswer sum;
  for (SearchAnswer& answer : answers) {
    sum.stats.resize(std::max(sum.stats.size(), answer.stats.size()));
    for (size_t i = 0; i < answer.stats.size(); ++i) sum.stats[i].Add(answer.stats[i]);
    std::ranges::move(answer.texts, std::back_inserter(sum.texts));
    for (size_t i = 0; i < sum.figures.counts.size(); ++i)
      sum.figures.counts[i] += answer.figures.counts[i];
    if (answer.figures.last_error.empty()) continue;
    sum.figures.last_error = std::move(answer.figures.last_error);
    sum.figures.last_error_key = std::move(answer.figures.last_error_key);
  }
  return sum;
}

}  // namespace

bool RunsInRounds(const Command& command, Argv argv) {
  if (command.spec.group != Group::kSearch) return false;
  if (command.spec.name == "ft.dropindex")
    return argv.size() == 3 && EqualsIgnoreCase(argv[2], "DD");
  return command.Has(kMayYield) || command.spec.name == "ft.info";
}

bool IsSearchOutdated(const SearchClient& client, std::string_view request) {
  const std::optional<RoundRequest> asked = DecodeRoundRequest(request);
  return !asked || SpecOfRequest(*client.services, client.session->db, *asked) == nullptr;
}

SearchRound NextSearchRound(const SearchClient& client, std::string_view request,
                            std::span<const std::string> answers) {
  std::optional<RoundRequest> asked = DecodeRoundRequest(request);
  const IndexSpec* const spec =
      asked ? SpecOfRequest(*client.services, client.session->db, *asked) : nullptr;
  if (spec == nullptr) return FirstRound(client);
  std::vector<SearchAnswer> decoded;
  for (const std::string& bytes : answers) {
    std::optional<SearchAnswer> answer = DecodeSearchAnswer(bytes);
    if (!answer || !answer->error.empty())
      return RoundWithError(answer ? answer->error : kMalformedRound);
    decoded.push_back(*std::move(answer));
  }
  if (asked->kind == RoundKind::kHits) return ReplyOfHits(client, *spec, std::move(decoded));
  SearchAnswer sum = SumOfAnswers(std::move(decoded));
  if (asked->kind == RoundKind::kKeys) return {.keys = std::move(sum.texts)};
  if (asked->kind == RoundKind::kStats) {
    asked->kind = RoundKind::kHits;
    asked->stats = std::move(sum.stats);
    return {.request = EncodeRoundRequest(*asked)};
  }
  return RoundWithReply(client, [&](ReplyWriter& reply) {
    if (asked->kind == RoundKind::kFigures)
      return ReplyIndexInfo(*spec, sum.figures, Indexes::Of(*client.services).cursors().size(),
                            reply);
    const std::set<std::string_view> tags(sum.texts.begin(), sum.texts.end());
    reply.Set(tags.size());
    for (const std::string_view tag : tags) reply.Bulk(tag);
  });
}

std::optional<std::string> AnswerSearchRound(const Services& services, DbIndex db, Argv argv,
                                             std::string_view request,
                                             const std::vector<bool>& partitions) {
  const std::optional<RoundRequest> asked = DecodeRoundRequest(request);
  const IndexSpec* const spec = asked ? SpecOfRequest(services, db, *asked) : nullptr;
  if (spec == nullptr || (argv.size() < 3 && asked->kind != RoundKind::kFigures))
    return std::nullopt;
  Indexes& indexes = Indexes::Of(services);
  if (asked->kind == RoundKind::kFigures)
    return EncodeSearchAnswer(
        {.figures = FiguresOfIndex(*spec, indexes.ShardsOf(partitions), partitions)});
  Clock& clock = *services.process->clock;
  const int64_t end_ns = clock.MonoNs() + kRoundSliceNs;
  const auto shards =
      indexes.CatchUp(services, *spec, partitions, [&] { return clock.MonoNs() < end_ns; });
  if (shards.status().code() == StatusCode::kUnavailable) return std::nullopt;
  if (!shards.ok()) return EncodeSearchAnswer({.error = shards.status().message()});
  const RoundAtNode round{*spec, *shards, partitions, services.keyspace->now()};
  if (asked->kind == RoundKind::kKeys)
    return EncodeSearchAnswer({.texts = DocumentKeys(*spec, *shards, partitions)});
  if (asked->kind != RoundKind::kTags)
    return EncodeSearchAnswer(AnswerToQuery(round, *asked, argv));
  const std::optional<FieldIndex> field = TagFieldOf(*spec, argv[2]);
  return field ? std::optional(EncodeSearchAnswer({.texts = TagsOfField(round, *field)}))
               : std::nullopt;
}

std::vector<std::string> DocumentKeys(const IndexSpec& spec, std::span<ShardIndexes* const> shards,
                                      const std::vector<bool>& partitions) {
  std::vector<std::string> keys;
  for (ShardIndexes* shard : shards) {
    const ShardIndex& index = shard->Of(spec);
    for (const Document& document : index.documents()) {
      if (index.IsCurrent(document) && partitions[document.partition.value()])
        keys.push_back(document.key);
    }
  }
  return keys;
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

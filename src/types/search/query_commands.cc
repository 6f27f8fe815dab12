// The commands that read an index. In a cluster those that need its documents run as rounds
// (search_rounds.h), and reach these handlers only inside a transaction.

#include "types/search/query_commands.h"

#include <algorithm>
#include <utility>

#include "command/acl/acl_user.h"
#include "command/yielder.h"
#include "types/search/search_commands.h"
#include "types/search/search_rounds.h"

namespace torc {
namespace {

constexpr int kDefaultDialect = 1;

std::string CursorOwnerOf(const Session& session) {
  return session.user == nullptr ? "" : session.user->name();
}

// Keeps background work off the indexes while a query yields.
class IndexPins {
 public:
  IndexPins(const IndexSpec& spec, std::span<ShardIndexes* const> shards) {
    for (ShardIndexes* shard : shards) ++indexes_.emplace_back(&shard->Of(spec))->reader_count;
  }
  ~IndexPins() {
    for (ShardIndex* index : indexes_) --index->reader_count;
  }
  IndexPins(const IndexPins&) = delete;
  IndexPins& operator=(const IndexPins&) = delete;

 private:
  std::vector<ShardIndex*> indexes_;
};

PartitionMask AllPartitionsOf(const CommandContext& context) {
  context.TellsData();
  PartitionMask all(static_cast<size_t>(context.services.process->dataset->partition_count()),
                    true);
  return all;
}

// Null, having replied an error, if the call cannot run here.
std::shared_ptr<const IndexSpec> SpecToQuery(CommandContext& context) {
  const auto record = Indexes::Of(context.services)
                          .Open(context.session, context.command, context.argv, context.argv[1]);
  if (!record.ok()) {
    context.reply.Error(record.status().message());
    return nullptr;
  }
  if (context.services.cluster == nullptr || !RunsInRounds(context.command, context.argv))
    return (*record)->spec;
  context.reply.Error(kSearchInsideTransaction);
  return nullptr;
}

// Writers go on meanwhile.
StatusOr<std::vector<ShardIndexes*>> CatchUpYielding(CommandContext& context, const IndexSpec& spec,
                                                     const PartitionMask& all) {
  constexpr uint64_t kUnitsOfPass = 10'000;
  Yielder yielder(context);
  return Indexes::Of(context.services).CatchUp(context.services, spec, all, [&] {
    yielder.Step(kUnitsOfPass);
    return true;
  });
}

void RunQuery(CommandContext& context, ArgCursor /*args*/) {
  const std::shared_ptr<const IndexSpec> spec = SpecToQuery(context);
  if (spec == nullptr) return;
  const ParsedCall parsed =
      ParseQueryCall(context.argv, context.command.spec.name, spec->definition);
  if (!parsed.ok()) return context.reply.Error(parsed.status().message());
  SearchCall& call = **parsed;
  ++spec->use_count;
  const PartitionMask all = AllPartitionsOf(context);
  const auto shards = CatchUpYielding(context, *spec, all);
  if (!shards.ok()) return context.reply.Error(shards.status().message());
  const IndexPins pins(*spec, *shards);
  Yielder yielder(context);
  yielder.LockEverything();
  uint64_t total = 0;
  Status status;
  for (size_t i = 0; i < call.selections().size() && status.ok(); ++i) {
    const Selection& selection = call.selections()[i];
    SelectionRun run(*spec, &selection, *shards, &all, context.services.keyspace->now(), &yielder);
    const SelectionTotals totals = run.Rank(run.Stats());
    if (i == 0) total = totals.count;
    uint64_t left = selection.limit;
    run.Load([&](RankedHit one) {
      return GiveHit(call, i, totals, std::move(one.hit), &left, &status);
    });
  }
  if (!status.ok()) return context.reply.Error(status.message());
  ReplyToQuery(call, context.services, context.session, total, context.reply, yielder);
}

// FT.INFO and FT.TAGVALS: one round, which this process answers.
void RunOneRound(CommandContext& context, ArgCursor /*args*/) {
  const std::shared_ptr<const IndexSpec> spec = SpecToQuery(context);
  if (spec == nullptr) return;
  const PartitionMask all = AllPartitionsOf(context);
  if (context.command.Has(kMayYield)) {
    const auto shards = CatchUpYielding(context, *spec, all);
    if (!shards.ok()) return context.reply.Error(shards.status().message());
  }
  const SearchClient client{&context.services, &context.session, &context.command, context.argv};
  SearchRound round = NextSearchRound(client, {}, {});
  while (!round.request.empty()) {
    const auto answer =
        AnswerSearchRound(context.services, spec->db, context.argv, round.request, all);
    if (answer) round = NextSearchRound(client, round.request, {&*answer, 1});
  }
  context.reply.Raw(round.reply);
}

// FT.EXPLAIN and FT.EXPLAINCLI.
void Explain(CommandContext& context, ArgCursor /*args*/) {
  const std::shared_ptr<const IndexSpec> spec = SpecToQuery(context);
  if (spec == nullptr) return;
  const ParsedCall parsed = ParseSearchCall(context.argv, spec->definition, kDefaultDialect);
  if (!parsed.ok()) return context.reply.Error(parsed.status().message());
  const std::string text = ExplainQuery((*parsed)->selections()[0].query, spec->definition);
  if (context.command.spec.name == "ft.explain") return context.reply.Bulk(text);
  const std::vector<std::string_view> lines = Split(text, '\n');
  context.reply.Array(lines.size());
  for (const std::string_view line : lines) context.reply.Bulk(line);
}

// FT.CURSOR READ and FT.CURSOR DEL.
void UseCursor(CommandContext& context, ArgCursor args) {
  const bool reads = context.command.spec.name == "read";
  const std::string_view name = args.Next();
  const auto id = static_cast<uint64_t>(args.IntegerIn(0, INT64_MAX, "Bad cursor ID"));
  const int64_t count =
      reads && args.Take("COUNT") ? args.IntegerIn(0, INT64_MAX, "Bad value for COUNT") : 0;
  if (!args.Done(context.reply)) return;
  Indexes& indexes = Indexes::Of(context.services);
  const auto record = indexes.Open(context.session, context.command, context.argv, name);
  if (!record.ok()) return context.reply.Error(record.status().message());
  const std::string owner = CursorOwnerOf(context.session);
  if (!reads) return indexes.cursors().Delete(owner, id, context.reply);
  indexes.cursors().Read(owner, id, static_cast<uint64_t>(count),
                         context.services.process->clock->MonoNs() / kNsPerMs, context.reply);
}

void RefuseLeftOut(CommandContext& context, ArgCursor /*args*/) {
  context.reply.Error("ERR " + Uppercase(context.command.spec.name) + " is not supported by Torc");
}

}  // namespace

ParsedCall ParseQueryCall(Argv argv, std::string_view name, const IndexDefinition& definition) {
  if (EqualsIgnoreCase(name, "ft.search"))
    return ParseSearchCall(argv, definition, kDefaultDialect);
  if (EqualsIgnoreCase(name, "ft.hybrid"))
    return ParseHybridCall(argv, definition, kDefaultDialect);
  return ParseAggregateCall(argv, definition, kDefaultDialect);
}

bool GiveHit(SearchCall& call, size_t selection, const SelectionTotals& totals, Hit hit,
             uint64_t* left, Status* status) {
  if (*left == 0) return false;
  --*left;
  if (call.selections()[selection].scorer == Scorer::kBm25StdNorm && totals.score_max > 0)
    hit.score /= totals.score_max;
  *status = call.Take(selection, std::move(hit));
  return status->ok();
}

void ReplyToQuery(SearchCall& call, const Services& services, const Session& session,
                  uint64_t total, ReplyWriter& reply, Pace& pace) {
  call.Reply({.reply = &reply,
              .pace = &pace,
              .total = total,
              .cursors = &Indexes::Of(services).cursors(),
              .cursor_owner = CursorOwnerOf(session),
              .now_ms = services.process->clock->MonoNs() / kNsPerMs});
}

std::unique_ptr<IndexControl> MakeIndexes(const ProcessServices* process, uint64_t seed) {
  return std::make_unique<Indexes>(process, seed);
}

void RegisterQueryCommands(CommandRegistry& registry) {
  const auto add = [&](std::string_view name, Arity arity, uint32_t flags, Handler handler,
                       std::string_view syntax, std::string_view summary) {
    registry.Add(SearchSpec(name, arity, kReadonly | flags, syntax, summary), handler);
  };
  constexpr std::string_view kQuerySyntax = "index query [option [option ...]]";
  add("ft.search", AtLeast(3), kMayYield, RunQuery, kQuerySyntax,
      "Finds the documents that match a query.");
  add("ft.aggregate", AtLeast(3), kMayYield, RunQuery, kQuerySyntax,
      "Groups, computes, filters and sorts the documents that match a query.");
  add("ft.hybrid", AtLeast(3), kMayYield, RunQuery,
      "index SEARCH query VSIM field vector [option [option ...]]",
      "Combines the results of a text query and a vector query.");
  add("ft.tagvals", Exactly(3), kMayYield, RunOneRound, "index field",
      "Lists the tags of a field.");
  add("ft.info", Exactly(2), 0, RunOneRound, "index",
      "Returns the definition and figures of an index.");
  add("ft.explain", AtLeast(3), 0, Explain, kQuerySyntax, "Shows how a query is understood.");
  add("ft.explaincli", AtLeast(3), 0, Explain, kQuerySyntax,
      "Shows how a query is understood, by lines.");
  registry.Add(SearchSpec("ft.cursor", AtLeast(2), 0, "", "Reads the rest of an aggregation."),
               nullptr);
  for (CommandSpec spec :
       {SearchSpec("read", AtLeast(4), kReadonly, "index cursor [COUNT count]",
                   "Returns the next rows."),
        SearchSpec("del", Exactly(4), kReadonly, "index cursor", "Deletes a cursor.")}) {
    spec.parent = "ft.cursor";
    registry.Add(spec, UseCursor);
  }
  for (const std::string_view name :
       {"ft.config", "ft.dictadd", "ft.dictdel", "ft.dictdump", "ft.profile", "ft.spellcheck",
        "ft.sugadd", "ft.sugdel", "ft.sugget", "ft.suglen", "ft.syndump", "ft.synupdate"}) {
    add(name, AtLeast(1), 0, RefuseLeftOut, "", "Not supported.");
  }
}

}  // namespace torc

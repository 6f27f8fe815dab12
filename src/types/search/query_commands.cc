// The commands that read an index. In a cluster those that need its documents reach these
// handlers only inside a transaction.

#include "types/search/query_commands.h"

#include <algorithm>
#include <utility>

#include "types/search/index_info.h"
#include "types/search/search_commands.h"

namespace torc {
namespace {

constexpr uint64_t kUnitsOfListedTag = 30;

QueryJobs::Key JobKeyOf(const Session& session) {
  return {QueryJobs::Key::Kind::kClient, session.id.value(), session.commands};
}

// Null, having replied an error, if the call cannot run here.
std::shared_ptr<const IndexSpec> SpecToQuery(CommandContext& context) {
  const auto record = Indexes::Of(context.services)
                          .Open(context.session, context.command, context.argv, context.argv[1]);
  if (!record.ok()) {
    context.reply.Error(record.status().message());
    return nullptr;
  }
  if (context.services.cluster == nullptr || !ReadsWholeIndex(context.command, context.argv))
    return (*record)->spec;
  context.reply.Error(kSearchInsideTransaction);
  return nullptr;
}

void FindAndReply(QueryJob& job, std::string_view name, const QueryReplyTo& client) {
  ReplyWriter reply(&job.output(), client.protocol);
  const ParsedCall parsed = ParseQueryCall(job, name);
  if (!parsed.ok()) return reply.Error(parsed.status().message());
  SearchCall& call = **parsed;
  ++job.spec().use_count;
  uint64_t total = 0;
  TermStats first_stats;
  Status status;
  for (size_t i = 0; i < call.selections().size() && status.ok(); ++i) {
    const Selection& selection = call.selections()[i];
    SelectionRun run(job.spec(), &selection, job.views(), &job);
    TermStats stats = run.Stats();
    const SelectionTotals totals = run.Rank(stats);
    if (i == 0) {
      total = totals.count;
      first_stats = std::move(stats);
    }
    uint64_t left = selection.limit;
    run.Load([&](RankedHit one) {
      return GiveHit(call, i, totals, std::move(one.hit), &left, &status);
    });
  }
  job.CloseViews();
  status.ok() ? ReplyToQuery(call, client, total, first_stats, job) : reply.Error(status.message());
}

void ListTags(QueryJob& job, int protocol) {
  ReplyWriter reply(&job.output(), protocol);
  const StatusOr<FieldIndex> field = TagFieldOf(job.spec(), job.argv()[2]);
  if (!field.ok()) return reply.Error(field.status().message());
  TagSet tags;
  ForEachTag(job, [&](std::string tag) { AddTag(std::move(tag), job, &tags); });
  job.CloseViews();
  ReplyTags(std::move(tags), job, reply);
}

QueryJob::Body BodyOf(const SearchClient& client) {
  return [name = client.command->spec.name,
          to = QueryReplyTo::Of(*client.services, *client.session)](QueryJob& job) {
    name == "ft.tagvals" ? ListTags(job, to.protocol) : FindAndReply(job, name, to);
  };
}

// Of a call that has yet to be parsed.
int64_t TimeoutMsOfCall(const Services& services, const Command& command, Argv argv,
                        const IndexSpec& spec) {
  const CallScope scope = CallScope::Of(services, spec.db);
  if (command.spec.name == "ft.tagvals") return scope.settings.timeout_ms;
  const ParsedCall parsed = ParseQueryCall(argv, command.spec.name, spec.definition, scope);
  return parsed.ok() ? TimeoutMsOf(**parsed, scope) : scope.settings.timeout_ms;
}

// Null if it is to be asked for again. `lost`: the query's last job, if it has had one.
StatusOr<QueryJob*> BeginQuery(const SearchClient& client,
                               const std::shared_ptr<const IndexSpec>& spec, const QueryJob* lost,
                               int64_t slice_us) {
  const Services& services = *client.services;
  Indexes& indexes = Indexes::Of(services);
  QueryJobs& jobs = indexes.jobs(services);
  const QueryJobs::Key key = JobKeyOf(*client.session);
  const CallScope scope = CallScope::Of(services, spec->db);
  QueryJobs::Wait* wait = jobs.FindWait(key);
  const int64_t began_ns = wait != nullptr   ? wait->began_ns
                           : lost != nullptr ? lost->scope.began_ns
                                             : scope.began_ns;
  jobs.Remove(key);
  if (wait != nullptr && !wait->failure.ok()) return wait->failure;
  if (wait != nullptr && HasTimedOut(wait->timeout_ms, scope.began_ns - began_ns))
    return Status::Unavailable(std::string(kQueryTimedOut));
  auto made = indexes.NewJob(services, spec, client.argv, AllPartitionsOf(services), slice_us);
  if (made.ok() && *made != nullptr) {
    (*made)->scope = scope;
    (*made)->CountFrom(began_ns);
    return &jobs.Add(key, std::move(*made), BodyOf(client));
  }
  if (wait == nullptr) {
    wait = &jobs.BeginWait(
        key, {key.which, began_ns, TimeoutMsOfCall(services, *client.command, client.argv, *spec)});
  }
  if (made.ok()) return static_cast<QueryJob*>(nullptr);
  wait->failure = made.status();
  return made.status();
}

// Works on the client's query for a slice. Returns its job once that is done, and null until then.
StatusOr<QueryJob*> WorkOnQuery(const SearchClient& client,
                                const std::shared_ptr<const IndexSpec>& spec, int64_t slice_us) {
  const Services& services = *client.services;
  QueryJob* job = Indexes::Of(services).jobs(services).Find(JobKeyOf(*client.session));
  if (job == nullptr || job->state() == QueryJob::State::kLost) {
    StatusOr<QueryJob*> begun = BeginQuery(client, spec, job, slice_us);
    if (!begun.ok() || *begun == nullptr) return begun;
    job = *begun;
  }
  if (job->state() == QueryJob::State::kRunning) job->RunSlice(slice_us);
  if (job->state() == QueryJob::State::kFailed)
    return Status::Unavailable(std::string(job->error()));
  return job->state() == QueryJob::State::kDone ? job : nullptr;
}

Advanced AdvanceQuery(CommandContext& context) {
  const Services& services = context.services;
  return Indexes::Of(services).Advance(services, context.session, context.command, context.argv)
             ? Advanced::kWholly
             : Advanced::kPartly;
}

// Indexes::Advance has done the work, but in a transaction or a script, which nothing interrupts.
void RunQuery(CommandContext& context, ArgCursor /*args*/) {
  Session& session = context.session;
  if (const std::shared_ptr<const IndexSpec> spec = SpecToQuery(context)) {
    context.TellsData();
    const StatusOr<QueryJob*> job =
        WorkOnQuery({&context.services, &session, &context.command, context.argv}, spec, 0);
    if (job.ok()) {
      Buffer& output = (*job)->output();
      context.NoteYielded(-(*job)->earlier_ns());
      const bool is_moved =
          output.size() > ReplyQueue::kLargeBytes && context.may_block() && session.replies.empty();
      is_moved ? session.replies.bytes().Swap(output) : context.reply.Raw(output.view());
    } else {
      context.reply.Error(job.status().message());
    }
  }
  Indexes::Of(context.services).Forget(context.services, session);
}

void Info(CommandContext& context, ArgCursor /*args*/) {
  const std::shared_ptr<const IndexSpec> spec = SpecToQuery(context);
  if (spec == nullptr) return;
  context.TellsData();
  Indexes& indexes = Indexes::Of(context.services);
  const PartitionSet all = AllPartitionsOf(context.services);
  ReplyIndexInfo(*spec, FiguresOfIndex(*spec, indexes.ShardsOf(all), all), indexes.cursors(),
                 context.reply);
}

// FT.EXPLAIN and FT.EXPLAINCLI.
void Explain(CommandContext& context, ArgCursor /*args*/) {
  const std::shared_ptr<const IndexSpec> spec = SpecToQuery(context);
  if (spec == nullptr) return;
  const ParsedCall parsed =
      ParseSearchCall(context.argv, spec->definition, SearchSettings::Of(context.services).dialect);
  if (!parsed.ok()) return context.reply.Error(parsed.status().message());
  const std::string text = ExplainQuery((*parsed)->selections()[0].query, spec->definition);
  if (context.command.spec.name == "ft.explain") return context.reply.Bulk(text);
  const std::vector<std::string_view> lines = Split(text, '\n');
  context.reply.Array(lines.size());
  for (const std::string_view line : lines) context.reply.Bulk(line);
}

}  // namespace

CallScope CallScope::Of(const Services& services, DbIndex db) {
  Clock* const clock = services.process->clock;
  return {SearchSettings::Of(services), &Indexes::Of(services).dictionaries(), db, clock,
          clock->MonoNs()};
}

ParsedCall ParseQueryCall(Argv argv, std::string_view name, const IndexDefinition& definition,
                          const CallScope& scope) {
  const int dialect = scope.settings.dialect;
  if (name == "ft.search") return ParseSearchCall(argv, definition, dialect);
  if (name == "ft.hybrid") return ParseHybridCall(argv, definition, dialect);
  if (name == "ft.profile") return ParseProfileCall(argv, definition, scope);
  if (name == "ft.spellcheck") return ParseSpellcheckCall(argv, definition, scope);
  if (name == "ft.get" || name == "ft.mget") return ParseGetCall(argv, name);
  return ParseAggregateCall(argv, definition, dialect);
}

ParsedCall ParseQueryCall(QueryJob& job, std::string_view name) {
  ParsedCall parsed = ParseQueryCall(job.argv(), name, job.spec().definition, job.scope);
  if (parsed.ok()) job.SetTimeout(TimeoutMsOf(**parsed, job.scope));
  return parsed;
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

QueryReplyTo QueryReplyTo::Of(const Services& services, const Session& session) {
  Indexes::Of(services).cursors().ShareMemory(services.eviction->budget().limit_bytes());
  return {session.protocol, &Indexes::Of(services).cursors(), UserNameOf(session),
          services.process->clock};
}

void ReplyToQuery(SearchCall& call, const QueryReplyTo& client, uint64_t total,
                  const TermStats& stats, QueryJob& job) {
  if (job.is_stopped()) return;
  ReplyWriter reply(&job.output(), client.protocol);
  call.Reply({.reply = &reply,
              .pace = &job,
              .total = total,
              .cursors = client.cursors,
              .cursor_owner = CursorOwnerPrefixOf(job.spec()) + client.user,
              .now_ms = client.clock->MonoNs() / kNsPerMs,
              .stats = &stats,
              .clock = client.clock,
              .began_ns = job.scope.began_ns});
}

void ForEachTag(QueryJob& job, const std::function<void(std::string tag)>& visit) {
  constexpr uint64_t kUnitsOfTag = 10;
  const StatusOr<FieldIndex> field = TagFieldOf(job.spec(), job.argv()[2]);
  if (!field.ok()) return;
  const std::string prefix = TagKey(*field, "");
  const QueryNode nothing;
  for (const IndexView& view : job.views()) {
    const Matcher matcher(&view, nothing, &job);
    const TermDictionary& terms = view.index().terms();
    terms.ForEachWithPrefix(prefix, [&](TermId id) {
      bool is_used = false;
      terms.ForEachDocument(id, [&](DocumentId one) {
        is_used = matcher.IsVisible(one);
        job.Step(kUnitsOfTag);
        return !is_used;
      });
      if (is_used && !job.is_stopped()) visit(terms[id].key.substr(prefix.size()));
      return !job.is_stopped();
    });
  }
}

void AddTag(std::string tag, Pace& pace, TagSet* tags) {
  tags->insert(std::move(tag));
  pace.Step(kUnitsOfListedTag);
}

void ReplyTags(TagSet tags, Pace& pace, ReplyWriter& reply) {
  reply.Set(tags.size());
  for (; !tags.empty(); tags.erase(tags.begin()), pace.Step(kUnitsOfListedTag))
    reply.Bulk(*tags.begin());
}

bool Indexes::MustWait(const Session& session, const Command& command, Argv argv) {
  if (!command.Has(kMayYield) || session.transaction != nullptr || process_->server == nullptr)
    return false;
  const Record* const record = Find(session.db, argv[1]);
  if (record == nullptr) return false;
  const IndexSpec& spec = *record->spec;
  if (spec.unbuilt_shard_count == 0 || spec.stalled_shards != 0 ||
      TimeoutMsOfCall(*process_->shards.front(), command, argv, spec) > 0)
    return false;
  has_waiting_ = true;
  return true;
}

bool Indexes::Advance(const Services& services, const Session& session, const Command& command,
                      Argv argv) {
  if (session.internal || session.transaction != nullptr || process_->server == nullptr ||
      services.cluster != nullptr) {
    return true;
  }
  const auto record = Open(session, command, argv, argv[1]);
  if (!record.ok()) return true;
  const StatusOr<QueryJob*> job =
      WorkOnQuery({&services, &session, &command, argv}, (*record)->spec,
                  process_->options->long_command_slice_us);
  return !job.ok() || *job != nullptr;
}

void Indexes::Forget(const Services& services, const Session& session) {
  if (services.keyspace->shard_index() >= jobs_.size()) return;
  jobs(services).Remove(JobKeyOf(session));
  jobs(services).EndWait(JobKeyOf(session));
}

std::unique_ptr<IndexControl> MakeIndexes(const ProcessServices* process) {
  return std::make_unique<Indexes>(process);
}

void RegisterQueryCommands(CommandRegistry& registry) {
  const auto add = [&](std::string_view name, Arity arity, uint32_t flags, Handler handler,
                       std::string_view syntax, std::string_view summary) {
    registry.Add(SearchSpec(name, arity, kReadonly | flags, syntax, summary), handler);
    if ((flags & kMayYield) != 0) registry.AdvancesBy(AdvanceQuery);
  };
  constexpr std::string_view kQuerySyntax = "index query [option [option ...]]";
  add("ft.search", AtLeast(3), kMayYield, RunQuery, kQuerySyntax,
      "Finds the documents that match a query.");
  add("ft.aggregate", AtLeast(3), kMayYield, RunQuery, kQuerySyntax,
      "Groups, computes, filters and sorts the documents that match a query.");
  add("ft.hybrid", AtLeast(3), kMayYield, RunQuery,
      "index SEARCH query VSIM field vector [option [option ...]]",
      "Combines the results of a text query and a vector query.");
  add("ft.profile", AtLeast(5), kMayYield, RunQuery,
      "index kind [LIMITED] QUERY query [option [option ...]]",
      "Runs a query, and tells how it was understood and how long it took.");
  add("ft.spellcheck", AtLeast(3), kMayYield, RunQuery, kQuerySyntax,
      "Suggests terms for the words of a query that no document has.");
  add("ft.get", Exactly(3), kMayYield, RunQuery, "index document", "Returns a document's fields.");
  add("ft.mget", AtLeast(3), kMayYield, RunQuery, "index document [document ...]",
      "Returns the fields of several documents.");
  add("ft.tagvals", Exactly(3), kMayYield, RunQuery, "index field", "Lists the tags of a field.");
  add("ft.info", Exactly(2), 0, Info, "index", "Returns the definition and figures of an index.");
  add("ft.explain", AtLeast(3), 0, Explain, kQuerySyntax, "Shows how a query is understood.");
  add("ft.explaincli", AtLeast(3), 0, Explain, kQuerySyntax,
      "Shows how a query is understood, by lines.");
}

}  // namespace torc

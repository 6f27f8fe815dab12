#include "types/search/round_answers.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/hash.h"
#include "types/search/search_rounds.h"

namespace torc {
namespace {

// So much is encoded, sent and decoded well within a slice.
constexpr size_t kAnswerPartBytes = size_t{96} << 10;

// Gathers an answer, and gives it away whenever it has grown to a part.
class AnswerParts {
 public:
  using Give = std::function<void(const SearchAnswer& part, bool is_last)>;
  explicit AnswerParts(const Give* give) : give_(give) {}

  SearchAnswer& part() { return part_; }
  SelectionAnswer& selection(size_t place) {
    part_.selections.resize(std::max(part_.selections.size(), place + 1));
    return part_.selections[place];
  }
  void NoteAdded(size_t size_bytes) {
    size_bytes_ += size_bytes;
    if (size_bytes_ < kAnswerPartBytes) return;
    size_bytes_ = 0;
    (*give_)(std::exchange(part_, {}), false);
  }
  void End() { (*give_)(part_, true); }

 private:
  const Give* give_;
  SearchAnswer part_;
  size_t size_bytes_ = 0;
};

size_t BytesOfHit(const Hit& hit) {
  size_t bytes = sizeof(hit) + hit.key.size();
  for (const auto& value : hit.values) bytes += sizeof(value) + (value ? value->size() : 0);
  for (const std::string& text : hit.all) bytes += sizeof(std::string) + text.size();
  return bytes;
}

void AnswerWithTags(QueryJob& job, AnswerParts& parts) {
  constexpr uint64_t kUnitsOfTag = 10;
  const std::optional<FieldIndex> field = TagFieldOf(job.spec(), job.argv()[2]);
  if (!field) return;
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
      if (is_used && !job.is_stopped()) {
        parts.part().texts.push_back(terms[id].key.substr(prefix.size()));
        parts.NoteAdded(sizeof(std::string) + terms[id].key.size());
      }
      return !job.is_stopped();
    });
  }
}

void AnswerWithKeys(QueryJob& job, AnswerParts& parts) {
  for (const IndexView& view : job.views()) {
    const std::deque<Document>& documents = view.index().documents();
    for (DocumentId id = 0; id < documents.size() && !job.is_stopped(); ++id, job.Step(2)) {
      if (!view.Has(id)) continue;
      parts.part().texts.push_back(documents[id].key);
      parts.NoteAdded(sizeof(std::string) + documents[id].key.size());
    }
  }
}

void AnswerWithHits(QueryJob& job, const RoundRequest& request, AnswerParts& parts) {
  const ParsedCall parsed = ParseQueryCall(job, request.command);
  if (!parsed.ok()) {
    parts.part().error = parsed.status().message();
    return;
  }
  for (size_t i = 0; i < (*parsed)->selections().size(); ++i) {
    SelectionRun run(job.spec(), &(*parsed)->selections()[i], job.views(), &job);
    if (request.kind == RoundRequest::Kind::kStats) {
      parts.part().stats.push_back(run.Stats());
      continue;
    }
    parts.selection(i).totals = run.Rank(i < request.stats.size() ? request.stats[i] : TermStats());
    run.Load([&](RankedHit one) {
      parts.NoteAdded(BytesOfHit(parts.selection(i).hits.emplace_back(std::move(one)).hit));
      return true;
    });
  }
}

// Whether the node has led the job's partitions all the time, and they are still asked for.
bool StillLeads(const QueryJob& job, const AskedPartitions& asked) {
  for (const PartitionId partition : job.mask()) {
    if (job.terms[partition.value()] != asked.terms[partition.value()]) return false;
  }
  return true;
}

AnswerPiece NextPieceOf(QueryJobs& jobs, const QueryJobs::Key& key, int64_t slice_us) {
  using State = QueryJob::State;
  QueryJob& job = *jobs.Find(key);
  const State state = job.RunSlice(slice_us);
  AnswerPiece piece{.kind = AnswerPiece::Kind::kBusy};
  if (state != State::kRunning && state != State::kLost) {
    piece = {state == State::kHasPiece ? AnswerPiece::Kind::kMore : AnswerPiece::Kind::kLast,
             job.mask(), job.run, job.piece_count++, std::string(job.output().view())};
    job.output().Clear();
  }
  if (state == State::kFailed)
    piece.bytes = EncodeSearchAnswer({.error = std::string(job.error())});
  if (state > State::kHasPiece) jobs.Remove(key);
  return piece;
}

}  // namespace

void AnswerRound(QueryJob& job, const RoundRequest& request, const AnswerParts::Give& give) {
  AnswerParts parts(&give);
  if (request.kind == RoundRequest::Kind::kTags) {
    AnswerWithTags(job, parts);
  } else if (request.kind == RoundRequest::Kind::kKeys) {
    AnswerWithKeys(job, parts);
  } else {
    AnswerWithHits(job, request, parts);
  }
  parts.End();
}

AnswerPiece AnswerSearchRound(const Services& services, DbIndex db, Argv argv,
                              std::string_view request, AskedPartitions asked) {
  std::optional<RoundRequest> round = DecodeRoundRequest(request);
  const auto spec = round ? SpecOfRequest(services, db, *round) : nullptr;
  if (spec == nullptr) return {};
  Indexes& indexes = Indexes::Of(services);
  QueryJobs& jobs = indexes.jobs(services);
  const QueryJobs::Key key{QueryJobs::Key::Kind::kPart, round->random,
                           asked.only ? asked.only->value() + 1U : 0U};
  const int64_t slice_us = services.process->options->long_command_slice_us;
  if (const QueryJob* const job = jobs.Find(key); job != nullptr && StillLeads(*job, asked))
    return NextPieceOf(jobs, key, slice_us);
  jobs.Remove(key);
  if (asked.readable.empty()) return {};
  const auto at_once = [&](const SearchAnswer& answer) {
    return AnswerPiece{AnswerPiece::Kind::kLast, asked.readable, 0, 0, EncodeSearchAnswer(answer)};
  };
  if (round->kind == RoundRequest::Kind::kFigures)
    return at_once(
        {.figures = FiguresOfIndex(*spec, indexes.ShardsOf(asked.readable), asked.readable)});
  if (argv.size() < 3) return {};
  auto job = indexes.NewJob(services, spec, argv, asked.readable, slice_us);
  if (!job.ok()) return at_once({.error = job.status().message()});
  if (*job == nullptr) return {.kind = AnswerPiece::Kind::kBusy};
  // Another node, and this one after a restart, leads in other terms.
  (*job)->run = HashBytes(
      {reinterpret_cast<const char*>(asked.terms.data()), asked.terms.size() * sizeof(uint64_t)},
      jobs.added_count());
  (*job)->scope = ScopeOfRequest(services, db, *round);
  (*job)->terms = std::move(asked.terms);
  jobs.Add(key, std::move(*job), [round = *std::move(round)](QueryJob& running) {
    AnswerRound(running, round, [&](const SearchAnswer& part, bool is_last) {
      running.output().Append(EncodeSearchAnswer(part));
      if (!is_last) running.HandOverOutput();
    });
  });
  return NextPieceOf(jobs, key, slice_us);
}

std::shared_ptr<const IndexSpec> SpecOfRequest(const Services& services, DbIndex db,
                                               const RoundRequest& request) {
  const Indexes::Record* const record = Indexes::Of(services).Find(db, request.index);
  const bool is_same = record != nullptr && record->spec->fingerprint == request.fingerprint;
  return is_same ? record->spec : nullptr;
}

CallScope ScopeOfRequest(const Services& services, DbIndex db, const RoundRequest& request) {
  return {.settings = {.dialect = static_cast<int>(std::clamp<uint64_t>(request.dialect, 1, 4)),
                       .timeout_ms = static_cast<int64_t>(request.timeout_ms)},
          .dictionaries = &Indexes::Of(services).dictionaries(),
          .db = db,
          .clock = services.process->clock,
          .began_ns = static_cast<int64_t>(request.began_ns)};
}

std::optional<FieldIndex> TagFieldOf(const IndexSpec& spec, std::string_view name) {
  const std::optional<FieldIndex> field = spec.definition.Find(name);
  return field && spec.definition.fields[*field].kind == IndexField::Kind::kTag ? field
                                                                                : std::nullopt;
}

}  // namespace torc

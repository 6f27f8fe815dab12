#include "node/search/search_answers.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"
#include "node/shard/readable_partitions.h"
#include "node/wire/call_keys.h"

namespace torc::cluster {
namespace {

// So much is encoded, sent and decoded well within a slice.
constexpr size_t kAnswerPartBytes = size_t{96} << 10;

// Gathers an answer, and hands it over as the job's output whenever it has grown to a part.
class AnswerParts {
 public:
  explicit AnswerParts(QueryJob* job) : job_(job) {}

  SearchAnswer& part() { return part_; }
  SelectionAnswer& selection(size_t place) {
    part_.selections.resize(std::max(part_.selections.size(), place + 1));
    return part_.selections[place];
  }
  void AddText(std::string text) {
    NoteAdded(sizeof(std::string) + part_.texts.emplace_back(std::move(text)).size());
  }
  void NoteAdded(size_t size_bytes) {
    size_bytes_ += size_bytes;
    if (size_bytes_ < kAnswerPartBytes) return;
    size_bytes_ = 0;
    EndPart();
    job_->HandOverOutput();
  }
  void EndPart() { job_->output().Append(EncodeSearchAnswer(std::exchange(part_, {}))); }

 private:
  QueryJob* job_;
  SearchAnswer part_;
  size_t size_bytes_ = 0;
};

size_t BytesOfHit(const Hit& hit) {
  size_t bytes = sizeof(hit) + hit.key.size();
  for (const auto& value : hit.values) bytes += sizeof(value) + (value ? value->size() : 0);
  for (const std::string& text : hit.all) bytes += sizeof(std::string) + text.size();
  return bytes;
}

void AnswerWithKeys(QueryJob& job, AnswerParts& parts) {
  for (const IndexView& view : job.views()) {
    const std::deque<Document>& documents = view.index().documents();
    for (DocumentId id = 0; id < documents.size() && !job.is_stopped(); ++id, job.Step(2)) {
      if (view.Has(id)) parts.AddText(documents[id].key);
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
    if (request.kind == IndexNeed::kStats) {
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

void AnswerRound(QueryJob& job, const RoundRequest& request) {
  AnswerParts parts(&job);
  if (request.kind == IndexNeed::kTags) {
    ForEachTag(job, [&](std::string tag) { parts.AddText(std::move(tag)); });
  } else if (request.kind == IndexNeed::kKeys) {
    AnswerWithKeys(job, parts);
  } else {
    AnswerWithHits(job, request, parts);
  }
  parts.EndPart();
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

AnswerPiece AnswerForPartitions(const ShardState& state, const Step& step, AskedPartitions asked) {
  if (step.args.size() < 4) return {};
  const std::vector<std::string_view> words = ViewsOf(step.args);
  return AnswerSearchRound(state.services(), step.db, std::span(words).subspan(2), words[1],
                           std::move(asked));
}

// Adds those of the `wanted` partitions that the shard serves.
void AddServedPartitions(ShardState& shard, const PartitionSet& wanted, AskedPartitions* asked) {
  for (const PartitionId partition : shard.groups.led() & wanted) {
    if (!shard.groups.paused().Has(partition))
      asked->terms[partition.value()] = shard.groups.TermOf(partition).value();
  }
  asked->readable.AddAll(ReadablePartitions(shard, wanted));
}

}  // namespace

std::string AnswerSearchOfNode(ShardState* state, const Step& step) {
  if (step.args.size() < 2) return {};  // malformed
  if (step.args.size() == 2) {
    const std::optional<CursorRequest> cursor = DecodeCursorRequest(step.args[1]);
    const bool is_here = cursor && HasCursor(state->services(), *cursor);
    return is_here ? ReplyOfCursor(state->services(), *cursor) : "";
  }
  const size_t count = state->groups.size();
  const PartitionSet wanted = PartitionSet::FromBytes(step.args[0], count);
  AskedPartitions asked{std::vector<uint64_t>(count)};
  for (ShardState* shard : state->shards()) AddServedPartitions(*shard, wanted, &asked);
  AnswerPiece piece = AnswerForPartitions(*state, step, std::move(asked));
  if (piece.kind == AnswerPiece::Kind::kLast) state->replies.TouchAfterRead(piece.partitions);
  return EncodeAnswerPiece(std::move(piece), count);
}

std::string AnswerSearchOfPartition(const ShardState& state, PartitionId partition,
                                    const Step& step) {
  AskedPartitions asked{.terms = std::vector<uint64_t>(state.groups.size()), .only = partition};
  asked.terms[partition.value()] = state.GroupOf(partition).term.value();
  asked.readable.Add(partition);
  return EncodeAnswerPiece(AnswerForPartitions(state, step, std::move(asked)), state.groups.size());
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
  if (round->kind == IndexNeed::kFigures)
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
  jobs.Add(key, std::move(*job),
           [round = *std::move(round)](QueryJob& running) { AnswerRound(running, round); });
  return NextPieceOf(jobs, key, slice_us);
}

std::string ReplyOfCursor(const Services& services, const CursorRequest& request) {
  Buffer bytes;
  ReplyWriter reply(&bytes, request.protocol);
  ServeCursor(services, request, reply);
  return std::string(bytes.view());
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

}  // namespace torc::cluster

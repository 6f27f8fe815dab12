// Commands over the indexes of all nodes, as rounds. In each round one request is answered for every
// partition exactly once; the answers are merged into the next request, or into the reply.
//
// A round goes to every node with the set of partitions that are open. Each answers for those that it
// leads, says which they are, and sends that only when they are committed and its lead is confirmed, as
// for any read. An answer that names a partition which another has covered is dropped. What is left
// open has moved or is locked, and is asked for again: a few partitions each by itself, which waits
// for the locks. A node whose answer takes more than a slice says that it is busy, or sends a piece, and
// is asked again.

#include "node/coordinator/search_plans.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "node/search/search_answers.h"
#include "node/search/search_merge.h"

namespace torc::cluster {
namespace {

constexpr size_t kAskedSinglyMax = 32;
constexpr size_t kSearchBytesMax = size_t{512} << 20;
constexpr std::string_view kSearchUnanswered = "TRYAGAIN A node does not answer for its partitions";
constexpr std::string_view kSearchTooLarge =
    "ERR In a cluster a query can fetch at most 512 MB from the nodes";

SearchClient SearchClientOf(Stage& stage) {
  return {&stage.state().services(), &stage.client(), stage.call().command, stage.argv()};
}

// Nothing if every partition has a leader.
std::optional<PartitionId> PartitionWithoutLeader(const ShardState& state) {
  const ClusterMap& map = state.map();
  if (!map.primaries.empty() && std::ranges::none_of(map.nodes, &ClusterNodeView::failed) &&
      std::ranges::count(map.primaries, ClusterMap::kNobody) == 0)
    return std::nullopt;
  for (const PartitionId partition : PartitionSet::All(state.groups.size())) {
    if (!state.GroupOf(partition).leading && !state.map().PrimaryElsewhere(partition))
      return partition;
  }
  return std::nullopt;
}

// One call of a command that runs in rounds.
class SearchPlan final : public PlanState {
 public:
  void Advance(Stage& stage);

 private:
  // What the steps under way are for.
  enum class Phase : uint8_t {
    kBegins,
    kGathers,
    kGathersSingly,
    kMerges,
    kAwaitsLeader,
    kDeletes
  };

  void Begin(Stage& stage);
  void BeginRound(Stage& stage, RoundRequest request);
  void Gather(Stage& stage);
  void EndRound(Stage& stage);
  void Merge(Stage& stage);
  void DeleteKeys(Stage& stage, Words pieces);
  void AskNodes(Stage& stage);
  void AwaitLeaderOf(Stage& stage, PartitionId partition);
  Words StepArgs(Stage& stage, std::string partitions) const;
  // Null if the index has been dropped or altered since the command began. It then begins again.
  std::shared_ptr<const IndexSpec> SpecOf(Stage& stage) const {
    return SpecOfRequest(stage.state().services(), stage.client().db, request_);
  }
  QueryJobs::Key MergeKey() const { return {QueryJobs::Key::Kind::kMerge, request_.random}; }
  void RenewDeadline(const ShardState& state) {
    deadline_ = state.now() + state.failover_wait_us();
  }

  Phase phase_ = Phase::kBegins;
  RoundRequest request_;
  std::optional<SearchGathering> gathering_;
  MonoUs deadline_;
};

void SearchPlan::Advance(Stage& stage) {
  switch (phase_) {
    case Phase::kBegins:
      return Begin(stage);
    case Phase::kGathers:
    case Phase::kGathersSingly:
      return Gather(stage);
    case Phase::kMerges:
      return SpecOf(stage) == nullptr ? Begin(stage) : Merge(stage);
    case Phase::kAwaitsLeader:
      return AskNodes(stage);
    case Phase::kDeletes:
      stage.call().drop = Call::Drop::kNamed;
      return stage.ReplyBy([](ReplyWriter& reply) { reply.Ok(); });
  }
}

void SearchPlan::Begin(Stage& stage) {
  const StatusOr<CheckedQuery> query = CheckQuery(SearchClientOf(stage));
  if (!query.ok()) return stage.Reply(EncodedError(query.status().message()));
  BeginRound(stage, {.kind = query->need,
                     .command = std::string(stage.call().command->spec.name),
                     .index = query->spec->name,
                     .fingerprint = query->spec->fingerprint,
                     .random = stage.rng().Next(),
                     .dialect = static_cast<uint64_t>(query->scope.settings.dialect),
                     .timeout_ms = static_cast<uint64_t>(query->timeout_ms),
                     .began_ns = static_cast<uint64_t>(query->scope.began_ns)});
}

void SearchPlan::BeginRound(Stage& stage, RoundRequest request) {
  request_ = std::move(request);
  gathering_.emplace(stage.partition_count());
  RenewDeadline(stage.state());
  // The other nodes would work for nothing.
  const std::optional<PartitionId> unserved = PartitionWithoutLeader(stage.state());
  unserved.has_value() ? AwaitLeaderOf(stage, *unserved) : AskNodes(stage);
}

void SearchPlan::Gather(Stage& stage) {
  if (stage.PassesOnError()) return;
  bool is_busy = false;
  for (std::string& answer : stage.answers()) is_busy |= gathering_->Take(std::move(answer));
  if (SpecOf(stage) == nullptr) return Begin(stage);
  const PartitionSet& open = gathering_->open();
  if (open.empty()) return EndRound(stage);
  if (is_busy) {
    const int64_t now_ns = stage.state().services().process->clock->MonoNs();
    if (HasTimedOut(static_cast<int64_t>(request_.timeout_ms),
                    now_ns - static_cast<int64_t>(request_.began_ns)))
      return stage.Reply(EncodedError(kQueryTimedOut));
    RenewDeadline(stage.state());
    stage.NoteProgress();
  }
  if (gathering_->size_bytes() > kSearchBytesMax) return stage.Reply(EncodedError(kSearchTooLarge));
  if (stage.state().now() >= deadline_) return stage.Reply(EncodedError(kSearchUnanswered));
  if (is_busy && phase_ == Phase::kGathers) return AskNodes(stage);
  if (open.size() > kAskedSinglyMax) return AwaitLeaderOf(stage, *open.begin());
  phase_ = Phase::kGathersSingly;
  const Words args = StepArgs(stage, {});
  for (const PartitionId partition : open)
    stage.OnPartition(Step::Op::kSearch, partition.value(), args);
}

void SearchPlan::EndRound(Stage& stage) {
  Words pieces = gathering_->TakeWholeAnswers();
  gathering_.reset();
  if (request_.kind == IndexNeed::kKeys) return DeleteKeys(stage, std::move(pieces));
  const Services& services = stage.state().services();
  auto made = std::make_unique<QueryJob>(services.process->clock, SpecOf(stage), stage.argv());
  made->scope = ScopeOfRequest(services, made->spec().db, request_);
  Indexes::Of(services).jobs(services).Add(
      MergeKey(), std::move(made),
      [to = QueryReplyTo::Of(services, stage.client()), round = request_, all = std::move(pieces)](
          QueryJob& job) mutable { MergeRound(job, to, std::move(round), std::move(all)); });
  Merge(stage);
}

// Works on the merging job for a slice.
void SearchPlan::Merge(Stage& stage) {
  const Services& services = stage.state().services();
  QueryJobs& jobs = Indexes::Of(services).jobs(services);
  QueryJob* const job = jobs.Find(MergeKey());
  if (job == nullptr) return Begin(stage);
  phase_ = Phase::kMerges;
  const QueryJob::State state = job->RunSlice(services.process->options->long_command_slice_us);
  if (state == QueryJob::State::kRunning) return stage.Yield();
  std::string output = state == QueryJob::State::kDone ? std::string(job->output().view())
                                                       : EncodedError(kQueryTimedOut);
  jobs.Remove(MergeKey());
  std::optional<RoundRequest> next;
  if (request_.kind == IndexNeed::kStats) next = DecodeRoundRequest(output);
  next.has_value() ? BeginRound(stage, *std::move(next)) : stage.Reply(std::move(output));
}

// For FT.DROPINDEX DD.
void SearchPlan::DeleteKeys(Stage& stage, Words pieces) {
  SteadyPace pace;
  StatusOr<SearchAnswer> sum = AddUpAnswers(pieces, pace);
  if (!sum.ok()) return stage.Reply(EncodedError(sum.status().message()));
  phase_ = Phase::kDeletes;
  for (std::string& key : sum->texts) stage.Ask({"DEL", std::move(key)});
  if (sum->texts.empty()) stage.OnPartition(Step::Op::kCount, 0, {});
}

void SearchPlan::AskNodes(Stage& stage) {
  phase_ = Phase::kGathers;
  stage.OnNodes(Stage::Nodes::kAllThatAnswer, Step::Op::kSearch,
                StepArgs(stage, gathering_->open().ToBytes(stage.partition_count())));
}

// The attempt knows how to wait for a leader: it begins again, as a rule many times.
void SearchPlan::AwaitLeaderOf(Stage& stage, PartitionId partition) {
  phase_ = Phase::kAwaitsLeader;
  stage.OnPartition(Step::Op::kCount, partition.value(), {});
}

Words SearchPlan::StepArgs(Stage& stage, std::string partitions) const {
  Words args = {std::move(partitions), EncodeRoundRequest(request_)};
  args.insert(args.end(), stage.call().args.begin(), stage.call().args.end());
  return args;
}

struct DeletedDocument final : PlanState {
  std::string type;  // that its index takes
};

struct CursorCall final : PlanState {
  std::optional<CursorRequest> request;
};

}  // namespace

void PlanSearch(Stage& stage) {
  if (stage.call().is_inside) return stage.Reply(EncodedError(kSearchInsideTransaction));
  stage.StateAs<SearchPlan>().Advance(stage);
}

void PlanDeleteDocument(Stage& stage) {
  Call& call = stage.call();
  if (stage.PassesOnError()) return;
  if (stage.number() > 0) {
    if (TextOf(stage.answers()[0]) != stage.StateAs<DeletedDocument>().type)
      return stage.ReplyInteger(0);
    return stage.EndWithCommand({"DEL", call.args[2]});
  }
  if (call.args.size() > 4 || (call.args.size() == 4 && !EqualsIgnoreCase(call.args[3], "DD")))
    return stage.Reply(stage.ReplyWithoutKeys());
  Session caller;
  caller.db = call.db;
  caller.user = stage.client().user;
  const auto record =
      Indexes::Of(stage.state().services()).Open(caller, *call.command, stage.argv(), call.args[1]);
  if (!record.ok()) return stage.Reply(EncodedError(record.status().message()));
  const IndexSpec& spec = *(*record)->spec;
  if (!spec.HasPrefixOf(call.args[2])) return stage.ReplyInteger(0);
  stage.StateAs<DeletedDocument>().type = spec.definition.on_json ? "ReJSON-RL" : "hash";
  stage.Ask({"TYPE", call.args[2]});
}

// Ids are random, so one node at most has the cursor.
void PlanCursor(Stage& stage) {
  if (stage.call().is_inside) return stage.Reply(EncodedError(kSearchInsideTransaction));
  const SearchClient client = SearchClientOf(stage);
  std::optional<CursorRequest>& request = stage.StateAs<CursorCall>().request;
  if (stage.number() == 0) {
    Buffer refusal;
    ReplyWriter reply(&refusal, client.session->protocol);
    request = ParseCursorCall(client, reply);
    if (!request) return stage.Reply(std::string(refusal.view()));
    if (HasCursor(*client.services, *request))
      return stage.Reply(ReplyOfCursor(*client.services, *request));
    return stage.OnNodes(Stage::Nodes::kAllThatAnswer, Step::Op::kSearch,
                         {"", EncodeCursorRequest(*request)});
  }
  std::erase(stage.answers(), "");
  stage.Reply(stage.answers().empty()
                  ? ReplyOfCursor(*client.services, request.value_or(CursorRequest()))
                  : std::move(stage.answers()[0]));
}

}  // namespace torc::cluster

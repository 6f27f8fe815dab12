// Commands over the indexes of all nodes (types/search/search_rounds.h).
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
#include "node/wire/search_gathering.h"
#include "types/search/search_rounds.h"

namespace torc::cluster {
namespace {

constexpr size_t kAskedSinglyMax = 32;
constexpr size_t kSearchBytesMax = size_t{512} << 20;
constexpr std::string_view kSearchUnanswered = "TRYAGAIN A node does not answer for its partitions";
constexpr std::string_view kSearchTooLarge =
    "ERR In a cluster a query can fetch at most 512 MB from the nodes";

SearchClient SearchClientOf(Stage& stage) {
  return {&stage.state().services(), &stage.client(), stage.call().command, stage.argv(),
          stage.rng().Next()};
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
    kConcludes,
    kAwaitsLeader,
    kDeletes
  };

  void GoOnWith(Stage& stage, SearchRound round);
  void Gather(Stage& stage);
  void AskNodes(Stage& stage);
  void AwaitLeaderOf(Stage& stage, PartitionId partition);
  Words StepArgs(Stage& stage, std::string partitions) const;
  void RenewDeadline(const ShardState& state) {
    deadline_ = state.now() + state.failover_wait_us();
  }

  Phase phase_ = Phase::kBegins;
  std::string request_;
  std::optional<SearchGathering> gathering_;
  MonoUs deadline_;
};

void SearchPlan::Advance(Stage& stage) {
  switch (phase_) {
    case Phase::kBegins:
      return GoOnWith(stage, FirstSearchRound(SearchClientOf(stage)));
    case Phase::kGathers:
    case Phase::kGathersSingly:
      return Gather(stage);
    case Phase::kConcludes:
      return GoOnWith(stage, ConcludeSearchRound(SearchClientOf(stage), request_, nullptr));
    case Phase::kAwaitsLeader:
      return AskNodes(stage);
    case Phase::kDeletes:
      stage.call().drop = Call::Drop::kNamed;
      return stage.ReplyBy([](ReplyWriter& reply) { reply.Ok(); });
  }
}

void SearchPlan::GoOnWith(Stage& stage, SearchRound round) {
  gathering_.reset();
  if (!round.reply.empty()) return stage.Reply(std::move(round.reply));
  if (round.keys.has_value()) {
    phase_ = Phase::kDeletes;
    for (std::string& key : *round.keys) stage.Ask({"DEL", std::move(key)});
    if (round.keys->empty()) stage.OnPartition(Step::Op::kCount, 0, {});
    return;
  }
  if (round.request.empty()) {
    phase_ = Phase::kConcludes;
    return stage.Yield();
  }
  request_ = std::move(round.request);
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
  const SearchClient client = SearchClientOf(stage);
  if (IsSearchOutdated(client, request_)) return GoOnWith(stage, FirstSearchRound(client));
  const PartitionSet& open = gathering_->open();
  if (open.empty()) {
    Words pieces = gathering_->TakeWholeAnswers();
    return GoOnWith(stage, ConcludeSearchRound(client, request_, &pieces));
  }
  if (is_busy) {
    std::string timeout = TimeoutOfSearch(client, request_);
    if (!timeout.empty()) return stage.Reply(std::move(timeout));
    RenewDeadline(stage.state());
    stage.NoteProgress();
  }
  if (gathering_->size_bytes() > kSearchBytesMax) return stage.Reply(EncodedError(kSearchTooLarge));
  if (stage.state().now() >= deadline_) return stage.Reply(EncodedError(kSearchUnanswered));
  if (is_busy && phase_ == Phase::kGathers) return AskNodes(stage);
  if (open.size() > kAskedSinglyMax) return AwaitLeaderOf(stage, *open.begin());
  phase_ = Phase::kGathersSingly;
  for (const PartitionId partition : open)
    stage.OnPartition(Step::Op::kSearch, partition.value(), StepArgs(stage, {}));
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
  Words args = {std::move(partitions), request_};
  args.insert(args.end(), stage.call().args.begin(), stage.call().args.end());
  return args;
}

struct DeletedDocument final : PlanState {
  std::string type;  // that its index takes
};

struct CursorCall final : PlanState {
  std::string request;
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
  const StatusOr<std::string_view> type = TypeOfDocument(SearchClientOf(stage), call.db);
  if (!type.ok()) return stage.Reply(EncodedError(type.status().message()));
  if (type->empty()) return stage.ReplyInteger(0);
  stage.StateAs<DeletedDocument>().type = *type;
  stage.Ask({"TYPE", call.args[2]});
}

// Ids are random, so one node at most has the cursor.
void PlanCursor(Stage& stage) {
  if (stage.call().is_inside) return stage.Reply(EncodedError(kSearchInsideTransaction));
  const SearchClient client = SearchClientOf(stage);
  std::string& request = stage.StateAs<CursorCall>().request;
  if (stage.number() == 0) {
    SearchRound round = FirstCursorRound(client);
    if (round.request.empty()) return stage.Reply(std::move(round.reply));
    request = std::move(round.request);
    return stage.OnNodes(Stage::Nodes::kAllThatAnswer, Step::Op::kSearch, {"", request});
  }
  std::erase(stage.answers(), "");
  stage.Reply(stage.answers().empty() ? UnansweredCursorRequest(*client.services, request)
                                      : std::move(stage.answers()[0]));
}

}  // namespace torc::cluster

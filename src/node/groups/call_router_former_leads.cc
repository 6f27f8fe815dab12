// CallRouter: what a node still does for partitions that it led a while ago (former_leads.h).

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "command/dispatch/dispatcher.h"
#include "command/scan_args.h"
#include "node/groups/call_router.h"
#include "node/shard/client_state.h"
#include "node/wire/messages.h"
#include "resp/errors.h"

namespace torc::cluster {
namespace {

constexpr int64_t kFlushPatienceUs = 5'000'000;
constexpr int64_t kLookAgainUs = 50'000;

constexpr std::string_view kScanUnconfirmed =
    "TRYAGAIN Slots of this scan have moved to a node that does not answer";
constexpr std::string_view kFlushUnconfirmed =
    "TRYAGAIN Slots have just moved to a node that does not confirm the flush";
constexpr std::string_view kFlushAfterDrain =
    "ERR This node has just been drained: flush the nodes that lead its slots now";

bool IsDrained(const ClusterMap& map) {
  const uint16_t own = map.OwnPlace();
  return own != ClusterMap::kNobody &&
         (!map.nodes[own].member || map.nodes[own].status == "draining") &&
         std::ranges::count(map.primaries, own) == 0;
}

bool IsFlushCall(const Command& command, Argv argv) {
  const bool fits = argv.size() == 1 || (argv.size() == 2 && (EqualsIgnoreCase(argv[1], "SYNC") ||
                                                              EqualsIgnoreCase(argv[1], "ASYNC")));
  return command.Flushes() && fits;
}

}  // namespace

// A client that sent READONLY but reads only from leaders would never learn that the slot has
// moved. It looks the same as one that wants the copy, so the read is made fresh while there is a
// leader.
CopyReads::Verdict CallRouter::JudgeFormerLead(const CopyReads::Read& read) {
  const PartitionId partition = read.partition;
  const bool awaits_transfer_target =
      state_->Of(partition).groups.paused().Has(partition) &&
      state_->shared().former_leads.WasJustLost(partition, state_->NowS());
  if (awaits_transfer_target) return CopyReads::Verdict::kLater;
  if (!state_->map().PrimaryElsewhere(partition) ||
      state_->map().nodes[state_->map().PrimaryOf(partition)].suspect) {
    return CopyReads::Verdict::kHere;
  }
  return state_->copy_reads.Await(read, read.came_us);
}

Route CallRouter::JudgeWholeNode(Session& session, const Command& command, Argv argv,
                                 std::optional<int64_t> came_us) {
  const bool is_scan = command.Is(Fanout::kScan);
  if (!is_scan && !IsFlushCall(command, argv)) return {};
  ClusterSession& client = ClusterPartOf(session, state_->parts);
  if (!came_us) {
    client.flush.reset();
    client.flushed.clear();
    client.flushed_slots = 0;
  }
  // A flush that CLIENT PAUSE holds back begins when the pause ends.
  if (!is_scan && state_->services().process->pause.ActiveAt(state_->shard().now())) return {};
  const int64_t now_us = state_->now().value();
  const int64_t since_us = came_us.value_or(now_us);
  Route route;
  if (state_->map().primaries.empty() && state_->shared().former_leads.has_recovered()) {
    route = now_us < since_us + kFlushPatienceUs ? Route::Parked(WaitCause::kLeader)
                                                 : Route::Refused(errors::kClusterDown);
  } else if (is_scan) {
    route = JudgeScan(argv, since_us);
  } else {
    const auto db = command.Is(Fanout::kFlushDatabase) ? std::optional(session.db) : std::nullopt;
    route = JudgeFlush(client, db, since_us);
    if (route.is_local() && state_->shard().exclusive() && state_->available.Flushes(db))
      route = FlushAvailable(session, db);
  }
  if (route.kind == Route::Kind::kParked)
    state_->ended_waits.EndBy({route.cause}, MonoUs(now_us + kLookAgainUs));
  // A local command is routed again once all shards are borrowed.
  if (route.kind == Route::Kind::kParked || (route.is_local() && !state_->shard().exclusive())) {
    client.waits_since_us = since_us;
  }
  return route;
}

// Ensures that the copies the scan reads have every write acknowledged before the scan began.
Route CallRouter::JudgeScan(Argv argv, int64_t came_us) {
  const std::optional<uint64_t> cursor = ParseScanCursor(argv[1]);
  if (!cursor || state_->map().primaries.empty()) return {};
  FormerLeads& former = state_->shared().former_leads;
  const int64_t now_ms = state_->shard().now().value();
  if (former.ScannedHere(now_ms / 1000)) state_->post.Publish(EncodeScanNotice());
  const NodeCursor at(*cursor, static_cast<int>(state_->groups.size()), now_ms / 1000);
  const int64_t now_us = state_->now().value();
  const int64_t needed_us = std::min(came_us, now_us + ((at.began_s + 1) * 1000 - now_ms) * 1000);
  Route route;
  for (uint64_t i = at.partition; i < state_->groups.size(); ++i) {
    const PartitionId partition(static_cast<uint16_t>(i));
    if (state_->GroupOf(partition).leading || !former.IsScanned(partition, at.began_s)) continue;
    const int64_t current_us = state_->Of(partition).copy_reads.current_us(partition);
    if (current_us == CopyReads::kNoCopy) continue;
    const auto copy =
        state_->copy_reads.Await({partition, {}, current_us, came_us, now_us}, needed_us);
    if (copy == CopyReads::Verdict::kPrimary) return Route::Refused(kScanUnconfirmed);
    if (copy == CopyReads::Verdict::kLater) route = Route::Parked(WaitCause::kCopies);
  }
  return route;
}

// First flushes the partitions that the node has handed over, at their new leaders; then those it
// leads.
Route CallRouter::JudgeFlush(ClusterSession& client, std::optional<DbIndex> db, int64_t came_us) {
  const int64_t until_us = came_us + kFlushPatienceUs;
  const bool is_late = state_->now().value() >= until_us;
  if (client.flush != nullptr && !client.flush->is_done) {
    return is_late ? Route::Refused(kFlushUnconfirmed) : Route::Parked(WaitCause::kCopies);
  }
  client.flushed.resize(state_->groups.size());
  const int64_t now_s = state_->NowS();
  std::vector<PartitionId> handed_over;
  bool hands_over = false;
  for (size_t i = 0; i < state_->groups.size(); ++i) {
    const PartitionId partition(static_cast<uint16_t>(i));
    if (state_->GroupOf(partition).leading) {
      hands_over |= state_->Of(partition).groups.paused().Has(partition);
    } else if (!client.flushed[i] && state_->shared().former_leads.IsFlushed(partition, now_s)) {
      handed_over.push_back(partition);
    }
  }
  // Proposing a unit during a hand-over would end the term and close the client's connection.
  if (handed_over.empty())
    return hands_over && !is_late ? Route::Parked(WaitCause::kLeader) : Route();
  // An operator who flushes a drained node does not mean to delete the cluster's keys.
  if (IsDrained(state_->map())) return Route::Refused(kFlushAfterDrain);
  if (is_late) return Route::Refused(kFlushUnconfirmed);
  for (const PartitionId partition : handed_over) client.flushed[partition.value()] = true;
  client.flush = std::make_shared<RemoteFlush>();
  client.flush->partitions = std::move(handed_over);
  client.flush->db = db;
  client.flush->until_us = until_us;
  state_->post.Send({.kind = ToConsensus::Kind::kFlush, .flush = client.flush});
  return Route::Parked(WaitCause::kCopies);
}

// In slices before the command itself, with a pause in which the other owners hear of each.
Route CallRouter::FlushAvailable(Session& session, std::optional<DbIndex> db) {
  constexpr int64_t kPauseUs = 1000;
  ClusterSession& client = ClusterPartOf(session, state_->parts);
  const auto is_flushed = [&](PartitionId partition) {
    return state_->GroupOf(partition).leading || !state_->map().PrimaryElsewhere(partition) ||
           client.flushed[partition.value()];
  };
  client.flushed_slots =
      state_->available.Flush(db, is_flushed, client.flushed_slots, session.write_copies);
  if (client.flushed_slots == kSlotCount) return {};
  return state_->ended_waits.ParkUntil(WaitCause::kAvailable, state_->now() + kPauseUs);
}

}  // namespace torc::cluster

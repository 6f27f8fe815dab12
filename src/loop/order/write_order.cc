#include "loop/order/write_order.h"

#include <algorithm>
#include <utility>

#include "command/replication.h"
#include "command/spec/key_extraction.h"
#include "engine/shard.h"
#include "net/event_loop.h"

namespace torc {
namespace {

// A run that changes its partition less often waits instead.
constexpr size_t kLaneChangesMin = 2;
// With so many keys a run ends, so that it leaves most cells to others.
constexpr size_t kHeldCellsMax = 1024;

bool AwaitOwnWrites(Connection& connection) {
  connection.waiting = Waiting::kOwnWrites;
  return false;
}

bool MayChangeData(uint32_t flags) {
  return (flags & (kWrite | kMayReplicate)) != 0;
}

// Keyspace events and replicas show the order itself, which no hold hides.
bool ShowsOrder(const Services& services) {
  const ReplicationControl* const replication = services.process->replication;
  return services.feed->shows_order() || (replication != nullptr && replication->streams());
}

}  // namespace

void WriteOrder::Join(std::shared_ptr<KeyHolds> holds, std::function<void()> wake_all) {
  holds_ = std::move(holds);
  wake_all_ = std::move(wake_all);
  has_peers_ = true;
}

void WriteOrder::JoinCluster(cluster::CallLink* link, Forwarded forwarded) {
  if (!has_peers_) {
    holds_ = std::make_shared<KeyHolds>();
    wake_all_ = [this] { parts_.loop->Wake(); };
  }
  forwarded_ = forwarded;
  remote_ = std::make_unique<RemoteHolds>(
      RemoteHolds::Parts{.loop = parts_.loop,
                         .clock = &parts_.shard->clock(),
                         .link = link,
                         .holds = [this]() -> KeyHolds& { return *holds_; },
                         .wake_waiters = [this] { wake_all_(); },
                         .on_answer = std::bind_front(&WriteOrder::TakeAnswer, this)});
}

// --- What a command does

void WriteOrder::AddKeys(const Command& command, Argv argv, Use* use) {
  const bool has_key_specs = command.spec.keys[0].begin != KeySpec::Begin::kNone;
  const bool is_wide = command.Has(kAllPartitions) || command.Has(kTouchesArbitraryKeys) ||
                       command.spec.group == Group::kSearch;
  keys_.all |= is_wide && (command.Has(kReadonly) || command.Has(kWrite));
  if (!has_key_specs) return;
  const auto keys = KeysOf(command, argv);
  if (!keys.has_value()) return;
  keys_.all |= keys->empty() && command.spec.group == Group::kScripting;
  for (const KeyArgument& key : *keys) {
    if ((key.use & kKeyNotKey) != 0) continue;
    const int lane = parts_.shard->keyspace().Ref(argv[key.position]).partition.value();
    const bool is_same = use->lane == OrderSeat::kNoLane || use->lane == lane;
    use->lane = is_same ? lane : OrderSeat::kSeveralLanes;
    keys_.cells.push_back(CellOf(argv[key.position]));
  }
}

WriteOrder::Use WriteOrder::UseOf(const CommandBatch::Work& work, size_t index, Cells cells) {
  keys_.clear();
  const Session& session = work.connection->session();
  const PreparedCommand& prepared = parts_.batch->prepared(work)[index];
  const Argv argv = parts_.batch->args(work, index);
  const Command* command = prepared.command;
  if (command == nullptr) command = FindCalled(parts_.shard->services(), session, argv[0]);
  if (command != nullptr && !command->subcommands.empty() && argv.size() > 1)
    command = CommandRegistry::FindSub(*command, argv[1]);
  if (command == nullptr || !command->ArityFits(argv.size())) return {};
  const Transaction* const queue = session.transaction.get();
  if (queue != nullptr && !command->Has(kRunsQueue)) return {};
  Use use{.writes = MayChangeData(queue == nullptr ? command->spec.flags : queue->flags()),
          .may_join_run = command->reach == Reach::kKeys};
  if (use.may_join_run && command->has_one_key && prepared.key.text.data() != nullptr) [[likely]] {
    use.lane = prepared.key.partition.value();
    if (cells == Cells::kNeeded) keys_.cells.push_back(CellOf(prepared.key.text));
    return use;
  }
  AddKeys(*command, argv, &use);
  for (size_t i = 0; queue != nullptr && i < queue->size(); ++i)
    AddKeys(queue->command(i), queue->Args(i, &queued_args_), &use);
  if (keys_.all) use.lane = OrderSeat::kSeveralLanes;
  // Other nodes read for it later, when a hold may have begun.
  if (!use.writes && use.lane == OrderSeat::kSeveralLanes && session.standalone)
    use.may_join_run = false;
  return use;
}

bool WriteOrder::MayScatter(const Session& session) const {
  return has_peers_ || session.standalone || forwarded_ == Forwarded::kAll;
}

bool WriteOrder::IsSettled(const Session& session) const {
  // Until a write is committed, a copy with a lease may answer without it.
  const bool commits = forwarded_ != Forwarded::kNone && session.replies.held();
  return session.replies.awaited() == 0 && !IsCoordinated(session) && !commits;
}

// --- Whether it may run

bool WriteOrder::Judge(const CommandBatch::Work& work, size_t index) {
  Connection& connection = *work.connection;
  const Session& session = connection.session();
  // What another node forwards has been judged there.
  if (session.forward_round != 0 || session.internal) return true;
  const bool scatters = MayScatter(session);
  if (!scatters && !holds_->any()) return true;
  OrderSeat& seat = connection.order;
  Use use = UseOf(work, index, Cells::kNeeded);
  if (keys_.empty() && !use.writes) return true;
  const bool keeps_order =
      use.writes && scatters && parts_.options->pipeline_order != PipelineOrder::kRelaxed;
  const bool changes_lane = keeps_order && seat.lane != OrderSeat::kNoLane &&
                            (use.lane != seat.lane || use.lane == OrderSeat::kSeveralLanes);
  if (seat.holds || changes_lane) {
    if (!IsSettledAlready(session)) return AwaitOwnWrites(connection);
    Release(&seat);
    seat.lane = OrderSeat::kNoLane;
  }
  if (keeps_order && use.may_join_run && seat.lane == OrderSeat::kNoLane &&
      index >= seat.uncovered && work.command_count - index > kLaneChangesMin) {
    if (const Held held = HoldRun(work, index); held != Held::kNo) return held == Held::kYes;
    use = UseOf(work, index, Cells::kNeeded);
  }
  if (!FindsKeysFree(connection, session.standalone && use.lane == OrderSeat::kSeveralLanes))
    return false;
  if (keeps_order && use.lane != OrderSeat::kNoLane) seat.lane = use.lane;
  return true;
}

bool WriteOrder::FindsKeysFree(Connection& connection, bool keeps) {
  if (!keeps && !holds_->IsHeld(keys_)) return true;
  WantedKeys& wanted = connection.order.wanted;
  const Session& session = connection.session();
  // An earlier command may still need what is wanted. Only under `relaxed` do so many overlap.
  const bool is_needed = session.replies.awaited() > 0;
  if (is_needed && wanted.cells.size() > kHeldCellsMax) return AwaitOwnWrites(connection);
  keys_.all &= !(is_needed && wanted.all);
  holds_->Want(keys_);
  if (!is_needed) {
    holds_->Unwant(wanted);
    wanted.clear();
  }
  wanted.cells.append_range(keys_.cells);
  wanted.all |= keys_.all;
  if (!holds_->IsHeld(wanted)) return true;
  connection.waiting = Waiting::kHeldKeys;
  waiters_.push_back(&connection);
  return false;
}

void WriteOrder::WakeWaiters() {
  std::erase_if(waiters_, [this](Connection* connection) {
    if (holds_->IsHeld(connection->order.wanted)) return false;
    connection->waiting = Waiting::kNothing;
    parts_.owner->Ready(connection);
    return true;
  });
}

// --- Runs

WriteOrder::Held WriteOrder::HoldRun(const CommandBatch::Work& work, size_t index) {
  Connection& connection = *work.connection;
  OrderSeat& seat = connection.order;
  size_t end = index;
  size_t changes = 0;
  for (int lane = OrderSeat::kNoLane; end < work.command_count; ++end) {
    const Use use = UseOf(work, end, Cells::kNotNeeded);
    if (!use.may_join_run) break;
    if (!use.writes) continue;
    changes += end > index && (use.lane != lane || lane == OrderSeat::kSeveralLanes) ? 1 : 0;
    lane = use.lane;
  }
  const bool asks = forwarded_ != Forwarded::kNone;
  const bool shows_order = ShowsOrder(parts_.shard->services());
  if (changes < kLaneChangesMin || parts_.options->pipeline_order == PipelineOrder::kStrict ||
      shows_order || (asks && !remote_->IsWorthAsking(changes))) {
    seat.uncovered = end;
    const bool runs_alone = changes >= kLaneChangesMin && shows_order && has_peers_ && !asks;
    if (!runs_alone || parts_.shard->exclusive()) return Held::kNo;
    parts_.borrower->Await(connection, parts_.borrower->all());
    return Held::kSoon;
  }
  seat.covered = HoldKeys(work, index, end);
  if (seat.covered - index <= kLaneChangesMin) {
    Release(&seat);
    return Held::kNo;
  }
  if (asks) seat.number = remote_->Ask(connection, seat.held);
  if (seat.number == 0) return Held::kYes;
  connection.waiting = Waiting::kHolders;
  return Held::kSoon;
}

size_t WriteOrder::HoldKeys(const CommandBatch::Work& work, size_t index, size_t end) {
  OrderSeat& seat = work.connection->order;
  seat.holds = true;
  if (!holds_->Begin()) return index;
  for (; index < end; ++index) {
    const Use use = UseOf(work, index, Cells::kNeeded);
    if (seat.held.size() + keys_.cells.size() > kHeldCellsMax) break;
    for (const KeyCell cell : keys_.cells) {
      if (use.writes && holds_->Hold(cell)) {
        seat.held.push_back(cell);
      } else if ((use.writes || holds_->IsHeld(cell)) && !std::ranges::contains(seat.held, cell)) {
        return index;
      }
    }
  }
  return index;
}

void WriteOrder::TakeAnswer(Connection& connection, bool is_held) {
  OrderSeat& seat = connection.order;
  if (!is_held) {
    seat.uncovered = std::min(seat.covered, kLaneChangesMin);
    Release(&seat);
  }
  connection.waiting = Waiting::kNothing;
  parts_.owner->Ready(&connection);
}

void WriteOrder::Release(OrderSeat* seat) {
  if (!std::exchange(seat->holds, false)) return;
  if (seat->number != 0) remote_->Free(std::exchange(seat->number, 0));
  if (holds_->End(seat->held)) wake_all_();
  seat->held.clear();
  seat->covered = 0;
}

bool WriteOrder::Follow(Connection& connection, bool has_more) {
  OrderSeat& seat = connection.order;
  if (connection.waiting == Waiting::kHolders || !IsSettled(connection.session())) return false;
  seat.lane = OrderSeat::kNoLane;
  // Others do not wait for what the client itself can delay.
  const bool goes_on = (has_more || connection.waiting != Waiting::kNothing || connection.queued) &&
                       !connection.is_held_up() && !connection.congested();
  if (seat.covered == 0 || !goes_on) Release(&seat);
  if (connection.waiting == Waiting::kOwnWrites) {
    connection.waiting = Waiting::kNothing;
    return true;
  }
  if (connection.waiting == Waiting::kNothing || connection.waiting == Waiting::kQuota) {
    holds_->Unwant(seat.wanted);
    seat.wanted = {};
  }
  return false;
}

void WriteOrder::Forget(Connection& connection) {
  if (connection.waiting == Waiting::kHeldKeys) std::erase(waiters_, &connection);
  Release(&connection.order);
  holds_->Unwant(connection.order.wanted);
}

}  // namespace torc

// ShardLoop: what it does by the clock, for its clients and for the process.

#include <algorithm>

#include "command/index_control.h"
#include "loop/shard/shard_loop.h"

namespace torc {

void ShardLoop::OnTick() {
  if (serves_busy()) return tick_.Start();
  const int64_t begin_ns = shard_->clock().MonoNs();
  background_work_ |= shard_->Tick();
  if (on_tick) on_tick();
  // Every client is looked at about once a second.
  const size_t ticks_per_s = tick_.resting() ? 1 : static_cast<size_t>(options_->hz);
  clients_.VisitSome(clients_.size() / ticks_per_s + 5, [&](Connection& connection) {
    const bool waits = connection.is_held_up() || &connection == long_command_.client();
    if (!waits) ReplySender::ReleaseKept(connection.session());
    if (!waits) connection.ShrinkGateway(0);
    clients_.Count(&connection);
    connection.LookAtTraffic(shard_->now().value());
    if (!limits_.IsOverTime(connection, waits) && !limits_.IsOverOutput(connection)) return;
    connection.Kill();
    connection.session().close_after_reply = true;
    Ready(&connection);
  });
  limits_.LimitAll();
  output_.Refresh();
  const bool second_over = stats_.SampleIsDue(begin_ns);
  if (second_over) {
    // No command stays parked for longer without being judged again.
    WakeParked(WaitCauses::All());
    stats_.Sample(begin_ns, {.commands = shard_->services().stats->total_calls,
                             .bytes_in = bytes_in,
                             .bytes_out = bytes_out});
  }
  if (pool_ != nullptr && shard_->index() == 0) TickProcess(second_over);
  stats_.AddTick(shard_->clock().MonoNs() - begin_ns);
  const bool worked = tick_.TakeActivity() || background_work_ || background_steps_;
  worked ? tick_.Start() : tick_.StartIdle(IdleWaitMs());
}

int64_t ShardLoop::IdleWaitMs() const {
  const bool pauses = groups_ != nullptr && !groups_->state().groups.paused().empty();
  return pauses ? 0 : shard_->MsUntilTick();
}

// All shards stand still for it, those that sleep are woken, and all wait for one that is busy with
// a hot key: not for nothing, and once a second but for a pause or a query.
void ShardLoop::TickProcess(bool second_over) {
  const bool active = std::any_of(pool_->loops.begin(), pool_->loops.end(),
                                  [](const ShardLoop* loop) { return loop->tick_.active(); });
  if (active) tick_.NoteActivity();
  const ProcessServices& process = *shard_->services().process;
  if (!second_over && process.pause.mode == PauseMode::kNone && !process.indexes->needs_tick())
    return;
  if (!active && !shard_->ProcessWaitsForTime()) return;
  for (ShardLoop* loop : pool_->loops) loop->tick_.ClearActive();
  RunAlone([this] { shard_->TickProcess(); });
}

}  // namespace torc

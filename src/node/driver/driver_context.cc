#include "node/driver/driver_context.h"

#include <utility>

#include "node/driver_bug.h"

namespace torc::cluster {
namespace {

class HoldingQueue final : public WorkQueue {
 public:
  HoldingQueue(DriverContext* context, std::unique_ptr<WorkQueue> queue)
      : context_(context), queue_(std::move(queue)) {}

  void Run(std::function<void()> work, std::function<void()> then) override {
    queue_->Run(std::move(work), [context = context_, then = std::move(then)] {
      if (!context->holds_shards) context->hold_shards();
      then();
    });
  }
  void Wait() override { queue_->Wait(); }

 private:
  DriverContext* context_;
  std::unique_ptr<WorkQueue> queue_;
};

template <typename Append>
bool TimeAppend(DriverContext* context, const Append& append) {
  const std::lock_guard lock(context->log_mutex);
  const MonoUs began = context->Mono();
  const uint64_t position = context->log->position();
  if (!append()) return false;
  context->disk_watch.NoteAppend(context->log->position() - position, began, context->Mono());
  return true;
}

}  // namespace

DriverContext::DriverContext(ConsensusParts parts)
    : ConsensusParts(std::move(parts)), messages(shards.size()), notes(shards.size()) {
  for (int64_t i = 0; i < options->partitions; ++i) {
    const PartitionId partition(static_cast<uint16_t>(i));
    trackers.emplace_back(partition, ShardOf(partition, shards.size()));
  }
}

void DriverContext::AskForTurn() {
  wants_turn = true;
  host->Wake();
}

std::unique_ptr<WorkQueue> DriverContext::NewQueue(bool is_awaited) {
  return std::make_unique<HoldingQueue>(this, host->NewQueue(is_awaited));
}

bool DriverContext::Append(const EntryBatch& entries) {
  return TimeAppend(this, [&] { return log->Append(entries); });
}

bool DriverContext::Append(const std::vector<Write>& writes) {
  return TimeAppend(
      this, [&] { return log->Append(WithPlantedDelay(writes, node->id(), started_at, Mono())); });
}

uint64_t DriverContext::AppendAvailable(std::string_view records) {
  uint64_t position = UINT64_MAX;
  TimeAppend(this, [&] {
    const bool is_written = log->AppendAvailable(records);
    if (log->state() != WriteAheadLog::State::kFailed) position = log->position();
    return is_written;
  });
  return position;
}

void DriverContext::Forward(std::string_view payload, Lane lane) const {
  for (const NodeView& view : node->Nodes()) {
    if (view.id == node->id() || view.state >= MemberState::kDead) continue;
    bus->Send(view.id, view.address, FrameKind::kForward, payload, lane);
  }
}

void DriverContext::ForwardTo(NodeId to, std::string_view payload) const {
  bus->Send(to, node->AddressOf(to).value_or(NodeAddress()), FrameKind::kForward, payload);
}

}  // namespace torc::cluster

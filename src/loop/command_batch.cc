#include "loop/command_batch.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>

#include "engine/shard.h"
#include "loop/fill_waits.h"
#include "node/shard/shard_available.h"

namespace torc {

void CommandBatch::ParseNext(Shard& shard, Sizes sizes) {
  requests_.Clear();
  works_.clear();
  fetched_ = 0;
  flush_count_ = shard.keyspace().partitions().flush_count();
  while (has_unserved() && std::max(command_count(), works_.size()) < sizes.count_goal) {
    works_.push_back(Parse(serving_[served_++], shard, sizes.commands_max));
  }
  for (Work& work : works_) {
    work.may_yield = shard.Prepare(work.connection->session(), requests_, work.first_command,
                                   work.command_count, &prepared_);
  }
}

CommandBatch::Work CommandBatch::Parse(Connection* connection, Shard& shard, size_t commands_max) {
  Work work{connection, requests_.commands.size(), 0, 0, false, false};
  const Session& session = connection->session();
  if (connection->is_parked() || connection->waiting != Waiting::kNothing) return work;
  if (session.blocked != nullptr || session.close_after_reply || connection->killed()) return work;
  if (connection->congested() || IsCoordinated(session)) return work;
  if (session.fills != nullptr && !FillWaits::Resume(*connection)) [[unlikely]]
    return work;
  const ParseLimits limits{.bulk_bytes_max = static_cast<uint64_t>(
                               shard.services().process->options->proto_max_bulk_bytes),
                           .authenticated = session.authenticated};
  if (!session.authenticated) commands_max = 1;
  if (session.cluster != nullptr && !session.cluster->again.empty()) [[unlikely]] {
    const std::vector<std::string> args = std::exchange(session.cluster->again, {});
    connection->RepeatCommand(std::vector<std::string_view>(args.begin(), args.end()));
  }
  if (connection->parser().discarding()) [[unlikely]] {
    connection->Discard();
    if (connection->parser().discarding()) return work;
  }
  const std::string_view bytes = connection->Requests();
  if (bytes.empty()) return work;
  const auto result = connection->Parse(bytes, commands_max, limits, &requests_, &work.wire_bytes);
  work.command_count = requests_.commands.size() - work.first_command;
  work.broken = result == RequestParser::Result::kError;
  work.has_more = connection->input().has_put_off() && !work.broken;
  return work;
}

void CommandBatch::PrefetchAhead(Shard& shard) {
  // So many overlap their misses, and what they bring stays in the first-level cache.
  constexpr size_t kTogether = 64;
  const Work& work = works_[executing_];
  const size_t end = work.first_command + work.command_count;
  if (end <= fetched_ || command_count() == 1) return;
  const size_t first = fetched_;
  fetched_ = std::min(std::max(end, first + kTogether), command_count());
  if (command_count() - fetched_ < kTogether / 4) fetched_ = command_count();
  if (shard.keyspace().partitions().flush_count() != flush_count_) return;
  shard.Prefetch(std::span(prepared_).subspan(first, fetched_ - first));
}

void CommandBatch::Prefetch(cluster::ShardAvailable& available) const {
  if (command_count() > 1 && available.TakeUsed())
    available.vnode().Prefetch(works_[0].connection->session().db,
                               std::span(prepared_).first(command_count()));
}

Buffer* CommandBatch::BlockOf(const Work& work) {
  if (work.command_count != 1 || work.connection->has_put_aside()) return nullptr;
  Buffer* const block = work.connection->input().BlockOf(work.wire_bytes);
  // Words of a line may lie elsewhere.
  return block != nullptr && block->view().front() == '*' ? block : nullptr;
}

}  // namespace torc

#include "types/search/aggregate/cursor_table.h"

#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "base/text.h"
#include "command/spec/arg_cursor.h"
#include "types/search/aggregate/result_rows.h"

namespace torc {
namespace {

void WriteCursorBatch(ResultRows batch, uint64_t id, ReplyWriter& reply) {
  SteadyPace pace;
  reply.Array(2);
  batch.WriteAggregate(reply, pace);
  reply.Integer(static_cast<int64_t>(id));
}

}  // namespace

CursorOptions TakeCursorOptions(ArgCursor& args) {
  CursorOptions options;
  while (args.ok()) {
    if (args.Take("COUNT")) {
      options.count =
          static_cast<uint64_t>(args.IntegerIn(1, INT64_MAX, "Bad arguments for COUNT"));
    } else if (args.Take("MAXIDLE")) {
      // redis-py sends a fraction.
      const double idle_ms = args.Double("Bad arguments for MAXIDLE");
      if (idle_ms < 1) args.Fail("Bad arguments for MAXIDLE");
      options.idle_ms =
          static_cast<int64_t>(std::clamp<double>(idle_ms, 1, CursorOptions::kIdleMsMax));
    } else {
      break;
    }
  }
  return options;
}

// Replies are written, and the rows of dropped cursors freed, outside the lock.
struct CursorTable::State {
  struct Cursor {
    std::string owner;
    ResultRows rows;
    CursorOptions options;
    int64_t deadline_ms;
  };
  using Cursors = std::map<uint64_t, Cursor>;

  State(uint64_t seed, Limits given) : limits(given), rng(seed), bytes_max(given.bytes) {}

  Cursors::iterator Find(std::string_view owner, uint64_t id) {
    const auto found = cursors.find(id);
    return found != cursors.end() && found->second.owner == owner ? found : cursors.end();
  }
  Cursors::node_type Extract(Cursors::iterator cursor) {
    bytes -= cursor->second.rows.bytes();
    return cursors.extract(cursor);
  }
  void Touch(Cursor& cursor, int64_t now_ms) {
    cursor.deadline_ms = now_ms + std::min(cursor.options.idle_ms, CursorOptions::kIdleMsMax);
    if (cursor.deadline_ms < due_ms) due_ms = cursor.deadline_ms;
  }

  const Limits limits;
  std::mutex mutex;  // guards the rest, and writes to the atomics
  Rng rng;
  Cursors cursors;
  size_t bytes = 0;
  std::atomic<size_t> bytes_max;
  std::atomic<int64_t> due_ms = INT64_MAX;  // no deadline is earlier
};

CursorTable::CursorTable(uint64_t seed) : CursorTable(seed, Limits{}) {}

CursorTable::CursorTable(uint64_t seed, Limits limits)
    : state_(std::make_unique<State>(seed, limits)) {}

CursorTable::~CursorTable() = default;

void CursorTable::Open(std::string_view owner, ResultRows rows, CursorOptions options,
                       int64_t now_ms, ReplyWriter& reply) {
  ResultRows batch = rows.TakeFirst(options.count, kBatchBytes);
  if (rows.size() == 0 && batch.size() < options.count)
    return WriteCursorBatch(std::move(batch), 0, reply);
  const StatusOr<uint64_t> id = Add(owner, std::move(rows), options, now_ms);
  id.ok() ? WriteCursorBatch(std::move(batch), *id, reply) : reply.Error(id.status().message());
}

StatusOr<uint64_t> CursorTable::Add(std::string_view owner, ResultRows rows, CursorOptions options,
                                    int64_t now_ms) {
  DropIdle(now_ms);
  const std::lock_guard lock(state_->mutex);
  const Limits limits{state_->limits.cursors, state_->bytes_max};
  if (state_->cursors.size() >= limits.cursors || state_->bytes + rows.bytes() > limits.bytes) {
    return Status::ResourceExhausted(
        Format("Too many cursors allocated: the limits are %zu cursors and %zu bytes",
               limits.cursors, limits.bytes));
  }
  // Some clients read an id into a 32-bit integer.
  uint64_t id = 0;
  while (id == 0 || state_->cursors.contains(id)) id = state_->rng.Below(INT32_MAX);
  state_->bytes += rows.bytes();
  State::Cursor cursor{std::string(owner), std::move(rows), options, 0};
  state_->Touch(cursor, now_ms);
  state_->cursors.emplace(id, std::move(cursor));
  return id;
}

void CursorTable::Read(std::string_view owner, uint64_t id, uint64_t count, int64_t now_ms,
                       ReplyWriter& reply) {
  DropIdle(now_ms);
  std::unique_lock lock(state_->mutex);
  const auto found = state_->Find(owner, id);
  if (found == state_->cursors.end()) {
    lock.unlock();
    return reply.Error("Cursor not found, id: " + std::to_string(id));
  }
  State::Cursor& cursor = found->second;
  if (count == 0) count = cursor.options.count;
  ResultRows batch = cursor.rows.TakeFirst(count, kBatchBytes);
  if (batch.size() == 0) batch.set_total(0);
  state_->bytes -= batch.bytes();
  state_->Touch(cursor, now_ms);
  const bool is_exhausted = cursor.rows.size() == 0 && batch.size() < count;
  if (is_exhausted) state_->cursors.erase(found);
  lock.unlock();
  WriteCursorBatch(std::move(batch), is_exhausted ? 0 : id, reply);
}

void CursorTable::Delete(std::string_view owner, uint64_t id, ReplyWriter& reply) {
  State::Cursors::node_type dropped;
  {
    const std::lock_guard lock(state_->mutex);
    const auto found = state_->Find(owner, id);
    if (found != state_->cursors.end()) dropped = state_->Extract(found);
  }
  dropped ? reply.Ok() : reply.Error("Cursor does not exist");
}

bool CursorTable::Has(std::string_view owner, uint64_t id) const {
  const std::lock_guard lock(state_->mutex);
  return state_->Find(owner, id) != state_->cursors.end();
}

void CursorTable::ShareMemory(size_t maxmemory_bytes) {
  const size_t bytes_max =
      std::min(state_->limits.bytes, maxmemory_bytes == 0 ? SIZE_MAX : maxmemory_bytes / 4);
  if (bytes_max == state_->bytes_max.load(std::memory_order_relaxed)) return;
  std::vector<State::Cursors::node_type> dropped;
  const std::lock_guard lock(state_->mutex);
  state_->bytes_max = bytes_max;
  const auto deadline = [](const auto& cursor) { return cursor.second.deadline_ms; };
  while (state_->bytes > bytes_max && !state_->cursors.empty())
    dropped.push_back(state_->Extract(std::ranges::min_element(state_->cursors, {}, deadline)));
}

void CursorTable::DropIdle(int64_t now_ms) {
  if (now_ms <= state_->due_ms.load(std::memory_order_relaxed)) return;
  std::vector<State::Cursors::node_type> dropped;
  const std::lock_guard lock(state_->mutex);
  int64_t due_ms = INT64_MAX;
  for (auto cursor = state_->cursors.begin(); cursor != state_->cursors.end();) {
    if (cursor->second.deadline_ms < now_ms) {
      dropped.push_back(state_->Extract(cursor++));
    } else {
      due_ms = std::min(due_ms, (cursor++)->second.deadline_ms);
    }
  }
  state_->due_ms = due_ms;
}

size_t CursorTable::size(std::string_view owner_prefix) const {
  const std::lock_guard lock(state_->mutex);
  return static_cast<size_t>(std::ranges::count_if(state_->cursors, [&](const auto& cursor) {
    return cursor.second.owner.starts_with(owner_prefix);
  }));
}

}  // namespace torc

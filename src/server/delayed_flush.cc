#include "server/delayed_flush.h"

#include <algorithm>
#include <optional>

#include "base/log.h"
#include "base/text.h"
#include "net/event_loop.h"
#include "node/shard/shard_available.h"
#include "store/flush_key.h"
#include "types/string/string.h"

namespace torc {
namespace {

// As in memcached. The next look may come too late.
constexpr int64_t kFlushAheadMs = 1000;

}  // namespace

void DelayedFlush::Look(Shard& shard) {
  if (shard.gate().loading || shard.gate().follows) return;
  const Keyspace& keyspace = shard.keyspace();
  const Entry* const entry = PeekInMemory(keyspace, DbIndex(0), keyspace.Ref(kFlushKey)).entry;
  if (entry == nullptr || entry->type() != ValueType::kString) return;
  const StringView value(*entry);
  const std::optional<int64_t> due_ms = ParseInt64(value.text());
  if (!due_ms.has_value() || *due_ms > shard.clock().WallMs() + kFlushAheadMs) return;
  loop_->Post([this, due = std::string(value.text())] { Begin(due); });
}

void DelayedFlush::Begin(const std::string& due) {
  if (client_ != nullptr || loop_->stop_requested()) return;
  client_ = ShardClient::Open(loop_, connect_, {.sees = ShardClient::Sees::kCluster});
  if (client_ == nullptr) return;
  const std::string key(kFlushKey);
  client_->Ask({{"WATCH", key}, {"GET", key}}, [this, due](const std::vector<Reply>& replies) {
    const bool is_unchanged = replies.size() == 2 && replies[0].ok() && replies[1].text == due;
    is_unchanged ? Flush(due) : End(due, replies);
  });
}

void DelayedFlush::Flush(const std::string& due) {
  client_->Ask({{"MULTI"}}, [this, due](const std::vector<Reply>& began) {
    if (began.empty() || !began[0].ok()) return End(due, began);
    client_->Ask({{"FLUSHDB", "ASYNC"}, {"EXEC"}}, [this, due](const std::vector<Reply>& replies) {
      if (replies.empty() || replies.back().text != cluster::kAvailableInTransaction)
        return End(due, replies);
      // This runs without the WATCH, so a flush_all that comes meanwhile cannot call it off.
      client_->Ask({{"FLUSHDB", "ASYNC"}},
                   [this, due](const std::vector<Reply>& alone) { End(due, alone); });
    });
  });
}

void DelayedFlush::End(const std::string& due, const std::vector<Reply>& replies) {
  client_.reset();
  const auto error = std::ranges::find_if(replies, &Reply::error);
  if (error != replies.end() && std::exchange(failed_due_, due) != due) {
    Log(LogLevel::kWarning, "A flush_all with a delay is due but fails, and is tried again: %s",
        error->text.c_str());
  }
  const bool ran_alone = replies.size() == 1 && replies[0].ok();
  if (ran_alone || (!replies.empty() && replies.back().kind == Reply::Kind::kArray))
    Log(LogLevel::kNotice, "A flush_all with a delay has emptied database 0");
}

}  // namespace torc

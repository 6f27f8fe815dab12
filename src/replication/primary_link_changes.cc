// PrimaryLink while it follows: runs the primary's changes, and says how far it has come.

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/log.h"
#include "base/text.h"
#include "base/user_data.h"
#include "command/tier/readiness.h"
#include "replication/primary_link.h"
#include "resp/resp_text.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

constexpr size_t kBatchCommands = 64;
// Others wait for a step.
constexpr int64_t kStepNs = kNsPerMs / 2;

// Returns where a command of the batch begins in the bytes that it was parsed from.
size_t StartOfCommand(std::string_view bytes, const RequestBatch& batch, size_t index,
                      const ParseLimits& limits) {
  size_t start = 0;
  size_t total_bytes = 0;
  for (size_t i = 0; i < batch.commands.size(); ++i) {
    if (i == index) start = total_bytes;
    total_bytes += batch.commands[i].wire_bytes;
  }
  if (total_bytes == bytes.size()) return start;
  // The parser has skipped empty lines, which no command counts.
  RequestBatch again;
  size_t end = 0;
  RequestParser().Take(bytes, index + 1, limits, &again, &end);
  return end - batch.commands[index].wire_bytes;
}

}  // namespace

bool PrimaryLink::AwaitsTier() {
  const KeyspaceTier* const tier = parts_.shard->keyspace().tier();
  if (tier == nullptr || batch_.empty() ||
      !AwaitsKeysOfBatch(parts_.shard->services(), session_.db, batch_))
    return false;
  awaits_tier_ = tier->shared().wake_count();
  parser_.Reset();
  return true;
}

bool PrimaryLink::Apply() {
  const int64_t end_ns = NowNs() + kStepNs;
  ParseLimits limits;
  limits.bulk_bytes_max = UINT32_MAX;
  while (!input_.empty()) {
    const std::string_view bytes = input_.view();
    batch_.Clear();
    size_t consumed = 0;
    const auto result = parser_.Take(bytes, kBatchCommands, limits, &batch_, &consumed);
    if (AwaitsTier()) break;
    prepared_.clear();
    parts_.shard->Prepare(session_, batch_, 0, batch_.commands.size(), &prepared_);
    parts_.shard->Prefetch(prepared_);
    std::optional<size_t> last_multi;
    for (size_t i = 0; i < batch_.commands.size(); ++i) {
      const bool was_in_transaction = session_.transaction != nullptr;
      if (!Run(batch_.Args(batch_.commands[i]), prepared_[i])) {
        place_is_known_ = false;
        Lose("it has changed a key that cannot be read from the disk tier here. Taking a new copy");
        return false;
      }
      if (!was_in_transaction && session_.transaction != nullptr) last_multi = i;
    }
    // The offset stops before a transaction that has not ended.
    size_t counted = consumed;
    if (session_.transaction != nullptr) {
      counted =
          last_multi ? StartOfCommand(bytes.substr(0, consumed), batch_, *last_multi, limits) : 0;
    }
    if (counted > 0 && !unfinished_.empty()) {
      unfinished_.Append(bytes.substr(0, counted));
      parts_.stream->AppendCommands(unfinished_.view());
      unfinished_.Clear();
    } else if (counted > 0) {
      parts_.stream->AppendCommands(bytes.substr(0, counted));
    }
    unfinished_.Append(bytes.substr(counted, consumed - counted));
    input_.Consume(consumed);
    if (result == RequestParser::Result::kError) {
      Lose("it sends what is no command: " + std::string(parser_.error()));
      return false;
    }
    if (result == RequestParser::Result::kNeedMore) break;
    if (NowNs() >= end_ns) break;
  }
  if (std::exchange(must_acknowledge_, false)) Acknowledge();
  return !input_.empty() && parser_.idle() && !awaits_tier_;
}

bool PrimaryLink::Run(Argv argv, const PreparedCommand& prepared) {
  if (EqualsIgnoreCase(argv[0], "REPLCONF")) {
    must_acknowledge_ |= argv.size() > 1 && EqualsIgnoreCase(argv[1], "GETACK");
    return true;
  }
  CommandStats& stats = *parts_.shard->services().stats;
  ++stats.total_calls;
  if (prepared.command != nullptr) ++stats.by_command[prepared.command->index].calls;
  Buffer& replies = session_.replies.bytes();
  const size_t from = replies.size();
  parts_.shard->Replay(session_, argv, prepared);
  if (std::exchange(session_.met_unreadable_key, false)) return false;
  const std::string_view reply = replies.view().substr(from);
  if (reply.starts_with('-')) {
    Log(LogLevel::kWarning,
        "The primary's command %s%s%s could not be done here: %s. The data may differ: restart "
        "this replica without its files",
        Escaped(argv[0].substr(0, 128)).c_str(), argv.size() > 1 ? " " : "",
        argv.size() > 1 ? ShownData(argv[1]).c_str() : "",
        std::string(reply.substr(1, reply.find('\r') - 1)).c_str());
  }
  session_.replies.Consume(replies.size());
  return true;
}

// What the log held when the stream was somewhere is on disk some time later.
void PrimaryLink::NoteDurable() {
  AofControl* const log = parts_.shard->services().process->aof;
  if (log == nullptr || !log->enabled()) {
    durable_position_ = 0;
    return;
  }
  if (log->Durable() >= noted_appended_) {
    durable_position_ = noted_position_;
    noted_position_ = parts_.stream->end();
    noted_appended_ = log->Appended();
    if (log->Durable() >= noted_appended_) durable_position_ = noted_position_;
  }
}

void PrimaryLink::Acknowledge() {
  spoke_ns_ = NowNs();
  NoteDurable();
  const DecimalText position = DecimalText::Unsigned(parts_.stream->end());
  const DecimalText durable = DecimalText::Unsigned(durable_position_);
  std::vector<std::string_view> args = {"REPLCONF", "ACK", position.view()};
  if (durable_position_ > 0) args.insert(args.end(), {"FACK", durable.view()});
  SendCommand(args);
}

}  // namespace torc

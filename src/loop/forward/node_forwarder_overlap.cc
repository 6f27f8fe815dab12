// NodeForwarder: a pipeline's writes over several slots, which overlap unless they share a key
// (node/txn/README.md). Any other command of the connection waits for all of them.

#include <algorithm>
#include <memory>
#include <vector>

#include "command/spec/key_extraction.h"
#include "loop/forward/node_forwarder.h"
#include "loop/remote_requests.h"

namespace torc {
namespace {

// Of one connection.
constexpr size_t kOverlappingMax = 32;
constexpr size_t kOverlappingKeysMax = 4096;
// Of a write's arguments. A larger one fills the links by itself.
constexpr size_t kOverlappingBytesMax = size_t{64} << 10;

}  // namespace

bool NodeForwarder::MayOverlap(const Connection& connection, const Command& command,
                               Argv argv) const {
  const Session& session = connection.session();
  const OverlappingWrites* const earlier = connection.forwarded.overlapping.get();
  const size_t count = earlier == nullptr ? 0 : earlier->writes.size();
  const bool is_in_pipeline = count > 0 || parts_.batch->current().command_count > 1;
  const bool is_full = earlier != nullptr &&
                       (count >= kOverlappingMax || earlier->keys.size() >= kOverlappingKeysMax);
  if (!is_in_pipeline || is_full || session.replies.awaited() > count ||
      parts_.options->pipeline_order == PipelineOrder::kStrict)
    return false;
  const Services& services = parts_.shard->services();
  const cluster::ShardAvailable& available = state_.available;
  return command.Has(kWrite) && IsSplitByKey(command) &&
         ArgumentBytes(argv) <= kOverlappingBytesMax && session.standalone &&
         session.transaction == nullptr && session.reply_mode == ReplyMode::kOn &&
         session.tracking == nullptr && session.subscriptions == nullptr &&
         services.dispatcher->CauseToWait(session, command, argv, parts_.shard->now()) ==
             WaitCause::kNone &&
         (!available.in_use() || available.AreAllStrong(session.db, command, argv));
}

bool NodeForwarder::Overlaps(Connection& connection, const Command& command, Argv argv) {
  if (!MayOverlap(connection, command, argv)) return false;
  const auto keys = KeysOf(command, argv);
  if (!keys.has_value()) return false;
  std::vector<uint64_t> hashes;
  hashes.reserve(keys->size());
  for (const KeyArgument& key : *keys)
    hashes.push_back(parts_.shard->keyspace().HashOf(argv[key.position]));
  std::unique_ptr<OverlappingWrites>& all = connection.forwarded.overlapping;
  if (all == nullptr) all = std::make_unique<OverlappingWrites>();
  if (std::ranges::any_of(hashes, [&](uint64_t hash) { return all->keys.contains(hash); }))
    return false;
  all->keys.insert(hashes.begin(), hashes.end());
  Session& session = connection.session();
  const uint32_t slot = session.replies.OpenSlot(parts_.remote->spare_slots());
  const uint64_t number = parts_.groups->calls().coordinator().BeginAside(
      session, command, argv,
      [this, &connection, slot](std::string_view reply) { EndOverlap(connection, slot, reply); });
  all->writes.push_back({number, slot});
  NoteForwards(connection);
  return true;
}

void NodeForwarder::EndOverlap(Connection& connection, uint32_t slot, std::string_view reply) {
  std::unique_ptr<OverlappingWrites>& all = connection.forwarded.overlapping;
  std::erase_if(all->writes, [=](const auto& write) { return write.reply_slot == slot; });
  if (all->writes.empty()) all.reset();
  // The next reply would be taken for this one.
  if (reply.empty()) connection.Kill();
  NoteForwards(connection);
  parts_.remote->Answer(connection, slot, reply);
}

void NodeForwarder::AbandonOverlapping(Connection& connection) {
  while (const OverlappingWrites* const all = connection.forwarded.overlapping.get()) {
    const OverlappingWrites::Write write = all->writes.back();
    parts_.groups->calls().coordinator().Forget(write.number);
    EndOverlap(connection, write.reply_slot, {});
  }
}

}  // namespace torc

// The dispatcher's part in long commands: one lets others run in its middle (yielder.h), and
// what would disturb it stands back.

#include <string_view>
#include <utility>
#include <vector>

#include "command/blocking.h"
#include "command/cluster/cluster_router.h"
#include "command/dispatch/dispatcher.h"
#include "command/long_calls.h"

namespace torc {

int64_t Dispatcher::LetOthersRun(CommandContext& context, const LockedKeys& locked,
                                 std::span<Keyspace* const> owners) {
  // What the command has noted so far (a miss, say) is told behind it.
  ChangeRecord own = std::exchange(changes_, {});
  const int64_t begin_ns = services_->process->clock->MonoNs();
  const bool has_unit = std::exchange(has_stamped_unit_, false);
  if (has_unit) services_->feed->EndUnit();
  yielding_ = true;
  for (Keyspace* shard : owners) shard->locks().Lock(&locked);
  services_->busy_host->Yield();
  for (Keyspace* shard : owners) shard->locks().Unlock(&locked);
  yielding_ = false;
  if (has_unit) services_->feed->BeginUnit();
  has_stamped_unit_ = has_unit;
  // With several shards who waits is served with all of them borrowed, when the command is done.
  if (services_->router == nullptr) MakeUnservedReady();
  changes_ = std::move(own);
  const int64_t end_ns = services_->process->clock->MonoNs();
  context.NoteYielded(end_ns - begin_ns);
  return end_ns;
}

void Dispatcher::MakeUnservedReady() {
  for (const BlockingTable::Key& key : std::exchange(not_served_, {})) {
    services_->process->blocking->MakeReady(key.first, key.second);
  }
}

void Dispatcher::ServeUnserved() {
  MakeUnservedReady();
  ServeReady();
}

bool Dispatcher::MayServe(const Session& waiting) const {
  const BlockedCommand& blocked = *waiting.blocked;
  const std::vector<std::string_view> argv(blocked.args.begin(), blocked.args.end());
  if (services_->cluster_router != nullptr &&
      services_->cluster_router->IsLocked(*blocked.command, argv)) {
    return false;
  }
  return !services_->keyspace->locks().keys_are_locked() ||
         !MustStandBack(*services_, waiting, *blocked.command, argv);
}

}  // namespace torc

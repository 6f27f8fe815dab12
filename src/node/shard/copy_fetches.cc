#include "node/shard/copy_fetches.h"

#include "available/read_repair.h"
#include "node/shard/shard_state.h"
#include "node/wire/call_keys.h"

namespace torc::cluster {

bool CopyFetches::HasFetched(Session& session, const Command& command, Argv argv) {
  ClusterSession& client = state_.services().cluster->SessionOf(session);
  if (client.fetch == 0 || client.fetch_command != session.commands) {
    client.fetch = ++last_number_;
    client.fetch_command = session.commands;
    const bool is_of_part = argv.size() == 3 && command.spec.available.reads_named_parts;
    const std::string_view field = is_of_part ? argv[2] : "";
    for (const CallKey& key : KeysOfCall(command, session.db, argv)) {
      const available::KeyName name = {key.text, key.db.value()};
      if (name.text.size() + field.size() > available::kNameBytesMax) continue;
      ++missing_[client.fetch];
      Ask(field.empty() ? ScopeOfKey(name) : ScopeOfField(name, field), {&state_, client.fetch});
    }
  }
  return !missing_.contains(client.fetch);
}

void CopyFetches::Ask(std::string scope, Asked asked) {
  ShardState& owner =
      state_.Of(state_.PartitionOfSlot(available::ItemTable::SlotOf(scope).value()));
  if (&owner != &state_) {
    return state_.services().router->Notify(
        owner.index(),
        [&owner, scope = std::move(scope), asked] { owner.available.fetches().Ask(scope, asked); });
  }
  available::Coordinator& coordinator = state_.available.vnode().coordinator();
  coordinator.Fetch(std::move(scope));
  asked.batch = coordinator.batch();
  asked_.push_back(asked);
}

void CopyFetches::Release() {
  if (asked_.empty()) return;
  const uint64_t fetched = state_.available.vnode().coordinator().fetched();
  for (; !asked_.empty() && asked_.front().batch <= fetched; asked_.pop_front()) {
    const Asked asked = asked_.front();
    state_.RunAt(asked.home->index(),
                 [asked] { asked.home->available.fetches().NoteAnswered(asked.number); });
  }
}

void CopyFetches::NoteAnswered(uint64_t number) {
  if (--missing_[number] > 0) return;
  missing_.erase(number);
  state_.ended_waits.End({WaitCause::kCopies});
}

}  // namespace torc::cluster

#include "command/blocking.h"

#include <algorithm>

#include "base/text.h"
#include "command/services.h"

namespace torc {
namespace {

BlockingTable::Place PlaceOf(const BlockedCommand& blocked) {
  return {blocked.type, blocked.needs_key, blocked.supply, blocked.arrival};
}

}  // namespace

void BlockingTable::RemoveShard(const Services* shard) {
  const auto ear = std::ranges::find(ears_, shard, &Ear::shard);
  shard->feed->Remove(&*ear);
  ears_.erase(ear);
}

void BlockingTable::Rest() {
  if (session_count() > 0 || !std::exchange(is_listening_, false)) return;
  for (Ear& ear : ears_) ear.shard->feed->Remove(&ear);
}

void BlockingTable::NoteReady() {
  const bool is_any = !ready_.empty() || !changed_databases_.empty();
  if (is_any != any_ready()) any_ready_.store(is_any, std::memory_order_relaxed);
}

// The first shard watches the deadlines of all, so it is woken for an earlier one.
void BlockingTable::NoteDue() {
  const int64_t before_ns = next_deadline_ns();
  const int64_t due_ns = due_.empty() ? kNoDeadline : due_.begin()->first;
  next_deadline_ns_.store(due_ns, std::memory_order_relaxed);
  const bool is_earlier = due_ns != kNoDeadline && (before_ns == kNoDeadline || due_ns < before_ns);
  if (is_earlier && !process_->exclusive && process_->in_turn != process_->shards[0]->router)
    process_->in_turn->Notify(0, [] {});
}

void BlockingTable::Add(Session& session, std::unique_ptr<BlockedCommand> blocked) {
  if (!std::exchange(is_listening_, true)) {
    process_->BorrowAll();
    for (Ear& ear : ears_) ear.shard->feed->Add(&ear);
  }
  const ObserversLock::Writing writing(&process_->observers_lock);
  blocked->arrival = ++arrivals_;
  const Place place = PlaceOf(*blocked);
  for (const std::string& key : blocked->keys) {
    auto& [known, waited] = *waiting_.try_emplace({blocked->db, key}).first;
    waited.sessions.emplace(place, &session);
    if (blocked->needs_key && waited.needing_count++ == 0) needed_.insert(KeyLess::View(known));
  }
  if (blocked->due_ns() != kNoDeadline) due_.emplace(blocked->due_ns(), &session);
  session.blocked = std::move(blocked);
  ++session_count_;
  NoteDue();
}

std::unique_ptr<BlockedCommand> BlockingTable::Remove(Session& session) {
  if (session.blocked == nullptr) return nullptr;
  std::unique_ptr<BlockedCommand> blocked = std::move(session.blocked);
  const ObserversLock::Writing writing(&process_->observers_lock);
  const Place place = PlaceOf(*blocked);
  for (const std::string& key : blocked->keys) {
    const auto it = waiting_.find(KeyView(blocked->db, key));
    Waited& waited = it->second;
    waited.sessions.erase(place);
    if (blocked->needs_key && --waited.needing_count == 0) needed_.erase(KeyLess::View(it->first));
    if (waited.sessions.empty()) waiting_.erase(it);
  }
  due_.erase({blocked->due_ns(), &session});
  if (blocked->look_again_ns != 0) PassOn(*blocked);
  NoteDue();
  if (--session_count_ == 0) {
    if (ears_.size() == 1) Rest();
    ready_.clear();
    changed_databases_.clear();
    NoteReady();
  }
  return blocked;
}

// Whoever found nothing behind it in the queue relies on it.
void BlockingTable::PassOn(const BlockedCommand& gone) {
  for (const std::string& key : gone.keys) {
    Place place = PlaceOf(gone);
    place.arrival = 0;
    Session* const next = Next({gone.db, key}, &place);
    if (next == nullptr || place.type != gone.type || place.supply != gone.supply) continue;
    const int64_t known_ns = next->blocked->look_again_ns;
    if (known_ns == 0 || known_ns > gone.look_again_ns) LookAgainAt(*next, gone.look_again_ns);
  }
}

void BlockingTable::LookAgainAt(Session& session, int64_t time_ns) {
  BlockedCommand& blocked = *session.blocked;
  due_.erase({blocked.due_ns(), &session});
  blocked.look_again_ns = time_ns;
  if (blocked.due_ns() != kNoDeadline) due_.emplace(blocked.due_ns(), &session);
  NoteDue();
}

Session* BlockingTable::Next(const Key& key, Place* place) const {
  const auto waited = waiting_.find(key);
  if (waited == waiting_.end()) return nullptr;
  const auto next = waited->second.sessions.upper_bound(*place);
  if (next == waited->second.sessions.end()) return nullptr;
  *place = next->first;
  return next->second;
}

std::optional<BlockingTable::Key> BlockingTable::TakeReady() {
  if (ready_.empty()) return std::nullopt;
  Key key = std::move(ready_.front());
  ready_.pop_front();
  NoteReady();
  const auto waited = waiting_.find(key);
  if (waited != waiting_.end()) waited->second.ready = false;
  return key;
}

void BlockingTable::MakeReady(DbIndex db, std::string_view key) {
  const auto waited = waiting_.find(KeyView(db, key));
  if (waited != waiting_.end()) MakeReady(*waited);
}

void BlockingTable::MakeReady(const Services& shard, DbIndex db, std::string_view key) {
  shard.ReachesObservers() ? MakeReady(db, key) : NoteGone(shard, db, key);
}

void BlockingTable::MakeReady(std::pair<const Key, Waited>& waited) {
  if (!std::exchange(waited.second.ready, true)) ready_.push_back(waited.first);
  NoteReady();
}

void BlockingTable::MakeNeededReady(std::optional<DbIndex> db) {
  auto needed = db ? needed_.lower_bound(KeyView(*db, {})) : needed_.begin();
  for (; needed != needed_.end() && (!db || needed->first == *db); ++needed) {
    MakeReady(needed->first, needed->second);
  }
}

void BlockingTable::MakeAllReady(std::optional<DbIndex> db) {
  if (session_count_ == 0) return;
  const auto& known = changed_databases_;
  if (std::find(known.begin(), known.end(), db) == known.end()) changed_databases_.push_back(db);
  NoteReady();
}

void BlockingTable::FindReady(const std::function<bool(DbIndex, std::string_view)>& is_there) {
  for (const std::optional<DbIndex> db : std::exchange(changed_databases_, {})) {
    auto waited = db ? waiting_.lower_bound(KeyView(*db, {})) : waiting_.begin();
    for (; waited != waiting_.end() && (!db || waited->first.first == *db); ++waited) {
      const auto& [key_db, key] = waited->first;
      if (waited->second.needing_count > 0 || is_there(key_db, key)) MakeReady(*waited);
    }
  }
  NoteReady();
}

void BlockingTable::NoteGone(const Services& shard, DbIndex db, std::string_view key) {
  if (ears_.size() == 1) return MakeReady(db, key);
  const auto reading = process_->observers_lock.Read(shard.keyspace->shard_index());
  if (!Waits(db, key)) return;
  const std::lock_guard lock(gone_mutex_);
  gone_.emplace_back(db, key);
  any_gone_.store(true, std::memory_order_relaxed);
}

void BlockingTable::TakeGone() {
  const std::lock_guard lock(gone_mutex_);
  for (const Key& key : std::exchange(gone_, {})) MakeReady(key.first, key.second);
  any_gone_.store(false, std::memory_order_relaxed);
}

void BlockingTable::OnEffect(const Services& shard, const Effect& effect) {
  if (session_count() == 0) return;
  // What expires or is evicted serves nobody, but may end waits.
  const bool serves = effect.cause == Cause::kCommand && shard.ReachesObservers();
  for (const KeyEvent& event : effect.events) {
    if (event.event_class == EventClass::kKeyMiss) continue;
    serves ? MakeReady(event.db, event.key) : NoteGone(shard, event.db, event.key);
  }
  if (!serves || effect.args.empty()) return;
  const std::string_view name = effect.args[0];
  if (EqualsIgnoreCase(name, "FLUSHALL")) {
    MakeNeededReady(std::nullopt);
  } else if (EqualsIgnoreCase(name, "FLUSHDB")) {
    MakeNeededReady(effect.db);
  } else if (EqualsIgnoreCase(name, "SWAPDB") && effect.args.size() == 3) {
    for (const std::string_view text : effect.args.subspan(1)) {
      MakeAllReady(DbIndex(static_cast<uint32_t>(ParseUint64(text).value_or(0))));
    }
  }
}

std::vector<Session*> BlockingTable::WaitingForAny(
    const std::function<bool(std::string_view)>& is_meant) const {
  std::set<Session*> found;
  for (const auto& [key, waited] : waiting_) {
    if (!is_meant(key.second)) continue;
    for (const auto& [place, session] : waited.sessions) found.insert(session);
  }
  std::vector<Session*> sessions(found.begin(), found.end());
  std::ranges::sort(sessions, {}, &Session::id);
  return sessions;
}

}  // namespace torc

#pragma once

// CommandContext: all a handler gets besides its arguments: the reply, the session, the time (read
// once per command), the keys, and the record of what it changed.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "command/services.h"
#include "command/session/session.h"
#include "command/spec/arg_cursor.h"
#include "command/spec/command_registry.h"
#include "resp/reply_writer.h"
#include "store/keyspace.h"

namespace torc {

using ReplayForm = std::vector<std::string>;

// What one command changed, gathered while it runs and emitted as effects behind it.
struct ChangeRecord {
  struct Event {
    EventClass event_class;
    std::string_view name;
    std::string key;
    DbIndex db;
    std::vector<std::string> parts = {};
  };
  uint64_t changes = 0;
  bool replays_given = false;
  std::vector<std::pair<DbIndex, ReplayForm>> replays;
  std::vector<Event> events;

  // The events as sinks see them. They view the names in `parts`, which must stay as long.
  std::vector<KeyEvent> ToldEvents(std::vector<std::string_view>* parts) const;
  // After a command that changed nothing: whatever it meant to replay is not.
  void ForgetReplays() {
    if (replays_given) Clear();
  }
  void Clear() {
    changes = 0;
    replays_given = false;
    replays.clear();
    events.clear();
  }
};

// The type of a key's value; nothing if the key was not found.
inline std::optional<ValueType> TypeFound(const Keyspace::Found& found) {
  return found ? std::optional(found.entry->type()) : std::nullopt;
}

class CommandContext {
 public:
  CommandContext(const Command& command_in, Argv argv_in, Session& session_in,
                 ReplyWriter& reply_in, UnixMs now_in, const Services& services_in,
                 ChangeRecord* changes)
      : command(command_in),
        argv(argv_in),
        session(session_in),
        reply(reply_in),
        now(now_in),
        services(services_in),
        changes_(changes) {}

  const Command& command;
  const Argv argv;
  Session& session;
  ReplyWriter& reply;
  const UnixMs now;
  const Services& services;
  // Of a script (Dispatcher::TryScript). Its handler clears it if the trial fails.
  bool is_trial = false;
  // The trial is to stay in one partition, and not on one shard (Dispatcher::ExecuteAtLeader).
  bool is_at_leader = false;

  // The same caller running another command, inside this one: its changes join this one's.
  CommandContext For(const Command& other, Argv other_argv, ReplyWriter& other_reply) const {
    return {other, other_argv, session, other_reply, now, services, changes_};
  }

  // The time of day. While a log is replayed `now` is long ago, so that nothing has expired; what
  // counts "from now on" counts from the load all the same.
  UnixMs time_of_day() const {
    return session.internal ? UnixMs(services.process->clock->WallMs()) : now;
  }

  // --- Keys of the session's database
  // The key's reference, computed once per argument; the first key's came with the batch.
  [[gnu::always_inline]] KeyRef Key(std::string_view key) const {
    const bool is_hinted = hint_ != nullptr && key.data() == hint_->text.data() &&
                           key.size() == hint_->text.size() && key.data() != nullptr;
    if (is_hinted) [[likely]]
      return *hint_;
    return services.process->dataset->shards()[0]->Ref(key);
  }
  // It must outlive the context.
  void set_key_hint(const KeyRef& hint) { hint_ = &hint; }
  void ShareKeyHint(const CommandContext& outer) { hint_ = outer.hint_; }
  // Whoever asks for data has seen some.
  Keyspace& Owner(const KeyRef& key) const {
    TellsData();
    return services.process->dataset->Owner(key.partition);
  }
  // The reply tells of what is in the log, or on its way there: it does not leave before that.
  void TellsData() const { session.tells_data = true; }

  // For reading: counts a hit or miss and touches the access clock. Null if the key does not exist.
  // kAlways: also for a client that said CLIENT NO-TOUCH.
  enum class Touch : uint8_t { kYes, kNo, kAlways };
  Entry* Read(const KeyRef& key, Touch touch = Touch::kYes);
  // Without statistics or touch.
  Keyspace::Found Find(const KeyRef& key) { return Owner(key).Find(session.db, key, now); }
  // For writing: touches the clock, counts nothing.
  Keyspace::Found Write(const KeyRef& key);
  // The same without Keyspace::BeforeWrite, so without an undo image of the whole key: for commands
  // that change it only through functions which call that themselves, or leave a patch.
  Keyspace::Found WritePart(const KeyRef& key);
  // Deletes a key that exists as DEL would, whatever it holds, and has it replayed as DEL.
  void Delete(const KeyRef& key, Keyspace::Found found);
  // The client has deleted the key, or would have if it existed. Call it after looking the key up.
  void NoteDeleted(const KeyRef& key) const;

  // --- What changed
  // The command changed something; `count` is what Redis adds to its dirty counter.
  void Changed(EventClass event_class, std::string_view event, std::string_view key,
               uint64_t count = 1) {
    ChangedIn(session.db, event_class, event, key, count);
  }
  void ChangedIn(DbIndex db, EventClass event_class, std::string_view event, std::string_view key,
                 uint64_t count = 1) {
    changes_->changes += count;
    if (services.feed->wants_events()) AddEvent(db, event_class, event, key);
  }
  // The same for parts of the key's value, its fields: one change for each.
  void ChangedParts(EventClass event_class, std::string_view event, std::string_view key,
                    std::span<const std::string_view> parts) {
    Changed(event_class, event, key, parts.size());
    TellParts(parts);
  }
  // Those that the event told last is about, for subscribers who want to know them: every
  // `stride`th of the words.
  void TellParts(std::span<const std::string_view> words, size_t stride = 1);
  bool wants_parts() const { return services.feed->wants_parts(); }
  // A change without a key's event (FLUSHALL, SWAPDB).
  void ChangedSilently(uint64_t count = 1) { changes_->changes += count; }
  // An event without a further change (the second event of one change).
  void Notify(DbIndex db, EventClass event_class, std::string_view event, std::string_view key) {
    ChangedIn(db, event_class, event, key, 0);
  }
  // The key gets a whole new value of type `after`: the events "overwritten" and "type_changed", if
  // it had one before.
  void NotifyOverwrite(DbIndex db, std::string_view key, std::optional<ValueType> before,
                       ValueType after);
  // For commands over the whole data set: every shard's keyspace (all of them borrowed).
  const std::vector<Keyspace*>& AllKeyspaces() const {
    TellsData();
    return services.process->dataset->shards();
  }
  // True if somebody reads effects: only then is a replay form worth building.
  bool recording() const { return services.feed->active(); }
  // The deterministic form to replay instead of the command as it was sent; may be called several
  // times. A command whose own text is deterministic needs none.
  void Replay(ReplayForm form) { ReplayIn(session.db, std::move(form)); }
  // The same with `words` behind the head; nothing if there are none.
  void Replay(std::initializer_list<std::string_view> head, Argv words) {
    if (!recording() || words.empty()) return;
    ReplayForm form(head.begin(), head.end());
    form.insert(form.end(), words.begin(), words.end());
    Replay(std::move(form));
  }
  void ReplayIn(DbIndex db, ReplayForm form) {
    changes_->replays_given = true;
    if (recording()) changes_->replays.emplace_back(db, std::move(form));
  }
  const ChangeRecord& changes() const { return *changes_; }

  // --- Waiting
  // Whether the command may wait for keys: neither within a transaction nor a script.
  bool may_block() const {
    return session.transaction == nullptr && !session.internal && session.script_caller == nullptr;
  }
  // The command found nothing and waits until one of the keys holds a value of this type, or until
  // the deadline (on the monotonic clock, 0 for none). It has replied nothing; it is run again then.
  // Whoever takes from another `supply` may find something where this one does not.
  struct Supply {
    std::string_view name = {};
    // A consumer group's: it is run again also when a key is gone or of another type, which is an
    // error to it.
    bool needs_key = false;
  };
  void Block(Argv keys, ValueType type, int64_t deadline_ns, const Supply& supply);
  void Block(Argv keys, ValueType type, int64_t deadline_ns) {
    Block(keys, type, deadline_ns, Supply());
  }

  // --- Long commands (command/yield/yielder.h)
  // Of its duration, so much was others' time.
  void NoteYielded(int64_t duration_ns) { yielded_ns_ += duration_ns; }
  int64_t yielded_ns() const { return yielded_ns_; }

  // --- Secrets
  // The argument at `position` of argv is a secret: whoever keeps or shows this command later shows
  // "(redacted)" in its place. From the 64th argument on, all count as one.
  void RedactArg(size_t position) { redacted_ |= uint64_t{1} << std::min<size_t>(position, 63); }
  uint64_t redacted_args() const { return redacted_; }

 private:
  bool Touches(Touch touch) const {
    return touch == Touch::kAlways || (touch == Touch::kYes && !session.no_touch);
  }
  void CountMiss(Keyspace& owner, const KeyRef& key);
  void AddEvent(DbIndex db, EventClass event_class, std::string_view event, std::string_view key);

  ChangeRecord* changes_;
  uint64_t redacted_ = 0;  // a bit per argument
  int64_t yielded_ns_ = 0;
  const KeyRef* hint_ = nullptr;
};

// A deadline that is over deletes at once; where effects are replayed they say so themselves.
inline bool IsPast(const CommandContext& context, int64_t deadline_ms) {
  return !context.session.internal && deadline_ms <= context.now.value();
}

}  // namespace torc

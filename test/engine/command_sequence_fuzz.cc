// Long sequences of well-formed commands over all types, made from the commands' syntax: directly,
// in transactions and through scripts, while time passes and clients block.
//
// Each two bytes of the input seed one burst of calls, so a mutation keeps the state that the
// bursts before it have built. Checked are:
//   after each call     one well-formed reply in the client's protocol
//   after each burst    exact memory counts; the same digest in a shadow that sees only effects
//   at the end          the same digest after a save and load, and after undoing further bursts
//
// With TORC_TRACE=1 every call is printed, and checked as a burst is.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "base/config_words.h"
#include "base/log.h"
#include "base/text.h"
#include "engine/reply_tree.h"
#include "resp/reply_scanner.h"
#include "store/undo_log.h"
#include "support/call_words.h"
#include "support/fake_clock.h"
#include "support/random_call.h"
#include "support/rdb_round_trip.h"
#include "support/shadow.h"

namespace torc {
namespace {

using CallWords = std::vector<std::string>;

constexpr int kBurstCalls = 48;
constexpr size_t kWaitersMax = 4;
// Beyond it the data is flushed: every check reads all of it.
constexpr size_t kDataBytesMax = 1 << 20;

constexpr std::string_view kOtherCalls =
    "SELECT 0|SELECT 0|SELECT 0|SELECT 1|SWAPDB 0 1|FLUSHDB ASYNC|HELLO 2|HELLO 3|"
    "MEMORY USAGE KEY|WATCH KEY|DBSIZE|"
    "CONFIG SET hash-max-listpack-entries 2 zset-max-listpack-entries 2|"
    "CONFIG SET set-max-intset-entries 4 set-max-listpack-entries 2|"
    "CONFIG SET list-max-listpack-size 2 stream-node-max-entries 2|"
    "CONFIG SET notify-keyspace-events KEA";

bool WorksOnData(const Command& command) {
  for (const Group group : {Group::kConnection, Group::kServer, Group::kCluster, Group::kPubsub,
                            Group::kTransactions, Group::kScripting}) {
    if (command.spec.group == group) return false;
  }
  for (const std::string_view name : {"help", "migrate", "wait", "waitaof", "pfselftest"}) {
    if (command.spec.name == name) return false;
  }
  return command.handler != nullptr;
}

void CheckReplyTree(const Reply& reply, bool is_resp2) {
  using enum Reply::Kind;
  const bool is_line = reply.kind == kSimple || reply.kind == kError;
  TORC_CHECK(!is_line || reply.text.find_first_of("\r\n") == std::string::npos,
             "a status or an error is one line");
  TORC_CHECK(!is_resp2 || is_line || reply.kind == kInteger || reply.kind == kBulk ||
                 reply.kind == kArray || reply.kind == kNull,
             "a RESP2 client gets no type of RESP3");
  for (const Reply& element : reply.elements) CheckReplyTree(element, is_resp2);
}

void CheckMemoryCounts(const Keyspace& keyspace) {
  for (const DbIndex db : keyspace.NonEmptyDatabases()) {
    const FiguresByType kept = keyspace.usage().Figures(db);
    const FiguresByType counted = keyspace.usage().CountFigures(db);
    for (size_t i = 0; i < kept.size(); ++i) {
      TORC_CHECK(kept[i].key_count == counted[i].key_count, "keys are counted exactly");
      TORC_CHECK(kept[i].entry_bytes == counted[i].entry_bytes, "entries are counted exactly");
      TORC_CHECK(kept[i].value_bytes == counted[i].value_bytes, "values are counted exactly");
    }
  }
}

std::vector<std::string> SequenceKeys() {
  std::vector<std::string> keys;
  for (const char* prefix : {"a:", "a:", "b:"}) {
    for (const std::string& key : SampleKeys(prefix)) keys.push_back(key);
  }
  return keys;
}

class Sequence {
 public:
  Sequence() {
    for (const Command& command : engine_.commands().all()) {
      if (!WorksOnData(command)) continue;
      all_.push_back(&command);
      by_group_[command.spec.group].push_back(&command);
    }
    shard().feed().Add(&shadow_);
    client_ = NewSession();
    // Extreme sizes are refused, not allocated.
    Run({"CONFIG", "SET", "proto-max-bulk-len", "1mb"});
    for (const CallWords& words : SampleCommands("a:")) Run(words);
  }
  ~Sequence() {
    shard().Farewell(*client_);
    for (const auto& waiter : waiters_) shard().Farewell(*waiter);
  }

  void Burst(uint64_t seed) {
    Rng& rng = calls_.rng();
    rng = Rng(seed * 1000 + ++burst_count_ % 1000);
    if (shard().keyspace().usage().data_bytes() > kDataBytesMax) Run({"FLUSHALL"});
    // Groups with many commands get more bursts.
    const Group chosen = all_[Index(all_.size())]->spec.group;
    const std::vector<const Command*>& group = by_group_[chosen];
    Fill(chosen);
    for (int i = 0; i < kBurstCalls; ++i) {
      const uint64_t way = rng.Below(40);
      if (way == 0) {
        Run({"MULTI"});
        for (uint64_t left = rng.Below(5); left > 0; --left) Run(Next(group));
        Run({"EXEC"});
      } else if (way < 3) {
        CallWords words = Next(group);
        words.insert(words.begin(), {"EVAL", "return redis.pcall(unpack(ARGV))", "0"});
        Run(words);
      } else if (way == 3) {
        RunOther();
      } else if (way == 4) {
        PassTime();
      } else {
        Run(Next(way < 8 ? by_group_[Group::kGeneric] : group));
      }
    }
    CheckData();
  }

  void Finish() {
    Keyspace& keyspace = shard().keyspace();
    CheckRdbRoundTrip(shard());
    // An undo emits no effects, so the shadow cannot follow it.
    shard().feed().Remove(&shadow_);
    is_shadowed_ = false;
    const uint64_t digest = keyspace.Digest();
    UndoLog undo;
    keyspace.undo().SetUndo(&undo);
    for (int i = 0; i < 3; ++i) Burst(calls_.rng().Next());
    keyspace.undo().Undo(undo.TakeAll());
    keyspace.undo().SetUndo(nullptr);
    TORC_CHECK(keyspace.Digest() == digest, "all writes can be undone");
    CheckData();
  }

 private:
  Shard& shard() { return engine_.shard(); }
  ptrdiff_t Index(size_t count) { return static_cast<ptrdiff_t>(calls_.rng().Below(count)); }
  CallWords Next(const std::vector<const Command*>& commands) {
    return calls_.Next(*commands[Index(commands.size())]).words;
  }

  std::unique_ptr<Session> NewSession() {
    auto session = std::make_unique<Session>();
    shard().Welcome(*session, ClientId(++session_count_));
    return session;
  }

  // Gives the group's commands something to work on.
  void Fill(Group group) {
    if (group == Group::kSearch) {
      Run(SplitConfigLine("FT.CREATE i SCHEMA a NUMERIC b TAG x TEXT").value());
      Run(SplitConfigLine("FT.CREATE j ON JSON SCHEMA $.a AS a NUMERIC $.c AS b TAG").value());
    }
    const std::string prefix = Index(3) == 0 ? "b:" : "a:";
    if (Index(4) == 0) Run({"DEL", prefix + std::string(SampleKeyOf(group))});
    for (const CallWords& words : SampleCommands(prefix, SampleKeyOf(group))) Run(words);
  }

  void RunOther() {
    const auto lines = Split(kOtherCalls, '|');
    CallWords words = SplitConfigLine(lines[Index(lines.size())]).value();
    std::ranges::replace(words, std::string("KEY"), calls_.AnyKey());
    // Only a cluster undoes, and it has its own SWAPDB.
    if (is_shadowed_ || words[0] != "SWAPDB") Run(words);
  }

  void PassTime() {
    const int64_t step_ms = Index(700);
    if (traces_) std::fprintf(stderr, "# %lld ms pass\n", static_cast<long long>(step_ms));
    clock_.AdvanceMs(step_ms);
    shard().BeginTurn();
    shard().EndDueWaits();
    if (step_ms % 2 == 0) return;  // expired keys stay until a command finds them
    shard().Tick();
    shard().StepBackground();
  }

  void Run(const CallWords& words) {
    if (traces_) {
      for (const std::string& word : words)
        std::fprintf(stderr, "%s ", QuoteConfigWordIfNeeded(word).c_str());
    }
    const std::vector<std::string_view> argv(words.begin(), words.end());
    shard().BeginTurn();
    const Outcome outcome = shard().Execute(*client_, argv);
    if (outcome == Outcome::kBlocked) {
      if (traces_) std::fputs("# blocks\n", stderr);
      waiters_.push_back(std::exchange(client_, NewSession()));
    } else {
      TORC_CHECK(outcome == Outcome::kDone, "a call ends or blocks");
      TakeReply(*client_);
    }
    for (size_t i = waiters_.size(); i-- > 0;) {
      Session& waiter = *waiters_[i];
      if (waiter.blocked == nullptr) TakeReply(waiter);
      if (waiter.blocked != nullptr && i + kWaitersMax >= waiters_.size()) continue;
      shard().Farewell(waiter);
      waiters_.erase(waiters_.begin() + static_cast<ptrdiff_t>(i));
    }
    if (traces_) CheckData();
  }

  void TakeReply(Session& session) const {
    const std::string_view bytes = session.replies.bytes().view();
    if (traces_) std::fprintf(stderr, "# %s\n", Escaped(bytes.substr(0, 100)).c_str());
    TORC_CHECK(!bytes.empty(), "every call has a reply");
    TORC_CHECK(ReplyScanner().Find(bytes) == bytes.size(), "exactly one reply");
    CheckReplyTree(ParseReply(bytes), session.protocol == 2);
    session.replies.Consume(bytes.size());
  }

  void CheckData() {
    CheckMemoryCounts(shard().keyspace());
    if (!is_shadowed_) return;
    shadow_.TakeLines();
    TORC_CHECK(shadow_.failures().empty(), shadow_.failures().front().c_str());
    TORC_CHECK(shard().keyspace().Digest() == shadow_.keyspace().Digest(),
               "the replayed effects give the same data");
  }

  const bool traces_ = std::getenv("TORC_TRACE") != nullptr;
  FakeClock clock_;
  TestShard engine_{{}, &clock_};
  Shadow shadow_{&clock_};
  bool is_shadowed_ = true;
  CallGenerator calls_{0, SequenceKeys(), CallGenerator::Values::kExtreme};
  std::vector<const Command*> all_;
  std::map<Group, std::vector<const Command*>> by_group_;
  uint64_t burst_count_ = 0;
  uint64_t session_count_ = 0;
  std::unique_ptr<Session> client_;
  std::deque<std::unique_ptr<Session>> waiters_;  // oldest first
};

}  // namespace
}  // namespace torc

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  constexpr size_t kBurstsMax = 200;
  torc::SetLogLevel(torc::LogLevel::kNothing);
  torc::Sequence sequence;
  for (size_t i = 0; i < std::min(size_bytes / 2, kBurstsMax); ++i) {
    sequence.Burst(torc::LoadLe<uint16_t>(reinterpret_cast<const char*>(data) + 2 * i));
  }
  sequence.Finish();
  return 0;
}

#pragma once

// ScriptDriver: runs a script on the coordinator, with its calls sent to the leaders of their keys.
//
// A script begins by guessing. It runs from its start after each round, with the same time and random
// numbers, and is given the replies that are known. At the first call without one it goes on with a
// guess, which shows the next calls early, and many travel in one round. A call that turns out not to be
// made is voided. Only a run without any guess gives the script's reply.
//
// Where the restarts cost more than the guesses save, or the script computes for long, it runs once
// more, on a stack and an interpreter of its own. There it pauses for each reply and after each slice of
// time, so its cost is linear and other clients are served. Functions only guess: they share their
// library's interpreter.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "command/cluster/script_calls.h"
#include "command/yield/fiber.h"
#include "node/coordinator/call_list.h"
#include "node/coordinator/command_table.h"
#include "node/coordinator/script_guesses.h"

namespace torc::cluster {

// What the scripts of one coordinator share.
struct ScriptCommons {
  ScriptGuesses guesses;
  size_t stack_count = 0;  // of scripts that have their own
};

class ScriptDriver final : private ScriptCalls {
 public:
  struct Parts {
    CallList* calls = nullptr;
    const CommandTable* table = nullptr;
    ScriptCommons* commons = nullptr;
    const Command* command = nullptr;
    const Words* args = nullptr;
    DbIndex db;
  };
  // Its calls are appended to the list. All parts must outlive it.
  explicit ScriptDriver(Parts parts);

  ~ScriptDriver();
  ScriptDriver(const ScriptDriver&) = delete;
  ScriptDriver& operator=(const ScriptDriver&) = delete;

  // kYields: it goes on when others have had a turn.
  enum class Progress : uint8_t { kCalls, kYields, kDone, kTooLong };
  // With all shards, when all calls have their replies.
  Progress Run();
  std::string& reply() { return reply_; }

 private:
  Answer Call(CommandContext& outer, Session& session, const Command& command, Argv argv,
              bool may_grow) override;
  bool MustStop() override;
  bool is_repeated() const override { return is_guessing_ || next_ < confirmed_; }
  bool may_pause() const override { return stack_ != nullptr; }
  uint32_t seed() const override { return seed_; }

  // Runs the script from its start, until it ends or is stopped.
  void RunFromStart();
  Progress RunByGuesses();
  bool MayTakeStack() const;
  Progress RunOnStack();
  // On its stack: returns from RunOnStack with that result, until that is called again.
  void Pause(Progress result);
  Progress End();
  int64_t NowNs() const { return services().process->clock->MonoNs(); }

  std::string_view RefusalOf(const Session& session, const Command& command, Argv argv,
                             const CommandTable::Row& row) const;
  Answer CallAnew(CommandContext& outer, Session& session, const Command& command, Argv argv,
                  cluster::Call call);
  std::string_view Guess(const Command& command) const;
  void Remember();
  const Services& services() const { return parts_.calls->parts().state->services(); }

  Parts parts_;
  uint64_t hash_;
  uint32_t seed_;
  bool has_fetched_ = false;
  size_t first_;          // of its calls
  size_t next_ = 0;       // in this run
  size_t confirmed_ = 0;  // calls below it were made by an earlier run without a guess
  size_t guesses_max_;    // in this run
  size_t guess_count_ = 0;
  bool is_guessing_ = false;
  bool is_stopped_ = false;
  bool computes_long_ = false;  // without a call: this run was stopped for that
  int64_t began_ns_ = 0;        // this run, or on its stack this slice
  int64_t stop_at_ns_ = 0;
  // The first look at the clock since its last call, in this run.
  std::optional<int64_t> computes_since_ns_;
  // By how many replayed calls the restarts have cost more than the guesses have saved.
  int64_t restart_debt_ = 0;
  std::unique_ptr<Fiber> stack_;  // null: it guesses
  std::optional<Progress> paused_with_;
  std::map<const Command*, size_t> last_calls_;  // of each command, in this run, with a reply
  std::string reply_;
};

}  // namespace torc::cluster

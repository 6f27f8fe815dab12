#pragma once

// ScriptDriver: runs a script on the coordinator, with its calls sent to the leaders of their keys.
//
// Lua cannot wait in redis.call. So the script runs from its start after each round, with the same
// time and random numbers, and is given the replies that are known. At the first call without one it
// goes on with a guess, which shows the next calls early, and many travel in one round. A call that
// turns out not to be made is voided. Only a run without any guess gives the script's reply.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "command/cluster/script_calls.h"
#include "node/txn/call_list.h"
#include "node/txn/command_table.h"

namespace torc::cluster {

// Short replies from the last run of some scripts, by a hash of the script: the best guesses.
using ScriptGuesses = std::map<uint64_t, std::vector<std::pair<const Command*, std::string>>>;

class ScriptDriver final : private ScriptCalls {
 public:
  struct Parts {
    CallList* calls = nullptr;
    const CommandTable* table = nullptr;
    ScriptGuesses* guesses = nullptr;
    const Command* command = nullptr;
    const Words* args = nullptr;
    DbIndex db;
  };
  // Its calls are appended to the list. All parts must outlive it.
  explicit ScriptDriver(Parts parts);

  enum class Progress : uint8_t { kCalls, kDone, kTooLong };
  // With all shards, when all calls have their replies.
  Progress Run();
  std::string& reply() { return reply_; }

 private:
  Answer Call(CommandContext& outer, Session& session, const Command& command, Argv argv,
              bool may_grow) override;
  bool MustStop() override;
  bool is_repeated() const override { return is_guessing_ || next_ < confirmed_; }
  uint32_t seed() const override { return seed_; }

  std::string_view RefusalOf(const Session& session, const Command& command, Argv argv,
                             const CommandTable::Row& row) const;
  Answer CallAnew(CommandContext& outer, Session& session, const Command& command, Argv argv,
                  cluster::Call call);
  std::string_view Guess(const Command& command) const;
  void Remember();
  const Services& services() const { return parts_.calls->parts().state->parts.shard->services(); }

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
  int64_t stop_at_ns_ = 0;
  std::map<const Command*, size_t> last_calls_;  // of each command, in this run, with a reply
  std::string reply_;
};

}  // namespace torc::cluster

#pragma once

// Yielder: how a command that takes long lets others run in between, and stays atomic.
//
// Its handler tells each bit of work (Step). Once the slice is over (long-command-slice-us) the
// command yields: it pauses on its own stack (loop/long_command.h) while the loop makes a turn.
// Meanwhile the keys it names are locked: others may read them, but what would change one of them
// is put back and tried again when the command is done, and they neither expire nor are evicted. So
// the rules for a handler are:
//
// - It changes nothing that others see before its last Step. A result is put together aside; a
//   value that is changed is changed as a copy that shares its nodes (command/yield/working_copy.h) and
//   takes its place at the end. Thus others see the state before or after, and a reader waits for
//   nothing.
// - What it knows of its keys' values stays true; slots of tables (Keyspace::Found) die in a Step,
//   entries do not. Keys it does not name may change, unless it locks all (LockEverything).
// - Its spec has kMayYield.
//
// One command yields at a time. Another with kMayYield and much to do waits until it is done, as do
// commands that may touch anything: scripts, FLUSHALL, DEBUG (command/long_calls.h). Within
// MULTI and scripts, and where nobody else could be served, nothing ever yields.
//
// Whatever takes time for each member yields: what looks at elements one after another (LPOS, LREM),
// takes members out of trees (ZREMRANGEBY*), stores a result (Z*STORE, SDIFFSTORE), drops blocks
// (LTRIM, XTRIM) or copies a long string (BITOP, SETRANGE). COPY, RENAME, EXPIRE and MEMORY USAGE
// take the same time whatever the size. What still runs in one go: RESTORE, whose argument is as
// large; PFCOUNT and PFMERGE of thousands of keys; and a request of another shard's client of which
// nobody could tell beforehand that it takes long (CommandSpec::work).
//
// Its time is the one it began with. What others took is not counted as its own (SLOWLOG, INFO
// commandstats). A slice is at least as long as the round before it, up to twice the usual: so the
// command keeps its share beside many busy clients.

#include <cstdint>
#include <optional>
#include <vector>

#include "base/pace.h"
#include "command/context.h"
#include "store/locked_keys.h"

namespace torc {

class Yielder final : public Pace {
 public:
  // The context must outlive it. Nothing is asked of the clock before there was some work.
  explicit Yielder(CommandContext& context);
  Yielder(const Yielder&) = delete;
  Yielder& operator=(const Yielder&) = delete;

  // Whether so many elements are worth an arrangement for yielding.
  bool IsLong(uint64_t element_count) const;
  // The command reads keys that it does not name.
  void LockEverything() { locks_everything_ = true; }

 private:
  int64_t Rest() override;
  void ChooseKeys();

  CommandContext* context_;
  bool may_yield_;
  bool locks_everything_ = false;
  int64_t since_ns_ = 0;  // when the slice began
  int64_t round_ns_ = 0;  // what the others took of the last round
  std::optional<LockedKeys> locked_;
  std::vector<Keyspace*> owners_;  // of those keys
};

// An element of a large value found by its position: as Pace counts, and beside elements in a row.
inline constexpr uint64_t kUnitsOfPick = 100;
inline constexpr uint64_t kElementsOfPick = 8;
// CommandSpec::work of commands whose second argument, if there is one, says how many elements are
// picked by chance.
uint64_t WorkOfPicks(Argv argv, uint64_t element_count);

}  // namespace torc

#pragma once

// Whether a command can run now, as far as its keys are concerned. One whose keys are in the disk tier
// (store/tier/README.md) stands back until other threads have read them, and then runs as if they had
// always been in memory.

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "command/prepared_command.h"
#include "command/services.h"
#include "command/spec/arg_cursor.h"
#include "store/tier/cold_job.h"

namespace torc {

enum class Readiness : uint8_t {
  kReady,
  kLater,       // they are on their way from the disk
  kLocked,      // by a command that has yielded
  kUnreadable,  // the disk has failed to read one
  kTooLarge,    // their values do not fit into memory together
};

// kNone unless the call is to wait.
constexpr WaitCause WaitCauseOf(Readiness readiness) {
  if (readiness == Readiness::kLocked) return WaitCause::kLongCommand;
  return readiness == Readiness::kLater ? WaitCause::kTier : WaitCause::kNone;
}

inline constexpr std::string_view kUnreadableKeyError =
    "IOERR A key cannot be read from the disk tier. The server's log has the cause";

// For a command that is neither ready nor to wait. Sets Session::met_unreadable_key if that is why, and
// returns the error.
std::string_view NoteUnready(Session& session, Readiness readiness);

// Begins to read those of the command's keys that are on disk. `hint`: the reference of its first key,
// if it is there.
Readiness ReadinessOf(const Services& services, const Session& session, const Command& command,
                      Argv argv, const KeyRef& hint);
inline FetchCause FetchCauseOf(const Command& command) {
  return command.Has(kReadonly) ? FetchCause::kRead : FetchCause::kOther;
}
inline FetchPart FetchPartOf(ValueNeed need) {
  return need == ValueNeed::kHead || need == ValueNeed::kRemoval ? FetchPart::kHead
                                                                 : FetchPart::kValue;
}
inline FetchPart FetchPartOf(const Command& command, Argv argv) {
  return FetchPartOf(command.value_need(argv));
}

// Loads what a command that is about to run lacks of its keys, and blocks for that: so no handler takes
// an unreadable key for an absent one.
class LoadedKeys {
 public:
  // The services and the arguments must outlive it.
  LoadedKeys(const Services& services, const Session& session, const Command& command, Argv argv);

  // Never kLater.
  Readiness readiness() const { return readiness_; }
  // After a command of a transaction or script, between which nothing else makes room.
  void UnloadIfPressed() const;

 private:
  const Services& services_;
  std::vector<std::pair<DbIndex, KeyRef>> loaded_;
  Readiness readiness_ = Readiness::kReady;
};

// Begins to read the first keys of commands that will run later, as far as they are on disk.
void FetchKeysAhead(const Services& services, DbIndex db,
                    std::span<const PreparedCommand> commands);

// These begin to read from the disk tier, which there must be. True: the shard should wait until it is
// woken, and ask again.
bool AwaitsNamedKeys(const Services& services, const Session& session, const Command& command,
                     Argv argv);
// For a batch of a primary's commands, of which the first runs in `db`.
bool AwaitsKeysOfBatch(const Services& services, DbIndex db, const RequestBatch& batch);
// For a walk over about `*count` strong and available keys. Subtracts what the partition has of them.
bool AwaitsWalk(const Services& services, DbIndex db, PartitionId partition, uint64_t position,
                uint64_t* count);

// Whether a walk's step from this position would block to read rows. False without a tier.
bool StepReadsDisk(const Services& services, DbIndex db, PartitionId partition, uint64_t position);

}  // namespace torc

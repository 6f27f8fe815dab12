#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "torc/env.h"

namespace torc {

struct FirstCopy;

// The part of a session whose client is another server: one that has introduced itself (REPLCONF), or
// gets the data set and its changes.
struct ReplicaSession {
  enum class Phase : uint8_t {
    kGreets,      // it has asked for nothing yet
    kAwaitsCopy,  // one that it may have is not begun yet
    kGetsCopy,
    kLoadsCopy,  // it has all of it, and will say when it wants the changes
    kFollows,
  };
  // What it asked for beside the changes.
  enum class Wants : uint8_t { kAll, kCopyOnly, kFunctionsOnly };

  Phase phase = Phase::kGreets;
  Wants wants = Wants::kAll;
  std::string host;                // as it calls itself; empty: where it connects from
  int64_t port = 0;                // where it listens
  bool takes_marked_copy = false;  // one whose length is not known before its end
  bool knows_new_ids = false;      // a stream may go on under another id
  bool knows_places = false;       // it asked by PSYNC, and is told where its copy stands
  bool is_torc = false;
  int64_t valkey_major = 0;  // of the version that it names; Redis names none

  std::shared_ptr<FirstCopy> copy;
  std::unique_ptr<File> copy_file;
  uint64_t copy_bytes_sent = 0;
  std::string copy_mark;  // behind its end; empty: its length was told

  uint64_t position = 0;        // of the stream: it was sent what lies before
  uint64_t acknowledged = 0;    // it has carried out what lies before
  uint64_t on_disk = 0;         // and has that much in its log, as far as it says
  int64_t heard_ms = 0;         // when it last said so
  int64_t behind_since_ms = 0;  // by more than the soft limit; 0: it is not
};

}  // namespace torc

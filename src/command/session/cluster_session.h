#pragma once

// What a cluster's node remembers of a client that writes, or reads from copies.

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"

namespace torc {

// WAIT and WAITAOF: how many copies of some partitions have all that was written to them before. The
// client's shard asks, and the consensus thread counts until it is over.
struct CopyCount {
  std::vector<bool> partitions{};
  bool on_disk = false;
  // Of the first write that no majority had to confirm, by the clock of the leases.
  std::optional<int64_t> unconfirmed_since_us{};

  std::atomic<int> copies = 0;         // the least of any partition; 0 until the primaries' count
  std::atomic<bool> in_doubt = false;  // another primary has taken over, perhaps without that write
  std::atomic<bool> is_over = false;   // the client has its answer
};

// FLUSHALL and FLUSHDB: partitions that the nodes which lead them now are asked to flush. The client's
// shard asks, and the consensus thread goes on until it is over (node/driver/remote_flushes.h).
struct RemoteFlush {
  std::vector<PartitionId> partitions{};
  std::optional<DbIndex> db{};  // nothing: all
  int64_t until_us = 0;         // by the clock of the leases
  std::atomic<bool> is_done = false;
};

// The ids of clients of standalone-port are the cluster's: this bit, a number that the process has
// drawn, and a counter. They stay below 2^53, for clients that keep numbers in a double.
inline constexpr uint64_t kStandaloneClientBit = uint64_t{1} << 52;
inline uint64_t FirstStandaloneClient(uint64_t random) {
  return kStandaloneClientBit | (random >> 45) << 32;
}

// Whether the second is the id of such a client of another process than the first.
inline bool IsClientOfAnotherNode(ClientId own, ClientId other) {
  return (own.value() & other.value() & kStandaloneClientBit) != 0 &&
         own.value() >> 32 != other.value() >> 32;
}

// The keys that a client of standalone-port watches, at their leaders. The coordinator of its shard
// shares them, and ends the watches once the client has let go.
struct RemoteWatches {
  uint64_t number = 0;
  std::set<std::pair<DbIndex, std::string>> keys{};
};

class ScriptCalls;

struct ClusterSession {
  // A client's writes since its last WAIT, or WAITAOF.
  struct Writes {
    std::vector<bool> partitions{};
    std::optional<int64_t> unconfirmed_since_us{};
    bool has_available = false;            // keys of which no copies are counted
    std::shared_ptr<CopyCount> counted{};  // of those before
  };
  ClusterSession(size_t partition_count, int64_t now_us)
      : seen_elsewhere(partition_count), began_us(now_us) {
    for (Writes& of_kind : writes) of_kind.partitions.resize(partition_count);
  }

  std::array<Writes, 2> writes;      // by CopyCount::on_disk
  std::vector<bool> seen_elsewhere;  // partitions of which it may know more than the copy here
  int64_t began_us;
  std::optional<int64_t> waits_since_us;  // its command, for a copy to catch up or for other nodes
  bool said_readonly = false;
  // Of the flush that waits: what was asked for last, and all partitions that were asked for.
  std::shared_ptr<RemoteFlush> flush;
  std::vector<bool> flushed;
  // Its read of several copies of available keys, if any, and the Session::commands before it.
  uint64_t fetch = 0;
  uint64_t fetch_command = 0;
  int flushed_slots = 0;  // whose available keys it has removed
  // A command that was blocked when its slot moved. It runs again before the client's next one.
  std::vector<std::string> again;

  // --- Of a client of standalone-port (node/txn/)
  uint64_t coordinated = 0;  // names the command that it waits for; 0: none
  bool is_blocked = false;   // that command waits for keys
  std::optional<std::string>
      postponed;  // while it is set, pushes wait here for that command's reply
  std::shared_ptr<RemoteWatches> watches;
  std::string_view known_reply;         // while such a command is concluded
  ScriptCalls* script_calls = nullptr;  // of the session that stands in for it while a script runs
};

}  // namespace torc

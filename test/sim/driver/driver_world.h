#pragma once

// DriverWorld: time, chance and the network for simulated machines that run the shipped driver
// (driver_process.h). All that happens is an event in one queue, so a seed gives one trace.

#include <cstdint>
#include <cstdlib>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "base/rng.h"
#include "base/text.h"
#include "node/shared/cluster_options.h"
#include "node/wire/call_message.h"
#include "persist/sim_disk.h"
#include "sim/event_queue.h"
#include "sim/sim_time.h"

namespace torc::cluster::sim {

class DriverProcess;

inline constexpr uint16_t kSimClientPort = 7001;
inline std::string HostOf(size_t machine) {
  return "10.0.0." + std::to_string(machine + 1);
}
// Of a host, with or without a port behind it.
inline size_t MachineAt(std::string_view host) {
  return ParseUint64(host.substr(7, host.find(':') - 7)).value() - 1;
}

// What outlives a process.
struct DriverMachine {
  std::unique_ptr<torc::SimDisk> disk = std::make_unique<torc::SimDisk>();
  std::map<std::string, std::string, std::less<>> kept_rows;  // of the disk tier
  NodeClock clock;
  uint32_t boot = 0;  // counts losses of power
  uint32_t life = 0;  // counts processes that have ended
  size_t shard_count = 2;
  bool has_shard_streams = true;  // false: as with a release that has none
  int64_t disk_us = 200;          // about what a piece of work takes
  size_t buffer_bytes = 0;        // of its memory, besides keys and logs
  bool is_absent = false;         // it is not expected to run
  bool has_lost_writes = false;   // of its log, at some time
  NodeId remembers_as;            // of its process, or of its disk; none if it has forgotten
  std::optional<ClusterOptions> options;  // in place of the world's
  int64_t uplink_us = 0;                  // added to each way between its zone and another
  DriverProcess* process = nullptr;       // null: none runs
};

class DriverWorld {
 public:
  explicit DriverWorld(uint64_t seed) : rng(seed) {
    packs_values = seed % 11 == 5 || std::getenv("TORC_SIM_PACKED") != nullptr;
    options.live.compare_interval_s = seed % 13 == 0 ? 1 : 0;
  }

  SimTime now() const { return now_; }
  void After(int64_t in_us, std::function<void()> event) {
    queue_.Push(now_ + in_us, std::move(event));
  }
  // The same, unless the machine's present process has ended by then.
  void AfterInLife(size_t machine, int64_t in_us, std::function<void()> event) {
    After(in_us, [this, machine, life = machines[machine].life, event = std::move(event)] {
      if (machines[machine].life == life) event();
    });
  }
  void RunFor(int64_t us) {
    const SimTime end = now_ + us;
    while (queue_.NextTime() <= end) {
      now_ = queue_.NextTime();
      queue_.Pop()();
    }
    now_ = end;
  }

  // Runs until the condition holds or a rule is broken. False if neither happens in a minute and a half.
  bool RunUntil(const std::function<bool()>& holds) {
    const SimTime end = now_ + 90'000'000;
    do {
      RunFor(100'000);
      if (now_ > end) return false;
    } while (violation_.empty() && !holds());
    return true;
  }
  void Await(const std::string& failure, const std::function<bool()>& holds) {
    if (!RunUntil(holds)) Violate(failure);
  }

  // The first so many machines are those of the config file.
  void ListNodes(size_t count) {
    for (size_t i = 0; i < count; ++i)
      options.nodes.push_back(HostOf(i) + ":" + std::to_string(kSimClientPort));
  }
  bool IsCut(size_t from, size_t to) const { return cuts.contains({from, to}); }
  // Mostly short, now and then much longer.
  int64_t Delay(int64_t usual_us) { return rng.Between(1, usual_us * (rng.Chance(0.02) ? 30 : 2)); }
  int64_t DelayBetween(size_t from, size_t to) {
    const int64_t far_us = machines[from].uplink_us + machines[to].uplink_us;
    const bool is_far = far_us > 0 && OptionsOf(from).live.zone != OptionsOf(to).live.zone;
    return Delay(network_us) + (is_far ? rng.Between(far_us * 3 / 4, far_us * 5 / 4) : 0);
  }
  ClusterOptions& OptionsOf(size_t machine) {
    return machines[machine].options.has_value() ? *machines[machine].options : options;
  }
  void Trace(std::string_view bytes) {
    trace_ = HashBytes(bytes, trace_ ^ static_cast<uint64_t>(now_.value()));
  }
  uint64_t trace() const { return trace_; }
  // The first one counts.
  void Violate(std::string what) {
    if (violation_.empty() && !what.empty())
      violation_ = std::move(what) + " (" + std::to_string(now_.value()) + " us)";
  }
  const std::string& violation() const { return violation_; }

  Rng rng;
  ClusterOptions options;  // of all nodes
  bool reads_by_lease = true;
  uint64_t forwarded_count = 0;     // commands, by processes that have ended
  uint64_t hot_key_hits = 0;        // likewise
  uint64_t copy_reads = 0;          // likewise
  uint64_t thread_moves = 0;        // likewise
  int64_t memory_bytes_max = 0;     // maxmemory, with volatile-lru; 0: none
  bool drops_stale_copies = false;  // at each turn, and not only when memory is nearly full
  bool packs_values = false;        // all, at once; not where memory is to become full
  bool has_tier = false;
  int64_t disk_bytes_max = INT64_MAX / 2;  // of a tier
  SimTime forgotten_at{0};                 // when a disk has last lost what was acknowledged
  uint64_t cold_reads = 0;
  uint64_t dropped_count = 0;
  uint64_t frame_count = 0;    // but for gossip
  int64_t command_cpu_us = 0;  // the CPU time that shards report; no time passes for it
  // What the work between two looks at the clock takes, in a shard's turn. The shard is held up for so long.
  int64_t work_step_us = 0;
  int64_t network_us = 200;
  double frame_loss = 0;  // of all kinds
  std::vector<DriverMachine> machines;
  std::multiset<std::pair<size_t, size_t>> cuts;  // from, to
  // Those of `cuts` that also lose the frames which are on their way.
  std::multiset<std::pair<size_t, size_t>> severed;
  std::optional<size_t> without_gossip;  // a machine whose gossip is lost, in both directions
  // Hears of each message of a transaction that leaves a machine, and returns how long its link stalls.
  std::function<int64_t(CallMessage::Kind kind, size_t from, size_t to)> on_call_message;
  // Until then some frames of the groups are lost, late or doubled.
  SimTime storm_until{0};
  std::optional<size_t> without_raft;  // a machine whose replication frames do not leave it
  std::optional<size_t> deaf_to_raft;  // one that gets no such frames
  double storm_loss = 0;
  // Hear of each turn that may have changed a machine's replicas: the one checks, the other may strike.
  std::function<void(size_t machine)> on_turn;
  std::function<void(size_t machine)> after_turn;
  // Hears that a machine has won an election, before anybody else does.
  std::function<void(size_t machine)> on_elected;

 private:
  SimTime now_{0};
  EventQueue queue_;
  uint64_t trace_ = 0;
  std::string violation_;
};

}  // namespace torc::cluster::sim

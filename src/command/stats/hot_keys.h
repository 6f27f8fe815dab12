#pragma once

// HotKeys: which keys a shard spends its time and its network on, and which of those written are
// the largest, while somebody wants to know (HOTKEYS START). One per shard; who reads adds them up.
// A key is noted by the shard that owns it, also if another ran the command over borrowed shards.

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/rng.h"
#include "command/spec/arg_cursor.h"
#include "command/spec/command_registry.h"
#include "ds/heavy_hitters.h"

namespace torc {

struct HotKeysSettings {
  bool cpu = false;
  bool net = false;
  bool size = false;         // Torc's own: the largest of the keys that are written
  size_t count = 10;         // of keys to show
  int64_t sample_ratio = 1;  // one in so many commands is looked at
  int64_t duration_ms = 0;   // 0: until it is stopped
  std::vector<int> slots{};  // sorted; empty: all
};

class HotKeys {
 public:
  // More than are ever shown: a key that is used on several shards or nodes may be among the hottest of
  // none.
  static constexpr size_t kCandidatesMax = 256;

  struct Cost {
    uint64_t cpu_ns = 0;
    uint64_t net_bytes = 0;

    Cost& operator+=(const Cost& other) {
      cpu_ns += other.cpu_ns;
      net_bytes += other.net_bytes;
      return *this;
    }
  };
  struct Totals {
    Cost all;
    Cost selected;  // of the commands for the settings' slots, if they name any
    Cost sampled;   // of those among them that were looked at
  };

  // CPU time of the process so far.
  struct CpuTimes {
    int64_t user_ms = 0;
    int64_t system_ms = 0;
  };

  HotKeys(const HotKeysSettings& settings, UnixMs now, const CpuTimes& before);

  // Adds a call to the totals. True if it is sampled: then its keys are to be noted.
  bool Counts(const Command& command, Argv argv, const Cost& cost, UnixMs now);
  // `hash`: of the key and its database. `share`: its part of a sampled call's cost.
  void NoteKey(uint64_t hash, std::string_view key, const Cost& share);
  // `bytes`: what the key takes after a sampled write; 0 if it is gone.
  void NoteSize(uint64_t hash, std::string_view key, uint64_t bytes);
  void Stop(UnixMs now);

  bool ActiveAt(UnixMs now) const { return !stopped_ && !Over(now); }
  const HotKeysSettings& settings() const { return settings_; }
  UnixMs started() const { return started_; }
  const CpuTimes& cpu_before() const { return cpu_before_; }
  int64_t DurationMs(UnixMs now) const;
  const Totals& totals() const { return totals_; }
  // Up to kCandidatesMax estimates for all commands: what was sampled times the ratio. Microseconds and
  // bytes.
  std::vector<HeavyHitters::Item> TopByCpu() const;
  std::vector<HeavyHitters::Item> TopByNet() const;
  // What the keys took in memory when they were last looked at. Bytes.
  std::vector<HeavyHitters::Item> TopBySize() const;

 private:
  struct SizedKey {
    uint64_t hash;
    HeavyHitters::Item item;
  };

  bool IsSelected(const Command& command, Argv argv) const;
  bool Over(UnixMs now) const {
    return settings_.duration_ms > 0 && now.value() - started_.value() >= settings_.duration_ms;
  }

  HotKeysSettings settings_;
  UnixMs started_;
  std::optional<UnixMs> stopped_;
  CpuTimes cpu_before_;
  Rng rng_;
  int64_t until_sample_ = 1;
  Totals totals_;
  HeavyHitters by_cpu_;  // nanoseconds
  HeavyHitters by_net_;
  std::vector<SizedKey> by_size_;  // the largest so far, in no order
};

}  // namespace torc

// Consensus: the time that this node's shards go by, as the cluster agrees on it. A file beside the log
// has it for the next process, together with the run of the machine that it belongs to: that process
// may lead again before it has heard of other clocks.

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>

#include "base/log.h"
#include "base/small_file.h"
#include "base/text.h"
#include "node/driver/consensus.h"

namespace torc::cluster {
namespace {

constexpr const char* kClockName = "clock";
constexpr size_t kClockBytesMax = 128;
constexpr int64_t kClockLookUs = 100'000;
// Smaller changes need not be kept.
constexpr int64_t kKeptMs = 50;
// A machine's clock that is off by more is worth a line in the log.
constexpr int64_t kWrongMs = 5'000;

}  // namespace

// "run-of-the-machine milliseconds\n"; nothing if it is another run's, or not whole.
std::optional<int64_t> Consensus::KeptClock() const {
  const auto text =
      ReadSmallFile(parts_.disk, folder_->directory() + "/" + kClockName, kClockBytesMax);
  if (!text.ok() || !text->ends_with('\n')) return std::nullopt;
  const std::string_view line = std::string_view(*text).substr(0, text->size() - 1);
  const size_t blank = line.rfind(' ');
  if (blank == std::string_view::npos || boot_id_.empty() || line.substr(0, blank) != boot_id_) {
    return std::nullopt;
  }
  return ParseInt64(line.substr(blank + 1));
}

void Consensus::KeepClock() {
  if (std::abs(time_.clock_ms() - kept_clock_ms_) < kKeptMs || boot_id_.empty()) return;
  kept_clock_ms_ = time_.clock_ms();
  // Not synced: what a crash of the machine loses is void after it.
  const std::string path = folder_->directory() + "/" + kClockName;
  auto file = parts_.disk->Open(path + ".new", Disk::Mode::kReplace);
  if (!file.ok()) return;
  const std::string line = boot_id_ + " " + std::to_string(kept_clock_ms_) + "\n";
  const auto written = (*file)->Write(line);
  if (written.ok() && *written == line.size()) (void)parts_.disk->Rename(path + ".new", path);
}

void Consensus::OnTime(NodeId from, TimeWord word) {
  if (word.time != UnixMs(0)) {
    time_.Hear(word.time, word.asked_at, Now().mono);
    if (time_.known()) clocks_at_ = MonoUs(INT64_MIN);
  } else if (clock_is_set_) {
    ForwardTo(from, EncodeTime({word.asked_at, UnixMs(parts_.clock->WallMs())}));
  }
}

void Consensus::LookAtClocks(GossipNow now) {
  if (now.mono < clocks_at_ || !node_->founded()) return;
  clocks_at_ = now.mono + kClockLookUs;
  const bool was_known = clock_is_set_;
  // Those out of reach count as well: a node that is cut off is no majority of clocks. So does this
  // one before it has joined, or its own clock would be all clocks of a cluster of one.
  const auto others = std::ranges::count_if(node_->topology().nodes(), [this](const auto& member) {
    return member.first != node_->id() && member.second.status != NodeStatus::kDead;
  });
  const size_t members = static_cast<size_t>(others) + 1;
  if (time_.Look(node_->gossip().ClocksMs(now), members, now.mono) && was_known) {
    Log(LogLevel::kWarning, "Cluster: the clocks of most nodes were set: keys expire by them");
  }
  if (!time_.known()) return Forward(EncodeTime({Now().mono, UnixMs(0)}), Lane::kUsual);
  clock_is_set_ = true;
  parts_.clock->Set(time_.clock_ms());
  KeepClock();
  const int64_t off_ms = now.clock_ms() - time_.clock_ms();
  const bool is_wrong = std::abs(off_ms) > kWrongMs;
  if (is_wrong != std::exchange(clock_is_wrong_, is_wrong) && is_wrong) {
    Log(LogLevel::kWarning,
        "Cluster: this machine's clock is %lld s %s those of the other nodes. Keys expire by "
        "theirs, "
        "so nothing is lost; set the clock (NTP)",
        static_cast<long long>(std::abs(off_ms) / 1000), off_ms > 0 ? "ahead of" : "behind");
  }
  if (was_known) return;
  // New leaders have waited for it.
  for (ProposalTracker& tracker : trackers_) {
    const Replica* const replica = node_->groups().Find(GroupId(tracker.partition().value()));
    if (replica != nullptr) BeginLeadership(*replica, &tracker);
  }
}

}  // namespace torc::cluster

#include "node/driver/clock_keeper.h"

#include <algorithm>
#include <cstdlib>
#include <string>
#include <string_view>

#include "base/log.h"
#include "base/small_file.h"
#include "base/text.h"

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

void ClockKeeper::Restore() {
  time_ = CommonTime(KeptClock());
  clock_is_set_ = time_.known();
  if (clock_is_set_) context_->clock->Set(time_.clock_ms());
}

// "run-of-the-machine milliseconds\n"; nothing if it is another run's, or not whole.
std::optional<int64_t> ClockKeeper::KeptClock() const {
  const auto text = ReadSmallFile(context_->disk, context_->folder->directory() + "/" + kClockName,
                                  kClockBytesMax);
  if (!text.ok() || !text->ends_with('\n')) return std::nullopt;
  const std::string_view line = std::string_view(*text).substr(0, text->size() - 1);
  const size_t blank = line.rfind(' ');
  if (blank == std::string_view::npos || context_->boot_id.empty() ||
      line.substr(0, blank) != context_->boot_id) {
    return std::nullopt;
  }
  return ParseInt64(line.substr(blank + 1));
}

void ClockKeeper::KeepClock() {
  if (std::abs(time_.clock_ms() - kept_clock_ms_) < kKeptMs || context_->boot_id.empty()) return;
  kept_clock_ms_ = time_.clock_ms();
  // Not synced: what a crash of the machine loses is void after it.
  const std::string path = context_->folder->directory() + "/" + kClockName;
  auto file = context_->disk->Open(path + ".new", Disk::Mode::kReplace);
  if (!file.ok()) return;
  const std::string line = context_->boot_id + " " + std::to_string(kept_clock_ms_) + "\n";
  const auto written = (*file)->Write(line);
  if (written.ok() && *written == line.size()) (void)context_->disk->Rename(path + ".new", path);
}

void ClockKeeper::OnTime(NodeId from, TimeWord word) {
  if (word.time != UnixMs(0)) {
    time_.Hear(word.time, word.asked_at, context_->Now().mono);
    if (time_.known()) clocks_at_ = MonoUs(INT64_MIN);
  } else if (clock_is_set_) {
    context_->ForwardTo(from, EncodeTime({word.asked_at, UnixMs(context_->clock->WallMs())}));
  }
}

void ClockKeeper::FollowJumps() {
  const ClockJumps& jumps = context_->node->gossip().clock_jumps();
  const int64_t until_us = jumps.doubted_until().value();
  if (context_->shared_state->lease_trust.doubted_until_us.exchange(until_us) != until_us &&
      jumps.has_stood_still()) {
    Log(LogLevel::kWarning,
        "Cluster: this machine's clock has stood still, as in a paused virtual machine. Until the "
        "node restarts it uses no leases, and each read takes a round of messages. If that "
        "recurs, set cluster-read-lease no");
  }
}

void ClockKeeper::Look(GossipNow now) {
  if (now.mono < clocks_at_ || !context_->node->founded()) return;
  clocks_at_ = now.mono + kClockLookUs;
  const bool was_known = clock_is_set_;
  // Those out of reach count as well: a node that is cut off is no majority of clocks. So does this
  // one before it has joined, or its own clock would be all clocks of a cluster of one.
  const auto others =
      std::ranges::count_if(context_->node->topology().nodes(), [this](const auto& member) {
        return member.first != context_->node->id() && member.second.status != NodeStatus::kDead;
      });
  const size_t members = static_cast<size_t>(others) + 1;
  if (time_.Look(context_->node->gossip().ClocksMs(now), members, now.mono) && was_known) {
    Log(LogLevel::kWarning, "Cluster: the clocks of most nodes were set: keys expire by them");
  }
  if (!time_.known())
    return context_->Forward(EncodeTime({context_->Now().mono, UnixMs(0)}), Lane::kUsual);
  clock_is_set_ = true;
  context_->clock->Set(time_.clock_ms());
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
}

}  // namespace torc::cluster

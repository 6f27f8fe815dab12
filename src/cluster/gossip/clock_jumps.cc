#include "cluster/gossip/clock_jumps.h"

#include <algorithm>
#include <cstdlib>

namespace torc::cluster {
namespace {

// Less than the margin between a lease and the promise that backs it.
constexpr int64_t kJumpMsMin = 40;

bool IsJump(ClockJumps::Lead lead) {
  return lead.ahead_ms > kJumpMsMin + lead.error_ms;
}

}  // namespace

void ClockJumps::NoteHeard(Lead lead, MonoUs now) {
  if (IsJump(lead)) doubted_until_ = std::max(doubted_until_, now + kDoubtUs);
}

void ClockJumps::NoteMeasured(NodeId peer, Lead lead, size_t peer_count, MonoUs now) {
  if (!IsJump(lead)) return;
  NoteHeard(lead, now);
  std::erase_if(jumps_, [&](const auto& known) { return known.second.at + kDoubtUs < now; });
  jumps_[peer] = {lead, now};
  const auto is_alike = [&](const auto& known) {
    const Lead other = known.second.lead;
    return !IsJump({std::abs(other.ahead_ms - lead.ahead_ms), other.error_ms + lead.error_ms});
  };
  if (static_cast<size_t>(std::ranges::count_if(jumps_, is_alike)) * 2 > peer_count)
    doubted_until_ = MonoUs(INT64_MAX);
}

}  // namespace torc::cluster

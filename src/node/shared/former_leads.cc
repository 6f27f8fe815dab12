#include "node/shared/former_leads.h"

#include <algorithm>

namespace torc::cluster {

void FormerLeads::Lost(PartitionId partition, Keys keys, int64_t now_s) {
  Lead& lead = At(partition);
  lead.until_s = now_s;
  if (keys == Keys::kNone) return;
  lead.keys_until_s = now_s;
  if (now_s <= scanned_s_ + kRecentS) lead.scan_until_s = now_s;
}

bool FormerLeads::ScannedHere(int64_t now_s) {
  scanned_s_ = now_s;
  // Notify once a second, so that a node that has just started learns of the scan too.
  return told_s_.exchange(now_s) != now_s;
}

int64_t FormerLeads::AssumedUntil(const Lead& lead) const {
  return has_recovered_ && lead.is_placed ? started_s_.load() : kNever;
}

bool FormerLeads::MisleadsClient(PartitionId partition, int64_t connected_s) const {
  const Lead& lead = At(partition);
  return connected_s <= std::max(lead.until_s.load(), AssumedUntil(lead)) + kRecentS;
}

bool FormerLeads::IsFlushed(PartitionId partition, int64_t now_s) const {
  const Lead& lead = At(partition);
  return now_s <= std::max(lead.keys_until_s.load(), AssumedUntil(lead)) + kRecentS;
}

bool FormerLeads::IsScanned(PartitionId partition, int64_t began_s) const {
  const Lead& lead = At(partition);
  if (began_s < started_s_ || WasLostDuring(partition, began_s)) return true;
  return began_s <= std::max(lead.scan_until_s.load(), AssumedUntil(lead)) + kScanS;
}

bool FormerLeads::WasLostDuring(PartitionId partition, int64_t began_s) const {
  const Lead& lead = At(partition);
  if (began_s < started_s_ && (lead.is_placed || !has_recovered_)) return true;
  // Within the second in which the scan began, the loss may have come before it.
  return began_s < lead.keys_until_s || began_s <= lead.scan_until_s;
}

bool FormerLeads::WasJustLost(PartitionId partition, int64_t now_s) const {
  constexpr int64_t kJustS = 6;
  return now_s <= At(partition).until_s + kJustS;
}

}  // namespace torc::cluster

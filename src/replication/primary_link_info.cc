// What INFO and ROLE tell of the link to the primary.

#include "base/ids.h"
#include "replication/primary_link.h"

namespace torc {

std::string_view PrimaryLink::StateName() const {
  switch (phase_) {
    case Phase::kRests:
      return "connect";
    case Phase::kConnects:
      return "connecting";
    case Phase::kGreets:
      return "handshake";
    case Phase::kFollows:
      return "connected";
    default:
      return "sync";
  }
}

void PrimaryLink::WriteInfo(InfoWriter& out) const {
  const int64_t now_ns = NowNs();
  out.Field("master_host", InfoText(host_));
  out.Field("master_port", port_);
  out.Field("master_link_status", follows() ? "up" : "down");
  out.Field("master_last_io_seconds_ago",
            follows() ? (now_ns - heard_ns_) / kNsPerMs / kMsPerS : int64_t{-1});
  const bool copies =
      phase_ == Phase::kAwaitsCopy || phase_ == Phase::kGetsCopy || phase_ == Phase::kLoads;
  out.Field("master_sync_in_progress", copies ? 1 : 0);
  out.Field("slave_read_repl_offset", parts_.stream->end() + input_.size() + unfinished_.size());
  out.Field("slave_repl_offset", parts_.stream->end());
  if (copies) {
    const uint64_t total = receiver_ == nullptr ? 0 : receiver_->total_bytes();
    const uint64_t read = receiver_ == nullptr ? 0 : receiver_->received_bytes();
    out.Field("master_sync_total_bytes", total);
    out.Field("master_sync_read_bytes", read);
    out.Field("master_sync_left_bytes",
              total == 0 ? int64_t{-1} : static_cast<int64_t>(total - read));
    out.Decimal("master_sync_perc", 100 * Ratio(read, total));
    out.Field("master_sync_last_io_seconds_ago", (now_ns - heard_ns_) / kNsPerMs / kMsPerS);
  }
  if (phase_ == Phase::kGetsCopy) out.Field("progress_copy_in", CopyProgress().InfoValue());
  if (!follows())
    out.Field("master_link_down_since_seconds", (now_ns - lost_ns_) / kNsPerMs / kMsPerS);
  if (holds_out_) out.Field("master_has_lost_data", 1);
}

}  // namespace torc

#include "features/persistence/cluster_wait.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "command/cluster/cluster_interface.h"

namespace torc {
namespace {

// Of each key, when all is well.
int64_t WantedCopies(const ClusterMap& cluster_map) {
  return std::min<int64_t>(cluster_map.copies,
                           std::ranges::count_if(cluster_map.nodes, &ClusterNodeView::member));
}

// Since when there are writes that no majority is known to have. A client that has heard of a doubt
// and written again asks for the new ones.
std::optional<int64_t> UnconfirmedSince(const ClusterSession::Writes& writes, int64_t copies) {
  const CopyCount* const last = writes.counted.get();
  const bool has_written = std::ranges::count(writes.partitions, true) > 0;
  const bool is_open = last != nullptr && last->unconfirmed_since_us.has_value() &&
                       last->copies <= copies / 2 && !(last->in_doubt && has_written);
  return is_open ? last->unconfirmed_since_us : writes.unconfirmed_since_us;
}

void BeginCount(ClusterInterface& cluster, ClusterSession::Writes* writes, bool on_disk) {
  const int64_t copies = WantedCopies(cluster.cluster_map());
  auto count = std::make_shared<CopyCount>();
  count->on_disk = on_disk;
  count->unconfirmed_since_us = UnconfirmedSince(*writes, copies);
  count->partitions.resize(writes->partitions.size());
  count->partitions.swap(writes->partitions);
  const bool has_written = std::ranges::count(count->partitions, true) > 0;
  if (writes->counted != nullptr && (writes->counted->copies < copies || !has_written)) {
    for (size_t i = 0; i < count->partitions.size(); ++i) {
      if (writes->counted->partitions[i]) count->partitions[i] = true;
    }
  } else if (!has_written) {
    count->partitions[0] = true;  // any shows how many copies answer
  }
  writes->unconfirmed_since_us.reset();
  writes->counted = count;
  cluster.Ask({.kind = AdminRequest::Kind::kCount, .count = std::move(count)});
}

}  // namespace

std::optional<int64_t> CopiesInCluster(CommandContext& context, const ClusterWait& wait) {
  ClusterInterface& cluster = *context.services.cluster;
  ClusterSession::Writes& writes = cluster.SessionOf(context.session).writes[wait.on_disk ? 1 : 0];
  if (std::exchange(writes.has_available, false)) return 0;
  const int64_t copies = WantedCopies(cluster.cluster_map());
  // What most copies have confirmed needs no counting.
  const bool is_confirmed = !wait.on_disk && !UnconfirmedSince(writes, copies).has_value();
  const int64_t known = is_confirmed ? copies / 2 + 1 : 0;
  if (wait.begins) {
    if (known >= wait.copies || wait.ends) return known;
    BeginCount(cluster, &writes, wait.on_disk);
  }
  CopyCount& count = *writes.counted;
  const int64_t counted = std::max<int64_t>(known, count.copies);
  if (counted < wait.copies && !wait.ends && !count.in_doubt) return std::nullopt;
  count.is_over = true;
  return counted;
}

}  // namespace torc

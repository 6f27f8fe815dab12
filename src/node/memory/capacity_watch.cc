#include "node/memory/capacity_watch.h"

#include <utility>

#include "base/text.h"

namespace torc::cluster {
namespace {

// Percentages of maxmemory at which the warning is raised and cleared; the gap avoids repeats.
constexpr size_t kTightPercent = 90;
constexpr size_t kEasedPercent = 80;

}  // namespace

std::optional<CapacityWatch::News> CapacityWatch::Look(const Figures& figures) {
  // A joining node has no share of the partitions yet, so the capacity is unknown.
  if (figures.node_bytes_max > 0 && figures.data_bytes_max == 0) return std::nullopt;
  std::string capacity = "maxmemory is not set: the machines' memory limits what the cluster holds";
  if (figures.node_bytes_max > 0) {
    capacity = Format("the cluster can hold %s of data: %d copies of each key, maxmemory %s here",
                      HumanBytes(figures.data_bytes_max).c_str(), figures.copies,
                      HumanBytes(figures.node_bytes_max).c_str());
  }
  if (capacity != said_) return News{said_ = std::move(capacity)};
  // A cache that evicts is normally full.
  if (figures.node_bytes_max == 0 || figures.may_evict) return std::nullopt;
  const size_t percent = figures.node_bytes / (figures.node_bytes_max / 100 + 1);
  if (percent < kEasedPercent) is_tight_ = false;
  if (is_tight_ || percent < kTightPercent) return std::nullopt;
  is_tight_ = true;
  return News{Format("%zu %% of maxmemory is used here, and at 100 %% writes fail: add a node or "
                     "memory, or set maxmemory-policy",
                     percent),
              true};
}

}  // namespace torc::cluster

#include "node/advice.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace torc::cluster {
namespace {

std::string AmissBeforeFounding(const std::vector<NodeView>& nodes,
                                std::span<const NodeAddress> seeds) {
  std::string missing;
  for (const NodeAddress& seed : seeds) {
    const bool is_there = std::ranges::any_of(nodes, [&](const NodeView& view) {
      return view.address.host == seed.host && view.address.bus_port == seed.bus_port &&
             view.state < MemberState::kDead;
    });
    if (!is_there)
      missing += (missing.empty() ? "" : ", ") + seed.host + ":" + std::to_string(seed.port);
  }
  if (missing.empty()) return "";
  return "waiting for " + missing +
         ". Start them, and see that their names resolve and their bus ports (port + 10000) are "
         "open";
}

}  // namespace

std::optional<std::string> Advice::Look(const Node& node, std::span<const NodeAddress> seeds,
                                        MonoUs now) {
  constexpr int64_t kAdviceLookUs = 2'000'000;
  if (now < look_at_) return std::nullopt;
  look_at_ = now + kAdviceLookUs;
  const std::string before =
      std::exchange(amiss_, node.founded() ? "" : AmissBeforeFounding(node.Nodes(), seeds));
  const bool lasts = !amiss_.empty() && amiss_ == before;
  if (std::exchange(is_said_, lasts) || !lasts) return std::nullopt;
  return amiss_;
}

}  // namespace torc::cluster

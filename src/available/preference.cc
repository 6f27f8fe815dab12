#include "available/preference.h"

#include <algorithm>
#include <map>
#include <utility>

namespace torc::available {
namespace {

// `owners` and `nodes` are sorted. Each set of owners has its first stand-in at another place.
Preference::List ListFor(NodeId self, const std::vector<NodeId>& owners,
                         const std::vector<NodeId>& nodes) {
  Preference::List list{.nodes = owners};
  list.is_own = std::erase(list.nodes, self) > 0;
  list.owner_count = list.nodes.size();
  uint64_t first = 0;
  for (const NodeId owner : owners) first += owner.value() >> 8;
  for (size_t i = 0; i < nodes.size(); ++i) {
    const NodeId node = nodes[(first % nodes.size() + i) % nodes.size()];
    if (node != self && !std::ranges::binary_search(owners, node)) list.nodes.push_back(node);
  }
  return list;
}

}  // namespace

void Preference::Learn(const Layout& layout) {
  std::vector<NodeId> nodes = layout.nodes;
  std::ranges::sort(nodes);
  failed_ = {layout.failed.begin(), layout.failed.end()};
  std::erase_if(silent_, [&](NodeId node) { return !std::ranges::binary_search(nodes, node); });
  lists_.clear();
  indexes_.clear();
  std::map<std::vector<NodeId>, uint16_t> known;
  for (std::vector<NodeId> owners : layout.owners) {
    std::ranges::sort(owners);
    const auto [at, is_new] = known.try_emplace(owners, static_cast<uint16_t>(lists_.size()));
    if (is_new) lists_.push_back(std::make_shared<List>(ListFor(layout.self, owners, nodes)));
    indexes_.push_back(at->second);
  }
}

}  // namespace torc::available

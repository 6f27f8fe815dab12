#include "types/search/vectors/vector_index.h"

// A search of a FLAT index is a scan. One of an HNSW index walks the graph and scans the vectors
// that are not linked yet; it turns into a scan of everything when the graph is small, yields too
// few documents, or costs more than the scan would, as it does with a selective filter.

#include <algorithm>
#include <cmath>
#include <limits>

#include "base/check.h"
#include "types/search/vectors/hnsw_beam.h"
#include "types/search/vectors/hnsw_graph.h"
#include "types/search/vectors/hnsw_upkeep.h"
#include "types/search/vectors/nearest_documents.h"
#include "types/search/vectors/vector_slots.h"

namespace torc {
namespace {

constexpr uint64_t kVectorWorkUnits = 10'000;
constexpr int kVectorPagesPerSlice = 8;
// Up to this many linked vectors a scan is as fast as the graph, and exact.
constexpr size_t kScannedVectorsMax = 256;
// A search for a range first has to find its way there.
constexpr size_t kRangeBeamWidthMin = 32;
constexpr size_t kSpareBeamsMax = 2;
// So many are listed within a slice.
constexpr size_t kUnlinkedListedMax = 100'000;

}  // namespace

struct VectorIndex::State {
  struct Search {
    const char* query;
    uint64_t count;
    double radius;
    const Filter& filter;
    Pace& pace;
  };

  explicit State(const VectorOptions& field)
      : options(field),
        slots(field),
        graph(field.links),
        upkeep(slots, graph, field.ef_construction) {}

  bool is_flat() const { return options.algorithm == VectorOptions::Algorithm::kFlat; }

  bool FreePages() {
    for (int i = 0; i < kVectorPagesPerSlice; ++i) {
      const bool freed_nodes = graph.FreePage();
      if (!slots.FreePage() && !freed_nodes) return false;
    }
    return true;
  }

  void Measure(const Search& search, VectorSlot slot, NearestDocuments& nearest) const {
    if (!slots.IsLive(slot)) return search.pace.Step(1);
    const uint32_t document = slots.document(slot);
    if (search.filter && !search.filter(document)) return search.pace.Step(1);
    const double distance = slots.Distance(search.query, slot);
    if (distance <= search.radius) nearest.Offer(document, distance);
    search.pace.Step(slots.space().distance_units());
  }

  std::vector<Neighbour> Scan(const Search& search) const {
    NearestDocuments nearest(search.count, search.pace);
    for (VectorSlot slot = 0; slot < slots.end() && !search.pace.is_stopped(); ++slot)
      Measure(search, slot, nearest);
    return nearest.Take();
  }

  // Nothing if the scan is the better way.
  std::optional<std::vector<Neighbour>> Walk(const Search& search, const HnswBeam::Goal& goal) {
    if (slots.linked_count() <= std::max(kScannedVectorsMax, goal.width)) return std::nullopt;
    if (slots.unlinked_count() > kUnlinkedListedMax) return std::nullopt;
    // Some may be linked during a pause, where the beam has been.
    std::vector<VectorSlot> unlinked(slots.unlinked_count());
    for (uint32_t i = 0; i < slots.unlinked_count(); ++i) unlinked[i] = slots.unlinked(i);
    std::unique_ptr<HnswBeam> beam = TakeBeam();
    beam->Begin(beam->Descend(search.query, goal), goal);
    // A node of the graph costs about as much as eight calls of the filter in a scan.
    const size_t visits_max = slots.linked_count() / 8 + goal.width * 2 * graph.links_max(0);
    while (beam->visited_count() <= visits_max && beam->Step(search.query)) {
      search.pace.Step(beam->TakeUnits());
    }
    std::optional<std::vector<Neighbour>> found;
    if (beam->visited_count() <= visits_max && beam->kept().size() == goal.width) {
      found = Collect(search, std::isinf(goal.reach) ? beam->kept() : beam->reached(), unlinked);
    }
    if (spare_beams.size() < kSpareBeamsMax) spare_beams.push_back(std::move(beam));
    return found;
  }

  std::vector<Neighbour> Collect(const Search& search, const std::vector<NearSlot>& nodes,
                                 const std::vector<VectorSlot>& unlinked) const {
    NearestDocuments nearest(search.count, search.pace);
    const bool is_range = !std::isinf(search.radius);  // its beam has no filter
    for (const auto [distance, slot] : nodes) {
      search.pace.Step(1);
      if (distance > search.radius) continue;
      if (is_range && search.filter && !search.filter(slots.document(slot))) continue;
      nearest.Offer(slots.document(slot), distance);
    }
    for (const VectorSlot slot : unlinked) Measure(search, slot, nearest);
    return nearest.Take();
  }

  // A search that pauses keeps its beam, and one that runs meanwhile takes another.
  std::unique_ptr<HnswBeam> TakeBeam() {
    if (spare_beams.empty()) return std::make_unique<HnswBeam>(slots, graph);
    std::unique_ptr<HnswBeam> beam = std::move(spare_beams.back());
    spare_beams.pop_back();
    return beam;
  }

  VectorOptions options;
  VectorSlots slots;
  HnswGraph graph;
  HnswUpkeep upkeep;
  std::vector<std::unique_ptr<HnswBeam>> spare_beams;
};

VectorIndex::VectorIndex(const VectorOptions& options) : state_(std::make_unique<State>(options)) {}

VectorIndex::~VectorIndex() = default;

VectorIndex::Handle VectorIndex::Add(uint32_t document, std::string_view bytes) {
  const VectorSlot slot = state_->slots.Add(document, bytes);
  if (!state_->is_flat()) state_->graph.Reserve(state_->slots.end());
  return slot;
}

void VectorIndex::Remove(Handle handle) {
  TORC_CHECK(handle < state_->slots.end() && state_->slots.IsLive(handle),
             "a vector of this index");
  state_->upkeep.Remove(handle);
}

bool VectorIndex::Work() {
  if (!state_->is_flat() && state_->upkeep.HasWork()) {
    state_->upkeep.Work(kVectorWorkUnits);
    return state_->upkeep.HasWork() || size() == 0;
  }
  return size() == 0 && state_->FreePages();
}

bool VectorIndex::FreeSome() {
  return state_->FreePages();
}

std::string VectorIndex::Prepare(std::string_view bytes) const {
  std::string prepared(state_->slots.space().record_bytes(), '\0');
  state_->slots.space().Prepare(bytes, prepared.data());
  return prepared;
}

double VectorIndex::Distance(std::string_view prepared, Handle handle) const {
  return state_->slots.Distance(prepared.data(), handle);
}

std::vector<VectorIndex::Neighbour> VectorIndex::Nearest(std::string_view prepared, uint64_t count,
                                                         uint32_t ef, const Filter& filter,
                                                         Pace& pace) const {
  if (count == 0) return {};
  const State::Search search{prepared.data(), count, std::numeric_limits<double>::infinity(),
                             filter, pace};
  HnswBeam::Goal goal{.width = std::max<uint64_t>(count, ef == 0 ? state_->options.ef_runtime : ef),
                      .filter = filter ? &filter : nullptr};
  // Documents with several vectors can fill a beam before there are `count` of them.
  for (; auto found = state_->Walk(search, goal); goal.width *= 4) {
    if (found->size() == count) return *std::move(found);
  }
  return state_->Scan(search);
}

std::vector<VectorIndex::Neighbour> VectorIndex::Within(std::string_view prepared, double radius,
                                                        double epsilon, const Filter& filter,
                                                        Pace& pace) const {
  const State::Search search{prepared.data(), UINT64_MAX, radius, filter, pace};
  const double margin = std::abs(radius) * (epsilon > 0 ? epsilon : state_->options.epsilon);
  const HnswBeam::Goal goal{
      .width = std::max<size_t>(kRangeBeamWidthMin, state_->options.ef_runtime),
      .reach = radius + margin};
  if (std::isfinite(goal.reach)) {
    if (auto found = state_->Walk(search, goal)) return *std::move(found);
  }
  return state_->Scan(search);
}

size_t VectorIndex::size() const {
  return size_t{state_->slots.linked_count()} + state_->slots.unlinked_count();
}

size_t VectorIndex::unlinked_count() const {
  return state_->is_flat() ? 0 : state_->slots.unlinked_count();
}

size_t VectorIndex::allocated_bytes() const {
  size_t bytes = sizeof(State) + state_->slots.allocated_bytes() + state_->graph.allocated_bytes() +
                 state_->upkeep.allocated_bytes();
  for (const auto& beam : state_->spare_beams) bytes += beam->allocated_bytes();
  return bytes;
}

VectorSlots& VectorIndex::slots() const {
  return state_->slots;
}

const HnswGraph& VectorIndex::graph() const {
  return state_->graph;
}

HnswUpkeep& VectorIndex::upkeep() const {
  return state_->upkeep;
}

}  // namespace torc

#include "types/vector_set/vector_set.h"

#include <algorithm>

#include "base/memory.h"

namespace torc {
namespace {

// Up to this many elements a scan is as fast as the graph.
constexpr uint64_t kScannedElementsMax = 256;
constexpr int kReconciledPerSlice = 128;
// As Pace counts them: a slice of work, and a cache miss at an element.
constexpr uint64_t kUnitsOfGraphSlice = 10'000;
constexpr uint64_t kUnitsOfMiss = 8;
// The candidates of one element are sorted in one go.
constexpr uint32_t kUsefulBuildEfMax = 10'000;

}  // namespace

VectorSet::VectorSet(const VectorSet& other, CopyKind kind)
    : coding_(other.coding_),
      tree_(other.tree_.Clone()),
      element_bytes_(other.element_bytes_),
      attributes_count_(other.attributes_count_),
      stored_count_(other.stored_count_),
      build_ef_(other.build_ef_),
      graph_(kind == CopyKind::kImage ? other.graph_.Share() : ElementGraph()) {}

size_t VectorSet::allocated_bytes() const {
  constexpr size_t kGraphBytes = 2048;
  constexpr size_t kSlotBytes = 48;  // all of a node but its links on level 0
  const size_t node_bytes = kSlotBytes + 2 * sizeof(VectorSlot) * shape().links;
  return AllocationSize(sizeof(VectorSet)) + tree_.size_bytes() + element_bytes_ + kGraphBytes +
         size() * node_bytes;
}

VectorSet::Tree::Cursor VectorSet::LowerBound(std::string_view name) const {
  return tree_.LowerBound([name](const Item& item) { return item.element->name() < name; });
}

const VectorElement* VectorSet::Find(std::string_view name) const {
  const Tree::Cursor at = LowerBound(name);
  return IsAt(at, name) ? at.item().element : nullptr;
}

void VectorSet::CountIn(const VectorElement& element) {
  element_bytes_ += AllocationSize(element.size_bytes());
  if (!element.attributes().empty()) ++attributes_count_;
}

void VectorSet::Discard(const Item& item) {
  element_bytes_ -= AllocationSize(item.element->size_bytes());
  if (!item.element->attributes().empty()) --attributes_count_;
  if (IsInGraph(item)) graph_.index().Remove(static_cast<VectorSlot>(item.slot));
  item.element->Release();
}

bool VectorSet::Put(std::string_view name, const CodedVector& vector,
                    std::optional<std::string_view> attributes) {
  ++stored_count_;
  Tree::Cursor at = LowerBound(name);
  const bool is_new = !IsAt(at, name);
  if (!is_new && !attributes) attributes = at.item().element->attributes();
  const VectorElement* const element = VectorElement::New(name, vector, attributes.value_or(""));
  CountIn(*element);
  const Item item{element, graph_.is_user() ? graph_.Add(element) : kNoVectorSlot};
  is_new ? tree_.Insert(at, item) : Discard(tree_.Replace(at, item));
  return is_new;
}

bool VectorSet::SetAttributes(std::string_view name, std::string_view attributes) {
  Tree::Cursor at = LowerBound(name);
  if (!IsAt(at, name)) return false;
  const Item old = at.item();
  const VectorElement* const element = VectorElement::New(name, old.element->vector(), attributes);
  CountIn(*element);
  if (IsInGraph(old)) graph_.Exchange(static_cast<VectorSlot>(old.slot), element);
  Discard(tree_.Replace(at, {element, old.slot}));
  return true;
}

bool VectorSet::Remove(std::string_view name) {
  Tree::Cursor at = LowerBound(name);
  if (!IsAt(at, name)) return false;
  Discard(tree_.Erase(at));
  return true;
}

bool VectorSet::HasWork() const {
  return phase_ != Phase::kComplete || graph_.index().upkeep().HasWork();
}

bool VectorSet::Work() {
  if (!graph_.is_user()) graph_.Use(coding_.graph_options());
  if (phase_ == Phase::kRemoveStrays) RemoveStrays();
  if (phase_ == Phase::kAddMissing) AddMissing();
  if (phase_ == Phase::kComplete) {
    graph_.index().upkeep().set_ef_construction(std::min(build_ef_, kUsefulBuildEfMax));
    graph_.index().Work();
  }
  return HasWork();
}

void VectorSet::CatchUp(Pace& pace) {
  const uint64_t scanned = phase_ == Phase::kComplete ? graph_.index().unlinked_count() : size();
  const uint64_t units = scanned * (kUnitsOfMiss + coding_.space().distance_units());
  for (uint64_t i = 0; i < units / kUnitsOfGraphSlice && Work(); ++i) pace.Step(kUnitsOfGraphSlice);
}

void VectorSet::RemoveStrays() {
  const VectorSlots& slots = graph_.index().slots();
  for (int i = 0; i < kReconciledPerSlice && next_slot_ < slots.end(); ++i, ++next_slot_) {
    if (!slots.IsLive(next_slot_)) continue;
    const VectorElement* const element = graph_.At(next_slot_);
    const Tree::Cursor at = LowerBound(element->name());
    if (at.at_end() || at.item().element != element || at.item().slot != next_slot_) {
      graph_.index().Remove(next_slot_);
    }
  }
  if (next_slot_ == slots.end()) phase_ = Phase::kAddMissing;
}

void VectorSet::AddMissing() {
  Tree::Cursor at = LowerBound(next_name_);
  for (int i = 0; i < kReconciledPerSlice && !at.at_end(); ++i, tree_.Next(at)) {
    if (IsInGraph(at.item())) continue;
    const VectorElement* const element = at.item().element;
    element->Retain();
    tree_.Replace(at, {element, graph_.Add(element)}).element->Release();
  }
  next_name_ = at.at_end() ? std::string() : std::string(at.item().element->name());
  if (at.at_end()) phase_ = Phase::kComplete;
}

std::vector<VectorSet::Match> VectorSet::Scan(const Query& query, Pace& pace) const {
  const VectorSpace& space = coding_.space();
  NearestDocuments nearest(query.count, pace);
  uint32_t position = 0;
  for (Tree::Cursor at = tree_.Begin(); !at.at_end(); tree_.Next(at), ++position) {
    const VectorElement& element = *at.item().element;
    pace.Step(kUnitsOfMiss + space.distance_units());
    const double distance = space.Distance(query.record, element.record());
    // The filter costs more than the distance.
    if (distance > nearest.bound() || (query.filter && !query.filter(element))) continue;
    nearest.Offer(position, distance);
  }
  std::vector<Match> matches;
  for (const auto [found, distance] : nearest.Take()) {
    matches.push_back({tree_.At(found).item().element, distance});
    pace.Step(2 * kUnitsOfMiss);
  }
  return matches;
}

std::vector<VectorSet::Match> VectorSet::Nearest(const Query& query, Pace& pace) const {
  if (query.is_exact || phase_ != Phase::kComplete || size() <= kScannedElementsMax) {
    return Scan(query, pace);
  }
  VectorIndex::Filter filter;
  if (query.filter) filter = [&](VectorSlot slot) { return query.filter(*graph_.At(slot)); };
  const std::string_view record(query.record, coding_.space().record_bytes());
  std::vector<Match> matches;
  for (const auto [slot, distance] :
       graph_.index().Nearest(record, std::min(query.count, size()), query.ef, filter, pace)) {
    matches.push_back({graph_.At(slot), distance});
    pace.Step(1);
  }
  return matches;
}

std::vector<std::vector<VectorSet::Match>> VectorSet::LinksOf(std::string_view name) const {
  const Tree::Cursor at = LowerBound(name);
  if (phase_ != Phase::kComplete || !IsAt(at, name)) return {};
  const auto slot = static_cast<VectorSlot>(at.item().slot);
  const VectorSlots& slots = graph_.index().slots();
  if (!slots.IsLinked(slot)) return {};
  const HnswGraph& graph = graph_.index().graph();
  std::vector<std::vector<Match>> levels;
  for (uint32_t level = graph.level(slot) + 1; level-- > 0;) {
    std::vector<Match>& links = levels.emplace_back();
    for (const VectorSlot target : graph.links(slot, level)) {
      if (!slots.IsLive(target)) continue;
      links.push_back({graph_.At(target), slots.Distance(slots.vector(slot), target)});
    }
  }
  return levels;
}

uint32_t VectorSet::top_level() const {
  if (!graph_.is_user()) return 0;
  const HnswGraph& graph = graph_.index().graph();
  return graph.entry() == kNoVectorSlot ? 0 : graph.level(graph.entry());
}

// The graph goes first: the key may be gone, and destruction must be O(1) once the tree is drained.
bool VectorSet::DrainSome(size_t count, const std::function<void(const VectorElement&)>& visit) {
  return graph_.FreeSome() ||
         tree_.DrainSome(count, [&](const Item& item) { visit(*item.element); });
}

bool VectorSet::FreeSome(size_t count) {
  return graph_.FreeSome() || tree_.FreeSome(count);
}

}  // namespace torc

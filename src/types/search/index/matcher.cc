#include "types/search/index/matcher.h"

#include <absl/container/flat_hash_set.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/earth.h"
#include "base/prefetch.h"

namespace torc {
namespace {

using MatchKind = QueryNode::Kind;

// As Pace counts.
constexpr uint64_t kUnitsOfCandidate = 10;
constexpr uint64_t kUnitsOfCondition = 2;
constexpr size_t kCandidatesTogether = 16;

// visit(document) for the numbers of a range or the latitudes of a circle, until it returns false.
template <typename Visit>
void ForEachInBand(const ShardIndex& index, const QueryNode& query, const Visit& visit) {
  const double reach = query.radius_m / kEarthRadiusMetres / kRadiansPerDegree * 1.000001 + 1e-9;
  const bool is_circle = query.kind == MatchKind::kGeo;
  index.ForEachBetween(query.field, is_circle ? query.latitude - reach : query.low,
                       is_circle ? query.latitude + reach : query.high, visit);
}

// Whether one place of each list follows the one before, with at most `slop` others between them.
bool FollowInOrder(const std::vector<std::vector<uint32_t>>& lists, uint64_t slop) {
  for (const uint32_t first : lists[0]) {
    uint32_t last = first;
    for (size_t i = 1; i < lists.size(); ++i) {
      const auto next = std::ranges::upper_bound(lists[i], last);
      if (next == lists[i].end()) return false;
      last = *next;
    }
    if (last - first <= slop + lists.size() - 1) return true;
  }
  return false;
}

// The same in any order: the window that has a place of each list moves on by its first.
bool StandTogether(const std::vector<std::vector<uint32_t>>& lists, uint64_t slop) {
  std::vector<size_t> at(lists.size());
  while (true) {
    size_t lowest = 0;
    uint32_t highest = 0;
    for (size_t i = 0; i < lists.size(); ++i) {
      if (lists[i][at[i]] < lists[lowest][at[lowest]]) lowest = i;
      highest = std::max(highest, lists[i][at[i]]);
    }
    if (highest - lists[lowest][at[lowest]] <= slop + lists.size() - 1) return true;
    if (++at[lowest] == lists[lowest].size()) return false;
  }
}

}  // namespace

Matcher::Matcher(const IndexView* view, const QueryNode& query, Pace* pace)
    : view_(view), index_(&view->index()), pace_(pace), root_(Bind(query)) {}

bool Matcher::IsVisible(DocumentId id) const {
  return view_->Has(id) && index_->documents()[id].expiry_ms >= view_->now().value();
}

void Matcher::BindPattern(const std::string& key_prefix, const TermPattern& pattern,
                          BoundNode* node) const {
  const TermDictionary& terms = index_->terms();
  if (pattern.kind == TermPattern::Kind::kExact) {
    if (const auto id = terms.Find(key_prefix + pattern.text)) node->terms.push_back(*id);
    return;
  }
  terms.ForEachWithPrefix(key_prefix + std::string(pattern.CommonPrefix()), [&](TermId id) {
    const std::string_view text = std::string_view(terms[id].key).substr(key_prefix.size());
    if (!text.empty() && pattern.Matches(text)) node->terms.push_back(id);
    const bool is_shape = pattern.kind == TermPattern::Kind::kShape;
    pace_->Step(kUnitsOfCandidate + (is_shape ? UnitsOfRelatingShapes(text, pattern.text) : 0));
    return !pace_->is_stopped();
  });
}

BoundNode Matcher::Bind(const QueryNode& query) const {
  BoundNode node{.query = &query};
  node.children.reserve(query.children.size());
  for (const QueryNode& child : query.children) node.children.push_back(Bind(child));
  if (query.kind == MatchKind::kWord) {
    BindPattern(WordKey(""), query.pattern, &node);
    if (!query.sound.empty()) BindPattern(SoundKey(query.sound), {}, &node);
    if (!query.stem.empty()) {
      BindPattern(StemKey(query.stem), {}, &node);
      if (query.stem != query.pattern.text) BindPattern(WordKey(query.stem), {}, &node);
    }
  } else if (query.kind == MatchKind::kTag) {
    BindPattern(TagKey(query.field, ""), query.pattern, &node);
  } else if (query.kind == MatchKind::kMissing) {
    BindPattern(MissingKey(query.field), {}, &node);
  } else if (query.kind == MatchKind::kVectorRange) {
    const VectorQuery& range = *query.vector;
    const VectorIndex& vectors = *index_->vectors(range.field);
    const double epsilon = range.epsilon > 0
                               ? range.epsilon
                               : index_->spec().definition.fields[range.field].vector.epsilon;
    const auto is_visible = [this](DocumentId id) { return IsVisible(id); };
    for (const auto& [id, distance] :
         vectors.Within(vectors.Prepare(range.bytes), range.radius, epsilon, is_visible, *pace_)) {
      pace_->Step(kUnitsOfCandidate);
      node.distances.emplace(id, distance);
    }
  }
  std::ranges::sort(node.terms, [this](TermId one, TermId other) {
    pace_->Step(1);
    return one < other;
  });
  node.terms.erase(std::unique(node.terms.begin(), node.terms.end()), node.terms.end());
  return node;
}

bool Matcher::Meets(const BoundNode& node, DocumentId id) const {
  pace_->Step(kUnitsOfCondition);
  const QueryNode& query = *node.query;
  const Document& document = index_->documents()[id];
  const auto meets = [&](const BoundNode& child) { return Meets(child, id); };
  switch (query.kind) {
    case MatchKind::kAll:
    case MatchKind::kOptional:
      return true;
    case MatchKind::kNone:
      return false;
    case MatchKind::kAnd:
      return std::ranges::all_of(node.children, meets) && AreNear(node, id);
    case MatchKind::kOr:
      return std::ranges::any_of(node.children, meets);
    case MatchKind::kNot:
      return !meets(node.children[0]);
    case MatchKind::kWord:
    case MatchKind::kTag:
    case MatchKind::kMissing:
      return !node.ForEachOccurrence(document, [](size_t, const Occurrence&) { return false; });
    case MatchKind::kVectorRange:
      return node.distances.contains(id);
    case MatchKind::kRange:
    case MatchKind::kGeo:
      break;
  }
  if (index_->spec().definition.fields[query.field].no_index) return false;
  return std::ranges::any_of(document.measures, [&](const Measure& measure) {
    if (measure.field != query.field) return false;
    if (query.kind == MatchKind::kGeo) {
      return GeoDistance({query.longitude, query.latitude}, {measure.longitude, measure.value}) <=
             query.radius_m;
    }
    return query.low <= measure.value && measure.value <= query.high;
  });
}

std::vector<uint32_t> Matcher::PlacesOf(const BoundNode& node, DocumentId id) const {
  std::vector<uint32_t> places;
  if (node.query->kind == MatchKind::kWord) {
    node.ForEachOccurrence(index_->documents()[id], [&](size_t, const Occurrence& occurrence) {
      places.push_back(occurrence.position());
      return true;
    });
  } else if (node.query->kind == MatchKind::kAnd || node.query->kind == MatchKind::kOr) {
    for (const BoundNode& child : node.children) {
      if (node.query->kind == MatchKind::kOr && !Meets(child, id)) continue;
      const std::vector<uint32_t> more = PlacesOf(child, id);
      places.insert(places.end(), more.begin(), more.end());
    }
  }
  pace_->Step(kUnitsOfCondition + places.size());
  std::ranges::sort(places);
  return places;
}

bool Matcher::AreNear(const BoundNode& node, DocumentId id) const {
  const QueryNode& query = *node.query;
  if (!query.slop && !query.in_order) return true;
  std::vector<std::vector<uint32_t>> lists;
  for (const BoundNode& child : node.children) {
    std::vector<uint32_t> places = PlacesOf(child, id);
    if (!places.empty()) lists.push_back(std::move(places));
  }
  if (lists.size() < 2) return true;
  const uint64_t slop = query.slop.value_or(UINT32_MAX);
  return query.in_order ? FollowInOrder(lists, slop) : StandTogether(lists, slop);
}

uint64_t Matcher::EstimateOf(const BoundNode& node, uint64_t count_max) const {
  uint64_t count = node.distances.size();
  switch (node.query->kind) {
    case MatchKind::kAll:
    case MatchKind::kNot:
    case MatchKind::kOptional:
      return count_max;
    case MatchKind::kAnd:
      for (const BoundNode& child : node.children) count_max = EstimateOf(child, count_max);
      return count_max;
    case MatchKind::kOr:
      for (const BoundNode& child : node.children) count += EstimateOf(child, count_max - count);
      return count;
    case MatchKind::kRange:
    case MatchKind::kGeo:
      // The tree keeps no ranks, so they are counted.
      ForEachInBand(*index_, *node.query, [&](DocumentId) {
        pace_->Step(1);
        return ++count < count_max;
      });
      break;
    default:
      for (size_t i = 0; i < node.terms.size() && count < count_max; ++i, pace_->Step(1))
        count += index_->terms()[node.terms[i]].documents.size();
  }
  return std::min(count, count_max);
}

void Matcher::ForEachCandidate(const BoundNode& node,
                               const std::function<void(DocumentId)>& visit) const {
  const MatchKind kind = node.query->kind;
  if (kind == MatchKind::kAnd) {
    // The bound grows until one is below it, so no wide range is counted beside a rare term.
    for (uint64_t bound = 64;; bound *= 4) {
      const BoundNode* fewest = nullptr;
      uint64_t least = bound;
      for (const BoundNode& child : node.children) {
        const uint64_t count = EstimateOf(child, least);
        if (count < std::exchange(least, count)) fewest = &child;
      }
      if (fewest != nullptr) return ForEachCandidate(*fewest, visit);
    }
  }
  if (kind == MatchKind::kRange || kind == MatchKind::kGeo) {
    ForEachInBand(*index_, *node.query, [&](DocumentId id) {
      visit(id);
      return !pace_->is_stopped();
    });
  }
  for (const BoundNode& child : node.children) ForEachCandidate(child, visit);
  for (const auto& [id, distance] : node.distances) visit(id);
  for (const TermId term : node.terms) {
    index_->terms().ForEachDocument(term, [&](DocumentId id) {
      visit(id);
      return !pace_->is_stopped();
    });
  }
}

void Matcher::ForEachMatch(const std::function<void(DocumentId)>& visit) const {
  const size_t id_count = index_->documents().size();
  const uint64_t count_max = id_count / 2 + 1;
  const uint64_t few = std::min<uint64_t>(count_max, id_count / 1024 + 64);
  const bool are_few = Estimate(few) < few;
  if (!are_few && Estimate(count_max) == count_max) {
    for (DocumentId id = 0; id < id_count && !pace_->is_stopped(); ++id) {
      pace_->Step(kUnitsOfCondition);
      if (Matches(id)) visit(id);
    }
    return;
  }
  // The estimate is finite, so no node that needs all documents is asked for candidates.
  absl::flat_hash_set<DocumentId> few_seen;
  std::vector<bool> many_seen(are_few ? 0 : id_count);
  // Records lie anywhere in memory, so they are fetched several at a time.
  std::vector<DocumentId> batch;
  batch.reserve(kCandidatesTogether);
  const auto check_batch = [&] {
    for (const DocumentId id : batch) {
      PrefetchLine(index_->documents()[id].occurrences.data());
      PrefetchLine(index_->documents()[id].measures.data());
    }
    for (const DocumentId id : batch) {
      if (Matches(id)) visit(id);
    }
    batch.clear();
  };
  ForEachCandidate(root_, [&](DocumentId id) {
    pace_->Step(kUnitsOfCandidate);
    if (id >= id_count) return;  // it has come since
    if (are_few ? !few_seen.insert(id).second : many_seen[id]) return;
    if (!are_few) many_seen[id] = true;
    PrefetchBytes(&index_->documents()[id], sizeof(Document) + 63);
    batch.push_back(id);
    if (batch.size() == kCandidatesTogether) check_batch();
  });
  check_batch();
}

}  // namespace torc

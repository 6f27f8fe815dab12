#include "types/search/index/selection_run.h"

#include <array>
#include <utility>

#include "base/check.h"
#include "base/prefetch.h"
#include "base/text.h"

namespace torc {
namespace {

// As Pace counts.
constexpr uint64_t kUnitsOfLookup = 30;
constexpr uint64_t kUnitsOfMatch = 5;

const VectorQuery* RangeNamed(const QueryNode& node, std::string_view name) {
  if (node.vector && node.vector->distance_name == name) return &*node.vector;
  for (const QueryNode& child : node.children) {
    if (const VectorQuery* const found = RangeNamed(child, name)) return found;
  }
  return nullptr;
}

const BoundNode* BoundRangeOf(const BoundNode& node, const VectorQuery& range) {
  if (node.query->vector && &*node.query->vector == &range) return &node;
  for (const BoundNode& child : node.children) {
    if (const BoundNode* const found = BoundRangeOf(child, range)) return found;
  }
  return nullptr;
}

bool SortsFolded(const IndexField& field) {
  return field.sortable && !field.unnormalized && !field.case_sensitive;
}

}  // namespace

SelectionRun::Shard::Shard(IndexView* view_in, const SelectionRun& run)
    : view(view_in),
      index(&view->index()),
      matcher(view, run.selection_->query.filter, run.pace_) {}

SelectionRun::SelectionRun(const IndexSpec& spec, const Selection* selection,
                           std::deque<IndexView>& views, Pace* pace)
    : spec_(&spec), selection_(selection), pace_(pace) {
  for (IndexView& view : views) shards_.emplace_back(&view, *this);
  if (!selection->sort_by.empty()) sort_column_ = ColumnOf(selection->sort_by);
}

TermStats SelectionRun::Stats() const {
  TermStats stats;
  if (!NeedsTermStats(*selection_)) return stats;
  for (const Shard& shard : shards_)
    stats.Add(TermStatsOf(*shard.view, shard.matcher, *pace_), *pace_);
  return stats;
}

SelectionRun::Column SelectionRun::ColumnOf(std::string_view name) const {
  const Query& query = selection_->query;
  const bool is_nearest = query.nearest && query.nearest->distance_name == name;
  return {is_nearest ? &*query.nearest : RangeNamed(query.filter, name),
          spec_->definition.Find(name), spec_->SourceOf(name)};
}

std::optional<double> SelectionRun::DistanceOf(const Candidate& candidate,
                                               const VectorQuery& vector) const {
  const BoundNode* const range = BoundRangeOf(candidate.shard->matcher.root(), vector);
  if (range == nullptr) return candidate.nearness;
  const auto found = range->distances.find(candidate.id);
  return found == range->distances.end() ? std::nullopt : std::optional(found->second);
}

std::optional<std::string> SelectionRun::TextOf(const Candidate& candidate, const Column& column,
                                                const Entry& entry,
                                                ValueSource::Matches matches) const {
  if (column.distance == nullptr)
    return column.source.Text(entry, candidate.shard->view->now(), matches);
  const std::optional<double> distance = DistanceOf(candidate, *column.distance);
  return distance ? std::optional(Format("%.12g", *distance)) : std::nullopt;
}

const Entry* SelectionRun::EntryOf(const Candidate& candidate) const {
  const Entry* const entry = candidate.shard->view->EntryOf(candidate.id);
  TORC_CHECK(entry != nullptr || pace_->is_stopped(), "a view has the keys of its documents");
  return entry;
}

SortKey SelectionRun::OrderOf(const Candidate& candidate) const {
  if (!sort_column_)
    return {.number = selection_->scorer == Scorer::kNone ? candidate.nearness : -candidate.score};
  if (sort_column_->distance != nullptr) {
    const std::optional<double> distance = DistanceOf(candidate, *sort_column_->distance);
    return {!distance, distance.value_or(0)};
  }
  const IndexField* const field =
      sort_column_->field ? &spec_->definition.fields[*sort_column_->field] : nullptr;
  if (field != nullptr && field->kind == IndexField::Kind::kNumeric) {
    const std::vector<Measure>& measures = candidate.document->measures;
    const auto first = std::ranges::find(measures, *sort_column_->field, &Measure::field);
    return first == measures.end() ? SortKey{.is_missing = true} : SortKey{.number = first->value};
  }
  pace_->Step(kUnitsOfLookup);
  const Entry* const entry = EntryOf(candidate);
  if (entry == nullptr) return {.is_missing = true};
  std::optional<std::string> text = sort_column_->source.Text(*entry, candidate.shard->view->now());
  if (!text) return {.is_missing = true};
  return {.text = field != nullptr && SortsFolded(*field) ? FoldCase(*text) : *std::move(text)};
}

void SelectionRun::ForEachMatch(const Shard& shard,
                                const std::function<void(DocumentId)>& visit) const {
  if (!selection_->in_keys) return shard.matcher.ForEachMatch(visit);
  absl::btree_set<DocumentId> seen;
  for (const std::string& key : *selection_->in_keys) {
    pace_->Step(kUnitsOfLookup);
    const std::optional<DocumentId> id = shard.view->Find(key);
    if (id && seen.insert(*id).second && shard.matcher.Matches(*id)) visit(*id);
  }
}

// A graph leads through many vectors that a narrow filter refuses: then all that pass are compared.
std::vector<VectorIndex::Neighbour> SelectionRun::NearestOf(const Shard& shard) const {
  constexpr uint64_t kNarrowShare = 20;
  const VectorQuery& nearest = *selection_->query.nearest;
  const VectorIndex& vectors = *shard.index->vectors(nearest.field);
  const VectorOptions& options = spec_->definition.fields[nearest.field].vector;
  const std::string prepared = vectors.Prepare(nearest.bytes);
  const uint64_t narrow = vectors.size() / kNarrowShare + 1;
  if (!selection_->in_keys && shard.matcher.Estimate(narrow) == narrow) {
    return vectors.Nearest(
        prepared, nearest.count, nearest.ef_runtime != 0 ? nearest.ef_runtime : options.ef_runtime,
        [&](DocumentId id) { return shard.matcher.Matches(id); }, *pace_);
  }
  std::vector<VectorIndex::Neighbour> all;
  ForEachMatch(shard, [&](DocumentId id) {
    for (const Measure& measure : shard.index->documents()[id].measures) {
      if (measure.field != nearest.field) continue;
      pace_->Step(1 + options.dimensions / 32);
      const double distance = vectors.Distance(prepared, measure.vector);
      if (all.empty() || all.back().document != id) all.push_back({id, distance});
      all.back().distance = std::min(all.back().distance, distance);
    }
  });
  return all;
}

void SelectionRun::Keep(Candidate candidate) {
  const auto& nearest = selection_->query.nearest;
  const uint64_t limit = nearest ? nearest->count : selection_->limit;
  if (limit == Selection::kNoLimit) return kept_.push_back(std::move(candidate));
  if (limit == 0) return;
  const HitOrder order{selection_->descending && sort_column_, nearest.has_value()};
  if (!nearest) candidate.order = OrderOf(candidate);
  if (kept_.size() == limit) {
    if (!order(candidate, kept_.front())) return;
    std::ranges::pop_heap(kept_, order);
    kept_.pop_back();
  }
  kept_.push_back(std::move(candidate));
  std::ranges::push_heap(kept_, order);
}

SelectionTotals SelectionRun::Rank(const TermStats& stats) {
  SelectionTotals totals;
  for (const Shard& shard : shards_) {
    const Scoring scoring(shard.index, &shard.matcher, selection_->scorer, stats, *pace_);
    const auto keep = [&](DocumentId id, double distance) {
      pace_->Step(kUnitsOfMatch);
      const double score = scoring.ScoreOf(id);
      ++totals.count;
      totals.score_max = std::max(totals.score_max, score);
      Keep({&shard, &shard.index->documents()[id], id, score, distance});
    };
    if (selection_->query.nearest) {
      for (const auto& [id, distance] : NearestOf(shard)) keep(id, distance);
    } else {
      ForEachMatch(shard, [&](DocumentId id) { keep(id, 0); });
    }
  }
  if (selection_->query.nearest) {
    totals.count = kept_.size();
    for (Candidate& candidate : kept_) candidate.order = OrderOf(candidate);
  }
  SortHits(*selection_, &kept_, *pace_);
  return totals;
}

size_t SelectionRun::PrefetchKept() const {
  std::array<EntryTable::Sought, 16> sought;
  std::array<const Entry*, sought.size()> entries{};
  const size_t count = std::min(kept_.size(), sought.size());
  for (size_t i = 0; i < count; ++i) PrefetchLine(kept_[i].document->key.data());
  for (size_t i = 0; i < count; ++i) sought[i] = kept_[i].shard->view->Seek(*kept_[i].document);
  EntryTable::Prefetch(count, [&](size_t i) { return sought[i]; });
  for (size_t i = 0; i < count; ++i) {
    const Entry* const entry = sought[i].table ? sought[i].table->Likely(sought[i].hash) : nullptr;
    if (entry == nullptr || !entry->boxed()) continue;
    entries[i] = entry;
    PrefetchBytes(entry->value_box(), 128);
  }
  for (const Entry* entry : entries) {
    const auto prefetch = entry ? shards_[0].view->keyspace().ops(*entry).prefetch_part : nullptr;
    if (prefetch != nullptr) prefetch(*entry, spec_->definition.fields[0].identifier);
  }
  return count;
}

void SelectionRun::Load(const std::function<bool(RankedHit)>& take) {
  using Matches = ValueSource::Matches;
  const Matches matches = selection_->loads_all_matches ? Matches::kAll : Matches::kFirst;
  std::vector<Column> columns;
  for (const std::string& name : selection_->loads) columns.push_back(ColumnOf(name));
  for (size_t ahead = 0; !kept_.empty() && !pace_->is_stopped(); kept_.pop_front(), --ahead) {
    if (ahead == 0) ahead = PrefetchKept();
    const Candidate& candidate = kept_.front();
    const Entry* const found = EntryOf(candidate);
    if (found == nullptr) break;
    const Entry& entry = *found;
    Hit hit{
        .key = candidate.document->key, .score = candidate.score, .distance = candidate.nearness};
    if (sort_column_) hit.sort_value = TextOf(candidate, *sort_column_, entry, Matches::kFirst);
    if (hit.sort_value && !candidate.order.text.empty()) hit.sort_value = candidate.order.text;
    hit.values.reserve(columns.size());
    for (const Column& column : columns)
      hit.values.push_back(TextOf(candidate, column, entry, matches));
    if (selection_->loads_all) hit.all = AllValuesOf(entry, candidate.shard->view->now(), matches);
    pace_->Step(kUnitsOfLookup * (1 + columns.size() + hit.all.size()));
    if (!take({std::move(hit), candidate.order})) break;
  }
  for (; !kept_.empty(); kept_.pop_front()) pace_->Step(1);
}

}  // namespace torc

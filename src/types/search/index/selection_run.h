#pragma once

// SelectionRun: one Selection over the shards of this process. It ranks by what the index holds, and
// reads from the keys only the documents that are returned.

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "types/search/index/scoring.h"
#include "types/search/index/shard_indexes.h"
#include "types/search/search_call.h"

namespace torc {

// What hits are ordered by: a field's value, the negated score, or the distance.
struct SortKey {
  bool is_missing = false;
  double number = 0;
  std::string text{};
};

// The order of Selection::limit, for anything with `order`, `key()` and `distance()`.
struct HitOrder {
  template <typename Item>
  bool operator()(const Item& one, const Item& other) const {
    if (by_distance) {
      if (one.distance() != other.distance()) return one.distance() < other.distance();
    } else if (one.order.is_missing != other.order.is_missing) {
      return other.order.is_missing;
    } else if (one.order.number != other.order.number) {
      return (one.order.number < other.order.number) != descending;
    } else if (const int order = one.order.text.compare(other.order.text); order != 0) {
      return (order < 0) != descending;
    }
    return std::pair(one.key().size(), one.key()) < std::pair(other.key().size(), other.key());
  }
  bool descending = false;
  bool by_distance = false;
};

// Of the items of several shards or nodes, keeps the nearest if it is a KNN query, and sorts them.
// False if their order does not matter.
template <typename Item>
bool SortHits(const Selection& selection, std::deque<Item>* items, Pace& pace) {
  const auto sort = [&](HitOrder order) {
    std::sort(items->begin(), items->end(), [&](const Item& one, const Item& other) {
      pace.Step(1);
      return !pace.is_stopped() && order(one, other);
    });
  };
  if (const auto& nearest = selection.query.nearest) {
    sort({.by_distance = true});
    items->resize(std::min<uint64_t>(items->size(), nearest->count));
  } else if (selection.limit == Selection::kNoLimit) {
    return false;
  }
  sort({.descending = selection.descending && !selection.sort_by.empty()});
  return true;
}

struct RankedHit {
  std::string_view key() const { return hit.key; }
  double distance() const { return hit.distance; }
  Hit hit;
  SortKey order;
};

struct SelectionTotals {
  uint64_t count = 0;
  double score_max = 0;
};

class SelectionRun {
 public:
  // All must outlive it.
  SelectionRun(const IndexSpec& spec, const Selection* selection, std::deque<IndexView>& views,
               Pace* pace);

  TermStats Stats() const;
  SelectionTotals Rank(const TermStats& stats);
  // After Rank: gives the best in their order, until `take` returns false. Of a KNN query all are
  // given, whatever the limit.
  void Load(const std::function<bool(RankedHit)>& take);

 private:
  struct Shard {
    Shard(IndexView* view_in, const SelectionRun& run);
    IndexView* view;
    const ShardIndex* index;
    Matcher matcher;
  };
  struct Candidate {
    std::string_view key() const { return document->key; }
    double distance() const { return nearness; }
    const Shard* shard = nullptr;
    const Document* document = nullptr;
    DocumentId id = 0;
    double score = 0;
    double nearness = 0;
    SortKey order{};
  };
  // What a name of Selection::loads stands for.
  struct Column {
    const VectorQuery* distance = nullptr;
    std::optional<FieldIndex> field{};
    ValueSource source;
  };

  Column ColumnOf(std::string_view name) const;
  std::optional<double> DistanceOf(const Candidate& candidate, const VectorQuery& vector) const;
  std::optional<std::string> TextOf(const Candidate& candidate, const Column& column,
                                    const Entry& entry, ValueSource::Matches matches) const;
  // Null if the pace is stopped.
  const Entry* EntryOf(const Candidate& candidate) const;
  // Fetches the keys of the first of those kept into the cache together. Returns of how many.
  size_t PrefetchKept() const;
  SortKey OrderOf(const Candidate& candidate) const;
  void ForEachMatch(const Shard& shard, const std::function<void(DocumentId)>& visit) const;
  std::vector<VectorIndex::Neighbour> NearestOf(const Shard& shard) const;
  void Keep(Candidate candidate);

  const IndexSpec* spec_;
  const Selection* selection_;
  Pace* pace_;
  std::deque<Shard> shards_;
  std::optional<Column> sort_column_;
  std::deque<Candidate> kept_;  // with a limit and without KNN, a heap with the worst on top
};

}  // namespace torc

#pragma once
// KeySurvey: what a keyspace holds, by prefix and by size. It looks at the same share of each table, from
// the lowest hash on, so a small keyspace is counted exactly. Nothing happens until somebody asks.

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "store/keyspace.h"
#include "store/workload/key_sample.h"
#include "store/workload/prefix_tree.h"

namespace torc {

struct SurveyedKeys {
  // Keys by the bit width of their length: a string's bytes, or a collection's elements.
  using Lengths = std::array<double, 65>;

  void Add(const SurveyedKeys& other);

  std::vector<PrefixRow> rows;
  std::map<std::pair<DbIndex, ValueType>, Lengths> lengths;
};

// Looks at tables, one after the other.
class TableSurvey {
 public:
  // `share`: of each table's keys. `sample`: null, or that of the tables' keyspace.
  TableSurvey(double share, const KeySample* sample) : share_(share), sample_(sample) {}

  // Looks at a segment or so, and returns how many keys that were. 0: the table is done.
  size_t Step(const Keyspace& keyspace, DbIndex db, PartitionId partition);
  SurveyedKeys Finish();

 private:
  struct Place {
    uint64_t hash = 0;
    size_t keys_left = 0;
    double weight = 1;
  };
  void Count(const Keyspace& keyspace, DbIndex db, const Entry& entry, bool may_be_followed);

  double share_;
  const KeySample* sample_;
  std::optional<Place> place_;  // in the table
  PrefixTree tree_;
  SurveyedKeys found_;
};

class KeySurvey {
 public:
  // Both must outlive it.
  KeySurvey(Keyspace* keyspace, const KeySample* sample) : keyspace_(keyspace), sample_(sample) {}

  // Surveys about `keys_max` keys at once, unless the last survey still holds.
  const SurveyedKeys& Ask(size_t keys_max);
  // Does a slice of that. True once Ask has little left to do.
  bool Prepare(size_t keys_max, size_t slice_keys);
  // For a while after Ask it keeps the survey fresh, in slices, so that one who asks again and again holds
  // up nobody. True if there is more to do at once.
  bool Work(size_t keys_max);

 private:
  static constexpr size_t kFewKeysMax = 1024;

  // The keyspace at some moment.
  struct Mark {
    UnixMs at{};
    uint64_t events = 0;
    size_t key_count = 0;
    size_t bytes = 0;
  };
  struct Lap {
    Mark mark;
    TableSurvey survey;
    size_t table = 0;  // database × partition
  };

  Mark MarkNow() const;
  static bool IsNear(const Mark& then, const Mark& now);
  int64_t LastsMs(const Mark& now) const;
  bool Holds() const;
  void Begin();
  // False once the lap has ended.
  bool Continue(size_t keys_max);

  Keyspace* keyspace_;
  const KeySample* sample_;
  size_t keys_max_ = 0;
  UnixMs asked_at_{};
  bool is_renewed_ = false;  // last_ is of Work
  std::optional<Lap> lap_;
  Mark began_;                // at the start of last_
  std::optional<Mark> mark_;  // at its end
  SurveyedKeys last_;
};

}  // namespace torc

#include "types/search/aggregate/reducer.h"

#include <absl/container/btree_set.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "base/rng.h"
#include "types/search/aggregate/row_sorter.h"
#include "types/search/query_options.h"
#include "types/search/quoted.h"
#include "types/search/text_less.h"

namespace torc {
namespace reductions {
namespace {

class Count final : public Reduction {
 public:
  void Add(const PipelineRow&, PipelineLedger&) override { ++count_; }
  RowValue Result(Pace&) override { return RowValue::Number(count_); }

 private:
  double count_ = 0;
};

// Sees the values of one column, and of a list each item. Nulls are skipped.
class OfValues : public Reduction {
 public:
  explicit OfValues(size_t column) : column_(column) {}
  void Add(const PipelineRow& row, PipelineLedger& ledger) final {
    for (const RowValue& value : row.cell(column_).Flattened()) {
      if (!value.is_nothing()) AddValue(value, ledger);
    }
  }

 private:
  virtual void AddValue(const RowValue& value, PipelineLedger& ledger) = 0;
  size_t column_;
};

enum class Moment : uint8_t { kSum, kMean, kDeviation };

// The deviation is the sample's, by Welford's method.
class Moments final : public OfValues {
 public:
  Moments(size_t column, Moment wanted) : OfValues(column), wanted_(wanted) {}
  RowValue Result(Pace&) override {
    if (wanted_ == Moment::kSum) return RowValue::Number(sum_);
    if (wanted_ == Moment::kMean) return RowValue::Number(count_ == 0 ? 0 : sum_ / count_);
    return RowValue::Number(count_ < 2 ? 0 : std::sqrt(squares_ / (count_ - 1)));
  }

 private:
  void AddValue(const RowValue& value, PipelineLedger&) override {
    const std::optional<double> number = value.ToNumber();
    if (!number) return;
    sum_ += *number;
    const double before = *number - mean_;
    mean_ += before / ++count_;
    squares_ += before * (*number - mean_);
  }

  Moment wanted_;
  double count_ = 0;
  double sum_ = 0;
  double mean_ = 0;
  double squares_ = 0;
};

void Replace(RowValue* kept, const RowValue& value, PipelineLedger& ledger) {
  ledger.Keep(value.bytes());
  ledger.Release(kept->bytes());
  *kept = value;
}

// Strings count only in a group without numbers.
class Extreme final : public OfValues {
 public:
  Extreme(size_t column, bool greatest) : OfValues(column), greatest_(greatest) {}
  RowValue Result(Pace&) override { return best_; }

 private:
  void AddValue(const RowValue& given, PipelineLedger& ledger) override {
    const std::optional<double> number = given.ToNumber();
    if (number && std::isnan(*number)) return;
    const RowValue value = number ? RowValue::Number(*number) : given;
    const bool is_better = value.kind() != best_.kind()
                               ? value.kind() < best_.kind()
                               : CompareForSorting(value, best_, greatest_) < 0;
    if (is_better) Replace(&best_, value, ledger);
  }

  bool greatest_;
  RowValue best_ = RowValue::Null();
};

// Exact, by the nearest rank.
class Quantile final : public OfValues {
 public:
  Quantile(size_t column, double share) : OfValues(column), share_(share) {}
  RowValue Result(Pace& pace) override {
    if (numbers_.empty()) return RowValue::Number(std::numeric_limits<double>::quiet_NaN());
    const double rank = std::max(std::ceil(share_ * static_cast<double>(numbers_.size())), 1.0);
    const auto wanted = numbers_.begin() + static_cast<ptrdiff_t>(rank) - 1;
    std::nth_element(numbers_.begin(), wanted, numbers_.end(), [&](double a, double b) {
      pace.Step(1);
      return a < b;
    });
    return RowValue::Number(*wanted);
  }

 private:
  void AddValue(const RowValue& value, PipelineLedger& ledger) override {
    const std::optional<double> number = value.ToNumber();
    if (number && !std::isnan(*number) && ledger.Keep(2 * sizeof(double)))
      numbers_.push_back(*number);
  }

  double share_;
  std::vector<double> numbers_;
};

// COUNT_DISTINCT and TOLIST.
class Distinct final : public OfValues {
 public:
  Distinct(size_t column, bool lists) : OfValues(column), lists_(lists) {}
  RowValue Result(Pace& pace) override {
    const auto count = static_cast<double>(seen_.size());
    for (; !seen_.empty(); pace.Step(10)) seen_.erase(seen_.begin());
    return lists_ ? RowValue::List(std::move(values_)) : RowValue::Number(count);
  }

 private:
  void AddValue(const RowValue& value, PipelineLedger& ledger) override {
    std::string identity;
    value.AppendIdentity(&identity);
    const size_t bytes = 64 + identity.size() + (lists_ ? value.bytes() : 0);
    if (!seen_.insert(std::move(identity)).second) return;
    if (ledger.Keep(bytes) && lists_) values_.push_back(value);
  }

  bool lists_;
  absl::btree_set<std::string, TextLess> seen_;
  std::vector<RowValue> values_;
};

// Keeps the 1024 least hashes (Bar-Yossef et al., 2002, "k minimum values"): exact below that many
// values, with a standard error of 3 % above.
class RoughlyDistinct final : public OfValues {
 public:
  using OfValues::OfValues;
  RowValue Result(Pace&) override {
    if (least_.size() < kKept) return RowValue::Number(static_cast<double>(least_.size()));
    return RowValue::Number(std::round((kKept - 1) * 0x1p64 / static_cast<double>(least_.back())));
  }

 private:
  static constexpr size_t kKept = 1024;

  void AddValue(const RowValue& value, PipelineLedger& ledger) override {
    std::string identity;
    value.AppendIdentity(&identity);
    const uint64_t hash = HashBytes(identity, 0);
    if (least_.size() == kKept && hash >= least_.back()) return;
    if (std::ranges::binary_search(least_, hash)) return;
    least_.size() == kKept ? least_.pop_back() : static_cast<void>(ledger.Keep(2 * sizeof(hash)));
    least_.insert(std::ranges::lower_bound(least_, hash), hash);
  }

  std::vector<uint64_t> least_;  // ascending
};

// Without BY the first row to arrive wins; with it, among equals, the one whose key comes first.
class FirstValue final : public Reduction {
 public:
  FirstValue(size_t column, std::optional<RowSortKey> by) : column_(column), by_(by) {}
  void Add(const PipelineRow& row, PipelineLedger& ledger) override {
    if (!value_.is_absent()) {
      if (!by_) return;
      const int order = CompareForSorting(row.cell(by_->column), rank_, by_->descending);
      if (order > 0 || (order == 0 && !KeyComesFirst(row.key, key_.text()))) return;
    }
    const RowValue& value = row.cell(column_);
    Replace(&value_, value.is_absent() ? RowValue::Null() : value, ledger);
    if (!by_) return;
    Replace(&rank_, row.cell(by_->column), ledger);
    Replace(&key_, RowValue::String(row.key), ledger);
  }
  RowValue Result(Pace&) override { return value_; }

 private:
  size_t column_;
  std::optional<RowSortKey> by_;
  RowValue value_;
  RowValue rank_;
  RowValue key_;
};

// Reservoir sampling.
class Sample final : public OfValues {
 public:
  Sample(size_t column, size_t size, uint64_t seed) : OfValues(column), size_(size), rng_(seed) {}
  RowValue Result(Pace&) override { return RowValue::List(std::move(values_)); }

 private:
  void AddValue(const RowValue& value, PipelineLedger& ledger) override {
    ++seen_;
    if (values_.size() < size_) {
      if (ledger.Keep(value.bytes())) values_.push_back(value);
    } else if (const uint64_t place = rng_.Below(seen_); place < size_) {
      Replace(&values_[place], value, ledger);
    }
  }

  size_t size_;
  Rng rng_;
  uint64_t seen_ = 0;
  std::vector<RowValue> values_;
};

using Start = decltype(Reducer::start);

template <class State, class... Arguments>
Start StartOf(Arguments... arguments) {
  return [=] { return std::unique_ptr<Reduction>(new State(arguments...)); };
}

Start ParseFirstValue(size_t column, ArgCursor& words, PipelineColumns& columns) {
  std::optional<RowSortKey> by;
  if (words.Take("BY")) {
    by = RowSortKey{.column = columns.Read(PropertyName(words.Next()), words)};
    by->descending = words.Take("DESC");
    if (!by->descending) words.Take("ASC");
  }
  return StartOf<FirstValue>(column, by);
}

Start ParseQuantile(size_t column, ArgCursor& words) {
  constexpr std::string_view kError = "Percentage must be between 0.0 and 1.0";
  const double share = words.Double(kError);
  if (share < 0 || share > 1) words.Fail(kError);
  // A resolution asks for a precision that the exact result has anyway.
  if (!words.AtEnd()) words.IntegerIn(1, INT64_MAX, "Invalid resolution");
  return StartOf<Quantile>(column, share);
}

Start ParseSample(size_t column, ArgCursor& words) {
  const auto size = static_cast<size_t>(
      words.IntegerIn(0, Reducer::kSampleSizeMax,
                      Format("The sample size is from 0 to %zu", Reducer::kSampleSizeMax)));
  return [=, seed = uint64_t{0}]() mutable {
    return std::unique_ptr<Reduction>(new Sample(column, size, ++seed));
  };
}

// Empty if there is no such reducer.
Start Parse(std::string_view name, ArgCursor& words, PipelineColumns& columns) {
  const auto column = [&] { return columns.Read(PropertyName(words.Next()), words); };
  if (name == "count") return StartOf<Count>();
  if (name == "sum") return StartOf<Moments>(column(), Moment::kSum);
  if (name == "avg") return StartOf<Moments>(column(), Moment::kMean);
  if (name == "stddev") return StartOf<Moments>(column(), Moment::kDeviation);
  if (name == "min" || name == "max") return StartOf<Extreme>(column(), name == "max");
  if (name == "count_distinct" || name == "tolist")
    return StartOf<Distinct>(column(), name == "tolist");
  if (name == "count_distinctish") return StartOf<RoughlyDistinct>(column());
  if (name == "quantile") return ParseQuantile(column(), words);
  if (name == "first_value") return ParseFirstValue(column(), words, columns);
  if (name == "random_sample") return ParseSample(column(), words);
  return name == "collect" ? ParseCollect(words, columns) : Start();
}

std::string GeneratedName(const std::string& function, Argv arguments) {
  std::string name = "__generated_alias" + function;
  for (const std::string_view& argument : arguments) {
    if (&argument != arguments.data()) name += ',';
    name += Lowercase(PropertyName(argument));
  }
  return name;
}

}  // namespace
}  // namespace reductions

Reducer TakeReducer(ArgCursor& args, PipelineColumns& columns) {
  const std::string function = Lowercase(args.Next());
  const Argv arguments = TakeCountedWords(args, "REDUCE", 2 * PipelineColumns::kColumnsMax);
  ArgCursor words(arguments, 0);
  Reducer reducer{.start = reductions::Parse(function, words, columns)};
  if (!reducer.start) args.Fail("No such reducer " + QuotedWord(function));
  if (words.error() == errors::kSyntax || (words.ok() && !words.AtEnd())) {
    args.Fail("Bad arguments for " + Uppercase(function));
  }
  if (!words.ok()) args.Fail(words.error());
  reducer.name =
      args.Take("AS") ? std::string(args.Next()) : reductions::GeneratedName(function, arguments);
  return reducer;
}

}  // namespace torc

#pragma once

// Samples collected into Prometheus's text format, where all samples of a metric stand together.

#include <map>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

namespace torc {

enum class MetricKind : uint8_t { kGauge, kCounter, kSummary, kHistogram };

class MetricFamilies {
 public:
  // The help text of the metrics that come from now on.
  void Describe(std::string help) { help_ = std::move(help); }
  // A sample without a value is left out, and so is a second one of a series, which the format forbids.
  // `value` is a number as text; `labels` is empty or made by Label, joined with ','. `suffix` is for
  // the parts of summaries and histograms: "_sum".
  void Add(std::string_view name, MetricKind kind, std::string_view labels, std::string_view value,
           std::string_view suffix = {});
  // In the order in which the metrics came.
  std::string Text() const;

 private:
  struct Family {
    std::string name;
    MetricKind kind;
    std::string help;
    std::string samples;
  };
  std::vector<Family> families_;
  std::map<std::string, size_t, std::less<>> index_;
  std::unordered_set<std::string> series_;
  std::string help_;
};

// name="value", with the value as by Utf8Line.
std::string Label(std::string_view name, std::string_view value);

}  // namespace torc

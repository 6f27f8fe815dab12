#include "http/metric_families.h"

#include "resp/utf8.h"

namespace torc {
namespace {

std::string_view KindName(MetricKind kind) {
  static constexpr std::string_view kNames[] = {"gauge", "counter", "summary", "histogram"};
  return kNames[static_cast<size_t>(kind)];
}

}  // namespace

void MetricFamilies::Add(std::string_view name, MetricKind kind, std::string_view labels,
                         std::string_view value, std::string_view suffix) {
  std::string series = std::string(name).append(suffix);
  if (!labels.empty()) series.append("{").append(labels).append("}");
  if (value.empty() || !series_.insert(series).second) return;
  const auto [at, is_new] = index_.try_emplace(std::string(name), families_.size());
  if (is_new)
    families_.push_back({.name = std::string(name), .kind = kind, .help = help_, .samples = {}});
  families_[at->second].samples.append(series).append(" ").append(value).append("\n");
}

std::string MetricFamilies::Text() const {
  std::string out;
  for (const Family& family : families_) {
    if (!family.help.empty())
      out.append("# HELP ").append(family.name).append(" ").append(family.help).append("\n");
    out.append("# TYPE ").append(family.name).append(" ").append(KindName(family.kind));
    out.append("\n").append(family.samples);
  }
  return out;
}

std::string Label(std::string_view name, std::string_view value) {
  std::string out(name);
  out += "=\"";
  for (const char c : Utf8Line(value)) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + "\"";
}

}  // namespace torc

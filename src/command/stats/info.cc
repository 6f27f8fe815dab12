#include "command/stats/info.h"

namespace torc {
namespace {
constexpr size_t kUsualBytes = 8192;
}  // namespace

std::string InfoSections::Text(const std::vector<std::string_view>& names,
                               const Session* client) const {
  bool all = false;
  bool by_default = names.empty();
  for (const std::string_view name : names) {
    all |= EqualsIgnoreCase(name, "all") || EqualsIgnoreCase(name, "everything");
    by_default |= EqualsIgnoreCase(name, "default");
  }
  std::string out;
  out.reserve(kUsualBytes);
  for (const Section& section : sections_) {
    bool wanted = (all && section.shown != Shown::kOnlyByName) ||
                  (by_default && section.shown <= Shown::kByDefaultWhenFilled);
    for (const std::string_view name : names) wanted |= EqualsIgnoreCase(name, section.name);
    if (!wanted) continue;
    const size_t section_start = out.size();
    if (!out.empty()) out += "\r\n";
    std::string title = section.name;
    title[0] = ToUpper(title[0]);
    if (title == "Cpu") title = "CPU";
    out.append("# ").append(title).append("\r\n");
    const size_t fields_start = out.size();
    InfoWriter writer(&out, client);
    for (const Write& write : section.writes) write(writer);
    const bool needs_fields =
        section.shown == Shown::kWhenFilled || section.shown == Shown::kByDefaultWhenFilled;
    if (out.size() == fields_start && needs_fields) out.resize(section_start);
  }
  return out;
}

}  // namespace torc

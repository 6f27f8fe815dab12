#include "command/stats/info.h"

#include <algorithm>

#include "resp/utf8.h"

namespace torc {
namespace {
constexpr size_t kUsualBytes = 8192;
}  // namespace

std::string InfoName(std::string_view text) {
  std::string name = Utf8Line(text);
  std::ranges::replace_if(
      name, [](char c) { return std::string_view("#:,=").contains(c); }, '_');
  return name;
}

std::string InfoText(std::string_view text) {
  return Utf8Line(text, ",=#");
}

void InfoWriter::Field(std::string_view name, std::string_view value) {
  const size_t begin = out_->size();
  out_->append(name).append(":").append(value);
  const std::span<char> line = std::span(*out_).subspan(begin);
  uint8_t highest = 0;
  for (const char c : line) highest = std::max(highest, static_cast<uint8_t>(c - ' '));
  if (highest > '~' - ' ') {
    BlankControls(line);
    out_->replace(begin, line.size(), Utf8Line(std::string_view(line)));
  }
  out_->append("\r\n");
}

bool InfoSections::AsksFor(std::span<const std::string_view> names, std::string_view section,
                           Shown shown) {
  const bool is_by_default = shown <= Shown::kByDefaultWhenFilled;
  const auto covers = [&](std::string_view name) {
    if (EqualsIgnoreCase(name, "all") || EqualsIgnoreCase(name, "everything"))
      return shown != Shown::kOnlyByName;
    return EqualsIgnoreCase(name, "default") ? is_by_default : EqualsIgnoreCase(name, section);
  };
  return names.empty() ? is_by_default : std::ranges::any_of(names, covers);
}

std::string InfoSections::Text(const std::vector<std::string_view>& names,
                               const Session* client) const {
  std::string out;
  out.reserve(kUsualBytes);
  for (const Section& section : sections_) {
    if (!AsksFor(names, section.name, section.shown)) continue;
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

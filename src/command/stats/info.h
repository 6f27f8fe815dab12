#pragma once

// INFO's sections: each room registers what it can tell. A section's writer adds "name:value"
// lines.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text.h"

namespace torc {

struct Session;

// A part of nothing is 0.
inline double Ratio(size_t part, size_t whole) {
  return whole == 0 ? 0 : static_cast<double>(part) / static_cast<double>(whole);
}

// A user's text as part of a field's name: '#' and ':' become '_', as in Redis, and so do ',' and '='.
std::string InfoName(std::string_view text);
// A user's text as a value or a part of one: ',', '=' and '#', at which parsers split, become \xNN.
std::string InfoText(std::string_view text);

class InfoWriter {
 public:
  explicit InfoWriter(std::string* out, const Session* client = nullptr)
      : out_(out), client_(client) {}
  // Who has asked; null if it is the server itself.
  const Session* client() const { return client_; }
  // Writes one line of UTF-8, whatever the bytes. See InfoName and InfoText for what users have named.
  void Field(std::string_view name, std::string_view value);
  void Field(std::string_view name, int64_t value) { Field(name, DecimalText(value).view()); }
  void Field(std::string_view name, uint64_t value) {
    Field(name, DecimalText::Unsigned(value).view());
  }
  void Field(std::string_view name, int value) { Field(name, int64_t{value}); }
  void Decimal(std::string_view name, double value, int digits = 2) {
    Field(name, FormatFixed(value, digits));
  }

 private:
  std::string* out_;
  const Session* client_;
};

class InfoSections {
 public:
  using Write = std::function<void(InfoWriter&)>;
  enum class Shown {
    kByDefault,
    kByDefaultWhenFilled,
    kOnlyInAll,
    kWhenFilled,  // as kOnlyInAll, but only if there is anything to tell
    kOnlyByName,  // not even in "all"
  };

  // Sections appear in the order they are first added; several rooms may add to one section.
  void Add(std::string_view section, Shown shown, Write write) {
    for (Section& existing : sections_) {
      if (existing.name != section) continue;
      existing.writes.push_back(std::move(write));
      return;
    }
    sections_.push_back({std::string(section), shown, {}});
    sections_.back().writes.push_back(std::move(write));
  }
  // Whether INFO's arguments name the section, also by "default", "all" or "everything", or by none.
  static bool AsksFor(std::span<const std::string_view> names, std::string_view section,
                      Shown shown = Shown::kByDefault);
  // Text of the sections that the names ask for.
  std::string Text(const std::vector<std::string_view>& names,
                   const Session* client = nullptr) const;

 private:
  struct Section {
    std::string name;
    Shown shown;
    std::vector<Write> writes;
  };
  std::vector<Section> sections_;
};

}  // namespace torc

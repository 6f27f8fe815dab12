#include "config/config_rewrite.h"

#include <cstddef>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/config_words.h"
#include "base/text.h"

namespace torc {
namespace {

class Rewriter {
 public:
  Rewriter(const ConfigRegistry& registry, IncludedValues* included) : entries_(registry.Lines()) {
    goes_last_.resize(entries_.size());
    used_.resize(entries_.size());
    mentioned_.resize(entries_.size());
    for (size_t i = 0; i < entries_.size(); ++i) {
      if (included != nullptr) NoteIncluded(i, included);
      by_name_.emplace(Lowercase(entries_[i].name), i);
      for (const std::string_view alias : {entries_[i].alias, entries_[i].later_name}) {
        if (!alias.empty()) by_name_.emplace(Lowercase(alias), i);
      }
    }
  }

  void OldLine(std::string_view raw) {
    const std::string_view line = TrimBlanks(raw);
    if (line == kRewriteSignature) has_signature_ = true;
    if (line.empty() || line.front() == '#') return Keep(raw);
    const auto words = SplitConfigLine(line);
    if (words && EqualsIgnoreCase((*words)[0], "include")) return Keep(raw);
    const auto entry = words ? by_name_.find(Lowercase((*words)[0])) : by_name_.end();
    if (entry == by_name_.end()) return Keep("# not understood: " + std::string(line));
    if (entries_[entry->second].is_kept_as_is) return Keep(raw);
    ReplaceOldLine(entry->second);
  }

  std::string Finish() {
    for (size_t i = 0; i < entries_.size(); ++i) {
      const ConfigLines& entry = entries_[i];
      if (entry.is_kept_as_is || (entry.is_default && !mentioned_[i])) continue;
      while (used_[i] < entry.lines.size()) AppendNew(entry.lines[used_[i]++]);
    }
    return std::move(text_);
  }

 private:
  void NoteIncluded(size_t index, IncludedValues* included) {
    ConfigLines& entry = entries_[index];
    const auto found = included->find(entry.name);
    if (found == included->end()) return;
    if (found->second == entry.lines) {
      entry.is_kept_as_is = true;
      return;
    }
    found->second.reset();
    goes_last_[index] = mentioned_[index] = true;
  }

  void Keep(std::string_view line) {
    text_ += line;
    text_ += '\n';
  }

  void ReplaceOldLine(size_t index) {
    mentioned_[index] = true;
    const std::vector<std::string>& lines = entries_[index].lines;
    if (!goes_last_[index] && used_[index] < lines.size()) Keep(lines[used_[index]++]);
  }

  void AppendNew(std::string_view line) {
    if (!has_signature_) Keep(kRewriteSignature);
    has_signature_ = true;
    Keep(line);
  }

  std::vector<ConfigLines> entries_;
  std::map<std::string, size_t, std::less<>> by_name_;
  std::vector<size_t> used_;     // how many of an entry's lines are in the text
  std::vector<bool> mentioned_;  // by the old text
  std::vector<bool> goes_last_;  // overrides an included file
  bool has_signature_ = false;
  std::string text_;
};

}  // namespace

IncludedValues ValuesOfIncluded(const IncludedLines& included, const ConfigRegistry& registry) {
  IncludedValues values;
  if (included.directives.empty()) return values;
  for (ConfigLines& entry : registry.Lines()) {
    const auto is_in = [&entry](const std::set<std::string>& names) {
      return names.contains(Lowercase(entry.name)) || names.contains(Lowercase(entry.alias)) ||
             names.contains(Lowercase(entry.later_name));
    };
    if (!is_in(included.directives)) continue;
    auto& value = values[entry.name];
    if (!is_in(included.overridden)) value = std::move(entry.lines);
  }
  return values;
}

std::string RewriteConfig(std::string_view old_text, const ConfigRegistry& registry,
                          IncludedValues* included) {
  Rewriter rewriter(registry, included);
  for (const std::string_view line : SplitConfigLines(WithoutUtf8Mark(old_text))) {
    rewriter.OldLine(line);
  }
  return rewriter.Finish();
}

}  // namespace torc

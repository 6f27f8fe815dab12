// What the rest of the system knows of suggestions, and their form in snapshots and payloads
// (persist/RDB_FORMAT.md).

#include "types/suggestions/suggestions_type.h"

#include <bit>
#include <memory>
#include <string>
#include <utility>

#include "base/hash.h"
#include "persist/rdb_format.h"
#include "persist/rdb_modules.h"

namespace torc {
namespace {

uint64_t SuggestionsModuleId() {
  return ModuleTypeId("Torc-sugg", 1);
}

uint64_t DigestSuggestions(const Entry& entry, uint64_t seed) {
  uint64_t sum = seed;
  SuggestionsOf(entry).ForEach([&](const Suggestion* one) {
    const uint64_t scored = seed ^ std::bit_cast<uint64_t>(one->score());
    sum += HashBytes(one->payload(), HashBytes(one->text(), scored));
  });
  return sum;
}

void SaveSuggestionsHead(const Suggestions& suggestions, RdbWriter& writer) {
  writer.Length(SuggestionsModuleId());
  WriteModuleUnsigned(writer, suggestions.count());
}

void SaveSuggestion(const Suggestion& suggestion, RdbWriter& writer) {
  WriteModuleOpcode(writer, ModuleOpcode::kString);
  writer.String(suggestion.text());
  WriteModuleDouble(writer, suggestion.score());
  WriteModuleOpcode(writer, ModuleOpcode::kString);
  writer.String(suggestion.payload());
}

class ClonedSuggestions final : public ClonedValue {
 public:
  explicit ClonedSuggestions(const Entry& entry) : suggestions_(SuggestionsOf(entry).Clone()) {}

  bool SaveSome(RdbWriter& writer, size_t bytes_max) override {
    if (!std::exchange(begun_, true)) SaveSuggestionsHead(suggestions_, writer);
    size_t bytes = 0;
    const auto save = [&](const Suggestion* one) {
      SaveSuggestion(*one, writer);
      bytes += sizeof(*one) + one->text().size() + one->payload().size();
    };
    while (suggestions_.DrainSome(1, save)) {
      if (bytes >= bytes_max) return true;
    }
    WriteModuleOpcode(writer, ModuleOpcode::kEnd);
    return false;
  }
  bool FreeSome(size_t items_max) override { return suggestions_.FreeSome(items_max); }

 private:
  Suggestions suggestions_;
  bool begun_ = false;
};

void SaveSuggestions(const Entry& entry, RdbWriter& writer) {
  SaveSuggestionsHead(SuggestionsOf(entry), writer);
  SuggestionsOf(entry).ForEach([&](const Suggestion* one) { SaveSuggestion(*one, writer); });
  WriteModuleOpcode(writer, ModuleOpcode::kEnd);
}

std::unique_ptr<ClonedValue> CloneSuggestions(const Entry& entry) {
  constexpr size_t kSmallBytesMax = 64 << 10;
  if (SuggestionsOf(entry).size_bytes() <= kSmallBytesMax) return nullptr;
  return std::make_unique<ClonedSuggestions>(entry);
}

LoadedValue LoadSuggestions(uint8_t /*rdb_type*/, RdbReader& reader,
                            const ValueLimits& /*limits*/) {
  if (reader.Length() != SuggestionsModuleId()) reader.Fail("a value is not one of suggestions");
  auto suggestions = std::make_unique<Suggestions>();
  const uint64_t count = ReadModuleUnsigned(reader);
  std::string text;
  for (uint64_t i = 0; i < count && reader.ok(); ++i) {
    text = ReadModuleString(reader);
    const double score = ReadModuleDouble(reader);
    const std::string_view payload = ReadModuleString(reader);
    if (text.empty() || text.size() > kSuggestionBytesMax || !IsSuggestionScore(score))
      reader.Fail("a suggestion is empty or too long, or its score is out of range");
    if (reader.ok() && !suggestions->Set(text, score, payload))
      reader.Fail("a suggestion comes twice");
  }
  ExpectModuleOpcode(reader, ModuleOpcode::kEnd);
  if (!reader.ok() || count == 0) return {.type = ValueType::kSuggestions, .empty = true};
  return {.type = ValueType::kSuggestions, .boxed = true, .box = suggestions.release()};
}

void CopySuggestions(const Entry& from, Entry* to) {
  to->set_value_box(new Suggestions(SuggestionsOf(from).Clone()));
}

bool RelocateSuggestions(Entry* entry, BlockMover& mover, uint64_t* place, size_t items_max) {
  return SuggestionsOf(*entry).Relocate(mover, place, items_max);
}

}  // namespace

const TypeOps kSuggestionsType = {
    .name = "suggestions",
    .kind_name = [](const Entry&) { return std::string_view("trietype0"); },
    .encoding = [](const Entry&) { return std::string_view("raw"); },
    .free_value = [](Entry* entry) { delete &SuggestionsOf(*entry); },
    .copy_value = CopySuggestions,
    .outside_bytes = [](const Entry& entry) { return SuggestionsOf(entry).size_bytes(); },
    .length = [](const Entry& entry) -> size_t { return SuggestionsOf(entry).count(); },
    .digest = DigestSuggestions,
    .relocate = RelocateSuggestions,
    .rdb_types = RdbTypes({RdbType::kModule}),
    .reads_module = [](uint64_t id) { return id == SuggestionsModuleId(); },
    .rdb_type = [](const Entry&) { return static_cast<uint8_t>(RdbType::kModule); },
    .save = SaveSuggestions,
    .load = LoadSuggestions,
    .clone = CloneSuggestions};

}  // namespace torc

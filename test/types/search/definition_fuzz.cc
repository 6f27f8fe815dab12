// FT.CREATE from hostile bytes, split at blanks. What parses then analyzes the input as text.

#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "base/text.h"
#include "types/search/definition.h"
#include "types/search/text/analyzer.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  using namespace torc;
  const std::string_view text(reinterpret_cast<const char*>(data), size_bytes);
  const StatusOr<IndexDefinition> definition = ParseDefinition(Split(text, ' '));
  if (!definition.ok()) return 0;
  for (const IndexField& field : definition->fields) {
    TORC_CHECK(&definition->fields[*definition->Find(field.name)] == &field, "names are unique");
    TORC_CHECK((field.kind == IndexField::Kind::kVector) == (field.vector.dimensions > 0),
               "only vectors have dimensions");
    for (const std::string& tag : SplitTags(text, field)) {
      TORC_CHECK(!tag.empty() || field.index_empty, "an empty tag needs INDEXEMPTY");
    }
  }
  Analyzer analyzer(*definition);
  analyzer.ForEachWord(
      text, text.size() % 2 == 0 ? "english" : "chinese", [&](const TextToken& token) {
        TORC_CHECK(token.begin < token.end && token.end <= text.size(), "a word lies in the text");
        analyzer.Stem(token.word, definition->language);
      });
  return 0;
}

// FT.SEARCH from hostile bytes: each line is an argument, and the first is the query. What parses
// is explained, and replies with the input as a document's text.

#include <cstdint>
#include <string>
#include <vector>

#include "types/search/schema_for_tests.h"
#include "types/search/search_call.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  using namespace torc;
  static const IndexDefinition definition = DefinitionOfAllKinds();
  const std::string text(reinterpret_cast<const char*>(data), size_bytes);
  std::vector<std::string_view> argv = Split(text, '\n');
  argv.insert(argv.begin(), {"FT.SEARCH", "index"});
  for (const int dialect : {1, 2}) {
    ParsedCall call = ParseSearchCall(argv, definition, dialect);
    TORC_CHECK(call.ok() == call.status().message().empty(), "an error has a message");
    if (!call.ok()) continue;
    const Selection& selection = (*call)->selections()[0];
    TORC_CHECK(ExplainQuery(selection.query, definition).ends_with('\n'),
               "an explanation is whole lines");
    Hit hit{.key = "key", .all = {"a", text}};
    hit.values.assign(selection.loads.size(), text);
    TORC_CHECK((*call)->Take(0, std::move(hit)).ok(), "a hit is taken");
    Buffer out;
    ReplyWriter reply(&out, dialect + 1);
    SteadyPace pace;
    (*call)->Reply({.reply = &reply, .pace = &pace, .total = 1});
  }
  return 0;
}

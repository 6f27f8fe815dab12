// Expressions, FT.AGGREGATE and FT.HYBRID from hostile bytes. The input is tried as an expression,
// and with each line as an argument. What parses runs over documents whose values are those lines.

#include <cstdint>
#include <string>
#include <vector>

#include "types/search/aggregate/cursor_table.h"
#include "types/search/aggregate/document_filter.h"
#include "types/search/schema_for_tests.h"
#include "types/search/search_call.h"

namespace torc {
namespace {

std::vector<std::optional<std::string>> ValuesFrom(Argv lines, size_t first, size_t count) {
  std::vector<std::optional<std::string>> values(count);
  for (size_t i = 0; i < count; ++i) {
    if ((first + i) % 4 != 3) values[i] = lines[(first + i) % lines.size()];
  }
  return values;
}

void RunOverLines(SearchCall& call, Argv lines, int protocol) {
  for (size_t side = 0; side < call.selections().size(); ++side) {
    for (size_t i = 0; i < 5; ++i) {
      Hit hit{.key = std::to_string(i + side),
              .values = ValuesFrom(lines, i, call.selections()[side].loads.size())};
      if (!call.Take(side, std::move(hit)).ok()) return;
    }
  }
  Buffer out;
  ReplyWriter reply(&out, protocol);
  SteadyPace pace;
  CursorTable cursors(1);
  call.Reply({.reply = &reply, .pace = &pace, .cursors = &cursors});
  TORC_CHECK(out.view().ends_with("\r\n"), "a reply");
}

}  // namespace
}  // namespace torc

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  using namespace torc;
  static const IndexDefinition definitions[] = {
      DefinitionOfAllKinds(), DefinitionOf("ON JSON SCHEMA $.n AS n NUMERIC $.t AS t TAG")};
  const std::string text(reinterpret_cast<const char*>(data), size_bytes);
  std::vector<std::string_view> argv = Split(text, '\n');
  argv.insert(argv.begin(), {"[\"1\\u0001\"]", "2.5"});
  if (const auto filter = DocumentFilter::Parse(text); filter.ok()) {
    filter->Passes(ValuesFrom(argv, 0, filter->names().size()));
  }
  for (const IndexDefinition& definition : definitions) {
    const int dialect = definition.on_json ? 3 : 2;
    for (const auto parse : {ParseAggregateCall, ParseHybridCall}) {
      ParsedCall call = parse(argv, definition, dialect);
      TORC_CHECK(call.ok() == call.status().message().empty(), "an error has a message");
      if (call.ok()) RunOverLines(**call, argv, dialect);
    }
  }
  return 0;
}

#include "support/call_words.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/config_words.h"
#include "base/text.h"

namespace torc {
namespace {

struct SampleKey {
  Group group;
  std::string_view name;
  std::string_view commands;  // separated by ';'. The word KEY stands for the key
};

constexpr SampleKey kSampleKeys[] = {
    {Group::kString, "string", "SET KEY 1"},
    {Group::kBitmap, "bitmap", "SETBIT KEY 70 1"},
    {Group::kHyperLogLog, "hll", "PFADD KEY a b"},
    {Group::kList, "list", "RPUSH KEY a b 1"},
    {Group::kSet, "members", "SADD KEY 1 2 3"},
    {Group::kHash, "hash", "HSET KEY a 1 b x"},
    {Group::kSortedSet, "zset", "ZADD KEY 1 a 2 b"},
    {Group::kGeo, "geo", "GEOADD KEY 13 38 a 13.1 38.1 b"},
    {Group::kStream, "stream",
     "XADD KEY 1-1 a b;XADD KEY 2-0 a c;XGROUP CREATE KEY g 0;XREADGROUP GROUP g c STREAMS KEY >"},
    {Group::kArray, "array", "ARSET KEY 0 a b 1"},
    {Group::kBloom, "bloom", "BF.RESERVE KEY 0.01 4;BF.ADD KEY a"},
    {Group::kCuckoo, "cuckoo", "CF.RESERVE KEY 8;CF.ADD KEY a"},
    {Group::kCountMin, "cms", "CMS.INITBYDIM KEY 8 2;CMS.INCRBY KEY a 1"},
    {Group::kTopK, "topk", "TOPK.RESERVE KEY 2;TOPK.ADD KEY a"},
    {Group::kTDigest, "tdigest", "TDIGEST.CREATE KEY COMPRESSION 10;TDIGEST.ADD KEY 1 2"},
    {Group::kJson, "json", R"(JSON.SET KEY $ '{"a":1,"b":[1,2],"c":"x","d":true}')"},
    {Group::kVectorSet, "vectors", "VADD KEY VALUES 2 1 0 a;VADD KEY VALUES 2 1 2 b"},
    {Group::kSuggestion, "suggestions", "FT.SUGADD KEY ab 1"}};

struct ArgumentWords {
  std::optional<Group> group;  // none: all groups
  std::string_view arguments;
  std::string_view words;
};

constexpr std::string_view kStreamIds = "0|0-1|1-1|2-0|3|5-*|1700000000000-0|1700000000001|-|+|>|$";

// The first row that fits counts.
constexpr ArgumentWords kArgumentWords[] = {
    {Group::kBitmap, "encoding", "u1|u8|i5|i64|u63"},
    {Group::kBitmap, "offset", "0|1|7|70|1000|#2"},
    {Group::kBitmap, "value bit", "0|1"},
    {Group::kHyperLogLog, "subcommand", "GETREG|DECODE|ENCODING|TODENSE"},
    {Group::kSortedSet, "min max", "0|1|2|-1|(1|-inf|+inf|-|+|[a|(b"},
    {Group::kGeo, "longitude", "13|13.1|-179.9|180"},
    {Group::kGeo, "latitude", "38|38.1|-85|0"},
    {Group::kGeo, "radius width height", "0|1|100|20000"},
    {Group::kStream, "group", "g|g|g|h"},
    {Group::kStream, "consumer", "c|d"},
    {Group::kStream, "id start end last-id lastid max-deleted-id stream-id", kStreamIds},
    {Group::kArray, "index start end", "0|1|2|3|9|63|64|4095|4096|70000"},
    {Group::kTDigest, "value", "0|1|-2.5|7|1e9|0.001"},
    {Group::kTDigest, "rank", "0|1|2|100"},
    {Group::kTopK, "increment", "1|2|1000"},
    {Group::kJson, "path", "$|$|$.a|$.b|$.c|$.d|$.b[0]|$.b[-1]|$..a|$..*|$.*|$.b[?(@>1)]|.a|.b|."},
    {Group::kJson, "value",
     R"(1|2.5|-7|true|null|'"x"'|[]|{}|[1,2,[3]]|'{"a":null}'|'{"a":1,"b":[1,2],"c":"x","d":true}')"},
    {Group::kJson, "type", "FP16|BF16|FP32|FP64"},
    {Group::kVectorSet, "value", "0|1|-1|0.5|3"},
    {Group::kVectorSet, "vector", R"("\x00\x00\x80\x3f\x00\x00\x00\x40")"},
    {Group::kVectorSet, "attributes json", R"('{"n":1}'|'{"n":"x"}'|{}|"")"},
    {Group::kVectorSet, "expression", "'.n > 0'|'.n in [1,2]'|1"},
    {Group::kVectorSet, "start end", "-|+|[a|(b"},
    {Group::kVectorSet, "numlinks", "16|16|4"},
    {Group::kSearch, "index alias", "i|i|i|j"},
    {Group::kSearch, "field",
     "a NUMERIC SORTABLE|b TAG|x TEXT|$.a AS a NUMERIC|$.c AS b TAG|$..c AS x TEXT|b|b"},
    {Group::kSearch, "query", "*|*|x|x*|-x|@b:{x}|'@a:[0 2]'"},
    {Group::kSearch, "kind", "SEARCH|AGGREGATE"},
    {Group::kSearch, "option",
     "ON JSON|NOCONTENT|SORTBY a|LIMIT 0 2|LOAD *|WITHCURSOR COUNT 1|GROUPBY 1 @b REDUCE COUNT 0"},
    {Group::kGeneric, "type", "string|hash|stream"},
    {Group::kGeneric, "get-pattern", "#|*|*string|*hash->a"},
    {{}, "pattern re-pattern", "*|a*|?|[a-b]|*string"},
    {{}, "error error_rate probability decay", "0.01|0.1|0.5|0.9"},
    {{}, "quantile low_cut_quantile high_cut_quantile max-distance", "0|0.1|0.5|0.99|1"},
    {{}, "unix-time-seconds", "1|1700000001|1700000030|1800000000"},
    {{}, "unix-time-milliseconds", "1|1700000000500|1700000030000|1800000000000"},
    {{}, "milliseconds ms", "0|1|50|2000|100000"},
    {{}, "ifdeq-digest ifdne-digest", "0123456789abcdef"},
    {{},
     "capacity expansion bucketsize maxiterations width depth topk compression size len exactly "
     "max max_burst period quantity duration entries-added entries-read dim lowerbound upperbound "
     "build-exploration-factor search-exploration-factor max-filtering-effort weight",
     "1|2|3|10"},
    {{}, "cursor iterator ttl frequency", "0|0|1"},
    {{}, "start stop end index count rank increment", "0|1|1|2|3|10|-1|-2"}};

}  // namespace

std::string_view SampleKeyOf(Group group) {
  for (const SampleKey& sample : kSampleKeys) {
    if (sample.group == group) return sample.name;
  }
  return {};
}

std::vector<std::string> SampleKeys(std::string_view prefix) {
  std::vector<std::string> keys;
  for (const SampleKey& sample : kSampleKeys) keys.push_back(std::string(prefix) += sample.name);
  return keys;
}

std::vector<std::vector<std::string>> SampleCommands(std::string_view prefix,
                                                     std::string_view name) {
  std::vector<std::vector<std::string>> commands;
  for (const SampleKey& sample : kSampleKeys) {
    if (!name.empty() && name != sample.name) continue;
    const std::string key = std::string(prefix) += sample.name;
    for (const std::string_view line : Split(sample.commands, ';')) {
      std::vector<std::string> words = SplitConfigLine(line).value();
      std::ranges::replace(words, std::string("KEY"), key);
      commands.push_back(std::move(words));
    }
  }
  return commands;
}

std::string_view SampleWords(Group group, std::string_view argument) {
  for (const ArgumentWords& row : kArgumentWords) {
    if (row.group.value_or(group) != group) continue;
    if (row.arguments.find(argument) == std::string_view::npos) continue;
    if (std::ranges::count(Split(row.arguments, ' '), argument) > 0) return row.words;
  }
  return {};
}

}  // namespace torc

#include "node/search/search_answers.h"

#include <doctest/doctest.h>

#include <map>
#include <string>
#include <vector>

#include "support/indexed_shard.h"

namespace torc::cluster {
namespace {

struct SlicedQuery {
  CommandWords words{};
  IndexNeed kind = IndexNeed::kHits;
  std::string expected{};
};

// A slice of the answer for all partitions.
AnswerPiece SliceOfAnswer(IndexedShard& shard, const SlicedQuery& query, uint64_t random,
                          int64_t slice_us) {
  const std::vector<std::string_view> argv(query.words.begin(), query.words.end());
  shard.SetSlice(slice_us);
  const IndexSpec& spec = *Indexes::Of(shard.services()).Find(DbIndex(0), argv[1])->spec;
  return AnswerSearchRound(
      shard.services(), DbIndex(0), argv,
      EncodeRoundRequest({query.kind, Lowercase(argv[0]), spec.name, spec.fingerprint, random}),
      {{1, 1, 1}, PartitionSet::All(3)});
}

SlicedQuery RandomSlicedQuery(IndexedShard& shard, int turn) {
  const std::string index = shard.Pick({"hashes", "hashes", "json"});
  const std::string text = RandomQuery(shard, turn % 3).text;
  const std::string kind = shard.Pick({"tags", "stats", "sorted", "sorted", "keys"});
  if (kind == "tags") return {{"FT.TAGVALS", index, "g"}, IndexNeed::kTags};
  if (kind == "stats") return {{"FT.SEARCH", index, "red|blue"}, IndexNeed::kStats};
  if (kind == "keys") return {{"FT.SEARCH", index, "*", "INKEYS", "4", "d1", "d2", "d3", "d4"}};
  return {{"FT.SEARCH", index, text, "SORTBY", shard.Pick({"t", "n"}), "DIALECT", "2"}};
}

TEST_CASE("queries that pause return what they would have when they began") {
  size_t paused_count = 0;
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    IndexedShard shard(seed);
    shard.CreateIndexes();
    std::map<uint64_t, SlicedQuery> queries;
    for (int turn = 0; turn < 3000; ++turn) {
      const uint64_t id = 1 + static_cast<uint64_t>(turn % 3);
      shard.Change();
      if (turn % 40 == 0) shard.Disturb();
      SlicedQuery& query = queries[id];
      if (query.words.empty()) query = RandomSlicedQuery(shard, turn / 3);
      const QueryJobs& jobs = Indexes::Of(shard.services()).jobs(shard.services());
      const uint64_t begun_count = jobs.added_count();
      const AnswerPiece piece = SliceOfAnswer(shard, query, id, 6);
      const bool has_begun = jobs.added_count() != begun_count;
      if (has_begun) query.expected = SliceOfAnswer(shard, query, 0, 0).bytes;
      if (piece.kind == AnswerPiece::Kind::kBusy) continue;
      INFO("seed ", seed, ", turn ", turn, ": ", query.words[0], " ", query.words[2]);
      REQUIRE(piece.kind == AnswerPiece::Kind::kLast);
      REQUIRE((piece.bytes == query.expected));
      paused_count += has_begun ? 0 : 1;
      query = {};
    }
  }
  CHECK(paused_count > 300);
}

}  // namespace
}  // namespace torc::cluster

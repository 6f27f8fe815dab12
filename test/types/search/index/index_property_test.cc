// After any sequence of changes an index returns what a scan of the keys does.

#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/rng.h"
#include "base/text.h"
#include "engine/reply_tree.h"
#include "store/undo_log.h"
#include "support/fake_clock.h"
#include "support/test_shard.h"
#include "types/search/round_answers.h"
#include "types/search/search_rounds.h"

namespace torc {
namespace {

using ScannedFields = std::map<std::string, std::string>;
using CommandWords = std::vector<std::string>;

class IndexedShard {
 public:
  explicit IndexedShard(uint64_t seed)
      : rng_(seed), test_({.partition_count = 3, .hash_seed = seed}, &clock_) {
    test_.shard().Welcome(session_, ClientId(1));
  }
  ~IndexedShard() {
    EndUndo(false);
    test_.shard().Farewell(session_);
  }

  Reply Ask(const CommandWords& words) {
    const std::vector<std::string_view> argv(words.begin(), words.end());
    test_.shard().BeginTurn();
    test_.shard().Execute(session_, argv);
    Reply reply = ParseReply(session_.replies.bytes().view());
    session_.replies.bytes().Clear();
    return reply;
  }
  void CreateIndexes() {
    Ask({"FT.CREATE", "hashes", "PREFIX", "1", "d", "SCHEMA", "t", "TEXT", "g", "TAG",
         "INDEXMISSING", "n", "NUMERIC"});
    Ask({"FT.CREATE", "json", "ON",           "JSON", "PREFIX", "1",   "d",
         "SCHEMA",    "$.t",  "AS",           "t",    "TEXT",   "$.g", "AS",
         "g",         "TAG",  "INDEXMISSING", "$.n",  "AS",     "n",   "NUMERIC"});
  }
  std::string Pick(std::initializer_list<const char*> words) {
    return words.begin()[rng_.Below(words.size())];
  }
  std::string Word() { return Pick({"red", "reed", "blue", "green"}); }
  std::string Number() { return std::to_string(rng_.Below(10)); }
  const Services& services() { return test_.shard().services(); }
  // A slice of the answer for all partitions, as a node of a cluster gives it.
  AnswerPiece Answer(const CommandWords& words, RoundRequest::Kind kind, uint64_t random,
                     int64_t slice_us) {
    const std::vector<std::string_view> argv(words.begin(), words.end());
    test_.options().command.long_command_slice_us = slice_us;
    test_.shard().BeginTurn();
    const IndexSpec& spec = *Indexes::Of(services()).Find(DbIndex(0), argv[1])->spec;
    return AnswerSearchRound(
        services(), DbIndex(0), argv,
        EncodeRoundRequest({kind, Lowercase(argv[0]), spec.name, spec.fingerprint, random}),
        {{1, 1, 1}, PartitionSet::All(3)});
  }
  void Change();
  void Disturb();
  // The documents of an index, by reading every key.
  std::map<std::string, ScannedFields> Scan(bool of_json);

 private:
  std::string Key() { return Pick({"d", "d", "d", "x"}) + std::to_string(rng_.Below(25)); }
  void EndUndo(bool takes_back) {
    KeyspaceUndo& undo = test_.shard().keyspace().undo();
    if (undo.log() == nullptr) return;
    takes_back ? undo.Undo(undo_.TakeAll()) : undo.Forget(undo_.TakeAll());
    undo.SetUndo(nullptr);
  }

  Rng rng_;
  FakeClock clock_;
  TestShard test_;
  Session session_;
  UndoLog undo_;
};

void IndexedShard::Change() {
  const std::string text = Word() + " " + Word() + " " + Word();
  const std::string field = Pick({"t", "g", "n"});
  const std::vector<CommandWords> changes = {
      {"HSET", Key(), "t", text, "g", Word(), "n", Number()},
      {"HSET", Key(), "t", text, "n", Number()},
      {"HSET", Key(), "n", Pick({"3", "7", "none"})},
      {"HINCRBY", Key(), "n", "1"},
      {"HDEL", Key(), field},
      {"HPEXPIRE", Key(), "150", "FIELDS", "1", field},
      {"JSON.SET", Key(), "$",
       R"({"t":")" + text + R"(","g":")" + Word() + R"(","n":)" + Number() + "}"},
      {"JSON.SET", Key(), "$.g", '"' + Word() + '"'},
      {"JSON.NUMINCRBY", Key(), "$.n", "1"},
      {"JSON.DEL", Key(), "$." + field},
      {Pick({"DEL", "PERSIST"}), Key()},
      {"SET", Key(), "text"},
      {"PEXPIRE", Key(), "250"},
      {"RENAME", Key(), Key()},
      {"COPY", Key(), Key(), "REPLACE"},
      {"RESTORE", Key(), "0", Ask({"DUMP", Key()}).text, "REPLACE"}};
  Ask(changes[rng_.Below(changes.size())]);
}

void IndexedShard::Disturb() {
  Keyspace& keyspace = test_.shard().keyspace();
  const PartitionId partition(static_cast<uint16_t>(rng_.Below(3)));
  const bool has_undo = keyspace.undo().log() != nullptr;
  const uint64_t choice = rng_.Below(16);
  if (choice < 3) clock_.AdvanceMs(100);
  if (choice == 3 || choice == 4) test_.shard().Tick();
  if (choice == 5 || choice == 6) has_undo ? EndUndo(true) : keyspace.undo().SetUndo(&undo_);
  if (choice == 7 && has_undo) keyspace.partitions().Flush(DbIndex(0), partition);
  if (choice == 8) keyspace.partitions().Swap(DbIndex(0), DbIndex(1), partition);
  if (choice == 9 && !has_undo) Ask({"SWAPDB", "0", "1"});
  if (choice == 10 && !has_undo)
    keyspace.partitions().DropPartition(keyspace.partitions().TakePartition(partition));
  if (choice == 11) Ask({"FT.DROPINDEX", Pick({"hashes", "json"})});
  if (choice == 12 && rng_.Below(4) == 0) Ask({"FLUSHDB"});
  CreateIndexes();
}

std::map<std::string, ScannedFields> IndexedShard::Scan(bool of_json) {
  std::map<std::string, ScannedFields> documents;
  for (const Reply& key : Ask({"KEYS", "d*"}).elements) {
    if (Ask({"TYPE", key.text}).text != (of_json ? "ReJSON-RL" : "hash")) continue;
    ScannedFields fields;
    for (const std::string name : {"t", "g", "n"}) {
      Reply value = Ask({of_json ? "JSON.GET" : "HGET", key.text, name});
      if (value.kind != Reply::Kind::kBulk) continue;
      std::erase(value.text, '"');
      fields[name] = value.text;
    }
    if (!fields.contains("n") || ParseDouble(fields["n"])) documents[key.text] = fields;
  }
  return documents;
}

struct QueryAndTest {
  std::string text;
  std::function<bool(ScannedFields)> passes;
};

QueryAndTest RandomQuery(IndexedShard& shard, int depth) {
  const std::string kind = depth > 0 ? shard.Pick({"and", "or", "not"})
                                     : shard.Pick({"phrase", "prefix", "tag", "range", "missing"});
  const std::string word = shard.Word();
  const auto has = [](const std::string& part) {
    return [=](ScannedFields fields) {
      return (" " + fields["t"]).find(" " + part) != std::string::npos;
    };
  };
  if (kind == "phrase") return {"@t:\"blue " + word + '"', has("blue " + word)};
  if (kind == "prefix") return {"@t:" + word.substr(0, 2) + "*", has(word.substr(0, 2))};
  if (kind == "tag")
    return {"@g:{" + word + "}", [=](ScannedFields fields) { return fields["g"] == word; }};
  if (kind == "missing")
    return {"ismissing(@g)", [](ScannedFields fields) { return !fields.contains("g"); }};
  if (kind == "range") {
    const std::string high = shard.Number();
    return {"@n:[(1 " + high + "]", [=](ScannedFields fields) {
              return ParseDouble(fields["n"]) > 1 && ParseDouble(fields["n"]) <= ParseDouble(high);
            }};
  }
  const QueryAndTest one = RandomQuery(shard, depth - 1);
  if (kind == "not") return {"-(" + one.text + ")", std::not_fn(one.passes)};
  const QueryAndTest other = RandomQuery(shard, 0);
  return {"(" + one.text + (kind == "and" ? ") (" : ")|(") + other.text + ")",
          [=](const ScannedFields& fields) {
            return kind == "and" ? one.passes(fields) && other.passes(fields)
                                 : one.passes(fields) || other.passes(fields);
          }};
}

TEST_CASE("an index returns what a scan does, after writes, expiry, undo, flushes and moves") {
  size_t hit_count = 0;
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    IndexedShard shard(seed);
    for (int round = 0; round < 120; ++round) {
      for (int i = 0; i < 8; ++i) shard.Change();
      shard.Disturb();
      const bool of_json = round % 3 == 0;
      const QueryAndTest query = RandomQuery(shard, round % 4);
      // First, because reading a key removes what has expired.
      const Reply reply = shard.Ask({"FT.SEARCH", of_json ? "json" : "hashes", query.text,
                                     "NOCONTENT", "LIMIT", "0", "99", "DIALECT", "2"});
      std::multiset<std::string> expected;
      for (const auto& [key, fields] : shard.Scan(of_json)) {
        if (query.passes(fields)) expected.insert(key);
      }
      INFO("seed ", seed, ", round ", round, ": ", query.text, " ", reply.text);
      REQUIRE(!reply.elements.empty());
      std::multiset<std::string> found;
      for (size_t i = 1; i < reply.elements.size(); ++i) found.insert(reply.elements[i].text);
      REQUIRE((found == expected));
      REQUIRE(reply.elements[0].integer == std::ssize(expected));
      hit_count += found.size();
    }
  }
  CHECK(hit_count > 300);
}

struct SlicedQuery {
  CommandWords words{};
  RoundRequest::Kind kind = RoundRequest::Kind::kHits;
  std::string expected{};
};

SlicedQuery RandomSlicedQuery(IndexedShard& shard, int turn) {
  using Kind = RoundRequest::Kind;
  const std::string index = shard.Pick({"hashes", "hashes", "json"});
  const std::string text = RandomQuery(shard, turn % 3).text;
  const std::string kind = shard.Pick({"tags", "stats", "sorted", "sorted", "keys"});
  if (kind == "tags") return {{"FT.TAGVALS", index, "g"}, Kind::kTags};
  if (kind == "stats") return {{"FT.SEARCH", index, "red|blue"}, Kind::kStats};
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
      const AnswerPiece piece = shard.Answer(query.words, query.kind, id, 6);
      const bool has_begun = jobs.added_count() != begun_count;
      if (has_begun) query.expected = shard.Answer(query.words, query.kind, 0, 0).bytes;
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
}  // namespace torc

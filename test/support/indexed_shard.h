#pragma once

// A shard with two indexes, random changes to their keys, and random queries.

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/rng.h"
#include "base/text.h"
#include "engine/reply_tree.h"
#include "store/undo_log.h"
#include "support/fake_clock.h"
#include "support/test_shard.h"

namespace torc {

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
  void SetSlice(int64_t slice_us) {
    test_.options().command.long_command_slice_us = slice_us;
    test_.shard().BeginTurn();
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

inline void IndexedShard::Change() {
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

inline void IndexedShard::Disturb() {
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

inline std::map<std::string, ScannedFields> IndexedShard::Scan(bool of_json) {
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

inline QueryAndTest RandomQuery(IndexedShard& shard, int depth) {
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

}  // namespace torc

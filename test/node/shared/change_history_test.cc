#include "node/shared/change_history.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "node/wire/call_message.h"

namespace torc::cluster {
namespace {

struct History {
  explicit History(size_t bytes_max = size_t{8} << 20) { kept.Configure(7, bytes_max); }
  void Add(uint16_t partition, SharedBytes payload) {
    kept.Recover(PartitionId(partition), ++last[partition],
                 {term, LogEntry::Kind::kEffects, {}, std::move(payload)});
    kept.Hold(PartitionId(partition), true);
  }
  static std::string UnitOf(const std::vector<std::string_view>& words) {
    UnitEncoder unit;
    unit.Add(DbIndex(), words);
    return std::string(unit.bytes());
  }
  void Del(uint16_t partition, std::string_view key) { Add(partition, UnitOf({"DEL", key})); }
  void DelWith(uint16_t partition, std::string_view key, const TxnRecord& record) {
    UnitEncoder unit;
    if (!key.empty()) unit.Add(DbIndex(), std::vector<std::string_view>{"DEL", key});
    unit.Add(kSystemDb,
             std::vector<std::string_view>{"SET", "{0}0123456789abcdef", EncodeTxnRecord(record)});
    Add(partition, std::string(unit.bytes()));
  }
  // The second word of each change, or what failed.
  std::string Read(std::string* place, size_t count = 100) const {
    std::string told;
    const ChangesRead result = kept.Read(place, [&](DbIndex, Argv words) {
      told += words[1];
      return told.size() < count;
    });
    if (result == ChangesRead::kOk) return told;
    return result == ChangesRead::kGap ? "(gap)" : "(refused)";
  }

  ChangeHistory kept{2};
  LogIndex last[2];
  Term term{1};
};

}  // namespace

TEST_CASE("a place is good at another copy, and each change comes once") {
  History one;
  History other;
  std::string place = "$";
  for (History* copy : {&one, &other}) {
    copy->Del(0, "-");
    copy->Del(1, "-");
    CHECK(copy->Read(&place).empty());
  }
  for (History* copy : {&one, &other}) {
    copy->Del(0, "a");
    copy->Del(0, "b");
    copy->Del(1, "c");
  }
  CHECK(one.Read(&place, 1) == "a");
  CHECK(other.Read(&place) == "cb");
  other.Del(0, "d");
  CHECK(other.Read(&place) == "d");
  CHECK(one.Read(&place).empty());
  for (const std::string& wrong :
       {place.substr(2), place + "00", std::string(), "f" + place.substr(1)}) {
    std::string text = wrong;
    CHECK(one.Read(&text) == "(refused)");
  }
}

TEST_CASE("a transaction comes whole, and in the order of each of its partitions") {
  const std::vector<KeptEffect> of_secondary = {{DbIndex(), {"DEL", "S"}}};
  History primary;
  History secondary;
  History both;
  primary.Del(0, "-");
  secondary.Del(1, "-");
  both.Del(0, "-");
  both.Del(1, "-");
  std::string place = "$";
  CHECK(both.Read(&place).empty());
  for (History* copy : {&primary, &both}) {
    copy->DelWith(0, "P", {.parts = {{PartitionId(1), Term(1), LogIndex(3), of_secondary}}});
    copy->Del(0, "p");
  }
  for (History* copy : {&secondary, &both}) {
    copy->Del(1, "a");
    copy->DelWith(1, "", {.primary = PartitionId(0), .effects = of_secondary});
    copy->DelWith(1, "S",
                  {.primary = PartitionId(0), .parts = {{PartitionId(0), Term(1), LogIndex(2)}}});
    copy->Del(1, "s");
  }
  SUBCASE("from one node") {
    CHECK(both.Read(&place, 2) == "aPS");
    CHECK(both.Read(&place) == "ps");
  }
  SUBCASE("from two") {
    CHECK(primary.Read(&place).empty());
    CHECK(secondary.Read(&place) == "a");
    CHECK(secondary.Read(&place).empty());
    CHECK(primary.Read(&place) == "PSp");
    CHECK(secondary.Read(&place) == "s");
  }
  CHECK(both.Read(&place).empty());
}

TEST_CASE("who has read all at one copy can go on at a new one") {
  History old;
  std::string place = "$";
  old.Del(0, "-");
  CHECK(old.Read(&place).empty());
  old.Del(0, "a");
  old.kept.Recover(PartitionId(0), ++old.last[0], {old.term, LogEntry::Kind::kMembership, {}, {}});
  History joined;
  joined.last[0] = old.last[0];
  joined.Del(0, "b");
  CHECK(joined.Read(&place) == "(gap)");
  CHECK(old.Read(&place) == "a");
  CHECK(joined.Read(&place) == "b");
}

TEST_CASE("whoever comes too late, or from another history, is told of a gap") {
  History copy(1000);
  std::string place = "$";
  copy.Del(0, "-");
  CHECK(copy.Read(&place).empty());
  SUBCASE("too late") {
    for (int i = 0; i < 100; ++i) copy.Del(0, "a");
    CHECK(copy.kept.size_bytes() <= 1000);
    CHECK(copy.Read(&place) == "(gap)");
    copy.kept.Hold(PartitionId(0), false);
    CHECK(copy.Read(&place).empty());
  }
  SUBCASE("another history") {
    History other;
    other.term = Term(2);
    other.Del(0, "x");
    other.Del(0, "y");
    CHECK(other.Read(&place) == "(gap)");
  }
}

TEST_CASE("a long unit comes whole, and one without its beginning is a gap") {
  const std::string key(2 * kWholeUnitBytesMax, 'k');
  UnitEncoder unit;
  unit.Add(DbIndex(), std::vector<std::string_view>{"DEL", key});
  std::vector<SharedBytes> parts;
  for (UnitEncoder::Part& part : unit.TakeParts()) parts.push_back(std::move(part.payload));
  History whole;
  std::string place = "$";
  whole.Del(0, "-");
  for (const SharedBytes& part : parts) {
    CHECK(whole.Read(&place).empty());
    whole.Add(0, part);
  }
  History late;
  late.last[0] = LogIndex(2);
  for (size_t i = 1; i < parts.size(); ++i) late.Add(0, parts[i]);
  CHECK(late.Read(&place) == "(gap)");
  CHECK((whole.Read(&place) == key));
}

}  // namespace torc::cluster

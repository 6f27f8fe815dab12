#include "types/json/json_value.h"

#include <doctest/doctest.h>

#include <bit>
#include <cmath>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/half_float.h"
#include "types/json/json_builder.h"
#include "types/json/json_parser.h"
#include "types/json/json_text.h"

namespace torc {
namespace {

std::string TextOfJson(const JsonValue& value) {
  std::string text;
  value ? AppendJsonText(value.view(), &text) : void(text = "invalid");
  return text;
}

TEST_CASE("text is read and written") {
  const std::pair<const char*, const char*> cases[] = {
      {" [ 1 , -64,64 ,true,null ] ", "[1,-64,64,true,null]"},
      {"[1.0,1e15,1e16,1.5e-7,0.00001,-0.0,1E300]",
       "[1.0,1000000000000000.0,1e16,1.5e-7,0.00001,-0.0,1e300]"},
      {"[-9223372036854775808,18446744073709551615]",
       "[-9223372036854775808,18446744073709551615]"},
      {R"([18446744073709551616,"\"99999999999999999999"])",
       R"([1.8446744073709552e19,"\"99999999999999999999"])"},
      {R"({"a":1,"b":2,"a":3})", R"({"a":3,"b":2})"},
      {R"("\u00e9\/ a longer text \u001f\n\\\ud83d\ude00")", R"("é/ a longer text \u001f\n\\😀")"}};
  for (const auto& [text, expected] : cases) CHECK(TextOfJson(ParseJson(text).value) == expected);
  for (const char* text :
       {"", "01", "1e999", "[1,]", "{\"a\"}", "\"\xff\"", "\"\\ud800\"", "1 2", "nul", "NaN"})
    CHECK(TextOfJson(ParseJson(text).value) == "invalid");
}

TEST_CASE("every double keeps its bits, packed and as text") {
  std::mt19937_64 random(1);
  for (int i = 0; i < 5000; ++i) {
    const uint64_t bits = random();
    const auto half = static_cast<uint16_t>(bits);
    for (const double number :
         {std::bit_cast<double>(bits), double{Fp16ToFloat(half)}, double{Bf16ToFloat(half)},
          double{std::bit_cast<float>(static_cast<uint32_t>(bits))},
          static_cast<double>(bits >> (bits & 63)) / kJsonPowersOfTen[bits >> 60]}) {
      if (!std::isfinite(number)) continue;
      const JsonValue again = ParseJson(TextOfJson(JsonValue::Number(number))).value;
      REQUIRE(std::bit_cast<uint64_t>(again.view().number()) == std::bit_cast<uint64_t>(number));
    }
  }
}

TEST_CASE("half floats round to the nearest, and ties to even") {
  for (uint16_t half = 0; half < 0x7bff; ++half) {
    const float middle = (Fp16ToFloat(half) + Fp16ToFloat(static_cast<uint16_t>(half + 1))) / 2;
    REQUIRE((FloatToFp16(Fp16ToFloat(half)) == half && FloatToFp16(middle) == half + half % 2 &&
             FloatToFp16(std::nextafter(middle, 0.0F)) == half));
  }
  CHECK(FloatToFp16(-65520) == 0xfc00);
  CHECK(Bf16ToFloat(FloatToBf16(257)) == 256);
  CHECK(Bf16ToFloat(FloatToBf16(259)) == 260);
}

struct JsonModel {
  JsonKind kind = JsonKind::kInteger;
  std::string text = {};  // of a scalar
  std::string name = {};  // as a member
  std::vector<JsonModel> children = {};

  void Print(std::string* out) const {
    if (kind < JsonKind::kArray)
      return void(*out += kind == JsonKind::kString ? '"' + text + '"' : text);
    *out += kind == JsonKind::kArray ? '[' : '{';
    for (const JsonModel& child : children) {
      if (&child != children.data()) *out += ',';
      if (kind == JsonKind::kObject) *out += '"' + child.name + "\":";
      child.Print(out);
    }
    *out += kind == JsonKind::kArray ? ']' : '}';
  }
  std::string Text() const {
    std::string out;
    Print(&out);
    return out;
  }
};

class JsonModelRun {
 public:
  explicit JsonModelRun(uint64_t seed) : random_(seed) {
    model = {.kind = seed % 2 == 0 ? JsonKind::kArray : JsonKind::kObject};
    for (int i = 0; i < 400; ++i) model.children.push_back(Make(0));
    value = ParseJson(model.Text()).value;
  }

  void ChangeOnce() {
    std::vector<uint32_t> location;
    JsonModel* at = &model;
    while (!at->children.empty() && Below(3) > 0) {
      // The first few children are visited often, so they grow and shrink.
      location.push_back(
          Below(Below(2) == 0 ? std::min<size_t>(at->children.size(), 3) : at->children.size()));
      JsonModel* const child = &at->children[location.back()];
      if (at->kind == JsonKind::kObject)
        REQUIRE(value.view()
                    .At(JsonLocation(location).first(location.size() - 1))
                    .Find(child->name)
                    ->position == location.back());
      at = child;
    }
    if (!location.empty() && (at->kind == JsonKind::kInteger || Below(8) == 0)) {
      JsonModel other = Make(2);
      other.name = at->name;
      value.Replace(location, ParseJson(other.Text()).value.view());
      *at = std::move(other);
    } else if (at->kind == JsonKind::kString) {
      const std::string more(Below(3000), 'm');
      value.AppendText(location, more);
      at->text += more;
    } else {
      ChangeContainer(location, at);
    }
  }

  JsonModel model;
  JsonValue value;

 private:
  uint32_t Below(size_t end) { return static_cast<uint32_t>(random_() % end); }
  JsonModel Make(int levels) {
    JsonModel made = {.text = std::to_string(random_() >> Below(64) >> 1),
                      .name = "n" + std::to_string(++name_count_)};
    if (levels > 0 && Below(2) == 0) {
      made.kind = Below(2) == 0 ? JsonKind::kArray : JsonKind::kObject;
      const bool is_wide = Below(12) == 0;
      for (size_t i = Below(is_wide ? 400 : 5); i > 0; --i)
        made.children.push_back(Make(is_wide ? 0 : levels - 1));
    } else if (Below(2) == 0) {
      made.kind = JsonKind::kString;
      made.text.assign(Below(Below(150) == 0 ? 12'000 : 140), 's');
    }
    return made;
  }
  void ChangeContainer(JsonLocation location, JsonModel* at) {
    std::vector<JsonModel>& children = at->children;
    const uint32_t position = Below(children.size() + 1);
    if (Below(3) == 0 && position < children.size()) {
      const uint32_t count = Below(5) == 0 ? 1 + Below(children.size() - position) : 1;
      value.Erase(location, position, count);
      children.erase(children.begin() + position, children.begin() + position + count);
      return;
    }
    JsonBuilder elements;
    const uint32_t count = Below(10) == 0 ? 1 + Below(300) : 1;
    for (uint32_t i = 0; i < count; ++i) {
      JsonModel child = Make(count == 1 ? 2 : 0);
      const JsonValue parsed = ParseJson(child.Text()).value;
      const bool is_array = at->kind == JsonKind::kArray;
      is_array ? elements.Value(parsed.view())
               : value.AddMember(location, child.name, parsed.view());
      children.insert(is_array ? children.begin() + position + i : children.end(),
                      std::move(child));
    }
    if (at->kind == JsonKind::kArray)
      value.InsertElements(location, position, elements.items(count));
  }

  std::mt19937_64 random_;
  size_t name_count_ = 0;
};

// Returns the size that a node should know of itself.
uint64_t CheckJsonNodes(JsonView value) {
  if (!value.is_node()) return 0;
  uint64_t bytes = value.is_container() ? 0 : value.string().size();
  for (JsonCursor at(value); !at.done(); at.Next()) {
    bytes += at.value().item().size() + CheckJsonNodes(at.value());
    if (!at.is_object()) continue;
    bytes += at.name_value().item().size();
    REQUIRE(value.Find(at.name())->position == at.position());
  }
  REQUIRE(value.packed_bytes() == bytes);
  REQUIRE(bytes >= kJsonNodeBytesMin);
  REQUIRE(value.node()->allocated_bytes >= bytes);
  return bytes;
}

TEST_CASE("random changes give what a model gives, and leave copies as they were") {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    CAPTURE(seed);
    JsonModelRun run(seed);
    std::vector<std::pair<JsonValue, std::string>> copies;
    for (int step = 1; step <= 800; ++step) {
      run.ChangeOnce();
      if (step % 80 != 0) continue;
      copies.emplace_back(run.value, run.model.Text());
      CheckJsonNodes(run.value.view());
    }
    for (const auto& [copy, text] : copies) REQUIRE((TextOfJson(copy) == text));
    copies.clear();
    MemoryMeter meter;
    meter.CountThisThread();
    const auto counted_bytes = static_cast<double>(run.value.view().node()->allocated_bytes);
    const size_t before_bytes = meter.thread_bytes();
    run.value = {};
    CHECK(static_cast<double>(before_bytes - meter.thread_bytes()) ==
          doctest::Approx(counted_bytes).epsilon(0.01));
  }
}

TEST_CASE("the index of names finds what a model finds, with few groups and with far ones") {
  std::mt19937 random(1);
  JsonNameIndex index(7);
  std::multiset<std::pair<std::string, uint32_t>> model = {{"first", 0}};
  SteadyPace steady;
  index.Fill({index.EntryOf("first", 0)}, steady);
  const JsonNameIndex copy = index.Clone();
  const auto groups_of = [](const JsonNameIndex& in, const std::string& name) {
    std::vector<uint32_t> groups;
    in.Search(name, [&](uint32_t group) {
      groups.push_back(group);
      return false;
    });
    return groups;
  };
  for (int step = 0; step < 4000; ++step) {
    // The one name that is frequent fills several pages.
    const std::string name = step % 3 == 0 ? "same" : std::to_string(random() % 400);
    const auto group = static_cast<uint32_t>(random() % (step % 50 == 0 ? 1 << 26 : 4 + step / 20));
    const auto known = model.lower_bound({name, group});
    if (known != model.end() && known->first == name && random() % 4 < (step < 2500 ? 1 : 4)) {
      index.Erase(index.EntryOf(name, known->second));
      model.erase(known);
    } else {
      index.Insert(index.EntryOf(name, group));
      model.emplace(name, group);
    }
    if (step % 7 != 0) continue;
    std::vector<uint32_t> expected;
    for (auto at = model.lower_bound({name, 0}); at != model.end() && at->first == name; ++at)
      expected.push_back(at->second);
    REQUIRE((groups_of(index, name) == expected));
  }
  CHECK(groups_of(copy, "first").size() == 1);
  CHECK(groups_of(copy, "same").empty());
}

// Notes the most memory that was allocated between two steps.
class AllocationPace final : public Pace {
 public:
  AllocationPace() {
    meter_.CountThisThread();
    last_bytes_ = meter_.thread_bytes();
  }
  int64_t Rest() override {
    const size_t bytes = meter_.thread_bytes();
    growth_bytes_max = std::max(growth_bytes_max,
                                static_cast<ptrdiff_t>(bytes - std::exchange(last_bytes_, bytes)));
    return 100;
  }

  ptrdiff_t growth_bytes_max = 0;

 private:
  MemoryMeter meter_;
  size_t last_bytes_;
};

TEST_CASE("a wide object is made in steps, and takes less memory than its text") {
  constexpr uint32_t kCount = 10'000;
  JsonBuilder builder;
  const JsonBuilder::Mark mark = builder.Begin();
  for (uint32_t i = 0; i < kCount; ++i) {
    builder.Name("name:" + std::to_string(i));
    builder.Integer(i);
  }
  AllocationPace pace;
  builder.End(mark, JsonKind::kObject, kCount, pace);
  pace.Rest();
  CHECK(pace.growth_bytes_max < kCount * 9);  // the entries are sorted in one array
  const JsonValue value = builder.Finish();
  CHECK(value.view().node()->allocated_bytes < TextOfJson(value).size());
  CheckJsonNodes(value.view());
}

TEST_CASE("a node that shrinks is packed again") {
  JsonValue value = JsonValue::Empty(JsonKind::kObject);
  for (int i = 0; i < 2000; ++i)
    value.AddMember({}, std::to_string(i), JsonValue::Integer(i).view());
  CHECK(value.view().is_node());
  value.Erase({}, 1, 1998);
  CHECK(!value.view().is_node());
  CHECK(TextOfJson(value) == R"({"0":0,"1999":1999})");
}

}  // namespace
}  // namespace torc

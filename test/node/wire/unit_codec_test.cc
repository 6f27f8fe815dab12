#include "node/wire/unit_codec.h"

#include <doctest/doctest.h>

#include <array>
#include <string>
#include <string_view>

namespace torc::cluster {
namespace {

TEST_CASE("a unit comes back as it was") {
  UnitEncoder encoder;
  const std::array<std::string_view, 3> set = {"SET", "k", std::string_view("a\0b", 3)};
  const std::string large(70'000, 'x');
  const std::array<std::string_view, 3> append = {"APPEND", "k", large};
  encoder.Add(DbIndex(0), set);
  encoder.Add(DbIndex(300), append);
  const std::string payload(encoder.bytes());
  encoder.Clear();
  CHECK(encoder.bytes().empty());
  UnitView view;
  REQUIRE(view.Decode(payload));
  REQUIRE(view.effects.size() == 2);
  CHECK(view.effects[1].db == DbIndex(300));
  CHECK(view.Args(view.effects[0])[2] == set[2]);
  CHECK(view.Args(view.effects[1])[2] == large);
}

TEST_CASE("what is cut short or continued is no unit") {
  UnitEncoder encoder;
  const std::array<std::string_view, 2> del = {"DEL", "key"};
  encoder.Add(DbIndex(0), del);
  const std::string payload(encoder.bytes());
  UnitView view;
  for (size_t size = 0; size < payload.size(); ++size) {
    CHECK_FALSE(view.Decode(payload.substr(0, size)));
  }
  CHECK_FALSE(view.Decode(payload + 'x'));
  CHECK_FALSE(view.Decode("\x02" + payload.substr(1)));
  // A count that nobody could have sent.
  CHECK_FALSE(view.Decode(std::string_view("\x01\x00\xff\xff\xff\xff\x0f", 7)));
}

std::vector<SharedBytes> PayloadsOf(UnitEncoder* encoder) {
  std::vector<SharedBytes> payloads;
  for (UnitEncoder::Part& part : encoder->TakeParts()) {
    if (!part.uncut) payloads.push_back(std::move(part.payload));
    while (part.uncut && !part.uncut->empty()) payloads.push_back(part.uncut->Cut());
  }
  return payloads;
}

TEST_CASE("a value that its key keeps is copied only when its parts are cut") {
  const auto value = std::make_shared<std::string>(kWholeUnitBytesMax + 7, 'v');
  UnitEncoder encoder;
  encoder.Add(DbIndex(0), std::vector<std::string_view>{"SET", "k", *value, "KEEPTTL"},
              {value, value->data()});
  CHECK(value.use_count() == 2);
  UnitAssembly assembly;
  std::optional<std::string_view> unit;
  for (const SharedBytes& payload : PayloadsOf(&encoder)) unit = assembly.Add(payload);
  CHECK(value.use_count() == 1);
  UnitView view;
  REQUIRE(view.Decode(unit.value_or("")));
  CHECK((view.args == std::vector<std::string_view>{"SET", "k", *value, "KEEPTTL"}));
}

TEST_CASE("a long unit travels in parts, and one that never ends is forgotten") {
  const std::string value(3 * kWholeUnitBytesMax, 'v');
  UnitEncoder encoder;
  encoder.Add(DbIndex(0), std::vector<std::string_view>{"SET", "k", value});
  const std::string unit = std::string("\1\0\3\3SET\1k\x80\x80\xc0\1", 13) + value;
  CHECK(encoder.size_bytes() == unit.size());
  const std::vector<SharedBytes> parts = PayloadsOf(&encoder);
  REQUIRE(parts.size() == unit.size() / kUnitPartBytes + 1);
  UnitAssembly assembly;
  const auto feed = [&](size_t count) {
    for (size_t i = 0; i < count; ++i) {
      CHECK(HasMoreParts(parts[i]));
      CHECK_FALSE(assembly.Add(parts[i]).has_value());
    }
  };
  feed(parts.size() - 1);
  CHECK_FALSE(HasMoreParts(parts.back()));
  CHECK(assembly.Add(parts.back()) == unit);
  feed(2);
  CHECK(assembly.Add("\1short") == "\1short");
  CHECK_FALSE(assembly.Add(parts[2]).has_value());
  CHECK(assembly.OpenBytes() == 0);
  feed(1);
  feed(parts.size() - 1);
  CHECK(assembly.Add(parts.back()) == unit);
}

TEST_CASE("an open unit goes on in another assembly, after any of its parts") {
  // The first value is copied as it comes, and the second stays in its parts.
  const std::string first(2 * kUnitPartBytes, 'a');
  const std::string second(kWholeUnitBytesMax, 'b');
  const std::vector<std::string_view> words = {"MSET", "k", first, "l", second};
  UnitEncoder encoder;
  encoder.Add(DbIndex(0), words);
  const std::vector<SharedBytes> parts = PayloadsOf(&encoder);
  UnitAssembly sender;
  for (size_t sent = 0; sent < parts.size(); sender.Add(parts[sent++])) {
    CHECK(sender.OpenBytes() == sent * kUnitPartBytes);
    UnitAssembly receiver;
    while (!sender.ReadOpen(receiver.OpenBytes()).empty())
      receiver.AddOpen(sender.ReadOpen(receiver.OpenBytes()).substr(0, 100'000));
    std::optional<std::string_view> unit;
    for (size_t i = sent; i < parts.size(); ++i) unit = receiver.Add(parts[i]);
    UnitView view;
    REQUIRE(view.Decode(unit.value_or("")));
    CHECK((view.args == words));
  }
  CHECK(sender.OpenBytes() == 0);
}

TEST_CASE("a unit is cut when it is longer than the limit, wherever its effects end") {
  for (const size_t first_bytes : {size_t{0}, kUnitPartBytes, kWholeUnitBytesMax - 100}) {
    for (size_t more = 0; more < 40; ++more) {
      const std::string first(first_bytes, 'a');
      const std::string second(kWholeUnitBytesMax - first_bytes - 30 + more, 'b');
      UnitEncoder encoder;
      encoder.Add(DbIndex(0), std::vector<std::string_view>{"A", first});
      encoder.Add(DbIndex(1), std::vector<std::string_view>{"B", second});
      const bool is_long = encoder.size_bytes() > kWholeUnitBytesMax;
      const auto payloads =
          is_long ? PayloadsOf(&encoder) : std::vector<SharedBytes>{encoder.bytes()};
      UnitAssembly assembly;
      std::optional<std::string_view> unit;
      for (const SharedBytes& payload : payloads) unit = assembly.Add(payload);
      UnitView view;
      REQUIRE(view.Decode(unit.value_or("")));
      CHECK((assembly.block() != nullptr) == is_long);
      CHECK((view.args == std::vector<std::string_view>{"A", first, "B", second}));
    }
  }
}

}  // namespace
}  // namespace torc::cluster

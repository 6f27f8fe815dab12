#include "types/json/json_parser.h"

#include <absl/container/flat_hash_map.h>
#include <simdjson.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <vector>

#include "base/half_float.h"
#include "base/text.h"
#include "types/json/json_builder.h"
#include "types/json/json_mistake.h"

namespace torc {
namespace {

namespace dom = simdjson::dom;

// A half float stays exact. A float becomes the double of its shortest text, so that 1.1 reads back
// as 1.1. Either way the value survives a snapshot, which holds text.
double RoundedTo(JsonFloats floats, double value) {
  constexpr double kFloatEnd = 0x1.ffffffp127;  // the least number that rounds to infinity
  if (floats == JsonFloats::kFp64) return value;
  if (std::abs(value) >= kFloatEnd) return HUGE_VAL;
  const auto single = static_cast<float>(value);
  if (floats == JsonFloats::kFp16) return Fp16ToFloat(FloatToFp16(single));
  if (floats == JsonFloats::kBf16) return Bf16ToFloat(FloatToBf16(single));
  char text[32];
  const char* const end =
      std::to_chars(text, std::end(text), single, std::chars_format::scientific).ptr;
  std::from_chars(text, end, value);
  return value;
}

class DomPacker {
 public:
  DomPacker(JsonFloats floats, Pace* pace) : floats_(floats), pace_(pace) {}

  ParsedJson Pack(dom::element root) {
    Add(root, 0);
    if (error_.empty()) return {.value = builder_.Finish(), .depth = depth_};
    return {.error = std::move(error_)};
  }

 private:
  void Add(dom::element element, size_t depth) {
    pace_->Step(3);
    switch (element.type()) {
      case dom::element_type::NULL_VALUE:
        return builder_.Null();
      case dom::element_type::BOOL:
        return builder_.Boolean(element.get_bool().value_unsafe());
      case dom::element_type::INT64:
        return builder_.Integer(element.get_int64().value_unsafe());
      case dom::element_type::UINT64:
        return builder_.Unsigned(element.get_uint64().value_unsafe());
      case dom::element_type::DOUBLE:
        return builder_.Number(element.get_double().value_unsafe());
      case dom::element_type::STRING:
        return builder_.String(Bounded(element.get_string().value_unsafe()));
      default:
        if (depth == kJsonDepthMax) {
          error_ = kJsonTooDeep;
          return builder_.Null();
        }
        depth_ = std::max(depth_, depth + 1);
        if (element.is_array()) return AddArray(element.get_array().value_unsafe(), depth + 1);
        return AddObject(element.get_object().value_unsafe(), depth + 1);
    }
  }

  std::string_view Bounded(std::string_view text) {
    if (text.size() <= kJsonBytesMax) return text;
    error_ = kJsonTooLarge;
    return {};
  }

  void AddArray(dom::array array, size_t depth) {
    bool is_rounded = floats_ != JsonFloats::kAsGiven;
    for (auto at = array.begin(); is_rounded && at != array.end(); ++at)
      is_rounded = (*at).is_number();
    const JsonBuilder::Mark mark = builder_.Begin();
    uint32_t count = 0;
    for (const dom::element element : array) {
      is_rounded ? AddRounded(element.get_double().value_unsafe()) : Add(element, depth);
      ++count;
    }
    builder_.End(mark, JsonKind::kArray, count, *pace_);
  }

  void AddRounded(double value) {
    constexpr const char* kNames[] = {"", "FP16", "BF16", "FP32", "FP64"};
    pace_->Step(10);
    const double rounded = RoundedTo(floats_, value);
    if (std::isfinite(rounded)) return builder_.Number(rounded);
    error_ = Format("ERR value out of range for %s", kNames[static_cast<size_t>(floats_)]);
    builder_.Null();
  }

  void AddObject(dom::object object, size_t depth) {
    const size_t first = members_.size();
    GatherMembers(object);
    const JsonBuilder::Mark mark = builder_.Begin();
    for (size_t i = first; i < members_.size(); ++i) {
      builder_.Name(Bounded(members_[i].key));
      Add(members_[i].value, depth);
    }
    builder_.End(mark, JsonKind::kObject, static_cast<uint32_t>(members_.size() - first), *pace_);
    members_.erase(members_.begin() + static_cast<ptrdiff_t>(first), members_.end());
  }

  // Appends the object's members to members_, each name once.
  void GatherMembers(dom::object object) {
    constexpr size_t kComparedMax = 32;
    const size_t first = members_.size();
    const bool is_hashed = object.size() > kComparedMax;
    absl::flat_hash_map<std::string_view, size_t> places;
    if (is_hashed) places.reserve(object.size());
    if (members_.empty()) members_.reserve(kComparedMax);
    for (const dom::key_value_pair member : object) {
      size_t place = first;
      if (is_hashed) {
        place = places.try_emplace(member.key, members_.size()).first->second;
        pace_->Step(5);
      } else {
        while (place < members_.size() && members_[place].key != member.key) ++place;
      }
      if (place == members_.size()) members_.push_back(member);
      members_[place].value = member.value;
    }
  }

  JsonFloats floats_;
  Pace* pace_;
  JsonBuilder builder_;
  std::vector<dom::key_value_pair> members_;  // of all open objects
  size_t depth_ = 0;
  std::string error_;
};

// simdjson refuses integers beyond 64 bits, and takes them once they have a fraction.
std::string WithHugeIntegersAsFloats(std::string_view text) {
  std::string out;
  for (size_t at = 0, end = 0; at < text.size(); at = end) {
    const bool is_number = text[at] == '-' || (text[at] >= '0' && text[at] <= '9');
    end = at + 1;
    if (is_number) end = std::min(text.find_first_not_of("0123456789+-.eE", at), text.size());
    if (text[at] == '"') {
      while (end < text.size() && text[end] != '"') end += text[end] == '\\' ? 2U : 1U;
      ++end;
    }
    const std::string_view token = text.substr(at, end - at);
    out += token;
    if (is_number && token.size() >= 19 && token.find_first_of(".eE") == std::string_view::npos &&
        !ParseInt64(token) && !ParseUint64(token)) {
      out += ".0";
    }
  }
  return out;
}

// `is_padded`: the text is followed by SIMDJSON_PADDING readable bytes.
ParsedJson ParseWith(dom::parser& parser, std::string_view text, bool is_padded,
                     DomPacker&& packer) {
  dom::element root;
  simdjson::error_code error = parser.parse(text.data(), text.size(), !is_padded).get(root);
  if (error == simdjson::NUMBER_ERROR) {
    const std::string widened = WithHugeIntegersAsFloats(text);
    error = parser.parse(widened.data(), widened.size()).get(root);
  }
  if (error == simdjson::SUCCESS) return packer.Pack(root);
  if (error == simdjson::DEPTH_ERROR) return {.error = std::string(kJsonTooDeep)};
  if (error == simdjson::CAPACITY) return {.error = std::string(kJsonTooLarge)};
  if (error == simdjson::MEMALLOC) return {.error = "OOM no memory to parse the JSON text"};
  return {.error =
              "ERR " + DescribeJsonMistake(text).value_or("expected one well-formed JSON value")};
}

}  // namespace

ParsedJson ParseJson(std::string_view text, Pace& pace, JsonFloats floats) {
  constexpr size_t kShortTextBytesMax = 4096;
  if (text.size() > kShortTextBytesMax) {
    dom::parser parser;
    return ParseWith(parser, text, false, DomPacker(floats, &pace));
  }
  // Making a parser costs more than reading a short text, so each thread keeps one (70 KB at most).
  // Nothing may yield while it is in use.
  thread_local dom::parser parser;
  std::array<char, kShortTextBytesMax + simdjson::SIMDJSON_PADDING> padded;
  std::fill_n(std::ranges::copy(text, padded.data()).out, simdjson::SIMDJSON_PADDING, ' ');
  SteadyPace steady;
  ParsedJson parsed =
      ParseWith(parser, {padded.data(), text.size()}, true, DomPacker(floats, &steady));
  pace.Step(1 + text.size() / 4);
  return parsed;
}

}  // namespace torc

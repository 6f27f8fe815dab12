#pragma once

// Most paths are a few names and indexes, such as `$.a.b[0]`. JsonPlainPath reads those without
// allocating; for any other text JsonPath decides.

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "types/json/json_path_walk.h"

namespace torc {

struct JsonStep {
  const char* name;  // null for an index
  int64_t number;    // the name's size, or the index

  std::string_view name_view() const { return {name, static_cast<size_t>(number)}; }
  std::optional<JsonMember> From(JsonView value) const {
    if (name != nullptr) return value.Find(name_view());
    const std::optional<uint32_t> position = JsonPositionOf(value, number);
    if (!position) return std::nullopt;
    return JsonMember{value.At(*position), *position};
  }
};

class JsonPlainPath {
 public:
  // Returns whether the text is plain. It must outlive the steps.
  bool Read(std::string_view text) {
    if (text.empty() || text.size() > kBytesMax) return false;
    at_ = text.data();
    end_ = at_ + text.size();
    is_legacy_ = *at_ != '$';
    if (text == ".") return true;
    if (!is_legacy_) ++at_;
    if (is_legacy_ && *at_ != '.' && *at_ != '[' && !ReadName()) return false;
    while (at_ < end_ && count_ < steps_.size()) {
      const char sign = *at_++;
      if (!(sign == '.' ? ReadName() : sign == '[' && ReadIndex())) return false;
    }
    return at_ == end_;
  }

  bool is_legacy() const { return is_legacy_; }
  std::span<const JsonStep> steps() const { return {steps_.data(), count_}; }

 private:
  static constexpr size_t kBytesMax = 1024;
  // `$` may begin an expression, and bytes beyond ASCII need a check.
  static constexpr std::array<bool, 256> kNameBytes = [] {
    std::array<bool, 256> bytes{};
    for (size_t i = 0; i < 128; ++i) bytes[i] = i != '$' && IsJsonNameByte(static_cast<char>(i));
    return bytes;
  }();

  bool ReadName() {
    const char* const begin = at_;
    const char* at = begin;
    while (at < end_ && kNameBytes[static_cast<uint8_t>(*at)]) ++at;
    steps_[count_++] = {begin, at - begin};
    at_ = at;
    return at > begin;
  }
  bool ReadIndex() {
    const bool is_negative = at_ < end_ && *at_ == '-';
    if (is_negative) ++at_;
    const char* const begin = at_;
    int64_t index = 0;
    for (; at_ < end_ && at_ - begin < 10 && *at_ >= '0' && *at_ <= '9'; ++at_)
      index = index * 10 + (*at_ - '0');
    if (at_ == begin || (*begin == '0' && (is_negative || at_ > begin + 1))) return false;
    steps_[count_++] = {nullptr, is_negative ? -index : index};
    return at_ < end_ && *at_++ == ']';
  }

  std::array<JsonStep, 12> steps_;
  size_t count_ = 0;
  const char* at_ = nullptr;
  const char* end_ = nullptr;
  bool is_legacy_ = false;
};

}  // namespace torc

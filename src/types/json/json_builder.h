#pragma once

// JsonBuilder: makes items (json_bytes.h) from front to back, and nodes of those that are large.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "types/json/json_node.h"
#include "types/json/json_value.h"

namespace torc {

// By a decimal's number of places. All are exact.
inline constexpr double kJsonPowersOfTen[16] = {1e0, 1e1, 1e2,  1e3,  1e4,  1e5,  1e6,  1e7,
                                                1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15};

// The head of a packed container.
std::string JsonContainerHead(JsonKind kind, size_t body_bytes, uint32_t count);

class JsonBuilder {
 public:
  JsonBuilder() = default;
  ~JsonBuilder() {
    if (node_count_ > 0) ReleaseJsonNodes(bytes_);
  }
  JsonBuilder(const JsonBuilder&) = delete;
  JsonBuilder& operator=(const JsonBuilder&) = delete;

  void Null() { Tag(JsonTag::kNull); }
  void Boolean(bool value) { Tag(value ? JsonTag::kTrue : JsonTag::kFalse); }
  void Integer(int64_t value);
  void Unsigned(uint64_t value);
  // It must be finite.
  void Number(double value);
  void String(std::string_view text);
  // Precedes each value of an object. The names of one object must differ.
  void Name(std::string_view name);
  // Shares the value if it is a node.
  void Value(JsonView value);

  struct Mark {
    size_t offset;
    size_t node_count;
  };
  // Every container that is begun must be ended, innermost first.
  Mark Begin();
  void End(Mark mark, JsonKind kind, uint32_t count, Pace& pace);

  // What was built, as `count` elements or members. Valid until the builder changes.
  JsonItems items(uint32_t count) const { return {bytes_, count, node_count_ > 0}; }
  // What was built must be one value.
  JsonValue Finish() const { return JsonValue(NewJsonChunk(items(1))); }

 private:
  void Tag(unsigned tag) { bytes_.push_back(static_cast<char>(tag)); }
  void Tagged(unsigned tag, uint64_t bits, size_t byte_count);
  // Takes over the reference.
  void Node(JsonNode* node);

  std::string bytes_;
  size_t node_count_ = 0;  // of pointers in bytes_, each with a reference
};

}  // namespace torc

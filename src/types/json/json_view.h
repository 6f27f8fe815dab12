#pragma once

// JsonView: a JSON value within a document, for reading. It is one pointer, valid until the
// document is changed or freed.

#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string_view>

#include "types/json/json_bytes.h"

namespace torc {

struct JsonMember;

// The positions of the elements or members that lead from one value to another within it.
using JsonLocation = std::span<const uint32_t>;

class JsonView {
 public:
  // Views null.
  JsonView() : item_("\xd0") {}
  explicit JsonView(const char* item) : item_(item) {}

  JsonKind kind() const { return is_node() ? node()->kind : kJsonTagFacts[tag()].kind; }
  bool is_number() const { return kind() == JsonKind::kInteger || kind() == JsonKind::kNumber; }
  bool is_container() const { return kind() >= JsonKind::kArray; }

  // Each of these requires a value of its kind; number() takes integers too.
  bool boolean() const { return tag() == JsonTag::kTrue; }
  int64_t integer() const;
  double number() const;
  std::string_view string() const {
    return tag() < JsonTag::kSmallInteger ? std::string_view(item_ + 1, tag()) : LongString();
  }

  // The number of elements or members; 0 unless it is a container.
  uint32_t size() const {
    if (tag() < JsonTag::kArray8) return 0;
    if (is_node()) return node()->kind == JsonKind::kString ? 0 : node()->count;
    return tag() < JsonTag::kArray16 ? LoadLe<uint8_t>(item_ + 2) : LoadLe<uint16_t>(item_ + 3);
  }
  // The element, or the member's value, at a position below size(). To visit many, use a JsonCursor.
  JsonView At(uint32_t position) const;
  JsonView At(JsonLocation location) const;
  // Nothing unless this is an object with such a member.
  std::optional<JsonMember> Find(std::string_view name) const;

  // The size that it would have as one packed item, give or take the heads of nodes.
  uint64_t packed_bytes() const { return is_node() ? node()->packed_bytes : JsonItemBytes(item_); }
  std::string_view item() const { return {item_, JsonItemBytes(item_)}; }
  uint8_t tag() const { return JsonTagOf(item_); }
  bool is_node() const { return tag() == JsonTag::kNode; }
  JsonNodeHead* node() const {
    void* node;
    std::memcpy(&node, item_ + 1, sizeof(node));
    return static_cast<JsonNodeHead*>(node);
  }

 private:
  std::string_view LongString() const;

  const char* item_;
};

struct JsonMember {
  JsonView value;
  uint32_t position;
};

// Walks the elements or members of a container; any other value has none.
class JsonCursor {
 public:
  explicit JsonCursor(JsonView container, uint32_t position = 0)
      : container_(container),
        position_(position),
        count_(container.size()),
        is_object_(container.kind() == JsonKind::kObject) {
    if (!done()) Seek();
  }

  bool done() const { return position_ >= count_; }
  uint32_t position() const { return position_; }
  bool is_object() const { return is_object_; }
  std::string_view name() const { return name_value().string(); }
  JsonView name_value() const { return JsonView(at_); }
  JsonView value() const { return JsonView(SkipJsonItems(at_, is_object_ ? 1 : 0)); }
  void Next() {
    if (++position_ < run_end_) {
      at_ = SkipJsonItems(at_, is_object_ ? 2 : 1);
    } else if (!done()) {
      Seek();
    }
  }

 private:
  void Seek();

  JsonView container_;
  const char* at_ = nullptr;
  uint32_t position_;
  uint32_t run_end_ = 0;  // the position at which the contiguous items end
  uint32_t count_;
  bool is_object_;
};

// Orders two numbers exactly, whatever their forms: negative, zero or positive.
int CompareJsonNumbers(JsonView a, JsonView b);

// Deep equality; the order of members does not count.
enum class JsonNumbers : uint8_t { kByValue, kByKindAndValue };
bool JsonEquals(JsonView a, JsonView b, JsonNumbers numbers);

}  // namespace torc

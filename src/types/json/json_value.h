#pragma once

// JsonValue: owns a JSON value, which is what a key holds. A copy is O(1) and shares all bytes. A
// change copies what is shared on its way and edits the rest in place, so it costs the same few
// kilobytes of work whatever the size of the document.

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "types/json/json_node.h"

namespace torc {

class JsonValue {
 public:
  // Holds nothing; it may only be assigned to or tested.
  JsonValue() = default;
  // Takes over a reference to a chunk of one item.
  explicit JsonValue(JsonChunk* root) : root_(root) {}
  static JsonValue Sharing(JsonChunk* root) {
    if (root != nullptr) ShareCount::Add(root->refs);
    return JsonValue(root);
  }
  static JsonValue CopyOf(JsonView value) {
    return JsonValue(NewJsonChunk({value.item(), 1, value.is_node()}));
  }
  static JsonValue Boolean(bool value);
  static JsonValue Integer(int64_t value);
  static JsonValue Number(double value);
  static JsonValue String(std::string_view text);
  static JsonValue Empty(JsonKind container_kind);

  JsonValue(const JsonValue& other) : JsonValue(Sharing(other.root_)) {}
  JsonValue(JsonValue&& other) noexcept : root_(other.Release()) {}
  JsonValue& operator=(JsonValue other) noexcept {
    std::swap(root_, other.root_);
    return *this;
  }
  ~JsonValue() {
    if (root_ != nullptr) ReleaseJsonChunk(root_);
  }
  // Hands the reference to the caller.
  JsonChunk* Release() { return std::exchange(root_, nullptr); }

  explicit operator bool() const { return root_ != nullptr; }
  JsonView view() const { return JsonView(root_->data()); }

  // Each location must exist and hold a value of the right kind. The other arguments must not view
  // this value's own bytes. Limits of size and depth are the caller's to check.
  void Replace(JsonLocation location, JsonView value);
  void InsertElements(JsonLocation array, uint32_t position, const JsonItems& elements);
  // The object must lack that name.
  void AddMember(JsonLocation object, std::string_view name, JsonView value);
  void Erase(JsonLocation container, uint32_t position, uint32_t count);
  void AppendText(JsonLocation string, std::string_view text);

 private:
  JsonChunk* root_ = nullptr;
};

}  // namespace torc

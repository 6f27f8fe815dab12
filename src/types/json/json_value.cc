#include "types/json/json_value.h"

#include <array>
#include <string>

#include "types/json/json_builder.h"

namespace torc {
namespace {

struct JsonChange {
  enum class Kind : uint8_t { kReplace, kInsert, kErase, kAppendText };
  Kind kind;
  uint32_t position = 0;
  uint32_t erased_count = 0;
  JsonItems items = {};  // kAppendText: plain bytes
};

// An item within an unshared chunk.
struct ItemPlace {
  JsonChunk** chunk;
  size_t offset;

  const char* item() const { return (*chunk)->data() + offset; }
  JsonView view() const { return JsonView(item()); }
  // Overwrites the item; no reference count changes.
  void Write(std::string_view bytes) const {
    SpliceJsonChunk(chunk, offset, JsonItemBytes(item()), bytes);
    if (view().is_node()) (*chunk)->may_have_nodes = true;
  }
  void Write(JsonNodeHead* node) const {
    char bytes[9] = {static_cast<char>(JsonTag::kNode)};
    StoreLe(bytes + 1, reinterpret_cast<uintptr_t>(node));
    Write({bytes, sizeof(bytes)});
  }
  size_t OffsetOf(const char* at) const { return static_cast<size_t>(at - (*chunk)->data()); }
};

// Gives a packed container the head for its new contents. Returns by how much the head grew.
ptrdiff_t RewriteHead(ItemPlace container, ptrdiff_t added_bytes, int64_t added_count) {
  const JsonView old = container.view();
  const size_t old_head_bytes = JsonHeadBytes(container.item());
  const size_t body_bytes =
      JsonItemBytes(container.item()) - old_head_bytes + static_cast<size_t>(added_bytes);
  const std::string head =
      JsonContainerHead(old.kind(), body_bytes, static_cast<uint32_t>(old.size() + added_count));
  SpliceJsonChunk(container.chunk, container.offset, old_head_bytes, head);
  return std::ssize(head) - static_cast<ptrdiff_t>(old_head_bytes);
}

// The bytes of a packed value that a change replaces.
std::string_view ChangedRange(JsonView target, const JsonChange& change) {
  using enum JsonChange::Kind;
  if (change.kind == kReplace || change.kind == kAppendText) return target.item();
  const size_t stride = target.kind() == JsonKind::kObject ? 2 : 1;
  const char* const item = target.item().data();
  const char* const begin =
      change.position == target.size()
          ? item + JsonItemBytes(item)
          : SkipJsonItems(item + JsonHeadBytes(item), change.position * stride);
  return {begin, SkipJsonItems(begin, change.erased_count * stride)};
}

// Returns false, with nothing changed, if the result could not stay packed.
bool ChangePacked(ItemPlace top, JsonLocation location, const JsonChange& change) {
  using enum JsonChange::Kind;
  std::array<size_t, kJsonDepthMax + 1> containers;  // their offsets, outermost first
  size_t depth = 0;
  JsonView target = top.view();
  for (const uint32_t position : location) {
    containers[depth++] = top.OffsetOf(target.item().data());
    target = target.At(position);
  }
  const std::string_view old = ChangedRange(target, change);
  const size_t kept_bytes =
      top.view().item().size() - (change.kind == kAppendText ? 0 : old.size());
  const size_t head_growth_max = 2 * (depth + 1);
  const bool fits = kept_bytes + change.items.bytes.size() + head_growth_max <= kJsonPackedBytesMax;
  if (change.items.may_have_nodes || (!fits && change.kind != kErase)) return false;

  JsonBuilder joined;
  if (change.kind == kAppendText)
    joined.Name(std::string(target.string()).append(change.items.bytes));
  const std::string_view bytes =
      (change.kind == kAppendText ? joined.items(1) : change.items).bytes;
  int64_t added_count = 0;
  if (change.kind == kInsert || change.kind == kErase) {
    containers[depth++] = top.OffsetOf(target.item().data());
    added_count = int64_t{change.items.count} - change.erased_count;
  }
  ptrdiff_t added_bytes = std::ssize(bytes) - std::ssize(old);
  SpliceJsonChunk(top.chunk, top.OffsetOf(old.data()), old.size(), bytes);
  for (; depth > 0 && added_bytes != 0; added_count = 0)
    added_bytes += RewriteHead({top.chunk, containers[--depth]}, added_bytes, added_count);
  return true;
}

// The value's own children stay packed.
JsonNode* Unpacked(JsonView value) {
  if (value.kind() == JsonKind::kString) return JsonNode::NewString(value.string());
  const std::string_view body = value.item().substr(JsonHeadBytes(value.item().data()));
  SteadyPace steady;
  return JsonNode::NewContainer(value.kind(), {body, value.size()}, steady);
}

void PackAgain(ItemPlace place, JsonNode* node) {
  if (node->kind == JsonKind::kString) {
    place.Write(JsonValue::String(node->text()).view().item());
  } else {
    std::string bytes = JsonContainerHead(node->kind, node->packed_bytes, node->count);
    node->AppendItemsTo(&bytes);
    place.Write(bytes);
  }
  node->Release();
}

void ChangeItem(ItemPlace place, JsonLocation location, const JsonChange& change) {
  using enum JsonChange::Kind;
  const JsonView value = place.view();
  if (location.empty() && change.kind == kReplace) {
    if (change.items.may_have_nodes) RetainJsonNodes(change.items.bytes);
    if (value.is_node()) JsonNode::Of(value)->Release();
    return place.Write(change.items.bytes);
  }
  if (!value.is_node() && ChangePacked(place, location, change)) return;
  JsonNode* const node = value.is_node() ? JsonNode::Of(value)->Own() : Unpacked(value);
  if (!location.empty()) {
    node->EditValue(location[0], [&](JsonChunk** chunk, size_t offset) {
      ChangeItem({chunk, offset}, location.subspan(1), change);
    });
  } else if (change.kind == kInsert) {
    SteadyPace steady;
    node->Insert(change.position, change.items, steady);
  } else if (change.kind == kErase) {
    node->Erase(change.position, change.erased_count);
  } else {
    node->AppendText(change.items.bytes);
  }
  node->packed_bytes < kJsonNodeBytesMin ? PackAgain(place, node) : place.Write(node);
}

void ChangeRoot(JsonChunk** root, JsonLocation location, const JsonChange& change) {
  TORC_CHECK(location.size() <= kJsonDepthMax, "a document is no deeper than its limit");
  OwnJsonChunk(root);
  ChangeItem({root, 0}, location, change);
}

template <class Argument>
JsonValue BuiltBy(void (JsonBuilder::*add)(Argument), Argument argument) {
  JsonBuilder builder;
  (builder.*add)(argument);
  return builder.Finish();
}

}  // namespace

JsonValue JsonValue::Boolean(bool value) {
  return BuiltBy(&JsonBuilder::Boolean, value);
}

JsonValue JsonValue::Integer(int64_t value) {
  return BuiltBy(&JsonBuilder::Integer, value);
}

JsonValue JsonValue::Number(double value) {
  return BuiltBy(&JsonBuilder::Number, value);
}

JsonValue JsonValue::String(std::string_view text) {
  return BuiltBy(&JsonBuilder::String, text);
}

JsonValue JsonValue::Empty(JsonKind container_kind) {
  return JsonValue(NewJsonChunk({.bytes = JsonContainerHead(container_kind, 0, 0)}));
}

void JsonValue::Replace(JsonLocation location, JsonView value) {
  ChangeRoot(&root_, location,
             {.kind = JsonChange::Kind::kReplace, .items = {value.item(), 1, value.is_node()}});
}

void JsonValue::InsertElements(JsonLocation array, uint32_t position, const JsonItems& elements) {
  ChangeRoot(&root_, array,
             {.kind = JsonChange::Kind::kInsert, .position = position, .items = elements});
}

void JsonValue::AddMember(JsonLocation object, std::string_view name, JsonView value) {
  JsonBuilder member;
  member.Name(name);
  member.Value(value);
  InsertElements(object, view().At(object).size(), member.items(1));
}

void JsonValue::Erase(JsonLocation container, uint32_t position, uint32_t count) {
  ChangeRoot(&root_, container,
             {.kind = JsonChange::Kind::kErase, .position = position, .erased_count = count});
}

void JsonValue::AppendText(JsonLocation string, std::string_view text) {
  ChangeRoot(&root_, string, {.kind = JsonChange::Kind::kAppendText, .items = {.bytes = text}});
}

}  // namespace torc

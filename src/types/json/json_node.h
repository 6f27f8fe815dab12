#pragma once

// JsonNode: a JSON value that is too large to be packed. Nodes, their trees and their chunks are
// reference-counted, so copies of a document share all that neither has changed.
//
//   array, object   a CowTree of chunks of about 4 KB, weighted by their elements or members
//   string          one chunk of plain bytes
//
// An object keeps its members in the order of insertion. Its chunks have ascending ids, and after
// each id as many are left free as the chunk has members, so a chunk can always be split. The chunks
// whose ids share all but the lowest six bits are a *group*, which a split does not leave. An object
// with many members has an index from names to groups (json_name_index.h).
//
// Chunks are not merged: the worst case, one element in each, costs 32 bytes an element.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/pace.h"
#include "ds/cow_tree.h"
#include "types/json/json_name_index.h"
#include "types/json/json_view.h"

namespace torc {

// A node that shrinks below this is packed again. No smaller value therefore contains a node.
inline constexpr size_t kJsonNodeBytesMin = 4096;

// A run of items that somebody else owns.
struct JsonItems {
  std::string_view bytes = {};
  uint32_t count = 0;  // of elements or members
  bool may_have_nodes = false;
};

// --- Chunks. A new one has one owner, and takes a reference to each node among its items.
JsonChunk* NewJsonChunk(const JsonItems& items);
void ReleaseJsonChunk(JsonChunk* chunk);
// Copies the chunk if it is shared.
void OwnJsonChunk(JsonChunk** chunk);
// Replaces a range of an unshared chunk, which may move. No reference count changes.
void SpliceJsonChunk(JsonChunk** chunk, size_t offset, size_t old_bytes, std::string_view bytes);
inline size_t AllocatedBytesOf(const JsonChunk& chunk) {
  return AllocationSize(sizeof(JsonChunk) + chunk.size_bytes);
}
void RetainJsonNodes(std::string_view items);
void ReleaseJsonNodes(std::string_view items);

struct JsonPiece {
  JsonChunk* chunk;
  uint32_t count;  // of elements or members
  uint32_t id;     // objects only

  using Item = JsonPiece;
  static uint64_t Weight(const JsonPiece& piece) { return piece.count; }
  static void Retain(const JsonPiece& piece) { ShareCount::Add(piece.chunk->refs); }
  static void Release(const JsonPiece& piece) { ReleaseJsonChunk(piece.chunk); }
};

class JsonNode : public JsonNodeHead {
 public:
  using Pieces = CowTree<JsonPiece>;

  static JsonNode* NewContainer(JsonKind kind, const JsonItems& items, Pace& pace);
  static JsonNode* NewString(std::string_view text);
  static JsonNode* Of(JsonView value) { return static_cast<JsonNode*>(value.node()); }
  void Release();
  // Returns this node if it is unshared; else a copy, to which the caller's reference has moved.
  JsonNode* Own();

  std::string_view text() const { return {text_->data(), text_->size_bytes}; }
  // Returns the first item of the element or member at a position, and where its chunk ends.
  const char* Seek(uint32_t position, uint32_t* run_end) const;
  std::optional<JsonMember> Find(std::string_view name) const;
  // Appends the items of a container.
  void AppendItemsTo(std::string* out) const;

  // --- These require an unshared node.
  void AppendText(std::string_view more);
  // An object takes members only at its end, and only with names that it lacks.
  void Insert(uint32_t position, const JsonItems& items, Pace& pace);
  void Erase(uint32_t position, uint32_t erased_count);
  // Calls edit(JsonChunk**, offset) with the value at a position, in an unshared chunk. It must
  // leave one item in the value's place.
  template <class Edit>
  void EditValue(uint32_t position, Edit&& edit);

  // Frees an unshared node in steps, the first with `*place` 0. Nodes below it that would be freed
  // with it are added to `below` instead, with a reference. Returns whether there is more to do;
  // if not, Release is quick.
  bool FreeStep(uint64_t* place, std::vector<JsonNode*>* below);

 private:
  explicit JsonNode(JsonKind node_kind);
  ~JsonNode();

  size_t stride() const { return kind == JsonKind::kObject ? 2 : 1; }
  // Between these two, the piece's chunk is unshared and may be changed or moved.
  JsonPiece Open(Pieces::Cursor& at);
  void Close(Pieces::Cursor& at, JsonPiece piece);
  void Put(Pieces::Cursor& at, const JsonPiece& piece);
  void Split(Pieces::Cursor& at);
  void Append(const JsonItems& items, Pace& pace);
  size_t FittingCount(const JsonPiece& piece, const JsonItems& items, size_t* bytes) const;
  void CountIn(const JsonItems& items);
  void CountOut(std::string_view items);
  void CountTrees();

  // Calls visit(uint64_t) with the index's entry for each member of a chunk with this id.
  template <class Visit>
  void ForEachNameEntry(std::string_view members, uint32_t id, Visit&& visit) const;
  void BuildIndex(Pace& pace);
  void Renumber();

  Pieces pieces_;
  JsonNameIndex names_;    // empty unless it is an object with many members
  size_t tree_bytes_ = 0;  // the part of allocated_bytes that these two take
  JsonChunk* text_ = nullptr;
};

template <class Edit>
void JsonNode::EditValue(uint32_t position, Edit&& edit) {
  Pieces::Cursor at = pieces_.At(position);
  const size_t before = (position - pieces_.PositionOf(at) + 1) * stride() - 1;
  JsonPiece piece = Open(at);
  const char* const value = SkipJsonItems(piece.chunk->data(), before);
  const auto offset = static_cast<size_t>(value - piece.chunk->data());
  CountOut(JsonView(value).item());
  edit(&piece.chunk, offset);
  CountIn({JsonView(piece.chunk->data() + offset).item(), 1, true});
  Close(at, piece);
  CountTrees();
}

// Looks for a name among `count` contiguous members.
inline std::optional<JsonMember> FindJsonMember(const char* at, uint32_t count,
                                                std::string_view name) {
  // Names mostly differ in their last byte, which spares the call of memcmp. That of an empty name
  // is its tag.
  const char last = name.empty() ? '\0' : name.back();
  for (uint32_t i = 0; i < count; ++i) {
    const std::string_view own = JsonView(at).string();
    at = own.data() + own.size();
    if (at[-1] == last && own == name) return JsonMember{JsonView(at), i};
    at += JsonItemBytes(at);
  }
  return std::nullopt;
}

}  // namespace torc

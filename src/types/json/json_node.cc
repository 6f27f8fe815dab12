#include "types/json/json_node.h"

#include <algorithm>
#include <cstring>

namespace torc {
namespace {

constexpr size_t kChunkItemBytesMax = 4096 - sizeof(JsonChunk);
// These bound the linear search within a chunk.
constexpr uint32_t kChunkElementsMax = 256;
constexpr uint32_t kGroupMembersMax = 64;
constexpr uint32_t kUnindexedMembersMax = 128;

std::string_view ItemsOf(const JsonChunk& chunk) {
  return {chunk.data(), chunk.size_bytes};
}

// `count` items, after the first `skipped`.
std::string_view ItemRange(const char* items, size_t skipped, size_t count) {
  const char* const begin = SkipJsonItems(items, skipped);
  return {begin, SkipJsonItems(begin, count)};
}

template <class Visit>
void ForEachNodeIn(std::string_view items, Visit&& visit) {
  for (size_t at = 0; at < items.size(); at += JsonItemBytes(&items[at])) {
    if (const JsonView item(&items[at]); item.is_node()) visit(JsonNode::Of(item));
  }
}

uint32_t FirstIdOfNextGroup(uint32_t id) {
  return (id / kGroupMembersMax + 1) * kGroupMembersMax;
}

void SetChunkBytes(JsonChunk* chunk, size_t size_bytes) {
  TORC_CHECK(size_bytes <= INT32_MAX, "a chunk is smaller than 2 GB");
  chunk->size_bytes = size_bytes & INT32_MAX;
}

}  // namespace

JsonChunk* NewJsonChunk(const JsonItems& items) {
  auto* const chunk = new (Allocate(sizeof(JsonChunk) + items.bytes.size()))
      JsonChunk{.refs = 1, .size_bytes = 0, .may_have_nodes = items.may_have_nodes};
  SetChunkBytes(chunk, items.bytes.size());
  std::ranges::copy(items.bytes, chunk->data());
  if (items.may_have_nodes) RetainJsonNodes(items.bytes);
  return chunk;
}

void ReleaseJsonChunk(JsonChunk* chunk) {
  if (!ShareCount::Drop(chunk->refs)) return;
  if (chunk->may_have_nodes) ReleaseJsonNodes(ItemsOf(*chunk));
  Free(chunk);
}

void OwnJsonChunk(JsonChunk** chunk) {
  JsonChunk* const old = *chunk;
  if (ShareCount::IsOne(old->refs)) return;
  *chunk = NewJsonChunk({.bytes = ItemsOf(*old), .may_have_nodes = old->may_have_nodes != 0});
  ReleaseJsonChunk(old);
}

void SpliceJsonChunk(JsonChunk** chunk, size_t offset, size_t old_bytes, std::string_view bytes) {
  if (bytes.size() != old_bytes) {
    const size_t tail_bytes = (*chunk)->size_bytes - offset - old_bytes;
    const size_t size_bytes = offset + bytes.size() + tail_bytes;
    const auto resize = [&] {
      if (AllocationSize(sizeof(JsonChunk) + size_bytes) != AllocatedBytesOf(**chunk))
        *chunk = static_cast<JsonChunk*>(Reallocate(*chunk, sizeof(JsonChunk) + size_bytes));
      SetChunkBytes(*chunk, size_bytes);
    };
    if (bytes.size() > old_bytes) resize();
    char* const at = (*chunk)->data() + offset;
    std::memmove(at + bytes.size(), at + old_bytes, tail_bytes);
    if (bytes.size() < old_bytes) resize();
  }
  std::ranges::copy(bytes, (*chunk)->data() + offset);
}

void RetainJsonNodes(std::string_view items) {
  ForEachNodeIn(items, [](JsonNode* node) { ShareCount::Add(node->refs); });
}

void ReleaseJsonNodes(std::string_view items) {
  ForEachNodeIn(items, [](JsonNode* node) { node->Release(); });
}

JsonNode::JsonNode(JsonKind node_kind) {
  kind = node_kind;
  allocated_bytes = AllocationSize(sizeof(JsonNode));
}

JsonNode::~JsonNode() {
  if (text_ != nullptr) ReleaseJsonChunk(text_);
}

template <class Visit>
void JsonNode::ForEachNameEntry(std::string_view members, uint32_t id, Visit&& visit) const {
  const char* const end = members.data() + members.size();
  for (const char* at = members.data(); at < end; at = SkipJsonItems(at, 2))
    visit(names_.EntryOf(JsonView(at).string(), id / kGroupMembersMax));
}

JsonNode* JsonNode::NewContainer(JsonKind kind, const JsonItems& items, Pace& pace) {
  auto* const node = new JsonNode(kind);
  node->Insert(0, items, pace);
  return node;
}

JsonNode* JsonNode::NewString(std::string_view text) {
  auto* const node = new JsonNode(JsonKind::kString);
  node->text_ = NewJsonChunk({.bytes = text});
  node->packed_bytes = node->count = node->text_->size_bytes;
  node->allocated_bytes += AllocatedBytesOf(*node->text_);
  return node;
}

void JsonNode::Release() {
  if (ShareCount::Drop(refs)) delete this;
}

JsonNode* JsonNode::Own() {
  if (ShareCount::IsOne(refs)) return this;
  auto* const copy = new JsonNode(kind);
  copy->count = count;
  copy->packed_bytes = packed_bytes;
  copy->allocated_bytes = allocated_bytes;
  copy->pieces_ = pieces_.Clone();
  copy->names_ = names_.Clone();
  copy->tree_bytes_ = tree_bytes_;
  copy->text_ = text_;
  if (text_ != nullptr) ShareCount::Add(text_->refs);
  Release();
  return copy;
}

const char* JsonNode::Seek(uint32_t position, uint32_t* run_end) const {
  const Pieces::Cursor at = pieces_.At(position);
  const auto first = static_cast<uint32_t>(pieces_.PositionOf(at));
  *run_end = first + at.item().count;
  return SkipJsonItems(at.item().chunk->data(), (position - first) * stride());
}

std::optional<JsonMember> JsonNode::Find(std::string_view name) const {
  std::optional<JsonMember> member;
  const auto is_in = [&](const Pieces::Cursor& at) {
    member = FindJsonMember(at.item().chunk->data(), at.item().count, name);
    if (member) member->position += static_cast<uint32_t>(pieces_.PositionOf(at));
    return member.has_value();
  };
  if (names_.empty()) {
    for (Pieces::Cursor at = pieces_.Begin(); !at.at_end() && !is_in(at);) pieces_.Next(at);
    return member;
  }
  names_.Search(name, [&](uint32_t group) {
    const uint32_t id = group * kGroupMembersMax;
    Pieces::Cursor at = pieces_.LowerBound([&](const JsonPiece& piece) { return piece.id < id; });
    while (!at.at_end() && at.item().id - id < kGroupMembersMax && !is_in(at)) pieces_.Next(at);
    return member.has_value();
  });
  return member;
}

void JsonNode::AppendItemsTo(std::string* out) const {
  pieces_.ForEach([&](const JsonPiece& piece) { out->append(ItemsOf(*piece.chunk)); });
}

void JsonNode::AppendText(std::string_view more) {
  allocated_bytes -= AllocatedBytesOf(*text_);
  OwnJsonChunk(&text_);
  SpliceJsonChunk(&text_, text_->size_bytes, 0, more);
  packed_bytes = count = text_->size_bytes;
  allocated_bytes += AllocatedBytesOf(*text_);
}

JsonPiece JsonNode::Open(Pieces::Cursor& at) {
  // Replacing a piece with itself unshares the path to it; only then is the chunk's count telling.
  JsonPiece piece = at.item();
  pieces_.Replace(at, piece);
  allocated_bytes -= AllocatedBytesOf(*piece.chunk);
  OwnJsonChunk(&piece.chunk);
  return piece;
}

void JsonNode::Close(Pieces::Cursor& at, JsonPiece piece) {
  allocated_bytes += AllocatedBytesOf(*piece.chunk);
  pieces_.Replace(at, piece);
  if (piece.count > kChunkElementsMax ||
      (piece.count > 1 && piece.chunk->size_bytes > kChunkItemBytesMax)) {
    Split(at);
  }
}

void JsonNode::Put(Pieces::Cursor& at, const JsonPiece& piece) {
  allocated_bytes += AllocatedBytesOf(*piece.chunk);
  pieces_.Insert(at, piece);
}

// Halves a chunk, and the halves in turn if they are still too large.
void JsonNode::Split(Pieces::Cursor& at) {
  const uint64_t first = pieces_.PositionOf(at);
  JsonPiece left = Open(at);
  const uint32_t moved_count = left.count / 2;
  left.count -= moved_count;
  const std::string_view moved =
      ItemRange(left.chunk->data(), left.count * stride(), moved_count * stride());
  const JsonPiece right = {NewJsonChunk({.bytes = moved}), moved_count, left.id + left.count};
  right.chunk->may_have_nodes = left.chunk->may_have_nodes;  // the references move with the items
  SpliceJsonChunk(&left.chunk, left.chunk->size_bytes - moved.size(), moved.size(), {});
  Close(at, left);
  at = pieces_.At(first + left.count);
  Put(at, right);
  Close(at, Open(at));
}

// How many of the first elements or members go into the piece, and their bytes. A new chunk that
// cannot take all ends where the least of its allocation is wasted.
size_t JsonNode::FittingCount(const JsonPiece& piece, const JsonItems& items, size_t* bytes) const {
  const uint32_t count_max = kind == JsonKind::kObject
                                 ? kGroupMembersMax - piece.id % kGroupMembersMax
                                 : kChunkElementsMax;
  const size_t used_bytes = piece.count == 0 ? 0 : piece.chunk->size_bytes;
  struct {
    size_t count = 0;
    size_t bytes = 0;
    size_t cost_bytes = 1;
  } best;
  size_t fitting = 0;
  for (*bytes = 0; fitting < items.count && piece.count + fitting < count_max; ++fitting) {
    const size_t more = ItemRange(items.bytes.data() + *bytes, 0, stride()).size();
    if (used_bytes + *bytes + more > kChunkItemBytesMax && piece.count + fitting > 0) break;
    *bytes += more;
    const size_t cost_bytes = AllocationSize(sizeof(JsonChunk) + *bytes) + sizeof(JsonPiece);
    if (*bytes * best.cost_bytes >= best.bytes * cost_bytes)
      best = {fitting + 1, *bytes, cost_bytes};
  }
  if (piece.count > 0 || fitting == items.count) return fitting;
  *bytes = best.bytes;
  return best.count;
}

// Fills the last chunk, then new ones.
void JsonNode::Append(const JsonItems& items, Pace& pace) {
  JsonItems rest = items;
  const auto take = [&](JsonPiece& piece) {
    size_t bytes = 0;
    const auto taken_count = static_cast<uint32_t>(FittingCount(piece, rest, &bytes));
    const std::string_view taken = rest.bytes.substr(0, bytes);
    rest.bytes.remove_prefix(bytes);
    rest.count -= taken_count;
    piece.count += taken_count;
    if (!names_.empty())
      ForEachNameEntry(taken, piece.id, [&](uint64_t entry) { names_.Insert(entry); });
    return taken;
  };
  uint32_t next_id = 0;
  if (!pieces_.empty()) {
    Pieces::Cursor at = pieces_.At(pieces_.weight() - 1);
    JsonPiece last = Open(at);
    const std::string_view taken = take(last);
    SpliceJsonChunk(&last.chunk, last.chunk->size_bytes, 0, taken);
    if (items.may_have_nodes) last.chunk->may_have_nodes = true;
    Close(at, last);
    next_id = FirstIdOfNextGroup(last.id);
  }
  for (; rest.count > 0; next_id += kGroupMembersMax) {
    JsonPiece piece = {nullptr, 0, next_id};
    piece.chunk = NewJsonChunk({.bytes = take(piece)});
    piece.chunk->may_have_nodes = items.may_have_nodes;
    Pieces::Cursor end = pieces_.End();
    Put(end, piece);
    pace.Step(20 + piece.count);
  }
}

void JsonNode::Insert(uint32_t position, const JsonItems& items, Pace& pace) {
  if (items.may_have_nodes) RetainJsonNodes(items.bytes);
  CountIn(items);
  if (position == count) {
    const bool is_out_of_ids = kind == JsonKind::kObject && count > 0 &&
                               pieces_.At(count - 1).item().id > UINT32_MAX / 4 * 3;
    if (is_out_of_ids) Renumber();
    Append(items, pace);
  } else {
    Pieces::Cursor at = pieces_.At(position);
    const uint64_t before = position - pieces_.PositionOf(at);
    JsonPiece piece = Open(at);
    SpliceJsonChunk(&piece.chunk, ItemRange(piece.chunk->data(), 0, before).size(), 0, items.bytes);
    if (items.may_have_nodes) piece.chunk->may_have_nodes = true;
    piece.count += items.count;
    Close(at, piece);
  }
  count += items.count;
  if (kind == JsonKind::kObject && count > kUnindexedMembersMax && names_.empty()) BuildIndex(pace);
  CountTrees();
}

void JsonNode::Erase(uint32_t position, uint32_t erased_count) {
  count -= erased_count;
  if (count < kUnindexedMembersMax / 2) names_ = JsonNameIndex();
  while (erased_count > 0) {
    Pieces::Cursor at = pieces_.At(position);
    JsonPiece piece = at.item();
    const auto before = static_cast<uint32_t>(position - pieces_.PositionOf(at));
    const uint32_t here = std::min(erased_count, piece.count - before);
    erased_count -= here;
    const bool is_whole = here == piece.count;
    if (!is_whole) piece = Open(at);
    const std::string_view gone =
        ItemRange(piece.chunk->data(), before * stride(), here * stride());
    CountOut(gone);
    if (!names_.empty())
      ForEachNameEntry(gone, piece.id, [&](uint64_t entry) { names_.Erase(entry); });
    if (is_whole) {
      allocated_bytes -= AllocatedBytesOf(*piece.chunk);
      ReleaseJsonChunk(pieces_.Erase(at).chunk);
      continue;
    }
    ReleaseJsonNodes(gone);
    SpliceJsonChunk(&piece.chunk, static_cast<size_t>(gone.data() - piece.chunk->data()),
                    gone.size(), {});
    piece.count -= here;
    Close(at, piece);
  }
  CountTrees();
}

void JsonNode::CountIn(const JsonItems& items) {
  packed_bytes += items.bytes.size();
  if (!items.may_have_nodes) return;
  ForEachNodeIn(items.bytes, [&](const JsonNode* node) {
    packed_bytes += node->packed_bytes;
    allocated_bytes += node->allocated_bytes;
  });
}

void JsonNode::CountOut(std::string_view items) {
  packed_bytes -= items.size();
  ForEachNodeIn(items, [&](const JsonNode* node) {
    packed_bytes -= node->packed_bytes;
    allocated_bytes -= node->allocated_bytes;
  });
}

void JsonNode::CountTrees() {
  allocated_bytes -= tree_bytes_;
  tree_bytes_ = pieces_.size_bytes() + names_.size_bytes();
  allocated_bytes += tree_bytes_;
}

void JsonNode::BuildIndex(Pace& pace) {
  // Clients do not know the address.
  names_ = JsonNameIndex(static_cast<uint32_t>(reinterpret_cast<uintptr_t>(this) >> 4));
  std::vector<uint64_t> entries;
  entries.reserve(count);
  pieces_.ForEach([&](const JsonPiece& piece) {
    ForEachNameEntry(ItemsOf(*piece.chunk), piece.id,
                     [&](uint64_t entry) { entries.push_back(entry); });
    pace.Step(2 * piece.count);
  });
  names_.Fill(std::move(entries), pace);
}

// An object that is used as a queue runs through its ids in fifty million chunks.
void JsonNode::Renumber() {
  names_ = JsonNameIndex();
  uint32_t id = 0;
  for (Pieces::Cursor at = pieces_.Begin(); !at.at_end(); pieces_.Next(at)) {
    if (id % kGroupMembersMax + at.item().count > kGroupMembersMax) id = FirstIdOfNextGroup(id);
    const JsonPiece piece = {at.item().chunk, at.item().count, id};
    pieces_.Replace(at, piece);
    id += piece.count;
  }
}

bool JsonNode::FreeStep(uint64_t* place, std::vector<JsonNode*>* below) {
  constexpr size_t kItems = 32;
  if (*place >= count || kind == JsonKind::kString)
    return pieces_.FreeSome(kItems) || names_.FreeSome(kItems);
  // Nothing moves: this is how a tree tells which of its parts are unshared.
  bool is_own = false;
  const uint64_t end = pieces_.RelocateNodes(
      *place, [](void* node) { return node; }, &is_own);
  for (Pieces::Cursor at = pieces_.At(*place); is_own && *place < end; pieces_.Next(at)) {
    const JsonChunk& chunk = *at.item().chunk;
    *place += at.item().count;
    if (!chunk.may_have_nodes || !ShareCount::IsOne(chunk.refs)) continue;
    ForEachNodeIn(ItemsOf(chunk), [&](JsonNode* node) {
      if (!ShareCount::IsOne(node->refs)) return;
      ShareCount::Add(node->refs);
      below->push_back(node);
    });
  }
  *place = end;
  return true;
}

}  // namespace torc

#include "types/array/array.h"

#include <bit>
#include <new>

#include "base/bytes.h"
#include "base/check.h"
#include "base/share_count.h"

namespace torc {
namespace {

constexpr uint64_t kUnitsOfChange = 16;

}  // namespace

// The bytes follow.
struct ArrayElement::Block {
  uint32_t owners;
  size_t size_bytes;
};

ArrayElement ArrayElement::Make(uint64_t index, std::string_view value) {
  ArrayElement element{};
  element.index_ = index;
  if (value.size() < sizeof(cell_)) {
    element.cell_[0] = static_cast<char>(value.size() * 2 + 1);
    value.copy(element.cell_ + 1, value.size());
    return element;
  }
  auto* const made = new (Allocate(sizeof(Block) + value.size())) Block{1, value.size()};
  value.copy(reinterpret_cast<char*>(made + 1), value.size());
  StoreLe(element.cell_, std::bit_cast<uintptr_t>(made));
  return element;
}

ArrayElement::Block* ArrayElement::block() const {
  return cell_[0] % 2 != 0 ? nullptr : std::bit_cast<Block*>(LoadLe<uintptr_t>(cell_));
}

size_t ArrayElement::block_bytes() const {
  const Block* const own = block();
  return own == nullptr ? 0 : AllocationSize(sizeof(Block) + own->size_bytes);
}

std::string_view ArrayElement::value() const {
  const Block* const own = block();
  if (own == nullptr) return {cell_ + 1, static_cast<size_t>(cell_[0] / 2)};
  return {reinterpret_cast<const char*>(own + 1), own->size_bytes};
}

void ArrayElement::Retain(const ArrayElement& element) {
  if (Block* const own = element.block()) ShareCount::Add(own->owners);
}

void ArrayElement::Release(const ArrayElement& element) {
  Block* const own = element.block();
  if (own != nullptr && ShareCount::Drop(own->owners)) Free(own);
}

ArrayValue ArrayValue::Clone() const {
  ArrayValue clone;
  clone.next_index = next_index;
  clone.elements_ = elements_.Clone();
  clone.block_bytes_ = block_bytes_;
  return clone;
}

ArrayValue::Tree::Cursor ArrayValue::Seek(uint64_t index) const {
  return elements_.LowerBound(
      [index](const ArrayElement& element) { return element.index() < index; });
}

uint64_t ArrayValue::length() const {
  Tree::Cursor at = elements_.End();
  return elements_.Prev(at) ? at.item().index() + 1 : 0;
}

uint64_t ArrayValue::CountIn(IndexRange range) const {
  return elements_.PositionOf(Seek(range.high() + 1)) - elements_.PositionOf(Seek(range.low()));
}

size_t ArrayValue::size_bytes() const {
  return AllocationSize(sizeof(ArrayValue)) + elements_.size_bytes() + block_bytes_;
}

std::optional<std::string_view> ArrayValue::Get(uint64_t index) const {
  const Tree::Cursor at = Seek(index);
  if (at.at_end() || at.item().index() != index) return std::nullopt;
  return at.item().value();
}

std::optional<uint64_t> ArrayValue::FirstIn(IndexRange range) const {
  std::optional<uint64_t> first;
  ForEachIn(range, [&](const ArrayElement& element) {
    first = element.index();
    return false;
  });
  return first;
}

void ArrayValue::Drop(const ArrayElement& element) {
  block_bytes_ -= element.block_bytes();
  ArrayElement::Release(element);
}

bool ArrayValue::Set(uint64_t index, std::string_view value) {
  const ArrayElement element = ArrayElement::Make(index, value);
  block_bytes_ += element.block_bytes();
  Tree::Cursor at = Seek(index);
  const bool is_free = at.at_end() || at.item().index() != index;
  is_free ? elements_.Insert(at, element) : Drop(elements_.Replace(at, element));
  return is_free;
}

uint64_t ArrayValue::Remove(IndexRange range, Pace& pace) {
  const uint64_t count_before = count();
  for (Tree::Cursor at = Seek(range.low()); !at.at_end() && at.item().index() <= range.high();) {
    Drop(elements_.Erase(at));
    pace.Step(kUnitsOfChange);
  }
  return count_before - count();
}

bool ArrayValue::FitsRing(uint64_t size) const {
  const uint64_t span = length();
  const bool has_wrapped = next_index != 0 && next_index < span;
  return size == span || (size > span && !has_wrapped);
}

ArrayValue ArrayValue::Unrolled(uint64_t size, Pace& pace) const {
  const uint64_t span = length();
  TORC_CHECK(span > 0, "an array that is unrolled has elements");
  uint64_t oldest = next_index % span;
  ArrayValue unrolled;
  for (; unrolled.next_index < std::min(size, span); ++unrolled.next_index) {
    const uint64_t before = (oldest == 0 ? span : oldest) - 1;
    if (!Get(before)) break;
    oldest = before;
    pace.Step(kUnitsOfChange);
  }
  for (uint64_t i = 0; i < unrolled.next_index; ++i, oldest = (oldest + 1) % span) {
    ArrayElement element = Seek(oldest).item();
    element.index_ = i;
    ArrayElement::Retain(element);
    unrolled.block_bytes_ += element.block_bytes();
    Tree::Cursor end = unrolled.elements_.End();
    unrolled.elements_.Insert(end, element);
    pace.Step(kUnitsOfChange);
  }
  return unrolled;
}

bool ArrayValue::Relocate(BlockMover& mover, uint64_t* place, size_t items_max) {
  for (const uint64_t begin = *place; *place < count() && *place - begin < items_max;) {
    bool own = false;
    const uint64_t end = elements_.RelocateNodes(
        *place, [&](void* node) { return mover.Move(node); }, &own);
    for (; own && *place < end; ++*place) {
      Tree::Cursor at = elements_.At(*place);
      ArrayElement element = at.item();
      void* const moved = mover.MoveUnshared(element.block());
      if (moved == element.block()) continue;
      StoreLe(element.cell_, std::bit_cast<uintptr_t>(moved));
      elements_.Replace(at, element);
    }
    *place = end;
  }
  return *place < count();
}

void ArrayValue::CheckInvariants() const {
  elements_.CheckInvariants();
  uint64_t index_min = 0;
  size_t bytes = 0;
  elements_.ForEach([&](const ArrayElement& element) {
    TORC_CHECK(element.index() >= index_min, "indexes ascend");
    TORC_CHECK(element.index() <= kArrayIndexMax, "an array's length has 64 bits");
    index_min = element.index() + 1;
    bytes += element.block_bytes();
  });
  TORC_CHECK(bytes == block_bytes_, "an array knows the memory of its values");
}

}  // namespace torc

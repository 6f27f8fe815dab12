#include "available/packed_map.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/bytes.h"
#include "base/memory.h"
#include "base/prefetch.h"

namespace torc::available {
namespace {

constexpr size_t kBlockBytesMax = 768;

struct PackedRecord {
  size_t shared;
  std::string_view rest;
  std::string_view value;
  size_t value_at;  // the offset of its length
  size_t end;
};

inline PackedRecord RecordAt(const PackedMap::Block& block, size_t offset) {
  const char* at = block.data() + offset;
  const size_t shared = ReadVarint(at);
  const size_t rest_bytes = ReadVarint(at);
  const std::string_view rest(at, rest_bytes);
  at += rest_bytes;
  const auto value_at = static_cast<size_t>(at - block.data());
  const size_t value_bytes = ReadVarint(at);
  return {shared,
          rest,
          {at, value_bytes},
          value_at,
          static_cast<size_t>(at - block.data()) + value_bytes};
}

void PutPackedName(size_t shared, std::string_view rest, std::string* out) {
  ByteWriter writer(out);
  writer.Varint(shared);
  writer.Blob(rest);
}

// As std::string::replace, but the block keeps no room to spare.
void Splice(PackedMap::Block* block, size_t from, size_t to, std::string_view bytes) {
  const size_t size = block->size() - (to - from) + bytes.size();
  if (size <= block->capacity() && size > block->capacity() / 4 * 3) {
    block->replace(from, to - from, bytes);
    return;
  }
  PackedMap::Block fitted;
  fitted.reserve(AllocationSize(size + 1) - 1);
  fitted.append(*block, 0, from).append(bytes).append(*block, to);
  block->swap(fitted);
}

}  // namespace

std::string_view PackedMap::Headed::FirstName() const {
  const char* at = block->data() + 1;
  const size_t size = ReadVarint(at);
  return {at, size};
}

PackedMap::Sought::Sought(std::string_view given) : name(given) {
  name.copy(reinterpret_cast<char*>(head.data()), sizeof(head));
  for (uint64_t& word : head) word = __builtin_bswap64(word);
}

int PackedMap::Headed::Compare(const Sought& sought) const {
  for (size_t i = 0; i < head.size(); ++i) {
    if (head[i] != sought.head[i]) return head[i] < sought.head[i] ? -1 : 1;
  }
  return FirstName().compare(sought.name);
}

[[gnu::flatten]] PackedMap::Blocks::const_iterator PackedMap::Locate(std::string_view name) const {
  if (blocks_.size() <= 1) return blocks_.begin();
  const auto behind = blocks_.upper_bound(Sought(name));
  return behind == blocks_.begin() ? behind : std::prev(behind);
}

void PackedMap::PrefetchFirst() const {
  if (!blocks_.empty()) PrefetchLine(blocks_.begin()->block.get());
}

const PackedMap::Block* PackedMap::BlockFor(std::string_view name) const {
  return blocks_.empty() ? nullptr : Locate(name)->block.get();
}

void PackedMap::Prefetch(const Block& block) {
  constexpr size_t kLineBytes = 64;
  for (size_t at = 0; at < std::min(block.size(), kBlockBytesMax); at += kLineBytes)
    PrefetchLine(block.data() + at);
}

PackedMap::Place PackedMap::Find(std::string_view name) const {
  Place place{.block = Locate(name)};
  if (blocks_.empty()) return place;
  const Block& block = *place.block->block;
  Prefetch(block);
  while (place.offset < block.size()) {
    const PackedRecord record = RecordAt(block, place.offset);
    place.shared_after = record.shared;
    // The record before is smaller than the name. So is this one if it shares more with that.
    if (record.shared < place.shared_before) break;
    if (record.shared == place.shared_before) {
      const std::string_view rest = name.substr(record.shared);
      const auto [own, other] = std::ranges::mismatch(rest, record.rest);
      place.shared_after += static_cast<size_t>(own - rest.begin());
      place.is_found = own == rest.end() && other == record.rest.end();
      if (place.is_found) place.value = record.value;
      if (own == rest.end()) break;
      if (other != record.rest.end() && static_cast<uint8_t>(*own) < static_cast<uint8_t>(*other))
        break;
      place.shared_before = place.shared_after;
    }
    place.offset = record.end;
  }
  return place;
}

void PackedMap::Put(const Place& place, std::string_view name, std::string_view value,
                    OnMoved on_moved) {
  std::unique_ptr<Block> first = blocks_.empty() ? std::make_unique<Block>() : nullptr;
  Block* const block = first != nullptr ? first.get() : place.block->block.get();
  if (place.is_found && place.value.size() == value.size()) {
    std::ranges::copy(value, block->begin() + (place.value.data() - block->data()));
    return;
  }
  std::string bytes;
  bytes.reserve(2 * name.size() + value.size());
  PutPackedName(place.shared_before, name.substr(place.shared_before), &bytes);
  ByteWriter(&bytes).Blob(value);
  size_t end = place.offset;
  if (end < block->size()) {
    const PackedRecord next = RecordAt(*block, end);
    end = place.is_found ? next.end : next.value_at;
    if (!place.is_found)
      PutPackedName(place.shared_after, next.rest.substr(place.shared_after - next.shared), &bytes);
  }
  Splice(block, place.offset, end, bytes);
  if (first != nullptr) {
    blocks_.emplace(std::move(first));
  } else if (place.offset == 0) {
    place.block->Renew();
  }
  if (!place.is_found) {
    ++size_;
    on_moved(name, nullptr, block);
  }
  if (block->size() > kBlockBytesMax) Split(block, on_moved);
}

void PackedMap::Split(Block* block, OnMoved on_moved) {
  PackedRecord record = RecordAt(*block, 0);
  // A long key is repeated in each block, so its members get larger ones.
  if (record.end == block->size() || block->size() < kBlockBytesMax + 2 * record.rest.size())
    return;
  const size_t middle = (block->size() + record.rest.size()) / 2;
  std::string name(record.rest);
  size_t offset = 0;
  do {
    offset = record.end;
    record = RecordAt(*block, offset);
    name.erase(record.shared).append(record.rest);
  } while (record.end < middle);
  auto second = std::make_unique<Block>();
  PutPackedName(0, name, second.get());
  Splice(second.get(), second->size(), second->size(),
         std::string_view(*block).substr(record.value_at));
  Splice(block, offset, block->size(), {});
  ForEachIn(*second, [&](std::string_view moved, std::string_view, const Block& to) {
    on_moved(moved, block, &to);
    return true;
  });
  blocks_.emplace(std::move(second));
}

void PackedMap::Erase(const Place& place, std::string_view name) {
  --size_;
  Block* const block = place.block->block.get();
  const PackedRecord own = RecordAt(*block, place.offset);
  if (own.end == block->size()) {
    if (place.offset > 0) return Splice(block, place.offset, own.end, {});
    blocks_.erase(place.block);
    return;
  }
  const PackedRecord next = RecordAt(*block, own.end);
  const size_t shared = std::min(own.shared, next.shared);
  std::string bytes;
  PutPackedName(shared, std::string(name.substr(shared, next.shared - shared)).append(next.rest),
                &bytes);
  Splice(block, place.offset, next.value_at, bytes);
  if (place.offset == 0) place.block->Renew();
}

void PackedMap::ForEachFrom(std::string_view first, size_t prefix_bytes, Visit visit) const {
  const Place place = Find(first);
  size_t offset = place.offset;
  if (blocks_.empty() || (offset < place.block->block->size() && place.shared_after < prefix_bytes))
    return;
  std::string name(first);
  for (auto block = place.block; block != blocks_.end(); ++block, offset = 0) {
    while (offset < block->block->size()) {
      const PackedRecord record = RecordAt(*block->block, offset);
      name.erase(record.shared).append(record.rest);
      if (!name.starts_with(first.substr(0, prefix_bytes)) ||
          !visit(name, record.value, *block->block))
        return;
      offset = record.end;
    }
  }
}

void PackedMap::ForEachIn(const Block& block, Visit visit) {
  std::string name;
  for (size_t offset = 0; offset < block.size();) {
    const PackedRecord record = RecordAt(block, offset);
    if (!visit(name.erase(record.shared).append(record.rest), record.value, block)) return;
    offset = record.end;
  }
}

}  // namespace torc::available

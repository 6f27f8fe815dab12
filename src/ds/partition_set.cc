#include "ds/partition_set.h"

#include <algorithm>
#include <cstring>

namespace torc {

static_assert(std::endian::native == std::endian::little, "words and bytes have the same order");

PartitionSet PartitionSet::All(size_t count) {
  PartitionSet all;
  all.words_.assign(count / kWordBits, UINT64_MAX);
  if (count % kWordBits != 0) all.words_.push_back((uint64_t{1} << count % kWordBits) - 1);
  return all;
}

PartitionSet PartitionSet::FromBytes(std::string_view bytes, size_t count) {
  PartitionSet set = All(count);
  for (uint64_t& word : set.words_) {
    uint64_t given = 0;
    const size_t size = std::min(bytes.size(), sizeof(given));
    if (size > 0) std::memcpy(&given, bytes.data(), size);
    bytes.remove_prefix(size);
    word &= given;
  }
  return set;
}

std::string PartitionSet::ToBytes(size_t count) const {
  std::string bytes(BytesFor(count), '\0');
  const size_t size = std::min(bytes.size(), words_.size() * sizeof(uint64_t));
  if (size > 0) std::memcpy(bytes.data(), words_.data(), size);
  return bytes;
}

size_t PartitionSet::size() const {
  size_t count = 0;
  for (const uint64_t word : words_) count += static_cast<size_t>(std::popcount(word));
  return count;
}

bool PartitionSet::Intersects(const PartitionSet& other) const {
  for (size_t i = 0; i < words_.size(); ++i) {
    if ((words_[i] & other.WordAt(i)) != 0) return true;
  }
  return false;
}

bool PartitionSet::Includes(const PartitionSet& other) const {
  for (size_t i = 0; i < other.words_.size(); ++i) {
    if ((other.words_[i] & ~WordAt(i)) != 0) return false;
  }
  return true;
}

void PartitionSet::Add(PartitionId partition) {
  const size_t word = partition.value() / kWordBits;
  if (word >= words_.size()) words_.resize(word + 1);
  words_[word] |= BitOf(partition);
}

void PartitionSet::Remove(PartitionId partition) {
  if (Has(partition)) words_[partition.value() / kWordBits] &= ~BitOf(partition);
}

void PartitionSet::AddAll(const PartitionSet& other) {
  words_.resize(std::max(words_.size(), other.words_.size()));
  for (size_t i = 0; i < other.words_.size(); ++i) words_[i] |= other.words_[i];
}

void PartitionSet::RemoveAll(const PartitionSet& other) {
  for (size_t i = 0; i < words_.size(); ++i) words_[i] &= ~other.WordAt(i);
}

PartitionSet PartitionSet::operator&(const PartitionSet& other) const {
  PartitionSet both = *this;
  for (size_t i = 0; i < words_.size(); ++i) both.words_[i] &= other.WordAt(i);
  return both;
}

}  // namespace torc

#pragma once

// VectorSlots: the vectors of an index, each in a numbered slot. Freed slots are reused.
//
//     free ─Add─► unlinked ─MarkLinked─► linked ─Bury─► dead ─BeginSweep─► doomed ─Release─► free
//
// An unlinked vector is in a list that searches scan. A FLAT index never links, and a vector that
// the graph has not seen is released at once.

#include <cstdint>
#include <string_view>

#include "types/search/vectors/paged_records.h"
#include "types/search/vectors/vector_space.h"

namespace torc {

using VectorSlot = uint32_t;
inline constexpr VectorSlot kNoVectorSlot = UINT32_MAX;

class VectorSlots {
 public:
  explicit VectorSlots(const VectorOptions& options)
      : space_(options),
        release_record_(options.release_record),
        vectors_(borrows() ? sizeof(const char*) : space_.record_bytes()) {}
  ~VectorSlots();

  VectorSlot Add(uint32_t document, std::string_view bytes);
  // Exchanges a borrowed record for another with the same vector.
  void Exchange(VectorSlot slot, const char* record);
  void MarkLinked(VectorSlot slot);
  // Of a linked or an unlinked vector.
  void Bury(VectorSlot slot);
  // All dead vectors become doomed, in constant time. None is doomed before.
  void BeginSweep();
  // Of an unlinked or a doomed vector.
  void Release(VectorSlot slot);
  // Forgets all vectors and frees a page; false if there is none.
  bool FreePage();

  bool IsUnlinked(VectorSlot slot) const { return entry(slot).state == State::kUnlinked; }
  bool IsLinked(VectorSlot slot) const { return entry(slot).state == State::kLinked; }
  bool IsLive(VectorSlot slot) const { return IsLinked(slot) || IsUnlinked(slot); }
  bool IsDead(VectorSlot slot) const { return entry(slot).state == dead_; }
  bool IsDoomed(VectorSlot slot) const { return entry(slot).state == doomed_; }

  const VectorSpace& space() const { return space_; }
  uint32_t document(VectorSlot slot) const { return entry(slot).document; }
  // Valid until the next Add.
  const char* vector(VectorSlot slot) const {
    return borrows() ? *vectors_.At<const char*>(slot) : vectors_.At(slot);
  }
  double Distance(const char* query, VectorSlot slot) const {
    return space_.Distance(query, vector(slot));
  }
  VectorSlot unlinked(uint32_t index) const { return *unlinked_.At<VectorSlot>(index); }

  uint32_t end() const { return end_; }  // all slots are below it
  uint32_t unlinked_count() const { return unlinked_count_; }
  uint32_t linked_count() const { return linked_count_; }
  uint32_t dead_count() const { return dead_count_; }
  size_t allocated_bytes() const {
    return vectors_.allocated_bytes() + entries_.allocated_bytes() + unlinked_.allocated_bytes();
  }

 private:
  enum class State : uint8_t { kFree, kUnlinked, kLinked, kRemovedEven, kRemovedOdd };
  struct Entry {
    uint32_t document;
    uint32_t position;  // unlinked: in unlinked_; free: the next free slot
    State state;
  };

  bool borrows() const { return release_record_ != nullptr; }
  Entry& entry(VectorSlot slot) const { return *entries_.At<Entry>(slot); }
  void ChangeState(VectorSlot slot, State state);
  // Gives back the borrowed records of the last few slots; false if there were none.
  bool ReleaseLastRecords();

  VectorSpace space_;
  void (*release_record_)(const char* record);
  PagedRecords vectors_;  // records, or pointers to borrowed ones
  PagedRecords entries_{sizeof(Entry)};
  PagedRecords unlinked_{sizeof(VectorSlot)};
  uint32_t end_ = 0;
  VectorSlot first_free_ = kNoVectorSlot;
  uint32_t unlinked_count_ = 0;
  uint32_t linked_count_ = 0;
  uint32_t dead_count_ = 0;
  // The two states of removed vectors swap their meanings with each sweep.
  State dead_ = State::kRemovedEven;
  State doomed_ = State::kRemovedOdd;
};

}  // namespace torc

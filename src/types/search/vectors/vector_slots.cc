#include "types/search/vectors/vector_slots.h"

#include <utility>

#include "base/check.h"

namespace torc {

VectorSlots::~VectorSlots() {
  while (ReleaseLastRecords()) {
  }
}

VectorSlot VectorSlots::Add(uint32_t document, std::string_view bytes) {
  VectorSlot slot = first_free_;
  if (slot != kNoVectorSlot) {
    first_free_ = entry(slot).position;
  } else {
    TORC_CHECK(end_ != kNoVectorSlot, "fewer than 2^32 vectors in a shard");
    slot = end_++;
    vectors_.Reserve(end_);
    entries_.Reserve(end_);
  }
  if (borrows()) {
    *vectors_.At<const char*>(slot) = bytes.data();
    document = slot;
  } else {
    space_.Prepare(bytes, vectors_.At(slot));
  }
  entry(slot) = {.document = document, .position = unlinked_count_, .state = State::kUnlinked};
  unlinked_.Reserve(size_t{unlinked_count_} + 1);
  *unlinked_.At<VectorSlot>(unlinked_count_++) = slot;
  return slot;
}

void VectorSlots::Exchange(VectorSlot slot, const char* record) {
  release_record_(std::exchange(*vectors_.At<const char*>(slot), record));
}

void VectorSlots::ChangeState(VectorSlot slot, State state) {
  Entry& changed = entry(slot);
  if (changed.state == State::kUnlinked) {
    const VectorSlot last = unlinked(--unlinked_count_);
    *unlinked_.At<VectorSlot>(changed.position) = last;
    entry(last).position = changed.position;
  }
  if (changed.state == State::kLinked) --linked_count_;
  changed.state = state;
}

void VectorSlots::MarkLinked(VectorSlot slot) {
  ChangeState(slot, State::kLinked);
  ++linked_count_;
}

void VectorSlots::Bury(VectorSlot slot) {
  ChangeState(slot, dead_);
  ++dead_count_;
}

void VectorSlots::BeginSweep() {
  std::swap(dead_, doomed_);
  dead_count_ = 0;
}

void VectorSlots::Release(VectorSlot slot) {
  if (borrows()) release_record_(vector(slot));
  ChangeState(slot, State::kFree);
  entry(slot).position = std::exchange(first_free_, slot);
}

bool VectorSlots::ReleaseLastRecords() {
  constexpr int kRecordsPerSlice = 128;
  if (!borrows() || end_ == 0) return false;
  for (int i = 0; i < kRecordsPerSlice && end_ > 0; ++i) {
    if (entry(--end_).state != State::kFree) release_record_(vector(end_));
  }
  return true;
}

bool VectorSlots::FreePage() {
  unlinked_count_ = linked_count_ = dead_count_ = 0;
  first_free_ = kNoVectorSlot;
  if (ReleaseLastRecords()) return true;
  end_ = 0;
  return vectors_.FreePage() || entries_.FreePage() || unlinked_.FreePage();
}

}  // namespace torc

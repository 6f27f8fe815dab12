#pragma once

// PartPrefetcher: brings what a batch's commands will read of collections towards the cache, once their
// entries are there. A value's box is one miss behind its entry, and what the box leads to is another:
// each is asked for of many commands at once, so that the misses overlap.

#include <array>
#include <cstddef>
#include <span>
#include <string_view>

#include "base/prefetch.h"
#include "store/keyspace.h"

namespace torc {

class PartPrefetcher {
 public:
  explicit PartPrefetcher(const Keyspace* keyspace) : keyspace_(keyspace) {}

  // `part`: a field or member of its value, or empty. It must live until Finish.
  void Add(const Entry* entry, const std::string_view* part) {
    if (entry == nullptr || !entry->boxed() || entry->value_box() == nullptr) return;
    boxes_[count_] = entry->value_box();
    wanted_[count_] = {entry, part};
    if (++count_ == kTogether) Finish();
  }
  void Finish() {
    // A command that lets others run may have a value in its hands, and the entry what it was before.
    if (keyspace_->locks().locks_keys()) count_ = 0;
    FetchBlocks<const void>(std::span(boxes_).first(count_));
    for (const auto& [entry, part] : std::span(wanted_).first(count_)) {
      const auto prefetch_part = keyspace_->ops(*entry).prefetch_part;
      if (prefetch_part != nullptr) prefetch_part(*entry, *part);
    }
    count_ = 0;
  }

 private:
  static constexpr size_t kTogether = 64;
  struct Wanted {
    const Entry* entry;
    const std::string_view* part;
  };

  const Keyspace* keyspace_;
  size_t count_ = 0;
  std::array<const void*, kTogether> boxes_;
  std::array<Wanted, kTogether> wanted_;
};

}  // namespace torc

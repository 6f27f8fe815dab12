#pragma once

// MetadataHold: a shard's side of the cluster's lock on users, libraries and indexes
// (admin/metadata_lock.h). It asks for the lock when a command wants it, and gives it back between commands.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "node/shared/replica_post.h"

namespace torc::cluster {

inline constexpr std::string_view kMetadataIsLocked =
    "TRYAGAIN Users, functions and indexes cannot be changed now: most nodes cannot be reached, or "
    "another one is changing them. Nothing was changed";

class MetadataHold {
 public:
  static constexpr int64_t kPatienceUs = 10'000'000;

  // `post` must outlive it.
  explicit MetadataHold(ReplicaPost* post) : post_(post) {}

  // kHeld lasts until the next Look, or from Pin to Unpin.
  enum class Answer : uint8_t { kHeld, kLater, kUnavailable };
  Answer Want(MonoUs now);
  void Pin() { ++pin_count_; }
  void Unpin() { --pin_count_; }
  // The process has followed all earlier changes.
  void Grant(uint64_t ticket, MonoUs now);
  // Between commands: gives the lock back if that is due.
  void Look(MonoUs now);
  MonoUs due() const { return ticket_ == 0 || pin_count_ > 0 ? MonoUs(INT64_MAX) : until_; }
  // 0: the shard does not hold the lock.
  uint64_t ticket() const { return ticket_; }

 private:
  void Ask();

  ReplicaPost* post_;
  uint64_t ticket_ = 0;
  bool has_asked_ = false;
  size_t pin_count_ = 0;
  MonoUs until_;
  std::optional<MonoUs> first_used_at_;  // since the grant
  std::optional<MonoUs> wanted_since_;   // in vain
};

}  // namespace torc::cluster

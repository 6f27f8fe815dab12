#pragma once

// PackingJob: packs one value of a keyspace, or packs it anew. A long one takes several steps, between
// which anything may happen to its key.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "store/keyspace.h"
#include "store/packing/dictionary_shelf.h"
#include "store/packing/packed_entry.h"
#include "store/packing/text_packer.h"

namespace torc {

// A key that a lap has seen. Its entry may be another by now, or gone.
struct PackingPlace {
  DbIndex db;
  PartitionId partition;
  uint64_t hash = 0;
};

class PackingJob {
 public:
  // What one step packs: up to 0.5 ms with PackingEffort::kThorough.
  static constexpr size_t kStepBytes = size_t{16} << 10;
  // What one step flattens of a type other than strings.
  static constexpr size_t kFlatBytesMax = size_t{64} << 10;
  // What one step unpacks. A longer value is never packed anew, and so has no dictionary, which would gain it little.
  static constexpr size_t kRepackedBytesMax = size_t{512} << 10;

  // `entry`: the one at that place now. The keyspace must outlive the job.
  PackingJob(Keyspace* keyspace, PackingPlace place, Entry* entry);
  ~PackingJob();
  PackingJob(const PackingJob&) = delete;
  PackingJob& operator=(const PackingJob&) = delete;

  // Nothing if the value has no flat form. Then, or in the place of Begin, call LeavePlain.
  const std::optional<FlatValue>& value() const { return value_; }
  bool is_new() const { return is_new_; }
  bool is_long() const { return held_ != nullptr; }  // it takes several steps
  bool is_thorough() const { return effort_ == PackingEffort::kThorough; }
  bool has_left_plain() const { return has_left_plain_; }
  // The value is plain, or becomes so, and laps pass over it until there is a new dictionary.
  void LeavePlain();

  // The packer serves this job until that is done.
  void Begin(DictionaryShelf::Advice advice, PackingEffort effort, TextPacker& packer);
  // Returns true when the job is done.
  bool Step(TextPacker& packer);

 private:
  Entry* EntryIfUnchanged() const;
  KeyRef KeyOf(const Entry& entry) const { return {entry.key(), place_.hash, place_.partition}; }
  DictionaryId dictionary() const;
  void Finish();

  Keyspace* keyspace_;
  PackingPlace place_;
  bool is_new_;
  Entry* entry_;           // as of this step
  Entry* held_ = nullptr;  // of a long value: a copy that shares it, and so keeps it as it is
  PlainEntry plain_;
  std::string scratch_;
  std::optional<FlatValue> value_;
  DictionaryShelf::Advice advice_;
  PackingEffort effort_ = PackingEffort::kQuick;
  bool has_left_plain_ = false;
  std::string stored_;
};

}  // namespace torc

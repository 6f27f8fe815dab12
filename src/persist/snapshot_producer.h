#pragma once

// SnapshotProducer: one shard's keys of one instant as RDB records, made in slices on the shard's
// own thread while commands go on. Between slices, whatever is about to change is written first
// (see store/snapshot_walk.h).
//
// The records stand for themselves: TakeBytes may be written behind one another's, also those of
// several shards, since each begins with the database it is about. The frame around them (magic,
// fields, end, checksum) is persist/rdb_frame.h's.
//
// The instant is the constructor: the snapshot holds what every effect emitted before had done, and
// nothing of those after.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include "base/buffer.h"
#include "persist/rdb_writer.h"
#include "store/keyspace.h"

namespace torc {

// What of an entry's access clock goes along with the key: what the eviction policy looks at.
enum class RdbAccess : uint8_t { kNone, kIdleTime, kFrequency };

struct SnapshotOptions {
  bool compress = true;
  RdbAccess access = RdbAccess::kNone;
  RdbDialect dialect = RdbDialect::kOwn;
  bool with_system = false;  // kSystemDb goes along
  bool walks = true;  // false: its owner shows it the entries (Visit), and it takes no snapshot
};

// One entry as a record: expiry, access, type, key, value; behind it the deadlines of its parts.
void WriteRdbRecord(const Keyspace& keyspace, const Entry& entry, RdbAccess access,
                    RdbWriter& writer, RdbDialect dialect = RdbDialect::kOwn);

// What follows the key in such a record.
void WriteRdbValue(const TypeOps& ops, const Entry& entry, RdbWriter& writer);

class SnapshotProducer final : public SnapshotVisitor {
 public:
  // Takes the snapshot: O(databases). The keyspace must outlive the producer, and have no other
  // snapshot under way.
  SnapshotProducer(Keyspace* keyspace, SnapshotOptions options);
  // Finishes at once what Step and Abandon have left to do.
  ~SnapshotProducer() override;
  SnapshotProducer(const SnapshotProducer&) = delete;
  SnapshotProducer& operator=(const SnapshotProducer&) = delete;

  // Goes on by about `bytes_max` bytes of entries (each counts some more than it has); true while
  // there is more to do. Below half a millisecond for 64 KiB, however well they compress.
  bool Step(size_t bytes_max);
  // Nothing is written any more; Step, still to be called until it is false, only clears up.
  void Abandon();
  // What was made so far; with it goes at_record_end(): if that is false, the next bytes taken go
  // on with the last record, and nothing may come between.
  Buffer TakeBytes();
  // The next bytes are made in the room of these, which are not needed any more.
  void GiveRoom(Buffer used);
  bool at_record_end() const { return value_ == nullptr; }
  // Records begun so far, and bytes that wait to be taken.
  uint64_t key_count() const { return key_count_; }
  size_t pending_bytes() const { return out_.size() + behind_.size(); }

  void Visit(DbIndex db, const Entry& entry) override;
  // Large values have their turn as soon as they are met, so that they are shared only briefly.
  bool is_behind() const override { return pending_bytes() > size_t{256} << 10; }
  bool full() const override { return work_bytes_ >= work_bytes_max_ || !clones_.empty(); }

 private:
  bool SaveCloned(size_t bytes_max);
  void SelectDb(DbIndex db, RdbWriter& writer);

  Keyspace* keyspace_;
  SnapshotOptions options_;
  Buffer out_;     // to be taken
  Buffer behind_;  // records that follow the large value being written into out_
  std::optional<DbIndex> selected_;
  struct Clone {
    Buffer head;  // what stands before the value: database, expiry, type, key
    std::unique_ptr<ClonedValue> value;
  };
  std::deque<Clone> clones_;            // large values that wait for their turn
  std::unique_ptr<ClonedValue> value_;  // the one that out_ is in the middle of
  size_t work_bytes_ = 0;               // of this step so far
  size_t work_bytes_max_ = 0;           // of this step
  uint64_t key_count_ = 0;
  bool walking_;
  bool abandoned_ = false;
};

}  // namespace torc

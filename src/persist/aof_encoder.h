#pragma once

// AofEncoder: effects as commands: the bytes of a log, and of the stream that replicas get. One per
// shard and reader, fed by its effects; gathers what one turn of the loop changed into an AofBatch,
// which the turn's end takes away.

#include <cstdint>
#include <optional>

#include "base/buffer.h"
#include "base/ids.h"
#include "store/effects.h"

namespace torc {

// What a shard's turn adds to the log: commands, whole units only.
struct AofBatch {
  Buffer bytes;
  // The database that is selected before the first and after the last command; the batch does not
  // select its first one itself, because only who puts the batches of all shards in one row knows
  // what is selected there.
  DbIndex first_db;
  DbIndex last_db;
  int64_t unix_ms = 0;  // when its first effect came about

  bool empty() const { return bytes.empty(); }
  // Keeps the memory unless it is unusually much.
  void Clear();
};

class AofEncoder final : public EffectSink {
 public:
  // A log has no use for messages. Replicas, and whoever reads along, know commands in capitals.
  enum class Reader : uint8_t { kLog, kReplica };
  explicit AofEncoder(Reader reader = Reader::kLog) : reader_(reader) {}

  // Where effects go from now on; must not change within a unit. The time is put on a batch's first
  // effect.
  void SetTarget(AofBatch* batch) {
    batch_ = batch;
    unit_effects_ = 0;
  }
  // The batch ends in the middle of a unit.
  bool in_unit() const { return unit_effects_ > 0; }
  void SetNow(UnixMs now) { now_ms_ = now.value(); }

  void OnEffect(const Effect& effect) override;
  void OnUnitEnd(uint64_t unit) override;
  void OnUnitDropped(uint64_t unit) override;
  bool wants_events() const override { return false; }

 private:
  void Select(DbIndex db);
  // The unit has a second effect: MULTI goes before its first.
  void OpenUnit();

  const Reader reader_;
  AofBatch* batch_ = nullptr;
  int64_t now_ms_ = 0;
  // Of the unit that is being written.
  size_t unit_begin_ = 0;  // offset in the batch's bytes
  DbIndex unit_db_;        // what was selected before it
  size_t unit_effects_ = 0;
};

}  // namespace torc

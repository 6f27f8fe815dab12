// ColdWindows: stretches of rows that were read ahead of walks, so that SCAN, a move or the building
// of an index does not wait for the disk on the shard's thread.
//
// A window is true up to the first position at which a row has come or gone since its job began. A
// walk reads whatever no window has on the spot.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "store/tier/cold_job.h"

namespace torc {

struct WantedRows {
  uint64_t position = 0;
  uint64_t count = 1;
  bool with_values = false;
};

class ColdWindows {
 public:
  enum class State : uint8_t { kAbsent, kReading, kRead };
  struct Rows {
    std::span<const ColdJob::Item> items{};
    uint64_t end = 0;  // the table has no others before this position; 0: nothing is known
  };

  // The mailbox must outlive it.
  explicit ColdWindows(ColdMailbox* mailbox) : mailbox_(mailbox) {}

  State StateOf(uint64_t table, const WantedRows& wanted) const;
  size_t reading_count() const;
  void NoteStarted(std::shared_ptr<ColdJob> job);
  void NoteFinished(const ColdJob& job, UnixMs now);
  void NoteChanged(const RowName& name);
  // They live until the next NoteStarted or Drop.
  Rows Use(uint64_t table, const WantedRows& wanted);
  void DropOld(UnixMs now);
  void DropAll();

 private:
  struct Window {
    // Whether it was read for this position, true or not.
    bool Covers(uint64_t table, const WantedRows& wanted) const;

    std::shared_ptr<ColdJob> job;
    uint64_t first = 0;
    uint64_t true_end = kColdEndPosition;
    bool is_read = false;
    bool was_used = false;
    UnixMs read_at{};
  };
  template <typename Goes>
  void DropIf(const Goes& goes);

  ColdMailbox* mailbox_;
  std::vector<Window> windows_;  // the oldest first
};

}  // namespace torc

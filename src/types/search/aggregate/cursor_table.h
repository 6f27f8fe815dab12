#pragma once

// CursorTable: the rows of a command WITHCURSOR that have not been read yet. As in Redis, a cursor ends
// with the first reply that has fewer rows than were asked for.
//
// A cursor holds finished rows and nothing of an index, so it sees no later write and any thread can
// serve it. There is one table for the process; all methods are thread-safe.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "resp/reply_writer.h"
#include "torc/status.h"

namespace torc {

class ArgCursor;
class ResultRows;  // aggregate/result_rows.h

struct CursorOptions {
  static constexpr int64_t kIdleMsMax = 300'000;
  uint64_t count = 1000;  // rows in a reply
  int64_t idle_ms = kIdleMsMax;
};

// After WITHCURSOR.
CursorOptions TakeCursorOptions(ArgCursor& args);

class CursorTable {
 public:
  // A reply takes no further row once it has so many bytes, whatever COUNT asks for.
  static constexpr size_t kBatchBytes = size_t{16} << 20;
  struct Limits {
    size_t cursors = 4096;
    size_t bytes = size_t{1} << 30;  // of all cursors' rows
  };

  // `seed` is random, so that ids differ between processes.
  explicit CursorTable(uint64_t seed);
  CursorTable(uint64_t seed, Limits limits);
  ~CursorTable();

  // Replies with the first rows and the id of a cursor for the rest (0 if there is none), or with an
  // error if the rest would exceed a limit.
  void Open(std::string_view owner, ResultRows rows, CursorOptions options, int64_t now_ms,
            ReplyWriter& reply);
  // Returns the id of a cursor for all the rows. An error's message is the client's reply.
  StatusOr<uint64_t> Add(std::string_view owner, ResultRows rows, CursorOptions options,
                         int64_t now_ms);
  // FT.CURSOR READ. `count` 0: the cursor's own. Another owner's cursor is "not found".
  void Read(std::string_view owner, uint64_t id, uint64_t count, int64_t now_ms,
            ReplyWriter& reply);
  // FT.CURSOR DEL.
  void Delete(std::string_view owner, uint64_t id, ReplyWriter& reply);
  bool Has(std::string_view owner, uint64_t id) const;
  // Cursors get a quarter of `maxmemory` (0: there is none), since keys are evicted for their rows.
  // If they have more, those go that would be dropped first for being idle.
  void ShareMemory(size_t maxmemory_bytes);
  // Drops cursors that have been idle for too long. Takes no lock unless one may be due.
  void DropIdle(int64_t now_ms);
  // Of the cursors whose owners begin so.
  size_t size(std::string_view owner_prefix = {}) const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace torc

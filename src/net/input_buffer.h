#pragma once

// What a connection has received and not yet consumed, always as one contiguous view.
//
// As long as each turn's bytes are consumed within the turn they stay where they were read, in the
// loop's arena, and the connection holds nothing. Only when some are left at the end of the turn
// does Settle() copy them into a block of the connection's own; from then on reads go straight
// behind them (ReadTarget), until all is consumed and the block is given back. A large value is
// thus read where it stays, however many reads it takes: who keeps it may keep the block (BlockOf).

#include <cstddef>
#include <deque>
#include <memory>
#include <span>
#include <string_view>

#include "base/buffer.h"

namespace torc {

class InputBuffer {
 public:
  // Values from here on are read into blocks of their own.
  static constexpr size_t kLargeBytesMin = size_t{64} << 10;

  // Where the next read should go: none when nothing is kept, which means the arena.
  // `wanted_bytes`, if not 0, is what completed the value being read when the turn began, of
  // `value_bytes` in all. A client's claim alone takes no memory: there is room for all of the
  // value once a 64th of it or a megabyte has arrived, and for at most a megabyte before, so that
  // not much of it is copied.
  std::span<char> ReadTarget(size_t wanted_bytes, size_t value_bytes);
  // Bytes just read, into the target or elsewhere. Bytes elsewhere must stay until Settle().
  void Add(std::string_view bytes);

  // All unconsumed bytes. Dies at the next ReadTarget, Add, Consume or Settle.
  std::string_view bytes() const { return borrowed_.empty() ? own_.view() : borrowed_; }
  bool empty() const { return bytes().empty(); }
  // Drops n bytes from the front.
  void Consume(size_t n);
  // The turn ends: what is left no longer depends on the arena; without a rest no memory is kept.
  // `wanted_bytes` as above.
  void Settle(size_t wanted_bytes = 0);
  // Bytes just read that nobody needs soon: they wait in blocks behind bytes(), since one large
  // buffer would be copied to ever larger ones. Then all that is read must go there, until nothing
  // is put off any more.
  [[gnu::cold, gnu::noinline]] void PutOff(std::string_view bytes);
  bool has_put_off() const { return put_off_ != nullptr; }
  size_t put_off_bytes() const { return put_off_ == nullptr ? 0 : put_off_->size_bytes; }
  // The next block of them joins bytes().
  [[gnu::cold, gnu::noinline]] void TakeBack();
  // The first n bytes in a block of their own: the one they lie in, if they are all that it has.
  Buffer TakeFront(size_t n);
  // The block that is filled by one large request, the next `request_bytes`; null if there is none.
  Buffer* BlockOf(size_t request_bytes);

  // Room behind what is kept.
  size_t free_bytes() const { return own_.free_bytes(); }
  // All that is kept, or was just read.
  size_t size() const { return bytes().size() + put_off_bytes(); }
  // Bytes of the blocks of its own.
  size_t allocated_bytes() const { return own_.allocated_bytes() + put_off_bytes(); }

 private:
  static constexpr size_t kTargetBytesMin = size_t{16} << 10;
  // How much of what completes a value may be made room for when so much has arrived.
  static size_t RoomFor(size_t wanted_bytes, size_t arrived_bytes);

  struct PutOffBytes {
    std::deque<Buffer> blocks;
    size_t size_bytes = 0;
  };

  // What is borrowed gets a place of its own.
  void Keep(size_t wanted_bytes);

  // At most one of the two is not empty.
  Buffer own_;
  std::string_view borrowed_;
  size_t added_bytes_ = 0;                // in this turn
  std::unique_ptr<PutOffBytes> put_off_;  // null: nothing is
};

}  // namespace torc

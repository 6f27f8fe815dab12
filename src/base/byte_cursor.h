#pragma once

// ByteCursor: appends to a Buffer through room that is reserved once. A turn encodes hundreds of log
// entries and messages, and a check for each of their fields would cost more than the fields.

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/buffer.h"
#include "base/bytes.h"

namespace torc {

class ByteCursor {
 public:
  // At most `bytes_max` may be written. They join `out` when the cursor is destroyed.
  ByteCursor(Buffer* out, size_t bytes_max)
      : out_(out), begin_(out->Reserve(bytes_max)), at_(begin_) {}
  ~ByteCursor() { out_->Commit(static_cast<size_t>(at_ - begin_)); }
  ByteCursor(const ByteCursor&) = delete;
  ByteCursor& operator=(const ByteCursor&) = delete;

  // NOLINTNEXTLINE(clang-analyzer-core.NullDereference): a buffer with room has a block
  void U8(uint8_t value) { *at_++ = static_cast<char>(value); }
  void U64(uint64_t value) {
    StoreLe(at_, value);
    at_ += sizeof(value);
  }
  void Varint(uint64_t value) { at_ = WriteVarint(at_, value); }
  void Blob(std::string_view bytes) {
    Varint(bytes.size());
    Bytes(bytes);
  }
  void Bytes(std::string_view bytes) { at_ += bytes.copy(at_, bytes.size()); }

 private:
  Buffer* out_;
  char* begin_;
  char* at_;
};

}  // namespace torc

#pragma once

// RecordCipher: seals and opens the records of an encrypted file (FORMAT.md) with AES-256-GCM.
// A *position* is a place in the file as the disk has it, an *offset* a place in its plain text.

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "crypt/file_key.h"

struct evp_cipher_ctx_st;

namespace torc {

class RecordCipher {
 public:
  static constexpr size_t kTextBytesMax = size_t{64} << 10;
  static constexpr size_t kOverheadBytes = 44;
  static constexpr size_t kRecordBytesMax = kTextBytesMax + kOverheadBytes;

  struct Record {
    uint64_t offset = 0;
    uint64_t end_position = 0;
    std::string text{};

    uint64_t end_offset() const { return offset + text.size(); }
  };
  struct Place {
    uint64_t position = 0;
    uint64_t offset = 0;
  };

  explicit RecordCipher(const FileKey& key);

  // Appends a record to `out`. `text` has at most kTextBytesMax.
  void Seal(Place place, std::string_view text, std::string* out);
  // The record that `bytes` begin with, if it is whole and was sealed for this position. Other bytes
  // cost one comparison, so a reader may try every position.
  std::optional<Record> Open(uint64_t position, std::string_view bytes);

 private:
  enum class Way : int { kDecrypt = 0, kEncrypt = 1 };
  // All but the tag.
  void Run(Way way, uint64_t position, const char* head, std::string_view from, char* to);

  std::unique_ptr<evp_cipher_ctx_st, void (*)(evp_cipher_ctx_st*)> context_;
  std::array<char, 12> nonce_{};  // counts up from a random start: a position may be written twice
};

}  // namespace torc

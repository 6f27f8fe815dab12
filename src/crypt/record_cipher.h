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

// As the digit in a file's header. All records of version 1 share a key; in version 2 each writer of a
// file has its own.
enum class CipherVersion : char { kSharedKey = '1', kOwnKeys = '2' };

class RecordCipher {
 public:
  static constexpr size_t kTextBytesMax = size_t{64} << 10;
  static constexpr size_t kOverheadBytes = 44;
  static constexpr size_t kRecordBytesMax = kTextBytesMax + kOverheadBytes;
  // A writer takes a new key after so much of a file: fewer than 2^25 records.
  static constexpr uint64_t kBytesPerKey = uint64_t{1} << 30;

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

  RecordCipher(FileKey key, CipherVersion version);

  // Of the records that are sealed from now on.
  void set_version(CipherVersion version);

  // Appends a record to `out`. `text` has at most kTextBytesMax.
  void Seal(Place place, std::string_view text, std::string* out);
  // The record that `bytes` begin with, if it is whole and was sealed for this position. Other bytes
  // cost one comparison, so a reader may try every position. Both versions open: a header that is
  // torn tells none.
  std::optional<Record> Open(uint64_t position, std::string_view bytes);

 private:
  enum class Way : int { kDecrypt = 0, kEncrypt = 1 };
  using Salt = std::array<char, 12>;  // in version 1 it is the nonce

  // Makes salt_ that of a record at this position.
  void NextSalt(uint64_t position);
  // Gives context_ the key of such records.
  void UseKey(CipherVersion version, std::string_view salt);
  // All but the tag.
  void Run(Way way, CipherVersion version, uint64_t position, const char* head,
           std::string_view from, char* to);

  FileKey key_;
  CipherVersion version_;
  std::unique_ptr<evp_cipher_ctx_st, void (*)(evp_cipher_ctx_st*)> context_;
  std::optional<std::string> context_salt_;  // whose key context_ has; empty: the shared key

  Salt salt_{};
  // Positions of the first and the last record that were sealed since salt_ was drawn.
  uint64_t first_position_ = 0;
  std::optional<uint64_t> last_position_;
};

}  // namespace torc

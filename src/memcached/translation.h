#pragma once

// Translation: what the parsers make of a connection's requests. RESP commands go into one buffer,
// and for each reply that the client is owed an Awaited goes into a queue, in the same order.
//
// A value is copied into its command as it arrives, so a length that lies takes no memory. The
// command counts as complete with the value's last byte.

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <initializer_list>
#include <string_view>

#include "base/buffer.h"
#include "memcached/awaited.h"
#include "memcached/stats.h"
#include "resp/decimal.h"
#include "torc/env.h"

namespace torc::memcached {

// A user name and a password together.
inline constexpr size_t kCredentialsBytesMax = 4096;

// Meta flags for an MC.* command, built on the stack.
class FlagText {
 public:
  void Add(char letter) {
    if (size_ > 0) bytes_[size_++] = ' ';
    bytes_[size_++] = letter;
  }
  void AddMode(char mode) {
    Add('M');
    bytes_[size_++] = mode;
  }
  void AddNumber(char letter, uint64_t number) {
    Add(letter);
    size_ = static_cast<size_t>(WriteDecimal(&bytes_[size_], number) - bytes_.data());
  }
  void AddExptime(char letter, int64_t exptime) {
    Add(letter);
    size_ = static_cast<size_t>(WriteSignedDecimal(&bytes_[size_], exptime) - bytes_.data());
  }
  std::string_view view() const { return {bytes_.data(), size_}; }

 private:
  static constexpr size_t kFlagsMax = 8;
  std::array<char, kFlagsMax*(2 + kDecimalBytesMax)> bytes_;
  size_t size_ = 0;
};

// An MC.* command that takes flags.
struct ItemCall {
  std::string_view name;
  std::string_view key;
  std::string_view flags;
  std::string_view own_flags = {};  // follow the client's
};

// What is kept with an Awaited: the two parts in a row.
struct KeptText {
  std::string_view first = {};
  std::string_view second = {};
};

class Translation {
 public:
  // All must outlive the translation.
  struct Parts {
    const int64_t* value_bytes_max = nullptr;  // may change between calls
    Counters* counters = nullptr;
    Clock* clock = nullptr;
    std::string_view flush_key;  // takes the time of a flush_all with a delay
  };
  explicit Translation(Parts parts) : parts_(parts) {}

  // --- For the parsers. Each of these adds one Awaited.
  void Get(const Awaited& awaited, std::string_view key);
  void Call(const Awaited& awaited, const ItemCall& call, KeptText kept = {});
  // `exptime`: when, by the rules for expiration times; 0 is at once.
  void Flush(Awaited awaited, int64_t exptime);
  // `group` is "reset", or one for which IsStatsGroup holds.
  void Stats(Awaited awaited, std::string_view group);
  void Login(Awaited awaited, std::string_view user, std::string_view password);
  // A reply that needs no command. With kCloses nothing more is translated.
  void Reply(Awaited awaited, std::string_view text);
  void ReplyText(std::string_view text) { Reply({}, text); }
  // MC.SET, whose value follows in the input, in the text protocol with a line end. A value that is
  // too large is refused and skipped; with Stale::kRemove the key's old value is deleted then.
  enum class Stale : bool { kKeep, kRemove };
  void Store(const Awaited& awaited, const ItemCall& call, uint64_t value_bytes, Stale stale,
             KeptText kept = {});
  // So many bytes of the input mean nothing.
  void Skip(uint64_t size_bytes) { wanted_bytes_ = size_bytes; }

  uint64_t value_bytes_max() const { return static_cast<uint64_t>(*parts_.value_bytes_max); }
  // Whether a classic set is a login, as it is for memcached with an authentication file.
  bool expects_login() const { return !is_authenticated_ && logins_awaited_ == 0; }
  bool has_ended() const { return has_ended_; }

  // --- For the gateway
  void set_authenticated(bool is_authenticated) { is_authenticated_ = is_authenticated; }
  // Bytes of a value that are still to come.
  uint64_t wanted_bytes() const { return wanted_bytes_; }
  // Takes as many of them as `bytes` has, and returns their number.
  size_t TakeValue(std::string_view bytes);
  // The commands that were completed since the last call. Valid until DropTaken.
  std::string_view TakeCommands();
  void DropTaken();

  // The oldest request without a reply; false if there is none. `text` is valid until Pop.
  bool Peek(Awaited* awaited, std::string_view* text) const;
  void Pop(const Awaited& awaited);

  size_t buffered_bytes() const { return commands_.size() - taken_bytes_ + awaited_.size(); }
  size_t allocated_bytes() const {
    return commands_.allocated_bytes() + awaited_.allocated_bytes();
  }
  // Drops what was taken, and frees empty buffers that are larger than this.
  void Shrink(size_t kept_bytes_max);

 private:
  void Expect(Awaited awaited, KeptText kept);
  void AppendCommand(std::initializer_list<std::string_view> args);
  // Leaves room for the header of a further argument.
  void AppendCall(const ItemCall& call, char arg_count);
  void RefuseValue(Awaited awaited, std::string_view key, Stale stale);
  void EndValue();

  Parts parts_;
  Buffer commands_;
  Buffer awaited_;                 // records of an Awaited and its text
  size_t taken_bytes_ = 0;         // at the front of commands_
  uint64_t wanted_bytes_ = 0;      // skipped if no command is open
  size_t open_command_bytes_ = 0;  // at the end of commands_: an MC.SET without all of its value
  size_t open_record_bytes_ = 0;   // at the end of awaited_: that command's
  uint32_t logins_awaited_ = 0;
  bool is_authenticated_ = false;
  bool has_ended_ = false;
};

// Frees the buffer's block if it is empty and larger than this.
inline void ShrinkBuffer(Buffer* buffer, size_t kept_bytes_max) {
  if (buffer->empty() && buffer->capacity() > kept_bytes_max) buffer->Release();
}

// Copies the bytes to `to`, and returns their end.
inline char* PutBytes(char* to, std::string_view bytes) {
  if (!bytes.empty()) std::memcpy(to, bytes.data(), bytes.size());
  return to + bytes.size();
}

}  // namespace torc::memcached

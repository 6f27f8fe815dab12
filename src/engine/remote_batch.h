#pragma once

// RemoteBatch: what one shard has for another, sent as one message: commands of many clients with a copy
// of their arguments. It comes back as it is, with the replies in it; so nothing is allocated once
// it is warm. Notices travel alone and end where they arrive.
//
//     bytes    | Request | view | view | GET\r\n$3\r\nkey | Request | …   one behind the other
//     replies  | $5\r\nvalue\r\n+OK\r\n…   reply_ends  | … |           written by the other shard
//
// Large replies do not wait for each other: what there is of them comes ahead, as a part, while the
// batch itself is still being served.
//
// A request is ready to run where it lies: its arguments and its key view the text behind it, which
// is a piece of what the client sent, copied at once. Whoever reads it writes nothing there: the
// cache lines come back as they went.

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <memory>
#include <new>
#include <string_view>
#include <utility>
#include <vector>

#include "base/buffer.h"
#include "base/ids.h"
#include "command/session/quorum.h"
#include "command/session/stamp.h"
#include "command/session/wait_cause.h"
#include "command/spec/arg_cursor.h"
#include "command/spec/command_registry.h"
#include "store/keyspace.h"
#include "store/request_block.h"

namespace torc {

class CommandLog;
struct Services;

class RemoteBatch {
 public:
  enum class Kind : uint8_t { kRequests, kReplies, kNotices };
  static constexpr size_t kRequestsMax = 512;
  static constexpr size_t kBytesMax = size_t{256} << 10;    // beyond, nothing is added
  static constexpr size_t kRepliesMax = size_t{256} << 10;  // bytes; beyond, they come ahead

  // A command that was admitted where its client lives, with what it needs of its session.
  struct Request {
    size_t size_bytes = 0;  // with what belongs to it: the next one lies behind that
    Argv args;
    const Command* command = nullptr;
    KeyRef key;  // its first key's, as far as it has one
    ClientId client;
    DbIndex db;
    uint8_t protocol = 2;
    bool takes_attributes = false;
    bool no_touch = false;
    bool reads_copy = false;  // a copy of what another node leads will do
    WriteCopies write_copies = WriteCopies::kConfigured;
    bool encrypted = false;
    bool ipv6 = false;
    // The client's ReplyLimit, rounded up to two to this power so that it fits here; 0: none.
    uint8_t reply_limit_bits = 0;
    uint32_t forward_round = 0;
    uint32_t visit_round = 0;
    int16_t moved_slot = kNoSlot;  // set by who serves it, if the reply is a redirect
    bool wants_reply = true;
    bool late = false;                // it is answered later, by a batch of its own
    bool whole = false;               // its arguments lie in the batch's request_block
    bool is_stamped = false;          // its last bytes are a Stamp
    bool is_sent_back = false;        // a script whose trial has failed: nothing was done
    bool is_reply_too_large = false;  // set by who serves it
    // The sender's: where the reply goes.
    uint32_t slot = 0;
    void* origin = nullptr;
  };
  // Over the requests, in order.
  class Iterator {
   public:
    explicit Iterator(char* at) : at_(at) {}
    Request& operator*() const { return *reinterpret_cast<Request*>(at_); }
    Request* operator->() const { return &**this; }
    Iterator& operator++() {
      at_ += (*this)->size_bytes;
      return *this;
    }
    bool operator==(const Iterator&) const = default;

   private:
    char* at_;
  };

  Kind kind = Kind::kRequests;
  size_t sender = 0;
  bool late = false;  // was taken out of another one: not counted as under way
  // Of a late one: why, and since when on the monotonic clock.
  WaitCause late_for = WaitCause::kNone;
  int64_t late_since_ns = 0;
  int64_t late_ns = 0;  // until it began to run
  size_t served = 0;    // of the requests
  size_t told = 0;      // of these: their replies have come ahead
  // This is a part of that one: replies only, to its requests from `told` to `served`.
  RemoteBatch* whole = nullptr;
  Buffer replies;
  std::vector<size_t> reply_ends;  // in `replies`, of what was served
  // What belongs into a log of commands, and how much it took.
  struct Noted {
    const Request* request;
    CommandLog* Services::*log;
    int64_t amount;
  };
  std::vector<Noted> noted;
  uint64_t log_position = 0;      // replies may be told once the log is durable so far
  std::vector<uint64_t> tickets;  // and once these are met: of the CommitWaits of who served it
  bool in_doubt = false;          // one never will be: nobody knows what became of the commands
  std::vector<std::function<void()>> notices;
  uint64_t stamp = 0;  // of notices: greater than that of any that were sent before, by whomever

  size_t size() const { return count_; }
  // What its two shards write for each other, beside this object.
  size_t size_bytes() const {
    return bytes_.size() + replies.size() + reply_ends.size() * sizeof(size_t);
  }
  Iterator begin() { return Iterator(bytes_.data()); }
  Iterator end() { return Iterator(bytes_.data() + bytes_.size()); }
  bool full() const {
    return count_ >= kRequestsMax || bytes_.size() >= kBytesMax || !block_.empty();
  }
  // With a copy of the arguments; all else is the caller's to fill in, before the next Add.
  [[gnu::always_inline]] Request& Add(Argv argv) {
    // They nearly always lie one behind the other in what was received: then they are copied at
    // once, with what stands between them, which is a length.
    constexpr size_t kRunBytesMax = 4096;
    constexpr size_t kGapBytesMax = 32;
    const auto from = reinterpret_cast<uintptr_t>(argv[0].data());
    const size_t run_bytes =
        reinterpret_cast<uintptr_t>(argv.back().data()) + argv.back().size() - from;
    const size_t size_bytes = SizeBytes(argv.size(), run_bytes);
    if (run_bytes > kRunBytesMax || size_bytes > bytes_.free_bytes()) [[unlikely]]
      return AddSlowly(argv);
    char* const at = bytes_.data() + bytes_.size();
    auto* const views = reinterpret_cast<std::string_view*>(at + sizeof(Request));
    char* const text = at + sizeof(Request) + argv.size() * sizeof(std::string_view);
    size_t end = 0;
    for (size_t i = 0; i < argv.size(); ++i) {
      const size_t begin = reinterpret_cast<uintptr_t>(argv[i].data()) - from;
      // One that lies before the other is, without a sign, very far behind it.
      if (begin - end > kGapBytesMax) [[unlikely]]
        return AddSlowly(argv);
      new (&views[i]) std::string_view(text + begin, argv[i].size());
      end = begin + argv[i].size();
    }
    std::memcpy(text, argv[0].data(), run_bytes);
    return Commit(at, size_bytes, {views, argv.size()});
  }
  // A large one that fills `block`: that is sent as it is, and no other request behind it.
  Request& AddWhole(Argv argv, Buffer block);
  // For the request that was added last, which may move.
  void AddStamp(const Request& last, const Stamp& given);
  static const Stamp* StampOf(const Request& request) {
    const char* const end = reinterpret_cast<const char*>(&request) + request.size_bytes;
    return reinterpret_cast<const Stamp*>(end - sizeof(Stamp));
  }
  RequestBlock* request_block() { return &request_block_; }
  // One of another batch.
  void AddCopy(const Request& request);
  // Takes the replies there are and have not been told.
  std::unique_ptr<RemoteBatch> TakePart();
  // For the next use.
  void Clear();

 private:
  static constexpr size_t SizeBytes(size_t arg_count, size_t text_bytes) {
    constexpr size_t kAlignment = alignof(Request);
    const size_t bytes = sizeof(Request) + arg_count * sizeof(std::string_view) + text_bytes;
    return (bytes + kAlignment - 1) / kAlignment * kAlignment;
  }
  [[gnu::always_inline]] Request& Commit(char* at, size_t size_bytes, Argv args) {
    bytes_.Commit(size_bytes);
    ++count_;
    Request& request = *new (at) Request;
    request.size_bytes = size_bytes;
    request.args = args;
    return request;
  }
  Request& AddSlowly(Argv argv);
  void Grow(size_t size_bytes);

  Buffer bytes_;
  size_t count_ = 0;
  Buffer block_;
  RequestBlock request_block_{&block_};
};

}  // namespace torc

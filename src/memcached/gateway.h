#pragma once

// Gateway: what lets a connection speak memcached's protocols. It sits between the socket and the
// connection's buffers, as TLS does: requests become RESP commands, and their RESP replies become
// memcached's. So batching, ACL checks, routing to shards and nodes, and replies that wait for the
// log work as they do for any client, and every refusal of theirs reaches the client in its protocol.
//
// The first byte decides between the binary protocol and the text protocol, in which classic and
// meta commands may be mixed. What is made of the bytes does not depend on how they arrive.
//
// Refused: parsing straight into a RequestBatch. A connection parses a request again whenever it has
// to wait, and a get of many keys may stop at any of them. Replies from other nodes would have to be
// translated all the same.

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/buffer.h"
#include "memcached/stats.h"
#include "memcached/translation.h"

namespace torc::memcached {

class Gateway {
 public:
  explicit Gateway(Translation::Parts parts) : translation_(parts), counters_(parts.counters) {}

  enum class Client : bool { kUnknown, kAuthenticated };
  // Takes the next bytes from the client, and returns the commands that they complete. These are
  // valid until the next call, or Shrink.
  std::string_view TranslateRequests(std::string_view bytes, Client client);
  // Appends to output() what can be answered, given the commands' next replies. Returns how many of
  // their bytes it has used. Some requests need no command, so it is worth calling without any.
  size_t TranslateReplies(std::string_view replies);
  Buffer& output() { return output_; }
  // The last reply is in output(): the connection is to be closed once that is sent.
  bool is_done() const { return is_done_; }

  // Bytes of a value that are still to come, if the client is to be believed.
  uint64_t wanted_bytes() const { return translation_.wanted_bytes(); }
  // Bytes of requests that are incomplete or unanswered.
  size_t buffered_bytes() const { return incomplete_.size() + translation_.buffered_bytes(); }
  size_t allocated_bytes() const;
  // Frees empty buffers that are larger than this.
  void Shrink(size_t kept_bytes_max);

 private:
  enum class Protocol : uint8_t { kUnknown, kText, kBinary };

  void ChooseProtocol(char first_byte);
  // Returns how many of the bytes it has used.
  size_t Translate(std::string_view bytes);

  Translation translation_;
  Counters* counters_;
  Buffer incomplete_;          // the start of a request, before any value
  size_t searched_bytes_ = 0;  // of incomplete_, for a line end
  Buffer output_;
  Protocol protocol_ = Protocol::kUnknown;
  bool skips_keys_ = false;  // an error has ended the reply to a get of several keys
  bool is_done_ = false;
};

}  // namespace torc::memcached

#pragma once

// /v1/keys/{key}: strings for programs without a Redis client. A request is one command, and so as
// atomic as that.
//
//   GET     GET            200 and the value, 304 if If-None-Match names it, 404
//   PUT     SET [EX ttl]   204; ?ttl=SECONDS
//   DELETE  DEL or DELEX   204, 404
//
// A value's ETag is its DIGEST. If-Match and If-None-Match take ETags, or *, and make a request
// conditional: 412 when the value is another. ?write-copies= and ?read-copies= are W and R of
// CLIENT QUORUM for one request. /v1/keys?key=a&key=b reads several keys. Pure.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "http/http_reply.h"
#include "http/http_request.h"
#include "http/json_writer.h"
#include "torc/reply.h"
#include "torc/status.h"

namespace torc {

inline constexpr std::string_view kKeysPath = "/v1/keys/";

// How many copies answer for a request, as the client wrote it; nothing: the default.
struct KeyQuorum {
  std::optional<std::string> write_copies;
  std::optional<std::string> read_copies;

  bool operator==(const KeyQuorum&) const = default;
  // What sets it on a connection.
  std::vector<std::string> Command() const;
};

struct KeyCommand {
  std::vector<std::string> words;  // empty: there is none
  HttpReply refusal;               // why
  KeyQuorum quorum = {};
};

// Of a request whose path begins with kKeysPath, by GET, HEAD, PUT or DELETE.
KeyCommand CommandForKey(const HttpRequest& request);
// What the command's reply is to this request.
HttpReply ReplyForKey(const HttpRequest& request, Reply reply);

// A read of several keys. Each is a GET with its own outcome, so that they may be in any slots:
// [{"key": "a", "status": 200, "etag": "…", "value_base64": "…"}, {"key": "b", "status": 404, …}]
class KeyBatch {
 public:
  static constexpr size_t kKeysMax = 1000;
  // Of all values together. One that does not fit has the status 413.
  static constexpr size_t kValueBytesMax = 16 << 20;

  // Of a URL's query. An error's message is for the client.
  static StatusOr<KeyBatch> Parse(std::string_view query);
  const std::vector<std::string>& keys() const { return keys_; }
  const KeyQuorum& quorum() const { return quorum_; }

  // The reply for the next key; nothing if the connection was lost.
  void Add(const std::optional<Reply>& reply);
  bool complete() const { return answered_ == keys_.size(); }
  HttpReply Finish();

 private:
  std::optional<HttpReply> FailureOf(const std::optional<Reply>& reply) const;

  std::vector<std::string> keys_;
  KeyQuorum quorum_;
  size_t answered_ = 0;
  size_t value_bytes_ = 0;
  JsonWriter out_;
};

// Whether a Host header is an address of a machine, or localhost: no web page has such a name, unless
// this machine serves it.
bool IsHostAddress(std::string_view host);

}  // namespace torc

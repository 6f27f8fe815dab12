#pragma once

// What an HTTP request is answered, and its bytes.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace torc {

struct HttpReply {
  int status = 200;
  std::string body;
  std::string_view content_type = "text/plain; charset=utf-8";
  std::string more_headers = {};  // whole lines, each with its end

  // The status and a line of text for a person.
  static HttpReply Text(int status, std::string_view line) {
    return {.status = status, .body = std::string(line) + "\n"};
  }
  // A document that no page of another origin may load.
  static HttpReply Json(std::string document) {
    return {.body = std::move(document),
            .content_type = "application/json",
            .more_headers = "Cross-Origin-Resource-Policy: same-origin\r\n"};
  }
};

// What a command's error is as an HTTP reply.
HttpReply ReplyForError(std::string_view error);

enum class HttpBody : bool { kLeftOut, kSent };  // HEAD is answered without it
// A client of HTTP/1.0 has to be told that the connection stays open.
enum class HttpEnd : uint8_t { kKeepAlive, kKeepAliveTold, kClose };

// `now_unix_ms` is for the Date header.
std::string HttpReplyBytes(const HttpReply& reply, HttpBody body, HttpEnd end,
                           std::optional<int64_t> now_unix_ms = std::nullopt);

}  // namespace torc

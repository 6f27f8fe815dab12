#pragma once

// HTTP/1.0 and 1.1 requests out of the bytes that a client sends, whatever pieces they come in. The
// grammar is http-parser's; here are the limits, and what a request that breaks them is answered.

#include <http_parser.h>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace torc {

struct HttpRequest {
  std::string method;         // "GET"
  std::string path;           // as it was sent, up to a '?'
  std::string query;          // behind it
  std::string authorization;  // the header's value; empty without one
  std::string host;           // of the target, if that is a whole URL; else the header's
  // All lines of the header as one list. An empty one is a condition too.
  std::optional<std::string> if_match;
  std::optional<std::string> if_none_match;
  std::string body;
  bool is_partial = false;  // it has a Content-Range
  bool is_http_1_0 = false;
  bool keep_alive = false;
};

class HttpRequestReader {
 public:
  static constexpr size_t kHeadBytesMax = 16 << 10;  // request line and headers
  static constexpr size_t kBodyBytesMax = 1 << 20;

  HttpRequestReader() { Restart(); }
  HttpRequestReader(const HttpRequestReader&) = delete;
  HttpRequestReader& operator=(const HttpRequestReader&) = delete;

  // Reads on; returns how many bytes it took: all, or those up to the end of a request or to an
  // error.
  size_t Read(std::string_view bytes);
  // Whether a request is there: Take it.
  bool done() const { return done_; }
  // Whether nothing of a next request has come yet.
  bool idle() const { return !begun_; }
  // The status that says what is wrong with the request, or 0. Nothing can be read behind it.
  int error_status() const { return error_status_; }
  // True once for a request whose client waits for "100 Continue" before it sends the body.
  bool TakeExpectation() { return head_complete_ && std::exchange(expects_continue_, false); }
  // The request; the next one may come.
  HttpRequest Take();

 private:
  static HttpRequestReader& Of(http_parser* parser) {
    return *static_cast<HttpRequestReader*>(parser->data);
  }
  static http_parser_settings Callbacks();
  void Restart();
  // These return what http-parser wants to hear: whether to stop.
  int Refuse(int status);
  int CountHead(size_t size_bytes, int status_beyond);
  int OnUrl(std::string_view piece);
  int OnField(std::string_view piece);
  int OnValue(std::string_view piece);
  int OnHeadComplete();
  int OnBody(std::string_view piece);
  int OnComplete();
  void EndField();
  // False if url_ is no valid target.
  bool SplitTarget();

  http_parser parser_{};
  HttpRequest request_;
  std::string url_;
  std::string field_;  // the header at hand
  std::string value_;
  bool in_value_ = false;
  size_t head_bytes_ = 0;
  int host_count_ = 0;
  bool expects_continue_ = false;
  bool has_unknown_coding_ = false;
  bool head_complete_ = false;  // fields after it are trailers, and ignored
  bool begun_ = false;
  bool done_ = false;
  int error_status_ = 0;
};

}  // namespace torc

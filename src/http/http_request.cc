#include "http/http_request.h"

#include <utility>

#include "base/text.h"

namespace torc {
namespace {

void AddToList(std::optional<std::string>* list, std::string_view more) {
  *list = list->has_value() ? **list + "," + std::string(more) : std::string(more);
}

}  // namespace

http_parser_settings HttpRequestReader::Callbacks() {
  http_parser_settings to{};
  http_parser_settings_init(&to);
  to.on_url = [](http_parser* p, const char* at, size_t size) { return Of(p).OnUrl({at, size}); };
  to.on_header_field = [](http_parser* p, const char* at, size_t size) {
    return Of(p).OnField({at, size});
  };
  to.on_header_value = [](http_parser* p, const char* at, size_t size) {
    return Of(p).OnValue({at, size});
  };
  to.on_headers_complete = [](http_parser* p) { return Of(p).OnHeadComplete(); };
  to.on_body = [](http_parser* p, const char* at, size_t size) { return Of(p).OnBody({at, size}); };
  to.on_message_complete = [](http_parser* p) { return Of(p).OnComplete(); };
  return to;
}

void HttpRequestReader::Restart() {
  http_parser_init(&parser_, HTTP_REQUEST);
  parser_.data = this;
  request_ = {};
  url_.clear();
  field_.clear();
  value_.clear();
  in_value_ = false;
  head_bytes_ = 0;
  host_count_ = 0;
  expects_continue_ = false;
  has_unknown_coding_ = false;
  head_complete_ = false;
  begun_ = false;
  done_ = false;
}

size_t HttpRequestReader::Read(std::string_view bytes) {
  if (done_ || error_status_ != 0 || bytes.empty()) return 0;
  static const http_parser_settings callbacks = Callbacks();
  const size_t taken = http_parser_execute(&parser_, &callbacks, bytes.data(), bytes.size());
  // Line ends ahead of a request are none of it.
  begun_ = begun_ || bytes.substr(0, taken).find_first_not_of("\r\n") != std::string_view::npos;
  const auto error = HTTP_PARSER_ERRNO(&parser_);
  if (error != HPE_OK && error != HPE_PAUSED && error_status_ == 0) {
    error_status_ = error == HPE_HEADER_OVERFLOW ? 431 : 400;
  }
  return taken;
}

HttpRequest HttpRequestReader::Take() {
  HttpRequest out = std::move(request_);
  Restart();
  return out;
}

int HttpRequestReader::Refuse(int status) {
  error_status_ = status;
  return 1;
}

int HttpRequestReader::CountHead(size_t size_bytes, int status_beyond) {
  head_bytes_ += size_bytes;
  return head_bytes_ > kHeadBytesMax ? Refuse(status_beyond) : 0;
}

int HttpRequestReader::OnUrl(std::string_view piece) {
  url_ += piece;
  return CountHead(piece.size(), 414);
}

int HttpRequestReader::OnField(std::string_view piece) {
  if (in_value_ && !head_complete_) EndField();
  field_ += piece;
  return CountHead(piece.size(), 431);
}

int HttpRequestReader::OnValue(std::string_view piece) {
  in_value_ = true;
  value_ += piece;
  return CountHead(piece.size(), 431);
}

void HttpRequestReader::EndField() {
  const std::string_view value = TrimBlanks(value_);
  if (EqualsIgnoreCase(field_, "authorization")) request_.authorization = value;
  if (EqualsIgnoreCase(field_, "if-match")) AddToList(&request_.if_match, value);
  if (EqualsIgnoreCase(field_, "if-none-match")) AddToList(&request_.if_none_match, value);
  if (EqualsIgnoreCase(field_, "content-range")) request_.is_partial = true;
  if (EqualsIgnoreCase(field_, "expect"))
    expects_continue_ |= EqualsIgnoreCase(value, "100-continue");
  if (EqualsIgnoreCase(field_, "transfer-encoding"))
    has_unknown_coding_ |= !EqualsIgnoreCase(value, "chunked");
  if (EqualsIgnoreCase(field_, "host")) {
    request_.host = value;
    ++host_count_;
  }
  field_.clear();
  value_.clear();
  in_value_ = false;
}

int HttpRequestReader::OnHeadComplete() {
  EndField();
  head_complete_ = true;
  if (parser_.http_major != 1) return Refuse(505);
  const bool wants_host = parser_.http_minor >= 1;
  if (host_count_ > 1 || (wants_host && host_count_ == 0)) return Refuse(400);
  const bool has_length = (parser_.flags & F_CONTENTLENGTH) != 0;
  if (has_length && parser_.content_length > kBodyBytesMax) return Refuse(413);
  request_.method = http_method_str(static_cast<http_method>(parser_.method));
  request_.is_http_1_0 = parser_.http_minor == 0;
  if (request_.is_http_1_0) expects_continue_ = false;  // RFC 9110, 10.1.1
  if (has_unknown_coding_) return Refuse(501);
  return SplitTarget() ? 0 : Refuse(400);
}

// A target may be a whole URL, whose host counts instead of the header's (RFC 9112, 3.2.2).
bool HttpRequestReader::SplitTarget() {
  std::string_view target = url_;
  const size_t scheme_end = target.starts_with('/') ? std::string_view::npos : target.find("://");
  if (scheme_end != std::string_view::npos) {
    const std::string_view scheme = target.substr(0, scheme_end);
    if (!EqualsIgnoreCase(scheme, "http") && !EqualsIgnoreCase(scheme, "https")) return false;
    target.remove_prefix(scheme_end + 3);
    request_.host = target.substr(0, target.find_first_of("/?"));
    if (request_.host.empty() || request_.host.find('@') != std::string::npos) return false;
    target.remove_prefix(request_.host.size());
  }
  const size_t question = target.find('?');
  request_.path = target.substr(0, question);
  if (request_.path.empty()) request_.path.push_back('/');
  if (question != std::string_view::npos) request_.query = target.substr(question + 1);
  return true;
}

int HttpRequestReader::OnBody(std::string_view piece) {
  if (request_.body.size() + piece.size() > kBodyBytesMax) return Refuse(413);
  request_.body += piece;
  return 0;
}

int HttpRequestReader::OnComplete() {
  request_.keep_alive = http_should_keep_alive(&parser_) != 0;
  done_ = true;
  http_parser_pause(&parser_, 1);  // what follows is the next request's
  return 0;
}

}  // namespace torc

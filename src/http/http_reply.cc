#include "http/http_reply.h"

#include <http_parser.h>

#include "base/text.h"

namespace torc {

HttpReply ReplyForError(std::string_view error) {
  if (StartsWith(error, "NOPERM")) return HttpReply::Text(403, error);
  if (StartsWith(error, "MOVED")) return HttpReply::Text(421, error);  // ask that node
  if (StartsWith(error, "OOM")) return HttpReply::Text(507, error);
  if (!StartsWith(error, "NOAUTH") && !StartsWith(error, "WRONGPASS")) {
    return HttpReply::Text(503, error);
  }
  HttpReply reply = HttpReply::Text(401, "Log in as a user of this server.");
  reply.more_headers = "WWW-Authenticate: Basic realm=\"Torc\", charset=\"UTF-8\"\r\n";
  return reply;
}

std::string HttpReplyBytes(const HttpReply& reply, HttpBody body, HttpEnd end) {
  constexpr size_t kUsualHeadBytes = 224;
  std::string out;
  out.reserve(kUsualHeadBytes + reply.body.size());
  out.append("HTTP/1.1 ").append(DecimalText(reply.status).view()).append(" ");
  out.append(http_status_str(static_cast<http_status>(reply.status))).append("\r\n");
  const bool may_have_body = reply.status != 204 && reply.status != 304;
  if (may_have_body) {
    out.append("Content-Type: ").append(reply.content_type).append("\r\nContent-Length: ");
    out.append(DecimalText::Unsigned(reply.body.size()).view()).append("\r\n");
  }
  out += "Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n";
  if (end == HttpEnd::kClose) out += "Connection: close\r\n";
  out += reply.more_headers;
  out += "\r\n";
  if (body == HttpBody::kSent) out += reply.body;
  return out;
}

}  // namespace torc

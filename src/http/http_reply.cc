#include "http/http_reply.h"

#include <http_parser.h>

#include <ctime>

#include "base/text.h"

namespace torc {
namespace {

// "Sun, 06 Nov 1994 08:49:37 GMT" (RFC 9110, 5.6.7), in any locale.
void AppendHttpDate(int64_t unix_ms, std::string* out) {
  constexpr std::string_view kDays = "SunMonTueWedThuFriSat";
  constexpr std::string_view kMonths = "JanFebMarAprMayJunJulAugSepOctNovDec";
  const std::time_t seconds = unix_ms / 1000;
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  const auto two_digits = [out](int number, std::string_view then) {
    out->push_back(static_cast<char>('0' + number / 10));
    out->push_back(static_cast<char>('0' + number % 10));
    out->append(then);
  };
  out->append(kDays.substr(3 * static_cast<size_t>(parts.tm_wday), 3)).append(", ");
  two_digits(parts.tm_mday, " ");
  out->append(kMonths.substr(3 * static_cast<size_t>(parts.tm_mon), 3)).append(" ");
  out->append(DecimalText(1900 + parts.tm_year).view()).append(" ");
  two_digits(parts.tm_hour, ":");
  two_digits(parts.tm_min, ":");
  two_digits(parts.tm_sec, " GMT");
}

}  // namespace

HttpReply ReplyForError(std::string_view error) {
  if (StartsWith(error, "NOPERM")) return HttpReply::Text(403, error);
  if (StartsWith(error, "MOVED")) return HttpReply::Text(421, error);  // ask that node
  if (StartsWith(error, "OOM")) return HttpReply::Text(507, error);
  if (!StartsWith(error, "NOAUTH") && !StartsWith(error, "WRONGPASS")) {
    return HttpReply::Text(503, error);
  }
  HttpReply reply = HttpReply::Text(
      401, StartsWith(error, "NOAUTH")
               ? "Log in as a user of this server."
               : "The user name or the password is wrong, or the user is disabled.");
  reply.more_headers = "WWW-Authenticate: Basic realm=\"Torc\", charset=\"UTF-8\"\r\n";
  return reply;
}

std::string HttpReplyBytes(const HttpReply& reply, HttpBody body, HttpEnd end,
                           std::optional<int64_t> now_unix_ms) {
  constexpr size_t kUsualHeadBytes = 264;
  std::string out;
  out.reserve(kUsualHeadBytes + reply.body.size());
  out.append("HTTP/1.1 ").append(DecimalText(reply.status).view()).append(" ");
  out.append(http_status_str(static_cast<http_status>(reply.status))).append("\r\n");
  if (now_unix_ms.has_value()) {
    out += "Date: ";
    AppendHttpDate(*now_unix_ms, &out);
    out += "\r\n";
  }
  const bool may_have_body = reply.status != 204 && reply.status != 304;
  if (may_have_body) {
    out.append("Content-Type: ").append(reply.content_type).append("\r\nContent-Length: ");
    out.append(DecimalText::Unsigned(reply.body.size()).view()).append("\r\n");
  }
  out += "Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n";
  if (end == HttpEnd::kClose) out += "Connection: close\r\n";
  if (end == HttpEnd::kKeepAliveTold) out += "Connection: keep-alive\r\n";
  out += reply.more_headers;
  out += "\r\n";
  if (body == HttpBody::kSent) out += reply.body;
  return out;
}

}  // namespace torc

#include "http/http_keys.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <optional>
#include <utility>

#include "base/hash.h"
#include "base/text.h"

namespace torc {
namespace {

constexpr size_t kDigestDigits = 16;
constexpr const char* kBadPercent = "A % in a key is followed by two hexadecimal digits.";
constexpr std::string_view kNoSuchKey = "There is no such key.";
constexpr std::string_view kOtherValue = "The value is another one.";

class ValueDigest {
 public:
  explicit ValueDigest(std::string_view value) {
    uint64_t hash = HashBytes(value, 0);
    for (size_t i = kDigestDigits; i-- > 0; hash >>= 4) digits_[i] = "0123456789abcdef"[hash & 15];
  }
  std::string_view view() const { return {digits_.data(), digits_.size()}; }
  std::string EtagLine() const { return std::string("ETag: \"").append(view()).append("\"\r\n"); }

 private:
  std::array<char, kDigestDigits> digits_;
};

std::string ToBase64(std::string_view bytes) {
  std::string out((bytes.size() + 2) / 3 * 4 + 1, '\0');  // OpenSSL writes a 0 at the end
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(out.data()),
                  reinterpret_cast<const unsigned char*>(bytes.data()),
                  static_cast<int>(bytes.size()));
  out.pop_back();
  return out;
}

int HexDigit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  const char lower = ToLower(c);
  return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

std::optional<std::string> PercentDecoded(std::string_view text) {
  if (text.find('%') == std::string_view::npos) return std::string(text);
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      out += text[i];
      continue;
    }
    const int high = i + 2 < text.size() ? HexDigit(text[i + 1]) : -1;
    const int low = i + 2 < text.size() ? HexDigit(text[i + 2]) : -1;
    if (high < 0 || low < 0) return std::nullopt;
    out += static_cast<char>(high * 16 + low);
    i += 2;
  }
  return out;
}

// The parameters of a URL. The views are into it.
struct KeyQuery {
  KeyQuorum quorum;
  std::optional<std::string_view> ttl;
  std::vector<std::string_view> keys;
  bool has_unknown = false;
};

KeyQuery ParseKeyQuery(std::string_view text) {
  KeyQuery query;
  if (text.empty()) return query;
  for (const std::string_view parameter : Split(text, '&')) {
    const std::string_view value = parameter.substr(parameter.find('=') + 1);
    if (parameter.starts_with("ttl=")) {
      query.ttl = value;
    } else if (parameter.starts_with("key=")) {
      query.keys.push_back(value);
    } else if (parameter.starts_with("write-copies=")) {
      query.quorum.write_copies = value;
    } else if (parameter.starts_with("read-copies=")) {
      query.quorum.read_copies = value;
    } else {
      query.has_unknown = true;
    }
  }
  return query;
}

HttpReply ReplyForKeyError(std::string_view error) {
  if (StartsWith(error, "WRONGTYPE")) return HttpReply::Text(409, error);
  return StartsWith(error, "ERR") ? HttpReply::Text(400, error) : ReplyForError(error);
}

// An If-Match or If-None-Match header (RFC 9110, 13.1), less the ETags that no value here can have.
struct EtagCondition {
  bool is_valid = true;
  bool is_any = false;  // *
  std::vector<std::string_view> digests;

  bool matches_nothing() const { return !is_any && digests.empty(); }
};

// If-Match compares strongly: a weak ETag matches nothing.
enum class EtagComparison : bool { kStrong, kWeak };

EtagCondition ParseEtags(std::string_view list, EtagComparison comparison) {
  EtagCondition out;
  out.is_any = list == "*";
  while (!out.is_any) {
    list.remove_prefix(std::min(list.size(), list.find_first_not_of(", \t")));
    if (list.empty()) break;
    const bool is_weak = list.starts_with("W/");
    if (is_weak) list.remove_prefix(2);
    const size_t end = list.starts_with('"') ? list.find('"', 1) : std::string_view::npos;
    out.is_valid = end != std::string_view::npos;
    if (!out.is_valid) break;
    const std::string_view tag = list.substr(1, end - 1);
    list.remove_prefix(end + 1);
    const bool is_digest = tag.size() == kDigestDigits &&
                           std::ranges::all_of(tag, [](char c) { return HexDigit(c) >= 0; });
    if (is_digest && (!is_weak || comparison == EtagComparison::kWeak)) out.digests.push_back(tag);
  }
  return out;
}

bool MatchesEtag(std::string_view list, const ValueDigest& digest) {
  const EtagCondition condition = ParseEtags(list, EtagComparison::kStrong);
  return condition.is_any || std::ranges::any_of(condition.digests, [&](std::string_view tag) {
           return EqualsIgnoreCase(tag, digest.view());
         });
}

KeyCommand Refused(int status, std::string_view why) {
  return {.words = {}, .refusal = HttpReply::Text(status, why)};
}

KeyCommand Get(std::string key) {
  KeyCommand out;
  out.words.reserve(2);
  out.words.emplace_back("GET");
  out.words.push_back(std::move(key));
  return out;
}

// The condition of a PUT or DELETE, which one command has to check.
struct WriteCondition {
  std::optional<KeyCommand> refusal;
  EtagCondition match;
  EtagCondition none_match;
};

WriteCondition ConditionOfWrite(const HttpRequest& request) {
  WriteCondition out;
  if (request.if_match) out.match = ParseEtags(*request.if_match, EtagComparison::kStrong);
  if (request.if_none_match)
    out.none_match = ParseEtags(*request.if_none_match, EtagComparison::kWeak);
  if (!out.match.is_valid || !out.none_match.is_valid || out.match.digests.size() > 1 ||
      out.none_match.digests.size() > 1) {
    out.refusal =
        Refused(400, "A condition is * or ETags in quotes, at most one of them this server's.");
  } else if (request.if_match && out.match.matches_nothing()) {
    out.refusal = Refused(412, kOtherValue);
  } else if (request.if_match && !out.none_match.matches_nothing()) {
    out.refusal = Refused(400, "If-Match or If-None-Match, not both.");
  }
  return out;
}

KeyCommand Put(const HttpRequest& request, const KeyQuery& query, std::string key) {
  // A part must not be stored as the whole (RFC 9110, 14.5).
  if (request.is_partial) return Refused(400, "PUT takes a whole value, and no Content-Range.");
  if (query.has_unknown || !query.keys.empty())
    return Refused(400, "PUT takes ?ttl=SECONDS and ?write-copies=COPIES.");
  const WriteCondition condition = ConditionOfWrite(request);
  if (condition.refusal) return *condition.refusal;
  KeyCommand out{.words = {"SET", std::move(key), request.body}, .refusal = {}};
  const auto add = [&](const EtagCondition& etags, const char* any, const char* digest) {
    if (etags.is_any) out.words.emplace_back(any);
    if (!etags.digests.empty())
      out.words.insert(out.words.end(), {digest, std::string(etags.digests[0])});
  };
  add(condition.match, "XX", "IFDEQ");
  add(condition.none_match, "NX", "IFDNE");
  if (query.ttl) out.words.insert(out.words.end(), {"EX", std::string(*query.ttl)});
  return out;
}

KeyCommand Delete(const HttpRequest& request, std::string key) {
  const WriteCondition condition = ConditionOfWrite(request);
  if (condition.refusal) return *condition.refusal;
  if (!condition.none_match.matches_nothing()) return Refused(400, "DELETE takes If-Match only.");
  if (condition.match.digests.empty()) return {.words = {"DEL", std::move(key)}, .refusal = {}};
  return {.words = {"DELEX", std::move(key), "IFDEQ", std::string(condition.match.digests[0])},
          .refusal = {}};
}

}  // namespace

std::vector<std::string> KeyQuorum::Command() const {
  return {"CLIENT", "QUORUM",
          "W",      write_copies.value_or("configured"),
          "R",      read_copies.value_or("majority")};
}

KeyCommand CommandForKey(const HttpRequest& request) {
  auto key = PercentDecoded(std::string_view(request.path).substr(kKeysPath.size()));
  if (!key) return Refused(400, kBadPercent);
  if (key->empty()) return Refused(400, "Name a key: /v1/keys/{key}.");
  KeyQuery query = ParseKeyQuery(request.query);
  const std::string_view method = request.method;
  KeyCommand out = method == "PUT"      ? Put(request, query, *std::move(key))
                   : method == "DELETE" ? Delete(request, *std::move(key))
                                        : Get(*std::move(key));
  out.quorum = std::move(query.quorum);
  return out;
}

HttpReply ReplyForKey(const HttpRequest& request, Reply reply) {
  if (reply.error()) return ReplyForKeyError(reply.text);
  const std::string_view method = request.method;
  const bool conditional = request.if_match || (method == "PUT" && request.if_none_match);
  const bool changes = method == "PUT" || method == "DELETE";
  const bool absent = reply.kind == Reply::Kind::kNull ||
                      (reply.kind == Reply::Kind::kInteger && reply.integer == 0);
  if (absent && changes && conditional) return HttpReply::Text(412, kOtherValue);
  if (absent) return HttpReply::Text(404, kNoSuchKey);
  HttpReply out;
  out.status = changes ? 204 : 200;
  if (method == "PUT") out.more_headers = ValueDigest(request.body).EtagLine();
  if (changes) return out;
  const ValueDigest digest(reply.text);
  if (request.if_match && !MatchesEtag(*request.if_match, digest)) {
    return HttpReply::Text(412, kOtherValue);
  }
  out.more_headers = digest.EtagLine();
  const bool known =
      request.if_none_match && (*request.if_none_match == "*" ||
                                request.if_none_match->find(digest.view()) != std::string::npos);
  if (known) {
    out.status = 304;
    return out;
  }
  out.content_type = "application/octet-stream";
  out.body = std::move(reply.text);
  return out;
}

StatusOr<KeyBatch> KeyBatch::Parse(std::string_view query) {
  const KeyQuery parsed = ParseKeyQuery(query);
  if (parsed.keys.empty() || parsed.keys.size() > kKeysMax || parsed.has_unknown || parsed.ttl) {
    return Status::InvalidArgument(Format(
        "Name 1 to %zu keys: /v1/keys?key=a&key=b, and optionally &read-copies=1.", kKeysMax));
  }
  KeyBatch batch;
  batch.quorum_ = parsed.quorum;
  for (const std::string_view encoded : parsed.keys) {
    // Libraries write a blank in a query as '+'.
    std::string blanked(encoded);
    std::replace(blanked.begin(), blanked.end(), '+', ' ');
    auto key = PercentDecoded(blanked);
    if (!key) return Status::InvalidArgument(kBadPercent);
    batch.keys_.push_back(*std::move(key));
  }
  batch.out_.Open('[');
  return batch;
}

std::optional<HttpReply> KeyBatch::FailureOf(const std::optional<Reply>& reply) const {
  if (!reply) return HttpReply::Text(503, "The server has closed the connection: try again.");
  if (reply->error()) return ReplyForKeyError(reply->text);
  if (reply->kind == Reply::Kind::kNull) return HttpReply::Text(404, kNoSuchKey);
  if (value_bytes_ + reply->text.size() <= kValueBytesMax) return std::nullopt;
  return HttpReply::Text(413, "The batch is too large: read this key by itself.");
}

void KeyBatch::Add(const std::optional<Reply>& reply) {
  out_.Open('{');
  out_.Name("key");
  out_.Text(keys_[answered_++]);
  out_.Name("status");
  if (const auto failure = FailureOf(reply)) {
    out_.Number(failure->status);
    out_.Name("error");
    out_.Text(TrimBlanks(failure->body));
  } else {
    value_bytes_ += reply->text.size();
    out_.Number(200);
    out_.Name("etag");
    out_.Text(std::string("\"").append(ValueDigest(reply->text).view()).append("\""));
    out_.Name("value_base64");
    out_.Text(ToBase64(reply->text));
  }
  out_.Close('}');
}

HttpReply KeyBatch::Finish() {
  out_.Close(']');
  return HttpReply::Json(out_.document() + "\n");
}

bool IsHostAddress(std::string_view host) {
  if (StartsWith(host, "[")) return true;  // IPv6
  const std::string_view name = host.substr(0, host.find(':'));
  const auto is_numeric = [](char c) { return c == '.' || (c >= '0' && c <= '9'); };
  return EqualsIgnoreCase(name, "localhost") ||
         (!name.empty() && std::ranges::all_of(name, is_numeric));
}

}  // namespace torc

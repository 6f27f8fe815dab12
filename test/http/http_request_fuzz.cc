// Any bytes as what an HTTP client sends. They give the same requests in whatever pieces they come,
// each within the limits; and a request for a key becomes a command on that key alone.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "http/basic_credentials.h"
#include "http/http_keys.h"
#include "http/http_request.h"

namespace torc {
namespace {

struct Received {
  std::vector<HttpRequest> requests;
  int error_status = 0;
};

Received ReadInPieces(std::string_view bytes, size_t piece_bytes) {
  Received out;
  HttpRequestReader reader;
  while (!bytes.empty() && reader.error_status() == 0) {
    const std::string_view piece = bytes.substr(0, piece_bytes);
    const size_t taken = reader.Read(piece);
    TORC_CHECK(taken == piece.size() || reader.done() || reader.error_status() != 0,
               "reading stops only at the end of a request or at an error");
    bytes.remove_prefix(taken);
    if (reader.done()) out.requests.push_back(reader.Take());
  }
  out.error_status = reader.error_status();
  return out;
}

auto FieldsOf(const HttpRequest& r) {
  return std::tie(r.method, r.path, r.query, r.authorization, r.host, r.if_match, r.if_none_match,
                  r.body, r.is_partial, r.is_http_1_0, r.keep_alive);
}

std::string PercentEncoded(std::string_view bytes) {
  std::string out;
  for (const char c : bytes) out += "%" + Hex({&c, 1});
  return out;
}

void CheckKeyCommand(const HttpRequest& request) {
  const KeyCommand command = CommandForKey(request);
  if (command.words.empty()) {
    TORC_CHECK(command.refusal.status == 400 || command.refusal.status == 412, "a refusal");
    return;
  }
  const std::string& name = command.words[0];
  if (request.method == "PUT") {
    TORC_CHECK(name == "SET" && command.words[2] == request.body, "PUT stores its body");
  } else if (request.method == "DELETE") {
    TORC_CHECK(name == (command.words.size() == 2 ? "DEL" : "DELEX"), "DELETE names one key");
  } else {
    TORC_CHECK(name == "GET" && command.words.size() == 2, "all else only reads");
  }
  HttpRequest encoded = request;
  encoded.path = std::string(kKeysPath) + PercentEncoded(command.words[1]);
  TORC_CHECK(CommandForKey(encoded).words == command.words, "a key is decoded exactly once");
  Reply value;
  value.kind = Reply::Kind::kBulk;
  value.text = request.body;
  TORC_CHECK(ReplyForKey(request, value).status < 500, "a value is no error of the server");
}

void CheckRequest(const HttpRequest& request) {
  TORC_CHECK(request.body.size() <= HttpRequestReader::kBodyBytesMax, "the body is limited");
  TORC_CHECK(request.path.size() + request.query.size() <= HttpRequestReader::kHeadBytesMax,
             "the head is limited");
  for (const std::string* text : {&request.path, &request.query, &request.host}) {
    TORC_CHECK(text->find_first_of("\r\n") == std::string::npos, "no line break gets through");
  }
  IsHostAddress(request.host);
  if (const auto user = ReadBasicCredentials(request.authorization)) {
    TORC_CHECK(!user->user.empty() && user->user.find(':') == std::string::npos, "a user's name");
  }
  if (const auto batch = KeyBatch::Parse(request.query); batch.ok()) {
    TORC_CHECK(batch->keys().size() <= KeyBatch::kKeysMax, "a batch is limited");
  }
  if (request.path.starts_with(kKeysPath)) CheckKeyCommand(request);
}

void CheckHttp(std::string_view bytes) {
  const Received whole = ReadInPieces(bytes, SIZE_MAX);
  for (const HttpRequest& request : whole.requests) CheckRequest(request);
  for (const size_t piece_bytes : {size_t{1}, 2 + bytes.size() % 13}) {
    const Received split = ReadInPieces(bytes, piece_bytes);
    TORC_CHECK(std::ranges::equal(whole.requests, split.requests, {}, FieldsOf, FieldsOf),
               "the pieces do not change the requests");
    TORC_CHECK((whole.error_status == 0) == (split.error_status == 0), "nor what is refused");
  }
}

}  // namespace
}  // namespace torc

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  torc::CheckHttp({reinterpret_cast<const char*>(data), size_bytes});
  return 0;
}

// Requests for keys as commands, and what their replies are to HTTP.
#include "http/http_keys.h"

#include <doctest/doctest.h>

#include <string>

namespace torc {
namespace {

using Words = std::vector<std::string>;

HttpRequest Request(std::string method, std::string path) {
  HttpRequest request;
  request.method = std::move(method);
  request.path = std::move(path);
  request.body = "v";
  return request;
}

Reply Bulk(std::string text) {
  Reply reply;
  reply.kind = Reply::Kind::kBulk;
  reply.text = std::move(text);
  return reply;
}

TEST_CASE("a request is one command") {
  CHECK(CommandForKey(Request("GET", "/v1/keys/a%20b/c")).words == Words{"GET", "a b/c"});
  CHECK(CommandForKey(Request("DELETE", "/v1/keys/%ff")).words == Words{"DEL", "\xff"});
  HttpRequest put = Request("PUT", "/v1/keys/a");
  CHECK(CommandForKey(put).words == Words{"SET", "a", "v"});
  put.query = "ttl=5";
  put.if_match = "\"0123456789abcdef\"";
  CHECK(CommandForKey(put).words == Words{"SET", "a", "v", "IFDEQ", "0123456789abcdef", "EX", "5"});
}

TEST_CASE("what no command can say is refused") {
  for (const char* path : {"/v1/keys/", "/v1/keys/%", "/v1/keys/%1", "/v1/keys/%g0"}) {
    const KeyCommand command = CommandForKey(Request("GET", path));
    CHECK(command.words.empty());
    CHECK(command.refusal.status == 400);
  }
  HttpRequest put = Request("PUT", "/v1/keys/a");
  put.if_match = "*";
  put.if_none_match = "*";
  CHECK(CommandForKey(put).refusal.status == 400);
}

TEST_CASE("a value has its digest for an ETag") {
  HttpRequest get = Request("GET", "/v1/keys/a");
  const HttpReply found = ReplyForKey(get, Bulk("v"));
  CHECK(found.status == 200);
  CHECK(found.body == "v");
  CHECK(found.more_headers == ReplyForKey(Request("PUT", "/v1/keys/a"), Bulk("OK")).more_headers);
  get.if_none_match = "\"other\", " + found.more_headers.substr(6, 18);
  CHECK(ReplyForKey(get, Bulk("v")).status == 304);
  CHECK(ReplyForKey(get, Bulk("w")).status == 200);
  CHECK(ReplyForKey(get, {}).status == 404);
}

TEST_CASE("addresses are told from names") {
  for (const char* host :
       {"127.0.0.1", "10.0.0.1:8080", "[::1]:8080", "localhost", "LOCALHOST:1"}) {
    CHECK(IsHostAddress(host));
  }
  for (const char* host :
       {"", ":80", "example.org", "1.2.3.4.example.org", "localhost.example.org"}) {
    CHECK_FALSE(IsHostAddress(host));
  }
}

TEST_CASE("a request may say how many copies answer for it") {
  HttpRequest put = Request("PUT", "/v1/keys/a");
  put.query = "write-copies=all&ttl=5";
  CHECK(CommandForKey(put).words == Words{"SET", "a", "v", "EX", "5"});
  CHECK(CommandForKey(put).quorum.Command() ==
        Words{"CLIENT", "QUORUM", "W", "all", "R", "majority"});
  HttpRequest get = Request("GET", "/v1/keys/a");
  get.query = "r=0.123&nocache";
  CHECK(CommandForKey(get).words == Words{"GET", "a"});
  CHECK(CommandForKey(get).quorum == KeyQuorum{});
}

TEST_CASE("a batch has 1 to 1000 keys") {
  CHECK(KeyBatch::Parse("key=a+b%2B&key=%ff=")->keys() == Words{"a b+", "\xff="});
  for (const char* query : {"", "key", "key=%f", "key=a&ttl=1", "key=a&keys=b"}) {
    CHECK_FALSE(KeyBatch::Parse(query).ok());
  }
  std::string query = "key=a";
  for (size_t i = 1; i < KeyBatch::kKeysMax; ++i) query += "&key=a";
  CHECK(KeyBatch::Parse(query).ok());
  CHECK_FALSE(KeyBatch::Parse(query + "&key=a").ok());
}

TEST_CASE("a value that does not fit a batch, or is lost, fails alone") {
  KeyBatch batch = KeyBatch::Parse("key=a&key=b&key=c").value();
  batch.Add(Bulk("v"));
  batch.Add(Bulk(std::string(KeyBatch::kValueBytesMax, 'v')));
  CHECK_FALSE(batch.complete());
  batch.Add(std::nullopt);
  REQUIRE(batch.complete());
  const std::string body = batch.Finish().body;
  for (const char* part :
       {R"("value_base64":"dg==")", R"("b","status":413)", R"("c","status":503)"}) {
    CHECK(body.find(part) != std::string::npos);
  }
}

}  // namespace
}  // namespace torc

#include "loop/shown_request.h"

#include <doctest/doctest.h>

#include <string>

namespace torc {
namespace {

TEST_CASE("the log shows how a broken request begins, but no password") {
  CHECK(ShownRequest("GET \"a\r\n") == "GET \\\"a\\r\\n");
  CHECK(ShownRequest(std::string(100, 'x')) == std::string(80, 'x'));
  for (const char* request :
       {"AUTH \"s3cret\r\n", "*2\r\n$4\r\nauth\r\n$6\r\ns3cret\r\n!", "HELLO 3 AUTH u \"s3cret",
        "CONFIG SET requirepass \"s3cret", "config set masterauth 's3cret",
        "Acl setuser u '>s3cret", "CONFIG SET cluster-secret 's3cret",
        "CONFIG SET encryption-key-command 'echo s3cret"}) {
    CAPTURE(request);
    CHECK(ShownRequest(request) == "(redacted)");
  }
}

}  // namespace
}  // namespace torc

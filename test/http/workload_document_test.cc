// From the replies of POOL STATS and its kin to the document of /v1/workload.
#include "http/workload_document.h"

#include <doctest/doctest.h>

#include <string>

#include "command/session/monitoring_client.h"
#include "http/replies.h"

namespace torc {
namespace {

std::string ClientLine(uint64_t id, const std::string& name, int idle_s) {
  return "id=" + std::to_string(id) + " name=" + name + " age=60 idle=" + std::to_string(idle_s) +
         " cmd=info tot-cmds=9\n";
}

std::string DocumentOfClients(const std::string& list) {
  return WorkloadJson({Refusal(), Refusal(), Text(list), Refusal()}, 1000);
}

TEST_CASE("a part that has failed is null, with its error") {
  CHECK(
      DocumentOfClients("") ==
      R"({"time_unix_ms":1000,"stats":null,"prefixes":null,"clients":[],"busy_clients":0,"users":null,)"
      R"("failed":{"stats":"NOPERM","prefixes":"NOPERM","users":"NOPERM"}})"
      "\n");
}

TEST_CASE("busy clients are all counted, but not idle ones or the page's own") {
  std::string list = ClientLine(1, "resting", 11) + ClientLine(2 | kMonitoringClientBit, "page", 0);
  for (uint64_t id = 3; id < 1503; ++id) list += ClientLine(id, "app", 10);
  const std::string document = DocumentOfClients(list);
  CHECK(document.contains(R"("busy_clients":1500)"));
  CHECK_FALSE(document.contains("resting"));
  CHECK_FALSE(document.contains("page"));
}

}  // namespace
}  // namespace torc

// From the replies of INFO and its kin to the document of /v1/status.
#include "http/status_document.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>

#include "http/replies.h"

namespace torc {
namespace {

// The document of these replies; all else was refused.
std::string Document(const std::vector<std::pair<std::string, Reply>>& answered) {
  std::vector<Reply> replies;
  for (const std::vector<std::string>& command : StatusCommands()) {
    std::string words;
    for (const std::string& word : command) words += (words.empty() ? "" : " ") + word;
    replies.push_back(Refusal());
    for (const auto& [asked, reply] : answered) {
      if (asked == words) replies.back() = reply;
    }
  }
  return StatusJson(replies, 1000);
}

void Contains(const std::string& text, const std::string& part) {
  INFO(text);
  CHECK(text.find(part) != std::string::npos);
}

TEST_CASE("what may not be asked for is null, with its error") {
  CHECK(Document({{"INFO", Text("# Server\r\nrole:master\r\n")}}) ==
        R"({"time_unix_ms":1000,"info":{"role":"master"},"databases":{},"shards":{},"replicas":{},)"
        R"("types":{},"errors":{},"pools":{},"progress":{},)"
        R"("commands":null,"latency_us":null,"slowlog":null,"hotkeys":null,)"
        R"("cluster":null,"failed":{"commands":"NOPERM","latency_us":"NOPERM","slowlog":"NOPERM",)"
        R"("hotkeys":"NOPERM","cluster":"NOPERM"}})"
        "\n");
}

TEST_CASE("fields of which there are several have a place of their own") {
  const std::string text = Document(
      {{"INFO", Text("redis_build_id:1234567890123456\r\nused_memory:5\r\ndb0:keys=1,expires=0\r\n"
                     "shard0:commands=7\r\nslave0:ip=::1,port=2,state=online\r\n"
                     "slave_priority:100\r\nmem_keys_string:keys=1,bytes=90\r\n"
                     "errorstat_ERR:count=3\r\n")}});
  Contains(text, R"("redis_build_id":"1234567890123456","slave_priority":100,"used_memory":5})");
  Contains(text, R"("databases":{"0":{"keys":1,"expires":0}},"shards":{"0":{"commands":7}})");
  Contains(text, R"("replicas":{"0":{"ip":"::1","port":2,"state":"online"}})");
  Contains(text, R"("types":{"string":{"keys":1,"bytes":90}},"errors":{"ERR":{"count":3}})");
}

TEST_CASE("commands have their figures, times and slow calls") {
  const std::string text = Document(
      {{"INFO", Text("")},
       {"INFO COMMANDSTATS", Text("# Commandstats\r\ncmdstat_get:calls=2,usec=3\r\n")},
       {"LATENCY HISTOGRAM",
        Array({Text("get"), Array({Text("calls"), Number(2), Text("histogram_usec"),
                                   Array({Number(1), Number(1), Number(2), Number(2)})})})},
       {"SLOWLOG GET 20",
        Array({Array({Number(4), Number(99), Number(10000), Array({Text("GET"), Text("<b>")}),
                      Text("a:1"), Text("")})})},
       {"HOTKEYS GET", Array({Array({Text("tracking-active"), Number(1), Text("by-net-bytes"),
                                     Array({Text("k\xff"), Number(8)})})})}});
  Contains(text, R"("commands":{"get":{"calls":2,"usec":3}},"latency_us":{"get":[[1,1],[2,2]]})");
  Contains(text, R"("slowlog":[{"id":4,"time_unix_s":99,"duration_us":10000,)"
                 R"("command":["GET","<b>"],"client":"a:1","client_name":""}])");
  Contains(text, R"("hotkeys":{"tracking_active":1,"by_net_bytes":[["k\\xff",8]]})");
}

TEST_CASE("nodes of a cluster have their slots and flags") {
  const Reply node = Array({Text("id"), Text("abc"), Text("tls-port"), Number(7)});
  const std::string text =
      Document({{"INFO", Text("")},
                {"CLUSTER INFO", Text("cluster_state:ok\r\n")},
                {"CLUSTER NODES", Text("abc 10.0.0.1:7@17 myself,master - 0 0 1 connected 0-5\n")},
                {"CLUSTER SHARDS", Array({Array({Text("slots"), Array({Number(0), Number(5)}),
                                                 Text("nodes"), Array({node})})})},
                {"CONFIG GET cluster-zone", Array({Text("cluster-zone"), Text("a")})}});
  Contains(text, R"("cluster":{"info":{"cluster_state":"ok"},"nodes":[{"id":"abc",)"
                 R"("flags":["myself","master"],"tls_port":7,"slots":[[0,5]]}],)"
                 R"("health":null,"zone":"a"})");
}

}  // namespace
}  // namespace torc

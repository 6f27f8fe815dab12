// From the replies of INFO and its kin to Prometheus's text.
#include "http/metrics.h"

#include <doctest/doctest.h>

#include <string>

#include "http/metric_families.h"
#include "http/replies.h"

namespace torc {
namespace {

// The replies to MetricsCommands, with this one for the command that begins with these words.
class Replies {
 public:
  Replies() : all_(MetricsCommands().size(), Refusal()) {}
  Replies& With(const std::vector<std::string>& command, Reply reply) {
    const auto commands = MetricsCommands();
    for (size_t i = 0; i < commands.size(); ++i) {
      if (commands[i] == command) all_[i] = reply;
    }
    return *this;
  }
  std::string Metrics() const { return MetricsText(all_, 1000); }

 private:
  std::vector<Reply> all_;
};

bool Has(const std::string& text, const std::string& line) {
  return ("\n" + text).find("\n" + line + "\n") != std::string::npos;
}

TEST_CASE("fields of INFO have the names and units of redis_exporter") {
  const std::string text = Replies()
                               .With({"INFO"}, Text("# Server\r\nuptime_in_seconds:10\r\n"
                                                    "used_memory:123\r\nused_memory_human:123B\r\n"
                                                    "aof_last_write_status:ok\r\n"
                                                    "latest_fork_usec:1500\r\nevicted_keys:7\r\n"))
                               .Metrics();
  CHECK(Has(text, "redis_up 1"));
  CHECK(Has(text, "redis_start_time_seconds 990"));
  CHECK(Has(text, "# TYPE redis_memory_used_bytes gauge\nredis_memory_used_bytes 123"));
  CHECK(Has(text, "redis_aof_last_write_status 1"));
  CHECK(Has(text, "redis_latest_fork_seconds 0.0015"));
  CHECK(Has(text, "# TYPE redis_evicted_keys_total counter\nredis_evicted_keys_total 7"));
  CHECK(text.find("human") == std::string::npos);
}

TEST_CASE("replicas and their primary are told apart by address") {
  const std::string text =
      Replies()
          .With({"INFO"}, Text("master_host:a\r\nmaster_port:1\r\nmaster_link_status:up\r\n"
                               "slave0:ip=b,port=2,state=online,offset=30,lag=1\r\n"))
          .Metrics();
  CHECK(Has(text, "redis_master_link_up{master_host=\"a\",master_port=\"1\"} 1"));
  CHECK(Has(
      text,
      "redis_connected_slave_lag_seconds{slave_ip=\"b\",slave_port=\"2\",slave_state=\"online\"} "
      "1"));
}

TEST_CASE("databases that are empty say so") {
  const std::string text =
      Replies()
          .With({"INFO"}, Text("db1:keys=5,expires=2,avg_ttl=1500\r\n"))
          .With({"CONFIG", "GET", "databases"}, Array({Text("databases"), Text("2")}))
          .Metrics();
  CHECK(Has(text, "redis_db_keys{db=\"db0\"} 0"));
  CHECK(Has(text, "redis_db_keys{db=\"db1\"} 5"));
  CHECK(Has(text, "redis_db_avg_ttl_seconds{db=\"db1\"} 1.5"));
}

TEST_CASE("a histogram has the time of a command's subcommands") {
  const std::string stats =
      "cmdstat_config|get:calls=2,usec=30,usec_per_call=15.00,rejected_calls=0,failed_calls=1\r\n"
      "cmdstat_config|set:calls=1,usec=12,usec_per_call=12.00,rejected_calls=0,failed_calls=0\r\n";
  const Reply buckets = Array({Number(16), Number(2), Number(32), Number(3)});
  const std::string text =
      Replies()
          .With({"INFO"}, Text(""))
          .With({"INFO", "COMMANDSTATS"}, Text(stats))
          .With({"LATENCY", "HISTOGRAM"},
                Array({Text("config"),
                       Array({Text("calls"), Number(3), Text("histogram_usec"), buckets})}))
          .Metrics();
  CHECK(Has(text, "redis_commands_failed_calls_total{cmd=\"config|get\"} 1"));
  CHECK(Has(text, "redis_commands_latencies_usec_bucket{cmd=\"config\",le=\"16\"} 2"));
  CHECK(Has(text, "redis_commands_latencies_usec_bucket{cmd=\"config\",le=\"+Inf\"} 3"));
  CHECK(Has(text, "redis_commands_latencies_usec_sum{cmd=\"config\"} 42"));
}

TEST_CASE("all samples of a metric stand together") {
  MetricFamilies families;
  families.Add("a", MetricKind::kGauge, Label("x", "1"), "1");
  families.Add("b", MetricKind::kCounter, {}, "2");
  families.Add("a", MetricKind::kGauge, Label("x", "2"), "3");
  CHECK(families.Text() == "# TYPE a gauge\na{x=\"1\"} 1\na{x=\"2\"} 3\n# TYPE b counter\nb 2\n");
}

TEST_CASE("a label may be anything") {
  CHECK(Label("err", "A\"B\\C\nD\xff") == "err=\"A\\\"B\\\\C\\\\x0aD\\\\xff\"");
  CHECK(Label("err", "\u5e93\u5b58") == "err=\"\u5e93\u5b58\"");
}

TEST_CASE("a series is there once, and only with a value") {
  MetricFamilies families;
  families.Describe("Of a.");
  families.Add("a", MetricKind::kGauge, Label("x", "1"), "1");
  families.Add("a", MetricKind::kGauge, Label("x", "1"), "2");
  families.Add("b", MetricKind::kGauge, {}, "");
  CHECK(families.Text() == "# HELP a Of a.\n# TYPE a gauge\na{x=\"1\"} 1\n");
}

TEST_CASE("waits are counted by cause") {
  const std::string text =
      Replies()
          .With({"INFO", "WAITSTATS"}, Text("waitstat_fill:calls=2,usec=500000\r\n"))
          .Metrics();
  CHECK(Has(text, "torc_waits_total{cause=\"fill\"} 2"));
  CHECK(Has(text, "torc_wait_seconds_total{cause=\"fill\"} 0.5"));
}

TEST_CASE("evictions, tasks, slots and moves have labels") {
  const std::string text =
      Replies()
          .With({"INFO"}, Text("maxmemory_policy:allkeys-lru\r\nevicted_keys:7\r\n"
                               "progress_copy_in:unit=bytes,done=8,per_second=4\r\n"))
          .With({"INFO", "SLOTSTATS"}, Text("slotstat_42:usec=500000,bytes_in=2,bytes_out=3\r\n"))
          .With({"CLUSTER", "INFO"},
                Text("cluster_move_targets:a=1,b=2\r\ncluster_stats_elections_won:5\r\n"))
          .Metrics();
  CHECK(Has(text, R"(torc_evicted_keys_total{policy="allkeys-lru"} 7)"));
  CHECK(Has(text, R"(torc_progress_per_second{task="copy_in",unit="bytes"} 4)"));
  CHECK(text.find("torc_progress_percent") == std::string::npos);
  CHECK(Has(text, R"(torc_slot_cpu_seconds_total{slot="42"} 0.5)"));
  CHECK(Has(text, R"(torc_cluster_move_partitions{to="b"} 2)"));
  CHECK(Has(text, "torc_cluster_elections_won_total 5"));
}

}  // namespace
}  // namespace torc

// What the process tells in INFO, besides what the engine knows.

#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <cinttypes>
#include <climits>
#include <cstdio>

#include "base/ids.h"
#include "command/cluster/cluster_interface.h"
#include "server/info_compat.h"
#include "server/server.h"
#include "torc/version.h"

namespace torc {
namespace {

void InfoMemcached(InfoWriter& out, const ServerOptions& options,
                   const std::vector<ShardLoop*>& loops) {
  if (!options.has_memcached_port()) return;
  out.Field("memcached_port", options.memcached_port);
  out.Field("memcached_item_size_max", options.memcached_value_bytes_max);
  for (size_t i = 0; i < memcached::Counters::kCount; ++i) {
    uint64_t sum = 0;
    for (const ShardLoop* loop : loops) sum += loop->memcached_counters[i];
    out.Field("memcached_" + std::string(memcached::Counters::NameOf(i)), sum);
  }
}

void InfoTls(InfoWriter& out, const TlsExpiry& expiry, int64_t now_ms) {
  const auto field = [&](std::string_view name, std::optional<int64_t> unix_s) {
    if (unix_s.has_value()) out.Field(name, *unix_s - now_ms / 1000);
  };
  field("tls_server_cert_expires_in_seconds", expiry.server_s);
  field("tls_client_cert_expires_in_seconds", expiry.client_s);
  field("tls_ca_cert_expires_in_seconds", expiry.authority_s);
}

}  // namespace

void Server::RegisterInfo() {
  InfoSections& info = shard_->info();
  constexpr auto kShown = InfoSections::Shown::kByDefault;
  info.Add("server", kShown, [this](InfoWriter& out) { InfoServer(out); });
  info.Add("clients", kShown, [this](InfoWriter& out) { InfoClients(out); });
  info.Add("memory", kShown, [this](InfoWriter& out) { InfoMemory(out); });
  info.Add("stats", kShown, [this](InfoWriter& out) { InfoStats(out); });
  info.Add("server", kShown, [this](InfoWriter& out) {
    WriteClocks(out, clock_.WallMs());
    WriteListeners(out, options_, tls_.port());
    InfoTls(out, tls_.expiry(), clock_.WallMs());
  });
  info.Add("stats", kShown, WriteAbsentStats);
  info.Add("stats", kShown, [this](InfoWriter& out) { InfoShards(out); });
  info.Add("memcached", InfoSections::Shown::kWhenFilled,
           [this](InfoWriter& out) { InfoMemcached(out, options_, shard_loops_); });
  info.Add("debug", InfoSections::Shown::kOnlyByName, [this](InfoWriter& out) { InfoDebug(out); });
}

namespace {

std::string SystemName() {
  utsname system{};
  uname(&system);
  return Format("%s %s %s", system.sysname, system.release, system.machine);
}

std::string OwnPath() {
  char path[PATH_MAX];
  const ssize_t length = readlink("/proc/self/exe", path, sizeof(path));
  return {path, static_cast<size_t>(std::max<ssize_t>(length, 0))};
}

}  // namespace

void Server::InfoServer(InfoWriter& out) {
  static const std::string system = SystemName();
  static const std::string executable = OwnPath();
  const int64_t uptime_s = (const_cast<SystemClock&>(clock_).MonoNs() - started_ns_) / 1000000000;
  out.Field("os", system);
  out.Field("arch_bits", 64);
  out.Field("multiplexing_api", "epoll");
  out.Field("io_uring", shard_loop_->uses_ring() ? 1 : 0);
  out.Field("gcc_version", Format("%d.%d.%d", __GNUC__, __GNUC_MINOR__, __GNUC_PATCHLEVEL__));
  out.Field("process_id", static_cast<int64_t>(getpid()));
  out.Field("process_supervised", supervision_.supervisor());
  out.Field("run_id", run_id_);
  out.Field("tcp_port", options_.port);
  out.Field("server_time_usec", const_cast<SystemClock&>(clock_).WallUs());
  out.Field("uptime_in_seconds", uptime_s);
  out.Field("uptime_in_days", uptime_s / 86400);
  out.Field("hz", options_.hz);
  out.Field("configured_hz", options_.hz);
  out.Field("executable", InfoText(executable));
  out.Field("config_file", InfoText(config_path_));
  if (!cluster_options_.live.zone.empty())
    out.Field("availability_zone", InfoText(cluster_options_.live.zone));
  if (farewell_) {
    const int64_t left_ms = (farewell_->deadline_ns - clock_.MonoNs()) / kNsPerMs;
    out.Field("shutdown_in_milliseconds", std::max<int64_t>(left_ms, 0));
  }
}

size_t Server::BlockedClientCount() const {
  size_t count = shard_->services().process->blocking->session_count();
  for (ShardLoop* loop : shard_loops_) count += loop->parked().size();
  return count;
}

void Server::InfoClients(InfoWriter& out) {
  ClientTable::BufferPeaks peaks;
  size_t count = 0;
  for (ShardLoop* loop : shard_loops_) {
    count += loop->clients().served_count();
    peaks.Include(loop->clients().recent_peaks());
  }
  out.Field("connected_clients", uint64_t{count - std::min(count, replication_->replica_count())});
  const ClusterInterface* const cluster = shard_loop_->shard().services().cluster;
  out.Field("cluster_connections", uint64_t{cluster == nullptr ? 0 : cluster->links().size()});
  out.Field("maxclients", options_.clients_max);
  out.Field("client_recent_max_input_buffer", uint64_t{peaks.input_bytes});
  out.Field("client_recent_max_output_buffer", uint64_t{peaks.output_bytes});
  const BlockingTable& blocking = *shard_->services().process->blocking;
  out.Field("blocked_clients", uint64_t{BlockedClientCount()});
  std::string parked;
  for (size_t i = 1; i <= static_cast<size_t>(kLastParkingCause); ++i) {
    size_t of_cause = 0;
    for (ShardLoop* loop : shard_loops_)
      of_cause += loop->parked().CountOf(static_cast<WaitCause>(i));
    parked.append(i == 1 ? "" : ",")
        .append(kWaitCauseNames[i])
        .append("=")
        .append(std::to_string(of_cause));
  }
  out.Field("parked_clients", parked);
  out.Field("tracking_clients", uint64_t{shard_->services().process->tracking->client_count()});
  out.Field("clients_in_timeout_table", 0);
  out.Field("total_blocking_keys", uint64_t{blocking.key_count()});
  out.Field("total_blocking_keys_on_nokey", uint64_t{blocking.needed_key_count()});
}

void Server::InfoMemory(InfoWriter& out) {
  size_t client_bytes = 0;
  size_t unread_bytes = 0;
  for (ShardLoop* loop : shard_loops_) {
    client_bytes += loop->clients().counted_bytes();
    unread_bytes += loop->clients().unread_bytes();
  }
  out.Field("mem_clients_normal", uint64_t{client_bytes});
  out.Field("mem_clients_unread", uint64_t{unread_bytes});
  const size_t limit_bytes = MemoryLimitBytes(engine_options_);
  const bool has_share = limit_bytes != 0 && options_.clients_memory_max == 0;
  out.Field("mem_clients_unread_share",
            uint64_t{has_share ? OutputAccount::ShareBytes(limit_bytes) : 0});
  out.Field("mem_aof_buffer", append_log_ == nullptr ? 0 : append_log_->waiting_bytes());
  replication_->WriteMemory(out);
  WriteResidentMemory(out, engine_options_.machine_memory_bytes);
}

void Server::InfoStats(InfoWriter& out) {
  ClientFigures clients;
  LoopFigures loops;
  uint64_t reads = 0;
  uint64_t writes = 0;
  uint64_t bytes_in = 0;
  uint64_t bytes_out = 0;
  for (ShardLoop* loop : shard_loops_) {
    const ClientFigures& of_shard = loop->clients().figures();
    clients.evicted += of_shard.evicted;
    clients.connections_received += of_shard.connections_received;
    clients.connections_rejected += of_shard.connections_rejected;
    bytes_in += loop->bytes_in;
    bytes_out += loop->bytes_out;
    clients.query_limit_disconnections += of_shard.query_limit_disconnections;
    clients.output_limit_disconnections += of_shard.output_limit_disconnections;
    loops.turns += loop->figures().turns;
    loops.work_ns += loop->figures().work_ns;
    loops.turns_per_s += loop->figures().turns_per_s;
    loops.commands_per_s += loop->figures().commands_per_s;
    loops.bytes_in_per_s += loop->figures().bytes_in_per_s;
    loops.bytes_out_per_s += loop->figures().bytes_out_per_s;
    reads += loop->reads;
    writes += loop->writes;
  }
  out.Field("evicted_clients", clients.evicted);
  out.Field("total_connections_received", clients.connections_received);
  out.Field("rejected_connections", clients.connections_rejected);
  out.Field("instantaneous_ops_per_sec", loops.commands_per_s);
  out.Field("total_net_input_bytes", bytes_in);
  out.Field("total_net_output_bytes", bytes_out);
  out.Decimal("instantaneous_input_kbps", static_cast<double>(loops.bytes_in_per_s) / 1024);
  out.Decimal("instantaneous_output_kbps", static_cast<double>(loops.bytes_out_per_s) / 1024);
  out.Field("client_query_buffer_limit_disconnections", clients.query_limit_disconnections);
  out.Field("client_output_buffer_limit_disconnections", clients.output_limit_disconnections);
  out.Field("total_reads_processed", reads);
  out.Field("total_writes_processed", writes);
  uint64_t command_ns = 0;
  for (const Services* services : shard_->services().process->shards) {
    for (const CommandFigures& figures : services->stats->by_command) {
      command_ns += figures.duration_ns;
    }
  }
  out.Field("eventloop_cycles", loops.turns);
  out.Field("eventloop_duration_sum", static_cast<uint64_t>(loops.work_ns) / kNsPerUs);
  out.Field("eventloop_duration_cmd_sum", command_ns / kNsPerUs);
  out.Field("instantaneous_eventloop_cycles_per_sec", loops.turns_per_s);
}

// Sums over all shards, and the most of any. The log is written on a thread of its own.
void Server::InfoDebug(InfoWriter& out) const {
  LoopFigures loops;
  for (ShardLoop* loop : shard_loops_) {
    const LoopFigures& figures = loop->figures();
    loops.tick_ns += figures.tick_ns;
    loops.work_ns_max = std::max(loops.work_ns_max, figures.work_ns_max);
    loops.commands_max = std::max(loops.commands_max, figures.commands_max);
  }
  out.Field("eventloop_duration_aof_sum", append_log_->write_us());
  out.Field("eventloop_duration_cron_sum", loops.tick_ns / kNsPerUs);
  out.Field("eventloop_duration_max", loops.work_ns_max / kNsPerUs);
  out.Field("eventloop_cmd_per_cycle_max", loops.commands_max);
}

// Each shard's share of the work; with one shard there is nothing to tell apart.
void Server::InfoShards(InfoWriter& out) {
  out.Field("threads", uint64_t{shard_loops_.size()});
  if (other_shards_ == nullptr) return;
  out.Field("borrows", other_shards_->group().world.borrow_count());
  out.Field("borrowed_shards", other_shards_->group().world.lent_count());
  uint64_t most = 0;
  uint64_t total = 0;
  for (size_t i = 0; i < shard_loops_.size(); ++i) {
    const Services& services = *(shard_->services().process->shards)[i];
    const Exchange::Figures& figures = shard_loops_[i]->exchange()->figures();
    const uint64_t calls = services.stats->total_calls;
    most = std::max(most, calls);
    total += calls;
    out.Field(Format("shard%zu", i),
              Format("commands=%" PRIu64 ",clients=%zu,hops_out=%" PRIu64 ",hops_in=%" PRIu64
                     ",parcels=%" PRIu64 ",queue=%zu,queue_max=%zu,slow_turns=%" PRIu64
                     ",hop_bytes=%" PRIu64,
                     calls, shard_loops_[i]->clients().size(), figures.requests_sent,
                     figures.requests_served, figures.batches_sent,
                     shard_loops_[i]->exchange()->waiting(), figures.waiting_max,
                     shard_loops_[i]->figures().slow_turns, figures.bytes_served));
  }
  // The busiest shard's commands over the mean: 1 is an even load.
  const double mean = static_cast<double>(total) / static_cast<double>(shard_loops_.size());
  out.Decimal("imbalance", total == 0 ? 1 : static_cast<double>(most) / mean);
}

}  // namespace torc

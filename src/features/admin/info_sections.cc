// INFO's sections as far as the engine knows: the server adds ports, clients, files and uptime.
//
// Fields of features that do not exist yet are there with the value that says so (no subscriptions,
// no replicas, nothing blocked), because monitoring tools and client libraries read them unasked.

#include <sys/resource.h>

#include <algorithm>
#include <array>
#include <string>

#include "base/crc.h"
#include "base/ids.h"
#include "base/memory.h"
#include "base/text.h"
#include "command/acl/access.h"
#include "command/cluster/available_keys.h"
#include "command/cluster/cluster_interface.h"
#include "command/observers/process_totals.h"
#include "command/observers/tracking.h"
#include "command/pool/pool_rules.h"
#include "command/pubsub.h"
#include "command/replication.h"
#include "command/services.h"
#include "command/stats/info.h"
#include "features/admin/access.h"
#include "features/admin/admin_commands.h"
#include "features/admin/command_figures.h"
#include "store/packing/packing_sweep.h"
#include "torc/version.h"

namespace torc {
namespace {

// A figure summed over the keyspaces of all shards.
template <typename Figure>
auto Sum(const Services& services, Figure&& figure) {
  decltype(figure(*services.process->dataset->shards()[0])) total{};
  for (const Keyspace* keyspace : services.process->dataset->shards()) total += figure(*keyspace);
  return total;
}

uint64_t SumOf(const Services& services, uint64_t KeyspaceStats::*field) {
  return Sum(services, [&](const Keyspace& keyspace) { return keyspace.stats().*field; });
}

void Zeros(InfoWriter& out, std::initializer_list<std::string_view> names) {
  for (const std::string_view name : names) out.Field(name, 0);
}

// Tells builds of different source or compilers apart.
const std::string& BuildId() {
  static const std::string id = Format(
      "%016llx", static_cast<unsigned long long>(Crc64(Crc64(0, kTorcVersion), __VERSION__)));
  return id;
}

void ServerSection(InfoWriter& out, const Services& services) {
  out.Field("redis_version", services.process->options->redis_version);
  out.Field("torc_version", kTorcVersion);
  out.Field("redis_git_sha1", "00000000");
  out.Field("redis_git_dirty", 0);
  out.Field("redis_build_id", BuildId());
  const bool is_sentinel = out.client() != nullptr && out.client()->on_sentinel_port;
  const std::string_view mode = services.cluster == nullptr ? "standalone" : "cluster";
  out.Field("redis_mode", is_sentinel ? "sentinel" : mode);
}

void Bytes(InfoWriter& out, const std::string& name, size_t value) {
  out.Field(name, uint64_t{value});
  out.Field(name + "_human", HumanBytes(value));
}

std::string Percent(size_t part, size_t whole) {
  return Format("%.2f%%", 100 * Ratio(part, whole));
}

// How far the allocator's pages exceed what is in use.
void AllocatorFields(InfoWriter& out, const AllocatorStats& allocator) {
  const size_t used = allocator.allocated_bytes;
  out.Field("allocator_allocated", uint64_t{used});
  out.Field("allocator_active", uint64_t{allocator.active_bytes});
  out.Field("allocator_resident", uint64_t{allocator.resident_bytes});
  out.Field("allocator_muzzy", uint64_t{allocator.muzzy_bytes});
  out.Decimal("allocator_frag_ratio", Ratio(allocator.active_bytes, used));
  out.Field("allocator_frag_bytes",
            uint64_t{allocator.active_bytes - std::min(allocator.active_bytes, used)});
  out.Decimal("allocator_rss_ratio", Ratio(allocator.resident_bytes, allocator.active_bytes));
  out.Field("allocator_rss_bytes",
            uint64_t{allocator.resident_bytes -
                     std::min(allocator.resident_bytes, allocator.active_bytes)});
}

// What the keys of each type take, with their values.
void TypeFields(InfoWriter& out, const Services& services) {
  FiguresByType by_type;
  for (const Keyspace* keyspace : services.process->dataset->shards()) {
    for (const DbIndex db : keyspace->NonEmptyDatabases()) {
      AddFigures(keyspace->usage().Figures(db), &by_type);
    }
  }
  for (size_t i = 0; i < by_type.size(); ++i) {
    if (by_type[i].key_count == 0) continue;
    const std::string_view name = (*services.process->types)[i]->name;
    out.Field(Format("mem_keys_%.*s", static_cast<int>(name.size()), name.data()),
              Format("keys=%zu,bytes=%zu", by_type[i].key_count,
                     by_type[i].entry_bytes + by_type[i].value_bytes));
  }
}

void PackingFields(InfoWriter& out, const Services& services) {
  PackedFigures packed;
  uint64_t read_count = 0;
  uint64_t unpacked_count = 0;
  bool has_work = false;
  for (Keyspace* own : services.process->dataset->shards()) {
    for (Keyspace* each : {own, own->partitions().twin()}) {
      if (each == nullptr) continue;
      packed.Add(each->usage().packed());
      read_count += each->stats().packed_reads;
      unpacked_count += each->stats().unpacked_keys;
      has_work |= each->packing().has_sweep() && each->packing().sweep()->has_work();
    }
  }
  const Dictionary::Totals dictionaries = Dictionary::ReadTotals();
  constexpr std::string_view kKindNames[] = {"no", "auto", "lz4", "zstd"};
  out.Field("value_compression",
            kKindNames[static_cast<size_t>(services.keyspace->options().limits.packing)]);
  out.Field("packed_keys", uint64_t{packed.key_count});
  out.Field("packed_plain_bytes", uint64_t{packed.plain_bytes});
  out.Field("packed_stored_bytes", uint64_t{packed.stored_bytes});
  out.Field("packed_reads", read_count);
  out.Field("unpacked_keys", unpacked_count);
  out.Field("packing_dictionaries", uint64_t{dictionaries.count});
  out.Field("packing_dictionary_bytes", uint64_t{dictionaries.bytes});
  out.Field("packing_in_progress", has_work ? 1 : 0);
}

uint64_t BytesOfClusterLinks(const Services& services) {
  if (services.cluster == nullptr) return 0;
  uint64_t bytes = 0;
  for (const ClusterLinkView& link : services.cluster->links())
    bytes += link.send_buffer_allocated_bytes;
  return bytes;
}

void MemorySection(InfoWriter& out, const Services& services) {
  const AllocatorStats allocator = ReadAllocatorStats();
  const size_t used = allocator.allocated_bytes;
  services.stats->NoteMemory(used);
  const CommandStats stats = TotalStats(services);
  const size_t startup = stats.memory_at_start_bytes;
  const size_t overhead = startup + Sum(services, [](const Keyspace& keyspace) {
                            return keyspace.usage().TableBytes();
                          });
  const size_t dataset = used - std::min(used, overhead);
  Bytes(out, "used_memory", used);
  Bytes(out, "used_memory_peak", stats.memory_peak_bytes);
  out.Field("used_memory_peak_perc", Percent(used, stats.memory_peak_bytes));
  out.Field("used_memory_overhead", uint64_t{overhead});
  out.Field("used_memory_startup", uint64_t{startup});
  out.Field("mem_tables", uint64_t{overhead - startup});
  TypeFields(out, services);
  out.Field("used_memory_dataset", uint64_t{dataset});
  out.Field("used_memory_dataset_perc", Percent(dataset, used - std::min(used, startup)));
  AllocatorFields(out, allocator);
  const MemoryBudget& budget = services.eviction->budget();
  Bytes(out, "maxmemory", budget.limit_bytes());
  out.Field("maxmemory_policy",
            NameOf(out.client() == nullptr ? services.eviction->options().policy
                                           : PolicyOfDatabase(services, out.client()->db)));
  out.Field("mem_not_counted_for_evict", uint64_t{used - std::min(used, allocator.counted_bytes)});
  if (services.process->replication == nullptr) {
    Zeros(out, {"mem_aof_buffer", "mem_replication_backlog", "mem_total_replication_buffers",
                "mem_clients_slaves"});
  }
  out.Field("mem_cluster_links", BytesOfClusterLinks(services));
  out.Field("mem_cluster_copies", Sum(services, [](const Keyspace& keyspace) {
              const Keyspace* const copies = keyspace.partitions().twin();
              return uint64_t{copies == nullptr ? 0 : copies->usage().data_bytes()};
            }));
  int64_t defrag_percent = 0;
  for (const Keyspace* keyspace : services.process->dataset->shards()) {
    defrag_percent = std::max(defrag_percent, keyspace->stats().defrag_percent);
  }
  out.Field("active_defrag_running", defrag_percent);
  PackingFields(out, services);
  out.Field("mem_allocator", AllocatorName());
  out.Field("lazyfree_pending_objects", Sum(services, [](const Keyspace& keyspace) {
              return uint64_t{keyspace.graveyard().pending_reclaim_keys()};
            }));
  out.Field("lazyfreed_objects", SumOf(services, &KeyspaceStats::lazyfreed_keys));
}

void PersistenceSection(InfoWriter& out, const Services& services) {
  if (services.process->snapshots != nullptr) {
    services.process->snapshots->WriteInfo(out);
  } else {
    Zeros(out, {"loading", "async_loading"});
    out.Field("rdb_changes_since_last_save", SumOf(services, &KeyspaceStats::changes));
    out.Field("rdb_bgsave_in_progress", 0);
    out.Field("rdb_last_bgsave_status", "ok");
  }
  if (services.process->aof != nullptr) return services.process->aof->WriteInfo(out);
  Zeros(out, {"aof_enabled", "aof_rewrite_in_progress", "aof_rewrite_scheduled"});
  out.Field("aof_last_bgrewrite_status", "ok");
  out.Field("aof_last_write_status", "ok");
}

void StatsSection(InfoWriter& out, const Services& services) {
  const CommandStats stats = TotalStats(services);
  out.Field("total_commands_processed", stats.total_calls);
  if (services.process->replication != nullptr) {
    services.process->replication->WriteStats(out);
  } else {
    Zeros(out, {"total_net_repl_input_bytes", "total_net_repl_output_bytes", "sync_full",
                "sync_partial_ok", "sync_partial_err"});
  }
  out.Field("expired_keys", SumOf(services, &KeyspaceStats::expired_keys));
  out.Decimal("expired_stale_perc", 0);
  out.Field("expired_time_cap_reached_count", 0);
  out.Field("evicted_keys", SumOf(services, &KeyspaceStats::evicted_keys));
  // Shards share one limit: the longest any of them was above it.
  int64_t exceeded_ns = 0;
  int64_t total_exceeded_ns = 0;
  for (const Services* shard : services.process->shards) {
    const int64_t now_ns = shard->eviction->ExceededNs();
    exceeded_ns = std::max(exceeded_ns, now_ns);
    total_exceeded_ns = std::max(total_exceeded_ns, shard->eviction->stats().exceeded_ns + now_ns);
  }
  out.Field("total_eviction_exceeded_time", total_exceeded_ns / kNsPerMs);
  out.Field("current_eviction_exceeded_time", exceeded_ns / kNsPerMs);
  out.Field("expire_sweep_lag_ms",
            Sum(services, [now = services.eviction->now()](const Keyspace& keyspace) {
              return std::max<int64_t>(keyspace.expiry().SweepLagMs(now), 0);
            }));
  out.Field("keyspace_hits", SumOf(services, &KeyspaceStats::hits));
  out.Field("keyspace_misses", SumOf(services, &KeyspaceStats::misses));
  const auto names = [&services](ChannelKind kind) {
    return uint64_t{CountChannels(services, kind)};
  };
  out.Field("pubsub_channels", names(ChannelKind::kChannel));
  out.Field("pubsub_patterns", names(ChannelKind::kPattern));
  out.Field("pubsubshard_channels", names(ChannelKind::kShardChannel));
  Zeros(out, {"latest_fork_usec", "total_forks", "migrate_cached_sockets",
              "slave_expires_tracked_keys", "unexpected_error_replies"});
  out.Field("active_defrag_hits", SumOf(services, &KeyspaceStats::defrag_hits));
  out.Field("active_defrag_misses", SumOf(services, &KeyspaceStats::defrag_misses));
  out.Field("active_defrag_key_hits", SumOf(services, &KeyspaceStats::defrag_key_hits));
  out.Field("active_defrag_key_misses", SumOf(services, &KeyspaceStats::defrag_key_misses));
  const auto defrag_ms = [&](int64_t KeyspaceStats::*field) {
    return Sum(services, [&](const Keyspace& keyspace) { return keyspace.stats().*field; }) /
           1'000'000;
  };
  out.Field("total_active_defrag_time", defrag_ms(&KeyspaceStats::defrag_ns));
  out.Field("current_active_defrag_time", defrag_ms(&KeyspaceStats::defrag_current_ns));
  const TrackingTable& tracking = *services.process->tracking;
  out.Field("tracking_total_keys", uint64_t{tracking.key_count()});
  out.Field("tracking_total_items", uint64_t{tracking.item_count()});
  out.Field("tracking_total_prefixes", uint64_t{tracking.prefix_count()});
  out.Field("total_error_replies", stats.total_errors);
  out.Field("dump_payload_sanitizations", 0);
  const AclLog& refusals = services.process->access->log;
  out.Field("acl_access_denied_auth", refusals.refusals(AclReason::kAuth));
  out.Field("acl_access_denied_cmd", refusals.refusals(AclReason::kCommand));
  out.Field("acl_access_denied_key", refusals.refusals(AclReason::kKey));
  out.Field("acl_access_denied_channel", refusals.refusals(AclReason::kChannel));
  out.Field("acl_access_denied_tls_cert", refusals.refusals(AclReason::kCertificate));
  out.Field("acl_access_denied_db", refusals.refusals(AclReason::kDatabase));
}

void ReplicationSection(InfoWriter& out, const Services& services) {
  if (services.process->replication != nullptr) {
    return services.process->replication->WriteInfo(out);
  }
  const std::string no_id(40, '0');
  out.Field("role", "master");
  out.Field("connected_slaves", 0);
  out.Field("master_failover_state", "no-failover");
  out.Field("master_replid", no_id);
  out.Field("master_replid2", no_id);
  out.Field("master_repl_offset", 0);
  out.Field("second_repl_offset", -1);
  out.Field("repl_backlog_active", 0);
  out.Field("repl_backlog_size",
            ParseMemory(SettingText(services, "repl-backlog-size", "1048576")).value_or(0));
  Zeros(out, {"repl_backlog_first_byte_offset", "repl_backlog_histlen"});
}

double Seconds(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

void CpuSection(InfoWriter& out) {
  constexpr int kDigits = 6;
  rusage self{};
  rusage children{};
  rusage thread{};
  getrusage(RUSAGE_SELF, &self);
  getrusage(RUSAGE_CHILDREN, &children);
  getrusage(RUSAGE_THREAD, &thread);
  out.Decimal("used_cpu_sys", Seconds(self.ru_stime), kDigits);
  out.Decimal("used_cpu_user", Seconds(self.ru_utime), kDigits);
  out.Decimal("used_cpu_sys_children", Seconds(children.ru_stime), kDigits);
  out.Decimal("used_cpu_user_children", Seconds(children.ru_utime), kDigits);
  out.Decimal("used_cpu_sys_main_thread", Seconds(thread.ru_stime), kDigits);
  out.Decimal("used_cpu_user_main_thread", Seconds(thread.ru_utime), kDigits);
}

void KeyspaceSection(InfoWriter& out, const Services& services) {
  const UnixMs now(services.process->clock->WallMs());
  for (int64_t i = 0; i < services.process->options->databases; ++i) {
    const DbIndex db(static_cast<uint32_t>(i));
    const AvailableCounts available = CountAvailable(services.cluster, db);
    const size_t keys =
        available.keys + Sum(services, [&](const Keyspace& k) { return k.KeyCount(db); });
    if (keys == 0) continue;
    const size_t expires = available.expiries + Sum(services, [&](const Keyspace& k) {
                             return k.usage().ExpiryCount(db);
                           });
    int64_t average_ttl_ms = AvailableAverageTtlMs(services.cluster, db, now);
    for (Keyspace* keyspace : services.process->dataset->shards()) {
      average_ttl_ms = std::max(average_ttl_ms, keyspace->sampler().AverageTtlMs(db, now));
    }
    out.Field(Format("db%u", db.value()), Format("keys=%zu,expires=%zu,avg_ttl=%lld", keys, expires,
                                                 static_cast<long long>(average_ttl_ms)));
  }
}

// The partitions that a snapshot would hold if it began now.
void LeadsSection(InfoWriter& out, const Services& services) {
  if (services.cluster == nullptr) return;
  const int count = services.process->dataset->partition_count();
  out.Field("partitions", count);
  for (int i = 0; i < count; ++i) {
    const auto term = services.cluster->ServingTerm(PartitionId(static_cast<uint16_t>(i)));
    if (term.has_value()) out.Field(Format("partition%d", i), "term=" + std::to_string(*term));
  }
}

// The partitions whose available keys belong on this node. A change of leader does not change them.
void CopiesSection(InfoWriter& out, const Services& services) {
  if (services.cluster == nullptr) return;
  const ClusterMap& cluster_map = services.cluster->cluster_map();
  const auto is_here = [&](uint16_t place) {
    return place != ClusterMap::kNobody && cluster_map.nodes[place].myself;
  };
  std::string held;
  for (size_t i = 0; i < cluster_map.primaries.size(); ++i) {
    if (is_here(cluster_map.primaries[i]) || std::ranges::any_of(cluster_map.replicas[i], is_here))
      held += (held.empty() ? "" : ",") + std::to_string(i);
  }
  out.Field("partitions_held", held);
}

void ModulesSection(InfoWriter& out) {
  for (const std::string_view name : kBuiltInModules) {
    out.Field("module", "name=" + std::string(name) +
                            ",ver=" + std::to_string(kBuiltInModuleVersion) +
                            ",api=1,filters=0,usedby=[],using=[],options=[]");
  }
}

}  // namespace

void RegisterAdminInfo(InfoSections& info, const Services* services) {
  using Shown = InfoSections::Shown;
  const auto add = [&](std::string_view name, Shown shown,
                       void (*write)(InfoWriter&, const Services&)) {
    info.Add(name, shown, [write, services](InfoWriter& out) { write(out, *services); });
  };
  const auto add_plain = [&](std::string_view name, void (*write)(InfoWriter&)) {
    info.Add(name, Shown::kByDefault, write);
  };
  add("server", Shown::kByDefault, ServerSection);
  add_plain("clients", [](InfoWriter&) {});  // the server's
  add("memory", Shown::kByDefault, MemorySection);
  add("persistence", Shown::kByDefault, PersistenceSection);
  add("stats", Shown::kByDefault, StatsSection);
  add("replication", Shown::kByDefault, ReplicationSection);
  add_plain("cpu", CpuSection);
  add_plain("modules", ModulesSection);
  add("commandstats", Shown::kOnlyInAll, WriteCommandStats);
  add("errorstats", Shown::kByDefault, WriteErrorStats);
  add("latencystats", Shown::kOnlyInAll, WriteLatencyStats);
  add("waitstats", Shown::kOnlyByName, WriteWaitStats);
  add("slotstats", Shown::kOnlyByName, WriteSlotStats);
  add("cluster", Shown::kByDefault, [](InfoWriter& out, const Services& of) {
    out.Field("cluster_enabled", of.cluster == nullptr ? 0 : 1);
    if (of.cluster != nullptr) out.Field("transactions_prepared", of.cluster->figures().intents);
  });
  add("leads", Shown::kOnlyByName, LeadsSection);
  add("copies", Shown::kOnlyByName, CopiesSection);
  add("keyspace", Shown::kByDefault, KeyspaceSection);
  RegisterHotkeysInfo(info, services);
}

}  // namespace torc

# promtool test rules torc.rules_test.yml: each alert fires when it should, and not otherwise.
rule_files: [torc.rules.yml]
evaluation_interval: 1m
tests:
  - name: a server that is up, with all as it should be
    interval: 1m
    input_series:
      - {series: 'up{job="torc", instance="a"}', values: 1x60}
      - {series: 'redis_memory_used_bytes{job="torc", instance="a"}', values: 99x60}
      - {series: 'redis_memory_max_bytes{job="torc", instance="a"}', values: 100x60}
      - {series: 'redis_instance_info{job="torc", instance="a", maxmemory_policy="allkeys-lru"}', values: 1x60}
      - {series: 'redis_aof_last_write_status{job="torc", instance="a"}', values: 1x60}
      - {series: 'redis_aof_last_bgrewrite_status{job="torc", instance="a"}', values: 1x60}
      - {series: 'redis_rdb_last_bgsave_status{job="torc", instance="a"}', values: 1x60}
      - {series: 'redis_cluster_slots_fail{job="torc", instance="a"}', values: 0x60}
      - {series: 'redis_cluster_partitions_lacking_copies{job="torc", instance="a"}', values: 0x60}
      - {series: 'redis_master_link_up{job="torc", instance="a"}', values: 1x60}
      - {series: 'redis_connected_slave_lag_seconds{job="torc", instance="a"}', values: 1x60}
      - {series: 'torc_expiry_lag_seconds{job="torc", instance="a"}', values: 2x60}
      - {series: 'redis_commands_total{job="torc", instance="a", cmd="get"}', values: 0+600x60}
      - {series: 'redis_commands_latencies_usec_bucket{job="torc", instance="a", cmd="get", le="128"}', values: 0+600x60}
      - {series: 'redis_commands_latencies_usec_bucket{job="torc", instance="a", cmd="get", le="+Inf"}', values: 0+600x60}
      - {series: 'torc_shard_commands_total{job="torc", instance="a", shard="0"}', values: 0+600000x60}
      - {series: 'torc_shard_commands_total{job="torc", instance="a", shard="1"}', values: 0+700000x60}
    alert_rule_test:
      - {eval_time: 60m, alertname: TorcDown}
      - {eval_time: 60m, alertname: TorcSlotsWithoutQuorum}
      - {eval_time: 60m, alertname: TorcQuorumAtRisk}
      - {eval_time: 60m, alertname: TorcDiskErrors}
      - {eval_time: 60m, alertname: TorcDiskSlow}
      - {eval_time: 60m, alertname: TorcMemoryNearLimit}
      - {eval_time: 60m, alertname: TorcMemoryOverLimit}
      - {eval_time: 60m, alertname: TorcLatencyHigh}
      - {eval_time: 60m, alertname: TorcHitRatioFell}
      - {eval_time: 60m, alertname: TorcExpiryLags}
      - {eval_time: 60m, alertname: TorcReplicaLinkDown}
      - {eval_time: 60m, alertname: TorcReplicationLags}
      - {eval_time: 60m, alertname: TorcShardsUnbalanced}
      - {eval_time: 60m, alertname: TorcNodesUnbalanced}

  - name: a cluster that has lost a node
    interval: 1m
    input_series:
      - {series: 'up{job="torc-eu", instance="a"}', values: 1x10}
      - {series: 'up{job="torc-eu", instance="b"}', values: 1x5 0x5}
      - {series: 'redis_cluster_partitions_lacking_copies{job="torc-eu", instance="a"}', values: 0x5 40x5}
      - {series: 'redis_cluster_slots_fail{job="torc-eu", instance="a"}', values: 0x8 16x2}
    alert_rule_test:
      - {eval_time: 5m, alertname: TorcDown}
      - eval_time: 8m
        alertname: TorcDown
        exp_alerts:
          - exp_labels: {severity: critical, job: torc-eu, instance: b}
            exp_annotations: {summary: b does not answer}
      - eval_time: 8m
        alertname: TorcQuorumAtRisk
        exp_alerts:
          - exp_labels: {severity: warning, job: torc-eu}
            exp_annotations: {summary: "40 partitions of torc-eu lack copies: the loss of one more node may stop them"}
      - eval_time: 10m
        alertname: TorcSlotsWithoutQuorum
        exp_alerts:
          - exp_labels: {severity: critical, job: torc-eu}
            exp_annotations: {summary: "16 slots of torc-eu have no leader: their keys cannot be read or written"}

  - name: a disk that is full, and memory that is
    interval: 1m
    input_series:
      - {series: 'redis_aof_last_write_status{job="torc", instance="a"}', values: 1x5 0x10}
      - {series: 'redis_rdb_last_bgsave_status{job="torc", instance="b"}', values: 0x15}
      - {series: 'redis_cluster_disk_slow{job="torc", instance="c"}', values: 0x5 1x10}
      - {series: 'redis_memory_used_bytes{job="torc", instance="a"}', values: 95x15}
      - {series: 'redis_memory_max_bytes{job="torc", instance="a"}', values: 100x15}
      - {series: 'redis_memory_used_bytes{job="torc", instance="without-limit"}', values: 95x15}
      - {series: 'redis_memory_max_bytes{job="torc", instance="without-limit"}', values: 0x15}
      - {series: 'redis_instance_info{job="torc", instance="a", maxmemory_policy="noeviction"}', values: 1x15}
      - {series: 'redis_instance_info{job="torc", instance="without-limit", maxmemory_policy="noeviction"}', values: 1x15}
      - {series: 'redis_memory_used_bytes{job="torc", instance="pooled"}', values: 95x15}
      - {series: 'redis_memory_max_bytes{job="torc", instance="pooled"}', values: 100x15}
      - {series: 'redis_instance_info{job="torc", instance="pooled", maxmemory_policy="noeviction"}', values: 1x15}
      - {series: 'torc_pool_info{job="torc", instance="pooled", pool="cache", policy="allkeys-lru"}', values: 1x15}
      - {series: 'torc_pool_used_memory_bytes{job="torc", instance="pooled", pool="cache"}', values: 50x15}
      - {series: 'torc_pool_min_memory_bytes{job="torc", instance="pooled", pool="cache"}', values: 10x15}
      - {series: 'redis_current_eviction_exceeded_time_ms{job="torc", instance="b"}', values: 20000x15}
    alert_rule_test:
      - eval_time: 15m
        alertname: TorcDiskErrors
        exp_alerts:
          - exp_labels: {severity: critical, job: torc, instance: a}
            exp_annotations: {summary: a could not write its log or snapshot}
          - exp_labels: {severity: critical, job: torc, instance: b}
            exp_annotations: {summary: b could not write its log or snapshot}
      - eval_time: 15m
        alertname: TorcDiskSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: torc, instance: c}
            exp_annotations: {summary: "c has a slow disk, and leads no partitions"}
      - eval_time: 15m
        alertname: TorcMemoryNearLimit
        exp_alerts:
          - exp_labels: {severity: warning, job: torc, instance: a}
            exp_annotations: {summary: "a uses 95% of maxmemory, and evicts nothing"}
      - eval_time: 15m
        alertname: TorcMemoryOverLimit
        exp_alerts:
          - exp_labels: {severity: warning, job: torc, instance: b}
            exp_annotations: {summary: "b has been above maxmemory for more than 10 s: eviction does not keep up"}

  - name: a disk tier that is nearly full, one that fails, and one that is slow
    interval: 1m
    input_series:
      - {series: 'redis_memory_used_bytes{job="torc", instance="a"}', values: 100x15}
      - {series: 'redis_memory_max_bytes{job="torc", instance="a"}', values: 100x15}
      - {series: 'torc_tier_used_bytes{job="torc", instance="a"}', values: 950x15}
      - {series: 'torc_tier_max_bytes{job="torc", instance="a"}', values: 1000x15}
      - {series: 'redis_instance_info{job="torc", instance="a", maxmemory_policy="noeviction"}', values: 1x15}
      - {series: 'torc_tier_read_errors_total{job="torc", instance="a"}', values: 3x15}
      - {series: 'torc_tier_read_errors_total{job="torc", instance="b"}', values: 0x10 1x5}
      - {series: 'torc_tier_write_stalls_total{job="torc", instance="a"}', values: 0+100x15}
      - {series: 'torc_tier_write_stalls_total{job="torc", instance="c"}', values: 0+9000x15}
    alert_rule_test:
      - {eval_time: 15m, alertname: TorcMemoryNearLimit}
      - eval_time: 15m
        alertname: TorcTierSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: torc, instance: c}
            exp_annotations: {summary: The disk tier of c does not keep up with the writes}
      - eval_time: 15m
        alertname: TorcTierNearLimit
        exp_alerts:
          - exp_labels: {severity: warning, job: torc, instance: a}
            exp_annotations: {summary: "a uses 95% of maxdisk, and evicts nothing"}
      - eval_time: 15m
        alertname: TorcTierErrors
        exp_alerts:
          - exp_labels: {severity: critical, job: torc, instance: b}
            exp_annotations: {summary: b could not write or read its disk tier}

  - name: commands that are slow, and one that is rare
    interval: 1m
    input_series:
      - {series: 'redis_commands_total{job="torc", instance="a", cmd="zunionstore"}', values: 0+600x20}
      - {series: 'redis_commands_latencies_usec_bucket{job="torc", instance="a", cmd="zunionstore", le="8192"}', values: 0+300x20}
      - {series: 'redis_commands_latencies_usec_bucket{job="torc", instance="a", cmd="zunionstore", le="16384"}', values: 0+600x20}
      - {series: 'redis_commands_latencies_usec_bucket{job="torc", instance="a", cmd="zunionstore", le="+Inf"}', values: 0+600x20}
      - {series: 'redis_commands_total{job="torc", instance="a", cmd="keys"}', values: 0+1x20}
      - {series: 'redis_commands_latencies_usec_bucket{job="torc", instance="a", cmd="keys", le="65536"}', values: 0+1x20}
      - {series: 'redis_commands_latencies_usec_bucket{job="torc", instance="a", cmd="keys", le="+Inf"}', values: 0+1x20}
    alert_rule_test:
      - eval_time: 20m
        alertname: TorcLatencyHigh
        exp_alerts:
          - exp_labels: {severity: warning, job: torc, instance: a, cmd: zunionstore}
            exp_annotations: {summary: 1 in 100 zunionstore takes more than 16220.16 µs on a}

  - name: reads that find less than before
    interval: 5m
    input_series:
      - {series: 'redis_keyspace_hits_total{job="torc", instance="a"}', values: 0+9000x288 2595000+3000x12}
      - {series: 'redis_keyspace_misses_total{job="torc", instance="a"}', values: 0+1000x288 295000+7000x12}
      - {series: 'redis_keyspace_hits_total{job="torc", instance="idle"}', values: 0+90x288 25920x12}
      - {series: 'redis_keyspace_misses_total{job="torc", instance="idle"}', values: 0+10x288 2890+10x12}
    alert_rule_test:
      - {eval_time: 24h, alertname: TorcHitRatioFell}
      - eval_time: 25h
        alertname: TorcHitRatioFell
        exp_alerts:
          - exp_labels: {severity: warning, job: torc, instance: a}
            exp_annotations: {summary: "Only 30% of reads find their key on a, far fewer than in the last day"}

  - name: what lags
    interval: 1m
    input_series:
      - {series: 'torc_expiry_lag_seconds{job="torc", instance="a"}', values: 90x15}
      - {series: 'redis_master_link_up{job="torc", instance="b", master_host="a", master_port="6379"}', values: 0x15}
      - {series: 'redis_connected_slave_lag_seconds{job="torc", instance="a", slave_ip="c", slave_port="1"}', values: 30x15}
    alert_rule_test:
      - eval_time: 15m
        alertname: TorcExpiryLags
        exp_alerts:
          - exp_labels: {severity: warning, job: torc, instance: a}
            exp_annotations: {summary: "a removes expired keys 1m 30s late, and they take memory until then"}
      - eval_time: 15m
        alertname: TorcReplicaLinkDown
        exp_alerts:
          - exp_labels: {severity: critical, job: torc, instance: b, master_host: a, master_port: "6379"}
            exp_annotations: {summary: "b has no link to its primary a:6379"}
      - eval_time: 15m
        alertname: TorcReplicationLags
        exp_alerts:
          - exp_labels: {severity: warning, job: torc, instance: a, slave_ip: c, slave_port: "1"}
            exp_annotations: {summary: "c:1 is 30 s behind a"}

  - name: one shard, and one node, with most of the work
    interval: 1m
    input_series:
      - {series: 'torc_shard_commands_total{job="torc", instance="a", shard="0"}', values: 0+1800000x30}
      - {series: 'torc_shard_commands_total{job="torc", instance="a", shard="1"}', values: 0+120000x30}
      - {series: 'redis_commands_processed_total{job="torc", instance="a"}', values: 0+1920000x30}
      - {series: 'redis_commands_processed_total{job="torc", instance="b"}', values: 0+60000x30}
      - {series: 'redis_cluster_enabled{job="torc", instance="a"}', values: 1x30}
      - {series: 'redis_cluster_enabled{job="torc", instance="b"}', values: 1x30}
    alert_rule_test:
      - eval_time: 30m
        alertname: TorcShardsUnbalanced
        exp_alerts:
          - exp_labels: {severity: warning, job: torc, instance: a}
            exp_annotations: {summary: "One shard of a does much more than its share: 30k commands/s"}
      - eval_time: 30m
        alertname: TorcNodesUnbalanced
        exp_alerts:
          - exp_labels: {severity: warning, job: torc}
            exp_annotations: {summary: "One node of torc does much more than its share: 32k commands/s"}

# Prometheus alerts for Torc: conf/manual/MONITORING.md says what to do for each. They expect a job whose name begins with "torc".
groups:
  - name: torc
    rules:
      - alert: TorcDown
        expr: up{job=~"torc.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"

      - alert: TorcSlotsWithoutQuorum
        expr: max by (job) (redis_cluster_slots_fail) > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} slots of {{ $labels.job }} have no leader: their keys cannot be read or written"

      - alert: TorcQuorumAtRisk
        expr: >-
          max by (job) (redis_cluster_partitions_at_risk) > 0 or sum by (job) (redis_cluster_partitions_lacking_copies) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} lack copies: the loss of one more node may stop them"

      - alert: TorcDiskErrors
        expr: >-
          redis_aof_last_write_status == 0 or redis_aof_last_bgrewrite_status == 0 or redis_rdb_last_bgsave_status == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} could not write its log or snapshot"

      - alert: TorcDiskSlow
        expr: redis_cluster_disk_slow == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a slow disk, and leads no partitions"

      - alert: TorcMemoryNearLimit
        expr: >-
          redis_memory_used_bytes / (redis_memory_max_bytes > 0) > 0.9
          and on (job, instance) redis_instance_info{maxmemory_policy="noeviction"}
          unless on (job, instance) torc_tier_max_bytes
          unless on (job, instance) (torc_pool_used_memory_bytes > 1.05 * torc_pool_min_memory_bytes
                                     and on (job, instance, pool) torc_pool_info{policy!="noeviction"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of maxmemory, and evicts nothing"

      - alert: TorcTierNearLimit
        expr: >-
          torc_tier_used_bytes / torc_tier_max_bytes > 0.9
          and on (job, instance) redis_instance_info{maxmemory_policy="noeviction"}
          unless on (job, instance) torc_pool_info{policy!="noeviction"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of maxdisk, and evicts nothing"

      - alert: TorcTierErrors
        expr: torc_tier_failing == 1 or increase(torc_tier_read_errors_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} could not write or read its disk tier"

      - alert: TorcTierSlow
        expr: rate(torc_tier_write_stalls_total[5m]) > 50
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk tier of {{ $labels.instance }} does not keep up with the writes"

      - alert: TorcMemoryOverLimit
        expr: redis_current_eviction_exceeded_time_ms > 10000
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has been above maxmemory for more than 10 s: eviction does not keep up"

      - alert: TorcLatencyHigh
        expr: >-
          histogram_quantile(0.99, rate(redis_commands_latencies_usec_bucket[5m])) > 10000
          and on (job, instance, cmd) rate(redis_commands_total[5m]) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "1 in 100 {{ $labels.cmd }} takes more than {{ $value }} µs on {{ $labels.instance }}"

      - alert: TorcHitRatioFell
        expr: >-
          rate(redis_keyspace_hits_total[15m]) / (rate(redis_keyspace_hits_total[15m]) + rate(redis_keyspace_misses_total[15m]))
          < 0.8 * rate(redis_keyspace_hits_total[1d]) / (rate(redis_keyspace_hits_total[1d]) + rate(redis_keyspace_misses_total[1d]))
          and rate(redis_keyspace_hits_total[15m]) + rate(redis_keyspace_misses_total[15m]) > 10
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Only {{ $value | humanizePercentage }} of reads find their key on {{ $labels.instance }}, far fewer than in the last day"

      - alert: TorcExpiryLags
        expr: torc_expiry_lag_seconds > 60
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} removes expired keys {{ $value | humanizeDuration }} late, and they take memory until then"

      - alert: TorcReplicaLinkDown
        expr: redis_master_link_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no link to its primary {{ $labels.master_host }}:{{ $labels.master_port }}"

      - alert: TorcReplicationLags
        expr: redis_connected_slave_lag_seconds > 10
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.slave_ip }}:{{ $labels.slave_port }} is {{ $value }} s behind {{ $labels.instance }}"

      - alert: TorcShardsUnbalanced
        expr: >-
          max by (job, instance) (rate(torc_shard_commands_total[10m]))
          > 1.5 * avg by (job, instance) (rate(torc_shard_commands_total[10m]))
          and on (job, instance) sum by (job, instance) (rate(torc_shard_commands_total[10m])) > 10000
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "One shard of {{ $labels.instance }} does much more than its share: {{ $value | humanize }} commands/s"

      - alert: TorcNodesUnbalanced
        expr: >-
          max by (job) (rate(redis_commands_processed_total[10m]) and on (job, instance) redis_cluster_enabled == 1)
          > 1.5 * avg by (job) (rate(redis_commands_processed_total[10m]) and on (job, instance) redis_cluster_enabled == 1)
          and on (job) sum by (job) (rate(redis_commands_processed_total[10m])) > 10000
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "One node of {{ $labels.job }} does much more than its share: {{ $value | humanize }} commands/s"

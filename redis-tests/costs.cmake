# Which black-box tests the default check leaves to `utils/check full`, which run under ThreadSanitizer, and the times of those
# that take over 20 seconds.

# Repeats of a test of the default check with another number of threads.
torc_full_only(redis_clients_threads redis_ecosystem_threads redis_differential_threads_2 redis_differential_containers_threads
  redis_differential_log_1 redis_differential_hash_deadline_1 redis_differential_pauses_1 redis_long_commands_1
  redis_atomicity redis_atomicity_threads_2 redis_held_replies_1 redis_replication_threads)
# Repeats with another fsync policy.
torc_full_only(redis_durability_kill_everysec redis_durability_kill_no redis_answered_writes_everysec)
# The default check takes vector sets through reloads and the log in redis_differential_newer_log.
torc_full_only(redis_operations_vector_set)
# The default check has the engine's tests of the disk tier, redis_tier and redis_differential_tier_random.
torc_full_only(redis_differential_tier_all redis_durability_kill_tier redis_cluster_faults_tier redis_cluster_kill_tier
  redis_operations_tier)
# redis_cluster_operators restarts nodes one after the other too.
torc_full_only(redis_cluster_rolling_restart)
# These take minutes. The default check has redis_versions and redis_migrate for the formats, and the other tests of utils/import.
torc_full_only(redis_interchange redis_import_trouble redis_cluster_standalone_ecosystem
  redis_cluster_standalone_ecosystem_kills redis_cluster_standalone_large redis_cluster_standalone_differential_acl
  redis_cluster_standalone_differential_restarts)
# For the 25 minutes. The default check has the simulators, the log's unit tests, redis_import_cluster, redis_backup_cluster and
# redis_operations_full_cache.
torc_full_only(redis_cluster_standalone_faults redis_operations_damaged_files redis_import_single redis_backup_single
  redis_memory_soak)
# The default check has redis_memcached_differential and the unit tests of memcached/ and types/item.
torc_full_only(redis_memcached_protocol redis_memcached_cluster redis_memcached_differential_cluster redis_memcached_faults)
# The default check has the simulator's tests of balancing and draining.
torc_full_only(redis_cluster_balance redis_cluster_scale)
# The default check fills memory with available keys in redis_cluster_available_keys.
torc_full_only(redis_cluster_available_away)
# The default check has redis_matrix_sample.
torc_full_only(redis_matrix)
# Sweeps over all commands.
torc_full_only(redis_operations_key_access redis_operations_secrets)

# For `utils/check tsan`: work that threads share, on one server and in a cluster.
set(races atomicity_threads_4 busy_threads conservation_threads copies_threads own_input_threads held_replies_4
  differential_pubsub_threads unborrowed_threads durability_kill_threads durability_kill_tier memcached_faults
  cluster_available_keys cluster_changes cluster_cuts cluster_faults cluster_faults_tier cluster_messages cluster_operators cluster_quorum
  cluster_sites cluster_standalone_faults operations_delayed_flush operations_flush operations_healing operations_hot_keys
  operations_json operations_lead_change operations_read_lease operations_scan operations_scripts operations_sketches
  operations_thread_moves operations_waiter_order)
list(TRANSFORM races PREPEND redis_)
set_property(TEST ${races} APPEND PROPERTY LABELS races)

torc_test_costs(
  redis_matrix 600  redis_matrix_sample 40  redis_operations_faulty_copies 60
  redis_interchange 270  redis_replication 260  redis_clients_threads 210  redis_import_trouble 210  redis_clients 170
  redis_backup_single 115  redis_cluster 105  redis_cli 105  redis_operations_damaged_files 100  redis_cluster_upgrade 70
  redis_cluster_moves 65  redis_backup_cluster 60  redis_cluster_members 60  redis_tls 55  redis_cluster_available 50
  redis_ecosystem 45  redis_cluster_forward 45  redis_import_single 45  redis_ecosystem_threads 45  redis_versions 45
  redis_replication_threads 45  redis_http 40  redis_cluster_trouble 40  redis_memory_soak 35  redis_import_cluster 35
  redis_operations_health 30  redis_migrate 30  redis_long_commands_4 30  redis_cluster_texts 30  redis_field_deadlines 25
  redis_cluster_operators 25  redis_cluster_policy 25  redis_monitoring 25  redis_encryption 25  redis_operations_effects 25
  redis_operations_identity 25  redis_last_snapshot 25  redis_durability_interchange 25  redis_sentinel 20
  redis_cluster_rolling_restart 70  redis_cluster_standalone 60  redis_cluster_standalone_faults 25
  redis_cluster_standalone_ecosystem 200  redis_cluster_standalone_ecosystem_kills 300
  redis_cluster_standalone_traps 40  redis_cluster_standalone_large 100  redis_memcached_cluster 30  redis_memcached_faults 25
  redis_cluster_balance 170  redis_cluster_scale 180)

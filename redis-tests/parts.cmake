# Which part of utils/check runs which black-box test. One that has neither the label `long` nor `peers` is in `tests`.

function(torc_label_black_box label)
  list(TRANSFORM ARGN PREPEND redis_)
  torc_label(${label} ${ARGN})
endfunction()

torc_label_black_box(long
  # Repeats of a test with another number of threads or fsync policy.
  clients_threads ecosystem_threads replication_threads answered_writes_everysec
  # `tests` has shorter ones of each kind.
  interchange import_single import_trouble backup_single memory_soak matrix operations_damaged_files cluster_kill_tier
  cluster_rolling_restart cluster_sites_all cluster_standalone_large cluster_standalone_differential_acl
  cluster_standalone_differential_restarts
  # They measure CPU time, and need the machine for themselves.
  cluster_balance cluster_scale)

# Under ASan in CI: where memory changes hands, between threads, nodes, the tier and the files.
torc_label_black_box(sanitizers
  differential differential_threads_4 differential_tier_random differential_packed_4 differential_pauses_4 differential_newer_log
  differential_pubsub_threads memcached_differential copies_threads own_input_threads large_replies durability_kill_threads
  replication_faults released cluster_faults cluster_standalone_faults cluster_standalone_differential
  cluster_available_keys operations_effects operations_invalidation operations_noisy_client
  operations_shortcuts operations_thread_moves operations_pools operations_fills operations_user_limits
  operations_batches operations_long_scripts matrix_sample)

# Under ThreadSanitizer: work that threads share, on one server and in a cluster.
torc_label_black_box(races
  atomicity_threads_4 busy_threads conservation_threads copies_threads own_input_threads held_replies_4
  differential_pubsub_threads unborrowed_threads durability_kill_threads durability_kill_tier memcached_faults
  cluster_available_keys cluster_changes cluster_cuts cluster_faults cluster_faults_tier cluster_messages cluster_operators
  cluster_quorum cluster_sites cluster_standalone_faults operations_delayed_flush operations_flush operations_healing
  operations_hot_keys operations_json operations_lead_change operations_read_lease operations_scan operations_scripts
  operations_shortcuts operations_sketches operations_thread_moves operations_waiter_order operations_audit streamed_copy
  operations_noisy_client operations_invalidation operations_pools operations_fills operations_user_limits operations_workload
  operations_batches operations_long_scripts replication_faults differential_packed_4)

torc_weigh_tests(${CMAKE_CURRENT_SOURCE_DIR}/weights.txt)

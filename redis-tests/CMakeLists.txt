# Black-box tests through real clients; README.md says how to run them against any server.
add_library(torc_black_box STATIC ${PROJECT_SOURCE_DIR}/test/support/resp_reader.cc
  ${PROJECT_SOURCE_DIR}/test/support/server_process.cc
  ${PROJECT_SOURCE_DIR}/test/support/free_port.cc support/connection.cc)
target_include_directories(torc_black_box PUBLIC ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/test)
target_link_libraries(torc_black_box PUBLIC torc_base)

# Everything of the differential test but its main, so that its parts can be tested.
file(GLOB differential_sources CONFIGURE_DEPENDS differential/*.cc differential/groups/*.cc)
list(FILTER differential_sources EXCLUDE REGEX "/main\\.cc$|_test\\.cc$")
add_library(torc_differential STATIC ${differential_sources})
target_link_libraries(torc_differential PUBLIC torc_black_box)
add_executable(differential differential/main.cc)
target_link_libraries(differential PRIVATE torc_differential)
foreach(target torc_black_box torc_differential differential)
  torc_compile_like_server(${target})
endforeach()

# Clients of several kinds.
pkg_check_modules(HIREDIS REQUIRED IMPORTED_TARGET hiredis)
# Its _FILE_OFFSET_BITS changes nothing with 64 bits, but g++ would refuse the precompiled headers for it.
set_property(TARGET PkgConfig::HIREDIS PROPERTY INTERFACE_COMPILE_OPTIONS "")
file(GLOB client_sources CONFIGURE_DEPENDS clients/*.cc)
# It defines what doctest is made of before it includes it.
set_source_files_properties(clients/main.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
add_executable(client_tests ${client_sources})
target_link_libraries(client_tests PRIVATE torc_black_box PkgConfig::HIREDIS)

# The tools themselves are tested without any server.
add_executable(test_black_box_support support/resp_reader_test.cc
  support/server_process_test.cc
  $<TARGET_OBJECTS:torc_doctest_main>)
target_link_libraries(test_black_box_support PRIVATE torc_black_box)
add_test(NAME support COMMAND test_black_box_support)
add_executable(test_differential differential/differential_test.cc differential/inbox_test.cc
  $<TARGET_OBJECTS:torc_doctest_main>)
target_link_libraries(test_differential PRIVATE torc_differential)
set_target_properties(test_black_box_support test_differential PROPERTIES UNITY_BUILD OFF)
foreach(target client_tests test_black_box_support test_differential)
  torc_compile_test(${target} torc_test_headers)
endforeach()
add_test(NAME differential_parts COMMAND test_differential)
set_tests_properties(support differential_parts PROPERTIES TIMEOUT 120)

find_program(TORC_REDIS_SERVER redis-server)
if(TORC_REDIS_SERVER)
  # The differential test must see a difference that was put there, and reduce it to the one command.
  add_test(NAME differential_sees COMMAND differential --ours ${TORC_REDIS_SERVER}
    --peer ${TORC_REDIS_SERVER} --ours-arg --databases --ours-arg 3 --commands 20000 --groups connection,generic,string)
  set_tests_properties(differential_sees PROPERTIES TIMEOUT 120
    PASS_REGULAR_EXPRESSION "DIFFERENCE.*\n1 commands show it")
endif()

# The black-box tests proper, in their quick forms, against the server of this build. The lists follow the server:
# groups of the differential test that it has all commands of.
set(torc_differential_groups connection,generic,string,bitmap,server,transaction,tracking,list,zset,geo,stream,blocking)
set(torc_differential_containers generic,list,set,hash,zset)
if(TARGET torc-server AND TORC_REDIS_SERVER)
  add_test(NAME redis_differential COMMAND differential --ours $<TARGET_FILE:torc-server>
    --peer ${TORC_REDIS_SERVER} --commands 100000 --groups ${torc_differential_groups})
  # Messages and keyspace notifications, in the order in which each client gets them. RESP2 only: 7.0 writes a client's own
  # messages into the middle of replies. With several shards messages alone: notifications of one pipeline's commands
  # may come in another order there.
  add_test(NAME redis_differential_pubsub COMMAND differential --ours $<TARGET_FILE:torc-server>
    --no-places --protocol 2 --peer ${TORC_REDIS_SERVER} --commands 20000 --epoch 5000
    --groups pubsub,string,list,hash)
  add_test(NAME redis_differential_pubsub_threads COMMAND differential --ours $<TARGET_FILE:torc-server>
    --ours-arg --threads --ours-arg 4 --no-places --protocol 2 --peer ${TORC_REDIS_SERVER}
    --commands 20000 --epoch 5000 --groups pubsub)
  set_tests_properties(redis_differential_pubsub redis_differential_pubsub_threads
    PROPERTIES TIMEOUT 300)
  # By itself: the groups that write into any string damage these, and then the two differ in where they notice.
  add_test(NAME redis_differential_hyperloglog COMMAND differential
    --ours $<TARGET_FILE:torc-server> --peer ${TORC_REDIS_SERVER} --commands 30000
    --groups hyperloglog)
  # By itself too: a number out of range anywhere may make the peer refuse the next SORT.
  add_test(NAME redis_differential_sort COMMAND differential
    --ours $<TARGET_FILE:torc-server> --peer ${TORC_REDIS_SERVER} --commands 30000
    --groups sort)
  add_test(NAME redis_differential_containers COMMAND differential
    --ours $<TARGET_FILE:torc-server> --peer ${TORC_REDIS_SERVER} --commands 100000
    --groups ${torc_differential_containers} --reloads 2)
  # What a log says is what was done: replayed, it makes the same data.
  foreach(threads 1 4)
    add_test(NAME redis_differential_log_${threads} COMMAND differential
      --ours $<TARGET_FILE:torc-server> --ours-arg --threads --ours-arg ${threads}
      --peer ${TORC_REDIS_SERVER} --commands 30000 --epoch 3000 --log --reloads 1
      --groups ${torc_differential_containers},bitmap,geo,stream)
    set_tests_properties(redis_differential_log_${threads} PROPERTIES TIMEOUT 300)
  endforeach()
  # Every key goes to the disk tier between commands, or some at random.
  foreach(case all,1 random,4)
    string(REPLACE "," ";" case ${case})
    list(GET case 0 spill)
    list(GET case 1 threads)
    set(tier_arguments --threads ${threads} --maxmemory 1gb --maxdisk 1gb --tier-debug-spill ${spill})
    list(TRANSFORM tier_arguments PREPEND "--ours-arg;")
    add_test(NAME redis_differential_tier_${spill} COMMAND differential --ours $<TARGET_FILE:torc-server> ${tier_arguments}
      --peer ${TORC_REDIS_SERVER} --commands 15000 --epoch 3000 --log --reloads 1
      --groups ${torc_differential_containers},string,bitmap,geo,stream,transaction,blocking)
    set_tests_properties(redis_differential_tier_${spill} PROPERTIES TIMEOUT 300)
  endforeach()
  # Every value is packed between commands.
  foreach(threads 1 4)
    add_test(NAME redis_differential_packed_${threads} COMMAND differential --ours $<TARGET_FILE:torc-server>
      --ours-arg --threads --ours-arg ${threads} --ours-arg --value-compression-debug-force --ours-arg yes
      --peer ${TORC_REDIS_SERVER} --commands 15000 --epoch 3000 --log --reloads 1
      --groups ${torc_differential_containers},string,bitmap,transaction)
    set_tests_properties(redis_differential_packed_${threads} PROPERTIES TIMEOUT 300)
  endforeach()
  add_test(NAME redis_defaults COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/persistence/defaults_test.py
    --server $<TARGET_FILE:torc-server>)
  foreach(file torc cluster cache webapp)
    add_test(NAME redis_differential_${file}_conf COMMAND python3
      ${CMAKE_CURRENT_SOURCE_DIR}/differential/shipped_differential.py --server $<TARGET_FILE:torc-server> --file ${file}.conf
      --differential $<TARGET_FILE:differential> --peer ${TORC_REDIS_SERVER} --commands 6000 --epoch 3000
      --groups ${torc_differential_groups},set,hash)
    set_tests_properties(redis_differential_${file}_conf redis_defaults PROPERTIES TIMEOUT 300)
  endforeach()
  add_test(NAME redis_tier COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/persistence/tier_test.py --server $<TARGET_FILE:torc-server>)
  add_test(NAME redis_durability_kill_tier COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/durability/durability.py --server $<TARGET_FILE:torc-server> --rounds 20 --threads 1,1,2 --tier)
  add_test(NAME redis_cluster_faults_tier COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/faults.py --server $<TARGET_FILE:torc-server> --seconds 20 --partitions 64 --all --tier)
  add_test(NAME redis_cluster_kill_tier COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/durability/tier_kills.py --server $<TARGET_FILE:torc-server> --kills 10)
  set_tests_properties(redis_tier redis_cluster_kill_tier redis_durability_kill_tier redis_cluster_faults_tier PROPERTIES TIMEOUT 600)
  # Deadlines of fields come back from both. No packaged Redis has these commands, so the peer is another torc-server.
  foreach(threads 1 4)
    add_test(NAME redis_differential_hash_deadline_${threads} COMMAND differential
      --ours $<TARGET_FILE:torc-server> --ours-arg --threads --ours-arg ${threads}
      --peer $<TARGET_FILE:torc-server> --commands 30000 --epoch 3000 --log --reloads 2
      --groups generic,hash,hash-deadline)
    set_tests_properties(redis_differential_hash_deadline_${threads} PROPERTIES TIMEOUT 300)
  endforeach()
  # So does what Redis 8 and Valkey 9 have added.
  set(torc_redis_8_groups string-8,hash,hash-deadline,hash-8,zset,zset-8,stream,stream-8,array)
  add_test(NAME redis_differential_newer_log COMMAND differential
    --ours $<TARGET_FILE:torc-server> --ours-arg --threads --ours-arg 2
    --ours-arg --long-command-slice-us --ours-arg 1 --peer $<TARGET_FILE:torc-server>
    --commands 12000 --epoch 3000 --log --reloads 1 --groups ${torc_redis_8_groups},valkey-9,vector-set)
  set_tests_properties(redis_differential_newer_log PROPERTIES TIMEOUT 300)
  include(peers.cmake)
  add_test(NAME redis_clients COMMAND client_tests --server $<TARGET_FILE:torc-server>)
  add_test(NAME redis_atomicity COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/threads/atomicity.py --server $<TARGET_FILE:torc-server> --seconds 5)
  set_tests_properties(redis_atomicity PROPERTIES TIMEOUT 300)
  # The same with several shards, which nobody may notice; and nobody may see half of a command.
  add_test(NAME redis_clients_threads COMMAND client_tests --server $<TARGET_FILE:torc-server>
    --server-args "--threads 4")
  set_tests_properties(redis_clients redis_clients_threads PROPERTIES TIMEOUT 600)
  foreach(threads 2 4)
    add_test(NAME redis_differential_threads_${threads} COMMAND differential
      --ours $<TARGET_FILE:torc-server> --ours-arg --threads --ours-arg ${threads}
      --peer ${TORC_REDIS_SERVER} --commands 60000 --groups ${torc_differential_groups})
    add_test(NAME redis_atomicity_threads_${threads} COMMAND python3
      ${CMAKE_CURRENT_SOURCE_DIR}/threads/atomicity.py --server $<TARGET_FILE:torc-server>
      --server-arg=--threads --server-arg=${threads} --seconds 5 --seed 1)
    set_tests_properties(redis_differential_threads_${threads} redis_atomicity_threads_${threads}
      PROPERTIES TIMEOUT 300)
  endforeach()
  add_test(NAME redis_differential_containers_threads COMMAND differential
    --ours $<TARGET_FILE:torc-server> --ours-arg --threads --ours-arg 4
    --peer ${TORC_REDIS_SERVER} --commands 60000 --groups ${torc_differential_containers})
  add_test(NAME redis_conservation_threads COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/threads/conservation.py --server $<TARGET_FILE:torc-server>
    --server-arg=--threads --server-arg=4 --seconds 5 --seed 1)
  set_tests_properties(redis_conservation_threads PROPERTIES TIMEOUT 600)
  add_test(NAME redis_copies_threads COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/threads/copies.py
    --server $<TARGET_FILE:torc-server> --server-arg=--threads --server-arg=4 --seconds 5 --seed 1)
  set_tests_properties(redis_copies_threads PROPERTIES TIMEOUT 300)
  # Every command that may pause does so all the time, and nobody notices.
  set(torc_long_command_groups ${torc_differential_containers},bitmap,geo,stream)
  foreach(threads 1 4)
    add_test(NAME redis_differential_pauses_${threads} COMMAND differential
      --ours $<TARGET_FILE:torc-server> --ours-arg --threads --ours-arg ${threads}
      --ours-arg --long-command-slice-us --ours-arg 1
      --peer ${TORC_REDIS_SERVER} --commands 60000 --groups ${torc_long_command_groups} --reloads 2)
    add_test(NAME redis_long_commands_${threads} COMMAND python3
      ${CMAKE_CURRENT_SOURCE_DIR}/threads/long_commands.py --server $<TARGET_FILE:torc-server>
      --server-arg=--threads --server-arg=${threads})
    set_tests_properties(redis_differential_pauses_${threads} redis_long_commands_${threads}
      PROPERTIES TIMEOUT 300)
  endforeach()
  foreach(check busy memory order own_input unborrowed)
    add_test(NAME redis_${check}_threads COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/threads/${check}.py
      --server $<TARGET_FILE:torc-server> --server-arg=--threads --server-arg=4)
    set_tests_properties(redis_${check}_threads PROPERTIES TIMEOUT 300)
  endforeach()
  add_test(NAME redis_durability_kill_threads COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/durability/durability.py --server $<TARGET_FILE:torc-server>
    --rounds 8 --threads 1,2,4 --seed 1)
  set_tests_properties(redis_differential_containers_threads redis_durability_kill_threads PROPERTIES TIMEOUT 300)
  # All policies, some seconds each; README.md has the long form.
  add_test(NAME redis_memory_soak COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/soak/memory_soak.py
    --server $<TARGET_FILE:torc-server> --seconds 33)
  set_tests_properties(redis_memory_soak PROPERTIES TIMEOUT 300)
  add_test(NAME redis_cli COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/cli/cli_test.py
    --server $<TARGET_FILE:torc-server>)
  set_tests_properties(redis_cli PROPERTIES TIMEOUT 600)
  add_test(NAME redis_differential_acl COMMAND differential
    --ours $<TARGET_FILE:torc-server> --peer ${TORC_REDIS_SERVER} --commands 50000
    --groups acl,generic,string,bitmap,list,set,hash,zset,geo,stream,sort)
  add_test(NAME redis_tls COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/tls/tls_test.py
    --server $<TARGET_FILE:torc-server>)
  foreach(what protocol differential cluster)
    add_test(NAME redis_memcached_${what} COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/memcached/${what}_test.py
      --server $<TARGET_FILE:torc-server>)
  endforeach()
  add_test(NAME redis_memcached_differential_cluster COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/memcached/differential_test.py
    --server $<TARGET_FILE:torc-server> --cluster --seed 2 --batches 2000)
  add_test(NAME redis_memcached_faults COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/memcached/cas_faults.py
    --server $<TARGET_FILE:torc-server>)
  set_tests_properties(redis_memcached_protocol redis_memcached_differential redis_memcached_cluster
    redis_memcached_differential_cluster redis_memcached_faults PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77)
  add_test(NAME redis_http COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/http/http_test.py
    --server $<TARGET_FILE:torc-server>)
  add_test(NAME redis_monitoring COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/http/monitoring_test.py
    --server $<TARGET_FILE:torc-server>)
  add_test(NAME redis_interchange COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/persistence/interchange_test.py --server $<TARGET_FILE:torc-server>
    --peer ${TORC_REDIS_SERVER})
  set_tests_properties(redis_interchange PROPERTIES TIMEOUT 600)
  add_test(NAME redis_versions COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/persistence/versions_test.py --server $<TARGET_FILE:torc-server>
    --peer ${TORC_REDIS_SERVER} --seed 1)
  add_test(NAME redis_last_snapshot COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/persistence/last_snapshot_test.py --server $<TARGET_FILE:torc-server>)
  add_test(NAME redis_found_files COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/persistence/found_files_test.py --server $<TARGET_FILE:torc-server>)
  add_test(NAME redis_encryption COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/persistence/encryption_test.py --server $<TARGET_FILE:torc-server>)
  add_test(NAME redis_start COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/start/start_test.py --server $<TARGET_FILE:torc-server>)
  # With several shards what they do together, and not what one connection says to another.
  set(torc_replication_test python3 ${CMAKE_CURRENT_SOURCE_DIR}/replication/replication_test.py
    --server $<TARGET_FILE:torc-server> --peer ${TORC_REDIS_SERVER}
    --differential $<TARGET_FILE:differential>)
  add_test(NAME redis_replication COMMAND ${torc_replication_test} --server-arg --threads --server-arg 1)
  add_test(NAME redis_replication_threads COMMAND ${torc_replication_test}
    --server-arg --threads --server-arg 4 -k whatever_is_written -k copy_under_writes -k its_like
    -k planned_failover -k wait)
  set_tests_properties(redis_replication redis_replication_threads PROPERTIES TIMEOUT 600)
  add_test(NAME redis_large_replies COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/clients/large_replies_test.py --server $<TARGET_FILE:torc-server>)
  set_tests_properties(redis_large_replies PROPERTIES TIMEOUT 300)
  foreach(what sentinel migrate changes streamed_copy)
    add_test(NAME redis_${what} COMMAND python3
      ${CMAKE_CURRENT_SOURCE_DIR}/replication/${what}_test.py --server $<TARGET_FILE:torc-server>
      --peer ${TORC_REDIS_SERVER} --server-arg --threads --server-arg 2)
    set_tests_properties(redis_${what} PROPERTIES TIMEOUT 300)
  endforeach()
  add_test(NAME redis_replication_faults COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/replication/link_faults.py --server $<TARGET_FILE:torc-server> --rounds 4)
  set_tests_properties(redis_replication_faults PROPERTIES TIMEOUT 300)
  # utils/import
  foreach(what Cluster Trouble Single Whole)
    string(TOLOWER ${what} name)
    add_test(NAME redis_import_${name} COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/import/import_test.py
      --server $<TARGET_FILE:torc-server> --peer ${TORC_REDIS_SERVER} ${what}ImportTest)
    set_tests_properties(redis_import_${name} PROPERTIES TIMEOUT 600)
  endforeach()
  # utils/backup
  foreach(what Cluster Single Whole)
    string(TOLOWER ${what} name)
    add_test(NAME redis_backup_${name} COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/backup/backup_test.py
      --server $<TARGET_FILE:torc-server> --peer ${TORC_REDIS_SERVER} ${what}BackupTest)
    set_tests_properties(redis_backup_${name} PROPERTIES TIMEOUT 600)
  endforeach()
  # Everything with everything
  add_test(NAME redis_matrix_sample COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/matrix/matrix_test.py --server $<TARGET_FILE:torc-server> --sample)
  add_test(NAME redis_matrix COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/matrix/matrix_test.py --server $<TARGET_FILE:torc-server>)
  set_tests_properties(redis_matrix_sample PROPERTIES TIMEOUT 300)
  set_tests_properties(redis_matrix PROPERTIES TIMEOUT 2400)
  add_test(NAME redis_released COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/released/released_test.py --server $<TARGET_FILE:torc-server>)
  set_tests_properties(redis_versions redis_last_snapshot redis_found_files redis_encryption redis_start redis_released
    PROPERTIES TIMEOUT 300)
  add_test(NAME redis_cluster COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/cluster_test.py --server $<TARGET_FILE:torc-server>)
  set_tests_properties(redis_cluster PROPERTIES TIMEOUT 600)
  # Nodes are killed, suspended and cut off under load; README.md has the long form.
  add_test(NAME redis_cluster_faults COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/faults.py --server $<TARGET_FILE:torc-server> --seconds 10
    --partitions 64 --jumps --members --seed 1)
  add_test(NAME redis_cluster_cuts COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/faults.py --server $<TARGET_FILE:torc-server> --seconds 10
    --partitions 64 --cuts --seed 2)
  set_tests_properties(redis_cluster_cuts PROPERTIES SKIP_RETURN_CODE 77)
  add_test(NAME redis_cluster_operators COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/faults.py --server $<TARGET_FILE:torc-server> --seconds 20
    --partitions 16 --threads 1 2 --pause 0.02 --operators --seed 3)
  set_tests_properties(redis_cluster_operators PROPERTIES TIMEOUT 300)
  # The same server with one bug of five in it, for cluster/planted.py. Only the room that has them is compiled again.
  file(GLOB_RECURSE node_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/node/*.cc)
  add_executable(torc-server-planted EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/src/main.cc ${node_sources})
  target_compile_definitions(torc-server-planted PRIVATE TORC_PLANTED_DRIVER_BUGS)
  target_link_libraries(torc-server-planted PRIVATE torc_server)
  # The steps of an upgrade with one binary: a rolling restart under load. `utils/check upgrade` has earlier releases.
  add_test(NAME redis_cluster_rolling_restart COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/upgrade_test.py --server $<TARGET_FILE:torc-server>
    --former $<TARGET_FILE:torc-server>)
  add_test(NAME redis_cluster_former_data COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/former_data_test.py --server $<TARGET_FILE:torc-server>)
  set_tests_properties(redis_cluster_rolling_restart redis_cluster_former_data PROPERTIES TIMEOUT 300)
  add_test(NAME redis_cluster_members COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/members_test.py --server $<TARGET_FILE:torc-server>)
  foreach(what moves quorum trouble policy changes texts available_keys available_away)
    add_test(NAME redis_cluster_${what} COMMAND python3
      ${CMAKE_CURRENT_SOURCE_DIR}/cluster/${what}_test.py --server $<TARGET_FILE:torc-server>)
    set_tests_properties(redis_cluster_${what} PROPERTIES TIMEOUT 300)
  endforeach()
  foreach(what balance scale)
    add_test(NAME redis_cluster_${what} COMMAND python3
      ${CMAKE_CURRENT_SOURCE_DIR}/cluster/${what}_test.py --server $<TARGET_FILE:torc-server>)
    # They measure CPU time, which other tests would disturb.
    set_tests_properties(redis_cluster_${what} PROPERTIES TIMEOUT 900 RUN_SERIAL ON)
  endforeach()
  set(sites python3 ${CMAKE_CURRENT_SOURCE_DIR}/cluster/sites_test.py --server $<TARGET_FILE:torc-server>)
  add_test(NAME redis_cluster_sites COMMAND ${sites} -k round_trips -k compressed)
  add_test(NAME redis_cluster_sites_all COMMAND ${sites} --steady 60)
  set_tests_properties(redis_cluster_sites redis_cluster_sites_all PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77)
  add_test(NAME redis_cluster_peer COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/cluster/peer_test.py
    --server $<TARGET_FILE:torc-server> --peer ${TORC_REDIS_SERVER})
  set_tests_properties(redis_cluster_peer PROPERTIES TIMEOUT 300)
  add_test(NAME redis_cluster_forward COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/forward_test.py --server $<TARGET_FILE:torc-server>)
  add_test(NAME redis_cluster_standalone COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/standalone_test.py --server $<TARGET_FILE:torc-server>)
  add_test(NAME redis_cluster_standalone_faults COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/standalone_faults.py --server $<TARGET_FILE:torc-server> --seconds 12)
  add_test(NAME redis_cluster_standalone_faults_pools COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/standalone_faults.py --server $<TARGET_FILE:torc-server> --seconds 12 --pools)
  add_test(NAME redis_cluster_standalone_differential COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/standalone_differential.py --server $<TARGET_FILE:torc-server>
    --differential $<TARGET_FILE:differential> --peer ${TORC_REDIS_SERVER} --commands 10000 --epoch 5000
    --groups ${torc_differential_groups},set,hash)
  add_test(NAME redis_cluster_one_partition_faults COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/standalone_faults.py --server $<TARGET_FILE:torc-server> --seconds 12 --partitions 1)
  add_test(NAME redis_cluster_one_partition_differential COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/standalone_differential.py --server $<TARGET_FILE:torc-server> --partitions 1
    --differential $<TARGET_FILE:differential> --peer ${TORC_REDIS_SERVER} --commands 10000 --epoch 5000
    --groups ${torc_differential_groups},set,hash)
  add_test(NAME redis_cluster_available_differential COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/standalone_differential.py --server $<TARGET_FILE:torc-server> --available
    --differential $<TARGET_FILE:differential> --peer ${TORC_REDIS_SERVER} --commands 5000
    --groups generic,string,bitmap,hyperloglog,hash,set,zset,geo)
  add_test(NAME redis_cluster_standalone_differential_restarts COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/standalone_differential.py --server $<TARGET_FILE:torc-server> --restarts
    --differential $<TARGET_FILE:differential> --peer ${TORC_REDIS_SERVER} --commands 100000
    --groups ${torc_differential_groups},set,hash)
  add_test(NAME redis_cluster_standalone_differential_acl COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/standalone_differential.py --server $<TARGET_FILE:torc-server>
    --differential $<TARGET_FILE:differential> --peer ${TORC_REDIS_SERVER} --commands 50000
    --groups acl,generic,string,bitmap,list,set,hash,zset,geo,stream,sort)
  add_test(NAME redis_cluster_standalone_traps COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/standalone_traps.py --server $<TARGET_FILE:torc-server>)
  add_test(NAME redis_cluster_standalone_large COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/standalone_traps.py --server $<TARGET_FILE:torc-server> --large BadInput)
  set_tests_properties(redis_cluster_standalone redis_cluster_standalone_faults redis_cluster_standalone_differential
    redis_cluster_standalone_faults_pools redis_cluster_one_partition_faults redis_cluster_one_partition_differential
    redis_cluster_available_differential
    redis_cluster_standalone_traps redis_cluster_standalone_differential_acl redis_cluster_standalone_differential_restarts
    PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77)
  # It times other clients by the clock, so it needs the machine for itself.
  set_tests_properties(redis_cluster_standalone_large PROPERTIES TIMEOUT 900 RUN_SERIAL ON)
  add_test(NAME redis_cluster_messages COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/messages_test.py --server $<TARGET_FILE:torc-server>)
  # What operators and applications do to a cluster: each file is one test.
  file(GLOB operation_tests CONFIGURE_DEPENDS operations/*_test.py)
  foreach(file ${operation_tests})
    string(REGEX REPLACE ".*/(.*)_test.py" "redis_operations_\\1" name ${file})
    add_test(NAME ${name} COMMAND python3 ${file} --server $<TARGET_FILE:torc-server>)
    set_tests_properties(${name} PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77
      ENVIRONMENT TORC_DIFFERENTIAL=$<TARGET_FILE:differential>)
  endforeach()
  # Shops on both sides of a cut.
  add_test(NAME redis_cluster_available COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/available_test.py --server $<TARGET_FILE:torc-server>)
  set_tests_properties(redis_cluster_available PROPERTIES SKIP_RETURN_CODE 77)
  set_tests_properties(redis_cluster_faults redis_cluster_cuts redis_cluster_members redis_cluster_forward
    redis_cluster_messages redis_cluster_available PROPERTIES TIMEOUT 300)
  # What is not installed is skipped; utils/check installs what --quick needs.
  add_test(NAME redis_ecosystem COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/ecosystem/ecosystem_test.py --quick --server $<TARGET_FILE:torc-server>)
  add_test(NAME redis_ecosystem_threads COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/ecosystem/ecosystem_test.py --quick --server $<TARGET_FILE:torc-server>
    --server-arg --threads --server-arg 2)
  add_test(NAME redis_cluster_clients COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/ecosystem/cluster/cluster_clients_test.py --quick
    --server $<TARGET_FILE:torc-server>)
  set_tests_properties(redis_cluster_clients PROPERTIES TIMEOUT 300)
  set_tests_properties(redis_differential redis_differential_containers redis_ecosystem redis_ecosystem_threads
    redis_differential_hyperloglog redis_differential_acl redis_differential_sort
    redis_tls redis_http redis_monitoring PROPERTIES TIMEOUT 300)
  # What a kill -9 leaves, and a log going to and fro between both servers; README.md has the long forms.
  foreach(policy always everysec no)
    add_test(NAME redis_durability_kill_${policy} COMMAND python3
      ${CMAKE_CURRENT_SOURCE_DIR}/durability/durability.py --server $<TARGET_FILE:torc-server> --rounds 8
      --fsync ${policy} --seed 2)
  endforeach()
  set(rounds_always 12)
  set(rounds_everysec 250) # every way to write
  foreach(policy always everysec)
    add_test(NAME redis_answered_writes_${policy} COMMAND python3
      ${CMAKE_CURRENT_SOURCE_DIR}/durability/answered_writes.py --server $<TARGET_FILE:torc-server>
      --rounds ${rounds_${policy}} --fsync ${policy} --seed 1)
    set_tests_properties(redis_answered_writes_${policy} PROPERTIES TIMEOUT 300)
  endforeach()
  # Preloaded into the server, so without sanitizers of its own.
  add_library(gated_sync MODULE durability/gated_sync.c)
  target_compile_options(gated_sync PRIVATE -fno-sanitize=all)
  target_link_options(gated_sync PRIVATE -fno-sanitize=all)
  target_link_libraries(gated_sync PRIVATE ${CMAKE_DL_LIBS})
  foreach(threads 1 4)
    add_test(NAME redis_held_replies_${threads} COMMAND python3
      ${CMAKE_CURRENT_SOURCE_DIR}/durability/held_replies.py --server $<TARGET_FILE:torc-server>
      --gate $<TARGET_FILE:gated_sync> --threads ${threads})
    set_tests_properties(redis_held_replies_${threads} PROPERTIES TIMEOUT 120)
  endforeach()
  add_test(NAME redis_rewrite_beside_sync COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/durability/rewrite_beside_sync.py --server $<TARGET_FILE:torc-server>
    --gate $<TARGET_FILE:gated_sync>)
  set_tests_properties(redis_rewrite_beside_sync PROPERTIES TIMEOUT 120)
  add_test(NAME redis_field_deadlines COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/durability/field_deadlines.py --server $<TARGET_FILE:torc-server>
    --peer ${TORC_REDIS_SERVER})
  add_test(NAME redis_durability_interchange COMMAND python3
    ${CMAKE_CURRENT_SOURCE_DIR}/durability/durability.py --server $<TARGET_FILE:torc-server>
    --peer ${TORC_REDIS_SERVER} --interchange --seed 1)
  set_tests_properties(redis_durability_kill_always redis_durability_kill_everysec redis_durability_kill_no
    redis_field_deadlines redis_durability_interchange PROPERTIES TIMEOUT 300)
  include(parts.cmake)
else()
  torc_skipped_tests("the redis_* tests need the target torc-server and redis-server" redis_all)
endif()

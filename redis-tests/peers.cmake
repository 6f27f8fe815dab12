# Tests beside servers that Debian 12 lacks, for `utils/check peers`.

# torc_peer_test(<variable> <test> <command>...): the environment variable names the peer, and PEER in the command stands for it.
function(torc_peer_test variable test)
  if("$ENV{${variable}}" STREQUAL "")
    torc_skipped_tests("${variable} names no server" ${test})
  else()
    list(TRANSFORM ARGN REPLACE "^PEER$" $ENV{${variable}} OUTPUT_VARIABLE command)
    add_test(NAME ${test} COMMAND ${command})
    set_tests_properties(${test} PROPERTIES TIMEOUT 300 ENVIRONMENT ${variable}=$ENV{${variable}})
  endif()
  torc_label(peers ${test})
endfunction()

set(here ${CMAKE_CURRENT_SOURCE_DIR})
set(ours --server $<TARGET_FILE:torc-server>)
set(compare $<TARGET_FILE:differential> --ours $<TARGET_FILE:torc-server> --peer PEER)

# Scripts' errors are worded as in 7.2.
torc_peer_test(TORC_REDIS_7_2 redis_differential_script ${compare} --commands 50000
  --groups script,generic,string,list,hash,zset,set)
torc_peer_test(TORC_REDIS_7_2 redis_differential_pubsub_transactions ${compare} --commands 20000
  --groups pubsub,pubsub-own,string,list,hash,zset,stream,generic,transaction)

set(as_redis_8 --ours-arg --redis-version --ours-arg 8.8.0)
torc_peer_test(TORC_REDIS_8_8 redis_differential_redis_8 ${compare} ${as_redis_8} --commands 100000 --epoch 10000
  --groups ${torc_redis_8_groups},server-8)
torc_peer_test(TORC_REDIS_8_8 redis_differential_redis_8_events ${compare} ${as_redis_8} --commands 30000 --epoch 10000
  --groups ${torc_redis_8_groups},events-8)
torc_peer_test(TORC_REDIS_8_8 redis_differential_redis_8_vectors ${compare} ${as_redis_8} --commands 20000 --epoch 2000
  --groups vector-set)
torc_peer_test(TORC_REDIS_8_8 redis_versions_redis_8 python3 ${here}/persistence/versions_test.py ${ours} --peer PEER)
torc_peer_test(TORC_REDIS_8_8 redis_cluster_peer_redis_8 python3 ${here}/cluster/peer_test.py ${ours} --peer PEER)
torc_peer_test(TORC_REDIS_8_8 redis_import_from_redis_8 python3 ${here}/import/import_test.py ${ours}
  --peer ${TORC_REDIS_SERVER} -k every_format_of_streams)

torc_peer_test(TORC_VALKEY_9_1 redis_differential_valkey_9 ${compare} --commands 50000 --epoch 10000 --groups valkey-9)
torc_peer_test(TORC_VALKEY_9_1 redis_cluster_peer_valkey_9 python3 ${here}/cluster/peer_test.py ${ours} --peer PEER)
torc_peer_test(TORC_VALKEY_9_1 redis_import_from_valkey_9 python3 ${here}/import/import_test.py ${ours}
  --peer ${TORC_REDIS_SERVER} -k every_format_of_streams -k a_valkey_whose)
foreach(what replication backup)
  torc_peer_test(TORC_VALKEY_9_1 redis_${what}_valkey_9 python3 ${here}/${what}/${what}_test.py ${ours}
    --peer ${TORC_REDIS_SERVER} -k a_valkey_whose)
endforeach()

# The shipped driver in simulation: its test, the long run, and the same with planted bugs.
file(GLOB sources CONFIGURE_DEPENDS *.cc clients/*.cc ${PROJECT_SOURCE_DIR}/test/sim/check_*.cc)
list(FILTER sources EXCLUDE REGEX "_(test|main)\\.cc$")
# sim_net.cc takes the place of the files of `net` that use libuv. The other files come along, or the linker
# would fetch them from that room's library, with all that they were compiled together with.
file(GLOB net_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/net/*.cc)
list(FILTER net_sources EXCLUDE REGEX
  "/(connector|event_loop|hello_queue|joint_reader|listener|loop_watch|signal_watcher|stream|stream_peek|stream_tls|timer)\\.cc$")
add_library(torc_driver_sim OBJECT ${sources} ${net_sources} ${PROJECT_SOURCE_DIR}/test/support/resp_reader.cc)
torc_compile_like_server(torc_driver_sim COMMANDS)
target_link_libraries(torc_driver_sim PUBLIC torc_loop torc_sim_disk)

file(GLOB tests CONFIGURE_DEPENDS *_test.cc)
add_executable(test_sim_driver ${tests} $<TARGET_OBJECTS:torc_doctest_main>)
torc_compile_test(test_sim_driver torc_test_headers)
target_link_libraries(test_sim_driver PRIVATE torc_driver_sim)
list(JOIN long_cases_sim_driver "," long_cases)
# In two tests, which run side by side: under ASan they take minutes.
set(own_file "*/driver_test.cc")
add_test(NAME sim_driver COMMAND test_sim_driver "--test-case-exclude=${long_cases}" --source-file=${own_file})
add_test(NAME sim_driver_rest COMMAND test_sim_driver "--test-case-exclude=${long_cases}" --source-file-exclude=${own_file})
set_tests_properties(sim_driver sim_driver_rest PROPERTIES TIMEOUT 600 COST 120 FAIL_REGULAR_EXPRESSION "test cases: +0 ")

add_executable(sim_driver EXCLUDE_FROM_ALL driver_main.cc)
target_link_libraries(sim_driver PRIVATE torc_driver_sim)
add_executable(sim_failover EXCLUDE_FROM_ALL failover_main.cc)
target_link_libraries(sim_failover PRIVATE torc_driver_sim)

file(GLOB_RECURSE node_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/node/*.cc)
file(GLOB_RECURSE core_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/cluster/*.cc)
add_library(torc_planted_core OBJECT EXCLUDE_FROM_ALL ${core_sources})
torc_compile_like_server(torc_planted_core)
target_compile_definitions(torc_planted_core PRIVATE TORC_PLANTED_BUGS)
target_link_libraries(torc_planted_core PRIVATE torc_base)
add_executable(sim_driver_planted EXCLUDE_FROM_ALL driver_main.cc ${node_sources})
torc_compile_like_server(sim_driver_planted COMMANDS)
target_compile_definitions(sim_driver_planted PRIVATE TORC_PLANTED_DRIVER_BUGS TORC_PLANTED_BUGS)
target_link_libraries(sim_driver_planted PRIVATE torc_planted_core torc_driver_sim)
add_test(NAME sim_planted_bugs COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/planted_bugs.py $<TARGET_FILE:sim_driver_planted>)
set_tests_properties(sim_planted_bugs PROPERTIES TIMEOUT 3600 LABELS planted)

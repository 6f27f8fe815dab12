# Beside the room's test binary: the long run of the simulator, and the same with protocol bugs planted on purpose.
# The planted build compiles the cluster's core a second time; nothing the server links contains it.
file(GLOB sim_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
list(FILTER sim_sources EXCLUDE REGEX "_(test|main)\\.cc$")

add_executable(sim_swarm ${sim_sources} swarm_main.cc)
target_include_directories(sim_swarm PRIVATE ${PROJECT_SOURCE_DIR}/test)
target_link_libraries(sim_swarm PRIVATE torc_cluster torc_base)

# Whole clusters: gossip, topology, placement and groups together.
add_executable(sim_whole EXCLUDE_FROM_ALL ${sim_sources} whole_main.cc)
target_include_directories(sim_whole PRIVATE ${PROJECT_SOURCE_DIR}/test)
target_link_libraries(sim_whole PRIVATE torc_cluster torc_base)

# Failover times in simulation, as a table.
add_executable(sim_failover EXCLUDE_FROM_ALL ${sim_sources} failover_main.cc)
target_include_directories(sim_failover PRIVATE ${PROJECT_SOURCE_DIR}/test)
target_link_libraries(sim_failover PRIVATE torc_cluster torc_base)

file(GLOB_RECURSE core_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/cluster/*.cc)
add_executable(sim_planted_bugs ${core_sources} ${sim_sources} planted_bugs_main.cc)
target_compile_definitions(sim_planted_bugs PRIVATE TORC_PLANTED_BUGS)
target_include_directories(sim_planted_bugs PRIVATE ${PROJECT_SOURCE_DIR}/test)
target_link_libraries(sim_planted_bugs PRIVATE torc_base)
if(TORC_SANITIZE)
  # No test runs them there.
  set_target_properties(sim_swarm sim_planted_bugs PROPERTIES EXCLUDE_FROM_ALL ON)
else()
  # The table in PLANTED_BUGS.md takes minutes; most bugs are found by few seeds.
  add_test(NAME sim_planted_bugs
    COMMAND sim_planted_bugs --seeds 200 --at-least 20 --no-shrink)
  set_tests_properties(sim_planted_bugs PROPERTIES TIMEOUT 600)
endif()

# The long run of the shipped driver in simulation, and the same with the bugs of node/driver_bug.h.
set(checkers ${PROJECT_SOURCE_DIR}/test/sim/check_linearizable.cc ${PROJECT_SOURCE_DIR}/test/sim/check_list_append.cc)
target_sources(test_node PRIVATE ${checkers})

file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
list(FILTER sources EXCLUDE REGEX "_test\\.cc$")
list(APPEND sources ${PROJECT_SOURCE_DIR}/test/support/resp_reader.cc)
add_executable(sim_driver EXCLUDE_FROM_ALL ${sources} ${checkers})
target_link_libraries(sim_driver PRIVATE torc_node torc_sim_disk)

file(GLOB_RECURSE node_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/node/*.cc)
add_executable(sim_driver_planted EXCLUDE_FROM_ALL ${sources} ${checkers} ${node_sources})
target_compile_definitions(sim_driver_planted PRIVATE TORC_PLANTED_DRIVER_BUGS)
target_link_libraries(sim_driver_planted PRIVATE torc_node torc_sim_disk)

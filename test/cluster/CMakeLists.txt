# Beside the room's test binary: gossip measured in clusters of up to 1000 simulated nodes.
add_executable(gossip_measure EXCLUDE_FROM_ALL gossip_measure_main.cc gossip/gossip_sim.cc)
target_include_directories(gossip_measure PRIVATE ${PROJECT_SOURCE_DIR}/test)
target_link_libraries(gossip_measure PRIVATE torc_cluster torc_base)

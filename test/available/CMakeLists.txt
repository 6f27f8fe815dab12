# Beside the room's test binary: the same simulation with bugs planted on purpose, and what repair costs.
# The planted build compiles the room a second time; nothing the server links contains it.
file(GLOB room_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/available/*.cc)
add_executable(available_planted_bugs EXCLUDE_FROM_ALL ${room_sources} merge_rules.cc scenes.cc shop_sim.cc planted_bugs_main.cc)
target_compile_definitions(available_planted_bugs PRIVATE TORC_PLANTED_BUGS)
target_include_directories(available_planted_bugs PRIVATE ${PROJECT_SOURCE_DIR}/test)
target_link_libraries(available_planted_bugs PRIVATE torc_base)
add_test(NAME available_planted_bugs COMMAND available_planted_bugs --seeds 100 --at-least 18)
set_tests_properties(available_planted_bugs PROPERTIES TIMEOUT 600 LABELS planted)

add_executable(available_measure EXCLUDE_FROM_ALL measure_main.cc)
target_include_directories(available_measure PRIVATE ${PROJECT_SOURCE_DIR}/test)
target_link_libraries(available_measure PRIVATE torc_available torc_base)

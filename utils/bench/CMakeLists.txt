# Benchmark tools: they need no server of ours to build. `cmake --build --preset bench --target bench_tools`.
add_library(torc_bench_net STATIC sockets.cc)
target_link_libraries(torc_bench_net PUBLIC torc_base)

add_executable(bare_responder bare_responder.cc)
target_link_libraries(bare_responder PRIVATE torc_bench_net)

add_executable(load load.cc load_options.cc load_run.cc load_report.cc probe.cc request_pool.cc
               socket_batch.cc tls_link.cc)
target_link_libraries(load PRIVATE torc_bench_net PkgConfig::OPENSSL)
pkg_check_modules(URING IMPORTED_TARGET liburing)
if(TARGET PkgConfig::URING)
  target_link_libraries(load PRIVATE PkgConfig::URING)
  target_compile_definitions(load PRIVATE TORC_BENCH_URING)
endif()

add_executable(cluster_load cluster_load.cc probe.cc)
target_link_libraries(cluster_load PRIVATE torc_bench_net torc_resp)

add_executable(availability_load availability_load.cc)
target_link_libraries(availability_load PRIVATE torc_bench_net torc_resp)

add_custom_target(bench_tools DEPENDS bare_responder load cluster_load availability_load hitratio)

# `ctest --test-dir build/bench/utils/bench`: the tools counted against a real redis-server.
enable_testing()
find_package(Python3 COMPONENTS Interpreter)
find_program(REDIS_SERVER redis-server)
if(Python3_FOUND AND REDIS_SERVER)
  add_test(NAME bench_selftest
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/selftest.py
                   --bare $<TARGET_FILE:bare_responder> --load $<TARGET_FILE:load>)
  set_tests_properties(bench_selftest PROPERTIES TIMEOUT 300)
endif()

add_subdirectory(placement)
add_subdirectory(hitratio)

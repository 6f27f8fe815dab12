# Micro-benchmarks with Google Benchmark: each <what>_bench.cc is one program, micro_<what>_bench.
# `cmake --preset bench && cmake --build --preset bench --target micro_benchmarks`
find_package(benchmark REQUIRED)
add_custom_target(micro_benchmarks)
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_bench.cc)
foreach(source ${sources})
  get_filename_component(what ${source} NAME_WE)
  add_executable(micro_${what} ${source})
  target_link_libraries(micro_${what} PRIVATE benchmark::benchmark absl::flat_hash_set)
  foreach(room torc_ds torc_resp torc_base)
    if(TARGET ${room})
      target_link_libraries(micro_${what} PRIVATE ${room})
    endif()
  endforeach()
  add_dependencies(micro_benchmarks micro_${what})
endforeach()

# What the engine does at a time, whatever the machine does: programs of their own.
foreach(what growth dropping)
  add_executable(micro_${what} ${what}.cc least_times.cc)
  target_link_libraries(micro_${what} PRIVATE torc_server torc_bench_net)
  add_dependencies(micro_benchmarks micro_${what})
endforeach()

add_executable(micro_bus bus.cc)
target_link_libraries(micro_bus PRIVATE torc_bus)
add_dependencies(micro_benchmarks micro_bus)

# Of the host's room it needs the disk alone.
add_executable(micro_wal wal.cc ${PROJECT_SOURCE_DIR}/src/host/system_disk.cc)
target_link_libraries(micro_wal PRIVATE torc_wal)
add_dependencies(micro_benchmarks micro_wal)

# hnswlib, which it is compared with where that is installed, throws exceptions.
add_executable(micro_vectors vectors.cc)
target_compile_options(micro_vectors PRIVATE -fexceptions)
target_link_libraries(micro_vectors PRIVATE torc_types_search)
add_dependencies(micro_benchmarks micro_vectors)

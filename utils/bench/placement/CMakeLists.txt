# Measures placement; draw.py makes the plots beside it from the output.
add_executable(placement_report placement_report.cc ${PROJECT_SOURCE_DIR}/test/cluster/placement/placement_measure.cc)
target_include_directories(placement_report PRIVATE ${PROJECT_SOURCE_DIR}/test)
target_link_libraries(placement_report PRIVATE torc_cluster torc_base)

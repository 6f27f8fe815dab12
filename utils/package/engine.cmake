# The target torc (torc::torc): all rooms up to the engine in one static library, with the system's clock, for programs
# that embed it. A program gets it by find_package(torc), by pkg-config torc or by FetchContent; the libraries that it
# needs are listed here once for all three.
set(TORC_NEEDS_MODULES absl_flat_hash_map absl_strings libcrypto libxxhash liblz4 libzstd liblzf simdjson re2)
if(NOT TORC_SANITIZE)
  list(APPEND TORC_NEEDS_MODULES jemalloc)
endif()
list(APPEND TORC_NEEDS_MODULES libutf8proc)
pkg_check_modules(TORC_NEEDS REQUIRED ${TORC_NEEDS_MODULES})
# Lua by file name: its shared library would be another copy, slower to call.
set(TORC_NEEDS_FLAGS -l:liblua5.1-cjson.a -l:liblua5.1.a -lm -ldl -pthread)
list(APPEND TORC_NEEDS_FLAGS -lstemmer -l:libboost_context.a)  # they have no pkg-config file
if(TORC_SANITIZE)
  list(APPEND TORC_NEEDS_FLAGS -fsanitize=${TORC_SANITIZE})
endif()

add_library(torc STATIC src/host/system_env.cc)
add_library(torc::torc ALIAS torc)
# Objects for link-time optimisation alone fit one version of one compiler.
set(usable_by_others $<$<AND:$<BOOL:${TORC_LTO}>,$<CXX_COMPILER_ID:GNU>>:-ffat-lto-objects>)
target_compile_options(torc PRIVATE ${usable_by_others})
foreach(room ${TORC_ENGINE_ROOMS})
  string(REPLACE "/" "_" name ${room})
  target_sources(torc PRIVATE $<TARGET_OBJECTS:torc_${name}>)
  target_compile_options(torc_${name} PRIVATE ${usable_by_others})
endforeach()
target_compile_features(torc INTERFACE cxx_std_23)
target_include_directories(torc INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>
  $<INSTALL_INTERFACE:include>)
target_link_libraries(torc INTERFACE ${TORC_NEEDS_FLAGS} ${TORC_NEEDS_LDFLAGS})

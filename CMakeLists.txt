# Torc: one static library per room (src/<room>), one test binary per room (test/<room>).
# The rooms, their floors and what each may include are listed in src/README.md.
cmake_minimum_required(VERSION 4.4)
project(torc VERSION 0.2.0 LANGUAGES C CXX)
include(utils/lib/compiler.cmake)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none, and scanning would switch unity builds off
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g -DNDEBUG")

option(TORC_LTO "Link-time optimisation (release and benchmarks)" OFF)
option(TORC_FUZZ "Build the libFuzzer targets (clang only)" OFF)
option(TORC_TESTS "Build unit tests" ${PROJECT_IS_TOP_LEVEL})
option(TORC_SERVER "Build the server, not only the engine" ${PROJECT_IS_TOP_LEVEL})
option(TORC_ENGINE "Build the engine as a library for other programs" ON)
option(TORC_WERROR "Take warnings for errors" ${PROJECT_IS_TOP_LEVEL})
option(TORC_QUICK "Save compile time: -O2 only on the path of a request, -O0 for most tests" OFF)
option(TORC_BENCH "Build micro-benchmarks" OFF)
set(TORC_SANITIZE "" CACHE STRING "Sanitizers to build with: address,undefined or thread")
option(TORC_UBSAN_IN_LIBRARIES "UBSan also checks the code in the system's headers" ON)

# The files of a room are compiled together: reading headers is nine tenths of the work. So no
# two of them may give different things the same name, even in their unnamed namespaces (utils/tidy.py looks).
option(TORC_TOGETHER "Compile the files of a target together" ON)
set(CMAKE_UNITY_BUILD ${TORC_TOGETHER})
set(TORC_TOGETHER_MAX 12 CACHE STRING "So many at a time, 0 for all: more for a first build, fewer for the next")
set(CMAKE_UNITY_BUILD_BATCH_SIZE ${TORC_TOGETHER_MAX})

include(CheckIPOSupported)
if(TORC_LTO)
  check_ipo_supported()
  set(CMAKE_INTERPROCEDURAL_OPTIMIZATION ON)
  add_link_options($<$<BOOL:${TORC_WERROR}>:-Werror=odr>)  # only here two types of one name meet
endif()

find_program(CCACHE ccache)
if(CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # Without this it keeps nothing that uses precompiled headers.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_SLOPPINESS=pch_defines,time_macros ${CCACHE})
endif()

add_compile_options(-Wall -Wextra -Wconversion -Wshadow $<$<BOOL:${TORC_WERROR}>:-Werror> -fno-omit-frame-pointer)
# Binaries name their sources from the checkout on: the same wherever it stands, so ccache serves every clone.
add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}/=)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  add_compile_options(-Wno-error=stringop-overflow -Wno-error=array-bounds -Wno-error=restrict
    -Wno-error=maybe-uninitialized)
  # Of a reference that a function returns it suspects every temporary argument; members that are left out are zero.
  add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-Wno-dangling-reference> -Wno-missing-field-initializers)
  add_compile_options(-Wno-cpp)  # Debian's Abseil includes <ciso646>, which says that it is obsolete
else()
  add_compile_options(-Wno-sign-conversion)  # g++ has it apart from -Wconversion
  add_compile_options("-Wno-#warnings" -Wno-missing-designated-field-initializers)  # as above
endif()
# Debian's Abseil counts on other headers to bring this one. For g++ the precompiled ones do, which must come first.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" OR NOT TORC_TOGETHER OR NOT PROJECT_IS_TOP_LEVEL)
  add_compile_options("SHELL:-include stdint.h")
endif()
if(TORC_SANITIZE)
  add_compile_options(-fsanitize=${TORC_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${TORC_SANITIZE})
endif()
if(NOT TORC_UBSAN_IN_LIBRARIES AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_GENERATOR STREQUAL "Ninja")
  # For ccache 4.7: it knows only the option's former name, and an absolute path would tie its results to one clone.
  file(RELATIVE_PATH ignored ${CMAKE_BINARY_DIR} ${PROJECT_SOURCE_DIR}/test/ubsan_libraries.ignore)
  add_compile_options(-fsanitize-blacklist=${ignored})
endif()
if(TORC_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()
# The compiler's own lists of default includes stay out of the way of ours.
include_directories(${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR}/include)

find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
find_package(absl REQUIRED)
if(TORC_SERVER)
  pkg_check_modules(UV REQUIRED IMPORTED_TARGET libuv)
  find_library(HTTP_PARSER_LIBRARY http_parser REQUIRED)
  find_library(ROCKSDB_LIBRARY rocksdb REQUIRED)
  pkg_check_modules(URING IMPORTED_TARGET liburing)  # optional: fewer system calls for replies
endif()
pkg_check_modules(OPENSSL REQUIRED IMPORTED_TARGET openssl)
pkg_check_modules(LZF REQUIRED IMPORTED_TARGET liblzf)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(SIMDJSON REQUIRED IMPORTED_TARGET simdjson)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
pkg_check_modules(LUA REQUIRED lua5.1)
find_library(LUA_LIBRARY NAMES liblua5.1.a REQUIRED)
find_library(LUA_CJSON_LIBRARY NAMES liblua5.1-cjson.a REQUIRED)
pkg_check_modules(UTF8PROC REQUIRED IMPORTED_TARGET libutf8proc)
find_library(STEMMER_LIBRARY stemmer REQUIRED)
find_library(BOOST_CONTEXT_LIBRARY NAMES libboost_context.a REQUIRED)
if(NOT TORC_SANITIZE)
  pkg_check_modules(JEMALLOC REQUIRED IMPORTED_TARGET jemalloc)
endif()

include(utils/lib/precompiled.cmake)
add_subdirectory(src)
if(TORC_ENGINE)
  include(utils/package/engine.cmake)
endif()
if(PROJECT_IS_TOP_LEVEL)
  include(utils/package/install.cmake)
endif()
if(TORC_TESTS OR TORC_FUZZ)
  enable_testing()
  include(utils/lib/tests.cmake)
  add_subdirectory(test)
endif()
if(TORC_TESTS)
  add_subdirectory(redis-tests)
endif()
if(TORC_BENCH)
  if(EXISTS ${PROJECT_SOURCE_DIR}/utils/bench/CMakeLists.txt)
    add_subdirectory(utils/bench)
  endif()
  add_subdirectory(utils/bench/micro)
endif()

# The standard library's headers are read once for many targets, not once for each group of files.
set(TORC_STANDARD_HEADERS <algorithm> <array> <atomic> <bit> <charconv> <chrono> <cmath> <cstdint> <cstring> <deque>
  <filesystem> <functional> <limits> <map> <memory> <mutex> <optional> <set> <span> <string> <string_view> <thread>
  <unordered_map> <utility> <vector>)

# torc_precompile(<name> <header>…): a target that has these headers compiled, for targets with the same options.
function(torc_precompile name)
  set(source ${CMAKE_CURRENT_BINARY_DIR}/${name}.cc)
  file(CONFIGURE OUTPUT ${source} CONTENT "")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${source})
  set_target_properties(${name} PROPERTIES UNITY_BUILD OFF)
  target_link_libraries(${name} PRIVATE Threads::Threads)
  target_precompile_headers(${name} PRIVATE ${ARGN})
  # Else the file differs each time that it is made, and ccache knows nothing that uses it.
  target_compile_options(${name} PRIVATE "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")
endfunction()

# The same with the standard headers and these of Torc's own. The result names them by their absolute paths, so ccache must
# not hand it to another clone.
function(torc_precompile_ours name)
  torc_precompile(${name} ${TORC_STANDARD_HEADERS} ${ARGN})
  set_target_properties(${name} PROPERTIES CXX_COMPILER_LAUNCHER "")
endfunction()

# torc_use_precompiled(<target> <name>). Not where files are compiled one by one: there a missing include shows.
function(torc_use_precompiled target name)
  if(TORC_TOGETHER AND PROJECT_IS_TOP_LEVEL)
    target_precompile_headers(${target} REUSE_FROM ${name})
  endif()
endfunction()

torc_precompile(torc_standard_headers ${TORC_STANDARD_HEADERS})

# Torc neither throws nor catches, and the code for unwinding is a quarter of a sanitized build's time. It stays in an engine
# that is built for other programs, which may catch what the standard library or their own callbacks throw.
set(TORC_NO_EXCEPTIONS "")
if(TORC_SANITIZE OR NOT TORC_ENGINE)
  set(TORC_NO_EXCEPTIONS -fno-exceptions)
endif()
torc_precompile(torc_server_headers ${TORC_STANDARD_HEADERS})
target_compile_options(torc_server_headers PRIVATE ${TORC_NO_EXCEPTIONS})

torc_precompile_ours(torc_command_headers <command/context.h> <command/dispatch/dispatcher.h> <command/spec/key_extraction.h>)
target_compile_options(torc_command_headers PRIVATE ${TORC_NO_EXCEPTIONS})

# torc_compile_like_server(<target> [COMMANDS]): for the rooms, and for tools that do not use doctest, whose REQUIRE throws.
# COMMANDS: its files include command/context.h, which takes longer to read than most rooms' own code.
function(torc_compile_like_server target)
  target_compile_options(${target} PRIVATE ${TORC_NO_EXCEPTIONS})
  if(COMMANDS IN_LIST ARGN)
    torc_use_precompiled(${target} torc_command_headers)
  else()
    torc_use_precompiled(${target} torc_server_headers)
  endif()
endfunction()

# torc_room(<dir> DEPS <rooms and packages>): the static library torc_<name> of all .cc files of a room and its folders.
function(torc_room dir)
  cmake_parse_arguments(ROOM "" "" "DEPS" ${ARGN})
  string(REPLACE "/" "_" name ${dir})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${dir}/*.cc)
  if(NOT sources)
    return()
  endif()
  add_library(torc_${name} STATIC ${sources})
  if(dir STREQUAL "command" OR torc_command IN_LIST ROOM_DEPS OR torc_engine IN_LIST ROOM_DEPS)
    torc_compile_like_server(torc_${name} COMMANDS)
  else()
    torc_compile_like_server(torc_${name})
  endif()
  foreach(dep ${ROOM_DEPS})
    if(TARGET ${dep})
      target_link_libraries(torc_${name} PUBLIC ${dep})
    endif()
  endforeach()
  set_property(GLOBAL APPEND PROPERTY TORC_ROOMS ${dir})
endfunction()

# Floor 0
torc_room(base DEPS absl::flat_hash_map absl::strings PkgConfig::JEMALLOC PkgConfig::OPENSSL PkgConfig::XXHASH
  Threads::Threads)
# Floor 1
torc_room(ds DEPS torc_base)
torc_room(resp DEPS torc_base)
# Floor 2
torc_room(store DEPS torc_ds torc_base PkgConfig::LZ4 PkgConfig::ZSTD)
torc_room(memcached DEPS torc_resp torc_base PkgConfig::OPENSSL)
# Floor 3
torc_room(command DEPS torc_store torc_resp torc_base)
target_link_libraries(torc_command PUBLIC ${BOOST_CONTEXT_LIBRARY})
torc_room(persist DEPS torc_store torc_resp torc_base PkgConfig::LZF)
# Floor 4: every folder of types/ and features/ is a room of its own.
file(GLOB type_rooms CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} types/*)
file(GLOB feature_rooms CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} features/*)
set(floor4)
foreach(room ${type_rooms} ${feature_rooms})
  torc_room(${room} DEPS torc_command torc_persist torc_store torc_resp torc_base)
  string(REPLACE "/" "_" name ${room})
  if(TARGET torc_${name})
    list(APPEND floor4 torc_${name})
  endif()
endforeach()
# Types that know another one's value.
target_link_libraries(torc_types_bitmap PUBLIC torc_types_string)
target_link_libraries(torc_types_hll PUBLIC torc_types_string)
target_link_libraries(torc_types_item PUBLIC torc_types_string torc_memcached)
target_link_libraries(torc_types_set PUBLIC torc_types_hash)
target_link_libraries(torc_types_zset PUBLIC torc_types_set)
target_link_libraries(torc_types_geo PUBLIC torc_types_zset)
target_link_libraries(torc_types_sort PUBLIC torc_types_hash torc_types_list torc_types_set torc_types_string
  torc_types_zset)
target_link_libraries(torc_types_search PUBLIC torc_types_hash torc_types_json)
target_link_libraries(torc_types_suggestions PUBLIC torc_types_search)
target_link_libraries(torc_types_vector_set PUBLIC torc_types_json torc_types_search)
# All nodes must compute the same sketch, document or vector, whether or not their processors have a fused multiply-add.
target_compile_options(torc_types_sketch PRIVATE -ffp-contract=off)
target_compile_options(torc_types_json PRIVATE -ffp-contract=off)
target_compile_options(torc_types_vector_set PRIVATE -ffp-contract=off)
# RE2 without its compiler flags, which the precompiled headers do not have.
target_link_libraries(torc_types_json PRIVATE PkgConfig::SIMDJSON ${RE2_LINK_LIBRARIES})
# Lua 5.1 with Redis's cjson, both without their shared libraries: a script's calls cost less.
target_include_directories(torc_features_scripting SYSTEM PRIVATE ${LUA_INCLUDE_DIRS})
target_link_libraries(torc_features_scripting PRIVATE ${LUA_CJSON_LIBRARY} ${LUA_LIBRARY} m)
# Case folding and stemming for full-text search.
target_link_libraries(torc_types_search PRIVATE PkgConfig::UTF8PROC ${STEMMER_LIBRARY})
# Floor 5
torc_room(engine DEPS ${floor4} torc_command torc_persist torc_store torc_resp torc_base)
# So far the rooms are those of libtorc.a (utils/package/engine.cmake).
get_property(engine_rooms GLOBAL PROPERTY TORC_ROOMS)
set(TORC_ENGINE_ROOMS ${engine_rooms} PARENT_SCOPE)
if(NOT TORC_SERVER)
  return()
endif()

# Of the lower floors, what the engine does without. The log of the cluster's replicas needs a header of persist only.
torc_room(cluster DEPS torc_base)
torc_room(available DEPS torc_base)
torc_room(crypt DEPS torc_base PkgConfig::OPENSSL)
torc_room(net DEPS torc_base PkgConfig::UV PkgConfig::URING PkgConfig::OPENSSL)
if(TARGET PkgConfig::URING)
  target_compile_definitions(torc_net PRIVATE TORC_IO_URING)
endif()
torc_room(wal DEPS torc_cluster torc_base)
# Floors 6 to 13: the process around the engine
torc_room(host DEPS torc_engine torc_persist torc_net torc_base)
torc_room(bus DEPS torc_cluster torc_net torc_base PkgConfig::OPENSSL PkgConfig::ZSTD)
torc_room(lsm DEPS torc_crypt torc_persist torc_store torc_net torc_base PkgConfig::OPENSSL)
target_link_libraries(torc_lsm PRIVATE ${ROCKSDB_LIBRARY})
torc_room(config DEPS torc_crypt torc_host torc_engine torc_net torc_base)
torc_room(http DEPS torc_config torc_host torc_engine torc_net torc_base)
target_link_libraries(torc_http PRIVATE ${HTTP_PARSER_LIBRARY})
# Browsers get its page as one file. The scripts are joined in this order, and share one scope.
set(page_scripts basics samples charts tables server workload tasks cluster notices rounds)
list(TRANSFORM page_scripts REPLACE ".+" "http/page/\\0.js")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS http/page/page.html http/page/style.css ${page_scripts})
set(TORC_PAGE_SCRIPT "")
foreach(script IN LISTS page_scripts)
  file(READ ${script} text)
  string(APPEND TORC_PAGE_SCRIPT "${text}\n")
endforeach()
file(READ http/page/style.css TORC_PAGE_STYLE)
file(READ http/page/page.html text)
string(CONFIGURE "${text}" TORC_STATUS_PAGE @ONLY)
file(CONFIGURE OUTPUT http/status_page_html.cc @ONLY CONTENT [[
#include "http/status_page.h"
const std::string_view torc::kStatusPageHtml = R"torc_html(@TORC_STATUS_PAGE@)torc_html";
]])
target_sources(torc_http PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/http/status_page_html.cc)
torc_room(replication DEPS torc_config torc_engine torc_persist torc_net torc_base)
torc_room(aof DEPS torc_replication torc_config torc_host torc_engine torc_persist torc_net torc_base)
torc_room(node DEPS torc_wal torc_available torc_bus torc_config torc_host torc_engine torc_cluster torc_net torc_base)
torc_room(loop DEPS torc_node torc_aof torc_replication torc_config torc_host torc_engine torc_memcached torc_net torc_base)
torc_room(server DEPS torc_lsm torc_http torc_loop torc_aof torc_config torc_host torc_engine torc_persist torc_net torc_cluster torc_base)
if(TORC_QUICK)
  # The rooms that every request passes through, and strings. The preset's -O1 holds for the rest.
  foreach(room base ds resp store command types_string engine net loop)
    target_compile_options(torc_${room} PRIVATE -O2)
    set_target_properties(torc_${room} PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)  # those fit one level alone
  endforeach()
endif()
# Floor 14
if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/main.cc)
  add_executable(torc-server main.cc)
  torc_compile_like_server(torc-server)
  target_link_libraries(torc-server PRIVATE torc_server)
  # A crash report names functions through the dynamic symbol table.
  target_link_options(torc-server PRIVATE -rdynamic)
  if(TORC_SANITIZE STREQUAL "thread")
    set(exports ${PROJECT_SOURCE_DIR}/test/tsan_exports.map)
    target_link_options(torc-server PRIVATE LINKER:--version-script=${exports})
    set_property(TARGET torc-server APPEND PROPERTY LINK_DEPENDS ${exports})
  endif()
endif()

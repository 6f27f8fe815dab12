# `cpack -G DEB`: torc, the server as a service, and libtorc-dev, the engine to embed. `cpack -G TGZ --config
# CPackSourceConfig.cmake`: the source, which builds without git.
set(debian ${package_dir}/debian)
set(made ${PROJECT_BINARY_DIR}/package/debian)

# replace_line(<variable> <old> <new>): a line of the configuration file as the service wants it.
function(replace_line text old new)
  string(REPLACE "\n${old}\n" "\n${new}\n" changed "${${text}}")
  if(changed STREQUAL "${${text}}")
    message(FATAL_ERROR "conf/torc.conf has no line '${old}'")
  endif()
  set(${text} "${changed}" PARENT_SCOPE)
endfunction()
file(READ conf/torc.conf service_conf)
replace_line(service_conf "# dir /var/lib/torc" "dir /var/lib/torc")
replace_line(service_conf "logfile \"\"" "logfile /var/log/torc/torc-server.log")
string(REPLACE "conf/torc.conf" "/etc/torc/torc.conf" service_conf "${service_conf}")
file(WRITE ${made}/torc.conf "${service_conf}")
file(WRITE ${made}/conffiles "/etc/torc/torc.conf\n/etc/logrotate.d/torc-server\n")

set(CPACK_PACKAGE_CONTACT "The Torc authors <torc@example.org>" CACHE STRING "Who answers for the packages")
string(TIMESTAMP now "%a, %d %b %Y %H:%M:%S +0000" UTC)
file(WRITE ${made}/changelog "torc (${PROJECT_VERSION}) unstable; urgency=medium

  * Version ${PROJECT_VERSION}.

 -- ${CPACK_PACKAGE_CONTACT}  ${now}
")

# What only the package has, at its places whatever the prefix.
function(install_service destination)
  install(FILES ${ARGN} DESTINATION ${destination} COMPONENT service EXCLUDE_FROM_ALL)
endfunction()
install_service(/etc/torc ${made}/torc.conf)
install_service(/lib/systemd/system ${debian}/torc-server.service)
install_service(/usr/share/doc/torc ${debian}/copyright ${made}/changelog)
install_service(/usr/share/doc/torc/examples conf/cluster.conf)
install_service(/usr/share/doc/torc/examples conf/cache.conf conf/webapp.conf)
install(FILES ${debian}/logrotate DESTINATION /etc/logrotate.d RENAME torc-server COMPONENT service EXCLUDE_FROM_ALL)
install(FILES ${debian}/copyright ${made}/changelog DESTINATION /usr/share/doc/libtorc-dev COMPONENT engine-texts
  EXCLUDE_FROM_ALL)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME torc)
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "in-memory cache that speaks the Redis protocol")
set(CPACK_PRE_BUILD_SCRIPTS ${package_dir}/staged.cmake)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_ALL server service)
set(CPACK_COMPONENT_SERVER_GROUP torc)
set(CPACK_COMPONENT_SERVICE_GROUP torc)
set(CPACK_DEBIAN_TORC_PACKAGE_NAME torc)
set(CPACK_DEBIAN_TORC_PACKAGE_SECTION database)
set(CPACK_DEBIAN_TORC_PACKAGE_DEPENDS adduser)
set(CPACK_DEBIAN_TORC_PACKAGE_RECOMMENDS "logrotate, openssl, python3")
set(CPACK_DEBIAN_TORC_PACKAGE_SUGGESTS "redis-tools, python3-cryptography")
set(CPACK_DEBIAN_TORC_PACKAGE_CONTROL_EXTRA ${debian}/postinst ${debian}/prerm ${debian}/postrm ${made}/conffiles)
set(CPACK_DEBIAN_TORC_DESCRIPTION "Clients of Redis work with it as they are. It uses all cores of a machine,\n\
keeps data in snapshots and an append-only log, and several machines with the\n\
same configuration file are a cluster.")
if(TORC_ENGINE)
  list(APPEND CPACK_COMPONENTS_ALL engine engine-texts)
  set(CPACK_COMPONENT_ENGINE_GROUP engine)
  set(CPACK_COMPONENT_ENGINE-TEXTS_GROUP engine)
  set(CPACK_DEBIAN_ENGINE_PACKAGE_NAME libtorc-dev)
  set(CPACK_DEBIAN_ENGINE_PACKAGE_SECTION libdevel)
  set(CPACK_DEBIAN_ENGINE_PACKAGE_DEPENDS "libabsl-dev, libboost-context-dev, libjemalloc-dev, liblua5.1-0-dev, liblz4-dev, liblzf-dev, \
libre2-dev, libsimdjson-dev, libssl-dev, libstemmer-dev, libutf8proc-dev, libxxhash-dev, libzstd-dev, lua-cjson-dev")
  set(CPACK_DEBIAN_ENGINE_DESCRIPTION "The engine of Torc as a static library, with its headers, for programs that\n\
want the commands of Redis without a server.")
endif()

set(CPACK_SOURCE_GENERATOR TGZ)
set(CPACK_SOURCE_PACKAGE_FILE_NAME torc-${PROJECT_VERSION})
set(CPACK_SOURCE_IGNORE_FILES "^${PROJECT_SOURCE_DIR}/build" "/\\\\.git(/|$)" /__pycache__/ /node_modules/)
include(CPack)

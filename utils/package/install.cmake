# What `cmake --install` puts where, below any prefix and with DESTDIR; packages are made of the same (package.cmake).
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)
set(package_dir ${CMAKE_CURRENT_LIST_DIR})

if(TORC_SERVER)
  install(TARGETS torc-server COMPONENT server)
  # torc.conf(5) is the file's own comments.
  file(READ conf/torc.conf TORC_CONF_TEXT)
  string(REPLACE "\\" "\\e" TORC_CONF_TEXT "${TORC_CONF_TEXT}")
  string(REPLACE "-" "\\-" TORC_CONF_TEXT "${TORC_CONF_TEXT}")
  foreach(page torc-server.1 torc-admin.1 torc.conf.5)
    string(REGEX MATCH "[0-9]$" section ${page})
    configure_file(${package_dir}/${page}.in ${PROJECT_BINARY_DIR}/package/${page} @ONLY)
    install(FILES ${PROJECT_BINARY_DIR}/package/${page} DESTINATION ${CMAKE_INSTALL_MANDIR}/man${section}
      COMPONENT server)
  endforeach()
  install(FILES conf/torc.conf conf/cluster.conf conf/cache.conf conf/webapp.conf DESTINATION ${CMAKE_INSTALL_SYSCONFDIR}/torc
    COMPONENT configuration)
  # In the folders of the checkout: programs find lib/ beside themselves.
  install(DIRECTORY utils/monitoring DESTINATION ${CMAKE_INSTALL_DATADIR}/torc COMPONENT server)
  install(PROGRAMS utils/torc-admin utils/import utils/backup utils/plan DESTINATION ${CMAKE_INSTALL_DATADIR}/torc
    COMPONENT server)
  install(DIRECTORY utils/lib/copying utils/lib/backup utils/lib/operating utils/lib/planning utils/lib/provisioning
    DESTINATION ${CMAKE_INSTALL_DATADIR}/torc/lib COMPONENT server PATTERN __pycache__ EXCLUDE)
  # torc-admin init reads these, and not the copies that an administrator may have edited.
  install(FILES conf/cluster.conf conf/cache.conf conf/webapp.conf DESTINATION ${CMAKE_INSTALL_DATADIR}/torc/conf
    COMPONENT server)
  file(RELATIVE_PATH to_admin ${CMAKE_INSTALL_FULL_BINDIR} ${CMAKE_INSTALL_FULL_DATADIR}/torc/torc-admin)
  file(CREATE_LINK ${to_admin} ${PROJECT_BINARY_DIR}/package/torc-admin SYMBOLIC)
  install(FILES ${PROJECT_BINARY_DIR}/package/torc-admin DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT server)
  include(${package_dir}/manual.cmake)
endif()

if(TORC_ENGINE)
  install(DIRECTORY include/torc DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT engine)
  install(TARGETS torc EXPORT torc-config COMPONENT engine)
  set(cmake_dir ${CMAKE_INSTALL_LIBDIR}/cmake/torc)
  install(EXPORT torc-config NAMESPACE torc:: DESTINATION ${cmake_dir} COMPONENT engine)
  write_basic_package_version_file(${PROJECT_BINARY_DIR}/package/torc-config-version.cmake
    COMPATIBILITY SameMinorVersion)
  # The file finds its prefix by itself, which `cmake --install --prefix` may change.
  file(RELATIVE_PATH TORC_PREFIX /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
  string(REGEX REPLACE "/$" "" TORC_PREFIX ${TORC_PREFIX})
  list(JOIN TORC_NEEDS_MODULES " " TORC_NEEDS_MODULES_TEXT)
  list(JOIN TORC_NEEDS_FLAGS " " TORC_NEEDS_FLAGS_TEXT)
  configure_file(${package_dir}/torc.pc.in ${PROJECT_BINARY_DIR}/package/torc.pc @ONLY)
  install(FILES ${PROJECT_BINARY_DIR}/package/torc-config-version.cmake DESTINATION ${cmake_dir} COMPONENT engine)
  install(FILES ${PROJECT_BINARY_DIR}/package/torc.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig
    COMPONENT engine)
endif()

if(TORC_SERVER)
  include(${package_dir}/package.cmake)
endif()

# What Debian asks of files in a package, done to those that CPack is about to pack: texts compressed, no debug
# information, and nothing that fits one version of the compiler only.
if(NOT CPACK_GENERATOR STREQUAL "DEB")
  return()
endif()
set(staged ${CPACK_TEMPORARY_INSTALL_DIRECTORY})
file(GLOB_RECURSE texts ${staged}/*/usr/share/man/* ${staged}/*/changelog)
if(texts)
  execute_process(COMMAND gzip -9nf ${texts} COMMAND_ERROR_IS_FATAL ANY)
endif()
file(GLOB_RECURSE programs ${staged}/*/usr/bin/torc-server)
foreach(program ${programs})
  execute_process(COMMAND strip --remove-section=.comment --remove-section=.note ${program} COMMAND_ERROR_IS_FATAL ANY)
endforeach()
file(GLOB_RECURSE archives ${staged}/*/lib*.a)
foreach(archive ${archives})
  execute_process(COMMAND strip --strip-debug --remove-section=.comment --remove-section=.note
    --remove-section=.gnu.lto_* --remove-section=.gnu.debuglto_* -N __gnu_lto_slim -N __gnu_lto_v1 ${archive}
    COMMAND_ERROR_IS_FATAL ANY)
endforeach()

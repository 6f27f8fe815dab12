# What utils/check needs to know about tests: what they cost, to which of its parts they belong, and which cannot run.

# torc_test_costs(<test> <seconds> ...): rough times. The longest begin first, so that no core waits for the last.
function(torc_test_costs)
  while(ARGN)
    list(POP_FRONT ARGN test seconds)
    set_tests_properties(${test} PROPERTIES COST ${seconds})
  endwhile()
endfunction()

# torc_weigh_tests(<file>): the same for this folder's tests, from lines `test seconds cpu_seconds` (utils/lib/weigh_tests.py).
# Each also takes as many of ctest's slots as it needs quarters of a core, rounded up; one that has no line takes three.
function(torc_weigh_tests file)
  get_property(tests DIRECTORY PROPERTY TESTS)
  set_tests_properties(${tests} PROPERTIES PROCESSORS 3)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  file(STRINGS ${file} lines REGEX "^[a-z]")
  foreach(line ${lines})
    string(REPLACE " " ";" fields ${line})
    list(POP_FRONT fields test seconds cpu_seconds)
    if(test IN_LIST tests)
      math(EXPR quarters "4 * ${cpu_seconds} / (${seconds} + 1) + 1")
      set_tests_properties(${test} PROPERTIES COST ${seconds} PROCESSORS ${quarters})
    endif()
  endforeach()
endfunction()

# torc_label(<label> <test>...): utils/lib/parts.sh chooses tests by their labels.
function(torc_label label)
  set_property(TEST ${ARGN} APPEND PROPERTY LABELS ${label})
endfunction()

# torc_skipped_tests(<reason> <test>...): stands in for tests that this build cannot run, so that ctest reports them.
function(torc_skipped_tests reason)
  foreach(test ${ARGN})
    add_test(NAME ${test} COMMAND sh -c "echo \"$0\"; exit 77" "${reason}")
    set_tests_properties(${test} PROPERTIES SKIP_RETURN_CODE 77)
  endforeach()
endfunction()

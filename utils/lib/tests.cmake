# What utils/check needs to know about tests: how long they take, which it leaves to `utils/check full`, and which cannot run.

# torc_test_costs(<test> <seconds> ...): rough times under ASan on two busy cores. The longest begin first, so that no core
# waits for the last.
function(torc_test_costs)
  while(ARGN)
    list(POP_FRONT ARGN test seconds)
    set_tests_properties(${test} PROPERTIES COST ${seconds})
    if(seconds GREATER 100)
      set_tests_properties(${test} PROPERTIES TIMEOUT 600)
    endif()
  endwhile()
endfunction()

# torc_full_only(<test>...): the default check lists these tests as skipped.
function(torc_full_only)
  set_tests_properties(${ARGN} PROPERTIES LABELS full)
endfunction()

# torc_skipped_tests(<reason> <test>...): stands in for tests that this build cannot run, so that ctest reports them.
function(torc_skipped_tests reason)
  foreach(test ${ARGN})
    add_test(NAME ${test} COMMAND sh -c "echo \"$0\"; exit 77" "${reason}")
    set_tests_properties(${test} PROPERTIES SKIP_RETURN_CODE 77)
  endforeach()
endfunction()

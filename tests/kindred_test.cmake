# Registers tests, and says which may run at once. ctest hands out two resources: slots for tests
# that start servers (schedule.cmake), and all cores but one for tests that only compute.
include(ProcessorCount)
include(${CMAKE_CURRENT_LIST_DIR}/schedule.cmake)

ProcessorCount(cores)
math(EXPR spare_cores "${cores} - 1")
if(spare_cores LESS 1)
  set(spare_cores 1)
endif()
file(CONFIGURE OUTPUT ${CTEST_RESOURCE_SPEC_FILE} CONTENT [[
{"version": {"major": 1, "minor": 0},
 "local": [{"servers": [{"id": "0", "slots": @KINDRED_SERVER_SLOTS@}],
            "cores": [{"id": "0", "slots": @spare_cores@}]}]}
]])

# kindred_test(<name> <labels> <timeout in seconds> <command>...)
#
# If only some of its cases are long, they become a second test, <name>_long.
function(kindred_test name labels timeout_s program)
  if("check" IN_LIST labels AND TARGET ${program})
    add_dependencies(checked ${program})
  endif()
  if(TARGET ${program})
    set(program $<TARGET_FILE:${program}>)
  endif()
  if(KINDRED_SANITIZER)
    math(EXPR timeout_s "${timeout_s} * 4")
  endif()

  string(REGEX REPLACE "^process_(.*)_test$" "\\1" short_name ${name})
  list(FIND KINDRED_SIDE_BY_SIDE ${short_name} position)
  set(command ${program} ${ARGN})
  if(short_name IN_LIST KINDRED_LONG)
    list(APPEND labels long)
  elseif(";${KINDRED_LONG}" MATCHES ";${short_name}:([^;]+)")
    string(REPLACE "," ";" cases ${CMAKE_MATCH_1})
    kindred_schedule(${name}_long "${labels};long" ${timeout_s} -1 ${command} ${cases})
    list(APPEND command --except ${cases})
  endif()
  kindred_schedule(${name} "${labels}" ${timeout_s} ${position} ${command})
endfunction()

# `position` is the test's in KINDRED_SIDE_BY_SIDE, or -1. Tests with a higher COST start first.
function(kindred_schedule name labels timeout_s position)
  if(labels MATCHES "unit|golden")
    set(properties RESOURCE_GROUPS servers:1 COST 30000)
  elseif(labels MATCHES "soak|models")
    # No servers run beside them, so they may take all cores.
    set(properties PROCESSORS 1)
  elseif(NOT labels MATCHES "process|bench|compat")
    # They compute in the time that the servers leave.
    set(nice nice -n 19)
    set(properties RESOURCE_GROUPS cores:1)
  elseif(position EQUAL -1)
    set(properties RESOURCE_GROUPS servers:${KINDRED_SERVER_SLOTS} COST 10000)
  else()
    math(EXPR cost "20000 - ${position}")
    set(properties RESOURCE_GROUPS servers:1 COST ${cost})
  endif()
  if(NOT labels MATCHES "process|compat")
    list(APPEND properties DEPENDS build)
  endif()
  if("compat" IN_LIST labels)
    # Starting their clients' interpreters takes a core.
    list(APPEND properties RESOURCE_LOCK interpreters)
  endif()
  if("process" IN_LIST labels)
    # Not for all tests: libFuzzer reports a crash with this code.
    list(APPEND properties SKIP_RETURN_CODE 77)
  endif()
  add_test(NAME ${name} COMMAND ${nice} ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT ${timeout_s}
    ENVIRONMENT "${KINDRED_TEST_ENVIRONMENT}" ${properties})
endfunction()

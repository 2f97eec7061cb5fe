# Tests with real processes: each file *_test.py is one test, written with the helpers of
# lib/, and finds the binary through KINDRED_BINARY. ./run runs one by hand.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

list(APPEND KINDRED_TEST_ENVIRONMENT
  "PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/lib:${CMAKE_CURRENT_SOURCE_DIR}")

file(GLOB_RECURSE process_tests CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}
  ${CMAKE_CURRENT_SOURCE_DIR}/*_test.py)
if(KINDRED_SANITIZER)
  # No package is made of such a build.
  list(REMOVE_ITEM process_tests deployment/package_test.py deployment/service_test.py)
endif()
foreach(test IN LISTS process_tests)
  get_filename_component(name ${test} NAME_WE)
  kindred_test(process_${name} process 300
    ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${test})
endforeach()
# Each has a case of about ten minutes.
get_test_property(process_gigabytes_test TIMEOUT usual_s)
math(EXPR longer_s "${usual_s} * 4")
set_tests_properties(process_atomic_test_long process_gigabytes_test PROPERTIES TIMEOUT ${longer_s})

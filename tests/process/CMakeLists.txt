# Tests with real processes: each file *_test.py is one test, written with the helpers of
# kindred.py, and finds the binary through KINDRED_BINARY.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

file(GLOB process_tests CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}
  ${CMAKE_CURRENT_SOURCE_DIR}/*_test.py)
if(KINDRED_SANITIZER)
  # No package is made of such a build.
  list(REMOVE_ITEM process_tests package_test.py service_test.py)
endif()
foreach(test IN LISTS process_tests)
  get_filename_component(name ${test} NAME_WE)
  kindred_test(process_${name} process 300
    ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${test})
endforeach()

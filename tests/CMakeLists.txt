# Unit tests: one binary unit_<folder> per folder of tests/unit, linked to that folder of src/ and to
# its fixture. The other families have their own CMakeLists.txt. ctest knows one test per binary, labelled by
# its family. The quick ones are also labelled "check", and the target `checked` builds what they
# need and nothing else: that is `make check`. Those labelled "long", "soak" or "models" are left
# to `make test-full`.
add_custom_target(checked)
include(kindred_test.cmake)

# `make test` builds only these before it starts ctest. The tests that need other programs wait for
# the test `build`, if that is among the chosen ones.
add_custom_target(process_test_programs)
add_dependencies(process_test_programs installable)
add_test(NAME build COMMAND chrt --idle 0 ${CMAKE_COMMAND} --build ${CMAKE_BINARY_DIR})
set_tests_properties(build PROPERTIES LABELS build TIMEOUT 7200 COST 40000)

# Property tests draw the same cases each time; run by hand, others.
set(KINDRED_TEST_ENVIRONMENT "KINDRED_BINARY=${CMAKE_BINARY_DIR}/kindred" "RC_PARAMS=seed=1")
if(KINDRED_SANITIZER STREQUAL "thread")
  set(tsan_options "halt_on_error=1:second_deadlock_stack=1")
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/tsan.supp)
    string(APPEND tsan_options ":suppressions=${CMAKE_CURRENT_SOURCE_DIR}/tsan.supp")
  endif()
  list(APPEND KINDRED_TEST_ENVIRONMENT "TSAN_OPTIONS=${tsan_options}")
endif()
if(KINDRED_SANITIZER)
  list(APPEND KINDRED_TEST_ENVIRONMENT "KINDRED_SANITIZER=${KINDRED_SANITIZER}")
endif()

# What a test itself does need not be quick, but there is much of it to compile.
add_library(kindred_unit_test INTERFACE)
target_compile_options(kindred_unit_test INTERFACE -O0)
target_link_libraries(kindred_unit_test INTERFACE GTest::gtest rapidcheck)

kindred_precompiled_headers(kindred_test_headers
  LIBRARIES kindred_unit_test ${KINDRED_OUTSIDE_LIBRARIES}
  HEADERS ${KINDRED_OUTSIDE_HEADERS} <gtest/gtest.h> <rapidcheck/gtest.h>)
kindred_precompiled_headers(kindred_node_test_headers
  LIBRARIES kindred_unit_test kindred_node
  HEADERS ${KINDRED_OUTSIDE_HEADERS} <gtest/gtest.h> <rapidcheck/gtest.h> [["node/node.h"]])

# kindred_use_test_headers(<target> <its fixture, or nothing>)
function(kindred_use_test_headers target)
  if("${ARGN}" MATCHES "node_fixture|session_world")
    kindred_use_precompiled_headers(kindred_node_test_headers ${target})
  else()
    kindred_use_precompiled_headers(kindred_test_headers ${target})
  endif()
endfunction()

# kindred_fixture(<name> <the folder of src/ that it needs> <the folders of tests/unit that use it>...)
#
# A layer is often best tested through the ones above it, which its fixture brings along.
function(kindred_fixture name needs)
  set(source ${CMAKE_CURRENT_SOURCE_DIR}/fixtures/${name}.cc)
  if(EXISTS ${source})
    add_library(${name} STATIC ${source})
    target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR})
    target_link_libraries(${name} PUBLIC kindred_${needs} PRIVATE kindred_unit_test)
    kindred_use_test_headers(${name} ${name})
  else()
    add_library(${name} INTERFACE)
    target_link_libraries(${name} INTERFACE kindred_${needs})
  endif()
  foreach(folder IN LISTS ARGN)
    set(fixture_of_${folder} ${name} PARENT_SCOPE)
  endforeach()
endfunction()

kindred_fixture(fake_keyspace families strings bitmaps keys families script collection hashes sets
  lists sorted_sets geo streams hyperloglog json bloom sort merging rdb)
kindred_fixture(node_fixture node
  request state roster loop proposer primary routing hold coordinator maintenance cluster node pipeline)
kindred_fixture(session_world server config clients session server)
kindred_fixture(store_fixture disk wal rocks)
kindred_fixture(message_describe message message)
target_link_libraries(node_fixture PUBLIC message_describe)

# Tests that link `kindred_sabotage` can turn rules off, and run slow checks (base/test_program.h).
add_library(sabotage_object OBJECT fixtures/sabotage.cc)
target_link_libraries(sabotage_object PRIVATE kindred_base)
add_library(kindred_sabotage INTERFACE)
target_sources(kindred_sabotage INTERFACE $<TARGET_OBJECTS:sabotage_object>)
target_link_libraries(node_fixture INTERFACE kindred_sabotage)

file(GLOB_RECURSE unit_paths CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/unit/*.cc)
list(TRANSFORM unit_paths REPLACE "/[^/]+$" "")
list(REMOVE_DUPLICATES unit_paths)
foreach(path IN LISTS unit_paths)
  get_filename_component(folder ${path} NAME)
  file(GLOB sources ${path}/*.cc)
  if(TARGET kindred_${folder})
    add_executable(unit_${folder} ${sources})
    target_include_directories(unit_${folder} PRIVATE ${CMAKE_SOURCE_DIR})
    target_link_libraries(unit_${folder} PRIVATE
      kindred_${folder} ${fixture_of_${folder}} kindred_unit_test GTest::gtest_main)
    kindred_use_test_headers(unit_${folder} ${fixture_of_${folder}})
    if(NOT folder STREQUAL "base")  # which tests what the server does without it
      target_link_libraries(unit_${folder} PRIVATE kindred_sabotage)
    endif()
    if(folder STREQUAL "json")
      target_link_libraries(unit_json PRIVATE nlohmann_json::nlohmann_json)
    endif()
    if(folder STREQUAL "process" AND NOT KINDRED_SANITIZER)  # which sets up the server's allocator
      target_link_options(unit_process PRIVATE LINKER:--no-as-needed)
      target_link_libraries(unit_process PRIVATE PkgConfig::jemalloc)
    endif()
    set(command unit_${folder})
    if(folder STREQUAL "results" AND KINDRED_SANITIZER STREQUAL "thread")
      # hnswlib has a mutex for each point. A few graphs fill ThreadSanitizer's table of lock orders,
      # and its reports then lack the stacks by which tsan.supp recognises the library.
      set(command ${CMAKE_CURRENT_SOURCE_DIR}/each_case.sh $<TARGET_FILE:unit_results>)
    endif()
    # At their low priority they may wait minutes for a core.
    kindred_test(unit_${folder} "unit;check" 600 ${command})
  endif()
endforeach()
kindred_test(soak_value_log soak 2400 ${CMAKE_COMMAND} -E env VLOG_SEEDS=20000
  $<TARGET_FILE:unit_vlog> --gtest_filter=SeededLog.*)

find_package(Python3 REQUIRED COMPONENTS Interpreter)
kindred_test(structure "unit;check" 60
  ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/structure_test.py)
kindred_test(ci_summary "unit;check" 60
  ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/summary_test.py)
kindred_test(install_deps "unit;check" 60
  ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/install_deps_test.py)
kindred_test(version "unit;check" 60 ${CMAKE_SOURCE_DIR}/packaging/version.sh check)
kindred_test(include_rule "unit;check" 60 ${CMAKE_CURRENT_SOURCE_DIR}/include_rule.sh
  ${CMAKE_BINARY_DIR} ${CMAKE_CXX_COMPILER})

foreach(family cluster golden sim budget process console fuzz bench models)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${family}/CMakeLists.txt)
    add_subdirectory(${family})
  endif()
endforeach()
if(EXISTS ${CMAKE_SOURCE_DIR}/redis-compat-tests/CMakeLists.txt)
  add_subdirectory(${CMAKE_SOURCE_DIR}/redis-compat-tests ${CMAKE_BINARY_DIR}/redis-compat-tests)
endif()

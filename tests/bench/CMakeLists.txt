# `make bench` runs compare.py; the test is its quick form, which shows that it works and says
# nothing about speed. kindred_load is the part of it that redis-benchmark cannot do.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

add_executable(kindred_load load_main.cc load_generator.cc load_connection.cc)
target_include_directories(kindred_load PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(kindred_load PRIVATE kindred_base PkgConfig::hiredis CLI11::CLI11)
add_dependencies(process_test_programs kindred_load)  # for an example in the manual

# Kindred's peer where there is more data than memory.
add_executable(plain_store plain_store.cc)
target_link_libraries(plain_store PRIVATE kindred_process CLI11::CLI11)
if(NOT KINDRED_SANITIZER)
  target_link_options(plain_store PRIVATE LINKER:--no-as-needed)
  target_link_libraries(plain_store PRIVATE PkgConfig::jemalloc)
endif()

# hnswlib by itself, the peer of vector search.
add_executable(vector_load vector_load.cc)
target_include_directories(vector_load SYSTEM PRIVATE ${HNSWLIB})
target_link_libraries(vector_load PRIVATE kindred_base PkgConfig::hiredis Threads::Threads)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  target_compile_options(vector_load PRIVATE -mavx2 -mfma)
endif()

# How large clusters are planned; run by hand.
add_executable(kindred_plans plans_main.cc)
target_include_directories(kindred_plans PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(kindred_plans PRIVATE kindred_topology)
kindred_use_precompiled_headers(kindred_headers kindred_load plain_store kindred_plans)

add_executable(unit_bench latency_histogram_test.cc)
target_include_directories(unit_bench PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(unit_bench PRIVATE kindred_base kindred_unit_test GTest::gtest_main)
kindred_use_test_headers(unit_bench)
kindred_test(unit_bench "unit;check" 60 unit_bench)

kindred_test(unit_bench_report "unit;check" 60
  ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/report_test.py)

kindred_test(bench_commands "bench;process" 300
  ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/commands_test.py)

kindred_test(bench_quick bench 300
  ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/compare.py --quick)
kindred_test(bench_quick_large bench 300
  ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/compare.py --quick --large)
kindred_test(bench_quick_export bench 300
  ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/export_lag.py --keys 5000 --members 5000 --seconds 0.5)
kindred_test(bench_quick_caches bench 300
  ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/production_caches.py --clusters 12 14 --keys 2000 --seconds 0.5)
kindred_test(bench_quick_transfers bench 300
  ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/transfers.py --keys 20000 --seconds 0.3 --rounds 1)
if(NOT KINDRED_SANITIZER)
  # hnswlib's prefetching reads beyond its lists.
  kindred_test(bench_quick_search bench 300 ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/search.py --documents 10000 --texts 0 --vectors 2500 --rounds 1
    --seconds 0.025)
  set_property(TEST bench_quick_search APPEND PROPERTY ENVIRONMENT
    "KINDRED_VECTOR_LOAD=$<TARGET_FILE:vector_load>")
endif()
set_property(TEST bench_quick bench_quick_caches bench_quick_large bench_quick_transfers bench_quick_export APPEND PROPERTY ENVIRONMENT
  "KINDRED_LOAD=$<TARGET_FILE:kindred_load>" "KINDRED_PLAIN_STORE=$<TARGET_FILE:plain_store>")

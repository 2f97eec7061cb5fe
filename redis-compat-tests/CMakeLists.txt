# The scripts against redis-server and against three nodes of this build: README.md. The programs of
# hiredis/ lie beside the kindred executable, in redis-compat-tests/hiredis, where the runner looks.

set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/hiredis)
foreach(program blocking async)
  add_executable(compat_hiredis_${program} hiredis/${program}.cc hiredis/compat.cc)
  set_target_properties(compat_hiredis_${program} PROPERTIES OUTPUT_NAME ${program})
  target_link_libraries(compat_hiredis_${program} PRIVATE PkgConfig::hiredis)
  add_dependencies(process_test_programs compat_hiredis_${program})
endforeach()
target_link_libraries(compat_hiredis_async PRIVATE PkgConfig::libuv)

set(run ${CMAKE_CURRENT_SOURCE_DIR}/run --kindred $<TARGET_FILE:kindred>)
kindred_test(redis_compat_reference compat 600 ${run} --against redis)
kindred_test(redis_compat_node_1 "compat;check" 600 ${run} --against kindred --node 1)
add_dependencies(checked kindred compat_hiredis_blocking compat_hiredis_async)
foreach(node 2 3)
  kindred_test(redis_compat_node_${node} compat 600 ${run} --against kindred --node ${node})
endforeach()
kindred_test(redis_compat_killed "compat;process" 300 ${CMAKE_CURRENT_SOURCE_DIR}/killed_test.py)
kindred_test(redis_compat_documents "compat;process" 300
  ${CMAKE_CURRENT_SOURCE_DIR}/documents_test.py)
kindred_test(redis_compat_running compat 120
  ${CMAKE_CURRENT_SOURCE_DIR}/running_test.py $<TARGET_FILE:kindred>)
foreach(test map_changes totals)
  kindred_test(redis_compat_cluster_${test} "compat;process" 300
    ${CMAKE_CURRENT_SOURCE_DIR}/cluster/${test}_test.py)
endforeach()
kindred_test(redis_compat_queues "compat;process" 600
  ${CMAKE_CURRENT_SOURCE_DIR}/queues/queues_test.py)
kindred_test(redis_compat_sentinel "compat;process" 300
  ${CMAKE_CURRENT_SOURCE_DIR}/sentinel/failover_test.py)
kindred_test(redis_compat_search "compat;process" 600
  ${CMAKE_CURRENT_SOURCE_DIR}/search/search_test.py)

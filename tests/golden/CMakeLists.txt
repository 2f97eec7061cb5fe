# Conversations of three nodes as readable scripts; README.md says how to read, add and record one.
add_executable(golden_test batch_test.cc feed_test.cc golden_test.cc vnode_generation_test.cc large_script_test.cc second_type_test.cc
  frame_test.cc rare_rules_test.cc retry_test.cc transaction_test.cc withheld_test.cc
  conversation.cc names.cc script.cc small_cluster.cc)
target_compile_definitions(golden_test PRIVATE
  KINDRED_GOLDEN_FOLDER="${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(golden_test PRIVATE kindred_test_cluster kindred_unit_test)
kindred_use_precompiled_headers(kindred_node_test_headers golden_test)
kindred_test(golden "golden;check" 60 golden_test)

# What the simulator and the golden conversations share: a node of the real core without an edge.
add_library(kindred_test_cluster STATIC test_node.cc)
target_include_directories(kindred_test_cluster PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(kindred_test_cluster PUBLIC kindred_node message_describe INTERFACE kindred_sabotage)
kindred_use_precompiled_headers(kindred_headers kindred_test_cluster)

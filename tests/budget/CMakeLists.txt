# A sanitizer has an operator new of its own.
if(NOT KINDRED_SANITIZER)
  add_executable(write_budget_test write_budget_test.cc)
  target_link_libraries(write_budget_test PRIVATE kindred_test_cluster GTest::gtest GTest::gtest_main)
  kindred_use_precompiled_headers(kindred_headers write_budget_test)
  kindred_optimize_less(write_budget_test)
  kindred_test(write_budget sim 60 write_budget_test)

  add_executable(string_budget_test string_budget_test.cc)
  target_link_libraries(string_budget_test PRIVATE kindred_sim_world GTest::gtest GTest::gtest_main)
  kindred_use_precompiled_headers(kindred_headers string_budget_test)
  kindred_optimize_less(string_budget_test)
  kindred_test(string_budget sim 120 string_budget_test)
endif()

add_library(kindred_sim_world STATIC
  run.cc swarm.cc world.cc workload.cc siblings.cc flushes.cc groups.cc pipelines.cc pipelined_client.cc key_pairs.cc
  batches.cc user_changes.cc open_calls.cc collections.cc job_queue.cc element_registers.cc carts.cc copies.cc trims.cc
  transactions.cc locks.cc steady_clients.cc hinted_writes.cc lincheck.cc lincheck_register.cc
  serializability.cc dependency_graph.cc rest.cc store_history.cc invariants.cc
  world_partitions.cc world_clients.cc local_keys.cc costs.cc exact_clients.cc operator.cc documents.cc)
target_link_libraries(kindred_sim_world PUBLIC kindred_test_cluster PRIVATE kindred_server GTest::gtest)

if(NOT KINDRED_SANITIZER)
  # As for the server.
  target_link_options(kindred_sim_world INTERFACE LINKER:--no-as-needed)
  target_link_libraries(kindred_sim_world INTERFACE PkgConfig::jemalloc)
endif()

# One seed, or a range of them: make sim SEED=42
add_executable(kindred_sim main.cc)
target_link_libraries(kindred_sim PRIVATE kindred_sim_world CLI11::CLI11)
kindred_use_precompiled_headers(kindred_headers kindred_sim_world kindred_sim)

# What docs/benchmarks/scaling.md says of gossip.
add_executable(gossip_table gossip_table.cc)
target_include_directories(gossip_table PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(gossip_table PRIVATE kindred_membership)
kindred_use_precompiled_headers(kindred_headers gossip_table)

# What docs/benchmarks/scaling.md says of the cost of operations.
add_executable(cost_table cost_table.cc)
target_link_libraries(cost_table PRIVATE kindred_sim_world)
kindred_use_precompiled_headers(kindred_headers cost_table)

# Scenarios run a few seeds in `make test` (seeds.h), and all under a sanitizer and in `make soak`.
# A further argument is appended to the filter in `make test`.
function(kindred_scenarios name program filter)
  kindred_test(soak_${name} soak 2400 ${program} --gtest_filter=${filter})
  if(NOT KINDRED_SANITIZER)
    list(APPEND KINDRED_TEST_ENVIRONMENT SIM_QUICK=1)
    string(APPEND filter "${ARGN}")
  endif()
  kindred_test(${name} sim 2400 ${program} --gtest_filter=${filter})
endfunction()

add_executable(sim_search_test search_test.cc return_test.cc searches.cc)
target_link_libraries(sim_search_test PRIVATE kindred_sim_world kindred_server GTest::gtest GTest::gtest_main)
kindred_use_precompiled_headers(kindred_headers sim_search_test)
kindred_optimize_less(sim_search_test)
kindred_scenarios(sim_search sim_search_test -SearchSabotage.*)
kindred_test(soak_search soak 2400 ${CMAKE_COMMAND} -E env SEARCH_SEEDS=2000 $<TARGET_FILE:sim_search_test>)

file(GLOB sim_tests CONFIGURE_DEPENDS *_test.cc)
list(FILTER sim_tests EXCLUDE REGEX "/(search|return)_test.cc$")
add_executable(sim_test ${sim_tests})
target_link_libraries(sim_test PRIVATE kindred_sim_world kindred_server GTest::gtest GTest::gtest_main)
kindred_use_precompiled_headers(kindred_headers sim_test)
# Their time is spent in the world and the core.
kindred_optimize_less(sim_test kindred_sim gossip_table cost_table)

# Suites that run as tests of their own.
set(single_fault NoError*:NoMajority.*:Overload.*:RollingRestart.*)
set(third_node *ThirdNode.*:ThirdNodeSabotage.*:ClusterVersion*)
set(disasters Rollback*:Cancel*:Leave.*:Recovery*:Runbook.*)
set(apart ${single_fault}:${third_node}:${disasters}:Snapshot*:Outage*)

# Of the three round trips between sites, `make test` has the longest.
kindred_scenarios(sim_checkers sim_test -*Sabotage*:${apart} :RoundTrips/*/10:RoundTrips/*/40)
if(NOT KINDRED_SANITIZER)
  kindred_test(sim_sabotages sim 2400 sim_test --gtest_filter=*Sabotage*:-Rules/Sabotage*:${apart})
  kindred_test(sim_share sim 1200
    ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/share.py --build ${CMAKE_BINARY_DIR})
  # Each of these searches up to thousands of seeds.
  kindred_test(soak_sabotages soak 4800 sim_test --gtest_filter=Rules/Sabotage*)
  kindred_test(soak_swarm_1 soak 1800 kindred_sim --swarm --seeds 2000)
  foreach(from IN ITEMS 2001 7001)
    kindred_test(soak_swarm_${from} soak 1800 kindred_sim --swarm --from ${from} --seeds 5000)
  endforeach()
endif()

kindred_scenarios(sim_single_fault sim_test ${single_fault})
kindred_test(soak_single_fault soak 2400 ${CMAKE_COMMAND} -E env FAULT_SEEDS=500 RESTART_SEEDS=2000
  $<TARGET_FILE:sim_test> --gtest_filter=${single_fault})

# LINK_SEED in the environment draws other timings.
if(NOT KINDRED_SANITIZER)
  kindred_test(sim_third_node sim 1200 sim_test --gtest_filter=${third_node})
endif()

kindred_scenarios(sim_disasters sim_test ${disasters})
kindred_test(soak_disasters soak 2400 ${CMAKE_COMMAND} -E env DISASTER_SEEDS=2000
  $<TARGET_FILE:sim_test> --gtest_filter=Runbook.*)

kindred_scenarios(sim_outages sim_test Outage*)
kindred_test(soak_outages soak 2400 ${CMAKE_COMMAND} -E env OUTAGE_SEEDS=1000
  $<TARGET_FILE:sim_test> --gtest_filter=OutageOperator.*)

kindred_test(soak_one_moment soak 2400 ${CMAKE_COMMAND} -E env MOMENT_SEEDS=200
  $<TARGET_FILE:sim_test> --gtest_filter=OneMoment.*:Barrier.*:ClientPause.*:LockOrder.*)

kindred_test(soak_wide_reads soak 2400 ${CMAKE_COMMAND} -E env READ_SEEDS=1000
  $<TARGET_FILE:sim_test> --gtest_filter=WideReads.*)

# SNAPSHOT_SEEDS in the environment runs more seeds.
kindred_scenarios(sim_snapshots sim_test Snapshots.*)
kindred_test(soak_snapshot_sabotages soak 1200 sim_test --gtest_filter=SnapshotSabotage.*)

if(KINDRED_SANITIZER)
  set(KINDRED_SIM_SEEDS 60)
  set(KINDRED_SIM_FEWER_SEEDS 6)
  set(KINDRED_SIM_TEN_NODE_SEEDS 40)
else()
  set(KINDRED_SIM_SEEDS 200)
  set(KINDRED_SIM_FEWER_SEEDS 20)
  set(KINDRED_SIM_TEN_NODE_SEEDS 12)
endif()
kindred_test(sim_hundred "sim;check" 600 kindred_sim --seeds 100)
# All kinds of faults and work, as each seed draws them. In seed 18919 a lock expires early unless
# nodes that start wait for each other's clocks.
kindred_test(sim_swarm sim 1200 kindred_sim --swarm --seeds ${KINDRED_SIM_SEEDS} --also 8556 18919)
# As with single copies, where no completions are recorded.
kindred_test(sim_without_retries sim 600 kindred_sim --leave-out RetryWrites --pipelines --seeds 50)
kindred_test(sim_single_copies sim 600 kindred_sim --replicas 1 --groups --slots --readers --loops --seeds 20)
kindred_test(soak_single_copies soak 600 kindred_sim --replicas 1 --pipelines --scripts --seeds 500)
kindred_test(sim_missed_settle sim 600 kindred_sim --from 91 --seeds 1 --collections --healing --moves --lost-disks
  --settling)
# A read that was delegated across a broken link comes back to a node that is the primary by then.
kindred_test(sim_returned_read sim 600 kindred_sim --from 225 --seeds 1 --sites)
kindred_test(sim_returned_read_again sim 600 kindred_sim --from 185 --seeds 1 --sites --leases --readers)
# Or its target falls silent, and the reader's own node is the next replica.
kindred_test(sim_silent_delegate sim 600 kindred_sim --from 59 --seeds 1 --healing)
# A share is still in flight at a primary that has given up its vnode.
kindred_test(sim_share_after_move sim 600 kindred_sim --from 191 --seeds 1 --long-strings --groups --slots --swarm)
kindred_test(sim_large_cluster sim 600 kindred_sim --nodes 100 --moves --leases --seeds 2)
set(ten_nodes --nodes 10 --settling --stand-ins --healing --groups --slots)
kindred_test(sim_ten_nodes sim 600 kindred_sim ${ten_nodes} --seeds ${KINDRED_SIM_TEN_NODE_SEEDS})
kindred_test(soak_ten_nodes soak 600 kindred_sim ${ten_nodes} --seeds 40)
kindred_test(sim_seeds sim 600 kindred_sim --seeds ${KINDRED_SIM_FEWER_SEEDS} --twice)
kindred_test(soak_seeds soak 600 kindred_sim --seeds 250 --twice)
# And these combinations, which seldom come alone.
foreach(options IN ITEMS
    "groups" "groups duels" "groups readers duels" "pipelines" "readers" "readers duels"
    "leases readers batches" "loops swarm" "loops batches groups slots leases"
    "leases readers" "leases readers duels" "leases readers groups" "groups slots"
    "groups slots duels" "settling" "settling stand-ins" "clocks" "healing" "lost-disks"
    "stand-ins" "moves" "moves leases readers" "moves groups slots" "patterns"
    "patterns leases settling" "duels" "stand-ins moves lost-disks" "pieces leases readers"
    "healing duels" "leases readers restarts" "pipelines scripts" "pipelines leases" "groups slots leases"
    "batches groups" "batches groups slots" "batches groups duels" "batches pipelines scripts"
    "leases readers healing" "batches groups slots calm"
    "collections" "collections duels" "collections slots leases" "collections healing settling"
    "collections healing stand-ins" "collections healing moves lost-disks"
    "collections long-commands healing" "collections long-commands swarm"
    "collections documents swarm" "collections documents long-commands healing"
    "sites" "sites swarm" "sites leases readers" "sites collections" "sites groups slots"
    "headers collections documents healing" "headers moves settling clocks" "long-strings groups slots swarm"
    "moves cancels marks settling" "users" "users duels" "users moves lost-disks" "healing known-misses" "healing known-misses moves groups slots")
  string(REPLACE " " "_" name "sim_${options}")
  string(REPLACE " " ";--" flags "--${options}")
  kindred_test(${name} sim 600 kindred_sim --seeds ${KINDRED_SIM_FEWER_SEEDS} ${flags})
  kindred_test(soak_${name} soak 600 kindred_sim --seeds 250 ${flags})
endforeach()

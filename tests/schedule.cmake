# When the tests with real processes run. `acl` stands for the test process_acl_test.
#
# A test that is not named here is part of `make test`, and no other test's servers run beside it.
# That is right for a test that keeps the cores busy or has tight time limits.

# These mainly wait, so several run at once. They start in this order: the longest first.
set(KINDRED_SERVER_SLOTS 2)
set(KINDRED_SIDE_BY_SIDE
  redis_compat_node_1 redis_compat_reference redis_compat_running
  disasters tls peer_tls blocking remove_dead roster sites succession clock forgetting expired_events
  colocation watch repair scripts unblocking load_balancer
  outage founding import live_export live_import live_import_sources switch_over local join acl acl_databases audit metrics
  collection_conflicts reclaim value_log rest undecodable disk_faults export sentinel majority gossip
  json_and_bloom search_twin search_schema index_rebuild search_cluster search_definitions redis_compat_search s3 migrate valkey_server_commands
  s3_providers restore replica_roles redis_version
  startup_import disk_damage swapdb avg_ttl key_events report redis_settings refusals
  released_data older_peers install package surroundings config links subcommands command_list
  key_uses secrets headers migration finalize pushes queued_commands renames cold_reads bench_commands)

# These are left to `make test-long`: a whole test, or with test:pattern the cases whose names match.
# Every feature keeps a case with real processes in `make test`.
set(KINDRED_LONG
  bench_quick bench_quick_caches
  bench_quick_large bench_quick_transfers bench_quick_export bench_quick_search fuzz_search_query
  gigabytes large_cluster memory service
  json_and_bloom_peers minio newer_commands sim_large_cluster sim_third_node
  redis_compat_node_2 redis_compat_node_3 redis_compat_killed
  redis_compat_cluster_map_changes:*other_libraries*,*node_clients*
  redis_compat_queues:*laravel*,*sidekiq,*rq,*celery
  redis_compat_search:*redisvl_and*
  acl_databases:*redis_8,*valkey_9
  atomic:*ten_minutes*,*in_doubt*,*large_trans*,*without_a_majority*,*16_mib*,*thousands_of_keys
  backup:*when_nodes_die,*under_writes,*interrupted_commands*,*only_the_slots*
  batches:*contention_is*
  bench_commands:*option_of*
  blocking:*many_idle_workers*,*a_round_for_every*
  catching_up:*many_vectors*,*after_the_backoff,*is_refused*,*expired*,*index_holds_up*
  clock:*nor_does_it*,*one_clock_ahead*
  collection_conflicts:*stand_ins*
  collection_faults:*death_of_each*,*while_another_leaves,*just_before_a_crash
  collection_keyspace:*do_not_hold_up*
  collection_writes:*held_up*
  collections:*one_node_with_tiny*,*three_nodes,*only_some_of*,*not_in_the_cache
  console:*a_repair_shows*,*a_migration*,*a_joining_node*,*a_returning_node*,*a_frozen_node*,*a_password_that*,*as_it_is_now*
  containers:*with_tls*
  convergence:*after_a_leave,*after_a_join,*primary_has_died,*catches_up*,*frequent_comparisons
  disasters:*two_restored*,*lacks_pages*,*false_alarm*,*on_request,*runbook*,*under_load*,*of_five*,*blocks_the_old_majority*,*one_of_two_sites*
  disk_faults:*each_second,*errors_stay,*interrupted,*quota,*all_but_the_log,*cannot_be_read*,*all_but_the_value_log,*new_segment,*without_syncs
  disk_full:*filled_by_writes,*after_a_crash,*killed_compaction*,*others_have_filled*
  eviction:*replicas_agree*,*freed_room*three_nodes
  exactly_once:*fifty*,*full_frames*
  expired_events:*rolling_restart*,*a_join*,*frozen_node*,*has_missed_a_write*
  export:*redis_8*
  flush:*one_kill*,*five_nodes*,*swap_does_nothing*
  forgetting:*stood_still*,*a_flood_of*
  founding:*every_size*,*of_seven*,*nine_pods*,*agree_on_a_founder,*the_only_seed*,*one_seed_that*,*most_seeds*
  headers:*small_jobs*
  hostile:*takes_nothing,*many_slow_readers,*a_huge_value*,*five_thousand*
  hostile_scripts:*many_large_scripts*
  http:*slow_senders*,*silent_idle*
  import:*outlasts_a_lost_majority*
  join:*the_most_vnodes
  key_uses:*lru_spares*
  large_groups:*sorted_set*
  large_values:*small_commands_go_on,*without_starting_over*
  limits:*millions_of_arguments
  live_export:*kills_of_all*,*that_hangs,*lag_grows*,*to_redis_8,*to_valkey_9
  live_import:*whatever_breaks,*slow_copy*,*during_the_lag,*failover_and_a_resharding
  live_import_sources:*from_redis_8,*from_valkey_9,*beyond_the_limit*,*whose_master_restarts*
  load_balancer:*is_cut*,*stands_still*,*is_stopped*,*replaced*,*one_owner
  long_commands:*a_million*,*and_a_crash
  metrics:*moves_and_hints*
  migration:*70_percent*
  model:*a_node_answers*
  moves:*gone_for_good*,*grows_into*,*fewer_nodes_than*,*own_has_died
  outage:*status_prints*,*every_change*,*cut_off*,*waits_for,*outdated_or*,*of_eight*,*for_damage,*pods_of_a_zone*
  overload:*fifth*,*as_many*,*strict_order,*a_node_dies,*flushes_beside*
  package:*until_a_purge
  partial_partition:*firewall_drops_what_the_third*,*only_one_side*,*link_takes*,*after_all_nodes*,*dials_one_and*,*no_bytes_from_one,*cannot_dial_the_third
  pause:*second_node,*third_node
  prometheus:*the_dashboard*
  range_stream:*over_tls,*missed_much*,*own_site,*zone_or_replicas*,*under_overload
  reclaim:*moved_away,*an_idle_node*
  remove_dead:*too_few_would*,*has_the_option,*one_other_still*,*of_two_dead*,*back_in_time*
  repair:*dies_in_the_middle*,*who_interrupts*,*passed_over_in_silence
  replica_roles:*a_failover*,*redis_rb*
  reply_limits:*no_node_of_a_cluster*
  restart:*expire_together*
  restore:*every_type,*has_expired*
  returning:*rolling_restart*
  rolling:*is_rotated*,*has_left_redirects*
  roster:*stood_still*
  s3:*in_process_1
  s3_providers:*before_they_expire*,*as_r2*,*b2_has*
  script_keyspace:*many_keys_on_three*,*many_keys_of_one_slot,*a_chain*,*many_keys_on_one_node
  search_cluster:*joins_or*,*frees_its*
  search_twin:*one_version*
  sites:*repairs_a_node*,*large_hash*,*combines_keys*,*home_site_of_three,*second_site*,*a_cache_hears*
  renames:*each_of_three*
  staged_copies:*restore_is_staged*,*survives_the_death*,*keeps_changing*
  streams:*redis_8
  succession:*a_deep_repair*,*while_clients_write,*not_a_second_one,*another_node_is_away,*a_segment*,*a_scrub_finds*
  switch_over:*through_a_failover
  tls:*does_not_finish*,*a_slow_reader*
  tools:*looks_at_the_keys,*cli_measures,*inserts_masses,*benchmark_runs*
  transaction_limits:*is_linear
  undecodable:*such_a_record_gets*
  value_log:*_many_*,*syncs_fail*,*so_is*,*outvote*,*does_not_cut*,*passes_over*,*have_filled*,*is_cancelled,*steady*,*huge*,*salvage_drops_all*
  watch:*four_nodes*
  wide_commands:*every_kind*,*starved*
  unread_replies:*slow_reader*,*by_tls,*transactions_and_mget)

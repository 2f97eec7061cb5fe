#include "session/info.h"

#include <algorithm>
#include <initializer_list>
#include <iterator>
#include <type_traits>

#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/quoted.h"
#include "base/upgrade.h"
#include "clients/modules.h"
#include "command/handler_tools.h"
#include "command/redis_version.h"
#include "fmt/format.h"

namespace kindred {
namespace {

// Appends "name:value" lines.
class Lines {
 public:
  explicit Lines(std::string* out) : out_(out) {}

  template <typename T>
  Lines& operator()(std::string_view name, const T& value) {
    out_->append(name).push_back(':');
    if constexpr (std::is_convertible_v<T, std::string_view>) {
      out_->append(value);
    } else {
      out_->append(fmt::to_string(value));
    }
    out_->append("\r\n");
    return *this;
  }

 private:
  std::string* out_;
};

uint64_t UptimeSeconds(const InfoFacts& facts) {
  return facts.now_ms > facts.identity.started_ms
             ? (facts.now_ms - facts.identity.started_ms) / 1000
             : 0;
}

double Ratio(uint64_t a, uint64_t b) {
  return b == 0 ? 1.0 : static_cast<double>(a) / static_cast<double>(b);
}

std::string GccVersion() {
  return fmt::format("{}.{}.{}", __GNUC__, __GNUC_MINOR__, __GNUC_PATCHLEVEL__);
}

// Redis numbers them by what they speak; 1 are those of Unix.
std::string Listener(std::string_view name, int port, const InfoFacts& facts) {
  std::string text = fmt::format("name={}", name);
  for (const BindAddress& address : facts.bind) {
    text += fmt::format(",bind={}{}", address.optional ? "-" : "", address.host);
  }
  return text + fmt::format(",port={}", port);
}

void ServerSection(const InfoFacts& facts, Lines lines) {
  const ProcessIdentity& identity = facts.identity;
  lines("redis_version", ReportedRedisVersion().ToString())("redis_git_sha1", "00000000")(
      "redis_git_dirty", 0);
  lines("redis_build_id", "0")("kindred_version", identity.version)("kindred_commit",
                                                                    identity.commit);
  lines("redis_mode", ModeOf(facts.face));
  lines("os", identity.os)("arch_bits", 64)("monotonic_clock", "POSIX clock_gettime");
  lines("multiplexing_api", "libuv")("atomicvar_api", "c11-builtin")("gcc_version", GccVersion());
  lines("process_id", identity.pid)("process_supervised", "no")("run_id", identity.run_id);
  const bool cluster = facts.face == Face::kCluster;
  const int plain = cluster ? facts.ports.cluster : facts.ports.plain;
  const int tls = cluster ? facts.ports.tls_cluster : facts.ports.tls;
  lines("tcp_port", plain != 0 ? plain : tls);
  lines("server_time_usec", facts.wall_us)("uptime_in_seconds", UptimeSeconds(facts));
  lines("uptime_in_days", UptimeSeconds(facts) / 86400)("hz", 10)("configured_hz", 10);
  lines("lru_clock", facts.now_ms / 1000 & 0xffffff)("executable", identity.executable);
  lines("config_file", identity.config_file)("io_threads_active", 0);
  if (plain != 0) lines("listener0", Listener("tcp", plain, facts));
  if (tls != 0) lines("listener2", Listener("tls", tls, facts));
}

void ClientsSection(const InfoFacts& facts, Lines lines) {
  const Clients::Figures& figures = facts.client_figures;
  lines("connected_clients", facts.clients)("cluster_connections", 0);
  lines("maxclients", facts.maxclients);
  lines("client_recent_max_input_buffer", figures.input_bytes_max);
  lines("client_recent_max_output_buffer", figures.output_bytes_max);
  lines("blocked_clients", figures.blocked)("tracking_clients", facts.tracking.clients);
  lines("pubsub_clients", figures.subscribers)("watching_clients", figures.watching);
  lines("clients_in_timeout_table", 0);
  lines("total_blocking_keys", 0)("total_blocking_keys_on_nokey", 0);
}

void AllocatorLines(const InfoFacts& facts, Lines lines) {
  const ProcessFacts& process = facts.process;
  auto ratio = [](uint64_t a, uint64_t b) { return fmt::format("{:.2f}", Ratio(a, b)); };
  auto difference = [](uint64_t a, uint64_t b) { return static_cast<int64_t>(a - b); };
  lines("allocator_frag_ratio", ratio(process.active_bytes, process.used_memory_bytes));
  lines("allocator_frag_bytes", difference(process.active_bytes, process.used_memory_bytes));
  lines("allocator_rss_ratio", ratio(process.resident_bytes, process.active_bytes));
  lines("allocator_rss_bytes", difference(process.resident_bytes, process.active_bytes));
  lines("rss_overhead_ratio", ratio(process.rss_bytes, process.resident_bytes));
  lines("rss_overhead_bytes", difference(process.rss_bytes, process.resident_bytes));
  lines("mem_fragmentation_ratio", ratio(process.rss_bytes, process.used_memory_bytes));
  lines("mem_fragmentation_bytes", difference(process.rss_bytes, process.used_memory_bytes));
}

// What is at hand, then the store's memory, and last its disk are asked for a record. Who had to
// wait for the disk looks at what is at hand once more, which does not count.
void CacheLines(const InfoFacts& facts, Lines lines) {
  const ProcessFacts& process = facts.process;
  const uint64_t at_hand = facts.found_at_hand - std::min(facts.found_at_hand, process.store_loads);
  const uint64_t lookups = process.store_lookups;
  const auto hits = [](uint64_t found, uint64_t all) {
    return fmt::format("{:.2f}%", all == 0 ? 0.0 : 100 * Ratio(found, all));
  };
  lines("cache_bytes", process.cache_bytes_max);
  lines("cache_records_bytes", facts.record_bytes);
  lines("cache_records_hits", hits(at_hand, at_hand + lookups));
  lines("cache_blocks_bytes", process.block_bytes);
  lines("cache_blocks_hits", hits(lookups - std::min(lookups, process.store_loads), lookups));
  lines("cache_memtables_bytes", process.memtable_bytes);
}

void MemorySection(const InfoFacts& facts, Lines lines) {
  const ProcessFacts& process = facts.process;
  const UsedMemory used = UsedMemoryOf(facts);
  auto both = [&lines](std::string name, uint64_t bytes) {
    lines(name, bytes)(name + "_human", HumanBytes(bytes));
  };
  auto percent = [](uint64_t a, uint64_t b) { return fmt::format("{:.2f}%", 100 * Ratio(a, b)); };
  both("used_memory", used.bytes);
  both("used_memory_rss", process.rss_bytes);
  both("used_memory_peak", used.peak);
  lines("used_memory_peak_perc", percent(used.bytes, used.peak));
  lines("used_memory_overhead", used.overhead)("used_memory_startup", used.startup);
  lines("used_memory_dataset", used.dataset());
  lines("used_memory_dataset_perc", percent(used.dataset(), used.since_startup()));
  both("used_memory_process", process.used_memory_bytes);
  both("used_memory_process_peak", facts.used_memory_peak_bytes);
  lines("allocator_allocated", process.used_memory_bytes)("allocator_active", process.active_bytes);
  lines("allocator_resident", process.resident_bytes);
  both("total_system_memory", process.system_memory_bytes);
  lines("used_memory_lua", 0)("used_memory_vm_eval", 0)("used_memory_lua_human", "0B");
  lines("used_memory_scripts_eval", facts.script_bytes);
  lines("number_of_cached_scripts", facts.scripts)("number_of_functions", facts.functions);
  lines("number_of_libraries", facts.libraries)("used_memory_vm_functions", 0);
  lines("used_memory_vm_total", 0);
  lines("used_memory_vm_total_human", "0B")("used_memory_functions", 0);
  both("used_memory_scripts", 0);
  both("maxmemory", facts.maxmemory);
  lines("maxmemory_policy", facts.maxmemory_policy);
  if (facts.maxmemory != 0) both("maxmemory_data", facts.kept_bytes);
  CacheLines(facts, lines);
  AllocatorLines(facts, lines);
  lines("mem_not_counted_for_evict", 0)("mem_replication_backlog", 0);
  lines("mem_total_replication_buffers", 0)("mem_clients_slaves", 0);
  lines("mem_clients_normal", facts.client_figures.memory_bytes)("mem_cluster_links", 0);
  lines("mem_aof_buffer", 0)("mem_allocator", process.allocator)("active_defrag_running", 0);
  lines("lazyfree_pending_objects", 0)("lazyfreed_objects", 0);
}

void LoadingLines(const InfoFacts& facts, Lines& lines) {
  const auto [started_us, total, loaded] = facts.loading;
  lines("loading", started_us == 0 ? 0 : 1);
  if (started_us == 0) return;
  const uint64_t took_s = (std::max(facts.wall_us, started_us) - started_us) / 1'000'000;
  const double share = total == 0 ? 0 : static_cast<double>(loaded) / static_cast<double>(total);
  lines("loading_start_time", started_us / 1'000'000)("loading_total_bytes", total);
  lines("loading_loaded_bytes", loaded)("loading_loaded_perc", fmt::format("{:.2f}", 100 * share));
  lines("loading_eta_seconds",
        loaded == 0 || loaded > total ? 1 : took_s * (total - loaded) / loaded);
}

void SaveLines(const InfoFacts& facts, Lines& lines) {
  const RdbSaver::Figures& saves = facts.saves;
  lines("current_save_keys_processed", saves.keys_written)("current_save_keys_total",
                                                           saves.keys_total);
  lines("rdb_changes_since_last_save", saves.changes)("rdb_bgsave_in_progress",
                                                      saves.running_s >= 0 ? 1 : 0);
  lines("rdb_last_save_time", saves.last_save_s);
  lines("rdb_last_bgsave_status", saves.last_error.empty() ? "ok" : "err");
  lines("rdb_last_bgsave_time_sec", saves.last_took_s)("rdb_current_bgsave_time_sec",
                                                       saves.running_s);
  lines("rdb_saves", saves.saves);
  if (!saves.last_omitted.empty()) lines("rdb_last_omitted", saves.last_omitted);
}

void PersistenceSection(const InfoFacts& facts, Lines lines) {
  const std::string_view disk = facts.disk_failed ? "err" : "ok";
  LoadingLines(facts, lines);
  lines("async_loading", 0)("current_cow_peak", 0)("current_cow_size", 0);
  lines("current_cow_size_age", 0)("current_fork_perc", "0.00");
  SaveLines(facts, lines);
  lines("rdb_last_cow_size", 0)("rdb_last_load_keys_expired", 0)("rdb_last_load_keys_loaded", 0);
  lines("aof_enabled", 1)("aof_rewrite_in_progress", 0)("aof_rewrite_scheduled", 0);
  lines("aof_last_rewrite_time_sec", -1)("aof_current_rewrite_time_sec", -1);
  lines("aof_last_bgrewrite_status", "ok")("aof_rewrites", 0);
  lines("aof_rewrites_consecutive_failures", 0)("aof_last_write_status", disk);
  lines("aof_last_cow_size", 0)("module_fork_in_progress", 0)("module_fork_last_cow_size", 0);
  lines("aof_current_size", facts.process.disk_bytes)("aof_base_size", facts.process.disk_bytes);
  lines("aof_pending_rewrite", 0)("aof_buffer_length", 0)("aof_pending_bio_fsync", 0);
  lines("aof_delayed_fsync", 0);
}

void StatsSection(const InfoFacts& facts, Lines lines) {
  const Totals& totals = facts.totals;
  auto kilo = [](double bytes) { return fmt::format("{:.2f}", bytes / 1024.0); };
  auto zeros = [&lines](std::initializer_list<std::string_view> names) {
    for (std::string_view name : names) lines(name, 0);
  };
  lines("total_connections_received", totals[Counter::kConnections]);
  lines("total_commands_processed", totals[Counter::kCommands]);
  lines("instantaneous_ops_per_sec", static_cast<uint64_t>(facts.rates.commands));
  lines("total_net_input_bytes", totals[Counter::kInputBytes]);
  lines("total_net_output_bytes", totals[Counter::kOutputBytes]);
  zeros({"total_net_repl_input_bytes", "total_net_repl_output_bytes"});
  lines("instantaneous_input_kbps", kilo(facts.rates.input_bytes));
  lines("instantaneous_output_kbps", kilo(facts.rates.output_bytes));
  lines("instantaneous_input_repl_kbps", "0.00")("instantaneous_output_repl_kbps", "0.00");
  lines("rejected_connections", totals[Counter::kRejected]);
  zeros({"sync_full", "sync_partial_ok", "sync_partial_err"});
  lines("expired_subkeys", facts.expired_fields);
  lines("expired_keys", facts.expired_keys)("expired_stale_perc", "0.00");
  zeros({"expired_time_cap_reached_count", "expire_cycle_cpu_milliseconds"});
  lines("evicted_keys", facts.evicted_keys);
  lines("evicted_clients", totals[Counter::kEvicted]);
  lines("client_query_buffer_limit_disconnections", totals[Counter::kOverInputLimit]);
  lines("client_output_buffer_limit_disconnections", totals[Counter::kOverOutputLimit]);
  zeros({"total_eviction_exceeded_time", "current_eviction_exceeded_time"});
  lines("keyspace_hits", totals[Counter::kHits])("keyspace_misses", totals[Counter::kMisses]);
  const auto channels = [&facts](ChannelKind kind) {
    return facts.channels[static_cast<size_t>(kind)];
  };
  lines("pubsub_channels", channels(ChannelKind::kChannel));
  lines("pubsub_patterns", channels(ChannelKind::kPattern));
  lines("pubsubshard_channels", channels(ChannelKind::kShard));
  zeros({"latest_fork_usec", "total_forks", "migrate_cached_sockets", "slave_expires_tracked_keys",
         "active_defrag_hits", "active_defrag_misses", "active_defrag_key_hits",
         "active_defrag_key_misses", "total_active_defrag_time", "current_active_defrag_time"});
  lines("tracking_total_keys", facts.tracking.keys)("tracking_total_items", facts.tracking.items);
  lines("tracking_total_prefixes", facts.tracking.prefixes)("unexpected_error_replies", 0);
  lines("total_error_replies", totals[Counter::kErrors])("dump_payload_sanitizations", 0);
  lines("total_reads_processed", totals[Counter::kReads]);
  lines("total_writes_processed", totals[Counter::kWrites]);
  zeros({"io_threaded_reads_processed", "io_threaded_writes_processed", "reply_buffer_shrinks",
         "reply_buffer_expands"});
  const auto denied = [&facts](AclReason why) { return facts.denied[static_cast<size_t>(why)]; };
  lines("acl_access_denied_auth", denied(AclReason::kAuth));
  lines("acl_access_denied_cmd", denied(AclReason::kCommand));
  lines("acl_access_denied_key", denied(AclReason::kKey));
  lines("acl_access_denied_channel", denied(AclReason::kChannel));
  lines("acl_access_denied_db", denied(AclReason::kDatabase));
}

void ReplicationSection(const InfoFacts& facts, Lines lines) {
  const ShownRole& role = facts.role;
  lines("role", role.is_replica() ? "slave" : "master");
  if (role.master.has_value()) {
    lines("master_host", role.master->host)("master_port", role.master->port);
    lines("master_link_status", "up")("master_last_io_seconds_ago", 0);
    lines("master_sync_in_progress", 0)("slave_repl_offset", 0)("slave_priority", 100);
    lines("slave_read_only", 0);
  }
  lines("connected_slaves", role.replicas.size());
  for (size_t i = 0; i < role.replicas.size(); ++i) {
    lines(fmt::format("slave{}", i), fmt::format("ip={},port={},state=online,offset=0,lag=0",
                                                 role.replicas[i].host, role.replicas[i].port));
  }
  lines("master_failover_state", "no-failover");
  lines("master_replid", facts.identity.run_id)("master_replid2", std::string(40, '0'));
  lines("master_repl_offset", 0)("second_repl_offset", -1)("repl_backlog_active", 0);
  lines("repl_backlog_size", 0)("repl_backlog_first_byte_offset", 0)("repl_backlog_histlen", 0);
}

void CpuSection(const InfoFacts& facts, Lines lines) {
  auto seconds = [](double s) { return fmt::format("{:.6f}", s); };
  lines("used_cpu_sys", seconds(facts.process.cpu_system_s));
  lines("used_cpu_user", seconds(facts.process.cpu_user_s));
  lines("used_cpu_sys_children", "0.000000")("used_cpu_user_children", "0.000000");
  lines("used_cpu_sys_main_thread", seconds(facts.process.cpu_system_main_s));
  lines("used_cpu_user_main_thread", seconds(facts.process.cpu_user_main_s));
}

void CommandStatsSection(const InfoFacts& facts, Lines lines) {
  for (const CommandTotals& command : facts.commands) {
    if (command.calls == 0 && command.rejected == 0 && command.failed == 0) continue;
    const uint64_t usec = command.ns / 1000;
    const double each = command.calls == 0 ? 0
                                           : static_cast<double>(command.ns) / 1000 /
                                                 static_cast<double>(command.calls);
    lines(fmt::format("cmdstat_{}", command.row->name),
          fmt::format("calls={},usec={},usec_per_call={:.2f},rejected_calls={},failed_calls={}",
                      command.calls, usec, each, command.rejected, command.failed));
  }
}

void ErrorStatsSection(const InfoFacts& facts, Lines lines) {
  for (const auto& [code, count] : facts.errors) {
    lines(fmt::format("errorstat_{}", code), fmt::format("count={}", count));
  }
}

void LatencyStatsSection(const InfoFacts& facts, Lines lines) {
  for (const CommandTotals& command : facts.commands) {
    if (command.times.total() == 0) continue;
    std::string figures;
    for (double percentile : facts.percentiles) {
      const auto ns = static_cast<double>(command.times.PercentileNs(percentile));
      figures += fmt::format("{}p{}={:.3f}", figures.empty() ? "" : ",", percentile, ns / 1000);
    }
    lines(fmt::format("latency_percentiles_usec_{}", command.row->name), figures);
  }
}

void ModulesSection(const InfoFacts&, Lines lines) {
  for (const BuiltInModule& module : kBuiltInModules) {
    lines("module", fmt::format("name={},ver={},api=1,filters=0,usedby=[],using=[],options=[]",
                                module.name, kModuleVersion));
  }
}

void ClusterSection(const InfoFacts& facts, Lines lines) {
  lines("cluster_enabled", facts.face == Face::kCluster ? 1 : 0);
}

// What is left to them on average, in ms; 0 also where there are none.
uint64_t AvgTtlMs(const Counts::Number& number, uint64_t now_ms) {
  return std::max(number.MeanExpiryMs(), now_ms) - now_ms;
}

void KeyspaceSection(const InfoFacts& facts, Lines lines) {
  for (size_t db = 0; db < facts.keyspace.size(); ++db) {
    const Counts::Number& number = facts.keyspace[db];
    if (number.keys <= 0) continue;
    lines(fmt::format("db{}", db), fmt::format("keys={},expires={},avg_ttl={}", number.keys,
                                               number.with_expiry, AvgTtlMs(number, facts.now_ms)));
  }
}

void KindredSection(const InfoFacts& facts, Lines lines) {
  lines("kindred_version", facts.identity.version)("kindred_commit", facts.identity.commit);
  lines("node_id", facts.node_id)("epoch", facts.epoch);
  lines("nodes", facts.nodes)("nodes_alive", facts.nodes_alive)("vnodes", facts.vnodes)(
      "vnodes_held", facts.vnodes_held)("vnodes_primary", facts.vnodes_primary);
  lines("peer_protocol", uint64_t{kMessageVersion})("cluster_peer_protocol",
                                                    facts.cluster_peer_version);
  lines("upgrade_finalized", facts.is_finalized ? 1 : 0);
  lines("finalized_format", uint64_t{facts.data_format});
  lines("finalize_enables", FinalizeEnables(facts.data_format));
  lines("slots_to_migrate", facts.slots_to_migrate);
  lines("bytes_to_migrate", facts.process.bytes_to_migrate);
  lines("vnodes_to_compare", facts.vnodes_to_compare)("healed_keys", facts.healed_keys)(
      "settled_keys", facts.settled_keys)("reaped_pages", facts.reaped_pages);
  lines("staged_pages", facts.staged_pages);
  lines("admission_waits", facts.totals[Counter::kAdmissionWaits]);
  lines("admission_wait_ms", facts.totals[Counter::kAdmissionWaitMs]);
  lines("retried_writes", facts.retried_writes);
  lines("unknown_outcomes", facts.totals[Counter::kUnknownOutcomes]);
  lines("tombstones", facts.tombstones)("tombstone_bytes", facts.tombstone_bytes);
  lines("oldest_floor_age_sec", (facts.floor_age_ms + 999) / 1000);
  lines("oldest_floor_held_by", facts.floor_held_by);
  uint64_t hints = 0, age_ms = 0;
  for (const InfoFacts::HintedNode& each : facts.hinted) {
    hints += each.hints;
    age_ms = std::max(age_ms, each.age_ms);
  }
  lines("hints", hints)("oldest_hint_age_sec", (age_ms + 999) / 1000)(
      "hints_refused", facts.hints_refused)("hints_given_up", facts.hints_given_up);
  for (size_t i = 0; i < facts.hinted.size(); ++i) {
    const InfoFacts::HintedNode& each = facts.hinted[i];
    lines(fmt::format("hints_for{}", i),
          fmt::format("{},hints={},bytes={},age_sec={}", each.node, each.hints, each.bytes,
                      (each.age_ms + 999) / 1000));
  }
  lines("moving", facts.is_moving ? 1 : 0);
  lines("filling", facts.is_filling ? 1 : 0)("filled_keys", facts.filled_keys);
  lines("disk_damaged", facts.process.is_disk_damaged ? 1 : 0);
  lines("damaged_stores", facts.identity.damaged_stores);
  lines("compared_keys", facts.compared_keys)("missed_keys", facts.missed_keys);
  lines("remove_dead_after_sec", facts.remove_dead_after_s);
  lines("broken_links", uint64_t{facts.broken_links.size()});
  for (size_t i = 0; i < facts.broken_links.size(); ++i) {
    lines(fmt::format("broken_link{}", i), facts.broken_links[i]);
  }
  for (size_t i = 0; i < facts.sites.size(); ++i) {
    const SiteFacts& site = facts.sites[i];
    lines(fmt::format("site{}", i),
          fmt::format("name={},nodes={},up={},replicas={},primary={:d},round_trip_ms={},lag_ms={},"
                      "loss_keeps_majority={:d},loss_keeps_copy={:d},local_quorum={:d}",
                      site.name, site.nodes, site.nodes_up, site.replicas, site.is_primary,
                      site.round_trip_ms, site.lag_ms, site.loss_keeps_majority,
                      site.loss_keeps_copy, site.has_local_quorum));
  }
  lines("filling_sec", facts.filling_s)("filling_keys", facts.filling_keys)(
      "filling_keys_total", facts.filling_keys_total);
  lines("filling_bytes", facts.filling_bytes)("filled_bytes", facts.filled_bytes);
  lines("catching_up", facts.is_catching_up ? 1 : 0)("nodes_catching_up", facts.nodes_catching_up);
  lines("catch_up_sec", facts.catch_up_s)("catch_up_vnodes", facts.catch_up_vnodes);
  lines("catch_up_bytes", facts.catch_up_bytes);
  lines("scrubbed_bytes", facts.scrubbed_bytes)("wrong_digests", facts.wrong_digests);
  lines("dead_bytes", facts.process.dead_bytes)("relocated_bytes", facts.process.relocated_bytes);
  lines("compaction_debt_bytes", facts.process.compaction_debt_bytes);
  lines("value_log_bytes", facts.process.value_log_bytes);
  lines("value_log_live_bytes", facts.process.value_log_live_bytes);
  lines("value_log_dead_bytes", facts.process.value_log_dead_bytes);
  lines("value_log_debt_bytes", facts.process.value_log_debt_bytes);
  lines("write_limit_bytes_per_sec", facts.process.write_limit_bytes_per_s);
  lines("write_throttled_ms", facts.process.write_throttled_ms);
  lines("background_pace_percent", uint64_t{facts.background_pace});
  lines("vnodes_without_majority", facts.vnodes_without_majority);
  lines("vnodes_blocked_by_move", facts.vnodes_blocked_by_move);
  lines("recovering", facts.is_recovering ? 1 : 0)("outdated", facts.is_outdated ? 1 : 0);
  lines("outdated_nodes", absl::StrJoin(facts.outdated_nodes, ","));
  lines("given_up_nodes", absl::StrJoin(facts.given_up_nodes, ","));
  lines("change_waits_for", absl::StrJoin(facts.change_waits_for, ","));
  lines("join_trouble", facts.join_trouble);
  if (!facts.below_majority.empty()) lines("below_majority", facts.below_majority);
  for (size_t i = 0; i < facts.unsafe_lines.size(); ++i) {
    const auto& [option, place] = facts.unsafe_lines[i];
    lines(fmt::format("unsafe_default{}", i), fmt::format("option={},place={}", option, place));
  }
  lines("clock", facts.clock)("clock_off_ms", facts.clock_off_ms);
  lines("plain_port", facts.ports.plain)("cluster_port", facts.ports.cluster)(
      "peer_port", facts.ports.peer)("http_port", facts.ports.http)("http_tls",
                                                                    facts.ports.http_tls ? 1 : 0);
  lines("tls_port", facts.ports.tls)("tls_cluster_port", facts.ports.tls_cluster);
  lines("peer_tls", facts.peer_tls.state)("peer_tls_trouble", facts.peer_tls.trouble);
}

// Of all members, also of those that cannot be reached from here.
void NodesSection(const InfoFacts& facts, Lines lines) {
  const auto seconds = [](uint64_t ms) { return (ms + 999) / 1000; };
  for (size_t i = 0; i < facts.members.size(); ++i) {
    const InfoFacts::Member& each = facts.members[i];
    lines(fmt::format("node{}", i),
          fmt::format("{},state={},heard_sec={},epoch={},keys={},oldest_hint_age_sec={},"
                      "oldest_floor_age_sec={},writes={},filling={}{}",
                      each.node, each.state, seconds(each.heard_ms), each.epoch, each.keys,
                      seconds(each.hint_age_ms), seconds(each.floor_age_ms), each.writes ? 1 : 0,
                      each.is_filling ? 1 : 0, each.zone.empty() ? "" : ",zone=" + each.zone));
  }
}

// In quotes and without a comma no key can be taken for a line, or for a field.
void HotKeysSection(const InfoFacts& facts, Lines lines) {
  for (size_t i = 0; i < facts.hot_keys.size(); ++i) {
    const HotKey& key = facts.hot_keys[i];
    lines(fmt::format("hotkey_{}", i + 1),
          fmt::format("key={},db={},per_sec={:.1f},writes={:.2f}",
                      absl::StrReplaceAll(Quoted(key.key), {{",", "\\x2c"}}), key.db, key.per_s,
                      key.writes_per_s / key.per_s));
  }
}

struct Section {
  std::string_view name;
  std::string_view title;
  bool in_default;
  bool in_all;  // And all are in "everything".
  void (*write)(const InfoFacts& facts, Lines lines);
};

constexpr Section kSections[] = {
    {"server", "Server", true, true, ServerSection},
    {"clients", "Clients", true, true, ClientsSection},
    {"memory", "Memory", true, true, MemorySection},
    {"persistence", "Persistence", true, true, PersistenceSection},
    {"stats", "Stats", true, true, StatsSection},
    {"replication", "Replication", true, true, ReplicationSection},
    {"cpu", "CPU", true, true, CpuSection},
    {"modules", "Modules", true, false, ModulesSection},
    {"commandstats", "Commandstats", false, true, CommandStatsSection},
    {"errorstats", "Errorstats", true, true, ErrorStatsSection},
    {"latencystats", "Latencystats", false, true, LatencyStatsSection},
    {"cluster", "Cluster", true, true, ClusterSection},
    {"kindred", "Kindred", true, true, KindredSection},
    {"nodes", "Nodes", false, true, NodesSection},
    {"keyspace", "Keyspace", true, true, KeyspaceSection},
    {"hotkeys", "Hotkeys", false, false, HotKeysSection},
};

bool IsNamed(const Section& section, std::string_view word) {
  if (SameWord(word, section.name) || SameWord(word, "everything")) return true;
  if (SameWord(word, "all")) return section.in_all;
  return section.in_default && SameWord(word, "default");
}

constexpr std::string_view kDefault[] = {"default"};

bool IsShown(const Section& section, std::span<const std::string_view> words) {
  if (words.empty()) words = kDefault;
  return std::any_of(words.begin(), words.end(),
                     [&section](std::string_view word) { return IsNamed(section, word); });
}

}  // namespace

bool ShowsInfo(std::span<const std::string_view> sections, std::string_view name) {
  return std::any_of(std::begin(kSections), std::end(kSections), [&](const Section& section) {
    return section.name == name && IsShown(section, sections);
  });
}

std::string InfoText(const InfoFacts& facts, std::span<const std::string_view> sections) {
  std::string text;
  for (const Section& section : kSections) {
    if (!IsShown(section, sections)) continue;
    if (!text.empty()) text += "\r\n";
    text += fmt::format("# {}\r\n", section.title);
    section.write(facts, Lines(&text));
  }
  return text;
}

std::string HumanBytes(uint64_t bytes) {
  if (bytes < 1024) return fmt::format("{}B", bytes);
  double size = static_cast<double>(bytes);
  for (char unit : {'K', 'M', 'G', 'T'}) {
    size /= 1024;
    if (size < 1024 || unit == 'T') return fmt::format("{:.2f}{}", size, unit);
  }
  return {};
}

UsedMemory UsedMemoryOf(const InfoFacts& facts) {
  if (facts.maxmemory != 0) return {.bytes = facts.kept_bytes, .peak = facts.kept_peak_bytes};
  const uint64_t bytes = facts.process.used_memory_bytes, startup = facts.startup_memory_bytes;
  return {bytes, facts.used_memory_peak_bytes, startup,
          std::min(bytes, startup + facts.client_figures.memory_bytes)};
}

}  // namespace kindred

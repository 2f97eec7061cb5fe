#include "metrics/metrics_text.h"

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "prometheus/text_serializer.h"

namespace kindred {
namespace {

using Labels = std::vector<prometheus::ClientMetric::Label>;

// The series of one metric.
class Series {
 public:
  explicit Series(prometheus::MetricFamily* family) : family_(family) {}

  template <typename Number>
  void Add(Number value, Labels labels = {}) {
    prometheus::ClientMetric& metric = New(std::move(labels));
    metric.counter.value = metric.gauge.value = static_cast<double>(value);
  }

  void AddHistogram(const DurationHistogram& durations, Labels labels) {
    prometheus::ClientMetric::Histogram& histogram = New(std::move(labels)).histogram;
    uint64_t count = 0;
    for (size_t i = 0; i < DurationHistogram::kBoundsUs.size(); ++i) {
      count += durations.counts[i];
      histogram.bucket.push_back(
          {count, static_cast<double>(DurationHistogram::kBoundsUs[i]) / 1e6});
    }
    histogram.sample_count = count + durations.counts.back();
    histogram.sample_sum = static_cast<double>(durations.sum_us) / 1e6;
  }

 private:
  prometheus::ClientMetric& New(Labels labels) {
    prometheus::ClientMetric& metric = family_->metric.emplace_back();
    metric.label = std::move(labels);
    return metric;
  }

  prometheus::MetricFamily* family_;
};

class Metrics {
 public:
  Series Counter(std::string_view name, std::string_view help) {
    return New(name, help, prometheus::MetricType::Counter);
  }
  Series Gauge(std::string_view name, std::string_view help) {
    return New(name, help, prometheus::MetricType::Gauge);
  }
  Series Histogram(std::string_view name, std::string_view help) {
    return New(name, help, prometheus::MetricType::Histogram);
  }
  std::string Text() const { return prometheus::TextSerializer().Serialize(families_); }

 private:
  // The result is good until the next call.
  Series New(std::string_view name, std::string_view help, prometheus::MetricType type) {
    families_.push_back({"kindred_" + std::string(name), std::string(help), type, {}});
    return Series(&families_.back());
  }

  std::vector<prometheus::MetricFamily> families_;
};

double SecondsOfMs(uint64_t ms) { return static_cast<double>(ms) / 1000; }

std::string KindOfCommand(const CommandRow& row) {
  if (row.name == "exec") return "transaction";
  if (row.kind == RowKind::kScript) return "script";
  if ((row.flags & kFlagWrite) != 0) return "write";
  return (row.flags & kFlagReadonly) != 0 ? "read" : "other";
}

Labels LabelsOfCommand(const CommandRow& row) {
  return {{"command", std::string(row.name)}, {"kind", KindOfCommand(row)}};
}

// A fine bucket counts where its longest time belongs. The last one has all times beyond a second.
DurationHistogram CoarseTimes(const CommandTotals& command) {
  DurationHistogram coarse;
  size_t bucket = 0;
  for (size_t fine = 0; fine < LatencyHistogram::kBuckets; ++fine) {
    while (bucket < DurationHistogram::kBoundsUs.size() &&
           LatencyHistogram::LongestNs(fine) > 1000 * DurationHistogram::kBoundsUs[bucket]) {
      ++bucket;
    }
    coarse.counts[bucket] += command.times.CountOf(fine);
  }
  coarse.sum_us = command.ns / 1000;
  return coarse;
}

void AddCommandMetrics(const MetricFacts& facts, Metrics& metrics) {
  constexpr std::string_view kOutcomes[kCommandOutcomes] = {"ok", "error", "unavailable"};
  Series calls = metrics.Counter("commands_total", "Commands of this node's clients.");
  for (const CommandTotals& command : facts.info.commands) {
    if (command.calls == 0 && command.rejected == 0) continue;
    for (size_t outcome = 0; outcome < kCommandOutcomes; ++outcome) {
      Labels labels = LabelsOfCommand(*command.row);
      labels.push_back({"outcome", std::string(kOutcomes[outcome])});
      calls.Add(command.outcomes[outcome], std::move(labels));
    }
  }
  Series times = metrics.Histogram("command_duration_seconds",
                                   "Time from the start of a command until its reply may be sent.");
  for (const CommandTotals& command : facts.info.commands) {
    if (command.times.total() == 0) continue;
    times.AddHistogram(CoarseTimes(command), LabelsOfCommand(*command.row));
  }
  Series stages =
      metrics.Histogram("stage_duration_seconds", "Time that writes spend in each stage.");
  stages.AddHistogram(facts.stages.queue, {{"stage", "queue"}});
  stages.AddHistogram(facts.stages.replication, {{"stage", "replication"}});
  stages.AddHistogram(facts.disk.syncs, {{"stage", "sync"}});
  const std::vector<HotKey>& hot = facts.info.hot_keys;
  metrics
      .Gauge("hottest_key_commands_per_second",
             "Rate of the key that this node's clients use most.")
      .Add(hot.empty() ? 0 : hot.front().per_s);
}

void AddPeerMetrics(const MetricFacts& facts, Metrics& metrics) {
  const auto add_peers = [&facts](Series series, const auto& value_of) {
    for (const PeerFacts& peer : facts.peers) {
      series.Add(value_of(peer), {{"peer", peer.id}, {"address", peer.address}});
    }
  };
  add_peers(metrics.Gauge("peer_up", "Whether this node reaches the peer."),
            [](const PeerFacts& peer) { return peer.is_up; });
  add_peers(metrics.Gauge("replication_lag_seconds",
                          "Age of the oldest write of this node that the peer has not confirmed."),
            [](const PeerFacts& peer) { return SecondsOfMs(peer.lag_ms); });
  add_peers(metrics.Gauge("replication_missed_keys", "Keys that the peer is known to lack."),
            [](const PeerFacts& peer) { return peer.missed_keys; });
  metrics.Gauge("broken_links", "Broken links of the cluster, one for each direction.")
      .Add(facts.info.broken_links.size());
}

void AddSiteMetrics(const std::vector<SiteFacts>& sites, Metrics& metrics) {
  if (sites.empty()) return;
  const auto add = [&](std::string_view name, std::string_view help, const auto& value_of) {
    Series series = metrics.Gauge(name, help);
    for (const SiteFacts& site : sites)
      series.Add(std::invoke(value_of, site), {{"site", site.name}});
  };
  add("site_nodes", "Members in the site.", &SiteFacts::nodes);
  add("site_nodes_up", "Members in the site that this node reaches.", &SiteFacts::nodes_up);
  add("site_round_trip_seconds", "Round trip from this node to the site.",
      [](const SiteFacts& site) { return SecondsOfMs(site.round_trip_ms); });
  add("site_lag_seconds", "Age of the oldest write of this node that the site has not confirmed.",
      [](const SiteFacts& site) { return SecondsOfMs(site.lag_ms); });
  add("site_loss_keeps_majority", "Whether every vnode has a majority up outside the site.",
      &SiteFacts::loss_keeps_majority);
  add("site_loss_keeps_copy", "Whether every vnode has a replica up outside the site.",
      &SiteFacts::loss_keeps_copy);
}

void AddClusterMetrics(const MetricFacts& facts, Metrics& metrics) {
  const InfoFacts& info = facts.info;
  metrics.Gauge("ready", "Whether /health/ready answers 200.").Add(facts.is_ready);
  metrics.Gauge("nodes", "Members of the cluster.").Add(info.nodes);
  metrics.Gauge("vnodes", "Vnodes of the cluster.").Add(info.vnodes);
  metrics.Gauge("vnodes_without_majority", "Vnodes with no majority of their replicas up.")
      .Add(facts.redundancy.without_majority);
  metrics
      .Gauge("vnodes_blocked_by_move", "Those of them that lack it only among their new replicas.")
      .Add(facts.redundancy.blocked_by_move);
  metrics.Gauge("outdated", "Whether the other nodes refuse this node, as its disk has gone back.")
      .Add(facts.info.is_outdated ? 1 : 0);
  metrics
      .Gauge("vnodes_under_replicated", "Vnodes with a replica that is down or has lost its disk.")
      .Add(facts.redundancy.short_of_copy);
  metrics.Gauge("vnodes_moving", "Vnodes that are moving to other nodes.")
      .Add(facts.redundancy.moving);
  metrics.Gauge("upgrade_finalized", "Whether the upgrade to this release is finalized.")
      .Add(info.is_finalized);
  metrics.Gauge("slots_to_migrate", "Slots whose large values are yet to be rewritten.")
      .Add(info.slots_to_migrate);
  metrics.Gauge("filling", "Whether this node is receiving data that it is to hold.")
      .Add(info.is_filling);
  metrics.Counter("filled_keys_total", "Keys received in moves, or after a lost disk.")
      .Add(info.filled_keys);
  metrics.Counter("filled_bytes_total", "Bytes received in moves, or after a lost disk.")
      .Add(info.filled_bytes);
}

void AddRepairMetrics(const MetricFacts& facts, Metrics& metrics) {
  const InfoFacts& info = facts.info;
  metrics.Gauge("vnodes_to_compare", "Vnodes left to compare, once for each other replica.")
      .Add(info.vnodes_to_compare);
  metrics.Counter("differing_keys_total", "Keys that a comparison of replicas has found to differ.")
      .Add(facts.differing_keys);
  metrics.Counter("healed_keys_total", "Keys that this node has repaired.").Add(info.healed_keys);
  metrics.Counter("scrubbed_bytes_total", "Bytes of files whose checksums a scrub has verified.")
      .Add(info.scrubbed_bytes);
  metrics.Counter("wrong_digests_total", "Slots whose stored digest a scrub has corrected.")
      .Add(info.wrong_digests);
  metrics.Gauge("background_pace_percent", "Pace of background work; low while it delays clients.")
      .Add(uint64_t{info.background_pace});
  metrics.Counter("siblings_total", "Times that a key has got a further concurrent version here.")
      .Add(facts.siblings_added);
  InfoFacts::HintedNode all;
  for (const InfoFacts::HintedNode& node : info.hinted) {
    all.hints += node.hints;
    all.bytes += node.bytes;
    all.age_ms = std::max(all.age_ms, node.age_ms);
  }
  metrics.Gauge("hints", "Writes held for other nodes.").Add(all.hints);
  metrics.Gauge("hint_bytes", "Size of the writes held for other nodes.").Add(all.bytes);
  metrics.Gauge("oldest_hint_age_seconds", "Age of the oldest hint.").Add(SecondsOfMs(all.age_ms));
  Series dropped = metrics.Counter("hints_dropped_total", "Hints that were refused or given up.");
  dropped.Add(info.hints_refused, {{"reason", "full"}});
  dropped.Add(info.hints_given_up, {{"reason", "expired"}});
  metrics
      .Gauge("oldest_tombstone_age_seconds",
             "Age of the oldest tombstone that cannot be collected.")
      .Add(SecondsOfMs(info.floor_age_ms));
  metrics.Gauge("tombstones", "Tombstones that this node stores.").Add(info.tombstones);
  metrics.Gauge("tombstone_bytes", "Their estimated size before compression.")
      .Add(info.tombstone_bytes);
}

void AddStorageMetrics(const MetricFacts& facts, Metrics& metrics) {
  const InfoFacts& info = facts.info;
  const ProcessFacts& process = info.process;
  metrics.Gauge("keys", "Keys whose primary this node is.").Add(facts.primary_keys);
  metrics.Counter("expired_keys_total", "Keys that have expired.").Add(info.expired_keys);
  metrics.Counter("evicted_keys_total", "Keys evicted for maxmemory.").Add(info.evicted_keys);
  metrics.Gauge("maxmemory_bytes", "The limit on this node's data; 0 if there is none.")
      .Add(info.maxmemory, {{"policy", info.maxmemory_policy}});
  metrics
      .Gauge("used_memory_bytes",
             "Data that counts against maxmemory; without it, allocated memory.")
      .Add(UsedMemoryOf(info).bytes);
  Series cache = metrics.Gauge("cache_bytes", "Memory for data in use.");
  cache.Add(info.record_bytes, {{"cache", "records"}});
  cache.Add(process.block_bytes, {{"cache", "blocks"}});
  cache.Add(process.memtable_bytes, {{"cache", "memtables"}});
  metrics.Gauge("cache_limit_bytes", "Budget of all caches.").Add(process.cache_bytes_max);
  metrics.Counter("cache_hits_total", "Lookups answered by the record cache.")
      .Add(info.found_at_hand);
  metrics.Counter("cache_misses_total", "Lookups that went on to the store.")
      .Add(process.store_lookups);
  metrics.Counter("disk_reads_total", "Lookups that went on to the disk.").Add(process.store_loads);
  metrics.Gauge("store_bytes", "Size of the store's tables and large values.")
      .Add(process.disk_bytes);
  metrics.Gauge("disk_size_bytes", "Size of the data's file system.").Add(facts.disk.size_bytes);
  metrics.Gauge("disk_free_bytes", "Free space on the data's file system.")
      .Add(facts.disk.free_bytes);
  metrics.Gauge("disk_writable", "0 while the disk is full or fails.").Add(!info.disk_failed);
  metrics.Gauge("compaction_pending_bytes", "Estimate of what compaction has to rewrite.")
      .Add(facts.disk.compaction_pending_bytes);
  metrics.Gauge("compaction_running", "Whether a compaction runs.").Add(facts.disk.is_compacting);
  metrics
      .Gauge("compaction_stalls_writes",
             "Whether writes are slowed down until compaction catches up.")
      .Add(facts.disk.stalls_writes);
  metrics.Gauge("dead_bytes", "Estimate of the overwritten and deleted data in the store.")
      .Add(process.dead_bytes);
  metrics.Counter("relocated_bytes_total", "Live values copied to free the space of dead ones.")
      .Add(process.relocated_bytes);
  metrics.Gauge("compaction_debt_bytes", "Pending compaction, and dead bytes that are overdue.")
      .Add(process.compaction_debt_bytes);
  metrics.Gauge("write_limit_bytes_per_second", "What clients may write; 0 if there is no limit.")
      .Add(process.write_limit_bytes_per_s);
  metrics.Counter("write_throttled_seconds_total", "Time in which writers were slowed down.")
      .Add(static_cast<double>(process.write_throttled_ms) / 1000);
  metrics
      .Gauge("last_backup_timestamp_seconds",
             "Unix time of the last complete backup; 0 if none is known.")
      .Add(facts.last_backup_s);
  metrics.Gauge("backup_configured", "Whether backups are scheduled, or one has been tried.")
      .Add(facts.is_backup_configured ? 1 : 0);
}

void AddValueLogMetrics(const ProcessFacts& process, Metrics& metrics) {
  metrics.Gauge("value_log_bytes", "Size of the value log's files.").Add(process.value_log_bytes);
  metrics.Gauge("value_log_live_bytes", "Current values in the value log.")
      .Add(process.value_log_live_bytes);
  metrics.Gauge("value_log_dead_bytes", "Overwritten and deleted values in the value log.")
      .Add(process.value_log_dead_bytes);
  metrics.Gauge("value_log_debt_bytes", "Dead bytes of the value log that are overdue.")
      .Add(process.value_log_debt_bytes);
  metrics.Gauge("bytes_to_migrate", "Large values that are yet to be moved to the value log.")
      .Add(process.bytes_to_migrate);
}

void AddTlsMetrics(const CertificateExpiry& expiry, Metrics& metrics) {
  Series series = metrics.Gauge("tls_certificate_expiry_timestamp_seconds",
                                "Unix time at which a certificate in use expires.");
  if (expiry.server_s != 0) series.Add(expiry.server_s, {{"certificate", "server"}});
  if (expiry.client_s != 0) series.Add(expiry.client_s, {{"certificate", "client"}});
  if (expiry.ca_s != 0) series.Add(expiry.ca_s, {{"certificate", "ca"}});
}

void AddSearchMetrics(const SearchFacts& search, Metrics& metrics) {
  const auto labels_of = [](const SearchFacts::Index& index) -> Labels {
    return {{"index", index.name}, {"db", std::to_string(index.db)}};
  };
  Series built = metrics.Gauge("index_built_ratio", "How far this node has built a search index.");
  for (const auto& index : search.indexes) built.Add(index.fraction_built, labels_of(index));
  Series vectors = metrics.Gauge("index_vector_bytes", "Memory of an index's vectors and graphs.");
  for (const auto& index : search.indexes) vectors.Add(index.vector_bytes, labels_of(index));
  metrics.Gauge("index_backlog_keys", "Changed keys that await the indexer.")
      .Add(search.marked_keys);
  metrics.Counter("indexed_keys_total", "Keys that the indexer has processed.")
      .Add(search.indexed_keys);
  metrics.Counter("index_throttled_seconds_total", "Time in which writers waited for an indexer.")
      .Add(SecondsOfMs(search.throttled_ms));
  metrics.Counter("search_direct_keys_total", "Changed keys that queries have tested directly.")
      .Add(search.direct_keys);
  metrics
      .Counter("search_compared_vnodes_total",
               "Comparisons of a vnode with another replica before a query.")
      .Add(search.compared_vnodes);
}

void AddProcessMetrics(const InfoFacts& info, Metrics& metrics) {
  metrics.Gauge("node_info", "Always 1; the labels describe this node.")
      .Add(1, {{"node", info.node_id.substr(0, 8)}, {"version", info.identity.version}});
  metrics.Gauge("uptime_seconds", "Time since this node's start.")
      .Add(SecondsOfMs(info.now_ms - std::min(info.now_ms, info.identity.started_ms)));
  metrics.Gauge("clients", "Connected clients.").Add(info.clients);
  metrics
      .Counter("rejected_connections_total",
               "Connections refused for maxclients or protected mode.")
      .Add(info.totals[Counter::kRejected]);
  metrics
      .Counter("admission_waits_total",
               "Times that a connection has waited because the node was overloaded.")
      .Add(info.totals[Counter::kAdmissionWaits]);
  metrics
      .Counter("admission_wait_seconds_total", "Time that connections have spent in those waits.")
      .Add(static_cast<double>(info.totals[Counter::kAdmissionWaitMs]) / 1000);
  metrics.Counter("retried_writes_total", "Writes that were sent again to find out their outcome.")
      .Add(info.retried_writes);
  metrics
      .Counter("unknown_outcomes_total", "Replies which said that a write may still take effect.")
      .Add(info.totals[Counter::kUnknownOutcomes]);
  metrics.Gauge("resident_memory_bytes", "Resident memory.").Add(info.process.rss_bytes);
  metrics.Counter("cpu_seconds_total", "CPU time, user and system.")
      .Add(info.process.cpu_user_s + info.process.cpu_system_s);
}

}  // namespace

std::string MetricsText(const MetricFacts& facts) {
  Metrics metrics;
  AddCommandMetrics(facts, metrics);
  AddPeerMetrics(facts, metrics);
  AddSiteMetrics(facts.info.sites, metrics);
  AddClusterMetrics(facts, metrics);
  AddRepairMetrics(facts, metrics);
  AddStorageMetrics(facts, metrics);
  AddValueLogMetrics(facts.info.process, metrics);
  AddSearchMetrics(facts.search, metrics);
  AddTlsMetrics(facts.certificates, metrics);
  AddProcessMetrics(facts.info, metrics);
  return metrics.Text();
}

}  // namespace kindred

#include "config/idle_options.h"

#include <array>
#include <limits>

namespace kindred {
namespace {

constexpr int64_t kIntMax = std::numeric_limits<int32_t>::max();
constexpr int64_t kIntMin = std::numeric_limits<int32_t>::min();
constexpr int64_t kUnbounded = std::numeric_limits<int64_t>::max();

constexpr std::string_view kSnapshots =
    "every write is logged, and RDB files are saved only on request";
constexpr std::string_view kLogFiles =
    "the write-ahead log needs no tuning; an AOF is only imported, at the first start";
constexpr std::string_view kEviction =
    "eviction runs in the background, as fast as commands add data";
constexpr std::string_view kReplicas =
    "replication and failover are automatic; see replicas and write-quorum";
constexpr std::string_view kClusters =
    "discovery, failure detection and failover are automatic; see join";
constexpr std::string_view kEncodings = "Kindred has its own storage format";
constexpr std::string_view kMachine =
    "memory and threads are managed by other means; see threads "
    "and cache-bytes";
constexpr std::string_view kOfProcess = "Kindred does not need it";
constexpr std::string_view kTlsDetails =
    "peers get the same certificate as clients, and OpenSSL's defaults apply otherwise";
constexpr std::string_view kOfTests = "it is for debugging Redis or Valkey";
constexpr std::string_view kNotYet = "Kindred does not have this feature";

struct Range {
  int64_t min = 0;
  int64_t max = kIntMax;
};
constexpr bool kFixed = false;  // CONFIG SET refuses it, on Redis, too

constexpr OptionRow Row(std::string_view name, std::string_view alias, OptionType type,
                        std::string_view value, Range range, std::string_view values,
                        std::string_view why, bool run_time) {
  return {name,     alias, type, value, range.min, range.max, values, OptionSection::kIdle,
          run_time, why};
}
constexpr OptionRow Number(std::string_view name, std::string_view alias, std::string_view value,
                           std::string_view why, Range range = {}, bool run_time = true) {
  return Row(name, alias, OptionType::kInteger, value, range, "", why, run_time);
}
constexpr OptionRow IdleBytes(std::string_view name, std::string_view alias, std::string_view value,
                              std::string_view why) {
  return Row(name, alias, OptionType::kBytes, value, {0, kUnbounded}, "", why, true);
}
constexpr OptionRow Bool(std::string_view name, std::string_view alias, std::string_view value,
                         std::string_view why, bool run_time = true) {
  return Row(name, alias, OptionType::kBool, value, {}, "", why, run_time);
}
constexpr OptionRow IdleEnum(std::string_view name, std::string_view value, std::string_view values,
                             std::string_view why, bool run_time = true) {
  return Row(name, "", OptionType::kEnum, value, {}, values, why, run_time);
}
constexpr OptionRow IdleText(std::string_view name, std::string_view alias, std::string_view value,
                             std::string_view why, bool run_time = true) {
  return Row(name, alias, OptionType::kText, value, {}, "", why, run_time);
}

// Names, defaults and bounds: src/config.c of Redis 6.2 to 7.4, and what CONFIG GET and CONFIG SET
// answer on Redis 8.8 and Valkey 9.1. CONFIG REWRITE also writes options that CONFIG GET * hides.
// clang-format off
constexpr std::array kIdleRows = {
    IdleText("save", "", "", kSnapshots),
    Bool("rdbcompression", "", "yes", kSnapshots),
    Bool("rdbchecksum", "", "yes", kSnapshots, kFixed),
    Bool("rdb-del-sync-files", "", "no", kSnapshots),
    Bool("rdb-save-incremental-fsync", "", "yes", kSnapshots),
    Bool("stop-writes-on-bgsave-error", "", "yes", kSnapshots),
    IdleEnum("rdb-version-check", "strict", "strict|relaxed", kSnapshots),

    IdleText("appendfilename", "", "appendonly.aof", kLogFiles, kFixed),
    IdleText("appenddirname", "", "appendonlydir", kLogFiles, kFixed),
    Bool("no-appendfsync-on-rewrite", "", "no", kLogFiles),
    Number("auto-aof-rewrite-percentage", "", "100", kLogFiles),
    IdleBytes("auto-aof-rewrite-min-size", "", "64mb", kLogFiles),
    Bool("aof-load-truncated", "", "yes", kLogFiles),
    Bool("aof-use-rdb-preamble", "", "yes", kLogFiles),
    Bool("aof-timestamp-enabled", "", "no", kLogFiles),
    Bool("aof-rewrite-incremental-fsync", "", "yes", kLogFiles),
    Bool("aof-disable-auto-gc", "", "no", kLogFiles),
    IdleBytes("aof-load-corrupt-tail-max-size", "", "0", kLogFiles),

    Number("maxmemory-eviction-tenacity", "", "10", kEviction, {0, 100}),
    Bool("lazyfree-lazy-eviction", "", "no", kEviction),

    Row("replicaof", "slaveof", OptionType::kEnum, "", {}, "", kReplicas, kFixed),
    IdleText("masterauth", "primaryauth", "", kReplicas),
    IdleText("masteruser", "primaryuser", "", kReplicas),
    Bool("replica-read-only", "slave-read-only", "yes", kReplicas),
    Bool("replica-serve-stale-data", "slave-serve-stale-data", "yes", kReplicas),
    Bool("replica-lazy-flush", "slave-lazy-flush", "no", kReplicas),
    Bool("replica-ignore-maxmemory", "slave-ignore-maxmemory", "yes", kReplicas),
    Bool("replica-ignore-disk-write-errors", "", "no", kReplicas),
    Bool("replica-announced", "", "yes", kReplicas),
    IdleText("replica-announce-ip", "slave-announce-ip", "", kReplicas),
    Number("replica-announce-port", "slave-announce-port", "0", kReplicas, {0, 65535}),
    Number("replica-priority", "slave-priority", "100", kReplicas),
    Number("min-replicas-max-lag", "min-slaves-max-lag", "10", kReplicas),
    Number("repl-ping-replica-period", "repl-ping-slave-period", "10", kReplicas, {1, kIntMax}),
    Number("repl-timeout", "", "60", kReplicas, {1, kIntMax}),
    IdleBytes("repl-backlog-size", "", "1mb", kReplicas),
    Number("repl-backlog-ttl", "", "3600", kReplicas, {0, kUnbounded}),
    Bool("repl-disable-tcp-nodelay", "", "no", kReplicas),
    Bool("repl-diskless-sync", "", "yes", kReplicas),
    Number("repl-diskless-sync-delay", "", "5", kReplicas),
    Number("repl-diskless-sync-max-replicas", "", "0", kReplicas),
    IdleEnum("repl-diskless-load", "disabled", "disabled|on-empty-db|swapdb|flushdb|flush-before-load", kReplicas),
    IdleEnum("propagation-error-behavior", "ignore", "ignore|panic|panic-on-replicas", kReplicas),
    Bool("dual-channel-replication-enabled", "", "no", kReplicas),
    IdleBytes("replica-full-sync-buffer-limit", "", "0", kReplicas),
    Bool("repl-rdb-channel", "", "yes", kReplicas),
    Bool("repl-mptcp", "", "no", kReplicas, kFixed),

    IdleText("cluster-config-file", "", "nodes.conf", kClusters, kFixed),
    Number("cluster-node-timeout", "", "15000", kClusters, {0, kUnbounded}),
    Number("cluster-replica-validity-factor", "cluster-slave-validity-factor", "10", kClusters),
    Number("cluster-migration-barrier", "", "1", kClusters),
    Bool("cluster-allow-replica-migration", "", "yes", kClusters),
    Bool("cluster-require-full-coverage", "", "yes", kClusters),
    Bool("cluster-replica-no-failover", "cluster-slave-no-failover", "no", kClusters),
    Bool("cluster-allow-reads-when-down", "", "no", kClusters),
    Bool("cluster-allow-pubsubshard-when-down", "", "yes", kClusters),
    IdleBytes("cluster-link-sendbuf-limit", "", "0", kClusters),
    IdleText("cluster-announce-hostname", "", "", kClusters),
    IdleText("cluster-announce-human-nodename", "", "", kClusters),
    Number("cluster-announce-port", "", "0", kClusters, {0, 65535}),
    Number("cluster-announce-tls-port", "", "0", kClusters, {0, 65535}),
    Number("cluster-announce-bus-port", "", "0", kClusters, {0, 65535}),
    IdleEnum("cluster-preferred-endpoint-type", "ip", "ip|hostname|unknown-endpoint", kClusters),
    IdleText("cluster-announce-client-ipv4", "", "", kClusters),
    IdleText("cluster-announce-client-ipv6", "", "", kClusters),
    Number("cluster-announce-client-port", "", "0", kClusters, {0, 65535}),
    Number("cluster-announce-client-tls-port", "", "0", kClusters, {0, 65535}),
    Number("cluster-blacklist-ttl", "", "60", kClusters, {0, kUnbounded}),
    Number("cluster-manual-failover-timeout", "", "5000", kClusters, {1, kIntMax}),
    IdleEnum("cluster-config-save-behavior", "sync", "sync|best-effort", kClusters),
    Number("cluster-slot-migration-log-max-len", "", "1000", kClusters, {0, kUnbounded}),
    IdleBytes("cluster-slot-migration-handoff-max-lag-bytes", "", "1mb", kClusters),
    Number("cluster-slot-migration-write-pause-timeout", "", "10000", kClusters, {0, kUnbounded}),
    Number("cluster-slot-migration-max-archived-tasks", "", "32", kClusters, {1, kIntMax}),
    Number("cluster-slot-migration-sync-buffer-drain-timeout", "", "60000", kClusters, {0, kUnbounded}),
    Number("cluster-ping-interval", "", "0", kClusters, {0, kUnbounded}),
    Number("cluster-message-gossip-perc", "", "10", kClusters, {1, 100}),
    IdleText("slot-migration-max-failover-repl-bytes", "", "0", kClusters),

    Number("hash-max-listpack-entries", "hash-max-ziplist-entries", "512", kEncodings, {0, kUnbounded}),
    IdleBytes("hash-max-listpack-value", "hash-max-ziplist-value", "64", kEncodings),
    Number("list-max-listpack-size", "list-max-ziplist-size", "-2", kEncodings, {kIntMin, kIntMax}),
    Number("list-compress-depth", "", "0", kEncodings),
    Number("set-max-intset-entries", "", "512", kEncodings, {0, kUnbounded}),
    Number("set-max-listpack-entries", "", "128", kEncodings, {0, kUnbounded}),
    IdleBytes("set-max-listpack-value", "", "64", kEncodings),
    Number("zset-max-listpack-entries", "zset-max-ziplist-entries", "128", kEncodings, {0, kUnbounded}),
    IdleBytes("zset-max-listpack-value", "zset-max-ziplist-value", "64", kEncodings),
    IdleBytes("hll-sparse-max-bytes", "", "3000", kEncodings),
    IdleBytes("stream-node-max-bytes", "", "4096", kEncodings),
    Number("stream-node-max-entries", "", "100", kEncodings, {0, kUnbounded}),
    Number("list-max-ziplist-entries", "", "512", kEncodings, {0, kUnbounded}),
    IdleBytes("list-max-ziplist-value", "", "64", kEncodings),
    IdleText("hash-seed", "", "", kEncodings, kFixed),

    Number("io-threads", "", "1", kMachine, {1, 256}, kFixed),
    Bool("io-threads-do-reads", "", "no", kMachine, kFixed),
    IdleText("server_cpulist", "server-cpulist", "", kMachine, kFixed),
    IdleText("bio_cpulist", "bio-cpulist", "", kMachine, kFixed),
    IdleText("aof_rewrite_cpulist", "aof-rewrite-cpulist", "", kMachine, kFixed),
    IdleText("bgsave_cpulist", "bgsave-cpulist", "", kMachine, kFixed),
    Number("hz", "", "10", kMachine),
    Bool("dynamic-hz", "", "yes", kMachine),
    Number("active-expire-effort", "", "1", kMachine, {1, 10}),
    Bool("activerehashing", "", "yes", kMachine),
    Bool("activedefrag", "", "no", kMachine),
    IdleBytes("active-defrag-ignore-bytes", "", "100mb", kMachine),
    Number("active-defrag-threshold-lower", "", "10", kMachine, {0, 1000}),
    Number("active-defrag-threshold-upper", "", "100", kMachine, {0, 1000}),
    Number("active-defrag-cycle-min", "", "1", kMachine, {1, 99}),
    Number("active-defrag-cycle-max", "", "25", kMachine, {1, 99}),
    Number("active-defrag-cycle-us", "", "500", kMachine, {0, 100000}),
    Number("active-defrag-max-scan-fields", "", "1000", kMachine, {1, kUnbounded}),
    Bool("lazyfree-lazy-expire", "", "no", kMachine),
    Bool("lazyfree-lazy-server-del", "", "no", kMachine),
    Bool("lazyfree-lazy-user-del", "", "no", kMachine),
    Bool("lazyfree-lazy-user-flush", "", "no", kMachine),
    Bool("jemalloc-bg-thread", "", "yes", kMachine),
    Bool("disable-thp", "", "yes", kMachine, kFixed),
    IdleEnum("oom-score-adj", "no", "no|yes|relative|absolute", kMachine),
    IdleText("oom-score-adj-values", "", "0 200 800", kMachine),
    Number("max-new-connections-per-cycle", "", "10", kMachine, {1, 1000}),
    Number("max-new-tls-connections-per-cycle", "", "1", kMachine, {1, 1000}),
    Number("events-per-io-thread", "", "2", kMachine),
    Number("prefetch-batch-max-size", "", "16", kMachine, {0, 128}),
    Bool("io-threads-always-active", "", "no", kMachine),
    Number("min-io-threads-avoid-copy-reply", "", "7", kMachine),
    Number("min-string-size-avoid-copy-reply", "", "16384", kMachine),
    Number("min-string-size-avoid-copy-reply-threaded", "", "65536", kMachine),
    IdleBytes("loading-process-events-interval-bytes", "", "2mb", kMachine),
    Bool("lazyexpire-nested-arbitrary-keys", "", "yes", kMachine),
    Number("lookahead", "", "16", kMachine, {1, kIntMax}),

    Bool("always-show-logo", "", "no", kOfProcess, kFixed),
    Bool("set-proc-title", "", "yes", kOfProcess, kFixed),
    IdleText("proc-title-template", "", "{title} {listen-addr} {server-mode}", kOfProcess),
    Bool("crash-log-enabled", "", "yes", kOfProcess),
    Bool("crash-memcheck-enabled", "", "yes", kOfProcess),
    IdleText("ignore-warnings", "", "", kOfProcess),
    Number("shutdown-timeout", "", "10", kOfProcess),
    IdleText("shutdown-on-sigint", "", "default", kOfProcess),
    IdleText("shutdown-on-sigterm", "", "default", kOfProcess),
    IdleText("locale-collate", "", "", kOfProcess),
    Number("socket-mark-id", "", "0", kOfProcess, {0, kUnbounded}),
    IdleText("bind-source-addr", "", "", kOfProcess),
    IdleEnum("sanitize-dump-payload", "no", "no|yes|clients", kOfProcess),
    Bool("hide-user-data-from-log", "", "no", kOfProcess),
    IdleEnum("log-timestamp-format", "legacy", "legacy|iso8601|milliseconds", kOfProcess),
    Bool("extended-redis-compatibility", "", "no", kOfProcess),
    Bool("mptcp", "", "no", kOfProcess, kFixed),

    Number("rdb-key-save-delay", "", "0", kOfTests, {kIntMin, kIntMax}),
    Number("key-load-delay", "", "0", kOfTests, {kIntMin, kIntMax}),
    Number("watchdog-period", "", "0", kOfTests),
    Bool("use-exit-on-panic", "", "no", kOfTests),
    Bool("enable-debug-assert", "", "no", kOfTests),
    IdleText("debug-context", "", "", kOfTests),

    IdleText("tls-dh-params-file", "", "", kTlsDetails),
    Bool("tls-session-caching", "", "yes", kTlsDetails),
    Number("tls-session-cache-size", "", "20480", kTlsDetails),
    Number("tls-session-cache-timeout", "", "300", kTlsDetails),
    Bool("tls-replication", "", "no", kTlsDetails),

    Bool("lua-replicate-commands", "", "yes", kNotYet),
    IdleEnum("enable-module-command", "no", "no|yes|local", kNotYet, kFixed),
    IdleEnum("enable-protected-configs", "no", "no|yes|local", kNotYet, kFixed),
    Bool("lua-enable-insecure-api", "", "no", kNotYet),
    Bool("lua-enable-deprecated-api", "", "no", kNotYet),
    Bool("gopher-enabled", "", "no", kNotYet),
    IdleText("availability-zone", "", "", kNotYet),
    Number("slowlog-entry-max-argc", "", "32", kNotYet, {2, kIntMax}),
    Number("slowlog-entry-max-string-len", "", "128", kNotYet, {1, kUnbounded}),
    IdleText("cluster-slot-stats-enabled", "", "no", kNotYet),
    Number("cluster-compatibility-sample-ratio", "", "0", kNotYet, {0, 100}),
    Bool("key-memory-histograms", "", "no", kNotYet),
    Number("array-slice-size", "", "4096", kNotYet, {256, 65536}),
    Number("array-sparse-kmax", "", "10", kNotYet, {0, 256}),
    Number("array-sparse-kmin", "", "5", kNotYet, {0, 256}),
    Number("stream-idmp-duration", "", "100", kNotYet, {1, 86400}),
    Number("stream-idmp-maxsize", "", "100", kNotYet, {1, 10000}),
    IdleText("bf-error-rate", "", "0.01", kNotYet),
    Number("bf-initial-size", "", "100", kNotYet, {1, 1 << 30}),
    Number("bf-expansion-factor", "", "2", kNotYet, {0, 32768}),
    Bool("vset-force-single-threaded-execution", "", "no", kNotYet),
    IdleText("rdma-bind", "", "", kNotYet),
    Number("rdma-completion-vector", "", "-1", kNotYet, {-1, kIntMax}, kFixed),
    IdleBytes("rdma-rx-size", "", "1mb", kNotYet),
    IdleEnum("rdma-port", "0", "0", kNotYet),
    IdleEnum("tls-auth-clients-user", "off", "off", kNotYet),
    IdleEnum("import-mode", "no", "no", kNotYet),
    IdleEnum("cluster-databases", "1", "1", kNotYet, kFixed),
};

constexpr std::array kRefused = {
    RefusedSetting{"replicaof", "slaveof",
                   "Kindred cannot be a replica of Redis: to add this node to a Kindred cluster, remove the line and set join", "no one"},
    RefusedSetting{"loadmodule", "", "no module can be loaded; JSON and Bloom filters are built in, and other modules' commands would be missing"},
    RefusedSetting{"sentinel", "", "Kindred needs no Sentinel; for Sentinel clients, set sentinel-port"},
    RefusedSetting{"tls-auth-clients-user", "",
                   "certificates do not select a user, so the client would be the default user", "off"},
    RefusedSetting{"import-mode", "", "keys would still expire and be evicted", "no"},
    RefusedSetting{"cluster-databases", "", "the cluster port has database 0 only", "1"},
    RefusedSetting{"rdma-port", "", "clients cannot connect by RDMA", "0"},
};
// clang-format on

}  // namespace

std::span<const OptionRow> IdleOptionRows() { return kIdleRows; }

std::span<const RefusedSetting> RefusedSettings() { return kRefused; }

}  // namespace kindred

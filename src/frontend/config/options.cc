#include "config/options.h"

#include <algorithm>
#include <array>
#include <limits>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/number.h"
#include "base/saved_text.h"
#include "command/consistency.h"
#include "command/redis_version.h"
#include "config/buffer_limits.h"
#include "config/byte_size.h"
#include "config/event_classes.h"
#include "config/idle_options.h"
#include "config/percentiles.h"
#include "fmt/format.h"
#include "topology/topology.h"

namespace kindred {
namespace {

constexpr int64_t kKiB = 1024;
constexpr int64_t kMiB = 1024 * kKiB;
constexpr int64_t kGiB = 1024 * kMiB;
constexpr int64_t kNoMax = std::numeric_limits<int64_t>::max();

struct Bounds {
  int64_t min = 0;
  int64_t max = 0;
};

constexpr bool kRunTime = true;
constexpr bool kAtStart = false;

constexpr OptionRow Integer(std::string_view name, std::string_view default_text, Bounds bounds,
                            OptionSection section, bool run_time, std::string_view doc) {
  return {name,     "", OptionType::kInteger, default_text, bounds.min, bounds.max, "", section,
          run_time, doc};
}

constexpr OptionRow Bytes(std::string_view name, std::string_view alias,
                          std::string_view default_text, Bounds bounds, OptionSection section,
                          bool run_time, std::string_view doc) {
  return {name, alias,   OptionType::kBytes, default_text, bounds.min, bounds.max,
          "",   section, run_time,           doc};
}

constexpr OptionRow Text(std::string_view name, std::string_view default_text,
                         OptionSection section, std::string_view doc) {
  return {name, "", OptionType::kText, default_text, 0, 0, "", section, kAtStart, doc};
}

// A text that CONFIG SET may change.
constexpr OptionRow Changeable(std::string_view name, OptionSection section, std::string_view doc) {
  return {name, "", OptionType::kText, "", 0, 0, "", section, kRunTime, doc};
}

constexpr OptionRow Enum(std::string_view name, std::string_view alias,
                         std::string_view default_text, std::string_view values,
                         OptionSection section, bool run_time, std::string_view doc) {
  return {name, alias, OptionType::kEnum, default_text, 0, 0, values, section, run_time, doc};
}

constexpr OptionRow QuorumLevel(std::string_view name, std::string_view default_text,
                                std::string_view doc) {
  return {name, "", OptionType::kLevel,      default_text, 0,
          0,    "", OptionSection::kCluster, kRunTime,     doc};
}

constexpr OptionRow Special(std::string_view name, OptionType type, std::string_view default_text,
                            OptionSection section, std::string_view doc) {
  return {name, "", type, default_text, 0, 0, "", section, kRunTime, doc};
}

constexpr auto kNetwork = OptionSection::kNetwork;
constexpr auto kSecurity = OptionSection::kSecurity;
constexpr auto kTls = OptionSection::kTls;
constexpr auto kCluster = OptionSection::kCluster;
constexpr auto kStorage = OptionSection::kStorage;
constexpr auto kLog = OptionSection::kLog;
constexpr auto kProcess = OptionSection::kProcess;

// clang-format off
constexpr std::array kRows = {
    Integer("port", "6379", {0, 65535}, kNetwork, kAtStart,
            "The standalone port, where the cluster looks like one Redis with all keys; 0 means TLS clients only."),
    Integer("cluster-port", "0", {0, 65535}, kNetwork, kAtStart,
            "The cluster port, for Redis Cluster clients; 0 means port + 100, or none if port is 0."),
    Integer("peer-port", "0", {0, 65535}, kNetwork, kAtStart,
            "The port for connections from other nodes; 0 means port + 200, or tls-port + 200 if port is 0."),
    Integer("http-port", "0", {0, 65535}, kNetwork, kAtStart,
            "The HTTP port; 0 means port + 300, or tls-port + 300 if port is 0, and the node then "
            "starts without HTTP if that port is taken."),
    OptionRow{"http-enabled", "", OptionType::kBool, "yes", 0, 0, "", kNetwork, kAtStart,
              "Whether the node listens on http-port."},
    Text("http-hosts", "", kNetwork,
         "Host names that HTTP requests may be addressed to, as glob patterns separated by spaces. "
         "IP addresses, localhost, advertise-host and the names in bind are always allowed."),
    Integer("sentinel-port", "0", {0, 65535}, kNetwork, kAtStart,
            "The port for Redis Sentinel clients; 0 means none."),
    Text("sentinel-name", "mymaster", kNetwork,
         "The master name that Sentinel clients ask for; use the same on all nodes."),
    Enum("replica-roles", "", "auto", "auto|all|none", kNetwork, kAtStart,
         "Which clients are shown replicas: StackExchange.Redis through Sentinel and Lettuce on the "
         "cluster port (auto), also all clients of the standalone port (all), or none."),
    Text("redis-version", kDefaultRedisVersion, kNetwork,
         "The Redis version that INFO, HELLO and scripts report; it changes no command."),
    Text("bind", "127.0.0.1 -::1", kNetwork,
         "Addresses to listen on, separated by spaces; an address with a leading \"-\" is skipped if unavailable."),
    OptionRow{"advertise-host", "cluster-announce-ip", OptionType::kText, "", 0, 0, "", kNetwork,
              kAtStart,
              "The address announced to clients and other nodes. Empty means the first address in bind; if that is a wildcard and cluster-secret-file is set, one of this machine's addresses."},
    Text("unixsocket", "", kNetwork,
         "The path of an additional Unix socket for clients; empty means none."),
    Integer("unixsocketperm", "0", {0, 777}, kNetwork, kAtStart,
            "The permissions of unixsocket in octal, such as 770; 0 uses the umask."),
    Text("unixsocketgroup", "", kNetwork,
         "The name of the group that owns unixsocket; empty means the group of the process."),
    Integer("threads", "0", {0, 256}, kNetwork, kAtStart,
            "The number of event-loop threads; 0 means one for each core allowed by the CPU affinity and the cgroup quota, but at most one for each 128 MiB of memory."),
    Integer("maxclients", "10000", {1, 1000000}, kNetwork, kRunTime,
            "The maximum number of client connections; further ones get an error and are closed."),
    Integer("timeout", "0", {0, 2147483647}, kNetwork, kRunTime,
            "Seconds after which an idle client is disconnected; 0 means never."),
    Integer("tcp-keepalive", "300", {0, 2147483647}, kNetwork, kRunTime,
            "Idle seconds before TCP keepalive probes are sent; 0 disables them."),
    Integer("tcp-backlog", "511", {1, 65535}, kNetwork, kAtStart,
            "The length of the queue of connections waiting to be accepted."),
    Special("client-output-buffer-limit", OptionType::kBufferLimits,
            "normal 0 0 0 slave 268435456 67108864 60 pubsub 33554432 8388608 60", kNetwork,
            "Limits on unsent replies, as CLASS HARD SOFT SECONDS. A client is disconnected above HARD, or after SECONDS above SOFT; 0 means no limit. Subscribers are in the class pubsub."),
    Special("maxmemory-clients", OptionType::kShare, "25%", kNetwork,
            "Memory for the input and output buffers of all clients: a size, or a percentage of the machine's or cgroup's memory. Above it, the clients that use most are disconnected; 0 means no limit."),
    Special("notify-keyspace-events", OptionType::kEvents, "", kNetwork,
            "The keyspace notifications to publish, on channels such as __keyevent@0__:expired, as Redis's event flags; KEA selects nearly all. Setting it on one node applies it to the whole cluster."),
    Integer("tracking-table-max-keys", "1000000", {0, kNoMax}, kNetwork, kRunTime,
            "The maximum number of keys remembered for CLIENT TRACKING; 0 means no limit."),
    Bytes("client-query-buffer-limit", "", "1gb", {kMiB, kNoMax}, kNetwork, kRunTime,
          "A connection that sends a longer command is closed; changes apply to new connections."),
    Bytes("proto-max-bulk-len", "max-value-bytes", "512mb", {kKiB, 4 * kGiB - 1}, kNetwork,
          kAtStart, "The maximum size of a value or a single argument."),

    OptionRow{"protected-mode", "", OptionType::kBool, "yes", 0, 0, "", kSecurity, kRunTime,
              "Refuse clients from other machines as long as the default user needs no password."},
    OptionRow{"requirepass", "", OptionType::kText, "", 0, 0, "", kSecurity, kRunTime,
              "The default user's password, for the whole cluster. At startup it is applied only if it is not empty and this node has not applied it before."},
    Text("aclfile", "", kSecurity,
         "The file for ACL SAVE and ACL LOAD, also loaded at startup if it was edited; empty means users.acl in dir."),
    Enum("acl-pubsub-default", "", "resetchannels", "allchannels|resetchannels", kSecurity, kRunTime,
         "The initial channel permissions of a user created or reset on this node: all channels, or none."),
    Integer("acllog-max-len", "128", {0, 100000}, kSecurity, kRunTime,
            "The maximum number of entries in ACL LOG."),

    Integer("tls-port", "0", {0, 65535}, kTls, kAtStart,
            "The standalone port for TLS clients; 0 means none."),
    Integer("tls-cluster-port", "0", {0, 65535}, kTls, kAtStart,
            "The cluster port for TLS clients; 0 means none."),
    Enum("http-tls", "", "auto", "auto|yes|no", kTls, kAtStart,
         "Whether http-port uses HTTPS; auto means yes if tls-port or tls-cluster-port is set. The health checks also answer plain HTTP."),
    Changeable("tls-cert-file", kTls,
               "The server's certificate chain, as PEM. Setting this or any of the following TLS options reloads all TLS files."),
    Changeable("tls-key-file", kTls, "The certificate's private key, as PEM."),
    Changeable("tls-key-file-pass", kTls, "The passphrase of the key, if it has one."),
    Changeable("tls-client-cert-file", kTls,
               "The certificate chain that this node shows when it dials another; by default tls-cert-file."),
    Changeable("tls-client-key-file", kTls, "That certificate's private key, as PEM."),
    Changeable("tls-client-key-file-pass", kTls, "The passphrase of that key, if it has one."),
    Changeable("tls-ca-cert-file", kTls,
               "The CA certificates used to verify clients and peers, as PEM."),
    Changeable("tls-ca-cert-dir", kTls,
               "A directory of CA certificates, named by their hashes (openssl rehash)."),
    Enum("tls-auth-clients", "", "yes", "no|yes|optional", kTls, kRunTime,
         "Whether clients must present a certificate; optional verifies one if it is presented."),
    Enum("tls-cluster", "", "auto", "auto|yes|no", kTls, kAtStart,
         "Mutual TLS between nodes. With auto, a node that has TLS for clients prefers it, and requires it once the upgrade is finalized and all members have linked by it."),
    Changeable("tls-protocols", kTls,
               "The enabled versions, TLSv1.2 and TLSv1.3, separated by a space; empty means both."),
    Changeable("tls-ciphers", kTls, "The TLS 1.2 ciphers, in OpenSSL's syntax; empty means OpenSSL's default."),
    Changeable("tls-ciphersuites", kTls, "The TLS 1.3 cipher suites; empty means OpenSSL's default."),
    OptionRow{"tls-prefer-server-ciphers", "", OptionType::kBool, "no", 0, 0, "", kTls, kRunTime,
              "Choose the cipher by the server's order of preference, not the client's."},
    Integer("tls-auto-reload-interval", "0", {0, INT32_MAX}, kTls, kRunTime,
            "Seconds between checks of the TLS files, which are reloaded if they have changed; 0 means never."),

    Text("join", "", kCluster,
         "Seed nodes as HOST:PEERPORT, separated by commas; use the same list on all nodes. The node joins their cluster, or creates one with them. A restarting member needs it only if all other addresses have changed."),
    Integer("join-nodes", "0", {0, 1000}, kCluster, kAtStart,
            "The number of nodes in a new cluster, if a name in join resolves to several; 0 means the number of addresses in join."),
    Enum("join-quorum", "", "all", "all|majority", kCluster, kAtStart,
         "How many of the nodes in join must be up to create a cluster. With majority, empty nodes can create a second one while the members are down or cut off."),
    // The default exceeds the gap between two attempts to connect (network/dialed_link.h).
    Integer("join-delay-ms", "2000", {0, 3600000}, kCluster, kAtStart,
            "How long an empty node waits for a member of an existing cluster to dial it, before it helps to create a new one."),
    Integer("join-timeout", "240", {0, 86400}, kCluster, kAtStart,
            "Seconds after which a node that has found no cluster exits; 0 means never. Until then clients get -LOADING."),
    Text("replace", "", kCluster,
         "The id, or id prefix, of a node with a lost disk that this node replaces. It needs an empty dir, and is unnecessary at the old node's address."),
    OptionRow{"cluster-enabled", "", OptionType::kBool, "no", 0, 0, "", kCluster, kAtStart,
              "Swap the two client ports: port becomes the cluster port, as in Redis, and port + 100 the standalone port."},
    Integer("replicas", "3", {1, 7}, kCluster, kAtStart,
            "N: the number of nodes that store each key; a smaller cluster stores it on every node."),
    QuorumLevel("write-quorum", kAutoLevel,
          "W: how many replicas must store a write durably before the reply: 1 to N, ONE, QUORUM, LOCAL_QUORUM, ALL, or auto (a majority of N); changes apply to new connections."),
    OptionRow{"min-replicas-to-write", "min-slaves-to-write", OptionType::kInteger, "0", 0,
              std::numeric_limits<int32_t>::max(), "", kCluster, kRunTime,
              "Writes get -NOREPLICAS unless this many replicas of the key are alive besides its primary."},
    QuorumLevel("read-quorum", kAutoLevel,
          "R: how many replicas must answer a read: 1 to N, ONE, QUORUM, LOCAL_QUORUM, ALL, or auto (a majority of N); changes apply to new connections."),
    Integer("vnodes", "1024", {1, 16384}, kCluster, kAtStart,
            "The number of virtual nodes (slot ranges placed as a unit), a power of two; fixed when the cluster is created."),
    Changeable("colocate", kCluster,
               "Key prefix patterns, separated by spaces, such as bull:*: for BullMQ. Keys with the same matching prefix share a slot, which makes transactions and scripts on them faster. The setting is cluster-wide, is read when the cluster is created, and can change only if no stored key would change slots."),
    Text("zone", "", kCluster,
         "This node's site or rack; the replicas of a key are spread evenly over the zones."),
    Integer("weight", "1", {1, kWeightMax}, kCluster, kAtStart,
            "This node's share of the data, relative to the other nodes' weights."),
    Text("cluster-secret-file", "", kCluster,
         "A file with the shared secret that authenticates nodes; without one, peers are accepted from this machine only."),
    Text("cluster-secret-secondary-file", "", kCluster,
         "A file with a second secret that is accepted from other nodes, for rotating the secret."),
    Enum("atomic-multi-key", "", "auto", "auto|yes|no", kCluster, kRunTime,
         "MSET, MGET, DEL and their like are atomic, unless a client needs a sloppy quorum or reads "
         "more than a majority (auto), or even then (yes). With no they run key by key, which is faster."),
    Enum("pipeline-order", "", "auto", "auto|strict|slot", kCluster, kRunTime,
         "Which pipelined commands of a connection take effect in their order: all (strict), or those on one slot, "
         "transactions, scripts and pushes, which is faster (slot). With auto, the standalone port is strict and the cluster port is not."),
    OptionRow{"sloppy-quorum", "", OptionType::kBool, "no", 0, 0, "", kCluster, kRunTime,
              "Serve plain reads and writes of a key without a majority from fallback nodes. Reads can then be stale, and writes can conflict; changes apply to new connections."},
    Integer("request-timeout-ms", "1000", {10, 600000}, kCluster, kRunTime,
            "A request fails with NOQUORUM when its replicas are silent for this long. While they respond, it may take 30 times as long."),
    OptionRow{"busy-reply-threshold", "lua-time-limit", OptionType::kInteger, "5000", 0,
              1'000'000'000, "", kCluster, kRunTime,
              "Milliseconds after which a script counts as stuck; SCRIPT KILL stops stuck scripts first. If it is below 5000, a stuck script without keys makes its node answer -BUSY."},
    OptionRow{"strict-transactions", "", OptionType::kBool, "no", 0, 0, "", kCluster, kRunTime,
              "Obsolete and ignored: transactions are atomic across slots."},
    Integer("heartbeat-ms", "250", {10, 60000}, kCluster, kAtStart,
            "Milliseconds between heartbeats."),
    Integer("suspect-after-ms", "600", {20, 600000}, kCluster, kAtStart,
            "Milliseconds of silence after which a peer is suspect, and requests go to other replicas."),
    Integer("grant-ms", "2000", {100, 60000}, kCluster, kAtStart,
            "The duration of the write lease that a primary requests from its replicas."),
    Integer("read-lease-ms", "60", {0, 100}, kCluster, kAtStart,
            "The duration of read leases, which let a replica answer reads without contacting others. They assume that clocks run at about the same rate; 0 disables them."),
    Integer("anti-entropy-interval", "600", {0, 31536000}, kCluster, kAtStart,
            "Seconds between anti-entropy runs, which compare and repair all replicas. Writes known to be missed are repaired at once; 0 disables both."),
    Integer("remove-dead-after", "0", {0, 31536000}, kCluster, kRunTime,
            "Seconds after which this node votes to remove a dead member and re-replicate its keys. Removal needs a majority of all members, and of the replicas of its keys; 0 means never."),
    Bytes("hint-max-bytes", "", "128mb", {0, kNoMax}, kCluster, kAtStart,
          "Memory and disk space for hints: plain writes stored for unreachable replicas when a key has no majority (sloppy quorum). Further writes are refused; 0 disables sloppy quorums for all clients."),
    Integer("hint-window", "10800", {1, 31536000}, kCluster, kAtStart,
            "Seconds after which a hint is dropped if a replica also has the write; repair then copies it from there."),
    Bytes("hint-rate-bytes", "", "10mb", {1024, kNoMax}, kCluster, kAtStart,
          "Bytes of hints that this node delivers per second, once the replicas are back."),
    Bytes("move-rate-bytes", "", "1gb", {1024, kNoMax}, kCluster, kRunTime,
          "Bytes per second that a node receives during rebalancing, after losing its disk, or when it streams a range that it has missed."),
    Integer("max-clock-drift-ms", "60000", {100, 3600000}, kCluster, kAtStart,
            "A node whose clock differs from the others' by more than this is excluded from quorums."),

    Text("dir", "data", kStorage, "The node's data directory."),
    Text("dbfilename", "dump.rdb", kStorage,
         "The RDB file in dir that SAVE and BGSAVE write, with the keys of the whole cluster; if it is empty, they fail."),
    OptionRow{"import-own-dump", "", OptionType::kBool, "no", 0, 0, "", kStorage, kAtStart,
              "Whether a node without data imports dbfilename also if Kindred has written it. Such a file lacks all writes since it was saved."},
    Integer("scrub-interval", "604800", {0, 31536000}, kStorage, kAtStart,
            "Seconds in which a node reads all its files and records once, to find damage; 0 means never."),
    Enum("appendfsync", "", "always", "always|everysec|no", kStorage, kRunTime,
         "When writes are synced to disk: before the reply (always), every second (everysec), or when the operating system decides (no). A redis.conf cannot relax it."),
    Integer("sync-interval-ms", "0", {0, 20}, kStorage, kAtStart,
            "With appendfsync always, the least time between two syncs, unless many writes are waiting. A few milliseconds save CPU time and disk writes under a steady load, but slow down clients that wait for each reply."),
    OptionRow{"cache-bytes", "", OptionType::kShare, "33%", kMiB, kNoMax, "", kStorage, kAtStart,
              "Memory for the record cache, the block cache and the write buffers together: a size, or a percentage of the machine's or cgroup's memory (then at least 256mb)."},
    Bytes("collection-page-bytes", "", "2kb", {64, 65536}, kStorage, kAtStart,
          "The size of the pages into which large hashes, lists, sets, sorted sets and streams are "
          "split. It may be changed at any start; existing pages stay readable."),
    Bytes("maxmemory", "", "0", {0, kNoMax}, kStorage, kRunTime,
          "The limit on this node's data on disk. Above it, keys are evicted or commands that add data are refused; 0 means no limit."),
    Enum("maxmemory-policy", "", "noeviction",
         "volatile-lru|volatile-lfu|volatile-random|volatile-ttl|allkeys-lru|allkeys-lfu|"
         "allkeys-random|noeviction", kStorage, kRunTime,
         "Which keys to evict, among all (allkeys) or those with a TTL (volatile): least recently used (lru), least frequently used (lfu), random, or next to expire (ttl)."),
    Integer("maxmemory-samples", "5", {1, 2147483647}, kStorage, kRunTime,
            "The number of keys sampled for each eviction; more is more accurate and slower."),
    Integer("lfu-log-factor", "10", {0, 2147483647}, kStorage, kRunTime,
            "How slowly a key's LFU counter grows towards its maximum of 255."),
    Integer("lfu-decay-time", "1", {0, 2147483647}, kStorage, kRunTime,
            "Idle minutes after which a key's LFU counter drops by one; 0 means never."),
    Integer("databases", "16", {1, 16}, kStorage, kAtStart,
            "The number of databases that clients expect; the standalone port always has 16."),
    OptionRow{"appendonly", "", OptionType::kBool, "yes", 0, 0, "", kStorage, kRunTime,
              "Whether the first start in the dir of a Redis prefers its AOF to its RDB file. Writes are logged and synced either way."},

    Enum("loglevel", "log-level", "notice", "debug|verbose|notice|warning|nothing", kLog, kRunTime,
         "The lowest severity that is logged: debug, verbose, notice, warning or nothing."),
    Text("logfile", "", kLog, "The log file; empty means standard error."),
    Enum("log-format", "", "legacy", "legacy|logfmt|json", kLog, kRunTime,
         "The form of the log's lines: plain text (legacy), name=value pairs (logfmt), or one JSON object each (json)."),
    OptionRow{"audit-log", "", OptionType::kBool, "yes", 0, 0, "", kLog, kAtStart,
              "Log failed logins and administrative commands, with their user, address and outcome, at any loglevel."},
    OptionRow{"syslog-enabled", "", OptionType::kBool, "no", 0, 0, "", kLog, kAtStart,
              "Also send the log to syslog."},
    Text("syslog-ident", "redis", kLog, "The program name in syslog."),
    Enum("syslog-facility", "", "local0",
         "user|local0|local1|local2|local3|local4|local5|local6|local7", kLog, kAtStart,
         "The facility of syslog messages."),
    OptionRow{"slowlog-log-slower-than", "commandlog-execution-slower-than", OptionType::kInteger,
              "10000", -1, kNoMax, "", kLog, kRunTime,
              "Commands that take at least this many microseconds enter the slow log; 0 logs all, -1 none."},
    OptionRow{"slowlog-max-len", "commandlog-slow-execution-max-len", OptionType::kInteger, "128",
              0, kNoMax, "", kLog, kRunTime, "How many commands the slow log keeps."},
    Integer("commandlog-request-larger-than", "1048576", {-1, kNoMax}, kLog, kRunTime,
            "Commands of at least this many bytes enter the log of large requests; -1 logs none."),
    Integer("commandlog-large-request-max-len", "128", {0, kNoMax}, kLog, kRunTime,
            "How many commands the log of large requests keeps."),
    Integer("commandlog-reply-larger-than", "1048576", {-1, kNoMax}, kLog, kRunTime,
            "Commands whose reply has at least this many bytes enter the log of large replies; -1 logs none."),
    Integer("commandlog-large-reply-max-len", "128", {0, kNoMax}, kLog, kRunTime,
            "How many commands the log of large replies keeps."),
    Integer("latency-monitor-threshold", "0", {0, kNoMax}, kLog, kRunTime,
            "Events that take at least this many milliseconds are recorded for LATENCY; 0 records none."),
    OptionRow{"latency-tracking", "", OptionType::kBool, "yes", 0, 0, "", kLog, kRunTime,
              "Keep a latency histogram for each command."},
    Special("latency-tracking-info-percentiles", OptionType::kPercentiles, "50 99 99.9", kLog,
            "The latency percentiles that INFO shows for each command."),
    Enum("enable-debug-command", "", "local", "no|yes|local", kLog, kAtStart,
         "Which clients may use DEBUG: none (no), all (yes), or local ones (local). No DEBUG subcommand harms the data."),

    OptionRow{"daemonize", "", OptionType::kBool, "no", 0, 0, "", kProcess, kAtStart,
              "Run in the background; the command returns when the node is ready, or reports why it failed."},
    Enum("supervised", "", "no", "upstart|systemd|auto|no", kProcess, kAtStart,
         "Any value but no disables daemonize under a service manager. Readiness is reported to the manager in either case."),
    Text("pidfile", "", kProcess, "The file to write the process id to; empty means none."),
};
// clang-format on

size_t EditDistance(std::string_view a, std::string_view b) {
  std::vector<size_t> row(b.size() + 1);
  for (size_t j = 0; j <= b.size(); ++j) row[j] = j;
  for (size_t i = 0; i < a.size(); ++i) {
    size_t diagonal = row[0];
    row[0] = i + 1;
    for (size_t j = 0; j < b.size(); ++j) {
      size_t changed = diagonal + (a[i] == b[j] ? 0 : 1);
      diagonal = row[j + 1];
      row[j + 1] = std::min({changed, row[j] + 1, row[j + 1] + 1});
    }
  }
  return row[b.size()];
}

std::string AsLower(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = absl::ascii_tolower(static_cast<unsigned char>(c));
  return lower;
}

std::vector<std::string> ValuesOf(const OptionRow& row) {
  return absl::StrSplit(absl::string_view(row.values.data(), row.values.size()), '|');
}

std::optional<int64_t> ParsePercent(std::string_view text) {
  if (!text.ends_with('%')) return std::nullopt;
  return ParseInt64(text.substr(0, text.size() - 1));
}

std::optional<std::string> WhyOutside(const OptionRow& row, int64_t number) {
  if (number >= row.min && number <= row.max) return std::nullopt;
  return fmt::format("argument must be between {} and {} inclusive", row.min, row.max);
}

}  // namespace

std::span<const OptionRow> OptionRows() { return kRows; }

const std::vector<const OptionRow*>& AllOptions() {
  static const auto* const all = [] {
    auto* rows = new std::vector<const OptionRow*>;
    for (const OptionRow& row : OptionRows()) rows->push_back(&row);
    for (const OptionRow& row : IdleOptionRows()) rows->push_back(&row);
    return rows;
  }();
  return *all;
}

const OptionRow* FindOption(std::string_view name) {
  std::string lower = AsLower(name);
  for (const OptionRow* row : AllOptions()) {
    if (row->name == lower || (!row->alias.empty() && row->alias == lower)) return row;
  }
  return nullptr;
}

std::string_view NearestOption(std::string_view name) {
  // A bound on the cost, not on names: none is as long.
  std::string lower = AsLower(name.substr(0, 64));
  std::string_view nearest;
  // Of what differs by more nobody would think that it was meant.
  size_t least = 2 + lower.size() / 3;
  for (const OptionRow* row : AllOptions()) {
    for (std::string_view candidate : {row->name, row->alias}) {
      if (candidate.empty()) continue;
      size_t distance = EditDistance(lower, candidate);
      if (distance < least) {
        least = distance;
        nearest = candidate;
      }
    }
  }
  return nearest;
}

bool TakesWords(const OptionRow& row) {
  constexpr std::string_view kLists[] = {"bind",
                                         "save",
                                         "oom-score-adj-values",
                                         "replicaof",
                                         "tls-protocols",
                                         "colocate",
                                         "shutdown-on-sigint",
                                         "shutdown-on-sigterm",
                                         "cluster-slot-stats-enabled",
                                         "rdma-bind"};
  return row.type == OptionType::kBufferLimits || row.type == OptionType::kPercentiles ||
         std::find(std::begin(kLists), std::end(kLists), row.name) != std::end(kLists);
}

bool IsPassword(const OptionRow& row) {
  return row.type == OptionType::kText && (row.name.ends_with("pass") || row.name == "masterauth");
}

std::string_view SectionTitle(OptionSection section) {
  switch (section) {
    case OptionSection::kNetwork:
      return "Network";
    case OptionSection::kSecurity:
      return "Security";
    case OptionSection::kTls:
      return "TLS";
    case OptionSection::kCluster:
      return "Cluster";
    case OptionSection::kStorage:
      return "Storage";
    case OptionSection::kLog:
      return "Log";
    case OptionSection::kProcess:
      return "Process";
    case OptionSection::kIdle:
      return "Without effect";
  }
  return "";
}

std::optional<std::string> WhyRefused(const OptionRow& row, std::string_view text) {
  switch (row.type) {
    case OptionType::kInteger: {
      std::optional<int64_t> number = ParseInt64(text);
      if (!number) return "argument couldn't be parsed into an integer";
      return WhyOutside(row, *number);
    }
    case OptionType::kBytes: {
      std::optional<int64_t> number = ParseBytes(text);
      if (!number) return "argument must be a memory value";
      return WhyOutside(row, *number);
    }
    case OptionType::kShare:
      if (std::optional<int64_t> percent = ParsePercent(text); percent && *percent >= 0) {
        if (*percent <= 100) return std::nullopt;
        return "percentage argument must be less or equal to 100";
      }
      if (std::optional<int64_t> bytes = ParseBytes(text)) {
        return row.max == 0 ? std::nullopt : WhyOutside(row, *bytes);
      }
      return "argument must be a memory or percent value";
    case OptionType::kBool: {
      std::string lower = AsLower(text);
      if (lower == "yes" || lower == "no") return std::nullopt;
      return "argument must be 'yes' or 'no'";
    }
    case OptionType::kEnum: {
      std::vector<std::string> values = ValuesOf(row);
      if (std::find(values.begin(), values.end(), AsLower(text)) != values.end()) {
        return std::nullopt;
      }
      return fmt::format("argument(s) must be one of the following: {}",
                         absl::StrJoin(values, ", ", absl::StreamFormatter()));
    }
    case OptionType::kLevel:
      if (AsLower(text) == kAutoLevel) return std::nullopt;
      if (Level::Parse(text, /*local_allowed=*/false)) return std::nullopt;
      return "argument must be a number of replicas from 1, or one of ONE, QUORUM, LOCAL_QUORUM, "
             "ALL";
    case OptionType::kText:
      if (row.name == "sentinel-name" && (text.empty() || text.find_first_of(" \t") != text.npos))
        return "argument must be one word";
      if (row.name == "redis-version" && !RedisVersion::Parse(text))
        return "argument must be a version such as 7.2.4, with numbers up to 255";
      // A line end alone must not turn into no password.
      if (IsPassword(row) && !WithoutLineEnd(text).empty()) text = WithoutLineEnd(text);
      if (text.find_first_of(std::string_view("\0\r\n", 3)) == std::string_view::npos) {
        return std::nullopt;
      }
      return "argument must be one line";
    case OptionType::kPercentiles: {
      std::vector<double> percentiles;
      return ParsePercentiles(text, &percentiles);
    }
    case OptionType::kEvents:
      if (ParseEventClasses(text)) return std::nullopt;
      return "Invalid event class character. Use 'Ag$lshzxeKEtmdnoc'.";
    case OptionType::kBufferLimits:
      return BufferLimits().Change(text);
  }
  return std::nullopt;
}

int64_t OptionNumber(const OptionRow& row, std::string_view text) {
  switch (row.type) {
    case OptionType::kInteger:
      return ParseInt64(text).value();
    case OptionType::kBytes:
      return ParseBytes(text).value();
    case OptionType::kShare:
      if (std::optional<int64_t> percent = ParsePercent(text)) return -*percent;
      return ParseBytes(text).value();
    case OptionType::kBool:
      return AsLower(text) == "yes" ? 1 : 0;
    case OptionType::kEnum:
    case OptionType::kLevel:
    case OptionType::kText:
    case OptionType::kPercentiles:
    case OptionType::kEvents:
    case OptionType::kBufferLimits:
      return 0;
  }
  return 0;
}

}  // namespace kindred

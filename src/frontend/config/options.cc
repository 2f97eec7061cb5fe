#include "config/options.h"

#include <algorithm>
#include <array>
#include <limits>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/number.h"
#include "command/consistency.h"
#include "config/buffer_limits.h"
#include "config/byte_size.h"
#include "config/event_classes.h"
#include "config/idle_options.h"
#include "config/percentiles.h"
#include "fmt/format.h"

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
            "The plain face: looks like one standalone Redis that holds everything; 0 means that "
            "clients come by TLS only."),
    Integer("cluster-port", "0", {0, 65535}, kNetwork, kAtStart,
            "The cluster face, for cluster-aware clients; 0 means port + 100, or none if port is "
            "0."),
    Integer("peer-port", "0", {0, 65535}, kNetwork, kAtStart,
            "Where the other nodes connect to this one; 0 means port + 200, or tls-port + 200 if "
            "port is 0."),
    Integer("http-port", "0", {0, 65535}, kNetwork, kAtStart,
            "The HTTP port; 0 means port + 300, or tls-port + 300 if port is 0, and the node then "
            "starts without HTTP if that port is taken."),
    OptionRow{"http-enabled", "", OptionType::kBool, "yes", 0, 0, "", kNetwork, kAtStart,
              "Whether the node listens on http-port."},
    Text("http-hosts", "", kNetwork,
         "Host names that HTTP requests may be addressed to, as glob patterns separated by spaces. "
         "IP addresses, localhost, advertise-host and the names in bind are always allowed."),
    Integer("sentinel-port", "0", {0, 65535}, kNetwork, kAtStart,
            "Where clients of Redis Sentinel ask which node to connect to; 0 means none."),
    Text("sentinel-name", "mymaster", kNetwork,
         "The name of the master that those clients ask for; the same on all nodes."),
    Text("bind", "127.0.0.1 -::1", kNetwork,
         "Addresses to listen on, separated by spaces; one after a \"-\" may be missing on this "
         "machine."),
    OptionRow{"advertise-host", "cluster-announce-ip", OptionType::kText, "", 0, 0, "", kNetwork,
              kAtStart,
              "The address that clients and other nodes are told; empty means the first of bind, or "
              "where that is all addresses, and there is a cluster-secret-file, one of this "
              "machine's."},
    Text("unixsocket", "", kNetwork,
         "A Unix socket for clients on this machine, beside the port; empty means none."),
    Integer("unixsocketperm", "0", {0, 777}, kNetwork, kAtStart,
            "The permissions of unixsocket as chmod has them, such as 770; 0 leaves them to the "
            "umask."),
    Text("unixsocketgroup", "", kNetwork,
         "The group that unixsocket belongs to, by name; empty means that of the process."),
    Integer("threads", "0", {0, 256}, kNetwork, kAtStart,
            "Loops that serve connections, each on its own thread; 0 means one for each core that "
            "the process may use, by its CPU affinity and the quota of its control group."),
    Integer("maxclients", "10000", {1, 1000000}, kNetwork, kRunTime,
            "Connections beyond this number are told so and closed."),
    Integer("timeout", "0", {0, 2147483647}, kNetwork, kRunTime,
            "Seconds after which a silent client is disconnected; 0 means never."),
    Integer("tcp-keepalive", "300", {0, 2147483647}, kNetwork, kRunTime,
            "Seconds of silence before TCP asks whether the client is still there; 0 means never."),
    Integer("tcp-backlog", "511", {1, 65535}, kNetwork, kAtStart,
            "Connections that may wait to be accepted."),
    Special("client-output-buffer-limit", OptionType::kBufferLimits,
            "normal 0 0 0 slave 268435456 67108864 60 pubsub 33554432 8388608 60", kNetwork,
            "A client for which more than the first size waits to be taken is disconnected, as is "
            "one for which more than the second waits for so many seconds; 0 means no limit. "
            "A client that has subscribed to something is of the class pubsub."),
    Special("maxmemory-clients", OptionType::kShare, "25%", kNetwork,
            "Memory for all clients' commands that have not run and replies that they have not "
            "taken: a size, or a part of what the machine, or the control group, has. Beyond it, "
            "those that hold most are disconnected; 0 means no limit."),
    Special("notify-keyspace-events", OptionType::kEvents, "", kNetwork,
            "Which changes of keys clients may subscribe to, on channels such as "
            "__keyevent@0__:expired: letters as in Redis, KEA for nearly all. What one node is told "
            "holds for the keys and the clients of all."),
    Integer("tracking-table-max-keys", "1000000", {0, kNoMax}, kNetwork, kRunTime,
            "Of so many keys it is remembered which clients keep copies (CLIENT TRACKING); 0 means "
            "no limit."),
    Bytes("client-query-buffer-limit", "", "1gb", {kMiB, kNoMax}, kNetwork, kRunTime,
          "A connection that sends a longer command is closed; holds for new connections."),
    Bytes("proto-max-bulk-len", "max-value-bytes", "512mb", {kKiB, 4 * kGiB - 1}, kNetwork,
          kAtStart, "The longest value, and the longest single argument."),

    OptionRow{"protected-mode", "", OptionType::kBool, "yes", 0, 0, "", kSecurity, kRunTime,
              "Refuse clients from other machines as long as the default user needs no password."},
    OptionRow{"requirepass", "", OptionType::kText, "", 0, 0, "", kSecurity, kRunTime,
              "The default user's password, for the whole cluster; heeded at a start if this node "
              "has not heeded it before, and empty changes nothing then."},
    Text("aclfile", "", kSecurity,
         "The file of ACL SAVE and ACL LOAD, loaded at a start if it was edited since; empty means "
         "users.acl in dir."),
    Enum("acl-pubsub-default", "", "resetchannels", "allchannels|resetchannels", kSecurity, kRunTime,
         "Which channels a user may use who is created or reset at this node, before any rule "
         "about channels: all, or none."),
    Integer("acllog-max-len", "128", {0, 100000}, kSecurity, kRunTime,
            "How many denials ACL LOG remembers."),

    Integer("tls-port", "0", {0, 65535}, kTls, kAtStart,
            "The plain face for clients that speak TLS; 0 means none."),
    Integer("tls-cluster-port", "0", {0, 65535}, kTls, kAtStart,
            "The cluster face for clients that speak TLS; 0 means none."),
    Enum("http-tls", "", "auto", "auto|yes|no", kTls, kAtStart,
         "Whether http-port speaks HTTPS; auto means that it does if tls-port or tls-cluster-port "
         "is set."),
    Changeable("tls-cert-file", kTls,
               "This server's certificate, and what lies between it and its CA's, as PEM; setting "
               "it, or any of the options that follow, reads all files again."),
    Changeable("tls-key-file", kTls, "The key of the certificate, as PEM."),
    Changeable("tls-key-file-pass", kTls, "The passphrase of the key, if it has one."),
    Changeable("tls-ca-cert-file", kTls,
               "The certificates of the CAs whose certificates clients and peers may come with, as "
               "PEM."),
    Changeable("tls-ca-cert-dir", kTls,
               "A directory of such certificates, named by their hashes (openssl rehash)."),
    Enum("tls-auth-clients", "", "yes", "no|yes|optional", kTls, kRunTime,
         "Whether clients need a certificate: no, yes, or only those that have one show it."),
    OptionRow{"tls-cluster", "", OptionType::kBool, "no", 0, 0, "", kTls, kAtStart,
              "Nodes speak TLS with each other on their peer ports, both with a certificate of the "
              "CA; it has to be the same on all nodes."},
    Changeable("tls-protocols", kTls,
               "Of TLSv1.2 and TLSv1.3 those that are spoken, separated by a space; empty means "
               "both."),
    Changeable("tls-ciphers", kTls, "The ciphers of TLS 1.2, as OpenSSL names them; empty means "
               "its own choice."),
    Changeable("tls-ciphersuites", kTls, "The same for TLS 1.3."),
    OptionRow{"tls-prefer-server-ciphers", "", OptionType::kBool, "no", 0, 0, "", kTls, kRunTime,
              "Of the ciphers that both sides know the server's first is taken, not the client's."},

    Text("join", "", kCluster,
         "HOST:PEERPORT of nodes, separated by commas, the same for all: this one joins the cluster of "
         "one of them, or founds it with most of them. A member that comes back needs it only if all "
         "others have moved."),
    Integer("join-nodes", "0", {0, 1000}, kCluster, kAtStart,
            "How many nodes are to found the cluster, if a name in join stands for several; 0 means "
            "as many as join has addresses."),
    Integer("join-timeout", "240", {0, 86400}, kCluster, kAtStart,
            "Seconds after which a node that has found no cluster ends; 0 means never. Until then "
            "clients are told -LOADING."),
    Text("replace", "", kCluster,
         "The id, or its beginning, of a node whose disk was lost and whose place this one is to take, "
         "with an empty dir; not needed at the address that it had."),
    OptionRow{"cluster-enabled", "", OptionType::kBool, "no", 0, 0, "", kCluster, kAtStart,
              "The two faces change places: port has the cluster face, as on a Redis with this "
              "option, and port + 100 the plain one."},
    Integer("replicas", "3", {1, 7}, kCluster, kAtStart,
            "N: how many nodes keep each key, as far as there are as many."),
    QuorumLevel("write-quorum", kAutoLevel,
          "W: how many replicas must hold a write durably before it is answered: 1 to N, ONE, "
          "QUORUM, LOCAL_QUORUM, ALL, or auto, which is a majority of N; holds for new "
          "connections."),
    OptionRow{"min-replicas-to-write", "min-slaves-to-write", OptionType::kInteger, "0", 0,
              std::numeric_limits<int32_t>::max(), "", kCluster, kRunTime,
              "So many replicas of a key must be alive besides its primary, or writes of it are "
              "answered -NOREPLICAS."},
    QuorumLevel("read-quorum", kAutoLevel,
          "R: how many replicas a read asks: 1 to N, ONE, QUORUM, LOCAL_QUORUM, ALL, or auto, "
          "which is a majority of N; holds for new connections."),
    Integer("vnodes", "1024", {1, 16384}, kCluster, kAtStart,
            "Runs of slots that are placed as one, a power of two; fixed when the cluster is "
            "made."),
    Changeable("colocate", kCluster,
               "Patterns, separated by spaces, of how keys begin that share a slot and so can be used "
               "in one transaction or script, such as bull:*: for the queues of BullMQ. The cluster's: "
               "heeded by the node that founds it, and changed only while no key is there that would "
               "get another slot."),
    Text("zone", "", kCluster,
         "This node's site or rack; the replicas of a key are spread evenly over the zones."),
    Integer("weight", "1", {1, 1000}, kCluster, kAtStart,
            "This node's share of the data, in relation to the others' weights."),
    Text("cluster-secret-file", "", kCluster,
         "A file with the secret that nodes prove to each other; without one, peers are accepted "
         "from this machine only."),
    OptionRow{"atomic-multi-key", "", OptionType::kBool, "no", 0, 0, "", kCluster, kRunTime,
              "MSET, MGET, DEL and the other commands that run key by key in a cluster run as one "
              "transaction, up to 1000 keys. That is slower, and needs a majority for each key."},
    Integer("request-timeout-ms", "1000", {10, 600000}, kCluster, kRunTime,
            "A request that has not reached its quorum by then is answered -NOQUORUM."),
    OptionRow{"busy-reply-threshold", "lua-time-limit", OptionType::kInteger, "5000", 0,
              1'000'000'000, "", kCluster, kRunTime,
              "Milliseconds after which a script counts as stuck: SCRIPT KILL ends such scripts "
              "before all others. Below 5000 one that has no keys makes its node answer -BUSY."},
    OptionRow{"strict-transactions", "", OptionType::kBool, "no", 0, 0, "", kCluster, kRunTime,
              "Means nothing any more: transactions are atomic, whatever the slots of their keys."},
    Integer("heartbeat-ms", "250", {10, 60000}, kCluster, kAtStart,
            "How often nodes tell each other that they live."),
    Integer("suspect-after-ms", "600", {20, 600000}, kCluster, kAtStart,
            "A peer that has not been heard for so long is passed over."),
    Integer("grant-ms", "2000", {100, 60000}, kCluster, kAtStart,
            "How far ahead a primary asks its replicas for the right to write."),
    Integer("read-lease-ms", "60", {0, 100}, kCluster, kAtStart,
            "How long a replica promises another one that nothing changes without its knowing, so that "
            "reads need not ask; takes clocks to run about equally fast. 0: each read asks."),
    Integer("anti-entropy-interval", "600", {0, 31536000}, kCluster, kAtStart,
            "Seconds between two times that nodes compare all they hold and mend what differs. Known "
            "misses are repaired at once, as when a node is back. 0: neither is done."),
    Integer("remove-dead-after", "0", {0, 31536000}, kCluster, kRunTime,
            "Seconds after which this node votes to remove a dead member, so that its keys get all their "
            "copies again. It takes a majority of the members, and all others must be up. 0: never."),
    Bytes("hint-max-bytes", "", "128mb", {0, kNoMax}, kCluster, kAtStart,
          "Memory, and room on the disk, for plain writes that this node keeps in the place of "
          "replicas that are away, if no majority of a key's replicas can be reached. What does not "
          "fit is refused. 0: none is kept, and such writes and reads are refused."),
    Integer("hint-window", "10800", {1, 31536000}, kCluster, kAtStart,
            "Seconds after which such a write is given up if a replica has it, too: the others get it "
            "from that one."),
    Bytes("hint-rate-bytes", "", "10mb", {1024, kNoMax}, kCluster, kAtStart,
          "How much of them this node delivers in a second, once the replicas are back."),
    Bytes("move-rate-bytes", "", "50mb", {1024, kNoMax}, kCluster, kAtStart,
          "How much a node takes over in a second, when the cluster deals its data anew or its own disk "
          "was lost."),
    Integer("max-clock-drift-ms", "60000", {100, 3600000}, kCluster, kAtStart,
            "A node whose clock is further from the others' than this stands aside."),

    Text("dir", "data", kStorage, "The directory that holds everything this node keeps."),
    Text("dbfilename", "", kStorage,
         "The RDB file in dir that SAVE and BGSAVE write, with the keys of the whole cluster; "
         "without a name they write none."),
    Enum("appendfsync", "", "always", "always|everysec|no", kStorage, kAtStart,
         "When writes are synced to disk: before they are answered, every second, or when the "
         "system likes."),
    OptionRow{"cache-bytes", "", OptionType::kShare, "33%", kMiB, kNoMax, "", kStorage, kAtStart,
              "Memory for the data in use: a size, or a part of what the machine, or the control "
              "group, has, but then at least 256mb. It is shared out between keys and values that "
              "are at hand, blocks of the store's files, and what was written last."},
    Bytes("collection-page-bytes", "", "2kb", {64, 65536}, kStorage, kAtStart,
          "The size of the pages into which large hashes, lists, sets, sorted sets and streams are "
          "split. It may be changed at any start; existing pages stay readable."),
    Bytes("maxmemory", "", "0", {0, kNoMax}, kStorage, kRunTime,
          "How much data this node keeps, on disk; where there is more keys are evicted, or commands "
          "that add some refused. 0 means that there is no limit."),
    Enum("maxmemory-policy", "", "noeviction",
         "volatile-lru|volatile-lfu|volatile-random|volatile-ttl|allkeys-lru|allkeys-lfu|"
         "allkeys-random|noeviction", kStorage, kRunTime,
         "Which keys are evicted: of all, or of the volatile ones, which expire, those that were used "
         "least lately (lru), least often (lfu), any, or those that expire next (ttl)."),
    Integer("maxmemory-samples", "5", {1, 2147483647}, kStorage, kRunTime,
            "Of so many keys that are looked at one is evicted: more choose better, and cost more."),
    Integer("lfu-log-factor", "10", {0, 2147483647}, kStorage, kRunTime,
            "How slowly the count of a key's uses grows, which ends at 255."),
    Integer("lfu-decay-time", "1", {0, 2147483647}, kStorage, kRunTime,
            "Minutes after which a key that is not used has one use less; 0 means that it keeps them."),
    Integer("databases", "16", {1, 16}, kStorage, kAtStart,
            "How many databases clients expect; the plain face always has 16."),
    OptionRow{"appendonly", "", OptionType::kBool, "yes", 0, 0, "", kStorage, kRunTime,
              "Every write is logged; no means that no sync is needed, as with appendfsync no."},

    Enum("loglevel", "log-level", "notice", "debug|verbose|notice|warning|nothing", kLog, kRunTime,
         "The least important messages that are written."),
    Text("logfile", "", kLog, "Where messages go; empty means standard error."),
    OptionRow{"syslog-enabled", "", OptionType::kBool, "no", 0, 0, "", kLog, kAtStart,
              "Messages go to the system's log as well."},
    Text("syslog-ident", "redis", kLog, "The name that they have there."),
    Enum("syslog-facility", "", "local0",
         "user|local0|local1|local2|local3|local4|local5|local6|local7", kLog, kAtStart,
         "The part of the system's log that they belong to."),
    OptionRow{"slowlog-log-slower-than", "commandlog-execution-slower-than", OptionType::kInteger,
              "10000", -1, kNoMax, "", kLog, kRunTime,
              "Microseconds from which on a command is kept in the slow log; 0 keeps all, -1 none."},
    OptionRow{"slowlog-max-len", "commandlog-slow-execution-max-len", OptionType::kInteger, "128",
              0, kNoMax, "", kLog, kRunTime, "How many commands the slow log keeps."},
    Integer("latency-monitor-threshold", "0", {0, kNoMax}, kLog, kRunTime,
            "Milliseconds from which on an event is kept for LATENCY; 0 keeps none."),
    OptionRow{"latency-tracking", "", OptionType::kBool, "yes", 0, 0, "", kLog, kRunTime,
              "Keep a histogram of each command's times."},
    Special("latency-tracking-info-percentiles", OptionType::kPercentiles, "50 99 99.9", kLog,
            "Which percentiles of each command's times INFO shows."),
    Enum("enable-debug-command", "", "local", "no|yes|local", kLog, kAtStart,
         "Who may use DEBUG, which has nothing here that harms the data: nobody, all clients, or "
         "those on this machine."),

    OptionRow{"daemonize", "", OptionType::kBool, "no", 0, 0, "", kProcess, kAtStart,
              "Go on in the background; the command ends when clients are served, or says why they "
              "are not."},
    Enum("supervised", "", "no", "upstart|systemd|auto|no", kProcess, kAtStart,
         "With another value than no, daemonize is not heeded where a service manager has started "
         "this process; it is told in any case when clients are served."),
    Text("pidfile", "", kProcess, "Where the process's number is written; empty means nowhere."),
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
  // A bound on the work, not on names: none is as long.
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
      return fmt::format("argument(s) must be one of the following: {}", fmt::join(values, ", "));
    }
    case OptionType::kLevel:
      if (AsLower(text) == kAutoLevel) return std::nullopt;
      if (Level::Parse(text, /*local_allowed=*/false)) return std::nullopt;
      return "argument must be a number of replicas from 1, or one of ONE, QUORUM, LOCAL_QUORUM, "
             "ALL";
    case OptionType::kText:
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
      return "Invalid event class character. Use 'Ag$lshzxeKEtmdn'.";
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

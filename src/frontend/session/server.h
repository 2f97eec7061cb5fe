#ifndef KINDRED_SESSION_SERVER_H_
#define KINDRED_SESSION_SERVER_H_

// What all sessions of one process share beside the data: the configuration, the commands, who is
// connected, statistics, and facts about the process that the edge measures.
//
// Any thread. The configuration has a lock; the numbers in it that are needed for every command or
// connection are kept as atomics beside it.

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "acl/acl.h"
#include "acl/acl_sources.h"
#include "acl/audit_log.h"
#include "base/mutex.h"
#include "clients/clients.h"
#include "clients/monitors.h"
#include "clients/replica_roles.h"
#include "clients/sentinel.h"
#include "clients/slot_maps.h"
#include "clients/subscribers.h"
#include "clients/tracking.h"
#include "clients/waiters.h"
#include "command/table.h"
#include "config/config.h"
#include "config/host.h"
#include "config/kept_events.h"
#include "config/renamed_commands.h"
#include "config/user_lines.h"
#include "indexing/indexes.h"
#include "node/shared.h"
#include "pipeline/footprint.h"
#include "request/redundancy.h"
#include "request/request.h"
#include "session/info.h"
#include "session/last_backup.h"
#include "session/loading.h"
#include "session/migration.h"
#include "session/session_command.h"
#include "stats/command_log.h"
#include "stats/command_statistics.h"
#include "stats/error_statistics.h"
#include "stats/hot_keys.h"
#include "stats/latency_events.h"
#include "stats/load_history.h"
#include "stats/statistics.h"

namespace kindred {

class Node;

// Why no server can be made of the configuration, in one sentence.
std::optional<std::string> WhyNotServed(const SessionFamilies& families, const Config& config);

class Server {
 public:
  // `shared` and `host` outlive it. REQUIRES: !WhyNotServed(families, config)
  Server(const SessionFamilies& families, const Config& config, Shared& shared, Host& host,
         ProcessIdentity identity);
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  Shared& shared() { return shared_; }
  Host& host() { return host_; }
  const CommandTable& commands() const { return commands_; }
  const RenamedCommands& renamed_commands() const { return renamed_commands_; }
  // What a row of kind kSession belongs to; null for others.
  const SessionCommand* SessionCommandOf(const CommandRow* row) const;
  const CommandRow* with_row() const { return with_row_; }
  Clients& clients() { return clients_; }
  Subscribers& subscribers() { return subscribers_; }
  Sentinel& sentinel() { return sentinel_; }
  ReplicaRoles& replica_roles() { return replica_roles_; }
  SlotMaps& slot_maps() { return slot_maps_; }
  Tracking& tracking() { return tracking_; }
  Waiters& waiters() { return waiters_; }
  // What was published for this node's clients, by them or elsewhere; leaves nothing of it.
  void Deliver(std::vector<Outbox::Delivery>* publishes);
  // These keys have changed: whoever keeps copies hears of it. Leaves nothing of it.
  void TellChanged(std::vector<KeysChanged>* changed);
  // Whose subscriptions a client is told of: those of the whole cluster, or, on the cluster face,
  // of this node.
  ChannelDirectory::Counts SubscribersToldOn(Face face) const;
  Acl& acl() { return acl_; }
  void LogDenied(AclLogEntry denial, uint64_t now_ms);  // For ACL LOG and INFO.
  AuditLog& audit_log() { return audit_log_; }
  AuditCall AuditOf(const CommandRow& row) const;  // Null: it is not administrative.
  // `command` is the name of a row.
  AuditRecord AuditRecordOf(const Client& client, std::string_view command);
  AclSources& acl_sources() { return acl_sources_; }
  Statistics& statistics() { return statistics_; }
  CommandStatistics& command_statistics() { return command_statistics_; }
  ErrorStatistics& errors() { return errors_; }
  HotKeys& hot_keys() { return hot_keys_; }
  // CONFIG RESETSTAT.
  void ResetStatistics();
  Loading& loading() { return loading_; }
  LastBackup& last_backup() { return last_backup_; }
  // Null: there is none. It is set before the loops run, and outlives them.
  RdbSaver* saver() { return saver_; }
  void set_saver(RdbSaver* saver) { saver_ = saver; }
  // Starts a MIGRATE; false if too many run. It is set before the loops start, or never.
  std::function<bool(Migration)> migrate;
  Monitors& monitors() { return monitors_; }
  const LoadHistory& load_history() const { return load_history_; }
  CommandLogs& command_logs() { return command_logs_; }
  LatencyEvents& latency_events() { return latency_events_; }
  const ProcessIdentity& identity() const { return identity_; }
  const Ports& ports() const { return ports_; }

  // CONFIG. `patterns` are globs; pairs of name and value, by name.
  std::vector<std::pair<std::string, std::string>> ConfigGet(
      std::span<const std::string_view> patterns) const;
  // All of the pairs or none; an error text for the client if it is refused.
  std::optional<std::string> ConfigSet(std::span<const std::string_view> names_and_values);
  // The error that ConfigSet would give, but for that of TLS files.
  std::optional<std::string> WhyNotConfigSet(
      std::span<const std::string_view> names_and_values) const;
  // Reads the files of TLS again, if there is TLS.
  absl::Status ReloadTls();
  // CONFIG REWRITE: an error text for the client if it fails.
  std::optional<std::string> ConfigRewrite();
  // What new sessions begin with.
  Consistency DefaultConsistency() const;
  // The settings that are below a majority of the cluster's replicas, as
  // "write-quorum=2,read-quorum=2,replicas=5"; empty if there are none.
  std::string QuorumsBelowMajority() const;
  Config config() const;  // A copy.

  // Of the configuration, without its lock.
  uint64_t request_timeout_ms() const { return Load(request_timeout_ms_); }
  Atomicity atomicity() const { return atomicity_.load(std::memory_order_relaxed); }
  // Nothing: it depends on the connection.
  std::optional<PipelineOrder> pipeline_order() const {
    return pipeline_order_.load(std::memory_order_relaxed);
  }
  size_t query_buffer_bytes_max() const { return Load(query_buffer_bytes_max_); }
  size_t value_bytes_max() const { return value_bytes_max_; }
  uint64_t idle_timeout_s() const { return Load(idle_timeout_s_); }  // 0: clients may be silent.
  uint64_t tcp_keepalive_s() const { return Load(tcp_keepalive_s_); }
  size_t maxclients() const { return Load(maxclients_); }
  bool protected_mode() const { return Load(protected_mode_) != 0; }
  // client-output-buffer-limit of the client's class.
  BufferLimit output_limit(const Client& client) const {
    const AtomicLimit& limit = client.is_subscriber() ? pubsub_limit_ : normal_limit_;
    return {Load(limit.hard_bytes), Load(limit.soft_bytes), Load(limit.soft_s)};
  }
  size_t acl_log_entries_max() const { return Load(acl_log_entries_max_); }
  bool tracks_latency() const { return Load(tracks_latency_) != 0; }

  // Keeps the event if it took as long as latency-monitor-threshold says.
  void NoteLatency(std::string_view event, uint64_t duration_us) {
    if (duration_us >= Load(latency_threshold_us_)) KeepLatency(event, duration_us);
  }

  // Asked by the edge for each new connection. The error to send before closing it, or nothing:
  // then it counts as a client until clients().Leave(). `loopback`: it comes from this machine.
  std::optional<std::string> Admit(bool loopback);

  // Before the first client is served: what the configuration says of users is made true. `joined`:
  // the node has just become a member of a cluster, whose users hold. Returns a sentence for the
  // log, which may be empty, or why the server cannot start.
  absl::StatusOr<std::string> SettleUsers(bool joined);
  // After that, on the loop of `node`: the cluster is to take what the configuration has changed.
  void ProposeUsers(Node& node, uint64_t now_ms);

  // Called by the edge once a second.
  void OnSecond(uint64_t now_ms);
  // Likewise, for load_history().
  void SampleLoad(uint64_t disk_bytes, uint64_t now_ms);
  // As of now.
  ProcessFacts Measure();

  // What INFO shows, but for commands, hot keys, channels and the keyspace, which cost more.
  InfoFacts BasicFacts(uint64_t now_ms);
  // `tells_keys`: the client may see names of keys.
  std::string Info(Face face, std::span<const std::string_view> sections, bool tells_keys,
                   uint64_t now_ms, const ShownRole& role = {});
  // Live keys of this node by database: on the plain face of all slots that it holds, on the
  // cluster face of those that it is the first replica of.
  std::vector<Counts::Number> CountKeys(Face face);

 private:
  // Shared::report (session/member_questions.cc).
  std::string AnswerMember(std::string_view question, Peer from, uint64_t now_ms);
  // `question` is "report PROTOCOL TOPIC COUNT". The answer is one reply in that protocol, or empty
  // if the question is not understood (session/node_report.cc).
  std::string Report(std::string_view question, uint64_t now_ms);
  void CountScript(const ScriptTally& tally);
  static uint64_t Load(const std::atomic<uint64_t>& number) {
    return number.load(std::memory_order_relaxed);
  }
  struct AtomicLimit {
    void Set(const BufferLimit& limit);
    std::atomic<uint64_t> hard_bytes{0};
    std::atomic<uint64_t> soft_bytes{0};
    std::atomic<uint64_t> soft_s{0};
  };
  void PublishConfigLocked() REQUIRES(mutex_);
  absl::Status ConfigureTls(const Config& config);
  bool PermitsIndex(const Indexes::Access& access);
  void EndDeniedSubscriptions(const AclUsers& users);
  void KeepLatency(std::string_view event, uint64_t duration_us);
  // BasicFacts, as far as these sections show them.
  InfoFacts FactsOf(std::span<const std::string_view> sections, uint64_t now_ms);
  // What takes a pass over all vnodes.
  struct VnodeFacts {
    uint64_t view_version = 0;
    Redundancy redundancy = {};
    std::vector<uint32_t> held = {}, primary = {};
  };
  std::shared_ptr<const VnodeFacts> VnodeFactsOf(const ClusterView& view);
  void FillCluster(InfoFacts* facts);
  void FillFilling(const ClusterView& view, InfoFacts* facts);

  Shared& shared_;
  Host& host_;
  const ProcessIdentity identity_;
  const Ports ports_;
  const std::vector<BindAddress> bind_;
  const size_t value_bytes_max_;
  const CommandTable commands_;
  absl::flat_hash_map<const CommandRow*, const SessionCommand*> session_commands_;  // Constant.
  const CommandRow* const with_row_;
  const RenamedCommands renamed_commands_;

  Clients clients_;  // Has its own lock, as those that follow.
  SlotMaps slot_maps_;
  Subscribers subscribers_;
  Sentinel sentinel_;
  ReplicaRoles replica_roles_;
  Tracking tracking_;
  Waiters waiters_;
  Acl acl_;
  UserLines user_lines_;
  AclSources acl_sources_;
  AuditLog audit_log_;
  Statistics statistics_;
  CommandStatistics command_statistics_;
  ErrorStatistics errors_;
  Mutex scripts_mutex_;  // of who counts for them
  HotKeys hot_keys_;
  LoadHistory load_history_;
  CommandLogs command_logs_;
  LatencyEvents latency_events_;
  Monitors monitors_;
  Loading loading_;
  RdbSaver* saver_ = nullptr;
  LastBackup last_backup_{shared_.store()};

  mutable Mutex mutex_;
  Config config_ GUARDED_BY(mutex_);
  KeptEvents kept_events_ GUARDED_BY(mutex_);
  std::shared_ptr<const VnodeFacts> vnode_facts_ GUARDED_BY(mutex_);  // of the last view
  Mutex rewrite_mutex_;  // Held while the configuration file is rewritten.

  const uint64_t memory_limit_bytes_;
  std::atomic<uint64_t> used_memory_peak_bytes_{0};
  std::atomic<uint64_t> kept_peak_bytes_{0};
  std::atomic<uint64_t> filling_since_ms_{0};     // 0: this node has what it is to hold
  std::atomic<uint64_t> filled_bytes_before_{0};  // that time
  const uint64_t startup_memory_bytes_;
  std::atomic<uint64_t> expired_keys_base_{0};  // At the last reset of statistics.
  std::atomic<uint64_t> expired_fields_base_{0};
  std::atomic<uint64_t> evicted_keys_base_{0};  // Likewise.
  std::atomic<uint64_t> request_timeout_ms_{0};
  std::atomic<Atomicity> atomicity_{Atomicity::kAuto};
  std::atomic<std::optional<PipelineOrder>> pipeline_order_;
  std::atomic<uint64_t> query_buffer_bytes_max_{0};
  std::atomic<uint64_t> idle_timeout_s_{0};
  std::atomic<uint64_t> tcp_keepalive_s_{0};
  std::atomic<uint64_t> maxclients_{0};
  std::atomic<uint64_t> protected_mode_{0};
  AtomicLimit normal_limit_;
  AtomicLimit pubsub_limit_;
  std::atomic<uint64_t> acl_log_entries_max_{0};
  std::atomic<uint64_t> tracks_latency_{0};
  // kDisabled: no event is kept.
  static constexpr uint64_t kDisabled = UINT64_MAX;
  std::atomic<uint64_t> latency_threshold_us_{kDisabled};
};

}  // namespace kindred

#endif  // KINDRED_SESSION_SERVER_H_

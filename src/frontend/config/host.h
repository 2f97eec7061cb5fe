#ifndef KINDRED_CONFIG_HOST_H_
#define KINDRED_CONFIG_HOST_H_

// What the process does for its server, which itself knows no clocks, files, signals or allocators.
//
// Any thread.

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "acl/audit_log.h"
#include "config/config.h"
#include "store/files.h"

namespace kindred {

// The figures of the process.
struct ProcessFacts {
  // Of the allocator: what is handed out, the pages of that, and what is kept in memory for it.
  uint64_t used_memory_bytes = 0;
  uint64_t active_bytes = 0;
  uint64_t resident_bytes = 0;
  std::string allocator;  // "jemalloc-5.3.0"

  uint64_t rss_bytes = 0;
  uint64_t system_memory_bytes = 0;
  uint64_t memory_limit_bytes = 0;  // What the process may have of that.
  double cpu_system_s = 0;
  double cpu_user_s = 0;
  double cpu_system_main_s = 0;  // Of the thread that asks.
  double cpu_user_main_s = 0;
  uint64_t disk_bytes = 0;       // Of the store's files.
  uint64_t dead_bytes = 0;       // Of those, as an estimate.
  uint64_t relocated_bytes = 0;  // Live values that were copied to free dead ones.
  // What compaction has to rewrite, and the dead bytes beyond those that are allowed.
  uint64_t compaction_debt_bytes = 0;
  // Of the value log. The figures above include them.
  uint64_t value_log_bytes = 0;  // Its files, also the spare ones.
  uint64_t value_log_live_bytes = 0;
  uint64_t value_log_dead_bytes = 0;
  uint64_t value_log_debt_bytes = 0;
  uint64_t bytes_to_migrate = 0;         // From blob files to the value log.
  uint64_t write_limit_bytes_per_s = 0;  // 0: there is none.
  uint64_t write_throttled_ms = 0;
  bool is_disk_damaged = false;

  // The memory for data in use: what it may be, and its parts but for the records at hand.
  uint64_t cache_bytes_max = 0;
  uint64_t block_bytes = 0;     // Of the store's files.
  uint64_t memtable_bytes = 0;  // What was written last.
  // Look-ups of records that were not at hand, and how many of them the disk was asked for.
  uint64_t store_lookups = 0;
  uint64_t store_loads = 0;
};

// When the certificates in use expire, in Unix seconds; 0: there is none.
struct CertificateExpiry {
  int64_t server_s = 0;
  int64_t client_s = 0;  // Of tls-client-cert-file.
  int64_t ca_s = 0;      // The earliest of tls-ca-cert-file and the server's chain.
};

// Of the links between nodes (network/peer_tls.h).
struct PeerTlsFacts {
  std::string state = "off";  // Or "optional", or "required".
  std::string trouble;        // The certificates that do not serve, in one line.
};

class Host : public Files {
 public:
  // Time that only grows, for durations, and the time of day.
  virtual uint64_t SteadyNs() const = 0;
  virtual uint64_t WallUs() const = 0;

  // As of now; takes some microseconds.
  virtual ProcessFacts Measure() = 0;
  virtual std::string AllocatorReport() = 0;
  // Gives unused memory back to the system.
  virtual void ReleaseMemory() = 0;

  // A client writes so much. Returns how many milliseconds it has to wait before its next write,
  // which is 0 unless the store has fallen behind.
  virtual uint64_t ChargeWrite(uint64_t bytes) = 0;

  // Syncs as appendfsync says from now on, and commits a batch that syncs all earlier ones.
  virtual void ConfigureSyncing(const Config& config) = 0;

  // Reads certificates and keys again, as the options tls-* have them. New connections get them;
  // where it fails all stays as it was, and the status says why. Blocks on the disk.
  virtual absl::Status ConfigureTls(const Config& config) = 0;
  virtual CertificateExpiry certificate_expiry() const = 0;
  virtual PeerTlsFacts peer_tls() const = 0;

  // Adds the record to the log. Blocks on it.
  virtual void Audit(const AuditRecord& record) = 0;

  // The process is to end, as a SIGTERM would have it.
  virtual void Stop() = 0;

  // The node, which is alone and holds no keys, is to join the cluster of the member at this
  // HOST:PEERPORT, there in the place of the member `gone` unless that is empty. It begins anew for
  // that, in the same process, and its clients are disconnected.
  virtual void Join(const std::string& member, const std::string& gone) = 0;
  // Why it is still alone, in one sentence; empty: the last Join has been successful or is on its
  // way, or there was none.
  virtual std::string JoinTrouble() const = 0;
};

}  // namespace kindred

#endif  // KINDRED_CONFIG_HOST_H_

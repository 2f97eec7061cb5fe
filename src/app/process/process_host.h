#ifndef KINDRED_PROCESS_PROCESS_HOST_H_
#define KINDRED_PROCESS_PROCESS_HOST_H_

// The process as its server sees it (config/host.h). Any thread.

#include <chrono>

#include "base/mutex.h"
#include "config/host.h"
#include "disk/rocks_store.h"
#include "metrics/metric_facts.h"
#include "network/peer_tls.h"
#include "network/tls_context.h"
#include "process/join_request.h"
#include "process/memory_plan.h"

namespace kindred {

AppendFsync FsyncOf(const Config& config);

class ProcessHost : public Host {
 public:
  // All of it outlives it.
  ProcessHost(RocksStore& store, TlsContext& tls, const PeerTls& peer_tls, const MemoryPlan& memory,
              JoinRequest& joins)
      : store_(store), tls_(tls), peer_tls_(peer_tls), memory_(memory), joins_(joins) {}

  uint64_t SteadyNs() const override;
  uint64_t WallUs() const override;
  ProcessFacts Measure() override;
  std::string AllocatorReport() override;
  void ReleaseMemory() override;
  uint64_t ChargeWrite(uint64_t bytes) override;
  absl::StatusOr<std::string> ReadFile(const std::string& path) override;
  absl::Status ReplaceFile(const std::string& path, const std::string& text) override;
  void ConfigureSyncing(const Config& config) override;
  absl::Status ConfigureTls(const Config& config) override;
  CertificateExpiry certificate_expiry() const override { return tls_.expiry(); }
  PeerTlsFacts peer_tls() const override { return peer_tls_.facts(); }
  void Audit(const AuditRecord& record) override;
  void Stop() override;
  void Join(const std::string& member, const std::string& gone) override {
    joins_.Ask({member, gone});
  }
  std::string JoinTrouble() const override { return joins_.trouble(); }

  // For /metrics: the log was synced; and the figures of the disk, which may block on it.
  void OnSynced(std::chrono::microseconds took);
  DiskFacts MeasureStoreDisk() const;

 private:
  RocksStore& store_;
  TlsContext& tls_;
  const PeerTls& peer_tls_;
  const MemoryPlan memory_;
  JoinRequest& joins_;
  mutable Mutex mutex_;
  DurationHistogram syncs_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_PROCESS_PROCESS_HOST_H_

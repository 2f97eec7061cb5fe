#include "process/process_host.h"

#include <signal.h>
#include <unistd.h>

#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "process/allocator.h"
#include "process/process_facts.h"
#include "system/log.h"
#include "system/wall_clock.h"
#include "system/whole_file.h"

namespace kindred {
namespace {

constexpr char kPendingCompactionBytes[] = "rocksdb.estimate-pending-compaction-bytes";

}  // namespace

AppendFsync FsyncOf(const Config& config) {
  const std::string fsync = config.fsync();
  if (fsync == "always") return AppendFsync::kAlways;
  return fsync == "everysec" ? AppendFsync::kEverysec : AppendFsync::kNo;
}

uint64_t ProcessHost::SteadyNs() const {
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC, &now);
  return static_cast<uint64_t>(now.tv_sec) * 1'000'000'000 + static_cast<uint64_t>(now.tv_nsec);
}

uint64_t ProcessHost::WallUs() const { return WallClockUs(); }

ProcessFacts ProcessHost::Measure() {
  ProcessFacts facts = MeasureProcess();
  for (const char* name : {"rocksdb.total-sst-files-size", "rocksdb.total-blob-file-size"}) {
    facts.disk_bytes += std::strtoull(store_.Property(name).c_str(), nullptr, 10);
  }
  const ValueLogFigures log = store_.value_log_figures();
  facts.value_log_bytes = log.file_bytes;
  facts.value_log_live_bytes = log.live_bytes;
  facts.value_log_dead_bytes = log.dead_bytes;
  facts.value_log_debt_bytes = log.debt_bytes;
  facts.bytes_to_migrate = store_.reclaimer().bytes_to_migrate();
  facts.disk_bytes += log.file_bytes;
  facts.dead_bytes = store_.reclaimer().dead_bytes() + log.dead_bytes;
  facts.relocated_bytes = store_.reclaimer().relocated_bytes() + log.moved_bytes;
  facts.compaction_debt_bytes =
      store_.reclaimer().overdue_bytes() + log.debt_bytes +
      std::strtoull(store_.Property(kPendingCompactionBytes).c_str(), nullptr, 10);
  facts.is_disk_damaged = store_.is_damaged();
  facts.write_limit_bytes_per_s = store_.throttle().bytes_per_s();
  facts.write_throttled_ms = store_.throttle().throttled() / std::chrono::milliseconds(1);
  const RocksStore::MemoryFigures memory = store_.memory();
  facts.cache_bytes_max = memory_.all_bytes;
  facts.block_bytes = memory.block_bytes;
  facts.memtable_bytes = memory.memtable_bytes;
  facts.store_lookups = memory.lookups;
  facts.store_loads = memory.loads;
  return facts;
}

uint64_t ProcessHost::ChargeWrite(uint64_t bytes) {
  WriteThrottle& throttle = store_.throttle();
  if (throttle.bytes_per_s() == 0) return 0;  // without a look at the clock
  return throttle.ChargeClient(bytes, std::chrono::steady_clock::now()) /
         std::chrono::milliseconds(1);
}

void ProcessHost::OnSynced(std::chrono::microseconds took) {
  std::lock_guard lock(mutex_);
  syncs_.Add(static_cast<uint64_t>(took.count()));
}

DiskFacts ProcessHost::MeasureStoreDisk() const {
  const auto property = [this](const char* name) {
    return std::strtoull(store_.Property(name).c_str(), nullptr, 10);
  };
  DiskFacts facts;
  std::error_code error;
  if (const auto space = std::filesystem::space(store_.dir(), error); !error) {
    facts.size_bytes = space.capacity;
    facts.free_bytes = space.available;
  }
  // The systemd unit and the Helm chart name a file that exists while their backups are turned on.
  const char* schedule = std::getenv("KINDRED_BACKUP_SCHEDULE_FILE");
  facts.has_backup_schedule = schedule != nullptr && access(schedule, F_OK) == 0;
  facts.compaction_pending_bytes = property(kPendingCompactionBytes);
  facts.is_compacting = property("rocksdb.num-running-compactions") > 0;
  facts.stalls_writes =
      property("rocksdb.is-write-stopped") > 0 || property("rocksdb.actual-delayed-write-rate") > 0;
  std::lock_guard lock(mutex_);
  facts.syncs = syncs_;
  return facts;
}

std::string ProcessHost::AllocatorReport() { return kindred::AllocatorReport(); }

void ProcessHost::ReleaseMemory() { kindred::ReleaseMemory(); }

absl::StatusOr<std::string> ProcessHost::ReadFile(const std::string& path) {
  return ReadWholeFile(path);
}

absl::Status ProcessHost::ReplaceFile(const std::string& path, const std::string& text) {
  return ReplaceWholeFile(path, text);
}

// A commit that changes `meta` is always synced. No such key exists.
void ProcessHost::ConfigureSyncing(const Config& config) {
  store_.set_fsync(FsyncOf(config));
  Batch batch;
  batch.Delete(Column::kMeta, "appendfsync");
  store_.Commit(std::move(batch));
  Log(LogLevel::kNotice, "appendfsync is now {}", config.fsync());
}

absl::Status ProcessHost::ConfigureTls(const Config& config) {
  absl::Status status = tls_.Configure(TlsSettingsOf(config));
  if (status.ok()) {
    Log(LogLevel::kNotice, "certificates and keys were reloaded; new connections use them");
  } else {
    Log(LogLevel::kWarning, "the TLS configuration is unchanged: {}",
        std::string(status.message()));
  }
  return status;
}

void ProcessHost::Audit(const AuditRecord& record) {
  std::vector<LogField> fields = {
      {"command", record.command},  {"args", record.args}, {"outcome", NameOf(record.outcome)},
      {"error", record.error},      {"user", record.user}, {"client", record.client},
      {"name", record.client_name}, {"via", record.via},   {"within", record.within}};
  if (record.db != 0) fields.push_back({"db", uint64_t{record.db}});
  if (record.repeats != 0) fields.push_back({"repeats", record.repeats});
  LogAudit(std::move(fields));
}

// The main thread waits for it.
void ProcessHost::Stop() { kill(getpid(), SIGTERM); }

}  // namespace kindred

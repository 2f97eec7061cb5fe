#ifndef KINDRED_DISK_ROCKS_STORE_H_
#define KINDRED_DISK_ROCKS_STORE_H_

// The disk of a real node: RocksDB, the value log for bodies, and the commit thread. Keeps
// the promises of store/store.h; disk/commit_thread.h says what durable means and what happens when
// the disk fails. Sequences start at 1 in each life of the process.
//
// In the column `meta` the name "format" and those of disk/summary_log.h are the store's own.
//
// A read that RocksDB cannot answer (a bad block, a wrong checksum) is tried again each second, and
// never answered "missing": that would be a lie that spreads to the other replicas. The client is
// served by them, or told in time that nobody answers. While such reads wait the store is not
// healthy. Before the start, when nobody else could be asked, it ends the process. An entry that
// RocksSettings::is_valid refuses counts as a wrong checksum, in all reads but Get.
//
// DB::MultiGet is not used. When RocksDB 7.8 gives up on one key of a batch, for an error or for
// value_size_soft_limit, it answers OK for others with the index of their blob as the value.
//
// Threads: all methods from any, but for Start and Close, which are the owner's; nobody uses the
// store any more when Close begins. Load and Scan are for workers (system/worker_pool.h), which
// they may leave by PutOff, and for the start.

#include <rocksdb/db.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "directory/segment_folder.h"
#include "disk/commit_thread.h"
#include "disk/database.h"
#include "disk/log_reclaim_thread.h"
#include "disk/memory_odds.h"
#include "rocks/rocks_options.h"
#include "store/async_loads.h"
#include "store/store.h"

namespace kindred {

class RocksStore : public Store {
 public:
  // Opens the store in `dir`, or makes a new one. An error is one sentence for the user.
  static absl::StatusOr<std::unique_ptr<RocksStore>> Open(const std::string& dir,
                                                          const RocksSettings& settings);
  ~RocksStore() override { Close(); }

  // Commits wait in the queue until then.
  void Start(CommitListeners listeners);

  // Writes and syncs all that is queued, and closes the database. A second call does nothing.
  void Close();

  uint64_t Commit(Batch batch) override { return commit_thread_->Commit(std::move(batch)); }
  uint64_t durable() const override { return commit_thread_->durable(); }
  Found Get(Column column, std::string_view key, std::string* value) override;
  Found GetHeader(std::string_view key, std::string* value) override;
  void RenewReadBudget() override;
  Found Load(Column column, std::string_view key, std::string* value) override;
  // Several records. Some may be left out, as kNotInMemory, where others are large or they cannot
  // be read now: Load has them in time. Blocks, while the device reads their blocks in parallel.
  // `omits_bodies` has a flag for each key, or is empty.
  std::vector<Found> TryLoad(std::span<const std::string> keys, std::vector<std::string>* values,
                             std::span<const uint8_t> omits_bodies = {});
  // For one loop, which destroys it before Close.
  std::unique_ptr<AsyncLoads> NewAsyncLoads();
  std::vector<std::string> LoadAll(Column column, std::span<const std::string_view> keys) override;
  std::vector<std::string> LoadHeaders(std::span<const std::string_view> keys) override;
  Page Scan(const ScanRequest& request) override;
  // Scan for a loop, of records without their bodies. Nothing: the page needs the disk or takes
  // long, or the loop has spent its time for pages since RenewReadBudget.
  std::optional<Page> TryScan(const ScanRequest& request);
  void ReadColumn(Column column, ReadSnapshot read) override;
  bool Freeze(uint64_t snapshot, uint64_t frozen_ms_max) override;
  bool Thaw(uint64_t snapshot) override { return commit_thread_->freezes().End(snapshot); }
  std::optional<Page> ScanSnapshot(uint64_t snapshot, const ScanRequest& request) override;
  std::optional<StoredDigests> DigestsOfSnapshot(uint64_t snapshot) override;
  void ReleaseSnapshot(uint64_t snapshot) override;
  std::optional<VerifiedFile> VerifyFile(uint32_t share, uint32_t shares, uint64_t after) override;
  void FreeDeleted() override;
  // As they were when the store was opened.
  Counts LoadCounts() override { return counts_at_open_; }
  std::vector<DigestChange> LoadDigests() override { return digests_at_open_; }
  KeptTotals LoadKept() override { return kept_at_open_; }

  const std::string& dir() const { return database_->dir(); }
  uint64_t last_sequence() const override { return commit_thread_->last_sequence(); }
  // Blocks, for the start and for tests.
  bool WaitDurable(uint64_t sequence, std::chrono::milliseconds timeout) {
    return commit_thread_->WaitDurable(sequence, timeout);
  }

  // Whether the disk took what was last written to it, and gives what is read. While it does not,
  // Commit blocks as soon as the queue is full: a caller that can refuse a write should ask first.
  bool healthy() const { return commit_thread_->healthy() && !cannot_be_read(); }
  // It is not, as a file holds other bytes than were written.
  bool is_damaged() const;
  // So much may be written before the disk is full: then there is no more room than deletions and
  // the reclaimer need, and what is in the logs, which has to become tables. Blocks on the disk,
  // and makes its reserve if there is room again.
  uint64_t RoomBytes() const;
  // What it says while it is not healthy; else empty.
  std::string error() const;

  // For salvage, which opens it with accepts_log_gaps. The body that the value log has for the
  // header, with its patches up to the first that is lost. Nothing: none that is whole.
  std::optional<std::string> SalvageBody(std::string_view key);
  bool lacks_segment() const { return lacks_segment_; }
  // Counts the live bytes of the segments anew. Returns a sequence. REQUIRES: nobody else commits
  uint64_t RecountValueLog();

  const Reclaimer& reclaimer() const { return reclaimer_; }
  ValueLogFigures value_log_figures() const { return log_reclaimer_.figures(); }
  void set_fsync(AppendFsync fsync) { commit_thread_->set_fsync(fsync); }
  WriteThrottle& throttle() const { return commit_thread_->throttle(); }
  bool IsThrottled() const override { return throttle().bytes_per_s() != 0; }

  // What it keeps in memory, and how many records were looked up there, and then on the disk.
  struct MemoryFigures {
    uint64_t block_bytes = 0;
    uint64_t memtable_bytes = 0;
    uint64_t entries = 0;  // about so many are stored
    uint64_t lookups = 0;
    uint64_t loads = 0;
    uint64_t found = 0;  // by either
  };
  MemoryFigures memory() const;
  void SetBlockCacheBytes(uint64_t bytes);
  // So much could the kernel cache. A value log that is larger bypasses that cache.
  void SetPageCacheBytes(uint64_t bytes);

  // One of RocksDB's properties, such as "rocksdb.total-sst-files-size", for all columns together
  // if it is a number, else for the records. Empty if there is no such property.
  std::string Property(const std::string& name) const;

 private:
  RocksStore(std::unique_ptr<Database> database, const RocksSettings& settings, SummaryLogs logs,
             const SegmentFileSizes& segments);

  // Calls `read` as Database::Read does, until the disk has an answer. False: there is nothing.
  template <typename Function>
  bool ReadForSure(Column column, const Function& read);
  rocksdb::Status ReadValid(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle,
                            const rocksdb::ReadOptions& options, Column column,
                            std::string_view key, std::string* value,
                            bool omits_body = false) const;
  rocksdb::Status ReadValidPage(rocksdb::DB& db, const ScanRequest& request,
                                const rocksdb::Snapshot* snapshot, Page* page) const;
  rocksdb::Status CheckPage(const ScanRequest& request, Page* page) const;
  rocksdb::Status ReadBody(std::string_view key, const Locator& locator, std::string* value,
                           const rocksdb::Snapshot* snapshot = nullptr) const;
  void ReadBodiesTogether(std::span<const std::string> keys, std::vector<size_t>* wanted,
                          std::span<std::string> values, std::span<Found> found) const;
  enum class Wanted { kWhole, kHeader, kHeaderWithLocator };
  Found GetAtOnce(Column column, std::string_view key, std::string* value, Wanted wanted);
  std::vector<std::string> LoadUncached(Column column, std::span<const std::string_view> keys,
                                        bool omits_bodies);
  rocksdb::Status VerifyTable(uint32_t share, uint32_t shares, uint64_t after, VerifiedFile* next);
  void NoteUnreadable(const rocksdb::Status& error);
  bool cannot_be_read() const;

  const RocksSettings settings_;
  const std::unique_ptr<Database> database_;
  mutable SegmentFolder segments_;
  mutable ValueLog value_log_;
  const bool lacks_segment_;
  StoredKeys stored_keys_;
  Reclaimer reclaimer_;
  const Counts counts_at_open_;
  const std::vector<DigestChange> digests_at_open_;
  const KeptTotals kept_at_open_;
  std::unique_ptr<CommitThread> commit_thread_;
  LogReclaimThread log_reclaimer_;
  std::atomic<bool> started_{false};
  MemoryOdds block_cache_odds_, page_cache_odds_;
  MemoryOdds header_odds_, locator_odds_;  // headers may all be in memory while no body is
  MemoryOdds scan_odds_;
  std::atomic<uint64_t> lookups_{0};
  std::atomic<uint64_t> loads_{0};
  std::atomic<uint64_t> found_{0};

  // When a read failed last, by the steady clock; 0: none has.
  std::atomic<int64_t> unreadable_ms_{0};
  mutable Mutex mutex_;
  rocksdb::Status read_error_ GUARDED_BY(mutex_);
  int64_t told_ms_ GUARDED_BY(mutex_) = 0;  // when the log was told last
};

}  // namespace kindred

#endif  // KINDRED_DISK_ROCKS_STORE_H_

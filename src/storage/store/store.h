// The disk as the core sees it: batches go in and are durable later, reads either need no I/O or
// are asked for and come back as an input. Two implementations: disk/rocks_store (RocksDB and the
// commit thread) and store/memory_store (a disk in memory that forgets what was not synced when it
// crashes).
//
// Threads: every method may be called from every loop. Blocking calls are for worker threads, and
// say so.
#ifndef KINDRED_STORE_STORE_H_
#define KINDRED_STORE_STORE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "store/batch.h"
#include "store/counts.h"
#include "store/stored_digests.h"

namespace kindred {

enum class Found { kFound, kMissing, kNotInMemory };

struct Entry {
  std::string key;
  std::string value;
};

// One page of a range.
struct ScanRequest {
  Column column = Column::kRecords;
  std::string from;   // inclusive
  std::string until;  // exclusive; empty: to the end of the column
  size_t entries_max = 1000;
  size_t bytes_max = 1 << 20;  // stops after the entry that passes it
  // If set, it is asked about each key that is met, and about some deleted ones. It returns a later
  // key to skip to, or nothing if this one is to be read.
  std::function<std::string(std::string_view key)> skip_to = {};
  bool omits_bodies = false;  // of kRecords; see store/header.h
  // If set, the page has only the entries that it takes. The others count for both limits, too.
  std::function<bool(std::string_view key)> takes = {};
};

// What was read of it.
struct Page : std::vector<Entry> {
  // Where to go on; empty: that was all. A page without entries need not be the last.
  std::string next;
};

struct VerifiedFile {
  uint64_t number = 0;  // 0: none was left
  uint64_t bytes = 0;
};

// One column at one moment. A read that fails throws, and its caller has to let that pass.
class ColumnSnapshot {
 public:
  // False ends the scan. It may call Get, but not Scan.
  using Visit = absl::FunctionRef<bool(std::string_view key, std::string_view value)>;

  virtual bool Get(std::string_view key, std::string* value) = 0;
  // In ascending order, up to but without `until`.
  virtual void Scan(std::string_view from, std::string_view until, Visit visit) = 0;

 protected:
  ~ColumnSnapshot() = default;
};

class Store {
 public:
  virtual ~Store() = default;

  // Queues `batch` and returns its sequence, larger than all before. Batches become durable in the
  // order of their sequences. Never blocks on the disk; blocks briefly when more than a bounded
  // number of bytes is queued.
  virtual uint64_t Commit(Batch batch) = 0;

  // Of the last batch that was queued.
  virtual uint64_t last_sequence() const = 0;

  // All batches with a sequence up to this are applied and (under appendfsync always) synced.
  virtual uint64_t durable() const = 0;

  // Looks without waiting for the disk. May miss batches that are queued but not durable yet:
  // whoever queued them keeps their values until then.
  virtual Found Get(Column column, std::string_view key, std::string* value) = 0;
  // The same of kRecords, but without the body of a large one.
  virtual Found GetHeader(std::string_view key, std::string* value) = 0;

  // An event loop calls it once in each iteration. Until the next call, Get may read a few
  // milliseconds' worth from the kernel's page cache on this thread.
  virtual void RenewReadBudget() {}

  // Get with I/O: for worker threads. kFound or kMissing.
  virtual Found Load(Column column, std::string_view key, std::string* value) = 0;

  // Several at once, in their order; an empty value is none.
  virtual std::vector<std::string> LoadAll(Column column,
                                           std::span<const std::string_view> keys) = 0;
  virtual std::vector<std::string> LoadHeaders(std::span<const std::string_view> keys) = 0;

  // Reads a page, with I/O: for worker threads. Sees all batches that were durable when it was
  // called. Ends early where it has had to pass over too much that is deleted.
  virtual Page Scan(const ScanRequest& request) = 0;
  // Calls `read` with a snapshot that has all durable batches, and again if one of its reads fails.
  // With I/O: for worker threads. REQUIRES: `read` does not call the store
  using ReadSnapshot = absl::FunctionRef<void(ColumnSnapshot& snapshot)>;
  virtual void ReadColumn(Column column, ReadSnapshot read) = 0;

  // Takes a snapshot that has all durable batches, and freezes the store: durable() does not go
  // beyond the snapshot until Thaw. As a full queue blocks the caller's thread, the store may thaw
  // by itself after `frozen_ms_max`. False: it cannot take one now. REQUIRES: the name is not in
  // use
  virtual bool Freeze(uint64_t snapshot, uint64_t frozen_ms_max) = 0;
  // False: it has thawed before.
  virtual bool Thaw(uint64_t snapshot) = 0;
  // As Scan. Nothing: the snapshot is gone, or cannot be read.
  virtual std::optional<Page> ScanSnapshot(uint64_t snapshot, const ScanRequest& request) = 0;
  // Its digests, likewise.
  virtual std::optional<StoredDigests> DigestsOfSnapshot(uint64_t snapshot) = 0;
  // It thaws, too.
  virtual void ReleaseSnapshot(uint64_t snapshot) = 0;

  // Much has been deleted: its space is to be free soon. Does not wait for that.
  virtual void FreeDeleted() {}
  // Whether writers are slowed down, because compaction or reclaiming is behind.
  virtual bool IsThrottled() const { return false; }

  // Checks all checksums of the next file whose number is above `after`, and is `share` modulo
  // `shares`; with I/O. Nothing: that has failed, and is reported like any read that does.
  virtual std::optional<VerifiedFile> VerifyFile(uint32_t /*share*/, uint32_t /*shares*/,
                                                 uint64_t /*after*/) {
    return VerifiedFile();
  }

  // The numbers of live keys as of the last durable batch, read at the start.
  virtual Counts LoadCounts() = 0;
  // The digests that are known, likewise.
  virtual std::vector<DigestChange> LoadDigests() = 0;
  virtual KeptTotals LoadKept() = 0;
};

}  // namespace kindred

#endif  // KINDRED_STORE_STORE_H_

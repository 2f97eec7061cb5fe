#include "disk/stored_keys.h"

#include <algorithm>
#include <chrono>
#include <mutex>
#include <utility>

#include "base/hash.h"
#include "disk/page_reader.h"

namespace kindred {
namespace {

constexpr int64_t kMissesApart = 4096;  // between two looks at whether a scan pays
// A scan reads so many stored bytes, or entries, in the time of one look-up.
constexpr uint64_t kScannedBytesOfMiss = 2048;
constexpr uint64_t kScannedEntriesOfMiss = 16;
// A new filter has room for so many times the keys.
constexpr size_t kFilterGrowth = 4;
constexpr size_t kFilterCapacityMin = size_t{1} << 16;
// All replicas scan at about the same time, so a scan takes short turns on its core.
constexpr size_t kScannedPageBytes = 128u << 10;
constexpr std::chrono::milliseconds kRestAfterPage{1};

struct StoredSize {
  uint64_t entries = 0;
  uint64_t bytes = 0;
};

StoredSize SizeOfRecords(const Database& database) {
  using Properties = rocksdb::DB::Properties;
  StoredSize size;
  const auto measure = [&size](rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle) {
    uint64_t blob_bytes = 0;
    db.GetIntProperty(handle, Properties::kEstimateNumKeys, &size.entries);
    db.GetIntProperty(handle, Properties::kLiveSstFilesSize, &size.bytes);
    db.GetIntProperty(handle, Properties::kLiveBlobFileSize, &blob_bytes);
    size.bytes += blob_bytes;
    return rocksdb::Status::OK();
  };
  database.Read(Column::kRecords, measure).PermitUncheckedError();
  return size;
}

}  // namespace

StoredKeys::StoredKeys(const Database& database, size_t filter_bytes_max)
    : database_(database),
      capacity_max_(filter_bytes_max * 8 / BloomFilter::kBitsOfKey),
      misses_left_(kMissesApart),
      thread_([this] { Run(); }) {}

void StoredKeys::Stop() {
  {
    std::lock_guard lock(mutex_);
    stops_ = true;
  }
  wanted_.notify_all();
  if (thread_.joinable()) thread_.join();
}

uint64_t StoredKeys::HashOf(std::string_view key) { return Hash64(key); }

bool StoredKeys::MayHave(std::string_view key) const {
  ReaderLock lock(mutex_);
  return filter_ == nullptr || filter_->MayHave(HashOf(key));
}

// If the thread misses the call, the next miss calls again.
void StoredKeys::NoteMisses(size_t misses) {
  const auto count = static_cast<int64_t>(misses);
  if (misses_left_.fetch_sub(count, std::memory_order_relaxed) <= count) wanted_.notify_one();
}

void StoredKeys::OnWritten(std::span<const uint64_t> hashes) {
  ReaderLock lock(mutex_);
  for (BloomFilter* filter : {filter_.get(), next_.get()}) {
    if (filter == nullptr) continue;
    for (uint64_t hash : hashes) filter->Fetch(hash);
    for (uint64_t hash : hashes) filter->Add(hash);
  }
}

void StoredKeys::Forget() {
  std::lock_guard lock(mutex_);
  filter_ = next_ = nullptr;
}

void StoredKeys::Run() {
  while (true) {
    {
      std::lock_guard lock(mutex_);
      wanted_.wait(mutex_, [this] { return stops_ || misses_left_ <= 0; });
      if (stops_) return;
      misses_left_ = kMissesApart;
      if (filter_ != nullptr && !filter_->is_full()) continue;
    }
    misses_seen_ += kMissesApart;
    Renew();
  }
}

void StoredKeys::Renew() {
  const StoredSize size = SizeOfRecords(database_);
  const uint64_t cost = size.bytes / kScannedBytesOfMiss + size.entries / kScannedEntriesOfMiss;
  if (misses_seen_ < cost || size.entries > capacity_max_) return;
  misses_seen_ = 0;
  const size_t capacity = std::max(kFilterGrowth * size.entries, kFilterCapacityMin);
  const auto next = std::make_shared<BloomFilter>(std::min(capacity, capacity_max_));
  {
    std::lock_guard lock(mutex_);
    next_ = next;
  }
  const bool is_whole = Scan(*next);
  std::lock_guard lock(mutex_);
  if (is_whole && next_ != nullptr) filter_ = next;
  next_ = nullptr;
}

// Errors are left to the readers of the keys.
bool StoredKeys::Scan(BloomFilter& filter) const {
  ScanRequest request;
  request.bytes_max = kScannedPageBytes;
  do {
    Page page;
    const auto read = [&](rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle) {
      return PageReader(db, handle, request).Read(&page);
    };
    if (stops_ || !database_.Read(Column::kRecords, read).ok()) return false;
    for (const Entry& entry : page) filter.Add(HashOf(entry.key));
    request.from = std::move(page.next);
    std::this_thread::sleep_for(kRestAfterPage);
  } while (!request.from.empty());
  return true;
}

}  // namespace kindred

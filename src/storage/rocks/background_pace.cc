#include "rocks/background_pace.h"

#include <string>
#include <thread>
#include <utility>

#include "rocks/blob_relocation.h"

namespace kindred {

namespace {

// Looking at the time costs as much as a key or two.
constexpr uint32_t kKeysBetweenLooks = 16;
constexpr auto kAskEvery = std::chrono::milliseconds(10);
constexpr size_t kLargeValueBytes = 2048;
// After so many bytes of those a job waits for commits. The longest wait makes 25 MiB/s.
constexpr uint64_t kBytesBetweenWaits = 256u << 10;
constexpr int kWaitMsMax = 10;

}  // namespace

// One flush or compaction, on the thread that runs it.
class PacedJob : public rocksdb::CompactionFilter {
 public:
  PacedJob(BackgroundPace& pace, const Context& context)
      : pace_(pace),
        is_flush_(context.reason == rocksdb::TableFileCreationReason::kFlush),
        reclaims_(context.is_manual_compaction),
        begun_(std::chrono::steady_clock::now()),
        asked_(begun_) {}

  Decision FilterV2(int, const rocksdb::Slice&, ValueType, const rocksdb::Slice& value,
                    std::string* new_value, std::string*) const override {
    Step();
    if (value.size() >= kLargeValueBytes && (is_flush_ || relocates_)) AwaitCommits(value.size());
    if (!std::exchange(relocates_, false)) return Decision::kKeep;
    new_value->assign(value.data(), value.size());
    return Decision::kChangeValue;
  }

  // After kUndetermined, RocksDB fetches the value from its blob file and shows it to FilterV2.
  Decision FilterBlobByKey(int, const rocksdb::Slice& key, std::string*,
                           std::string*) const override {
    Step();
    relocates_ = relocation_ != nullptr && relocation_->Moves(key.ToStringView());
    if (relocates_) relocation_->ReadAhead(key.ToStringView());
    return relocates_ ? Decision::kUndetermined : Decision::kKeep;
  }

  const char* Name() const override { return "kindred.PacedJob"; }

 private:
  void Step() const {
    if (++keys_ % kKeysBetweenLooks != 0) return;
    const auto now = std::chrono::steady_clock::now();
    const bool is_urgent = reclaims_ || pace_.is_awaited_;
    if (now - begun_ < BackgroundPace::WorkAt(is_urgent ? pace_.urgency_.load() : 0)) return;
    if (now >= asked_ + kAskEvery) {
      behind_ = pace_.IsBehind();
      asked_ = now;
    }
    if (!behind_) pace_.Rest();
    begun_ = std::chrono::steady_clock::now();
  }

  void AwaitCommits(size_t value_bytes) const {
    unpaid_bytes_ += value_bytes;
    if (unpaid_bytes_ < kBytesBetweenWaits) return;
    const auto owed = static_cast<double>(std::exchange(unpaid_bytes_, 0));
    const double factor = pace_.BytesPerCommitted(!is_flush_);
    const auto is_ahead = [&] {
      const double earned = factor * static_cast<double>(pace_.committed_ - committed_);
      return earned > 0 && earned < owed;
    };
    for (int ms = 0; ms < kWaitMsMax && is_ahead(); ++ms)
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    // What a large commit has paid in advance is kept.
    const uint64_t committed = pace_.committed_;
    committed_ = factor > 0 ? std::min(committed, committed_ + static_cast<uint64_t>(owed / factor))
                            : committed;
  }

  BackgroundPace& pace_;
  const bool is_flush_;
  const bool reclaims_;
  mutable uint64_t unpaid_bytes_ = 0;
  mutable uint64_t committed_ = pace_.committed_;
  BlobRelocation* const relocation_ = BlobRelocation::Current();
  mutable bool relocates_ = false;
  mutable uint32_t keys_ = 0;
  mutable bool behind_ = false;
  mutable BackgroundPace::TimePoint begun_;
  mutable BackgroundPace::TimePoint asked_;
};

bool BackgroundPace::ShouldFilterTableFileCreation(rocksdb::TableFileCreationReason reason) const {
  return reason == rocksdb::TableFileCreationReason::kFlush ||
         reason == rocksdb::TableFileCreationReason::kCompaction;
}

std::unique_ptr<rocksdb::CompactionFilter> BackgroundPace::CreateCompactionFilter(
    const rocksdb::CompactionFilter::Context& context) {
  return std::make_unique<PacedJob>(*this, context);
}

bool BackgroundPace::IsBehind() const {
  rocksdb::DB* db = db_.load(std::memory_order_acquire);
  if (db == nullptr) return true;
  const auto number = [db](const std::string& name) {
    uint64_t value = 0;
    return db->GetAggregatedIntProperty(name, &value) ? value : 0;
  };
  return number(rocksdb::DB::Properties::kEstimatePendingCompactionBytes) > pending_bytes_max_ ||
         number(rocksdb::DB::Properties::kActualDelayedWriteRate) != 0 ||
         number(rocksdb::DB::Properties::kIsWriteStopped) != 0;
}

// A flush ends when the next memtable is half full.
double BackgroundPace::BytesPerCommitted(bool relocates) const {
  const double urgency = urgency_;
  if (db_.load(std::memory_order_acquire) == nullptr || is_throttled_ || urgency >= 1) return 0;
  return relocates ? 2 / (1 - urgency) : 2;
}

std::chrono::duration<double> BackgroundPace::WorkAt(double urgency) {
  const double share = 1.0 * kWork / (kWork + kRest) + urgency / 2;
  return kRest * share / (1 - share);
}

void BackgroundPace::Rest() {
  if (db_.load(std::memory_order_acquire) == nullptr || is_throttled_ || urgency_ >= 1) return;
  rests_.fetch_add(1, std::memory_order_relaxed);
  std::this_thread::sleep_for(kRest);
}

}  // namespace kindred

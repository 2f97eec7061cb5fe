#include "disk/page_reader.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "disk/rocks_status.h"
#include "rocks/rocks_options.h"
#include "store/header.h"
#include "store/keys.h"

namespace kindred {
namespace {

// After so many deleted keys, a request that skips is asked. Stopping costs a seek.
constexpr uint64_t kDeletedBeforeSkip = 64;
constexpr std::chrono::milliseconds kLongEnough{20};
// A loop gives up after so many deleted keys, and looks at the clock after so many others.
constexpr uint64_t kDeletedOnLoopMax = 500;
constexpr size_t kKeysPerClock = 16;

// A seek costs as much as several steps.
void SkipTo(const std::string& key, rocksdb::Iterator& it) {
  constexpr int kStepsBeforeSeek = 4;
  for (int steps = 0; it.Valid() && it.key().compare(key) < 0; ++steps)
    steps < kStepsBeforeSeek ? it.Next() : it.Seek(key);
}

// Comparisons and the reaper read neighbouring slots one by one, and these share their blocks.
bool HasFewSlots(const ScanRequest& request) {
  constexpr int kFewSlots = 8;
  return request.omits_bodies && request.column == Column::kRecords && !request.until.empty() &&
         (request.entries_max == 1 ||
          ByteReader(request.until).U16() - ByteReader(request.from).U16() <= kFewSlots);
}

uint16_t SlotOfKey(std::string_view key) { return key.size() < 2 ? 0 : ByteReader(key).U16(); }

}  // namespace

rocksdb::Status PageReader::Read(Page* page, const rocksdb::Snapshot* snapshot,
                                 const Bodies* bodies) {
  snapshot_ = snapshot;
  bodies_ = bodies;
  rocksdb::Status status = ReadEntries(page);
  if (!status.ok() || logged_.empty()) return status;
  std::vector<BodyPlace> places;
  for (const auto& [index, locator] : logged_) places.push_back(locator.place);
  bodies->log.Prefetch(std::move(places));
  for (const auto& [index, locator] : logged_) {
    Entry& entry = (*page)[index];
    if (status.ok()) status = AsRocksStatus(bodies->log.Read(entry.key, locator, &entry.value));
  }
  return status;
}

rocksdb::Status PageReader::TryRead(Page* page, rocksdb::ReadTier tier, Time late) {
  late_ = late;
  std::string from = request_.from;
  if (!end_.empty() && from >= request_.until) return {};
  return ReadFrom(&from, *NewIterator(tier, kDeletedOnLoopMax), page);
}

std::unique_ptr<rocksdb::Iterator> PageReader::NewIterator(rocksdb::ReadTier tier,
                                                           uint64_t skipped_max) {
  rocksdb::ReadOptions options;
  options.snapshot = snapshot_;
  options.read_tier = tier;
  options.total_order_seek = true;
  options.ignore_range_deletions = IgnoresRangeDeletions(request_.column);
  options.fill_cache = HasFewSlots(request_);
  if (request_.column == Column::kRecords) options.max_skippable_internal_keys = skipped_max;
  if (!end_.empty()) options.iterate_upper_bound = &end_;
  return std::unique_ptr<rocksdb::Iterator>(db_.NewIterator(options, column_));
}

rocksdb::Status PageReader::ReadEntries(Page* page) {
  const std::unique_ptr<rocksdb::Iterator> it = NewIterator(
      rocksdb::kReadAllTier, request_.skip_to == nullptr ? skipped_max_ : kDeletedBeforeSkip);
  const auto late = std::chrono::steady_clock::now() + kLongEnough;
  last_slot_ = SlotOfKey(request_.from);
  for (std::string from = request_.from; end_.empty() || from < request_.until;) {
    if (SlotOfKey(from) > last_slot_ && std::chrono::steady_clock::now() >= late) {
      page->next = RecordKeyOf({SlotOfKey(from), 0, 0, {}});
      break;
    }
    rocksdb::Status status = ReadFrom(&from, *it, page);
    if (!status.IsIncomplete()) return status;
    std::string deleted;
    status = it->GetProperty("rocksdb.iterator.internal-key", &deleted);
    if (!status.ok()) return status;
    if (!page->empty()) from = std::max(from, page->back().key + '\0');
    from = std::max({from, TargetOf(deleted), deleted});
  }
  return {};
}

// Incomplete: the iterator has stopped among deleted keys. Nothing before `*from` is wanted then.
rocksdb::Status PageReader::ReadFrom(std::string* from, rocksdb::Iterator& it, Page* page) {
  size_t keys = 0;
  for (it.Seek(*from); it.Valid();) {
    if (++keys % kKeysPerClock == 0 && late_ != Time::max() &&
        std::chrono::steady_clock::now() >= late_)
      return rocksdb::Status::Incomplete();
    const std::string_view key = it.key().ToStringView();
    if (std::string target = TargetOf(key); !target.empty()) {
      *from = std::move(target);
      SkipTo(*from, it);
      continue;
    }
    if (entries_ >= request_.entries_max || bytes_ > request_.bytes_max) {
      page->next = key;
      break;
    }
    ++entries_;
    last_slot_ = SlotOfKey(key);
    if (request_.takes == nullptr || request_.takes(key)) {
      page->push_back({std::string(key), it.value().ToString()});
      if (rocksdb::Status status = AddBody(page); !status.ok()) return status;
      bytes_ += key.size() + page->back().value.size();
    } else {
      bytes_ += key.size() + it.value().size();
    }
    it.Next();
  }
  return it.status();
}

std::string PageReader::TargetOf(std::string_view key) const {
  return request_.skip_to == nullptr ? std::string() : request_.skip_to(key);
}

// Of the last entry. Those of the value log are read together, at the end. An iterator reads the
// blob of each key that it comes to, so it is moved only for a wanted one.
rocksdb::Status PageReader::AddBody(Page* page) {
  Entry& entry = page->back();
  if (bodies_ == nullptr || !HasHeader(entry.value)) return {};
  if (const std::optional<Locator> locator = TakeLocator(&entry.value)) {
    logged_.emplace_back(page->size() - 1, *locator);
    bytes_ += locator->value_bytes;
    return {};
  }
  if (old_bodies_ == nullptr) {
    rocksdb::ReadOptions options;
    options.snapshot = snapshot_;
    options.fill_cache = false;
    options.ignore_range_deletions = IgnoresRangeDeletions(Column::kBodies);
    old_bodies_.reset(db_.NewIterator(options, bodies_->column));
  }
  const auto is_there = [&] { return old_bodies_->Valid() && old_bodies_->key() == entry.key; };
  if (old_bodies_->Valid()) old_bodies_->Next();
  if (!is_there() && old_bodies_->status().ok()) old_bodies_->Seek(entry.key);
  if (is_there()) entry.value.append(old_bodies_->value().ToStringView());
  return old_bodies_->status();
}

}  // namespace kindred

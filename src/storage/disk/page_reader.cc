#include "disk/page_reader.h"

#include <chrono>
#include <memory>
#include <optional>
#include <string_view>

#include "base/bytes.h"
#include "disk/rocks_status.h"
#include "store/header.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint32_t kSlotsAtOnce = 64;  // an iterator costs little beside what lies there
constexpr std::chrono::milliseconds kLongEnough{20};

rocksdb::Slice KeySlice(std::string_view bytes) { return {bytes.data(), bytes.size()}; }

// False if `key` is empty. A seek costs as much as several steps.
bool SkipTo(const std::string& key, rocksdb::Iterator& it) {
  constexpr int kStepsBeforeSeek = 4;
  if (key.empty()) return false;
  for (int steps = 0; it.Valid() && it.key().compare(key) < 0; ++steps)
    steps < kStepsBeforeSeek ? it.Next() : it.Seek(key);
  return true;
}

// Comparisons and the reaper read neighbouring slots one by one, and these share their blocks.
bool HasFewSlots(const ScanRequest& request) {
  constexpr int kFewSlots = 8;
  return request.omits_bodies && request.column == Column::kRecords && !request.until.empty() &&
         (request.entries_max == 1 ||
          ByteReader(request.until).U16() - ByteReader(request.from).U16() <= kFewSlots);
}

// Where some slots behind that of `from` begin.
std::string SomeSlotsBehind(const std::string& from) {
  const uint32_t slot = from.size() < 2 ? 0 : ByteReader(from).U16();
  if (slot + kSlotsAtOnce > UINT16_MAX) return {};
  return RecordKeyOf({static_cast<uint16_t>(slot + kSlotsAtOnce), 0, 0, {}});
}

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

rocksdb::Status PageReader::ReadEntries(Page* page) {
  rocksdb::Status status = ReadRange(request_.from, request_.until,
                                     request_.column == Column::kRecords ? skipped_max_ : 0, page);
  if (!status.IsIncomplete()) return status;
  std::string from = page->empty() ? request_.from : page->back().key + '\0';
  const auto begun = std::chrono::steady_clock::now();
  while (true) {
    std::string until = SomeSlotsBehind(from);
    const bool is_last = until.empty() || (!request_.until.empty() && until >= request_.until);
    if (is_last) until = request_.until;
    status = ReadRange(from, until, 0, page);
    if (!status.ok() || is_last || !page->next.empty()) return status;
    from = std::move(until);
    if (std::chrono::steady_clock::now() - begun < kLongEnough) continue;
    page->next = std::move(from);
    return status;
  }
}

rocksdb::Status PageReader::ReadRange(const std::string& from, const std::string& until,
                                      uint64_t skipped_max, Page* page) {
  rocksdb::ReadOptions options;
  options.snapshot = snapshot_;
  options.total_order_seek = true;
  options.fill_cache = HasFewSlots(request_);
  options.max_skippable_internal_keys = skipped_max;
  const rocksdb::Slice end = KeySlice(until);
  if (!until.empty()) options.iterate_upper_bound = &end;
  const std::unique_ptr<rocksdb::Iterator> it(db_.NewIterator(options, column_));
  for (it->Seek(KeySlice(from)); it->Valid();) {
    if (request_.skip_to != nullptr && SkipTo(request_.skip_to(it->key().ToStringView()), *it))
      continue;
    if (page->size() >= request_.entries_max || bytes_ > request_.bytes_max) {
      page->next = it->key().ToString();
      break;
    }
    page->push_back({it->key().ToString(), it->value().ToString()});
    if (rocksdb::Status status = AddBody(page); !status.ok()) return status;
    bytes_ += page->back().key.size() + page->back().value.size();
    it->Next();
  }
  return it->status();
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
    old_bodies_.reset(db_.NewIterator(options, bodies_->column));
  }
  const auto is_there = [&] { return old_bodies_->Valid() && old_bodies_->key() == entry.key; };
  if (old_bodies_->Valid()) old_bodies_->Next();
  if (!is_there() && old_bodies_->status().ok()) old_bodies_->Seek(entry.key);
  if (is_there()) entry.value.append(old_bodies_->value().ToStringView());
  return old_bodies_->status();
}

}  // namespace kindred

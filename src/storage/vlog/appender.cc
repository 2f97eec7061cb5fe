#include "vlog/appender.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "vlog/body_format.h"

namespace kindred {

BodyPlace Appender::Add(std::string_view key, size_t bytes_max, Encode encode) {
  Extent& extent = ExtentFor(bytes_max);
  const size_t from = extent.bytes.size();
  encode(&extent.bytes);
  const BodyPlace place{extent.file.segment, extent.offset + from, extent.bytes.size() - from};
  TogglePlace(place, log_.rules(), extent.bytes);
  AddToListing(key, place.bytes, &extent.listing);
  if (place.segment == open_.segment) end_ = place.end();
  unsynced_bytes_ += place.bytes;
  expected_bytes_ -= std::min(expected_bytes_, bytes_max);
  return place;
}

Appender::Extent& Appender::ExtentFor(size_t bytes_max) {
  size_t reserved = bytes_max;
  if (bytes_max > log_.segment_bytes() / 8) {
    sealed_.push_back(extents_.emplace_back(Extent{log_.Begin(bytes_max)}).file.segment);
  } else {
    if (end_ + bytes_max > open_.capacity) {
      Seal();
      open_ = log_.Begin(0);
    }
    if (extents_.size() > std::max(taken_, written_) &&
        extents_.back().file.segment == open_.segment)
      return extents_.back();
    extents_.push_back({open_, end_});
    reserved = std::max(bytes_max, std::min<size_t>(expected_bytes_, open_.capacity - end_));
  }
  extents_.back().bytes.reserve(reserved + kFilePageBytes);
  return extents_.back();
}

void Appender::Seal() {
  if (open_.segment != 0) sealed_.push_back(open_.segment);
  open_ = {};
  end_ = 0;
}

Appended Appender::TakeAppended() {
  Appended appended{.listings = {}, .changes = {}, .sealed = std::exchange(sealed_, {})};
  for (; taken_ < extents_.size(); ++taken_) {
    Extent& extent = extents_[taken_];
    const uint64_t segment = extent.file.segment, bytes = extent.bytes.size();
    appended.listings.push_back({ListingKey(segment, extent.offset), std::move(extent.listing)});
    appended.changes.push_back({SegmentChange::What::kUse, segment, extent.offset + bytes});
    appended.changes.push_back({SegmentChange::What::kLive, segment, bytes});
  }
  return appended;
}

// REQUIRES: TakeAppended has been called
absl::Status Appender::Write(bool sync) {
  {
    std::lock_guard lock(mutex_);
    if (!failure_.ok() && !Sabotaged(log_.rules().write_again)) written_ = 0;
    for (; written_ < extents_.size(); ++written_) {
      Extent& extent = extents_[written_];
      if (absl::Status status = WriteExtent(extent, sync); !status.ok()) {
        written_ = 0;  // a mending follows, whose own sync of the earlier ones may fail
        return status;
      }
      if (std::ranges::find(dirty_, extent.file.segment) == dirty_.end())
        dirty_.push_back(extent.file.segment);
    }
    failure_ = {};
  }
  if (!sync) return {};
  if (absl::Status status = SyncWritten(); !status.ok()) return status;
  extents_.clear();
  taken_ = written_ = unsynced_bytes_ = 0;
  return {};
}

// The first write ends with a page, or the kernel would read the rest of it from a reused file. A
// second one must not zero what has been written behind it since.
absl::Status Appender::WriteExtent(Extent& extent, bool sync) {
  SegmentFiles& files = log_.files();
  absl::Status status;
  if (extent.offset == 0) status = files.Create(extent.file.segment, extent.file.reused);
  if (!status.ok()) return status;
  const size_t bytes = extent.bytes.size();
  if (!std::exchange(extent.is_padded, true))
    extent.bytes.resize(UpToPage(extent.offset + bytes) - extent.offset);
  status = sync ? files.WriteToSync(extent.file.segment, extent.offset, extent.bytes)
                : files.Write(extent.file.segment, extent.offset, extent.bytes);
  extent.bytes.resize(bytes);
  return status;
}

absl::Status Appender::SyncWritten() {
  if (Sabotaged(log_.rules().sync_bodies_first)) return {};
  std::lock_guard lock(mutex_);
  for (const uint64_t segment : std::exchange(dirty_, {})) {
    if (failure_.ok()) failure_ = log_.files().Sync(segment);
  }
  return failure_;
}

void Appender::Abandon() {
  Seal();
  // A spare file that has not got its new name belongs to no segment any more.
  for (const Extent& extent : extents_) {
    if (extent.offset == 0 && extent.file.reused != 0) log_.files().Truncate(extent.file.reused, 0);
  }
  extents_.clear();
  taken_ = written_ = unsynced_bytes_ = 0;
  std::lock_guard lock(mutex_);
  dirty_.clear();
  failure_ = {};
}

}  // namespace kindred

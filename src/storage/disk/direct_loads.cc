#include "disk/direct_loads.h"

#include <sys/eventfd.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <iterator>
#include <optional>
#include <span>
#include <system_error>
#include <utility>

#include "base/check.h"
#include "rocks/page_cache_reads.h"
#include "store/header.h"
#include "system/log.h"
#include "vlog/body_format.h"
#include "vlog/body_reader.h"

namespace kindred {
namespace {

// Of one loop. All processes together have `fs.aio-max-nr`, which is 65,536 by default.
constexpr int kDirectReadsMax = 128;

}  // namespace

DirectLoads::DirectLoads(const SegmentFolder& segments, LookUp look_up, IsValid is_valid)
    : segments_(segments),
      look_up_(std::move(look_up)),
      is_valid_(is_valid),
      wake_(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {
  CHECK(wake_ >= 0);
}

DirectLoads::~DirectLoads() {
  if (context_ != nullptr) io_destroy(context_);
  close(wake_);
}

bool DirectLoads::HasRoom() {
  if (context_ == nullptr && !is_refused_) {
    const int error = -io_setup(kDirectReadsMax, &context_);
    is_refused_ = error != 0;
    if (is_refused_) {
      Log(LogLevel::kNotice, "io_setup has failed ({}), so threads read all values from the disk",
          std::generic_category().message(error));
    }
  }
  return !is_refused_ && reading_.size() < kDirectReadsMax;
}

bool DirectLoads::Begin(const std::string& key) {
  if (!segments_.bypasses_cache() || !HasRoom()) return false;
  Load load{key};
  const Found found = look_up_(key, &load.value);
  if (found == Found::kNotInMemory) return false;
  if (!HasHeader(load.value)) {
    if (found == Found::kFound && !is_valid_(Column::kRecords, key, load.value)) return false;
    load.found = found;
    done_.push_back(std::move(load));
    return true;
  }
  const std::optional<Locator> locator = TakeLocator(&load.value);
  if (!locator.has_value() || locator->patches != 0 ||
      std::max(locator->value_bytes, locator->place.bytes) > PageCacheOnly::kReadBytesMax)
    return false;
  load.locator = *locator;
  load.file = segments_.DirectDescriptor(locator->place.segment);
  if (load.file == nullptr) return false;
  const uint64_t from = DownToPage(locator->place.offset);
  const size_t bytes = UpToPage(locator->place.end()) - from;
  load.pages.reset(static_cast<char*>(std::aligned_alloc(kFilePageBytes, bytes)));
  Load& begun = reading_.emplace_back(std::move(load));
  begun.self = std::prev(reading_.end());
  io_prep_pread(&begun.request, *begun.file, begun.pages.get(), bytes, static_cast<off_t>(from));
  io_set_eventfd(&begun.request, wake_);
  // Else io_submit waits for a lock, for dirty pages, or for room in the device's queue.
  begun.request.aio_rw_flags = RWF_NOWAIT;
  begun.request.data = &begun;
  unsubmitted_.push_back(&begun.request);
  return true;
}

void DirectLoads::Submit() {
  for (std::span rest(unsubmitted_); !rest.empty();) {
    const int taken = io_submit(context_, std::ssize(rest), rest.data());
    if (taken <= 0) done_.splice(done_.end(), reading_, static_cast<Load*>(rest[0]->data)->self);
    rest = rest.subspan(std::max(taken, 1));
  }
  for (iocb* const request : unsubmitted_) static_cast<Load*>(request->data)->file = nullptr;
  unsubmitted_.clear();
  if (!done_.empty()) eventfd_write(wake_, 1);
}

// A body that has just moved fails here too.
bool DirectLoads::AppendBody(Load& load, int64_t read_bytes) const {
  const BodyPlace& place = load.locator.place;
  const size_t skipped = place.offset % kFilePageBytes, from = load.value.size();
  if (std::cmp_less(read_bytes, skipped + place.bytes)) return false;
  const std::span stored(load.pages.get() + skipped, place.bytes);
  if (!CheckStored({}, load.key, place, stored)) return false;
  load.value.append(stored.data(), stored.size());
  return DecodeBody(load.key, load.locator.value_bytes, from, &load.value) &&
         is_valid_(Column::kRecords, load.key, load.value);
}

void DirectLoads::Take(OnLoaded on_loaded) {
  eventfd_t count = 0;
  eventfd_read(wake_, &count);
  for (; !done_.empty(); done_.pop_front())
    on_loaded(done_.front().key, done_.front().found, done_.front().value);
  if (reading_.empty()) return;
  std::array<io_event, kDirectReadsMax> events;
  timespec no_time{};
  const int ended = io_getevents(context_, 0, events.size(), events.data(), &no_time);
  if (ended < 0) eventfd_write(wake_, 1);  // a signal has come
  for (const io_event& event : std::span(events).first(std::max(ended, 0))) {
    Load& load = *static_cast<Load*>(event.data);
    const bool is_read = AppendBody(load, static_cast<int64_t>(event.res));
    on_loaded(load.key, is_read ? Found::kFound : Found::kNotInMemory, load.value);
    reading_.erase(load.self);
  }
}

}  // namespace kindred

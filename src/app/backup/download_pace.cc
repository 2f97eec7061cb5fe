#include "backup/download_pace.h"

#include <algorithm>

namespace kindred {

namespace {

// A page occupies an event loop, so it is short while clients are harmed, unless the round trip is
// what takes the time.
constexpr int64_t kShortPageRecords = 200;
constexpr int64_t kNearPageRecords = 1000;
constexpr int64_t kFarPageRecords = 4000;
constexpr int64_t kPageRecordsMax = 32'000;
constexpr DownloadPace::Duration kFarFrom = std::chrono::milliseconds(10);
constexpr DownloadPace::Duration kLeadMax = std::chrono::milliseconds(250);
constexpr DownloadPace::Duration kLagMax = std::chrono::seconds(2);  // more is not caught up with
// Less than ten, as the idle time is an estimate.
constexpr int kSlowdownMax = 8;

// Under load it cannot be measured. The size tells it for a slow processor. A faster one shows in
// the CPU time of this thread, which does a third of the work or more.
DownloadPace::Duration IdleTimeOf(const DownloadPace::Step& step) {
  return std::min(DownloadPace::Duration(3 * step.records + step.bytes / 256), 3 * step.cpu);
}

}  // namespace

bool DownloadPace::is_far() const { return quickest_ != Duration::max() && quickest_ > kFarFrom; }

int64_t DownloadPace::page_records() const {
  if (percent_ == kFull) return is_far() ? kFarPageRecords : kNearPageRecords;
  return std::max(floor_records_, is_far() ? kFarPageRecords : kShortPageRecords);
}

DownloadPace::Duration DownloadPace::OnPage(const Step& step) {
  const Duration gain = kSlowdownMax * IdleTimeOf(step) - step.asking - step.storing;
  lead_ = std::clamp(lead_ + gain, -kLagMax, kLeadMax);
  if (lead_ > Duration::zero()) {
    floor_records_ -= floor_records_ / 8;
  } else if (gain < Duration::zero()) {
    floor_records_ = std::min(page_records() * 3 / 2, kPageRecordsMax);
  }
  percent_ = std::clamp<int64_t>(step.percent, 1, kFull);
  quickest_ = std::min(quickest_, step.asking);
  const Duration worked = is_far() ? step.asking - quickest_ : step.asking;
  const Duration rest = std::clamp(lead_, Duration::zero(), worked * (kFull - percent_) / percent_);
  lead_ -= rest;
  return rest;
}

}  // namespace kindred

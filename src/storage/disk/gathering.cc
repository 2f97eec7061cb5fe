#include "disk/gathering.h"

#include <algorithm>

namespace kindred {
namespace {
constexpr std::chrono::microseconds kLongest{2000};
constexpr int kSyncs = 4;            // from the beginning of one sync to that of the next
constexpr size_t kBusy = 8;          // so many do not come together by chance
constexpr size_t kManyBatches = 16;  // nobody waits for more, but
constexpr size_t kCrowd = 32;        // where so many came and others still come: then for as many,
constexpr size_t kMost = 64;         // and no more than this
constexpr int kTimePerWaitInVain = 25;
constexpr std::chrono::milliseconds kSavedTimeMax{100};
constexpr Gathered::Duration kGainOfWait = std::chrono::microseconds(200);  // about a sync
}  // namespace

void GatheringBudget::Note(const Gathered& gathered, Clock::time_point now) {
  const Clock::duration lost = gathered.have_come ? -kGainOfWait : gathered.in_vain;
  empty_until_ = std::max(empty_until_, now - kSavedTimeMax) + kTimePerWaitInVain * lost;
}

Gathering NextGathering(size_t batches, size_t waiting, std::chrono::microseconds took) {
  if (batches >= kBusy && waiting > 0) {
    return {batches >= kCrowd ? std::min(batches, kMost) : kManyBatches, kLongest};
  }
  return {std::min(batches, kManyBatches), std::min(kSyncs * took, kLongest)};
}

}  // namespace kindred

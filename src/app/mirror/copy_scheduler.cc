#include "mirror/copy_scheduler.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "system/wall_clock.h"

namespace kindred {
namespace {

constexpr uint64_t kSmallKeyBytesMax = uint64_t{64} << 10;
constexpr uint64_t kCopyBatchBytes = uint64_t{512} << 10;
constexpr size_t kLargeKeysOfPassMax = 1000;
constexpr std::chrono::milliseconds kIdleLanePause(10);
// The target may close idle connections after a second, and that would cost a full pass.
constexpr uint64_t kIdleLaneDisconnectMs = 500;

}  // namespace

CopyScheduler::CopyScheduler(SourceCluster& cluster, RetryingClient& source, RedisTarget& target,
                             Omissions& omissions, TaskGroup& tasks, uint64_t bytes_per_s)
    : cluster_(cluster),
      target_(target),
      omissions_(omissions),
      tasks_(tasks),
      copier_(source, target, omissions),
      limiter_(bytes_per_s) {}

void CopyScheduler::Start() {
  for (size_t lane = 0; lane < LargeKeyQueue::kLanes; ++lane)
    tasks_.Start([this, lane] { return RunLane(lane); });
}

absl::Status CopyScheduler::Copy(int64_t db, const std::vector<std::string>& names,
                                 uint64_t since_ms, CopyCause cause) {
  absl::Status status;
  for (std::vector<std::string>& group : target_.ByMaster(names)) {
    std::erase_if(group, [&](const std::string& name) {
      return large_.AddAgain({db, name}, since_ms, /*needs_copy=*/cause == CopyCause::kChange);
    });
    if (status.ok() && !group.empty()) status = CopyToOneMaster(db, group, since_ms, cause);
  }
  return status;
}

absl::Status CopyScheduler::CopyToOneMaster(int64_t db, const std::vector<std::string>& names,
                                            uint64_t since_ms, CopyCause cause) {
  auto keys = copier_.Measure(db, names);
  if (!keys.ok()) return keys.status();
  for (auto key = keys->begin(); key != keys->end();) {
    std::vector<MeasuredKey> batch;
    uint64_t bytes = 0;
    for (; key != keys->end() && bytes < kCopyBatchBytes; ++key) {
      if (!HasPlaceInTarget(db, *key)) continue;
      if (key->bytes > kSmallKeyBytesMax) {
        AddLarge(db, *key, since_ms, cause != CopyCause::kComparison);
      } else {
        bytes += std::max<uint64_t>(key->bytes, key->name.size());
        batch.push_back(std::move(*key));
      }
    }
    if (cause == CopyCause::kComparison) {
      if (const auto read = copier_.DropEqual(db, batch); !read.ok()) return read.status();
    }
    const auto rest = copier_.CopyWhole(db, batch);
    if (!rest.ok()) return rest.status();
    for (const MeasuredKey& each : *rest) AddLarge(db, each, since_ms, /*needs_copy=*/true);
    if (cause != CopyCause::kChange) pass_due_ = Reserve(bytes);
  }
  return absl::OkStatus();
}

bool CopyScheduler::HasPlaceInTarget(int64_t db, const MeasuredKey& key) {
  const bool has_database = db < target_.facts().databases;
  if (has_database && !target_.IsOwnKey(key.name)) return true;
  omissions_.Remove(db, key.name);
  if (key.exists())
    omissions_.Add(db, key.name,
                   has_database ? "is left out: the export uses that name"
                                : "is left out: the target lacks that database");
  return false;
}

void CopyScheduler::AddLarge(int64_t db, const MeasuredKey& key, uint64_t since_ms,
                             bool needs_copy) {
  large_.Add({db, key.name}, key.bytes > kWholeKeyBytesMax ? 1 : 0, since_ms, needs_copy);
}

bool CopyScheduler::HasRoomForPass() const {
  return RateLimiter::Clock::now() >= pass_due_ && large_.new_keys() < kLargeKeysOfPassMax;
}

// Returns when the lane has been idle for a while. The clients connect on first use.
absl::Status CopyScheduler::RunLane(size_t lane) {
  RetryingClient source = cluster_.NewClient(tasks_.is_cancelled());
  RedisTarget target = target_.Clone();
  KeyCopier copier(source, target, omissions_);
  const auto wait_for_rate = [this](size_t bytes) {
    const auto due = Reserve(bytes);
    SleepUnlessCancelled(
        std::chrono::duration_cast<std::chrono::milliseconds>(due - RateLimiter::Clock::now()),
        tasks_.is_cancelled());
  };
  uint64_t busy_ms = SteadyTimeMs();
  while (tasks_.status().ok() && SteadyTimeMs() < busy_ms + kIdleLaneDisconnectMs) {
    const auto key = large_.Begin(lane, SteadyTimeMs());
    if (!key.has_value()) {
      std::this_thread::sleep_for(kIdleLanePause);
      continue;
    }
    if (!large_.TakeNeedsCopy(*key)) {
      busy_ms = SteadyTimeMs();  // The target is idle while the source is read.
      auto differing = copier.Measure(key->first, {key->second});
      const auto bytes =
          differing.ok() ? copier.DropEqual(key->first, *differing) : differing.status();
      if (!bytes.ok()) return bytes.status();
      wait_for_rate(*bytes);
      if (differing->empty()) {
        large_.End(*key, /*has_succeeded=*/true, SteadyTimeMs());
        continue;
      }
    }
    absl::Status status = copier.CopyOne(key->first, key->second, lane, wait_for_rate);
    if (!status.ok() && !absl::IsNotFound(status)) return status;
    busy_ms = SteadyTimeMs();
    large_.End(*key, status.ok(), busy_ms);
  }
  return absl::OkStatus();
}

RateLimiter::Clock::time_point CopyScheduler::Reserve(uint64_t bytes) {
  bytes_ += bytes;
  const std::lock_guard lock(mutex_);
  return limiter_.Reserve(bytes, RateLimiter::Clock::now());
}

}  // namespace kindred

#include "disk/commit_queue.h"

#include <algorithm>
#include <utility>

#include "store/commit_plug.h"

namespace kindred {

namespace {

constexpr size_t kLargeBytes = size_t{1} << 20;
constexpr size_t kReservedBatchesMax = 1024;
// More is worth a sync of its own, while the loop goes on.
constexpr size_t kPluggedBatchesMax = 64;
constexpr size_t kPluggedBytesMax = size_t{256} << 10;

size_t BytesOf(const Batch& batch) {
  size_t bytes = sizeof(Batch) + batch.counts.size() * sizeof(CountChange);
  for (size_t i = 0; i < batch.size(); ++i) {
    const Batch::Change change = batch[i];
    bytes += sizeof(change) + change.key.size() + change.value.size();
  }
  return bytes;
}

}  // namespace

uint64_t CommitQueue::Push(Batch batch) {
  size_t bytes = BytesOf(batch);
  std::unique_lock lock(mutex_);
  if (!batch.empty() || !batch.is_deferrable)
    done_.wait(lock, [&] { return closed_ || bytes_ <= bytes_max_ + large_bytes_; });
  uint64_t sequence = ++last_sequence_;
  if (closed_) return sequence;
  queued_sequence_ = sequence;
  const bool is_writer = !batch.is_deferrable;
  if (is_writer) ++writers_;
  if (is_writer && writers_ < awaited_) pushed_at_ = std::chrono::steady_clock::now();
  batches_.push_back(std::move(batch));
  waiting_bytes_ += bytes;
  bytes_ += bytes;
  if (bytes >= kLargeBytes) large_bytes_ = std::max(large_bytes_, bytes);
  if (is_writer ? writers_ == awaited_ : awaited_ == 1 && batches_.size() == 1) owes_wake_ = true;
  const bool is_much =
      writers_ >= kPluggedBatchesMax || bytes_ > std::min(kPluggedBytesMax, bytes_max_);
  if (!owes_wake_ || (!is_much && CommitPlug::Defer(pushed_))) return sequence;
  owes_wake_ = false;
  lock.unlock();
  pushed_.notify_all();
  return sequence;
}

uint64_t CommitQueue::last_sequence() const {
  std::lock_guard lock(mutex_);
  return last_sequence_;
}

size_t CommitQueue::waiting() const {
  std::lock_guard lock(mutex_);
  return writers_;
}

Gathered CommitQueue::Gather(size_t batches, TimePoint deadline) {
  std::unique_lock lock(mutex_);
  pushed_at_ = std::chrono::steady_clock::now();
  if (pushed_at_ >= deadline || writers_ >= batches) return {};
  awaited_ = batches;
  const bool have_come =
      pushed_.wait_until(lock, deadline, [&] { return closed_ || writers_ >= batches; });
  awaited_ = 1;
  if (have_come || writers_ == 0) return {have_come};
  return {.in_vain = deadline - std::min(deadline, pushed_at_)};
}

PendingCommit CommitQueue::Take(TimePoint deadline) {
  PendingCommit commit;
  std::unique_lock lock(mutex_);
  auto ready = [&] { return closed_ || woken_ || !batches_.empty(); };
  if (deadline == TimePoint::max()) {
    pushed_.wait(lock, ready);
  } else {
    pushed_.wait_until(lock, deadline, ready);
  }
  if (writers_ == 0 && !batches_.empty())
    pushed_.wait_for(lock, deferral_, [&] { return closed_ || woken_ || writers_ > 0; });
  woken_ = owes_wake_ = false;
  commit.writers = std::exchange(writers_, 0);
  commit.batches.swap(batches_);
  // Otherwise writers would move all batches, under the lock, each time that the queue doubles.
  batches_.reserve(std::min(2 * commit.batches.size(), kReservedBatchesMax));
  commit.bytes = std::exchange(waiting_bytes_, 0);
  commit.last_sequence = queued_sequence_;
  return commit;
}

void CommitQueue::Done(const PendingCommit& commit) {
  {
    std::lock_guard lock(mutex_);
    bytes_ -= commit.bytes;
    if (bytes_ == 0) large_bytes_ = 0;
  }
  done_.notify_all();
}

void CommitQueue::Wake() {
  {
    std::lock_guard lock(mutex_);
    woken_ = true;
  }
  pushed_.notify_all();
}

void CommitQueue::Close() {
  {
    std::lock_guard lock(mutex_);
    closed_ = true;
  }
  pushed_.notify_all();
  done_.notify_all();
}

bool CommitQueue::closed() const {
  std::lock_guard lock(mutex_);
  return closed_;
}

bool CommitQueue::WaitForClose(TimePoint deadline) {
  std::unique_lock lock(mutex_);
  pushed_.wait_until(lock, deadline, [&] { return closed_; });
  return closed_;
}

}  // namespace kindred

#include "system/worker_pool.h"

#include <utility>

#include "base/check.h"

namespace kindred {

namespace {

// Thrown by PutOff, and caught by the pool.
struct NotNow {
  std::chrono::milliseconds delay;
};

thread_local bool is_worker = false;

}  // namespace

WorkerPool::WorkerPool(size_t threads, size_t tasks_max) : tasks_max_(tasks_max) {
  CHECK(threads > 0);
  threads_.reserve(threads);
  for (size_t i = 0; i < threads; ++i) threads_.emplace_back([this] { Run(); });
}

bool WorkerPool::Post(std::function<void()> task) {
  {
    std::lock_guard lock(mutex_);
    if (stopped_ || tasks_.size() >= tasks_max_) return false;
    tasks_.push_back(std::move(task));
  }
  changed_.notify_one();
  return true;
}

void WorkerPool::Stop() {
  {
    std::lock_guard lock(mutex_);
    stopped_ = true;
  }
  changed_.notify_all();
  for (std::thread& thread : threads_) thread.join();
  threads_.clear();
}

size_t WorkerPool::waiting() const {
  std::lock_guard lock(mutex_);
  return tasks_.size();
}

void WorkerPool::PutOff(std::chrono::milliseconds delay) {
  if (is_worker) throw NotNow{delay};
  std::this_thread::sleep_for(delay);
}

void WorkerPool::Run() {
  is_worker = true;
  std::unique_lock lock(mutex_);
  while (true) {
    TakeDueLocked();
    if (!tasks_.empty()) {
      std::function<void()> task = std::move(tasks_.front());
      tasks_.pop_front();
      lock.unlock();
      RunTask(std::move(task));
      lock.lock();
    } else if (stopped_) {
      return;
    } else if (put_off_.empty()) {
      changed_.wait(lock);
    } else {
      changed_.wait_until(lock, TimePoint(put_off_.begin()->first));
    }
  }
}

void WorkerPool::RunTask(std::function<void()> task) {
  try {
    task();
  } catch (const NotNow& again) {
    std::lock_guard lock(mutex_);
    put_off_.emplace(std::chrono::steady_clock::now() + again.delay, std::move(task));
  }
}

void WorkerPool::TakeDueLocked() {
  const TimePoint now = std::chrono::steady_clock::now();
  while (!put_off_.empty() && put_off_.begin()->first <= now) {
    if (!stopped_) tasks_.push_back(std::move(put_off_.begin()->second));
    put_off_.erase(put_off_.begin());
  }
}

}  // namespace kindred

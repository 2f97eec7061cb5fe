// Bytes on their way from one thread to another. The writer waits while a megabyte is unread.
//
// Any thread; one lock.
#ifndef KINDRED_BASE_BYTE_PIPE_H_
#define KINDRED_BASE_BYTE_PIPE_H_

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "base/mutex.h"

namespace kindred {

class BytePipe {
 public:
  enum class State : uint8_t { kOpen, kComplete, kBroken };
  struct Piece {
    std::string bytes;
    State state = State::kOpen;  // behind them
  };

  // False: it is closed.
  bool Write(std::string_view bytes) {
    std::lock_guard lock(mutex_);
    while (unread_.size() >= kUnreadBytesMax && state_ == State::kOpen) changed_.wait(mutex_);
    if (state_ != State::kOpen) return false;
    unread_.append(bytes);
    changed_.notify_all();
    return true;
  }

  // By either side. The first call counts.
  void Close(State state) {
    std::lock_guard lock(mutex_);
    if (state_ == State::kOpen) state_ = state;
    changed_.notify_all();
  }

  // `waits`: until there are bytes, or it is closed.
  Piece Read(bool waits) {
    std::lock_guard lock(mutex_);
    while (waits && unread_.empty() && state_ == State::kOpen) changed_.wait(mutex_);
    changed_.notify_all();
    return {std::exchange(unread_, {}), state_};
  }

 private:
  static constexpr size_t kUnreadBytesMax = size_t{1} << 20;

  Mutex mutex_;
  std::condition_variable_any changed_;
  std::string unread_ GUARDED_BY(mutex_);
  State state_ GUARDED_BY(mutex_) = State::kOpen;
};

}  // namespace kindred

#endif  // KINDRED_BASE_BYTE_PIPE_H_

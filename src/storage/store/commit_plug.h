// While a plug lives, its thread's batches do not wake the commit thread; the plug's end does. So
// the writes of one pipeline or packet share a sync, instead of the first one having its own. The
// name is that of Linux's block layer.
//
// A value on the stack of one thread, which must not wait for the disk meanwhile.
#ifndef KINDRED_STORE_COMMIT_PLUG_H_
#define KINDRED_STORE_COMMIT_PLUG_H_

#include <condition_variable>
#include <utility>

namespace kindred {

class CommitPlug {
 public:
  CommitPlug() : outer_(std::exchange(current_, this)) {}
  CommitPlug(const CommitPlug&) = delete;
  ~CommitPlug() {
    current_ = outer_;
    if (deferred_ != nullptr) deferred_->notify_all();
  }

  // False: this thread has no plug. REQUIRES: it writes to one store, which outlives the plug
  static bool Defer(std::condition_variable& wake) {
    if (current_ != nullptr) current_->deferred_ = &wake;
    return current_ != nullptr;
  }

 private:
  static inline thread_local CommitPlug* current_ = nullptr;

  CommitPlug* const outer_;
  std::condition_variable* deferred_ = nullptr;
};

}  // namespace kindred

#endif  // KINDRED_STORE_COMMIT_PLUG_H_

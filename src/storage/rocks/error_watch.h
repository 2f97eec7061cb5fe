#ifndef KINDRED_ROCKS_ERROR_WATCH_H_
#define KINDRED_ROCKS_ERROR_WATCH_H_

// Hears of the errors that one open RocksDB meets, also in its background work, and keeps the
// first. It also keeps RocksDB from mending itself: disk/database.h says why.
//
// Threads: any.

#include <rocksdb/listener.h>

#include <functional>
#include <utility>

#include "base/mutex.h"

namespace kindred {

class ErrorWatch : public rocksdb::EventListener {
 public:
  // `on_first` is called once, on the thread that met the error.
  explicit ErrorWatch(std::function<void()> on_first) : on_first_(std::move(on_first)) {}

  void Note(const rocksdb::Status& error);
  rocksdb::Status first() const;

  void OnBackgroundError(rocksdb::BackgroundErrorReason, rocksdb::Status* error) override {
    Note(*error);
  }
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason, rocksdb::Status,
                            bool* recovers_by_itself) override {
    *recovers_by_itself = false;
  }

 private:
  const std::function<void()> on_first_;
  mutable Mutex mutex_;
  rocksdb::Status first_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_ROCKS_ERROR_WATCH_H_

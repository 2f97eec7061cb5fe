#include "rocks/error_watch.h"

namespace kindred {

void ErrorWatch::Note(const rocksdb::Status& error) {
  {
    std::lock_guard lock(mutex_);
    if (error.ok() || !first_.ok()) return;
    first_ = error;
  }
  if (on_first_) on_first_();
}

rocksdb::Status ErrorWatch::first() const {
  std::lock_guard lock(mutex_);
  return first_;
}

}  // namespace kindred

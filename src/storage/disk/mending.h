#ifndef KINDRED_DISK_MENDING_H_
#define KINDRED_DISK_MENDING_H_

// When a database that has failed is opened again, and when its disk is called bad. An error that
// has passed is over at the next try. One that comes back within a minute has not, and each time
// the next try waits twice as long, up to a minute. A damaged file stays so: there are no tries.
//
// A plain value; time is an input.

#include <rocksdb/status.h>

#include <chrono>

namespace kindred {

class Mending {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  using Duration = std::chrono::steady_clock::duration;

  static constexpr Duration kTryEvery = std::chrono::milliseconds(500);  // while the disk refuses
  static constexpr Duration kTrustAfter = std::chrono::seconds(60);
  static constexpr Duration kWaitMin = std::chrono::seconds(1);
  static constexpr Duration kWaitMax = std::chrono::seconds(60);
  // A disk that has failed again so often is bad.
  static constexpr int kRelapsesMax = 3;

  // `failure` is what the database says.
  bool MayTry(const rocksdb::Status& failure, TimePoint now);
  // It takes writes again.
  void Done(TimePoint now);

  bool is_bad() const { return is_damaged_ || relapses_ >= kRelapsesMax; }

 private:
  Duration Wait() const;

  bool failing_ = false;
  bool is_damaged_ = false;
  int relapses_ = 0;  // in a row
  TimePoint try_at_{};
  TimePoint done_at_ = TimePoint::min();
};

}  // namespace kindred

#endif  // KINDRED_DISK_MENDING_H_

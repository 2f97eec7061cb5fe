// How many records a snapshot's download asks for at a time, and how long it rests in between. It
// follows the pace that the nodes tell (repair/pacer.h), but not below a *floor*: a tenth of its
// speed on an idle cluster. When it falls behind that, it stops resting and asks for longer pages,
// since each page waits for its turn at busy nodes.
//
// A plain value.
#ifndef KINDRED_BACKUP_DOWNLOAD_PACE_H_
#define KINDRED_BACKUP_DOWNLOAD_PACE_H_

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace kindred {

class DownloadPace {
 public:
  using Duration = std::chrono::microseconds;
  static constexpr int64_t kFull = 100;

  struct Step {
    size_t records = 0;
    size_t bytes = 0;
    int64_t percent = kFull;  // that the nodes have told
    Duration asking{};        // until the page was there
    Duration storing{};       // after that
    Duration cpu{};           // of this thread, for both
  };

  int64_t page_records() const;
  // Returns the rest that follows it.
  Duration OnPage(const Step& step);

 private:
  bool is_far() const;

  int64_t percent_ = 25;                 // until the nodes have told theirs
  Duration quickest_ = Duration::max();  // page
  Duration lead_{};                      // over the floor
  int64_t floor_records_ = 0;            // that a page needs to keep up with it
};

}  // namespace kindred

#endif  // KINDRED_BACKUP_DOWNLOAD_PACE_H_

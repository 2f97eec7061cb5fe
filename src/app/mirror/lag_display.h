// What a live export prints. A thread of its own shows the lag, so that it keeps growing while the
// export waits for a server. Any thread; one lock. Times are those of SteadyTimeMs.
#ifndef KINDRED_MIRROR_LAG_DISPLAY_H_
#define KINDRED_MIRROR_LAG_DISPLAY_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

#include "base/mutex.h"
#include "tools/reporter.h"

namespace kindred {

struct ExportLag {
  uint64_t current_ms = 0;                // the target has what was written before
  std::optional<uint64_t> large_keys_ms;  // the same for large keys, if any wait
  std::optional<int64_t> scanned_keys;    // if a pass over all keys is under way
  int64_t total_keys = 0;                 // of that pass
  uint64_t scanned_bytes = 0;
  std::string switch_over = {};  // how long that would take, and why
};

class LagDisplay {
 public:
  LagDisplay();

  void Say(std::string_view line);
  void BeginPass();
  void Show(const ExportLag& lag);
  // Until the next Show.
  void Hide();

 private:
  void Draw();

  Mutex mutex_;
  Reporter reporter_ GUARDED_BY(mutex_);
  std::optional<ExportLag> lag_ GUARDED_BY(mutex_);
  uint64_t shown_ms_ GUARDED_BY(mutex_) = 0;
  std::jthread thread_;
};

}  // namespace kindred

#endif  // KINDRED_MIRROR_LAG_DISPLAY_H_

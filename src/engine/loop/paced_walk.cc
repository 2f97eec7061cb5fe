#include "loop/paced_walk.h"

#include <algorithm>

#include "base/check.h"

namespace kindred {

void PacedWalk::Read(Outbox::Scan scan, const Turn& turn) {
  CHECK(!is_reading_);
  is_reading_ = true;
  const auto on_page = [this](Page&& page, const Turn& then) { OnPage(std::move(page), then); };
  waits_.UntilScanned(std::move(scan), on_page, turn);
}

void PacedWalk::OnPage(Page&& page, const Turn& turn) {
  is_reading_ = false;
  if (std::exchange(is_discarded_, false)) return;
  size_t bytes = 0;
  for (const Entry& entry : page) bytes += entry.key.size() + entry.value.size();
  read_at_ms_ =
      turn.now_ms + std::max(bytes / pace_.bytes_per_ms, page.size() / pace_.entries_per_ms);
  on_page_(std::move(page), turn);
}

}  // namespace kindred

#include "loop/paced_walk.h"

#include "base/check.h"

namespace kindred {

PacedWalk::PacedWalk(Waits& waits, Pacer* pacer, Waits::ThenWithPage on_page)
    : waits_(waits), pacer_(pacer), on_page_(std::move(on_page)) {}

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
  const bool rests = pacer_ != nullptr && !page.empty();
  read_at_ms_ = turn.now_ms + (rests ? pacer_->RestMs(page.size(), bytes) : 0);
  on_page_(std::move(page), turn);
}

}  // namespace kindred

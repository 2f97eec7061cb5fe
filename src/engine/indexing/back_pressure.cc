#include "indexing/back_pressure.h"

#include <algorithm>

namespace kindred {

namespace {

// The backlogs at which they pause.
constexpr size_t kBackgroundSteps = 4;
constexpr size_t kWriterSteps = 16;
constexpr size_t kWriterKeysMin = 1024;
constexpr size_t kWriterKeysWhileFilling = 65'536;  // then most marks are not the clients'
constexpr uint64_t kBackgroundPauseMsMax = 200;     // so that busy writers do not starve a repair
constexpr uint64_t kBehindLastsMs = 200;            // unless it is told again

}  // namespace

void BackPressure::OnNews(Peer from, const IndexerNews& news, uint64_t now_ms) {
  behind_until_ms_[from] = news.is_behind ? now_ms + kBehindLastsMs : 0;
}

void BackPressure::OnTick(const Progress& progress, const Turn& turn) {
  const size_t queued = backlog_.queued;
  const size_t limit = std::max(kWriterSteps * progress.step_keys, kWriterKeysMin);
  const bool has_rested = turn.now_ms >= background_ms_ + kBackgroundPauseMsMax;
  backlog_.holds_background = queued > (has_rested ? limit : kBackgroundSteps * progress.step_keys);
  if (!backlog_.holds_background) background_ms_ = turn.now_ms;

  const size_t writer_limit = turn.view->has_to_fill() ? kWriterKeysWhileFilling : limit;
  backlog_.holds_filling = !progress.is_built || queued > writer_limit;
  Tell(queued > writer_limit && !progress.is_stuck, turn);

  if (backlog_.holds_writers) counters_.throttled_ms += turn.now_ms - tick_ms_;
  tick_ms_ = turn.now_ms;
  std::erase_if(behind_until_ms_, [&](const auto& each) { return each.second <= turn.now_ms; });
  backlog_.holds_writers = !behind_until_ms_.empty();
}

void BackPressure::Tell(bool is_behind, const Turn& turn) {
  const auto told = behind_until_ms_.find(kSelf);
  const bool was_behind = told != behind_until_ms_.end();
  const bool runs_out = was_behind && told->second < turn.now_ms + kBehindLastsMs / 2;
  if (is_behind == was_behind && !runs_out) return;
  const IndexerNews news{is_behind};
  OnNews(kSelf, news, turn.now_ms);
  for (Peer peer : turn.view->members()) {
    if (peer != kSelf && turn.view->link_up(peer))
      turn.out->sends.push_back({peer, turn.loop, news});
  }
}

}  // namespace kindred

#include "scatter/search_workers.h"

#include <algorithm>
#include <utility>

namespace kindred {

namespace {

// By lane. A check stands for 256 postings, so these are some milliseconds and some hundreds.
constexpr std::array<size_t, SearchWorkers::kLanes> kChecksOfLane = {32, 2048, SIZE_MAX};
constexpr size_t kShortQueriesMax = 4;
constexpr size_t kKeptSeats = 4;

}  // namespace

bool SearchWorkers::Seat::Spend() {
  if (is_evicted_ || ++spent_ <= kChecksOfLane[lane_]) return !is_evicted_;
  const auto next = static_cast<Lane>(lane_ + 1);
  is_evicted_ = !workers_.Enter(next);
  workers_.Leave(std::exchange(lane_, next));
  return !is_evicted_;
}

// There are as many loops as cores, unless the user says otherwise.
SearchWorkers::SearchWorkers(Waits& waits, Indexes::Counters& shared, uint32_t loops)
    : waits_(waits),
      busy_{&short_queries_, &shared.medium_queries, &shared.long_queries},
      busy_max_{kShortQueriesMax, std::clamp(loops, 2u, 8u), std::clamp(loops / 2, 1u, 4u)} {}

bool SearchWorkers::Enter(Lane lane) {
  if (++*busy_[lane] <= busy_max_[lane]) return true;
  Leave(lane);
  return false;
}

void SearchWorkers::Run(Lane lane, Task task, Waits::Then then, const Turn& turn) {
  waiting_[lane].push_back(
      std::make_shared<Waiting>(Waiting{std::move(task), std::move(then), {*this, lane}}));
  GoOn(lane, turn);
}

void SearchWorkers::OnTick(const Turn& turn) {
  for (Lane lane : {kShort, kMedium, kLong}) GoOn(lane, turn);
}

void SearchWorkers::GoOn(Lane lane, const Turn& turn) {
  for (; !waiting_[lane].empty() && Enter(lane); waiting_[lane].pop_front()) {
    const std::shared_ptr<Waiting> next = waiting_[lane].front();
    waits_.UntilComputed([next] { next->task(next->seat); },
                         [this, next](const Turn& then) { OnEnded(*next, then); }, turn);
  }
}

// A long seat, and now and then a medium one, goes to whichever loop ticks first, so that no loop
// starves.
void SearchWorkers::OnEnded(Waiting& ended, const Turn& turn) {
  const Lane lane = ended.seat.lane_;
  if (ended.seat.is_evicted()) {
    Run(lane, std::move(ended.task), std::move(ended.then), turn);
  } else {
    Leave(lane);
    ended.then(turn);
  }
  GoOn(kShort, turn);
  if (lane == kMedium && ++ended_ % kKeptSeats != 0) GoOn(kMedium, turn);
}

}  // namespace kindred

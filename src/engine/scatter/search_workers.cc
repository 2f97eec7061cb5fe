#include "scatter/search_workers.h"

#include <utility>

namespace kindred {

void SearchWorkers::Run(std::function<void()> task, Waits::Then then, const Turn& turn) {
  waiting_.push_back({std::move(task), std::move(then)});
  GoOn(turn);
}

// The last third goes to loops that have none, or one busy loop would starve the others.
void SearchWorkers::GoOn(const Turn& turn) {
  for (; !waiting_.empty(); waiting_.pop_front()) {
    if (++busy_ > (own_ == 0 ? kBusyMax : kBusyMax * 2 / 3)) {
      --busy_;
      return;
    }
    ++own_;
    auto end = [this, then = std::move(waiting_.front().then)](const Turn& later) {
      --busy_;
      --own_;
      then(later);
      GoOn(later);
    };
    waits_.UntilComputed(std::move(waiting_.front().run), std::move(end), turn);
  }
}

}  // namespace kindred

#include "proposer/group_fetcher.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "proposer/round.h"

namespace kindred {
namespace {

// Request timeouts for which a fetched group is kept after it was last wanted. A batch that needs
// it asks for its base again within one.
constexpr uint64_t kFetchedTimeouts = 3;

}  // namespace

UndecidedGroup GroupFetcher::WholeOf(const UndecidedGroup& told, Peer from, const Turn& turn) {
  if (!IsOutline(*told)) return told;
  const Guarded::Item& first = told->items.front();
  if (UndecidedGroup own = stripe_.undecided().Find(first.key, first.dot)) return own;
  const uint64_t timeout_ms = deps_.settings.request_timeout_ms;
  const auto known = std::ranges::find(fetches_, first.dot, &Fetch::name);
  if (known != fetches_.end()) {
    if (known->group != nullptr) known->until_ms = turn.DeadlineMs(kFetchedTimeouts * timeout_ms);
    return known->group;
  }
  const uint64_t id = RoundOf(stripe_index_, ++last_number_);
  fetches_.push_back({first.dot, id, from, turn.DeadlineMs(timeout_ms), nullptr});
  turn.out->sends.push_back(
      {from, deps_.stripes.LaneOf(stripe_index_), GroupAsk{id, first.key, first.dot}});
  return nullptr;
}

// The answer to an earlier question for the group will do, or a slow replica would never be heard.
UndecidedGroup GroupFetcher::OnTell(GroupTell&& tell, const Turn& turn) {
  if (!tell.group.has_value()) {
    std::erase_if(fetches_,
                  [&](const Fetch& each) { return each.id == tell.id && each.group == nullptr; });
    return nullptr;
  }
  const auto fetch = std::ranges::find(fetches_, NameOf(*tell.group), &Fetch::name);
  if (fetch == fetches_.end() || fetch->group != nullptr) return nullptr;
  fetch->group = std::make_shared<const Guarded>(*std::move(tell.group));
  fetch->until_ms = turn.DeadlineMs(kFetchedTimeouts * deps_.settings.request_timeout_ms);
  return fetch->group;
}

void GroupFetcher::OnTick(const Turn& turn) {
  std::erase_if(fetches_, [&](const Fetch& each) {
    return each.until_ms + deps_.timeout_extension.MoreMs(turn.now_ms) <= turn.now_ms ||
           (each.group == nullptr && !turn.view->link_up(each.asked));
  });
}

void GroupFetcher::OnLinkUp() {
  std::erase_if(fetches_, [](const Fetch& each) { return each.group == nullptr; });
}

}  // namespace kindred

#include "maintenance/bootstrapper.h"

#include <algorithm>
#include <vector>

namespace kindred {
namespace {

constexpr uint64_t kBootstrapRetryMs = 50;

}  // namespace

Bootstrapper::Bootstrapper(const Deps& deps) : deps_(deps) {}

void Bootstrapper::ReadAgain(const std::string& key, uint64_t now_ms) {
  // Each further walk finds it again.
  if (waiting_.insert(key).second) again_.emplace_back(now_ms + kBootstrapRetryMs, key);
}

void Bootstrapper::TakeDue(uint64_t now_ms, std::deque<std::string>* keys) {
  while (!again_.empty() && now_ms >= again_.front().first) {
    waiting_.erase(again_.front().second);
    keys->push_back(std::move(again_.front().second));
    again_.pop_front();
  }
}

void Bootstrapper::OnTick(AntiEntropy& anti_entropy, bool is_idle, const Turn& turn) {
  const Rules& rules = deps_.settings.rules;
  if (Sabotaged(turn.view->topology().is_moving() ? rules.fill_moved : rules.fill_first))
    return deps_.cluster.EndFilling(turn.view->epoch());
  if (turn.view->epoch() != epoch_) {
    epoch_ = turn.view->epoch();
    anti_entropy.Restart();  // a walk of the last epoch leaves out what this node is to get
    compared_.clear();
    filled_from_.clear();
    complete_.reset();
  }
  if (deps_.cluster.filled_epoch() == epoch_) return;
  if (is_idle) filled_from_.merge(compared_);
  const bool is_at_rest = anti_entropy.IsAtRest();
  bool is_open = false;
  for (Peer peer : turn.view->members()) {
    const bool is_source =
        peer != kSelf && turn.view->link_up(peer) && !filled_from_.contains(peer);
    if (!is_source) continue;
    is_open = true;
    if (is_at_rest && !compared_.contains(peer)) anti_entropy.CompareWith(peer);
  }
  if (is_open || !is_idle || !HasEnough(*turn.view)) return;
  if (!complete_.has_value()) complete_ = deps_.store.last_sequence();
  if (deps_.store.durable() >= *complete_) deps_.cluster.EndFilling(turn.view->epoch());
}

// The sources must intersect every majority, so that each committed write is on one of them.
bool Bootstrapper::HasEnough(const ClusterView& view) const {
  std::vector<Peer> sources(filled_from_.begin(), filled_from_.end());
  sources.push_back(kSelf);
  for (uint32_t vnode = 0; vnode < view.topology().vnode_count(); ++vnode) {
    const bool lacks = view.HasToFill(vnode) && !view.ReplicasOf(vnode).MeetsEachMajority(sources);
    if (lacks) return false;
  }
  return true;
}

void Bootstrapper::OnCompared(Peer peer) { compared_.insert(peer); }

void Bootstrapper::OnLinkDown(Peer peer) { compared_.erase(peer); }

}  // namespace kindred

#include "scatter/vnode_checks.h"

#include <algorithm>
#include <iterator>

#include "base/check.h"
#include "repair/anti_entropy.h"
#include "scatter/stamps.h"

namespace kindred {

namespace {

constexpr size_t kSlotComparisonsMax = 16;

}  // namespace

void VnodeChecks::Check(std::span<const uint32_t> vnodes, Then then, const Turn& turn) {
  SLOW_CHECK(std::ranges::is_sorted(vnodes));
  if (turn.view->has_single_copies()) return then(true, turn);
  if (!std::ranges::equal(vnodes, wanted_)) {
    std::vector<uint32_t> both;
    std::ranges::set_union(vnodes, wanted_, std::back_inserter(both));
    wanted_ = std::move(both);
  }
  waiting_.push_back(std::move(then));
  if (round_ == nullptr) Begin(turn);
}

void VnodeChecks::Begin(const Turn& turn) {
  CHECK(round_ == nullptr);
  round_ = std::make_unique<Round>();
  round_->waiting = std::exchange(waiting_, {});
  round_->indexes = deps_.indexes.Current();
  round_->epoch = turn.view->epoch();
  round_->progress_ms = turn.now_ms;
  round_->lacking = wanted_.size();
  round_->vnodes.reserve(wanted_.size());
  compared_.resize(turn.topology().vnode_count());
  for (uint32_t number : std::exchange(wanted_, {})) {
    const uint64_t stamp = OwnStamp(deps_, number, round_->indexes->version, *turn.view);
    Vnode& vnode = round_->vnodes.emplace_back(Vnode{number, stamp});
    Confirm(vnode, kSelf, turn);
    if (!Sabotaged(deps_.settings.rules.confirm_stamps)) continue;
    for (const Compared& each : compared_[number]) Confirm(vnode, each.peer, turn);
  }
  Ask(turn);
  GoOn(turn);
}

uint64_t VnodeChecks::KnownStamp(const Vnode& vnode, Peer peer) const {
  for (const Compared& each : compared_[vnode.number]) {
    if (each.peer == peer && each.own == vnode.stamp) return each.theirs;
  }
  return 0;
}

PeerList VnodeChecks::PeersToAsk(const Vnode& vnode, const ClusterView& view) const {
  const ReplicaSet& replicas = view.ReplicasOf(vnode.number);
  if (round_->has_asked_all) return view.ReachableOf(replicas);
  PeerList peers = vnode.confirmed;
  for (const Compared& each : compared_[vnode.number]) {
    if (each.own != vnode.stamp || !view.alive(each.peer) || peers.Has(each.peer)) continue;
    peers.push_back(each.peer);
    if (replicas.IsMajority(peers)) return peers;
  }
  return view.AliveOf(replicas);
}

// While a vnode moves, every write reaches a majority of its old replicas. So a new one is not
// compared with, and only shows by its answer that the epoch is not over.
void VnodeChecks::Ask(const Turn& turn) {
  std::map<Peer, std::pair<StampAsk, Question>> asks;
  for (Vnode& vnode : round_->vnodes) {
    if (vnode.has_majority) continue;
    const ReplicaSet& replicas = turn.view->ReplicasOf(vnode.number);
    for (Peer peer : PeersToAsk(vnode, *turn.view)) {
      if (peer == kSelf || vnode.asked.Has(peer) || !replicas.Votes(peer)) continue;
      vnode.asked.push_back(peer);
      auto& [ask, question] = asks[peer];
      question.vnodes.push_back(&vnode);
      if (replicas.Counts(peer)) ask.items.push_back({vnode.number, KnownStamp(vnode, peer)});
    }
  }
  for (auto& [peer, both] : asks) {
    auto& [ask, question] = both;
    ask.id = deps_.ids.Next();
    ask.actor = deps_.clock.actor();
    ask.of_epoch = turn.view->dealt_epoch();
    question.peer = peer;
    round_->questions.emplace(ask.id, std::move(question));
    round_->hedge_ms =
        std::max(round_->hedge_ms, turn.now_ms + deps_.timings.HedgeMs(peer, *turn.view));
    turn.out->sends.push_back({peer, turn.loop, std::move(ask)});
  }
}

void VnodeChecks::OnTell(Peer from, StampTell&& tell, const Turn& turn) {
  if (round_ == nullptr || IsOutdated(turn)) return;
  const auto question = round_->questions.find(tell.id);
  if (question == round_->questions.end() || question->second.peer != from) return;
  for (size_t db = 0; db < tell.flushed.size(); ++db)
    deps_.flushes.Learn(static_cast<uint8_t>(db), tell.flushed[db], turn);
  auto item = tell.items.begin();
  for (Vnode* vnode : question->second.vnodes) {
    if (item != tell.items.end() && item->vnode == vnode->number) {
      OnChanged(*vnode, from, std::move(*item++), turn);
    } else {
      Confirm(*vnode, from, turn);
    }
  }
  round_->questions.erase(question);
  round_->progress_ms = turn.now_ms;
  GoOn(turn);
}

void VnodeChecks::OnChanged(Vnode& vnode, Peer peer, StampTell::Item&& item, const Turn& turn) {
  vnode.is_refused = vnode.is_refused || item.stamp == 0;
  if (item.stamp == 0) return;
  std::erase_if(item.undecided,
                [this](const std::string& key) { return !round_->indexes->prefixes.Cover(key); });
  std::vector<uint16_t> slots = DifferingSlots(deps_, item, turn.topology());
  if ((slots.empty() && item.undecided.empty()) || Sabotaged(deps_.settings.rules.compare_vnodes))
    return OnCompared(vnode, peer, item.stamp, turn);
  vnode.differences.push_back({peer, item.stamp, std::move(slots), std::move(item.undecided)});
}

void VnodeChecks::OnCompared(Vnode& vnode, Peer peer, uint64_t stamp, const Turn& turn) {
  auto& compared = compared_[vnode.number];
  const auto is_replaced = [&](const Compared& each) {
    return each.peer == peer || each.own != vnode.stamp;
  };
  compared.erase(std::remove_if(compared.begin(), compared.end(), is_replaced), compared.end());
  compared.push_back({peer, vnode.stamp, stamp});
  ++deps_.indexes.counters().compared_vnodes;
  Confirm(vnode, peer, turn);
}

void VnodeChecks::Confirm(Vnode& vnode, Peer peer, const Turn& turn) {
  if (vnode.has_majority || vnode.confirmed.Has(peer)) return;
  // The quickest ones are asked first the next time.
  auto& compared = compared_[vnode.number];
  const auto its = std::ranges::find(compared, peer, &Compared::peer);
  if (its != compared.end()) std::rotate(compared.begin(), its, its + 1);
  vnode.confirmed.push_back(peer);
  if (!vnode.expected.Has(peer)) vnode.expected.push_back(peer);
  vnode.has_majority = turn.view->ReplicasOf(vnode.number).IsMajority(vnode.confirmed);
  CHECK(round_->lacking > 0);
  if (vnode.has_majority) --round_->lacking;
}

void VnodeChecks::GoOn(const Turn& turn) {
  if (IsOutdated(turn)) return End(false, turn);
  const auto waits = [&] { return !round_->questions.empty() && turn.now_ms < round_->hedge_ms; };
  if (round_->lacking > 0 && !waits() && !std::exchange(round_->has_asked_all, true)) Ask(turn);
  if (round_->lacking > 0 && !waits()) {
    if (!PlanComparisons(turn) && round_->questions.empty()) return End(false, turn);
    BeginComparisons(turn);
  }
  if (round_->lacking == 0) End(true, turn);
}

// With the replicas that differ least, so that one that is far behind delays no search.
bool VnodeChecks::PlanComparisons(const Turn& turn) {
  bool is_enough = true;
  for (Vnode& vnode : round_->vnodes) {
    if (vnode.has_majority) continue;
    const ReplicaSet& replicas = turn.view->ReplicasOf(vnode.number);
    while (!replicas.IsMajority(vnode.expected) && !vnode.differences.empty()) {
      const auto least = std::ranges::min_element(
          vnode.differences, {}, [](const Difference& each) { return each.slots.size(); });
      vnode.expected.push_back(least->peer);
      round_->to_compare.emplace_back(&vnode, std::move(*least));
      vnode.differences.erase(least);
    }
    if (replicas.IsMajority(vnode.expected)) continue;
    is_enough = false;
    if (vnode.is_refused) WantGrant(deps_, vnode.number, turn);
  }
  return is_enough;
}

void VnodeChecks::BeginComparisons(const Turn& turn) {
  const size_t at_once = kSlotComparisonsMax * WindowFactor(turn.view->longest_round_trip_ms());
  is_beginning_ = true;
  for (; !round_->to_compare.empty() && round_->comparisons.size() < at_once;
       round_->to_compare.pop_front()) {
    const auto& [vnode, difference] = round_->to_compare.front();
    if (vnode->has_majority) continue;
    const auto comparison = std::make_shared<SlotComparison>(
        deps_, round_->indexes, difference.peer, difference.slots, difference.keys);
    round_->comparisons.push_back(comparison);
    // The round owns the comparison, so it is still the same round then.
    const auto on_done = [this, its = vnode, stamp = difference.stamp,
                          done = comparison.get()](const Turn& then) {
      OnCompared(*its, done->peer(), stamp, then);
      std::erase_if(round_->comparisons, [done](const auto& each) { return each.get() == done; });
      round_->progress_ms = then.now_ms;
      if (!is_beginning_) GoOn(then);
    };
    comparison->Begin(on_done, turn);
  }
  is_beginning_ = false;
}

void VnodeChecks::OnRangeTell(Peer from, const RangeTell& tell, const Turn& turn) {
  if (round_ == nullptr) return;
  for (const auto& each : round_->comparisons) {
    // The copy keeps it alive while it ends.
    if (each->Awaits(from, tell.id)) return std::shared_ptr(each)->OnTell(tell, turn);
  }
}

void VnodeChecks::OnLinkDown(Peer peer, const Turn& turn) {
  if (round_ == nullptr) return;
  const auto is_with_it = [peer](const auto& each) { return each->peer() == peer; };
  if (std::ranges::any_of(round_->comparisons, is_with_it)) return End(false, turn);
  std::erase_if(round_->questions, [peer](const auto& each) { return each.second.peer == peer; });
  GoOn(turn);
}

void VnodeChecks::OnTick(const Turn& turn) {
  if (round_ == nullptr) return;
  for (const auto& each : round_->comparisons)
    round_->progress_ms = std::max(round_->progress_ms, each->progress_ms());
  const uint64_t limit_ms =
      turn.timeout_ms + turn.view->extra_timeout_ms() + deps_.timeout_extension.MoreMs(turn.now_ms);
  if (turn.now_ms > round_->progress_ms + limit_ms) return End(false, turn);
  std::erase_if(round_->questions, [&](const auto& each) {
    return turn.now_ms >= round_->hedge_ms && !turn.view->responds(each.second.peer);
  });
  GoOn(turn);
}

void VnodeChecks::End(bool is_confirmed, const Turn& turn) {
  CHECK(round_ != nullptr);
  SLOW_CHECK(!is_confirmed || std::ranges::all_of(round_->vnodes, &Vnode::has_majority));
  const std::vector<Then> waiting = std::move(std::exchange(round_, nullptr)->waiting);
  for (const Then& then : waiting) then(is_confirmed, turn);
  if (round_ == nullptr && !waiting_.empty()) Begin(turn);
}

}  // namespace kindred

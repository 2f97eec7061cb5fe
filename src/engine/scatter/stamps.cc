#include "scatter/stamps.h"

#include <initializer_list>
#include <mutex>

#include "base/check.h"
#include "base/hash.h"
#include "repair/anti_entropy.h"

namespace kindred {

namespace {

constexpr uint64_t kUnknownDigest = UINT64_MAX;

uint64_t StampOf(std::initializer_list<uint64_t> numbers) {
  return Hash64(
             {reinterpret_cast<const char*>(numbers.begin()), numbers.size() * sizeof(uint64_t)}) |
         1;
}

void AddContents(Stripe& stripe, const Topology& topology, StampTell::Item* item) {
  SLOW_CHECK(stripe.mutex().IsHeld());
  const auto [first, last] = topology.SlotsOf(item->vnode);
  for (uint16_t slot = first; slot <= last; ++slot)
    item->slots.push_back(stripe.digests().Of(slot).value_or(kUnknownDigest));
  stripe.undecided().ForRange(SlotStart(first), SlotStart(last + 1u),
                              [&](const std::string& key, const auto&) {
                                if (!IsPageKey(key)) item->undecided.push_back(key);
                              });
}

}  // namespace

Answered TellStamps(const SearchDeps& deps, const StampAsk& ask, const ClusterView& view) {
  SLOW_CHECK(Stripe::Mutex::IsNoneHeld());
  StampTell tell{ask.id, {}, deps.flushes.flushed()};
  while (!tell.flushed.empty() && tell.flushed.back() == 0) tell.flushed.pop_back();
  for (const auto& [vnode, known] : ask.items) {
    if (vnode >= view.topology().vnode_count()) continue;
    Stripe& stripe = deps.stripes.OfVnode(vnode);
    std::lock_guard lock(stripe.mutex());
    const Grant& grant = stripe.grants().Of(vnode);
    const uint64_t stamp = StampOf({deps.changes.life(), grant.since, deps.generations.Of(vnode)});
    if (grant.holder != ask.actor) {
      tell.items.push_back({vnode});
    } else if (stamp != known) {
      AddContents(stripe, view.topology(), &tell.items.emplace_back(StampTell::Item{vnode, stamp}));
    }
  }
  // A digest vouches for records, which a crash must not take back.
  const uint64_t after = tell.items.empty() ? 0 : deps.store.last_sequence();
  return {std::move(tell), after};
}

uint64_t OwnStamp(const SearchDeps& deps, uint32_t vnode, uint64_t definitions,
                  const ClusterView& view) {
  SLOW_CHECK(Stripe::Mutex::IsNoneHeld());
  Stripe& stripe = deps.stripes.OfVnode(vnode);
  std::lock_guard lock(stripe.mutex());
  const Grant& grant = stripe.grants().Of(vnode);
  return StampOf({view.dealt_epoch(), grant.holder, grant.since, stripe.stale().withdrawals(),
                  deps.generations.Of(vnode), definitions});
}

uint64_t TenureOf(const SearchDeps& deps, std::span<const uint32_t> vnodes, const Turn& turn) {
  SLOW_CHECK(Stripe::Mutex::IsNoneHeld());
  uint64_t tenure = StampOf({turn.view->dealt_epoch()});
  if (turn.view->is_alone()) return tenure;
  bool holds_all = true;
  for (uint32_t vnode : vnodes) {
    if (!turn.view->IsReplica(vnode)) return 0;
    if (turn.view->ReplicasOf(vnode).size() == 1) continue;
    Stripe& stripe = deps.stripes.OfVnode(vnode);
    std::lock_guard lock(stripe.mutex());
    const Grant& grant = stripe.grants().Of(vnode);
    tenure = StampOf({tenure, grant.since, stripe.stale().withdrawals()});
    if (grant.holder == deps.clock.actor()) continue;
    holds_all = false;
    deps.primaries.OfVnode(vnode).WantGrantForReads(vnode, turn);
  }
  return holds_all ? tenure : 0;
}

void WantGrant(const SearchDeps& deps, uint32_t vnode, const Turn& turn) {
  SLOW_CHECK(Stripe::Mutex::IsNoneHeld());
  std::lock_guard lock(deps.stripes.OfVnode(vnode).mutex());
  deps.primaries.OfVnode(vnode).WantGrantForReads(vnode, turn);
}

std::vector<uint16_t> DifferingSlots(const SearchDeps& deps, const StampTell::Item& theirs,
                                     const Topology& topology) {
  SLOW_CHECK(Stripe::Mutex::IsNoneHeld());
  const auto [first, last] = topology.SlotsOf(theirs.vnode);
  Stripe& stripe = deps.stripes.OfVnode(theirs.vnode);
  std::lock_guard lock(stripe.mutex());
  std::vector<uint16_t> differing;
  for (uint16_t slot = first; slot <= last; ++slot) {
    const size_t place = slot - first;
    if (place >= theirs.slots.size() || stripe.digests().Of(slot) != theirs.slots[place])
      differing.push_back(slot);
  }
  return differing;
}

}  // namespace kindred

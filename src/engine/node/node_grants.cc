// When peers ask this node for grants (rule 1 of guarded writes).
#include <algorithm>
#include <utility>

#include "node/node.h"

namespace kindred {
namespace {

// So long a holder may go on before it lets another have a vnode; less than the other waits before
// it asks again.
constexpr uint64_t kYieldMs = 80;
constexpr size_t kDelayedPreparesMax = 1024;  // beyond that they are answered at once

// Whether another is to have what this node holds.
bool Takes(const Prepare& prepare, const Prepare::Item& item, const Grant& grant, uint64_t self) {
  return grant.holder == self && prepare.actor != self && item.from >= grant.until;
}

// Whether another is to have what somebody holds, or held as far as this node may have forgotten.
bool TakesOver(const Prepare& prepare, const Prepare::Item& item, const Grant& grant,
               bool is_young) {
  const bool anothers = grant.holder == 0 ? is_young : grant.holder != prepare.actor;
  return anothers && item.from >= grant.until;
}

}  // namespace

void Node::OnPrepareMessage(Peer from, LinkId link, Prepare prepare, const Turn& turn) {
  for (const Prepare::Item& item : prepare.items) {
    if (item.vnode >= turn.view->topology().vnode_count()) return;
    if (!shared_.clock().Hear(item.from, turn.now_ms)) return;
  }
  const bool full = delayed_prepares_.size() >= kDelayedPreparesMax;
  if (full || MayGrantNow(from, prepare, turn)) return AnswerPrepare(from, link, prepare, turn);
  delayed_prepares_.push_back({from, link,
                               turn.now_ms + kYieldMs + turn.view->longest_round_trip_ms(),
                               std::move(prepare)});
  retry_delayed_.Want();
}

// A holder that is asked for a vnode finishes first what it is writing there: its own copy would no
// longer count once it has granted to another, and a write that some have taken and others refused
// has an unknown outcome.
bool Node::MayGrantNow(Peer from, const Prepare& prepare, const Turn& turn) {
  bool may = true;
  for (const Prepare::Item& item : prepare.items) {
    Stripe& stripe = shared_.stripes().OfVnode(item.vnode);
    Primary& primary = shared_.primaries().OfVnode(item.vnode);
    std::lock_guard lock(stripe.mutex());
    const Grant& grant = stripe.grants().Of(item.vnode);
    if (Takes(prepare, item, grant, shared_.clock().actor())) {
      may = primary.Yield(item.vnode, turn) && may;
    }
  }
  return !IsLeased(from, prepare, turn) && may;
}

bool Node::IsLeased(Peer from, const Prepare& prepare, const Turn& turn) {
  bool leased = false;
  const bool is_young = shared_.leases().IsYoung(turn.steady_us);
  for (const Prepare::Item& item : prepare.items) {
    Stripe& stripe = shared_.stripes().OfVnode(item.vnode);
    std::lock_guard lock(stripe.mutex());
    if (TakesOver(prepare, item, stripe.grants().Of(item.vnode), is_young)) {
      leased = shared_.lease_keeper().IsLeased(stripe, item.vnode, from, turn) || leased;
    }
  }
  return leased;
}

// The asker may have its majority without this node, and write at once. Its writes wait behind its
// question, for kYieldMs at most, while this node finishes its own.
bool Node::WaitsForPrepare(LinkId link, uint32_t vnode, const Turn& turn) {
  const auto is_before = [&](const DelayedWrite& each) {
    return each.link == link && each.vnode == vnode;
  };
  if (std::ranges::any_of(delayed_writes_, is_before)) return true;
  return std::ranges::any_of(delayed_prepares_, [&](const DelayedPrepare& each) {
    if (each.link != link || turn.now_ms >= each.until_ms) return false;
    const auto item = std::ranges::find(each.prepare.items, vnode, &Prepare::Item::vnode);
    if (item == each.prepare.items.end()) return false;
    Stripe& stripe = shared_.stripes().OfVnode(vnode);
    Primary& primary = shared_.primaries().OfVnode(vnode);
    std::lock_guard lock(stripe.mutex());
    return Takes(each.prepare, *item, stripe.grants().Of(vnode), shared_.clock().actor()) &&
           !primary.Yield(vnode, turn);
  });
}

// Those for this vnode that came over this link: the message behind them must not overtake them.
void Node::RunDelayedPrepares(LinkId link, uint32_t vnode, const Turn& turn) {
  std::erase_if(delayed_prepares_, [&](const DelayedPrepare& each) {
    const auto& items = each.prepare.items;
    const bool now = each.link == link &&
                     std::any_of(items.begin(), items.end(),
                                 [vnode](const Prepare::Item& i) { return i.vnode == vnode; }) &&
                     !IsLeased(each.from, each.prepare, turn);
    if (now) AnswerPrepare(each.from, each.link, each.prepare, turn);
    return now;
  });
}

// Prepares that have become free, or have waited long enough; then the writes behind them. Those
// that still have to wait are delayed again.
void Node::RetryDelayed(const Turn& turn) {
  std::erase_if(delayed_prepares_, [&](const DelayedPrepare& each) {
    const bool now = MayGrantNow(each.from, each.prepare, turn) ||
                     (turn.now_ms >= each.until_ms && !IsLeased(each.from, each.prepare, turn));
    if (now) AnswerPrepare(each.from, each.link, each.prepare, turn);
    return now;
  });
  if (!delayed_prepares_.empty()) retry_delayed_.Want();
  for (DelayedWrite& each : std::exchange(delayed_writes_, {})) {
    Dispatch(each.from, each.link, std::move(each.guarded), turn);
  }
}

void Node::AnswerPrepare(Peer from, LinkId link, const Prepare& prepare, const Turn& turn) {
  Prepared prepared;
  prepared.id = prepare.id;
  uint64_t after = 0;
  if (shared_.disk().failed()) return;
  const bool is_young = shared_.leases().IsYoung(turn.steady_us);
  for (const Prepare::Item& item : prepare.items) {
    Stripe& stripe = shared_.stripes().OfVnode(item.vnode);
    Primary& primary = shared_.primaries().OfVnode(item.vnode);
    std::lock_guard lock(stripe.mutex());
    const Grant& held = stripe.grants().Of(item.vnode);
    if (TakesOver(prepare, item, held, is_young) &&
        !shared_.lease_keeper().EndLeases(stripe, item.vnode, from, turn)) {
      prepared.items.push_back({item.vnode, 0, held.until});
      continue;
    }
    if (Takes(prepare, item, held, shared_.clock().actor())) primary.Withdraw(item.vnode);
    const Grants::Answer answer =
        stripe.OnPrepare(item.vnode, prepare.actor, item.from, item.until);
    if (answer.granted) stripe.grants().HeldBy(item.vnode, from);
    if (answer.granted) primary.OnGranted(item.vnode, prepare.actor, turn);
    if (answer.taken_over) shared_.lease_keeper().NoteChange(item.vnode);
    prepared.items.push_back({item.vnode, answer.granted ? answer.since : 0, answer.refused_below});
    after = std::max(after, stripe.grants_sequence());
    if (!answer.granted || !item.root.has_value()) continue;
    const auto root = stripe.RootOf(turn.view->topology().SlotsOf(item.vnode));
    prepared.items.back().same =
        root == item.root || Sabotaged(shared_.settings().rules.equal_roots);
    if (prepared.items.back().same) after = shared_.store().last_sequence();
  }
  AnswerLink(link, {std::move(prepared), after}, turn);
}

}  // namespace kindred

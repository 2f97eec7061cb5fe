#include "proposer/held_grants.h"

#include <algorithm>
#include <bit>
#include <map>
#include <utility>

#include "base/check.h"
#include "base/prefetch.h"
#include "proposer/round.h"
#include "state/cluster_time.h"

namespace kindred {
namespace {

constexpr uint32_t kAskedAgainMax = 4;  // for a request that no batch waits for
constexpr uint64_t kInUseMs = 30000;    // grants that were wanted so recently are renewed
constexpr uint64_t kMoments = 4;        // at which stripes renew, in half a grant's time
// For this long after this node has stood aside, others may still be writing in its place.
constexpr uint64_t kHandOverMs = 1000;
// A grant's minimum length, as a multiple of the time that the previous request took.
constexpr uint64_t kLengthPerWait = 4;

// Jitter for retries, as two nodes that request a vnode at the same moment refuse each other. It
// differs from try to try, or two nodes with the same delay would collide for ever.
uint64_t ApartMs(uint64_t actor, uint32_t asked_again) {
  constexpr uint64_t kApartMsMax = 61;
  constexpr uint32_t kBitsPerTry = 7;
  return std::rotr(actor, static_cast<int>(asked_again * kBitsPerTry % 64)) % kApartMsMax;
}

uint64_t LengthAfterWaitMs(const Rules& rules, uint64_t begun_ms, const Turn& turn) {
  if (Sabotaged(rules.lengthen_grants) || turn.now_ms < begun_ms) return 0;
  return kLengthPerWait * (turn.now_ms - begun_ms);
}

// Grants reach no further than this, but for a millisecond at a time.
uint64_t HorizonOf(const PrimaryDeps& deps, const Turn& turn) {
  return TimeOfMs(deps.clock.TimeMs(turn.now_ms) + NamedAheadMaxMs(deps.settings) / 4);
}

// While links are broken only the primary asks for a vnode, and only if a majority answers it. The
// questions of a node that gets no answers may still arrive, and each would end another's grant.
bool MayCompete(const Rules& rules, uint32_t vnode, const ClusterView& view) {
  if (view.cuts().empty() || Sabotaged(rules.first_alive_is_primary)) return true;
  PeerList answering;
  for (Peer peer : view.ReplicasOf(vnode)) {
    if (view.responds(peer) || view.stands_aside(peer)) answering.push_back(peer);
  }
  return view.PrimaryOf(vnode) == kSelf && view.ReplicasOf(vnode).IsMajority(answering);
}

}  // namespace

bool HeldGrants::Held::HasAnswered(Peer peer) const {
  return refused_by.Has(peer) ||
         std::ranges::any_of(granted_by, [peer](const auto& each) { return each.second == peer; });
}

HeldGrants::Held* HeldGrants::Find(uint32_t vnode) const {
  const size_t place = vnode / deps_.stripes.size();
  Held* const held = place < held_.size() ? held_[place].get() : nullptr;
  return held != nullptr && held->vnode == vnode ? held : nullptr;
}

void HeldGrants::Fetch(uint32_t vnode) const {
  const size_t place = vnode / deps_.stripes.size();
  if (place < held_.size() && held_[place] != nullptr)
    Prefetch(held_[place].get(), sizeof(Held) / 2);
}

HeldGrants::Held& HeldGrants::Of(uint32_t vnode) {
  CHECK(deps_.stripes.IndexOf(vnode) == index_);
  const size_t place = vnode / deps_.stripes.size();
  if (place >= held_.size()) held_.resize(place + 1);
  if (held_[place] == nullptr) {
    held_[place] = std::make_unique<Held>();
    held_[place]->vnode = vnode;
  }
  return *held_[place];
}

bool HeldGrants::Has(uint32_t vnode, const Turn& turn) const {
  Held* const held = Find(vnode);
  return held != nullptr && held->until > deps_.clock.Peek(turn.now_ms) + 2 &&
         held->replicas.IsSameAs(turn.view->ReplicasOf(vnode));
}

uint64_t HeldGrants::SinceOf(uint32_t vnode) const {
  if (Sabotaged(deps_.settings.rules.grants)) return 1;
  Held* const held = Find(vnode);
  return held == nullptr ? 0 : held->since;
}

uint64_t HeldGrants::UntilOf(uint32_t vnode) const {
  Held* const held = Find(vnode);
  return held == nullptr ? 0 : held->until;
}

bool HeldGrants::IsFresh(uint32_t vnode) const {
  Held* const held = Find(vnode);
  return held != nullptr && held->fresh_since != 0 && held->fresh_since == held->since;
}

bool HeldGrants::IsFresh(const BaseRecords& base, uint32_t vnode) const {
  const uint64_t since = SinceOf(vnode);
  return since != 0 && (IsFresh(vnode) || base.AreFresh(since));
}

void HeldGrants::Doubt(uint32_t vnode) {
  Held* const held = Find(vnode);
  if (held == nullptr) return;
  held->fresh_since = 0;
  held->same = {};
}

std::optional<uint64_t> HeldGrants::RootToCompare(uint32_t vnode, Held& held, const Turn& turn) {
  held.same = {};
  if (held.until == 0) held.fresh_since = 0;
  if (IsFresh(vnode) || deps_.settings.anti_entropy_ms == 0) return {};
  const auto root = stripe_.RootOf(turn.view->topology().SlotsOf(vnode));
  if (root.has_value()) held.same.push_back(kSelf);
  return root;
}

bool HeldGrants::Use(uint32_t vnode, const Turn& turn) {
  Held& held = Of(vnode);
  held.used_ms = turn.now_ms;
  if (!Has(vnode, turn)) return false;
  due_ms_ = std::min(due_ms_, RenewalMs(held, turn));
  return true;
}

bool HeldGrants::Want(uint32_t vnode, uint64_t batch, const Turn& turn) {
  if (Use(vnode, turn)) return true;
  Held& held = Of(vnode);
  held.waiting.push_back(batch);
  due_ms_ = 0;  // if it may not be asked for yet
  if (held.round == 0 && MayAsk(vnode, held, turn)) {
    held.asked_again = 0;
    Ask({vnode}, turn);
  }
  return false;
}

void HeldGrants::WantForReads(uint32_t vnode, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  if (Sabotaged(deps_.settings.rules.grants) || !IsPrimary(vnode, turn)) return;
  Held& held = Of(vnode);
  const bool lately = turn.now_ms < held.asked_ms + deps_.settings.grant_tenure_ms;
  if (held.round == 0 && !lately && MayAsk(vnode, held, turn)) Ask({vnode}, turn);
}

// When a grant that is in use is to be renewed: while it grows, as soon as half of it is over.
// Those of full length are renewed all together, twice in their time, so that one message and one
// sync serve them. So do some stripes, whose messages then leave in one frame; but not all of a
// node's, as that would keep its clients waiting.
uint64_t HeldGrants::RenewalMs(const Held& held, const Turn& turn) const {
  const Settings& settings = deps_.settings;
  const uint64_t now = deps_.clock.Peek(turn.now_ms);
  // Beyond the horizon a grant lasts until a takeover ends it, which the next write notices.
  if (now >= HorizonOf(deps_, turn)) return turn.now_ms + settings.grant_ms;
  const uint64_t length_ms = LengthMs(held, now, turn);
  const uint64_t ends_ms = turn.now_ms + (held.until > now ? MsOfTime(held.until - now) : 0);
  const uint64_t apart_ms = length_ms / 2;
  if (length_ms < settings.grant_ms || apart_ms == 0) return ends_ms - apart_ms;
  const uint64_t quarter_over_ms = ends_ms - length_ms / 4 * 3;
  const uint64_t first_ms = apart_ms * (index_ % kMoments) / kMoments;
  return (quarter_over_ms - first_ms + apart_ms - 1) / apart_ms * apart_ms + first_ms;
}

// Only the first call counts, so the new holder's renewals do not move `lost_ms`.
void HeldGrants::GiveUp(uint32_t vnode, const Turn& turn) {
  Held* const held = Find(vnode);
  if (held == nullptr || held->until == 0) return;
  held->until = 0;
  held->lost_ms = turn.now_ms;
  held->least_ms = 0;
}

// A node that has lost a grant backs off. Otherwise two primaries would duel, and each takeover
// would advance the clocks. It also waits while another node holds the local replica's grant and a
// read lease covers the vnode.
bool HeldGrants::MayAsk(uint32_t vnode, const Held& held, const Turn& turn) {
  if (!MayCompete(deps_.settings.rules, vnode, *turn.view)) return false;
  if (held.lost_ms != 0 && turn.now_ms < held.lost_ms + deps_.settings.grant_tenure_ms) {
    return false;
  }
  return !IsLeasedToAnother(vnode, turn);
}

bool HeldGrants::IsLeasedToAnother(uint32_t vnode, const Turn& turn) {
  return IsAnothers(stripe_.grants().Of(vnode), turn) &&
         deps_.lease_keeper.IsLeased(stripe_, vnode, kSelf, turn);
}

bool HeldGrants::IsAnothers(const Grant& grant, const Turn& turn) const {
  return grant.holder == 0 ? deps_.leases.IsYoung(turn.steady_us)
                           : grant.holder != deps_.clock.actor();
}

// A node that is no longer the primary lets its grants expire.
bool HeldGrants::IsPrimary(uint32_t vnode, const Turn& turn) const {
  return turn.view->PrimaryOf(vnode) == kSelf ||
         Sabotaged(deps_.settings.rules.first_alive_is_primary);
}

bool HeldGrants::IsWaitedFor(const Held& held) const {
  return std::ranges::any_of(held.waiting,
                             [this](uint64_t batch) { return owner_.WaitsForGrant(batch); });
}

// A grant is requested for as long as this node has held it without interruption. A takeover
// advances the clock to the grant's end, so duelling primaries with long grants would push all
// clocks far ahead.
uint64_t HeldGrants::LengthMs(const Held& held, uint64_t now, const Turn& turn) const {
  const uint64_t longest = deps_.settings.grant_ms;
  const uint64_t held_ms = held.until == 0 || now < held.since ? 0 : MsOfTime(now - held.since);
  // Half of it has to outlast the question, a base read and the renewal.
  const uint64_t first_ms = deps_.settings.grant_first_ms + 6 * turn.view->longest_round_trip_ms();
  return std::clamp(std::max(held_ms, held.least_ms), std::min(first_ms, longest), longest);
}

// A takeover moves the clocks to the end of the last grant, and the next grant of any vnode begins
// there. So many takeovers in a row add up, until nodes take their clocks for wrong. Far ahead of
// the time a clock does not run by itself, and a millisecond has room for 65,536 dots.
uint64_t HeldGrants::UntilToAsk(const Held& held, uint64_t from, const Turn& turn) const {
  const uint64_t until = from + TimeOfMs(LengthMs(held, from, turn));
  if (Sabotaged(deps_.settings.rules.bound_takeovers)) return until;
  return std::min(until, std::max(HorizonOf(deps_, turn), from + TimeOfMs(1)));
}

// When a vnode changes hands in order, as a node stops or has started, all live replicas are waited
// for and not just a majority, until the question is repeated. The holder answers when its writes
// in flight are over: an earlier write of this node would force it to withdraw them, and their
// outcome would be unknown. And a majority must not rest on a node that is about to end.
PeerList HeldGrants::AwaitedFor(uint32_t vnode, const Turn& turn) const {
  const bool is_held = stripe_.grants().Of(vnode).until > deps_.clock.Peek(turn.now_ms);
  const std::optional<Peer> holder = stripe_.grants().HolderOf(vnode);
  const bool holder_stands_aside = is_held && holder.value_or(kSelf) != kSelf &&
                                   turn.view->alive(*holder) && turn.view->refuses_writes(*holder);
  const bool changes_hands = holder_stands_aside || turn.now_ms < hands_over_until_ms_;
  if (!changes_hands || Has(vnode, turn)) return {};
  return turn.view->AliveOf(turn.view->ReplicasOf(vnode));
}

// Requests these grants, in one message for each replica. The local replica grants without a sync:
// its grant is logged before any write under it, and a crash keeps a prefix of the log.
void HeldGrants::Ask(const std::vector<uint32_t>& vnodes, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  DotClock& clock = deps_.clock;
  const uint64_t round = RoundOf(index_, ++last_round_);
  due_ms_ = 0;
  Prepares asks;
  for (uint32_t vnode : vnodes) {
    Held& held = Of(vnode);
    const Grant& own = stripe_.grants().Of(vnode);
    uint64_t from = clock.Peek(turn.now_ms);
    if (own.holder != deps_.clock.actor()) from = std::max(from, own.until + 1);
    if (held.round == 0) held.awaited = AwaitedFor(vnode, turn);
    if (held.asked_again > 0) held.awaited = {};
    held.round = round;
    held.asked_ms = held.begun_ms = turn.now_ms;
    held.asked = {vnode, from, UntilToAsk(held, from, turn)};
    held.asked_epoch = turn.view->dealt_epoch();
    if (!held.replicas.IsSameAs(turn.view->ReplicasOf(vnode))) held.until = 0;
    held.replicas = turn.view->ReplicasOf(vnode);
    held.refused_by = {};
    held.granted_by.clear();
    // Too far ahead, or leased: the question is given up when it is due again.
    if (!clock.Hear(from, turn.now_ms)) continue;
    if (IsAnothers(own, turn) && !deps_.lease_keeper.EndLeases(stripe_, vnode, kSelf, turn))
      continue;
    const Grants::Answer answer =
        stripe_.OnPrepare(vnode, deps_.clock.actor(), from, held.asked.until);
    if (!answer.granted) continue;  // another's grant ends at the highest timestamp
    stripe_.grants().HeldBy(vnode, kSelf);
    if (answer.taken_over) deps_.lease_keeper.NoteChange(vnode);
    held.granted_by.emplace_back(answer.since, kSelf);
    held.asked.root = RootToCompare(vnode, held, turn);
    for (Peer peer : held.replicas) {
      if (peer == kSelf) continue;
      if (turn.view->link_up(peer)) {
        asks[{peer, round}].items.push_back(held.asked);
      } else {
        held.refused_by.push_back(peer);  // nothing is to be waited for
      }
    }
  }
  Send(std::move(asks), turn);
}

bool HeldGrants::AskAgain(Held& held, Prepares* asks, const Turn& turn) {
  const ClusterView& view = *turn.view;
  const Rules& rules = deps_.settings.rules;
  const Grant& own = stripe_.grants().Of(held.vnode);
  const auto is_linked = [&view](Peer peer) { return view.link_up(peer); };
  const bool is_contested = !held.HasAnswered(kSelf) || own.holder != deps_.clock.actor() ||
                            std::ranges::any_of(held.refused_by, is_linked);
  if (is_contested) held.least_ms = 0;
  if (is_contested || held.awaited.size() > 0) return false;
  held.least_ms = std::max(held.least_ms, LengthAfterWaitMs(rules, held.begun_ms, turn));
  const bool is_same = held.asked.until > deps_.clock.Peek(turn.now_ms) &&
                       held.asked_epoch == view.dealt_epoch() &&
                       held.replicas.IsSameAs(view.ReplicasOf(held.vnode));
  if (!is_same || Sabotaged(rules.keep_grant_tally)) return false;
  held.asked_ms = turn.now_ms;
  for (Peer peer : held.replicas) {
    if (!held.HasAnswered(peer) && is_linked(peer))
      (*asks)[{peer, held.round}].items.push_back(held.asked);
  }
  return true;
}

void HeldGrants::Send(Prepares asks, const Turn& turn) const {
  for (auto& [to, prepare] : asks) {
    const auto [peer, round] = to;
    prepare.id = round;
    prepare.actor = deps_.clock.actor();
    prepare.of_epoch = turn.view->dealt_epoch();
    turn.out->sends.push_back({peer, deps_.stripes.LaneOf(index_), std::move(prepare)});
  }
}

void HeldGrants::OnGrantReply(Peer from, const Prepared& prepared, const Turn& turn) {
  if (prepared.id == 0) return;  // it would match every vnode that is not being asked for
  for (const Prepared::Item& item : prepared.items) {
    Held* const asked = Find(item.vnode);
    if (asked == nullptr || asked->round != prepared.id) continue;
    Held& held = *asked;
    if (held.HasAnswered(from) || !held.replicas.Has(from)) continue;
    if (item.since != 0) {
      held.granted_by.emplace_back(item.since, from);
      if (item.same) held.same.push_back(from);
    } else {
      held.refused_by.push_back(from);
      deps_.clock.Hear(item.refused_below, turn.now_ms);
    }
    OnAnswered(item.vnode, turn);
  }
}

void HeldGrants::OnAnswered(uint32_t vnode, const Turn& turn) {
  Held& held = Of(vnode);
  CHECK(held.round != 0);
  // The grant is uninterrupted since the earliest time from which a majority's grants all are.
  std::ranges::sort(held.granted_by);
  PeerList granters;
  uint64_t since = 0;
  for (const auto& [granted_since, peer] : held.granted_by) {
    if (held.replicas.IsMajority(granters)) break;
    granters.push_back(peer);
    since = granted_since;
  }
  if (held.replicas.IsMajority(granters)) {
    const auto has_answered = [&](Peer peer) { return held.HasAnswered(peer); };
    if (!std::ranges::all_of(held.awaited, has_answered)) return;
    const auto has_refused = [&](Peer peer) { return held.refused_by.Has(peer); };
    if (std::ranges::any_of(held.awaited, has_refused) && held.refused++ == 0) {
      return Ask({vnode}, turn);  // from the timestamp in the refusal
    }
    const bool careless = Sabotaged(deps_.settings.rules.notice_broken_grant) && held.since != 0;
    if (since > held.since && !careless) held.since = since;
    if (held.same.Has(kSelf) && held.replicas.IsMajority(held.same)) held.fresh_since = held.since;
    held.until = held.asked.until;
    held.least_ms =
        std::max(held.least_ms, LengthAfterWaitMs(deps_.settings.rules, held.begun_ms, turn));
    due_ms_ = 0;
    return EndAsking(vnode, true, turn);
  }
  PeerList may_grant;
  for (Peer peer : held.replicas) {
    if (!held.refused_by.Has(peer)) may_grant.push_back(peer);
  }
  if (held.replicas.IsMajority(may_grant)) return;
  // Another node holds the grant, and the refusals have said where it ends. This node asks again
  // only while a batch waits for it.
  held.until = 0;
  if (!IsWaitedFor(held)) return EndAsking(vnode, false, turn);
  if (held.refused++ == 0) Ask({vnode}, turn);
}

void HeldGrants::EndAsking(uint32_t vnode, bool granted, const Turn& turn) {
  Held& held = Of(vnode);
  held.round = 0;
  held.takes_over = false;
  held.refused = 0;
  held.asked_again = 0;
  for (uint64_t batch : std::exchange(held.waiting, {})) {
    if (owner_.WaitsForGrant(batch)) owner_.OnGrantEnded(batch, granted, turn);
  }
}

void HeldGrants::OnLinkUp() {
  due_ms_ = 0;
  for (const auto& held : held_) {
    if (held == nullptr) continue;
    held->asked_ms = 0;
    held->asked_again = 0;
  }
}

// A new topology has made this node the primary of vnodes that are in use. It requests all their
// grants together, so that their read leases expire in parallel, not one after the other.
void HeldGrants::TakeOver(const Turn& turn) {
  dealt_epoch_ = turn.view->dealt_epoch();
  // A node that has just started takes itself for the primary until enough of its links are up.
  if (deps_.cluster.stands_down()) return;
  const uint64_t now = deps_.clock.Peek(turn.now_ms);
  // A clock is or was ahead, so grants that were given now would reach far into the future.
  if (MsOfTime(now) > turn.time_ms + deps_.settings.grant_ms) return;
  for (uint32_t vnode = index_; vnode < turn.view->topology().vnode_count();
       vnode += deps_.stripes.size()) {
    const Grant& grant = stripe_.grants().Of(vnode);
    const bool is_anothers = grant.holder != 0 && grant.holder != deps_.clock.actor();
    if (is_anothers && grant.until > now && IsPrimary(vnode, turn) && turn.view->IsReplica(vnode)) {
      Of(vnode).takes_over = true;
      due_ms_ = 0;
    }
  }
}

// Looks at all vnodes only when one of them may be due: there are many, and ticks are frequent.
void HeldGrants::OnTick(const Turn& turn) {
  if (deps_.cluster.stands_down() || turn.view->sync_state(kSelf).yields ||
      !turn.view->cuts().empty()) {
    hands_over_until_ms_ = turn.now_ms + kHandOverMs;
  }
  if (dealt_epoch_ != turn.view->dealt_epoch()) TakeOver(turn);
  if (turn.now_ms < due_ms_) return;
  due_ms_ = UINT64_MAX;
  std::vector<uint32_t> renewals, failed;
  Prepares repeated;
  for (const auto& each : held_) {
    if (each == nullptr) continue;
    Held& held = *each;
    const uint32_t vnode = held.vnode;
    if (!MayCompete(deps_.settings.rules, vnode, *turn.view)) {
      if (held.round != 0 || !held.waiting.empty()) failed.push_back(vnode);
    } else if (held.round != 0) {
      const uint64_t apart_ms = ApartMs(deps_.clock.actor(), held.asked_again);
      const uint64_t again_ms = held.asked_ms + AskAgainMs(held.asked_again, *turn.view) + apart_ms;
      due_ms_ = std::min(due_ms_, again_ms);
      if (turn.now_ms < again_ms) continue;
      // Another node has taken it meanwhile. After a further pause its lease would be renewed.
      if (IsWaitedFor(held) && IsLeasedToAnother(vnode, turn)) continue;
      const bool go_on = ++held.asked_again < kAskedAgainMax || IsWaitedFor(held);
      if (go_on && AskAgain(held, &repeated, turn)) continue;
      (go_on ? renewals : failed).push_back(vnode);
    } else if (IsWaitedFor(held) || (held.takes_over && IsPrimary(vnode, turn))) {
      due_ms_ = 0;
      if (MayAsk(vnode, held, turn)) renewals.push_back(vnode);
    } else if (held.until != 0 && turn.now_ms < held.used_ms + kInUseMs && IsPrimary(vnode, turn)) {
      const uint64_t renewal_ms = RenewalMs(held, turn);
      if (turn.now_ms >= renewal_ms) {
        renewals.push_back(vnode);
      } else {
        due_ms_ = std::min(due_ms_, renewal_ms);
      }
    }  // else it is looked at again when it is wanted
  }
  Send(std::move(repeated), turn);
  for (uint32_t vnode : failed) EndAsking(vnode, false, turn);
  if (!renewals.empty()) Ask(renewals, turn);
}

}  // namespace kindred

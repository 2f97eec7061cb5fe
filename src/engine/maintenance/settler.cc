#include "maintenance/settler.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "loop/key_prefetcher.h"
#include "request/fallback_nodes.h"
#include "request/redundancy.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint32_t kSettleTriesMax = 5;
constexpr uint32_t kAwayTriesMax = 3;
constexpr size_t kRoundItems = 500;  // so that no stripe is held for long
constexpr uint64_t kSettleAnswerMs = 1000;
// A round costs each replica three messages and two synced writes, however few keys it has.
constexpr uint64_t kRoundEveryMs = 50;
constexpr uint64_t kPollEveryMs = 250;
// For so many bytes of cache the key of one page may wait; further ones overflow.
constexpr size_t kCacheBytesPerWaitingPage = 2048;

bool HasWatchedKeys(Stripes& stripes) {
  for (uint32_t i = 0; i < stripes.size(); ++i) {
    std::lock_guard lock(stripes[i].mutex());
    if (!stripes[i].watched().empty()) return true;
  }
  return false;
}

std::vector<uint64_t> PassedOver(const ReplicaSet& replicas, const ClusterView& view) {
  std::vector<uint64_t> numbers;
  for (Peer peer : view.members()) {
    if (!view.link_up(peer) && !view.IsVacant(peer) && !replicas.Has(peer))
      numbers.push_back(view.NumberOf(peer));
  }
  return numbers;
}

bool AreAllGone(const std::vector<uint64_t>& numbers, const ClusterView& view) {
  return std::ranges::all_of(numbers, [&](uint64_t number) {
    return view.gone(view.PeerNumbered(number).value_or(kSelf));
  });
}

}  // namespace

Settler::Settler(const Deps& deps)
    : deps_(deps),
      overflow_(deps.store, deps.waits, [this](std::vector<std::string> keys, const Turn& turn) {
        Wait(std::move(keys), 0, turn);
      }) {}

Stripe& Settler::StripeOf(const std::string& key, const Turn& turn) {
  return deps_.stripes.OfVnode(turn.view->VnodeOfRecordKey(key));
}

const CachedRecord* Settler::Find(Stripe& stripe, const std::string& key) {
  return deps_.loader.BorrowOrDefer(stripe, key, [] { return [](const Turn&) {}; });
}

void Settler::Take(Stripe& stripe, const Turn& turn) {
  std::vector<std::string> keys = stripe.TakeToSettle();
  if (deps_.settings.settle_after_ms == 0 || keys.empty()) return;
  size_t pages = 0;
  // The first of a slot waits all the same, so that Begin holds its vnode's floor.
  std::erase_if(keys, [&, room = RoomForPages()](const std::string& key) {
    return IsPageKey(key) && ++pages > room && overflow_.Add(key);
  });
  Wait(std::move(keys), 0, turn);
}

size_t Settler::RoomForPages() const {
  const Settings& settings = deps_.settings;
  const size_t most =
      std::max(settings.cache_bytes / kCacheBytesPerWaitingPage / settings.loops, 2 * kRoundItems);
  return most - std::min(most, waiting_pages_);
}

void Settler::Wait(std::vector<std::string> keys, uint32_t tries, const Turn& turn) {
  if (keys.empty()) return;
  const uint64_t every_ms = turn.view->is_large() ? kPollEveryMs : kRoundEveryMs;
  const uint64_t due_ms = turn.DeadlineMs(deps_.settings.settle_after_ms);
  const uint64_t at_ms = (due_ms + every_ms - 1) / every_ms * every_ms;
  Waiting* last = waiting_.empty() ? nullptr : &waiting_.back();
  if (last == nullptr || last->at_ms != at_ms || last->tries != tries) {
    last = &waiting_.emplace_back(Waiting{at_ms, tries, {}});
  }
  waiting_pages_ += std::ranges::count_if(keys, IsPageKey);
  std::ranges::move(keys, std::back_inserter(last->keys));
}

// Estimates when the keys became tombstones, from their number of attempts.
uint64_t Settler::NoticedMs(uint32_t tries, const Turn& turn) const {
  return turn.now_ms - std::min(turn.now_ms, (tries + 1) * deps_.settings.settle_after_ms);
}

// The keys are tried once more, unless this was the last time.
void Settler::OnRefused(std::vector<std::string> keys, Peer by, uint32_t tries, const Turn& turn) {
  for (const std::string& key : keys) {
    if (tries + 1 < kSettleTriesMax) break;
    const uint32_t vnode = turn.view->VnodeOfRecordKey(key);
    deps_.floors.Hold(vnode, NoticedMs(tries, turn), by);
    deps_.missed_writes.Add(by, vnode);  // or this node has missed a Settle
  }
  Wait(std::move(keys), tries + 1, turn);
}

// It is found again when the slot is counted for the next comparison.
void Settler::Postpone(const std::string& key, const Turn& turn) {
  Stripe& stripe = StripeOf(key, turn);
  std::lock_guard lock(stripe.mutex());
  stripe.digests().Forget(SplitRecordKey(key)->slot);
}

void Settler::OnTick(const Turn& turn) {
  if (deps_.disk.failed()) return;
  while (!waiting_.empty() && turn.now_ms >= waiting_.front().at_ms) {
    Waiting waiting = std::move(waiting_.front());
    waiting_.pop_front();
    waiting_pages_ -= std::ranges::count_if(waiting.keys, IsPageKey);
    Begin(std::move(waiting), turn);
  }
  if (RoomForPages() >= kRoundItems) overflow_.Read(kRoundItems, turn);
  for (auto each = rounds_.begin(); each != rounds_.end();) {
    const bool is_over = turn.now_ms >= each->second.until_ms &&
                         deps_.store.durable() >= each->second.own_mark_after;
    if (is_over) End(each->second, turn);
    each = is_over ? rounds_.erase(each) : std::next(each);
  }
}

Settler::Round Settler::NewRound(const ReplicaSet& replicas, uint32_t tries,
                                 const ClusterView& view) const {
  Round round{replicas, {}, {}, {}, 0, 0, tries};
  for (Peer peer : view.members()) {
    if (replicas.Has(peer)) {
      if (view.IsVacant(peer)) round.told.push_back(peer);
    } else if (peer != kSelf && view.link_up(peer) &&
               !Sabotaged(deps_.settings.rules.hints_hold_floors)) {
      round.silent.push_back(peer);
    }
  }
  return round;
}

bool Settler::HasReplicas(const ReplicaSet& replicas, const ClusterView& view) const {
  if (Sabotaged(deps_.settings.rules.settle_with_all))
    return replicas.IsMajority(view.AliveOf(replicas));
  return std::ranges::all_of(replicas, [&](Peer p) { return view.alive(p) || view.IsVacant(p); });
}

// A member that is no replica, cannot be asked, and may not be passed over.
std::optional<Peer> Settler::FindAwaited(uint32_t vnode, const ClusterView& view) const {
  if (view.are_all_alive() || Sabotaged(deps_.settings.rules.hints_hold_floors))
    return std::nullopt;
  for (Peer peer : view.members()) {
    if (view.link_up(peer) || view.IsVacant(peer) || view.ReplicasOf(vnode).Has(peer)) continue;
    if (!IsMemberGone(view, peer) || deps_.hint_holders.MayHold(peer, vnode, view)) return peer;
  }
  return std::nullopt;
}

void Settler::Begin(Waiting waiting, const Turn& turn) {
  const ClusterView& view = *turn.view;
  std::vector<std::string> keys = std::move(waiting.keys), again;
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  deps_.floors.NoteKeys(keys);
  std::vector<std::string> own;
  for (std::string& key : keys) {
    const uint32_t vnode = turn.view->VnodeOfRecordKey(key);
    const ReplicaSet& replicas = view.ReplicasOf(vnode);
    if (replicas.size() == 1) continue;
    if (!HasReplicas(replicas, view)) {  // until the absent replica returns (Healer)
      deps_.floors.Hold(vnode, NoticedMs(waiting.tries, turn));
      continue;
    }
    if (const auto away = FindAwaited(vnode, view)) {
      deps_.floors.Hold(vnode, NoticedMs(waiting.tries, turn), *away);
      // It may have gone only just now, or another node may know that it has no hints.
      if (waiting.tries < kAwayTriesMax && !FallbackNodes::Eligible(view, vnode).Has(*away))
        again.push_back(std::move(key));
      continue;
    }
    if (view.PrimaryOf(vnode) != kSelf) continue;
    if (waiting.tries == kSettleTriesMax) {
      Postpone(key, turn);
    } else {
      own.push_back(std::move(key));
    }
  }
  std::vector<Round> rounds = RoundsFor(std::move(own), waiting.tries, &again, turn);
  Wait(std::move(again), waiting.tries + 1, turn);
  if (!rounds.empty()) AskForRounds(std::move(rounds), turn);
}

std::vector<Settler::Round> Settler::RoundsFor(std::vector<std::string> keys, uint32_t tries,
                                               std::vector<std::string>* again, const Turn& turn) {
  const ClusterView& view = *turn.view;
  std::vector<Round> rounds;
  for (size_t i = 0; i < keys.size(); ++i) {
    PrefetchFrom(i, keys, std::identity(), deps_.stripes, view);
    std::string& key = keys[i];
    const ReplicaSet& replicas = view.ReplicasOf(view.VnodeOfRecordKey(key));
    std::optional<uint64_t> digest;
    {
      Stripe& stripe = StripeOf(key, turn);
      std::lock_guard lock(stripe.mutex());
      const CachedRecord* entry = Find(stripe, key);
      if (entry != nullptr) {
        digest = stripe.DigestToSettle(*entry);
        if (!digest.has_value() && !Stripe::HoldsTooMuch(entry->record)) continue;
      }
    }
    if (!digest.has_value()) {
      again->push_back(std::move(key));
      continue;
    }
    const auto fits = [&](const Round& round) {
      return round.replicas == replicas && round.items.size() < kRoundItems;
    };
    auto round = std::ranges::find_if(rounds, fits);
    if (round == rounds.end()) {
      round = rounds.insert(rounds.end(), NewRound(replicas, tries, view));
    }
    round->items.push_back({std::move(key), *digest});
  }
  return rounds;
}

RollbackGuard::OwnMark Settler::OwnMark() {
  const bool marks = deps_.guard.is_on() && !Sabotaged(deps_.settings.rules.mark_tombstones);
  return marks ? deps_.guard.MarkNow() : RollbackGuard::OwnMark();
}

void Settler::AskForRounds(std::vector<Round> rounds, const Turn& turn) {
  const RollbackGuard::OwnMark own = OwnMark();
  const Rules& rules = deps_.settings.rules;
  const uint64_t poll = turn.view->is_large() ? ++last_id_ : 0;
  for (Round& round : rounds) {
    round.poll = poll;
    if (own.mark.position != 0) round.marks.push_back(own.mark);
    round.own_mark_after = own.after;
    round.fence = deps_.clock.Name(turn.now_ms) + 1;
    round.until_ms = turn.now_ms + kSettleAnswerMs;
    SettleAsk ask{++last_id_, round.items, round.fence, round.replicas.epoch()};
    if (!Sabotaged(rules.veto_passing_over) && !Sabotaged(rules.hints_hold_floors))
      ask.passed_over = PassedOver(round.replicas, *turn.view);
    for (Peer peer : round.replicas) {
      if (peer != kSelf) turn.out->sends.push_back({peer, turn.loop, ask});
    }
    ask.passed_over.clear();
    for (Peer peer : round.silent) {
      if (poll == 0) turn.out->sends.push_back({peer, turn.loop, ask});
    }
    rounds_.emplace(ask.id, std::move(round));
  }
  if (poll == 0) return;
  const SettleAsk ask{poll, {}, rounds_.rbegin()->second.fence, turn.view->dealt_epoch()};
  for (Peer peer : turn.view->members()) {
    if (peer != kSelf) turn.out->sends.push_back({peer, turn.loop, ask});
  }
}

// The rounds of a poll have the ids that follow its own.
void Settler::OnPolled(Peer from, const SettleTell& tell, const Turn& turn) {
  for (auto each = rounds_.upper_bound(tell.id); each != rounds_.end(); ++each) {
    const auto& [id, round] = *each;
    if (round.poll == 0 || round.poll != tell.id) return;
    if (std::ranges::count(round.silent, from) == 0) continue;
    if (tell.others.empty() || Sabotaged(deps_.settings.rules.heed_polls)) {
      OnSettleTell(from, {id, {}, tell.clock}, turn);
    } else {
      turn.out->sends.push_back(
          {from, turn.loop, SettleAsk{id, round.items, round.fence, round.replicas.epoch()}});
    }
  }
}

// A replica confirms the records only when they are durable, so that a crash cannot lose them.
// Hints in flight are older than the tombstone, and are rejected from now on. The deletion of
// delivered hints must be durable too.
void Settler::OnSettleAsk(LinkId link, const SettleAsk& ask, const Turn& turn) {
  if (!deps_.clock.Hear(ask.clock, turn.now_ms) || !AreAllGone(ask.passed_over, *turn.view)) return;
  deps_.hints.RefuseBefore(deps_.clock.Name(turn.now_ms));
  const auto answer = std::make_shared<Answer>(Answer{link, {ask.id, {}, 0}, ask.items.size() + 1});
  if (ask.items.empty() && (!deps_.hints.IsEmpty() || HasWatchedKeys(deps_.stripes)))
    answer->tell.others.push_back(0);
  for (uint32_t i = 0; i < ask.items.size(); ++i) {
    PrefetchFrom(i, ask.items, &SettleAsk::Item::key, deps_.stripes, *turn.view);
    CheckItem(ask.items[i], i, answer, turn);
  }
  SendIfWhole(*answer, turn);
}

// A record that has to be loaded is waited for: by the next try it may have left the memory again.
void Settler::CheckItem(const SettleAsk::Item& item, uint32_t index,
                        const std::shared_ptr<Answer>& answer, const Turn& turn) {
  bool may_go = !deps_.hints.Has(item.key);
  Stripe& stripe = StripeOf(item.key, turn);
  if (!turn.view->ReplicasOf(turn.view->VnodeOfRecordKey(item.key)).Has(kSelf)) {
    std::lock_guard lock(stripe.mutex());
    if (item.digest != 0) stripe.watched().OnTombstone(item.key, item.digest);
  } else if (may_go) {
    std::lock_guard lock(stripe.mutex());
    const auto later = [&] {
      return [this, item, index, answer, epoch = turn.view->dealt_epoch()](const Turn& then) {
        if (then.view->dealt_epoch() == epoch) CheckItem(item, index, answer, then);
      };
    };
    const CachedRecord* entry = deps_.loader.BorrowOrDefer(stripe, item.key, later);
    if (entry == nullptr) return;
    may_go = stripe.DigestToSettle(*entry) == item.digest;
  }
  if (!may_go) answer->tell.others.push_back(index);
  SendIfWhole(*answer, turn);
}

void Settler::SendIfWhole(Answer& answer, const Turn& turn) {
  if (--answer.open > 0) return;
  answer.tell.clock = deps_.clock.Name(turn.now_ms);
  const RollbackGuard::OwnMark own = OwnMark();
  answer.tell.mark = own.mark;
  turn.out->answers.push_back(
      {answer.link, std::max(deps_.hints.sequence(), own.after), std::move(answer.tell)});
}

bool Settler::HasAll(const Round& round) const {
  const size_t others = round.replicas.size() - 1;
  const size_t need =
      Sabotaged(deps_.settings.rules.settle_with_all) ? round.replicas.Majority() - 1 : others;
  return round.told.size() >= need && round.silent.empty();
}

void Settler::OnSettleTell(Peer from, const SettleTell& tell, const Turn& turn) {
  const auto found = rounds_.find(tell.id);
  if (found == rounds_.end()) return OnPolled(from, tell, turn);
  Round& round = found->second;
  if (round.told.Has(from) || HasAll(round) || !deps_.clock.Hear(tell.clock, turn.now_ms)) {
    return;
  }
  std::vector<std::string> again;
  for (uint32_t i : tell.others) {
    if (i >= round.items.size() || round.items[i].digest == 0) continue;
    again.push_back(round.items[i].key);
    round.items[i].digest = 0;  // another has refused it, too
  }
  OnRefused(std::move(again), from, round.tries, turn);
  const bool is_other = std::erase(round.silent, from) > 0;
  if (!is_other) round.told.push_back(from);
  if (tell.mark.position != 0 && (!is_other || !turn.view->is_large()))
    round.marks.push_back(tell.mark);
  round.fence = std::max(round.fence, tell.clock + 1);
  // Copies that are under way now are not to be refused, so the fence stays behind.
  if (HasAll(round)) round.until_ms = turn.now_ms + deps_.settings.settle_rest_ms;
}

void Settler::End(Round& round, const Turn& turn) {
  std::erase_if(round.items, [](const SettleAsk::Item& item) { return item.digest == 0; });
  if (round.items.empty()) return;
  const uint32_t vnode = turn.view->VnodeOfRecordKey(round.items.front().key);
  if (!HasAll(round) || !round.replicas.IsSameAs(turn.view->ReplicasOf(vnode))) {
    std::vector<std::string> again;
    for (SettleAsk::Item& item : round.items) again.push_back(std::move(item.key));
    const auto has_told = [&](Peer peer) { return peer == kSelf || round.told.Has(peer); };
    const Peer* silent = std::ranges::find_if_not(round.replicas, has_told);
    if (silent == round.replicas.end() && !round.silent.empty()) silent = round.silent.data();
    if (silent == round.replicas.end()) return Wait(std::move(again), round.tries + 1, turn);
    return OnRefused(std::move(again), *silent, round.tries, turn);
  }
  const Settle settle{std::move(round.items), round.fence, round.replicas.epoch(),
                      std::move(round.marks)};
  for (Peer peer : round.replicas) {
    if (peer != kSelf) turn.out->sends.push_back({peer, turn.loop, settle});
  }
  OnSettle(settle, turn);
}

void Settler::OnSettle(const Settle& settle, const Turn& turn) {
  if (settle.of_epoch != turn.view->dealt_epoch()) return;  // it has waited for a record
  if (deps_.disk.failed() || !deps_.clock.Hear(settle.fence, turn.now_ms) ||
      !deps_.guard.Witness(settle.marks)) {
    for (const SettleAsk::Item& item : settle.items) {
      deps_.missed_writes.Add(kSelf, turn.view->VnodeOfRecordKey(item.key));
    }
    return;
  }
  struct Located {
    uint32_t stripe, index, vnode;
  };
  std::vector<Located> all;
  for (uint32_t i = 0; i < settle.items.size(); ++i) {
    const uint32_t vnode = turn.view->VnodeOfRecordKey(settle.items[i].key);
    all.push_back({deps_.stripes.IndexOf(vnode), i, vnode});
  }
  const auto key_of = [&](const Located& each) -> std::string_view {
    return settle.items[each.index].key;
  };
  const auto collect = [&](Stripe& stripe, std::span<const Located> items) {
    CachedRecords entries;
    for (const Located& each : items) {
      const SettleAsk::Item* const item = &settle.items[each.index];
      CachedRecord* entry = deps_.loader.FindOrDefer(stripe, item->key, [&] {
        return [this, one = Settle{{*item}, settle.fence, settle.of_epoch}](const Turn& t) {
          OnSettle(one, t);
        };
      });
      if (entry == nullptr) continue;
      if (stripe.DigestToSettle(*entry) != item->digest) {
        // A read may have pinned it. The other replicas have collected it, and repair restores
        // their tombstones from this one.
        if (Stripe::HoldsTooMuch(entry->record)) Wait({item->key}, 0, turn);
        continue;
      }
      ++entry->pins;  // as the next one may take its place in the cache
      entries.push_back(entry);
      deps_.floors.Release(each.vnode);
    }
    for (CachedRecord* entry : entries) --entry->pins;
    if (entries.empty()) return;
    stripe.Settle(entries, items.front().vnode, settle.fence);
    deps_.counters.NoteSettled(entries.size());
  };
  VisitByStripe(
      all, deps_.stripes, *turn.view, key_of, [](uint32_t) {}, collect);
}

}  // namespace kindred

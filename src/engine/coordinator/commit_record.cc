#include "coordinator/commit_record.h"

#include <functional>
#include <set>
#include <utility>
#include <vector>

#include "base/check.h"
#include "coordinator/concluder.h"
#include "loop/held_records.h"
#include "loop/share_pass.h"
#include "request/decision_key.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "request/settings.h"
#include "routing/router.h"
#include "state/dot_clock.h"
#include "state/stripes.h"

namespace kindred {

namespace {

constexpr int kNamesTriedMax = 32;
constexpr size_t kShownAtOnceKeysMax = 1024;

// Ranks a vnode as the place of a commit record; lower is better. 3: it has no majority. 2: a dead
// replica would delay garbage collection, unlike in other vnodes. 1: its primary is remote.
int DrawbackOf(uint32_t vnode, const ClusterView& view) {
  const ReplicaSet& replicas = view.ReplicasOf(vnode);
  const PeerList alive = view.AliveOf(replicas);
  if (!replicas.IsMajority(alive)) return 3;
  if (alive.size() < replicas.size() && view.members().size() > replicas.size()) return 2;
  return view.PrimaryOf(vnode) == kSelf ? 0 : 1;
}

std::set<Peer> ReplicasOfAll(CommitRecord::Keys keys, const ClusterView& view) {
  std::set<Peer> peers;
  for (const std::string& key : keys) {
    const ReplicaSet& replicas = view.ReplicasOf(view.VnodeOfRecordKey(key));
    peers.insert(replicas.begin(), replicas.end());
    if (peers.size() == view.members().size()) break;
  }
  return peers;
}

// Applies a committed share to this node's replica without waiting for the key's primary. So INFO
// and reads at R LOCAL show a client its own writes.
void ShowOwnCopy(Stripe& stripe, std::string_view key, const std::string& decision,
                 uint64_t own_actor) {
  const UndecidedGroup only = stripe.undecided().OnlyOf(key);
  if (only == nullptr || only->decision != decision) return;
  const Guarded& share = *only;
  if (share.items.front().key != key || NameOf(share).actor == own_actor) return;
  HeldRecords held;
  absl::InlinedVector<bool, 8> are_settled;
  for (const Guarded::Item& item : share.items) {
    CachedRecord* const entry = stripe.Find(item.key);
    if (entry == nullptr || entry->pins > 0 || entry->record.context != item.base ||
        item.flushed != stripe.flushed(DbOf(item.key)))
      return;
    held.Add(entry);
    are_settled.push_back(!item.is_marker() || entry->settled);
  }
  stripe.ShowGroup(held.entries(), share);
  for (size_t i = 0; i < are_settled.size(); ++i) held.entries()[i]->settled = are_settled[i];
}

}  // namespace

void CommitRecord::Open(uint64_t extra_ms, const Turn& turn) {
  CHECK(!is_open());
  epoch_ = turn.view->dealt_epoch();
  const uint64_t until_ms = turn.time_ms + deps_.settings.decide_ms + extra_ms;
  const Dot since{deps_.clock.actor(), kSinceOfQueueing};
  std::string key;
  for (int i = 0, least = INT32_MAX; i < kNamesTriedMax && least > 0; ++i) {
    const std::string name = NameOfDecision(until_ms, since, deps_.clock.Name(turn.now_ms));
    const int drawback =
        DrawbackOf(LocateKey(turn.topology(), name, kOwnDatabase, &key), *turn.view);
    if (drawback >= least) continue;
    least = drawback;
    key_ = key;
  }
}

void CommitRecord::Commit(Keys keys, const Job& terms, const Then& then, const Turn& turn) {
  CHECK(is_open());
  const ClusterView& view = *turn.view;
  std::vector<uint64_t> excused;
  const bool is_steady = epoch_ == view.dealt_epoch() && !view.topology().is_moving() &&
                         terms.commands->located_by == view.topology().colocation().digest();
  if (!view.are_all_alive() && is_steady) {
    const std::set<Peer> replicas = ReplicasOfAll(keys, view);
    for (const Peer peer : view.members()) {
      const bool is_awaited =
          replicas.contains(peer) && !Sabotaged(deps_.settings.rules.await_share_replicas);
      if (!view.alive(peer) && !is_awaited) excused.push_back(view.NumberOf(peer));
    }
  }
  Write(CommandOnRecord(turn.topology(), DecideRow(), key_, DoneExcusing(epoch_, excused)),
        /*may_stand=*/false, terms, then, turn);
}

void CommitRecord::Write(const std::shared_ptr<const Commands>& decide, bool may_stand,
                         const Job& terms, const Then& then, const Turn& turn) {
  CHECK(is_open());
  const auto hear = [this, decide, may_stand, &terms, then](JobResult&& result, const Turn& later) {
    const Rules& rules = deps_.settings.rules;
    if (const std::optional<std::string> stands = result.Text()) {
      if (SaysDone(*stands) || Sabotaged(rules.heed_decision))
        return then(Result::kCommitted, later);
      const bool is_late = later.time_ms > DecideUntilMs(SplitRecordKey(key_)->key);
      if (!is_late) return then(Result::kAborted, later);
      // An earlier "done" may have been applied and collected since.
      if (!may_stand) return then(Result::kExpired, later);
    }
    if ((!may_stand && result.outcome == Outcome::kRefused) || Sabotaged(rules.drop_before_asked))
      return then(Result::kRefused, later);
    // The primary may have changed. A retry is safe, because the commit record is written once.
    if (result.outcome == Outcome::kUnknown && deps_.router.timeouts().HasTime(terms, later))
      return Write(decide, /*may_stand=*/true, terms, then, later);
    key_.clear();
    then(Result::kUnknown, later);
  };
  deps_.router.Send(terms.Part(decide, hear), {.when_durable = true}, turn);
}

// A node that has a share and misses the verdict recovers it from the commit record.
void CommitRecord::Announce(const Verdict& verdict, Keys keys, const Turn& turn) const {
  const ClusterView& view = *turn.view;
  const bool tells_all = !view.is_large() || view.topology().is_moving();
  const std::set<Peer> replicas = ReplicasOfAll(tells_all ? Keys() : keys, view);
  for (const Peer peer : view.members()) {
    const Peer hop = view.FirstHopTo(peer);
    if (peer == kSelf || !view.link_up(hop) || !(tells_all || replicas.contains(peer))) continue;
    Message message = verdict;
    if (hop != peer) message = Relayed<Verdict>{view.NumberOf(peer), verdict};
    turn.out->sends.push_back({hop, turn.loop, std::move(message)});
  }
  deps_.concluder.OnVerdict(verdict, turn);
}

void CommitRecord::AnnounceAbort(Keys keys, const Turn& turn) {
  if (is_open()) Announce({.decision = std::exchange(key_, {}), .done = false}, keys, turn);
}

void CommitRecord::AnnounceCommit(Keys keys, const Turn& turn) {
  CHECK(is_open());
  const ClusterView& view = *turn.view;
  const Verdict verdict{.decision = std::exchange(key_, {}), .done = true};
  Announce(verdict, keys, turn);
  if (keys.size() > kShownAtOnceKeysMax) return;
  std::vector<std::string_view> copies;
  copies.reserve(keys.size());
  for (const std::string& key : keys) {
    const uint32_t vnode = view.VnodeOfRecordKey(key);
    if (view.ReplicasOf(vnode).Has(kSelf) && view.PrimaryOf(vnode) != kSelf)
      copies.emplace_back(key);
  }
  const auto show = [&](Stripe& stripe, std::string_view key) {
    ShowOwnCopy(stripe, key, verdict.decision, deps_.clock.actor());
  };
  SharePass(deps_.stripes).VisitEach(copies, view, std::identity(), show);
}

}  // namespace kindred

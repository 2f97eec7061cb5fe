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
#include "request/settings.h"
#include "routing/router.h"
#include "state/dot_clock.h"
#include "state/stripes.h"

namespace kindred {

namespace {

constexpr size_t kShownAtOnceKeysMax = 1024;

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
    CachedRecord* const entry = stripe.Find(
        item.key, [&item](const Record* outline) { return ReplacesWhole(item, outline); });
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
  key_ = NewDecisionKey(deps_.clock, turn.time_ms + deps_.settings.decide_ms + extra_ms, turn);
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
  const auto hear = [this, then](Result result, const Turn& later) {
    if (result == Result::kUnknown) key_.clear();
    then(result, later);
  };
  DecisionWrite{deps_.router, deps_.settings.rules, key_, terms, hear}.Begin(
      DoneExcusing(epoch_, excused), turn);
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

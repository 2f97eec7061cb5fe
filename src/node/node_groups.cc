// Groups of writes of which nobody knows whether they are decided: how they are brought to an end.
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "node/conclusion.h"
#include "node/node.h"
#include "store/keys.h"

namespace kindred {
namespace {

// So often it is looked for groups of which nobody has touched a key. What was there the last time,
// too, is none that is on its way.
constexpr uint64_t kSweepGroupsMs = 1000;
constexpr size_t kDoubtsMax = 1000;      // groups that wait for a decision
constexpr size_t kSweptGroupsMax = 100;  // in one go; the others' turn comes when these are done
// Of one transaction in one turn. Its other keys wait for the next ticks, so that the loop goes on
// serving its links and clients.
constexpr size_t kShownKeysMax = 2048;

}  // namespace

// A primary of this node has met them.
void Node::Conclude(std::vector<Guarded> groups, const Turn& turn) {
  std::vector<Guarded> decided = groups;
  bool heeds = false;
  for (Guarded& group : decided) {
    if (group.decision.empty()) continue;
    const std::optional<bool> done = shared_.decisions().Find(group.decision);
    if (!done.has_value()) return Doubt(std::move(groups), turn);
    if (*done) group.decision.clear();  // it is a group like any other now
    heeds = true;
  }
  auto commands = std::make_shared<Commands>();
  commands->keys = KeysOf(groups);
  const auto vnode = CommonVnode(commands->keys);
  if (!vnode.has_value()) return;
  commands->vnode = *vnode;
  Shared::StripeAndPrimary& place = shared_.stripe(shared_.StripeOf(*vnode));
  std::lock_guard lock(place.stripe.mutex());
  const auto held = FindAllOrDefer(place.stripe, commands->keys, [&] {
    return [this, groups](const Turn& t) { Conclude(groups, t); };
  });
  if (!held.has_value()) return;
  auto operation = std::make_shared<Operation>();
  operation->commands = std::move(commands);
  operation->need = turn.view->ReplicasOf(*vnode).Majority();
  operation->deadline_ms = turn.now_ms + shared_.settings().request_timeout_ms;
  operation->concludes = std::move(decided);
  operation->entries = held->entries();
  // Once a decision is known a majority has to be asked again: it may have gone since.
  for (CachedRecord* entry : operation->entries) {
    if (heeds && shared_.settings().rules.ask_decided) entry->fresh_since = 0;
  }
  place.primary.Conclude(operation, turn);
}

// Who waits for what is not taken here is refused in time.
void Node::Doubt(std::vector<Guarded> groups, const Turn& turn) {
  if (doubts_.size() >= kDoubtsMax) return;
  doubts_.push_back({std::move(groups), turn.now_ms + shared_.settings().doubt_ms});
}

void Node::OnVerdict(const Verdict& verdict, const Turn& turn) {
  shared_.decisions().Learn(verdict.decision, verdict.done);
  if (std::ranges::find(verdicts_, verdict.decision, &Verdict::decision) != verdicts_.end()) return;
  size_t keys_left = kShownKeysMax;
  bool is_whole = true;
  for (uint32_t index = 0; index < shared_.stripes(); ++index) {
    Shared::StripeAndPrimary& place = shared_.stripe(index);
    std::lock_guard lock(place.stripe.mutex());
    is_whole = place.primary.OnVerdict(verdict, &keys_left, turn) && is_whole;
  }
  if (!is_whole) verdicts_.push_back(verdict);
  TickDoubts(turn);
}

void Node::AskForDecisions(const std::vector<Guarded>& groups, const Turn& turn) {
  for (const Guarded& group : groups) {
    const bool is_known =
        group.decision.empty() || shared_.decisions().Find(group.decision).has_value();
    if (!is_known) turn.out->doubts.push_back({group.decision});
  }
}

void Node::TickDoubts(const Turn& turn) {
  for (InDoubt& doubt : std::exchange(doubts_, {})) {
    const bool is_open = std::ranges::any_of(doubt.groups, [&](const Guarded& group) {
      return !group.decision.empty() && !shared_.decisions().Find(group.decision).has_value();
    });
    if (!is_open) {
      Conclude(std::move(doubt.groups), turn);
      continue;
    }
    if (turn.now_ms >= doubt.ask_ms) {
      AskForDecisions(doubt.groups, turn);
      doubt.ask_ms = turn.now_ms + shared_.settings().doubt_ms;
    }
    doubts_.push_back(std::move(doubt));
  }
}

// Of what can still be done parts may come at any moment.
void Node::NoteParts(const std::vector<UndecidedGroup>& kept, const Turn& turn) {
  const uint64_t decide_ms = shared_.settings().decide_ms;
  uint64_t from_ms = std::max(turn.time_ms, decide_ms) - decide_ms;
  for (const UndecidedGroup& group : kept) {
    const auto decision = SplitRecordKey(group->decision);
    if (decision.has_value()) from_ms = std::min(from_ms, DecideUntilMs(decision->key));
  }
  shared_.decisions().TellPartsFrom(loop_, from_ms);
}

// The groups that nobody has touched for a while: whoever is the primary of their keys concludes
// them, others have him look at a key.
void Node::TickGroups(const Turn& turn) {
  for (const Verdict& verdict : std::exchange(verdicts_, {})) OnVerdict(verdict, turn);
  if (turn.now_ms < sweep_groups_ms_) return;
  sweep_groups_ms_ = turn.now_ms + kSweepGroupsMs;
  std::vector<UndecidedGroup> left;
  ForOwnStripes([&](Shared::StripeAndPrimary& place) {
    for (const UndecidedGroup& group : place.stripe.undecided().All()) {
      place.stripe.IsOver(*group) ? place.stripe.DropGroup(*group) : left.push_back(group);
    }
  });
  NoteParts(left, turn);
  size_t swept = 0;
  for (const UndecidedGroup& group : left) {
    if (HasExtraTime(group->decision, shared_.settings(), turn.time_ms)) continue;
    const bool was_there = std::ranges::find(groups_left_, group) != groups_left_.end();
    if (!was_there || ++swept > kSweptGroupsMax) continue;
    const std::string& key = group->items.front().key;
    if (turn.view->PrimaryOf(VnodeOfRecordKey(key)) == kSelf) {
      outbox_.conclusions.push_back({{*group}});
    } else {
      for (const Guarded::Item& item : group->items) coordinator_.reader().Confirm(item.key, turn);
    }
  }
  groups_left_ = std::move(left);
}

}  // namespace kindred

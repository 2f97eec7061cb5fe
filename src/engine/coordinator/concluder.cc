#include "coordinator/concluder.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/check.h"
#include "proposer/conclusion.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "store/keys.h"

namespace kindred {
namespace {

// The interval of the sweep for undecided groups. It recovers only those that the previous sweep
// saw too, since newer ones are probably in flight.
constexpr uint64_t kSweepGroupsMs = 1000;
constexpr size_t kDoubtsMax = 1000;      // groups that wait for a decision
constexpr size_t kSweptGroupsMax = 100;  // in one sweep
constexpr size_t kConfirmedKeysMin = 3;  // of one group in one sweep
constexpr size_t kConfirmedKeysMax = 256;
// Of one transaction in one turn. Its other keys wait for the next ticks, so that the loop goes on
// serving its links and clients.
constexpr size_t kShownKeysMax = 2048;

// A share of a committed transaction is recovered like any other group.
UndecidedGroup WithoutDecision(Guarded part) {
  part.decision.clear();
  return std::make_shared<const Guarded>(std::move(part));
}

// A recovery that times out leaves one more undecided group, so the next one gets more time.
RequestCost CostOf(const std::vector<UndecidedGroup>& groups) {
  size_t keys = 0;
  for (const UndecidedGroup& group : groups) keys += group->items.size();
  return {.written_keys = keys};
}

}  // namespace

Concluder::Concluder(const Deps& deps) : deps_(deps) {}

void Concluder::Conclude(std::vector<UndecidedGroup> groups, const Turn& turn) {
  SLOW_CHECK(Stripe::Mutex::IsNoneHeld());
  CHECK(!groups.empty());
  if (IsUnderWay(groups, turn)) return;
  std::vector<UndecidedGroup> decided = groups;
  bool heeds = false;
  for (UndecidedGroup& group : decided) {
    if (group->decision.empty()) continue;
    const std::optional<bool> done = deps_.decisions.Find(group->decision);
    if (!done.has_value()) return Doubt(std::move(groups), turn);
    if (*done) group = WithoutDecision(*group);
    heeds = true;
  }
  auto commands = std::make_shared<Commands>();
  commands->keys = KeysOf(groups);
  const auto vnode = turn.view->CommonVnode(commands->keys);
  if (!vnode.has_value()) return;
  commands->vnode = *vnode;
  Stripe& stripe = deps_.stripes.OfVnode(*vnode);
  Primary& primary = deps_.primaries.OfVnode(*vnode);
  std::lock_guard lock(stripe.mutex());
  const auto held = deps_.loader.FindAllOrDefer(stripe, commands->keys, [&] {
    const auto waiting = std::make_shared<std::vector<UndecidedGroup>>(groups);
    loading_.push_back(waiting);
    return [this, waiting](const Turn& t) { Conclude(std::exchange(*waiting, {}), t); };
  });
  if (!held.has_value()) return;
  auto operation = std::make_shared<Operation>();
  operation->job.commands = std::move(commands);
  operation->need = turn.view->ReplicasOf(*vnode).Majority();
  ExtendDeadline(&operation->deadline_ms, turn, CostOf(groups));
  operation->concludes = std::move(decided);
  operation->entries = held->entries();
  // Read a majority again: the share may have been applied, and its commit record collected.
  for (CachedRecord* entry : operation->entries) {
    if (heeds && !Sabotaged(deps_.settings.rules.ask_decided)) entry->fresh_since = 0;
  }
  primary.Conclude(operation, turn);
}

// Each key of a group may trigger its recovery, so this check must not be linear in the group.
bool Concluder::IsUnderWay(const std::vector<UndecidedGroup>& groups, const Turn& turn) {
  std::erase_if(loading_, [](const auto& each) { return each.expired(); });
  const auto has_them = [&](const auto& each) { return HasGroups(*each.lock(), groups); };
  if (std::ranges::any_of(loading_, has_them)) return true;
  const uint32_t vnode = turn.view->VnodeOfRecordKey(groups.front()->items.front().key);
  std::lock_guard lock(deps_.stripes.OfVnode(vnode).mutex());
  return deps_.primaries.OfVnode(vnode).IsConcluding(groups);
}

// Above kDoubtsMax the groups are not tracked, and requests that wait for them time out.
void Concluder::Doubt(std::vector<UndecidedGroup> groups, const Turn& turn) {
  const auto has_them = [&](const InDoubt& each) {
    return each.groups.size() == groups.size() && HasGroups(each.groups, groups);
  };
  if (doubts_.size() >= kDoubtsMax || std::ranges::any_of(doubts_, has_them)) return;
  doubts_.push_back(
      {std::move(groups), turn.now_ms + deps_.settings.doubt_ms + turn.view->extra_timeout_ms()});
  tick_doubts_.Want();
}

void Concluder::Decide(const std::string& decision, const Turn& turn) {
  SLOW_CHECK(Stripe::Mutex::IsNoneHeld());
  if (!SplitRecordKey(decision).has_value()) return;
  const std::optional<bool> known = deps_.decisions.Find(decision);
  if (known.has_value() || Sabotaged(deps_.settings.rules.ask_decisions)) {
    return OnVerdict({decision, known.value_or(false)}, turn);
  }
  if (HasExtraTime(decision, deps_.settings, turn.time_ms)) return;
  if (!deciding_.insert(decision).second) return;
  // If this fails, the participants that are still in doubt ask again.
  const auto hear = [this, decision](JobResult&& result, const Turn& then) {
    deciding_.erase(decision);
    const std::optional<std::string> stands = result.Text();
    stands.has_value() ? OnVerdict({decision, SaysDone(*stands)}, then)
                       : OnUnanswered(decision, then);
  };
  deps_.router.SendOwn(CommandOnRecord(turn.topology(), DecideRow(), decision, "dropped"),
                       {.when_durable = true}, hear, turn);
}

void Concluder::ReadOutcome(const std::string& decision, const OnOutcome& then, const Turn& turn) {
  SLOW_CHECK(Stripe::Mutex::IsNoneHeld());
  if (!SplitRecordKey(decision).has_value()) return then(false, turn);
  if (const std::optional<bool> known = deps_.decisions.Find(decision)) return then(*known, turn);
  Job read{.commands = CommandOnRecord(turn.topology(), RecordRow(), decision),
           .deadline_ms = turn.DeadlineMs(deps_.settings.doubt_ms)};
  read.consistency.strict = true;
  read.then = [this, decision, then](JobResult&& result, const Turn& later) {
    Record record;
    // The verdict may have arrived meanwhile.
    if (!RecordOfReply(result.reply, &record)) return then(deps_.decisions.Find(decision), later);
    const Version* const stored = NewestLive(record, later.time_ms);
    if (stored == nullptr || !SaysDone(stored->payload.str()))
      return then(deps_.decisions.Find(decision).value_or(false), later);
    // This node's copy may be part of the majority.
    deps_.waits.UntilDurable(
        result.after, [then](const Turn& synced) { then(true, synced); }, later);
  };
  deps_.reader.Read(std::move(read), turn);
}

void Concluder::OnUnanswered(const std::string& decision, const Turn& turn) {
  const ClusterView& view = *turn.view;
  const ReplicaSet& replicas = view.ReplicasOf(view.VnodeOfRecordKey(decision));
  if (replicas.IsMajority(view.AliveOf(replicas))) return;
  for (uint32_t index = 0; index < deps_.stripes.size(); ++index) {
    std::lock_guard lock(deps_.stripes[index].mutex());
    deps_.primaries[index].OnInDoubt(decision, turn);
  }
}

void Concluder::OnVerdict(const Verdict& verdict, const Turn& turn) {
  SLOW_CHECK(Stripe::Mutex::IsNoneHeld());
  deps_.decisions.Learn(verdict.decision, verdict.done);
  if (std::ranges::find(verdicts_, verdict.decision, &Verdict::decision) != verdicts_.end()) return;
  if (!deps_.primaries.OnVerdict(verdict, kShownKeysMax, turn)) verdicts_.push_back(verdict);
  TickDoubts(turn);
}

std::set<std::string> Concluder::AwaitedVerdicts() const {
  SLOW_CHECK(Stripe::Mutex::IsNoneHeld());
  std::set<std::string> decisions;
  for (uint32_t index = 0; index < deps_.stripes.size(); ++index) {
    std::lock_guard lock(deps_.stripes[index].mutex());
    deps_.primaries[index].ListPrepared(&decisions);
  }
  return decisions;
}

void Concluder::AskForDecisions(const std::vector<UndecidedGroup>& groups, const Turn& turn) {
  for (const UndecidedGroup& group : groups) {
    const bool is_known =
        group->decision.empty() || deps_.decisions.Find(group->decision).has_value();
    if (!is_known) turn.out->doubts.push_back({group->decision});
  }
}

void Concluder::TickDoubts(const Turn& turn) {
  for (InDoubt& doubt : std::exchange(doubts_, {})) {
    const bool is_open = std::ranges::any_of(doubt.groups, [&](const UndecidedGroup& group) {
      return !group->decision.empty() && !deps_.decisions.Find(group->decision).has_value();
    });
    if (!is_open) {
      Conclude(std::move(doubt.groups), turn);
      continue;
    }
    if (turn.now_ms >= doubt.ask_ms) {
      AskForDecisions(doubt.groups, turn);
      doubt.ask_ms = turn.now_ms + deps_.settings.doubt_ms + turn.view->extra_timeout_ms();
    }
    doubts_.push_back(std::move(doubt));
    tick_doubts_.Want();
  }
}

// Reports the oldest commit record that this loop may need (invariant 14). Shares may still arrive
// for any transaction whose commit deadline has not passed.
void Concluder::NoteParts(const std::vector<UndecidedGroup>& kept, const Turn& turn) {
  const uint64_t decide_ms = deps_.settings.decide_ms;
  uint64_t from_ms = std::max(turn.time_ms, decide_ms) - decide_ms;
  const auto keep = [&from_ms](const std::string& record_key) {
    const auto decision = SplitRecordKey(record_key);
    if (decision.has_value()) from_ms = std::min(from_ms, DecideUntilMs(decision->key));
  };
  for (const UndecidedGroup& group : kept) keep(group->decision);
  for (const Holds::Hold& hold : deps_.holds.All()) keep(hold.ask.decision);
  deps_.decisions.TellPartsFrom(turn.loop, from_ms);
}

// Drops a group that is superseded on all of its keys, which have to be loaded to tell. Otherwise
// it has the primary confirm some unresolved keys, which recovers the whole group.
void Concluder::DropOrConfirm(const UndecidedGroup& group, const Turn& turn) {
  std::vector<std::string> keys, open;
  keys.reserve(group->items.size());
  for (const Guarded::Item& item : group->items) keys.push_back(item.key);
  {
    Stripe& stripe = deps_.stripes.OfVnode(turn.view->VnodeOfRecordKey(keys.front()));
    std::lock_guard lock(stripe.mutex());
    const auto later = [&] {
      return [this, group](const Turn& then) { DropOrConfirm(group, then); };
    };
    const auto held = deps_.loader.FindAllOrDefer(stripe, keys, later,
                                                  [](size_t, const Record*) { return true; });
    if (!held.has_value()) return;
    if (stripe.IsOver(*group)) return stripe.DropGroup(*group);
    for (size_t i = 0; i < keys.size(); ++i) {
      if (std::ranges::count(stripe.UndecidedOf(*held->entries()[i]), group) > 0)
        open.push_back(keys[i]);
    }
  }
  // If only this replica has missed the end of the group, each key has to be confirmed. Asking for
  // as many as are closed already doubles the pace with each sweep.
  const size_t wanted = std::clamp(keys.size() - open.size(), kConfirmedKeysMin, kConfirmedKeysMax);
  open.resize(std::min(open.size(), wanted));
  for (const std::string& key : open) deps_.reader.Confirm(key, turn);
}

void Concluder::Recover(const UndecidedGroup& group, const Turn& turn) {
  if (turn.view->PrimaryOf(turn.view->VnodeOfRecordKey(group->items.front().key)) == kSelf) {
    turn.out->conclusions.push_back({{group}});
  } else {
    DropOrConfirm(group, turn);
  }
}

// Sweeps the groups that have stayed undecided.
void Concluder::OnTick(const Turn& turn) {
  SLOW_CHECK(Stripe::Mutex::IsNoneHeld());
  for (const Verdict& verdict : std::exchange(verdicts_, {})) OnVerdict(verdict, turn);
  if (turn.now_ms < sweep_groups_ms_) return;
  sweep_groups_ms_ = turn.now_ms + kSweepGroupsMs;
  std::vector<UndecidedGroup> left;
  deps_.primaries.ForLoop(turn.loop, [&](Stripe& stripe, Primary&) {
    for (const UndecidedGroup& group : stripe.undecided().All()) {
      stripe.IsOver(*group) ? stripe.DropGroup(*group) : left.push_back(group);
    }
  });
  NoteParts(left, turn);
  const absl::flat_hash_set<UndecidedGroup> earlier(groups_left_.begin(), groups_left_.end());
  size_t swept = 0;
  for (const UndecidedGroup& group : left) {
    if (HasExtraTime(group->decision, deps_.settings, turn.time_ms)) continue;
    if (earlier.contains(group) && ++swept <= kSweptGroupsMax) Recover(group, turn);
  }
  groups_left_ = std::move(left);
}

}  // namespace kindred

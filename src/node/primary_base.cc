// How a primary comes by records that it may compute from (rule 2 of guarded writes), and makes
// sure that what it has computed from is still so. All keys are asked about in one message, which a
// replica answers with what it has of them at one moment: of a group that only a few replicas have,
// a majority is not to show one key and hide another.
#include <algorithm>
#include <iterator>
#include <utility>

#include "node/conclusion.h"
#include "node/primary_work.h"
#include "node/shared.h"
#include "store/keys.h"

namespace kindred {

// The first touch of a key under an unbroken grant reads a quorum; from then on our own record is
// known to be fresh.
void Primary::NeedBase(Work& work, const Turn& turn) {
  const bool alone = work.replicas.size() == 1;
  const uint64_t since = grants_.SinceOf(work.vnode);
  bool fresh = since != 0;
  for (Work::Part& part : work.parts) {
    part.merged.reset();
    fresh = fresh && (part.entry->fresh_since == since || grants_.IsFresh(work.vnode));
  }
  if (AwaitsConclusion(work, turn)) return;
  const bool asks = !alone && !fresh && shared_.settings().rules.quorum_base;
  asks ? AskOthers(work, State::kBase, turn) : Compute(work, alone, turn);
}

void Primary::DoubtBase(const Work& work) {
  for (const Work::Part& part : work.parts) part.entry->fresh_since = 0;
  grants_.Doubt(work.vnode);
}

// A majority's records are enough; but where a read has found that replicas differ, all who can be
// reached are asked first, because the one that differs may be the one that the majority leaves
// out.
void Primary::AskOthers(Work& work, State state, const Turn& turn) {
  BeginRound(work, state, turn);
  work.undecided.clear();
  const PeerList reachable = turn.view->ReachableOf(work.replicas);
  const bool confirms = std::any_of(work.batch.begin(), work.batch.end(),
                                    [](const auto& operation) { return operation->confirm; });
  const uint32_t need = confirms && work.asked_again == 0
                            ? std::max(work.replicas.Majority(), work.replicas.Count(reachable))
                            : work.replicas.Majority();
  Ask ask;
  ask.id = work.round;
  ask.primary = shared_.actor();
  ask.of_epoch = work.replicas.epoch();
  for (Work::Part& part : work.parts) {
    const Record& own = part.entry->record;
    part.reads = std::make_unique<ReadTally>(work.replicas, need);
    part.reads->Add(kSelf, own);
    ask.items.push_back({std::string(part.entry->key()), own.Digest()});
  }
  for (Peer peer : reachable) {
    const bool votes = work.replicas.Votes(peer);
    if (peer != kSelf && votes) turn.out->sends.push_back({peer, shared_.LaneOf(index_), ask});
  }
}

// Only who has granted the vnode to this node counts: another may still be the one that makes a
// majority for a write of somebody else, who named it before this node's grant. As it is, of any
// write that is decided, or can be, one who counts has told. What the others have of a single key
// is heeded all the same, or they would never be rid of what is not decided; of several it could be
// a part of another group.
void Primary::OnTell(Peer from, Tell tell, const Turn& turn) {
  Work* work = WorkOf(tell.id, State::kBase);
  if (work == nullptr) work = WorkOf(tell.id, State::kCheck);
  if (work == nullptr || work->parts.size() != tell.items.size()) return;
  if (tell.not_granted && work->parts.size() > 1) return;
  AddGroups(tell.undecided, &work->undecided);
  for (const Tell::Item& item : tell.items) {
    if (!item.same && !shared_.clock().HearRecord(item.record, turn.now_ms)) return;
  }
  for (size_t i = 0; i < tell.items.size(); ++i) {
    Tell::Item& item = tell.items[i];
    ReadTally& reads = *work->parts[i].reads;
    if (tell.not_granted) {
      if (!item.same) reads.Heed(item.record);
      reads.DoWithout();
    } else {
      item.same ? reads.AddSame(from) : reads.Add(from, std::move(item.record));
    }
  }
  if (work->parts.front().reads->Enough()) OnBase(*work, turn);
  Drain(turn);
}

// Our own records, which were some of those that were told, may have changed since they were asked
// for.
void Primary::OnBase(Work& work, const Turn& turn) {
  EndRound(work);
  bool same = true;
  for (Work::Part& part : work.parts) {
    const Record& own = part.entry->record;
    const uint64_t flushed = stripe_.flushed(DbOf(part.entry->key()));
    const bool agree = part.reads->Agree();
    Record told = DropUpTo(part.reads->TakeMerged(), flushed);
    part.merged.reset();
    if (!agree || told != own) part.merged = DropUpTo(Merge(told, own), flushed);
    same = same && !part.merged.has_value();
  }
  if (AwaitsConclusion(work, turn)) return;
  if (work.state == State::kBase && grants_.Has(work.vnode, turn)) {
    for (const Work::Part& part : work.parts) {
      if (!part.merged.has_value()) part.entry->fresh_since = grants_.SinceOf(work.vnode);
    }
  }
  Compute(work, same, turn);
}

// Whether one of the keys is written by a group of which nobody knows whether it is decided: one
// that is kept here, or that others told of in the last round. Then nothing is done before all keys
// of that group have been written as one, with the group or without it. A primary meets each group
// that may be decided, since it asks a majority before it touches a key. What was told is not
// remembered here, so whatever comes to a key before the conclusion has to ask again. If this is a
// conclusion, a larger one takes its place.
bool Primary::AwaitsConclusion(Work& work, const Turn& turn) {
  const std::vector<Guarded> told = std::exchange(work.undecided, {});
  if (!shared_.settings().rules.conclude_groups) return false;
  if (told.empty() && stripe_.undecided().empty()) return false;
  std::vector<Guarded> groups = work.batch.front()->concludes;
  const size_t known = groups.size();
  for (const Work::Part& part : work.parts) {
    std::vector<Guarded> met = told;
    for (const UndecidedGroup& kept : stripe_.UndecidedOf(*part.entry)) met.push_back(*kept);
    std::erase_if(met, [&](const Guarded& group) {
      const Guarded::Item* item = ItemOf(group, part.entry->key());
      return item == nullptr || part.base().context.Covers(item->dot) ||
             item->dot.time <= stripe_.flushed(DbOf(item->key));
    });
    AddGroups(met, &groups);
  }
  if (groups.size() == known) return false;
  DoubtBase(work);
  EndRound(work);
  work.state = State::kAwaitsConclusion;
  turn.out->conclusions.push_back({std::move(groups)});
  if (known > 0) End(work);
  return true;
}

// What waits for a conclusion goes back to the front of its queues, and the conclusion before it.
// Those that go back keep their order among each other, so none waits for another in a circle here
// either.
void Primary::Conclude(const OperationPtr& operation, const Turn& turn) {
  grants_.Doubt(operation->commands->vnode);
  const auto shares_key = [&](const Work::Part& part) {
    return std::ranges::find(operation->entries, part.entry) != operation->entries.end();
  };
  std::vector<Work*> waiting;
  for (auto& [number, work] : works_) {
    const bool waits = work->state == State::kAwaitsConclusion;
    if (waits && std::ranges::any_of(work->parts, shares_key)) waiting.push_back(work.get());
  }
  for (Work* work : waiting) {
    for (auto each = work->batch.rbegin(); each != work->batch.rend(); ++each) {
      if (!(*each)->answered) queues_.AddFirst(*each);
    }
    End(*work);
  }
  queues_.AddFirst(operation);
  Drain(turn);
}

void Primary::ComputeConclusion(Work& work, const Turn& turn) {
  const Operation& operation = *work.batch.front();
  std::vector<std::string> keys;
  std::vector<Record> shown;
  for (const Work::Part& part : work.parts) {
    keys.emplace_back(part.entry->key());
    shown.push_back(part.base());
  }
  std::vector<Record> records =
      kindred::Conclude(keys, std::move(shown), operation.concludes,
                        [this](uint8_t db) { return stripe_.flushed(db); });
  for (size_t i = 0; i < records.size(); ++i) work.parts[i].merged = std::move(records[i]);
  Write(work, {}, turn);
}

}  // namespace kindred

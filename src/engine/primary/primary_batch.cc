// Which operations a primary runs as one batch, and what follows from running it
// (primary/batch_run.h).
#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/excused.h"
#include "base/hash.h"
#include "primary/batch_run.h"
#include "primary/long_work.h"
#include "primary/primary.h"
#include "resp/errors.h"

namespace kindred {
namespace {

// A batch takes no further keys beyond these. Its bytes are those of arguments and records.
constexpr size_t kBatchKeysMax = 256;
constexpr size_t kBatchBytesMax = size_t{4} << 20;

bool MayShareRound(const Operation& operation) {
  return operation.is_guarded && operation.concludes.empty() &&
         operation.job.commands->decision.empty() && operation.long_run == nullptr;
}

size_t BytesOf(const Operation& operation, std::span<CachedRecord* const> entries) {
  size_t bytes = operation.job.commands->ArgumentBytes();
  for (const CachedRecord* entry : entries) bytes += entry->record.MemoryBytes();
  return bytes;
}

bool TellsExpiry(const Operations& batch) {
  return std::ranges::any_of(batch, [](const OperationPtr& operation) {
    return std::ranges::count(operation->events, 'x', &KeyEvent::letter) > 0;
  });
}

}  // namespace

// New operations do not join a batch that has returned: they might make it void again and again.
void Primary::Gather(Work& work, const Turn& turn) {
  CHECK(work.batch.size() == 1);
  const OperationPtr first = work.batch.front();
  if (!MayShareRound(*first)) return;
  size_t scripts = first->job.commands->HasScripts() ? 1 : 0, bytes = 0;
  bool may_write = first->job.commands->MayWrite();
  queues_.Gather(first, [&](const OperationPtr& next, std::span<CachedRecord* const> new_keys) {
    const Commands& commands = *next->job.commands;
    if (work.batch.size() == 1) {
      if (!work.replicas.IsMajority(turn.view->ReachableOf(work.replicas))) return false;
      bytes = BytesOf(*first, first->entries);
      // A long string costs no more for being edited by further operations.
      for (const CachedRecord* entry : first->entries) {
        if (StringBytesOf(entry->record) >= SharedBytes::kEditedMin)
          bytes -= entry->record.MemoryBytes();
      }
    }
    // On one key only the last value travels.
    const size_t keys = work.base.size() + new_keys.size(), more = BytesOf(*next, new_keys);
    const bool fits = work.batch.size() < parts_.settings.batch_ops_max &&
                      (scripts < kScriptsTogetherMax || !commands.HasScripts()) &&
                      (keys == 1 || (keys <= kBatchKeysMax && bytes + more <= kBatchBytesMax));
    const bool may_follow = MayShareRound(*next) && (next->has_returned || !first->has_returned) &&
                            !(may_write && commands.ReadRecords());
    if (!fits || !may_follow || !replier_.WouldStart(*next, turn)) return false;
    work.batch.push_back(next);
    for (CachedRecord* entry : new_keys) work.base.Add(entry);
    scripts += commands.HasScripts() ? 1 : 0;
    bytes += more;
    may_write = may_write || commands.MayWrite();
    return true;
  });
}

void Primary::Compute(Work& work, bool validated, const Turn& turn) {
  // Rule 2: the base is a majority's, as asked just now or under the same unbroken grant.
  CHECK(work.has_asked || IsFresh(work.base, work.vnode) ||
        Excused(parts_.settings.rules.quorum_base));
  CHECK(work.has_asked || !validated);
  if (work.batch.front()->is_guarded) work.confirming = false;
  if (work.confirming) {
    const bool unknown = unknown_.contains(work.key());
    const bool decided = !unknown && (validated || !work.base.AnyDiffers());
    return decided ? WriteUnguarded(work, true, turn) : Write(work, {}, turn);
  }
  if (const auto& groups = work.batch.front()->concludes; !groups.empty()) {
    work.base.Conclude(groups, parts_.settings.rules);
    return Write(work, {}, turn);
  }
  if (RefuseDisplaced(work, turn)) return;
  if (Operation& share = *work.batch.front();
      IsFlushedSince(share.job.commands->decision, work.base)) {
    if (!share.answered) replier_.AnswerNil(share, turn);
    return End(work);
  }
  if (NeedsWorker(work, turn)) {
    // The next base may leave out the replica that differs, and the result would never fit.
    if (work.base.AnyDiffers()) return RewriteFirst(work, turn);
    EndRound(work);
    LookAt(work, turn.now_ms);
    return StartWorker(parts_, stripe_, work, turn);
  }

  const size_t known_keys = work.base.size();
  BatchRun run({parts_, stripe_, grants_, queues_, replier_}, work, turn);
  run.Run();
  if (work.answered()) return End(work);
  if (run.has_met_long()) return Requeue(work);
  if (!run.missed().empty()) {
    EndRound(work);
    work.state = State::kAwaitsRecords;
    return turn.out->missed.push_back({work.vnode, work.number, std::move(run.missed())});
  }
  // No majority has been asked about what was discovered.
  if (work.base.size() > known_keys && work.replicas.size() > 1) validated = work.has_asked = false;
  work.may_mark = run.may_mark();
  if (!run.drafts().AnyChanged()) return EndUnchanged(work, validated, run.has_retry(), turn);

  // `expired` is told even if the write's outcome stays unknown. So a majority has to confirm
  // that no other primary has given the key more time.
  const bool is_heard = (parts_.channels.wanted_events() & EventBit('x')) != 0;
  if (is_heard && TellsExpiry(work.batch)) {
    if (MayHaveRival(work, turn)) return RewriteFirst(work, turn);
    if (!work.has_asked) return AskOthers(work, State::kCheck, turn);
  }
  Write(work, run.drafts().TakeChanges(), turn);
}

// Whether a minority may hold an undecided write that has given an expired key more time. It would
// take effect if the write that deletes the key were lost.
bool Primary::MayHaveRival(const Work& work, const Turn& turn) const {
  if (work.replicas.size() == 1 || Sabotaged(parts_.settings.rules.expire_decided)) return false;
  for (size_t i = 0; i < work.base.size(); ++i) {
    const Version* const newest = Newest(work.base[i]);
    if (newest == nullptr || newest->kind == Kind::kTombstone || !newest->DeadAt(turn.time_ms))
      continue;
    const bool is_own = newest->dot.actor == parts_.clock.actor() &&
                        newest->dot.time >= grants_.SinceOf(work.vnode);
    if (!is_own || unknown_.contains(work.base.entries()[i]->key())) return true;
  }
  return false;
}

// Writes the keys as they are, which overtakes every undecided write. Then the operations run
// again.
void Primary::RewriteFirst(Work& work, const Turn& turn) {
  for (const OperationPtr& operation : work.batch) {
    operation->is_recorded = false;
    operation->events.clear();
  }
  work.confirming = true;
  work.may_mark = false;
  Write(work, {}, turn);
}

// The work may have begun before some of its keys were displaced. No replica would answer a write
// of those, so the other operations begin anew without them.
bool Primary::RefuseDisplaced(Work& work, const Turn& turn) {
  const auto is_displaced = [this](const CachedRecord* entry) {
    return parts_.cluster.IsDisplaced(entry->key());
  };
  bool ends = std::ranges::any_of(work.base.entries(), is_displaced);
  for (const OperationPtr& operation : work.batch) {
    // The records that it has missed were located like its keys.
    const Commands& commands = *operation->job.commands;
    const bool is_located = operation->misses > 0
                                ? commands.located_by == turn.topology().colocation().digest()
                                : commands.IsLocatedBy(turn.topology());
    if (is_located && !(ends && std::ranges::any_of(operation->entries, is_displaced))) continue;
    ends = true;
    if (!operation->answered) replier_.Refuse(*operation, {FailureReason::kTopologyChanging}, turn);
  }
  if (ends) Requeue(work);
  return ends;
}

void Primary::EndUnchanged(Work& work, bool validated, bool has_retry, const Turn& turn) {
  if (AwaitsFlush(work, turn)) return;  // other nodes may have flushed what it has read
  // A part that only reads is kept like any other, so that its keys stay until all is decided.
  const Operation& first = *work.batch.front();
  const bool is_nil = first.reply.starts_with("*-1") || first.reply.starts_with('_');
  const bool holds = first.job.commands->HoldsKeys();
  if (!first.job.commands->decision.empty() && !is_nil && !holds) return Write(work, {}, turn);
  if (has_retry || work.base.AnyDiffers()) return Write(work, {}, turn);
  // What the commands saw has to be what a quorum has. Who queues has that checked later.
  if (!validated && !first.job.commands->Queues()) return AskOthers(work, State::kCheck, turn);

  uint64_t after = 0;
  for (const CachedRecord* entry : work.base.entries()) after = std::max(after, entry->sequence);
  for (const OperationPtr& operation : work.batch) {
    if (!operation->answered) replier_.AnswerDone(*operation, after, turn);
  }
  if (!holds || parts_.decisions.Find(first.job.commands->decision).has_value()) return End(work);
  EndRound(work);
  CHECK(work.answered());
  work.state = State::kHeld;
  locks_.emplace(Hash64(first.job.commands->decision), work.number);
  LookAt(work, turn.now_ms);
}

void Primary::OnFound(uint64_t number, const CachedRecords& entries, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  const auto found = works_.find(number);
  if (found == works_.end()) return;
  Work& work = *found->second;
  CHECK(work.state == State::kAwaitsRecords);
  work.missed_by.resize(entries.size(), work.batch.front().get());  // those of a worker
  absl::flat_hash_set<const CachedRecord*> has;                     // of the operation at hand
  for (size_t i = 0; i < entries.size(); ++i) {
    CachedRecords& its = work.missed_by[i]->entries;
    if (i == 0 || work.missed_by[i] != work.missed_by[i - 1])
      has = decltype(has)(its.begin(), its.end());
    if (has.insert(entries[i]).second) its.push_back(entries[i]);
  }
  Requeue(work);
  Drain(turn);
}

// Its operations keep their order among each other, and are before all others in every queue. So
// none waits for another in a circle, and no later command of a connection overtakes an earlier
// one.
void Primary::Requeue(Work& work) {
  for (auto each = work.batch.rbegin(); each != work.batch.rend(); ++each) {
    if ((*each)->answered) continue;
    (*each)->has_returned = true;
    const bool is_last = Sabotaged(parts_.settings.rules.return_to_front) && queues_.Add(*each);
    if (!is_last) queues_.AddFirst(*each);
  }
  End(work);
}

}  // namespace kindred

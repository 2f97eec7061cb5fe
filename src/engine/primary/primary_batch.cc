// Which operations a primary runs as one batch, and what follows from running it
// (primary/batch_run.h).
#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/excused.h"
#include "primary/batch_run.h"
#include "primary/flush_checks.h"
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

bool TellsExpiry(const Operations& operations) {
  return std::ranges::any_of(operations, [](const OperationPtr& operation) {
    return std::ranges::count(operation->events, 'x', &KeyEvent::letter) > 0;
  });
}

}  // namespace

// New operations do not join a requeued batch: they could force it to run again without end.
void Primary::Gather(OperationBatch& batch, const Turn& turn) {
  CHECK(batch.operations.size() == 1);
  const OperationPtr first = batch.operations.front();
  if (!MayShareRound(*first)) return;
  size_t scripts = first->job.commands->HasScripts() ? 1 : 0, bytes = 0;
  bool may_write = first->job.commands->MayWrite();
  locks_.Gather(first, [&](const OperationPtr& next, std::span<CachedRecord* const> new_keys) {
    const Commands& commands = *next->job.commands;
    if (batch.operations.size() == 1) {
      if (!batch.replicas.IsMajority(turn.view->ReachableOf(batch.replicas))) return false;
      bytes = BytesOf(*first, first->entries);
      // A long string costs no more for being edited by further operations.
      for (const CachedRecord* entry : first->entries) {
        if (StringBytesOf(entry->record) >= SharedBytes::kEditedMin)
          bytes -= entry->record.MemoryBytes();
      }
    }
    // On one key only the last value travels.
    const size_t keys = batch.base.size() + new_keys.size(), more = BytesOf(*next, new_keys);
    const bool fits = batch.operations.size() < deps_.settings.batch_ops_max &&
                      (scripts < kScriptsTogetherMax || !commands.HasScripts()) &&
                      (keys == 1 || (keys <= kBatchKeysMax && bytes + more <= kBatchBytesMax));
    const bool may_follow = MayShareRound(*next) && (next->has_returned || !first->has_returned) &&
                            !(may_write && commands.ReadRecords());
    if (!fits || !may_follow || !replier_.WouldStart(*next, turn)) return false;
    batch.operations.push_back(next);
    for (CachedRecord* entry : new_keys) batch.base.Add(entry);
    scripts += commands.HasScripts() ? 1 : 0;
    bytes += more;
    may_write = may_write || commands.MayWrite();
    return true;
  });
}

void Primary::Compute(OperationBatch& batch, bool validated, const Turn& turn) {
  // Invariant 2: the base was read from a majority, just now or under this uninterrupted grant.
  CHECK(batch.has_asked || grants_.IsFresh(batch.base, batch.vnode) ||
        Excused(deps_.settings.rules.quorum_base));
  CHECK(batch.has_asked || !validated);
  if (batch.operations.front()->is_guarded) batch.confirming = false;
  if (batch.confirming) {
    const bool unknown = unknown_.contains(batch.key());
    const bool decided = !unknown && (validated || !batch.base.AnyDiffers());
    return decided ? WriteUnguarded(batch, true, turn) : Write(batch, {}, turn);
  }
  if (const auto& groups = batch.operations.front()->concludes; !groups.empty()) {
    batch.base.Conclude(groups, deps_.settings.rules);
    return Write(batch, {}, turn);
  }
  if (RefuseDisplaced(batch, turn)) return;
  if (Operation& share = *batch.operations.front();
      IsFlushedSince(share.job.commands->decision, batch.base, deps_.settings.rules)) {
    if (!share.answered) replier_.AnswerNil(share, turn);
    return tracker_.End(batch);
  }
  if (NeedsWorker(batch, turn)) {
    if (!batch.outlines.empty()) return AwaitBodies(batch, turn);
    // The next base may leave out the replica that differs, and the result would never fit.
    if (batch.base.AnyDiffers()) return RewriteFirst(batch, turn);
    tracker_.EndRound(batch);
    tracker_.ScheduleTick(batch, turn.now_ms);
    return StartWorker(deps_, stripe_, batch, turn);
  }

  const size_t known_keys = batch.base.size();
  BatchRun run({deps_, stripe_, grants_, locks_, replier_}, batch, turn);
  run.Run();
  if (batch.answered()) return tracker_.End(batch);
  if (run.has_met_long()) return Requeue(batch);
  if (!run.missed().empty()) {
    tracker_.EndRound(batch);
    batch.state = State::kAwaitsRecords;
    return turn.out->missed.push_back({batch.vnode, batch.number, std::move(run.missed())});
  }
  // The keys that the run has discovered were not read from a majority.
  if (batch.base.size() > known_keys && batch.replicas.size() > 1)
    validated = batch.has_asked = false;
  batch.may_mark = run.may_mark();
  batch.takes_room = run.takes_room();
  if (!run.drafts().AnyChanged()) return EndUnchanged(batch, validated, run.has_retry(), turn);

  // The `expired` event is published even if the write's outcome stays unknown. So a majority has
  // to confirm that no other primary has extended the key's TTL.
  const bool is_heard = (deps_.channels.wanted_events() & EventBit('x')) != 0;
  if (is_heard && TellsExpiry(batch.operations)) {
    if (MayHaveRival(batch, turn)) return RewriteFirst(batch, turn);
    if (!batch.has_asked) return AskOthers(batch, State::kCheck, turn);
  }
  Write(batch, run.drafts().TakeChanges(), turn);
}

// Whether a minority may hold an undecided write that has given an expired key more time. It would
// take effect if the write that deletes the key were lost.
bool Primary::MayHaveRival(const OperationBatch& batch, const Turn& turn) const {
  if (batch.replicas.size() == 1 || Sabotaged(deps_.settings.rules.expire_decided)) return false;
  for (size_t i = 0; i < batch.base.size(); ++i) {
    const Version* const newest = Newest(batch.base[i]);
    if (newest == nullptr || newest->kind == Kind::kTombstone || !newest->DeadAt(turn.expiry_ms()))
      continue;
    const bool is_own = newest->dot.actor == deps_.clock.actor() &&
                        newest->dot.time >= grants_.SinceOf(batch.vnode);
    if (!is_own || unknown_.contains(batch.base.entries()[i]->key())) return true;
  }
  return false;
}

void Primary::AwaitBodies(OperationBatch& batch, const Turn& turn) {
  tracker_.EndRound(batch);
  batch.state = State::kAwaitsRecords;
  batch.missed_by.clear();
  std::vector<std::string> keys;
  for (const size_t i : batch.outlines) keys.emplace_back(batch.base.entries()[i]->key());
  turn.out->missed.push_back({batch.vnode, batch.number, std::move(keys)});
}

// Confirms the keys, which supersedes every uncommitted write. Then the operations run again.
void Primary::RewriteFirst(OperationBatch& batch, const Turn& turn) {
  for (const OperationPtr& operation : batch.operations) {
    operation->is_recorded = false;
    operation->events.clear();
  }
  batch.confirming = true;
  batch.may_mark = false;
  Write(batch, {}, turn);
}

// The batch may have begun before some of its keys were displaced. No replica would answer a write
// of those, so the other operations begin anew without them.
bool Primary::RefuseDisplaced(OperationBatch& batch, const Turn& turn) {
  const auto is_displaced = [this](const CachedRecord* entry) {
    return deps_.cluster.IsDisplaced(entry->key());
  };
  bool ends = std::ranges::any_of(batch.base.entries(), is_displaced);
  for (const OperationPtr& operation : batch.operations) {
    // The records that it has missed were located like its keys.
    const Commands& commands = *operation->job.commands;
    const bool is_located = operation->misses > 0
                                ? commands.located_by == turn.topology().colocation().digest()
                                : commands.IsLocatedBy(turn.topology());
    if (is_located && !(ends && std::ranges::any_of(operation->entries, is_displaced))) continue;
    ends = true;
    if (!operation->answered) replier_.Refuse(*operation, {FailureReason::kTopologyChanging}, turn);
  }
  if (ends) Requeue(batch);
  return ends;
}

void Primary::EndUnchanged(OperationBatch& batch, bool validated, bool has_retry,
                           const Turn& turn) {
  if (AwaitsFlush(batch, turn)) return;  // other nodes may have flushed what it has read
  // A read-only share is prepared like any other, so that its keys stay locked until the verdict.
  const Operation& first = *batch.operations.front();
  const bool is_nil = first.reply.starts_with("*-1") || first.reply.starts_with('_');
  const bool holds = first.job.commands->HoldsKeys();
  if (!first.job.commands->decision.empty() && !is_nil && !holds) return Write(batch, {}, turn);
  if (has_retry || batch.base.AnyDiffers()) return Write(batch, {}, turn);
  // A majority has to confirm what was read. A transaction that queues for locks validates later.
  if (!validated && !first.job.commands->Queues()) return AskOthers(batch, State::kCheck, turn);

  uint64_t after = 0;
  for (const CachedRecord* entry : batch.base.entries()) after = std::max(after, entry->sequence);
  for (const OperationPtr& operation : batch.operations) {
    if (!operation->answered) replier_.AnswerDone(*operation, after, turn);
  }
  if (!holds || deps_.decisions.Find(first.job.commands->decision).has_value())
    return tracker_.End(batch);
  tracker_.EndRound(batch);
  locks_.Hold(batch);
  tracker_.ScheduleTick(batch, turn.now_ms);
}

void Primary::OnFound(uint64_t number, const CachedRecords& entries, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  OperationBatch* const found = locks_.Find(number);
  if (found == nullptr) return;
  OperationBatch& batch = *found;
  CHECK(batch.state == State::kAwaitsRecords);
  batch.missed_by.resize(entries.size(), batch.operations.front().get());  // of a worker, or bodies
  absl::flat_hash_set<const CachedRecord*> has;  // of the operation at hand
  for (size_t i = 0; i < entries.size(); ++i) {
    CachedRecords& its = batch.missed_by[i]->entries;
    if (i == 0 || batch.missed_by[i] != batch.missed_by[i - 1])
      has = decltype(has)(its.begin(), its.end());
    if (has.insert(entries[i]).second) its.push_back(entries[i]);
  }
  Requeue(batch);
  Drain(turn);
}

// The operations keep their order, and go to the front of every queue. So there is no deadlock, and
// no command overtakes an earlier one of its connection.
void Primary::Requeue(OperationBatch& batch) {
  for (auto each = batch.operations.rbegin(); each != batch.operations.rend(); ++each) {
    if ((*each)->answered) continue;
    (*each)->has_returned = true;
    const bool is_last = Sabotaged(deps_.settings.rules.return_to_front) && locks_.Enqueue(*each);
    if (!is_last) locks_.EnqueueFirst(*each);
  }
  tracker_.End(batch);
}

}  // namespace kindred

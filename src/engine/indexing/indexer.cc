#include "indexing/indexer.h"

#include <algorithm>
#include <mutex>

#include "index/index_writer.h"
#include "index/stored_graph.h"
#include "indexing/stored_index.h"
#include "schema/index_path.h"
#include "store/keys.h"

namespace kindred {

namespace {

// A step is sized to stay within these. Clients' writes wait while its changes are committed.
constexpr size_t kStepKeysMin = 16;
constexpr size_t kStepKeysMax = 1024;
constexpr size_t kStepChangesMax = 4096;
constexpr uint64_t kStepMsMax = 50;

// Fewer marks wait so long for more, as each step costs two syncs.
constexpr size_t kGatheredKeys = 128;
constexpr uint64_t kGatherMs = 20;

// The store is asked to free the space of so many rows, once their deletion has ended.
constexpr int64_t kFreedRowsMin = 10'000;
constexpr uint64_t kDeletionEndsMs = 3000;

constexpr uint64_t kPagesAgainMs = 100;
constexpr size_t kRequeuedInTickMax = 16;
constexpr size_t kLoadedVectorsMax = 64;
constexpr uint64_t kIndexerStuckMs = 5000;

bool HasGraph(const DbIndex& index) {
  return std::ranges::any_of(index.definition->fields,
                             [](const search::Field& field) { return field.vector.is_hnsw; });
}

}  // namespace

Indexer::Indexer(const Deps& deps)
    : deps_(deps),
      backlog_(deps.stripes.index_backlog()),
      back_pressure_(deps.rules, backlog_, deps.indexes.counters()),
      builds_(deps.indexes.builds()),
      step_keys_(kStepKeysMin),
      round_keys_(deps.stripes.size()) {}

void Indexer::OnTick(const Turn& turn) {
  RequeuePostponed(turn.now_ms);
  if (lost_rows_ >= kFreedRowsMin && turn.now_ms > shrunk_ms_ + kDeletionEndsMs) {
    lost_rows_ = lost_rows_peak_ = 0;
    deps_.store.FreeDeleted();
  }
  GoOn(turn);
  const bool is_built = snapshot_ == deps_.indexes.Current() && is_built_;
  const bool is_stuck =
      deps_.disk.failed() || (is_busy_ && turn.now_ms > begun_ms_ + kIndexerStuckMs);
  back_pressure_.OnTick({step_keys_, is_stuck, is_built, is_loaded_, rounds_}, turn);
  if (Sabotaged(deps_.rules.index_first))
    backlog_.holds_filling = backlog_.holds_background = false;
}

void Indexer::GoOn(const Turn& turn) {
  if (is_busy_ || deps_.disk.failed()) return;
  if (snapshot_ != deps_.indexes.Current()) return FollowDefinitions(turn);
  if (turn.view->sync_state(kSelf).is_catching_up) {
    CountRound();
    is_loaded_ = std::ranges::none_of(indexes_, [this](const DbIndex& index) {
      return deps_.indexes.vectors().NeedsLoading(*index.definition);
    });
  }
  const size_t queued = backlog_.queued;
  const bool are_marks_due =
      (queued >= kGatheredKeys && !was_idle_) || (queued > 0 && turn.now_ms >= marked_at_ms_);
  was_background_ = !(are_marks_due && was_background_) && BeginBackground(turn);
  if (are_marks_due && !was_background_) IndexMarked(turn);
}

// A build begins when this step's batch is durable. So it finds all that was stored without a mark.
void Indexer::FollowDefinitions(const Turn& turn) {
  snapshot_ = deps_.indexes.Current();
  indexes_ = snapshot_->catalogs.All();
  deps_.indexes.MarkKeysOf(snapshot_);
  is_built_ = indexes_.empty();
  if (indexes_.empty() && builds_.empty()) return;
  build_keys_.clear();
  IndexBuilds dropped = std::exchange(builds_, {});
  std::vector<uint64_t> ids;
  for (const auto& [db, index] : indexes_) {
    builds_.insert(dropped.extract(index->data_id()));
    IndexBuild& build = builds_[index->data_id()];
    const uint64_t revision = search::RevisionOfData(*index);
    if (build.revision != revision) build = {revision, build.built_fields};
    ids.push_back(index->data_id());
  }
  const auto commit = [this, dropped](const Turn& then) {
    Batch batch;
    for (const auto& [id, build] : dropped)
      batch.DeleteRange(Column::kSearch, search::IndexPrefix(id),
                        id == UINT64_MAX ? kIndexDataEnd : search::IndexPrefix(id + 1));
    CommitBuilds(std::move(batch), then);
    if (dropped.empty()) return;
    deps_.waits.UntilDurable(
        deps_.store.last_sequence(), [this](const Turn&) { deps_.store.FreeDeleted(); }, then);
  };
  Begin([&vectors = deps_.indexes.vectors(), ids] { vectors.Retain(ids); }, commit, turn);
}

// --- marks

// Queries go by a mark until the index entries that replace it can be read.
void Indexer::IndexMarked(const Turn& turn) {
  ++backlog_.step;
  marked_at_ms_ = turn.now_ms + kGatherMs;
  const auto step = NewStep(TakeMarked(), turn);
  const auto clear = [this, step](const Turn& then) {
    ClearMarks(step->keys(), then.now_ms);
    CountRows(step->added_rows(), then.now_ms);
    End(then);
  };
  const auto commit = [this, step, clear](const Turn& then) {
    step_keys_ = FittedKeys(step_keys_, step->keys().size(), step->batch().size(), then);
    deps_.waits.UntilDurable(deps_.store.Commit(std::move(step->batch())), clear, then);
  };
  Begin([step] { step->IndexMarked(); }, commit, turn);
}

// Each stripe gives its share of the backlog, so the oldest marks go first.
Indexer::Keys Indexer::TakeMarked() {
  Keys keys;
  std::vector<std::string> taken;
  const size_t queued = std::max<size_t>(backlog_.queued, 1);
  for (uint32_t i = 0; i < deps_.stripes.size() && keys.size() < step_keys_; ++i) {
    next_stripe_ = (next_stripe_ + 1) % deps_.stripes.size();
    Stripe& stripe = deps_.stripes[next_stripe_];
    std::lock_guard lock(stripe.mutex());
    taken.clear();
    stripe.stale().Take(stripe.stale().queued() * step_keys_ / queued + 1, &taken);
    round_keys_[next_stripe_] -= std::min(round_keys_[next_stripe_], taken.size());
    for (std::string& key : taken) keys.push_back({next_stripe_, std::move(key)});
  }
  return keys;
}

void Indexer::ClearMarks(const Keys& keys, uint64_t now_ms) {
  using Result = IndexStep::Result;
  Batch batch;
  for (const IndexStep::Key& key : keys) {
    if (key.result == Result::kLacksPages) {
      postponed_.emplace_back(now_ms + kPagesAgainMs, key);
      continue;
    }
    Stripe& stripe = deps_.stripes[key.stripe];
    std::lock_guard lock(stripe.mutex());
    if (key.result != Result::kIndexed && !Sabotaged(deps_.rules.keep_marks))
      stripe.stale().Requeue(key.record_key);
    if (key.result != Result::kUnread)
      stripe.stale().OnIndexed(key.record_key, backlog_.step, &batch);
  }
  deps_.indexes.counters().indexed_keys += keys.size();
  // With nothing but writes in flight, the next step would find the same.
  was_idle_ = batch.empty() && keys.size() >= backlog_.queued;
  if (!batch.empty()) deps_.store.Commit(std::move(batch));
}

void Indexer::CountRows(int64_t added, uint64_t now_ms) {
  lost_rows_ = std::max<int64_t>(lost_rows_ - added, 0);
  if (lost_rows_ > lost_rows_peak_) shrunk_ms_ = now_ms;
  lost_rows_peak_ = lost_rows_ == 0 ? 0 : std::max(lost_rows_peak_, lost_rows_);
}

// REQUIRES: no step is under way
void Indexer::CountRound() {
  if (std::ranges::any_of(round_keys_, [](size_t keys) { return keys > 0; })) return;
  ++rounds_;
  for (uint32_t i = 0; i < deps_.stripes.size(); ++i) {
    std::lock_guard lock(deps_.stripes[i].mutex());
    round_keys_[i] = deps_.stripes[i].stale().queued();
  }
}

void Indexer::RequeuePostponed(uint64_t now_ms) {
  for (size_t requeued = 0; requeued < kRequeuedInTickMax; postponed_.pop_front()) {
    if (postponed_.empty() || postponed_.front().first > now_ms) return;
    const IndexStep::Key& key = postponed_.front().second;
    Stripe& stripe = deps_.stripes[key.stripe];
    std::lock_guard lock(stripe.mutex());
    if (stripe.stale().Requeue(key.record_key)) ++requeued;
  }
}

// --- builds

// The indexes take turns, so that a small one does not wait for a large one.
bool Indexer::BeginBackground(const Turn& turn) {
  if (turn.now_ms < background_at_ms_) return false;
  for (size_t i = 0; i < indexes_.size(); ++i) {
    const DbIndex& index = indexes_[++next_index_ % indexes_.size()];
    if (deps_.indexes.vectors().NeedsLoading(*index.definition)) {
      LoadVectors(index, turn);
      return true;
    }
    if (!builds_[index.definition->data_id()].is_done && !deps_.disk.full()) {
      Build(index, turn);
      return true;
    }
    if (search::HasGraphToSave(*index.definition, deps_.indexes.vectors()) && !deps_.disk.full()) {
      SaveGraph(index, turn);
      return true;
    }
  }
  return false;
}

void Indexer::Build(const DbIndex& index, const Turn& turn) {
  const uint64_t id = index.definition->data_id();
  const size_t keys_max = std::max(build_keys_[id], kStepKeysMin);
  const auto step = NewStep({}, turn);
  const auto commit = [this, step, index, id, keys_max](const Turn& then) {
    MarkUnfinished(step->keys());
    IndexBuild& build = builds_[id];
    build.next = step->next();
    build.is_done = build.next.empty();
    if (build.is_done) build.built_fields = index.definition->fields.size();
    build_keys_[id] = FittedKeys(keys_max, step->keys().size(), step->batch().size(), then);
    deps_.indexes.counters().indexed_keys += step->keys().size();
    Rest(then);
    CommitBuilds(std::move(step->batch()), then);
  };
  Begin([step, index, from = builds_[id].next,
         keys_max] { step->IndexStored(index, from, keys_max); },
        commit, turn);
}

// The mark is queued under the lock, so no change of the key reaches the log before it.
void Indexer::MarkUnfinished(const Keys& keys) {
  for (const IndexStep::Key& key : keys) {
    if (key.result == IndexStep::Result::kIndexed) continue;
    Stripe& stripe = deps_.stripes[key.stripe];
    std::lock_guard lock(stripe.mutex());
    Batch batch;
    stripe.stale().Add(key.record_key, &batch);
    if (!batch.empty()) deps_.store.Commit(std::move(batch));
  }
}

void Indexer::LoadVectors(const DbIndex& index, const Turn& turn) {
  const auto load = [&store = deps_.store, &vectors = deps_.indexes.vectors(), index] {
    store.ReadColumn(Column::kSearch, [&](ColumnSnapshot& snapshot) {
      StoredIndexReader reader(snapshot);
      search::LoadVectors(*index.definition, kLoadedVectorsMax, reader, vectors);
    });
  };
  const auto end = [this](const Turn& then) {
    Rest(then);
    End(then);
  };
  Begin(load, end, turn);
}

void Indexer::SaveGraph(const DbIndex& index, const Turn& turn) {
  const auto batch = std::make_shared<StoredIndexBatch>();
  const auto save = [&store = deps_.store, &vectors = deps_.indexes.vectors(), index, batch] {
    store.ReadColumn(Column::kSearch, [&](ColumnSnapshot& snapshot) {
      StoredIndexReader reader(snapshot);
      search::SaveGraphPart(*index.definition, reader, *batch, vectors);
    });
  };
  const auto commit = [this, batch](const Turn& then) {
    Rest(then);
    CommitBuilds(batch->Finish(), then);
  };
  Begin(save, commit, turn);
}

// By the time that the step has taken: a graph costs far more than its bytes would say.
void Indexer::Rest(const Turn& turn) {
  const uint32_t pace = deps_.pacer.NoteActivity();
  const uint64_t took_ms = std::min(turn.now_ms - begun_ms_, kStepMsMax);
  background_at_ms_ = turn.now_ms + took_ms * (Pacer::kFull - pace) / pace;
}

// --- steps

std::shared_ptr<IndexStep> Indexer::NewStep(Keys keys, const Turn& turn) const {
  const IndexStep::Deps deps{deps_.store, deps_.stripes, deps_.pages, deps_.indexes.vectors()};
  return std::make_shared<IndexStep>(deps, snapshot_, deps_.cluster.view(), turn.time_ms,
                                     std::move(keys));
}

void Indexer::Begin(std::function<void()> task, Waits::Then then, const Turn& turn) {
  is_busy_ = true;
  begun_ms_ = turn.now_ms;
  deps_.waits.UntilComputed(std::move(task), std::move(then), turn);
}

void Indexer::CommitBuilds(Batch batch, const Turn& turn) {
  batch.Put(Column::kSearch, kIndexBuildsKey, EncodeBuilds(builds_));
  const auto publish = [this](const Turn& then) {
    deps_.indexes.set_builds(builds_);
    is_built_ = std::ranges::all_of(indexes_, [this](const DbIndex& index) {
      return builds_[index.definition->data_id()].is_done;
    });
    End(then);
  };
  deps_.waits.UntilDurable(deps_.store.Commit(std::move(batch)), publish, turn);
}

void Indexer::End(const Turn& turn) {
  is_busy_ = false;
  GoOn(turn);
}

// The size of the next step, after one of `keys` that has made so many changes.
size_t Indexer::FittedKeys(size_t before, size_t keys, size_t changes, const Turn& turn) const {
  if (keys < kStepKeysMin) return before;
  size_t by_time = keys * kStepMsMax / (turn.now_ms - begun_ms_ + 1);
  // The keys of a step share blocks. Smaller steps would make a busy node still busier.
  if (std::ranges::none_of(indexes_, HasGraph)) by_time = std::max(by_time, kGatheredKeys);
  const size_t by_changes = keys * kStepChangesMax / (changes + 1);
  return std::clamp(std::min({by_time, by_changes, 2 * before}), kStepKeysMin, kStepKeysMax);
}

}  // namespace kindred

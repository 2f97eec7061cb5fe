#include "coordinator/locked_run.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "loop/record_loader.h"
#include "loop/waits.h"
#include "primary/replier.h"
#include "primary/worker_run.h"
#include "resp/errors.h"
#include "routing/router.h"
#include "state/cluster_state.h"
#include "state/disk_health.h"
#include "state/dot_clock.h"
#include "state/event_feed.h"
#include "state/stripes.h"
#include "state/timeout_extension.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint32_t kUnlockedRunsMax = 2;  // of a slow script

bool IsInFlight(const Stripe& stripe, const CachedRecord& entry) {
  return entry.pins > 0 || !stripe.UndecidedOf(entry).empty();
}

}  // namespace

LockedRun::LockedRun(const Deps& deps, Job group, const Turn& turn)
    : deps_(deps), job_(std::move(group)), keys_({&job_, 1}, turn.topology()) {}

void LockedRun::Run(const Turn& turn) {
  awaits_ = Awaits::kNothing;
  if (computation_ != nullptr && computation_->was_killed()) {
    return job_.then(computation_->End(0, 0, turn), turn);
  }
  if (!turn.view->is_alone()) return job_.then({Outcome::kNotHere}, turn);
  if (turn.view->paused()) return Await(Awaits::kKeys);
  std::optional<JobResult> result = RunLocked(turn);
  if (!result.has_value()) return;
  if (result->outcome == Outcome::kDone) {
    result = computation_->End(0, result->after, turn);
    deps_.events.TellEvents(computation_->events(0), job_.writer, turn.loop, turn.out);
  }
  job_.then(*std::move(result), turn);
}

std::optional<JobResult> LockedRun::RunLocked(const Turn& turn) {
  SLOW_CHECK(Stripe::Mutex::IsNoneHeld());
  CHECK(turn.view->is_alone());
  StripeLocks::Indexes stripes;
  for (const std::string& key : keys_.record_keys()) {
    stripes.push_back(deps_.stripes.IndexOf(turn.view->VnodeOfRecordKey(key)));
  }
  StripeLocks locks(deps_.stripes, stripes);
  std::optional<HeldRecords> held = TakeAll(stripes);
  if (!held.has_value()) return {};
  const CachedRecords& entries = held->entries();
  if (!job_.needs->is_slow && !Compute(*held, stripes, locks, turn)) {
    ComputeOnWorker(entries, turn);
    return {};
  }
  if (computation_ != nullptr && computation_->is_void()) {
    return JobResult{Outcome::kWants, 0, computation_->missing_inputs(0).Encode()};
  }
  const bool is_current =
      !job_.needs->is_slow ||
      (computation_ != nullptr && std::ranges::equal(entries, seen_, {}, &CachedRecord::record));
  if (is_current) return Write(stripes, entries, turn);
  if (++tries_ > kUnlockedRunsMax) {
    job_.needs->locks_keys = true;
    return JobResult{Outcome::kNotHere};
  }
  ComputeOnWorker(entries, turn);
  return {};
}

std::optional<HeldRecords> LockedRun::TakeAll(const StripeLocks::Indexes& stripes) {
  const auto& keys = keys_.record_keys();
  HeldRecords held;
  bool loads = false, in_flight = false;
  // All loads run in parallel, and only the first one resumes the run.
  const auto later = [&]() -> RecordLoader::Deferred {
    if (std::exchange(loads, true)) return [](const Turn&) {};
    return [self = shared_from_this()](const Turn& then) {
      if (self->awaits_ == Awaits::kDisk) self->Run(then);
    };
  };
  ReplacedKeys replaced(*job_.commands);
  for (size_t i = 0; i < keys.size(); ++i) {
    if (loads && deps_.loader.IsLoading(keys[i])) continue;
    Stripe& stripe = deps_.stripes[stripes[i]];
    // Where the disk is full, a write is weighed against the value.
    const auto takes_outline = [&](size_t, const Record*) {
      return replaced.Has(i) && !deps_.disk.full();
    };
    CachedRecord* entry = deps_.loader.FindOrDefer(stripe, keys[i], later, takes_outline);
    if (entry == nullptr) continue;
    in_flight = in_flight || IsInFlight(stripe, *entry);
    held.Add(entry);
  }
  if (!loads && !in_flight) return held;
  if (loads && awaited_.empty()) {
    for (size_t i = 0; i < keys.size(); ++i) {
      awaited_.Add(deps_.stripes[stripes[i]].awaited(), keys[i]);
    }
  }
  Await(loads ? Awaits::kDisk : Awaits::kKeys);
  return {};
}

// Keys are not locked while a worker runs. If they have changed, the job reruns under the locks.
bool LockedRun::Compute(HeldRecords& held, StripeLocks::Indexes& stripes, StripeLocks& locks,
                        const Turn& turn) {
  const CachedRecords& entries = held.entries();
  if (job_.needs->is_long && !job_.needs->stays_locked) {
    if (computation_ == nullptr) return false;
    const bool has_only_read = !computation_->is_void() && !computation_->writes();
    if (has_only_read || std::ranges::equal(entries, seen_, {}, &CachedRecord::record)) return true;
    job_.needs->stays_locked = true;
  }
  computation_ = std::make_shared<Computation>(deps_.computation, std::span(&job_, 1), keys_, turn);
  // Changed pages and a script's undeclared keys join the run, so that it is the only one.
  const auto discover = [&](size_t, const MissingInputs::Key& key,
                            const std::string& record_key) -> std::optional<Record> {
    if (!IsPageDb(key.db) && !job_.commands->HasScripts()) return {};
    const uint32_t index = deps_.stripes.IndexOf(turn.view->VnodeOfRecordKey(record_key));
    Stripe& stripe = deps_.stripes[index];
    if (!locks.TryAdd(stripe) || deps_.loader.IsLoading(record_key)) return {};
    CachedRecord* const entry = stripe.Find(record_key);
    if (entry == nullptr || IsInFlight(stripe, *entry)) return {};
    held.Add(entry);
    stripes.push_back(index);
    return entry->record;
  };
  computation_->Run(entries, discover);
  for (Computation::Discovered& each : computation_->discovered()) {
    keys_.AddNew(std::move(each.record_key));
    if (computation_->is_void()) job_.needs->AddKeys({&each.key, 1});
  }
  return !computation_->has_met_long();
}

void LockedRun::ComputeOnWorker(const CachedRecords& entries, const Turn& turn) {
  seen_.clear();
  for (const CachedRecord* entry : entries) seen_.push_back(entry->record);
  const auto go_on = [self = shared_from_this()](const Turn& then) {
    ExtendDeadline(&self->job_.deadline_ms, then);
    self->AddChangedPages(then);
    self->Run(then);
  };
  const auto load_page = [&stripes = deps_.stripes, view = deps_.cluster.view()](
                             size_t, const MissingInputs::Key& key,
                             const std::string& record_key) -> std::optional<Record> {
    if (!IsPageDb(key.db)) return {};
    return LoadPage(stripes.OfVnode(view->VnodeOfRecordKey(record_key)), record_key);
  };
  computation_ = std::make_shared<Computation>(deps_.computation, std::span(&job_, 1), keys_, turn);
  computation_->RunOnWorker(seen_, deps_.waits, go_on, turn, load_page);
}

void LockedRun::AddChangedPages(const Turn& turn) {
  if (computation_->is_void()) return;
  for (Computation::Discovered& page : computation_->discovered()) {
    keys_.Add(page.key, turn.topology());
    seen_.push_back(std::move(page.record));
  }
}

JobResult LockedRun::Write(const StripeLocks::Indexes& stripes, const CachedRecords& entries,
                           const Turn& turn) {
  CHECK(!computation_->is_void());
  uint64_t read = 0;
  for (const CachedRecord* entry : entries) read = std::max(read, entry->sequence);
  if (!computation_->writes()) return {.after = read};
  Failure failure = FailureOfWriting(deps_.cluster, deps_.disk, *job_.commands, turn);
  if (!failure) failure = FailureOfWriting(deps_.cluster, deps_.disk, *keys_.all(), turn);
  if (!failure && deps_.disk.full() && !job_.needs->fits_full_disk)
    failure = {FailureReason::kDiskFull};
  if (failure) return JobResult::Failed(failure);
  std::vector<Stripe::Writing> all_next;
  for (size_t i = 0; i < entries.size(); ++i) {
    Change& change = computation_->changes()[i];
    if (change.what == Change::What::kNone) continue;
    all_next.push_back(
        {&deps_.stripes[stripes[i]], entries[i],
         Primary::NextAlone(deps_.clock, entries[i]->record, std::move(change), turn)});
  }
  return {.after = Stripe::WriteAll(all_next)};
}

void LockedRun::Await(Awaits what) {
  awaits_ = what;
  if (std::exchange(has_tick_, true)) return;
  deps_.waits.UntilTick([self = shared_from_this()](const Turn& then) { self->OnTick(then); });
}

void LockedRun::OnTick(const Turn& turn) {
  has_tick_ = false;
  if (awaits_ == Awaits::kNothing) return;
  const uint64_t deadline_ms =
      (job_.connection != 0 ? deps_.router.timeouts().CeilingMs(job_.deadline_ms, turn)
                            : job_.deadline_ms) +
      ExtraTimeMs({.loaded_keys = keys_.size()}, turn);
  if (deadline_ms > turn.now_ms - deps_.timeout_extension.MoreMs(turn.now_ms)) {
    return awaits_ == Awaits::kKeys ? Run(turn) : Await(awaits_);
  }
  awaits_ = Awaits::kNothing;
  const Commands::Command* single = job_.commands->single();
  const bool reads = single != nullptr && single->row->kind == RowKind::kRead;
  job_.then(JobResult::Failed(reads ? Failure::ReadTimeout(0, 1) : Failure::NoQuorum(0, 1)), turn);
}

}  // namespace kindred

// A store with a value log of tiny segments, its clients and its disk. All that happens is drawn
// from one seed. A check that fails throws a string.
#ifndef KINDRED_TESTS_UNIT_VLOG_LOG_WORLD_H_
#define KINDRED_TESTS_UNIT_VLOG_LOG_WORLD_H_

#include <fmt/format.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "tests/unit/storage/vlog/fake_database.h"
#include "tests/unit/storage/vlog/fake_segments.h"
#include "tests/unit/storage/vlog/log_model.h"
#include "tests/unit/storage/vlog/log_threads.h"

namespace kindred {

struct LogScenario {
  // Each seed leaves some kinds of work and of faults out.
  static LogScenario Draw(uint64_t seed) {
    Random random(~seed);
    const auto maybe = [&](double most) {
      return random.Chance(0.5) ? most * random.UniformDouble() : 0;
    };
    LogScenario scenario;
    scenario.workload = {.keys = 1 + random.Below(random.Chance(0.3) ? 3 : 40),
                         .body_bytes = 200 + random.Below(1500),
                         .other_size = maybe(1),
                         .huge = maybe(0.2),
                         .compressible = maybe(0.7),
                         .patch = maybe(0.9),
                         .small_or_deletion = maybe(0.4),
                         .old_body = maybe(1)};
    scenario.segment_bytes = 4096u << random.Below(4);
    const uint64_t fsync = random.Below(3);  // always, everysec, no
    scenario.synced_commit = fsync == 0 ? 1 : maybe(0.1);
    scenario.timed_sync = fsync == 1 ? 0.03 : 0;
    scenario.crash = maybe(0.02);
    scenario.error = maybe(0.05);
    scenario.full_disk = maybe(0.01);
    scenario.snapshot = maybe(0.02);
    scenario.wrong_count = maybe(0.02);
    scenario.any_victim = maybe(0.3);
    // A reused file then has an older body of the same key at the same offset.
    if (random.Chance(0.1)) scenario.workload = {.keys = 2};
    if (seed % kStormEvery != 0) return scenario;
    scenario.synced_commit = 0;
    scenario.crash = scenario.error = 0.02;
    return scenario;
  }

  // These seeds have many faults while commits are not synced.
  static constexpr uint64_t kStormEvery = 4;

  LogWorkload workload = {};
  uint64_t segment_bytes = 32u << 10;
  // Chances: of a commit, of a call of the disk, or of a step.
  double synced_commit = 1;
  double crash = 0;
  double error = 0;
  double timed_sync = 0;
  double full_disk = 0;
  double snapshot = 0;
  double wrong_count = 0;
  double any_victim = 0;  // the policy only chooses, so any other choice has to be safe too
};

class LogWorld {
 public:
  LogWorld(uint64_t seed, const LogScenario& scenario, const LogRules& rules = {})
      : scenario_(scenario), rules_(rules), random_(seed), model_(random_, scenario.workload) {
    model_.WriteOldBodies();
    const Batch batch = model_.TakeCommit();
    FakeCommit first;
    for (size_t i = 0; i < batch.size(); ++i) first.Add(batch[i]);
    database_.Write(first, /*sync=*/true);
    Start();
  }

  void RunWithFaults(int steps) {
    faults_.crash = scenario_.crash;
    faults_.error = scenario_.error;
    faults_.error_again = scenario_.error == 0 ? 0 : 0.5;
    clients_ = [this] { ChangeAnyKeys(); };
    for (; steps > 0; --steps) {
      try {
        process_ == nullptr ? Start() : Step();
      } catch (const Crash&) {
        End();
      }
    }
    clients_ = nullptr;
    faults_.crash = faults_.error = faults_.error_again = 0;
    files_.MakeRoom();
    if (process_ == nullptr) Start();
    Commit();
    CheckAll(database_.index());
    while (!process_->snapshots.empty()) ReleaseSnapshot();
  }

  // The reclaimer keeps up with it.
  void Change(size_t key) {
    model_.Change(key);
    Commit();
    Reclaim();
  }

  void DeleteAllAndCheckThatNothingStays() {
    for (size_t key = 0; key < keys(); ++key) model_.Delete(key);
    Commit();
    ReclaimUntilIdle();
    const uint64_t dead = process_->log.Look().dead_bytes;
    if (!are_counts_wrong_ && dead > unit_bytes() / 2)
      throw fmt::format("an idle log keeps {} dead bytes", dead);
    for (int i = 0; i < 2; ++i) {  // the first seals
      for (const ValueLog::Segment& each : process_->log.Look().segments) {
        process_->reclaims.Begin(each);
        Reclaim();
      }
    }
    ReclaimUntilIdle();
    const FakeIndex& index = database_.index();
    if (!files_.List().empty()) throw fmt::format("file {} stays", files_.List().begin()->first);
    if (!StoredTable(index).segments.empty()) throw std::string("a segment stays in the table");
    for (const Column column : {Column::kRecords, Column::kBodies, kLogColumn}) {
      if (!index.of(column).empty())
        throw fmt::format("an entry of column {} stays", static_cast<int>(column));
    }
  }

  void CheckAll() { CheckAll(database_.index()); }
  uint64_t unit_bytes() const { return scenario_.segment_bytes; }
  uint64_t file_bytes() const { return files_.bytes(); }
  uint64_t moved_bytes() const { return process_->reclaims.moved_bytes(); }
  ValueLog::Survey Look() { return process_->log.Look(); }

 private:
  static constexpr int kStepsMax = 10'000;

  struct Snapshot {
    explicit Snapshot(ValueLog& log) : pin(log) {}

    ValueLog::Pin pin;
    std::optional<FakeIndex> index;  // it is taken a step later
  };

  // What a crash ends.
  struct Process {
    explicit Process(LogWorld& world)
        : log(world.files_, world.files_.List(), StoredTable(world.database_.index()),
              {world.scenario_.segment_bytes, world.scenario_.segment_bytes * 4}, world.rules_),
          commits(world.database_, log, 4 * world.unit_bytes(),
                  {[&world] { return world.TakeCommit(); },
                   [&world](const Placed& placed) { world.CheckPlacesAreNew(placed); },
                   [this] { snapshots.clear(); }}),
          reclaims(log, commits, world.unit_bytes()) {}

    ValueLog log;
    FakeCommitThread commits;
    FakeReclaimThread reclaims;
    std::list<Snapshot> snapshots;
    std::vector<LogModel::Lookup> slow_reads;
  };

  // Commits go on while the reclaimer reads, but no mending does.
  class BusyIndex final : public BodyIndex {
   public:
    explicit BusyIndex(LogWorld& world) : world_(world) {}

    absl::Status Get(Column column, std::string_view key, std::string* value) override {
      return Meanwhile() ? world_.database_.index().Get(column, key, value) : Error();
    }
    absl::Status ScanListings(const std::string& from, const std::string& until,
                              Page* page) override {
      return Meanwhile() ? world_.database_.index().ScanListings(from, until, page) : Error();
    }

   private:
    static absl::Status Error() { return absl::UnavailableError("read"); }
    bool Meanwhile() {
      while (world_.random_.Chance(0.2) && !world_.process_->commits.is_mending())
        world_.StepCommits();
      return !world_.random_.Chance(world_.faults_.error / 10);
    }

    LogWorld& world_;
  };

  size_t keys() const { return scenario_.workload.keys; }
  BodyReader ReaderOf(FakeIndex& index) { return {files_, index, rules_}; }

  // The database does not open before the last sync. So this is some commit since then.
  void Start() {
    if (!database_.Open(files_, rules_)) return;
    FakeIndex& index = database_.index();
    if (LogModel::CommitOf(index) < kept_commit_) throw std::string("a kill has lost a commit");
    model_.GoBackTo(LogModel::CommitOf(index));
    if (const uint64_t missing = MissingSegment(StoredTable(index), files_.List()))
      throw fmt::format("segment {} is missing", missing);
    process_ = std::make_unique<Process>(*this);
    sealed_until_ = ends_.empty() ? 0 : ends_.rbegin()->first;
    CheckAll(index);
    CheckCounts();
  }

  void End() {
    const bool cuts_power = random_.Chance(0.7);
    const bool may_lose =
        cuts_power || process_ == nullptr || process_->commits.is_mending() || faults_.error != 0;
    kept_commit_ = may_lose ? 0 : LogModel::CommitOf(database_.index());
    process_.reset();
    if (!cuts_power) return;
    files_.CutPower();
    database_.LoseUnsynced();
  }

  void Step() {
    now_ += std::chrono::milliseconds(random_.Chance(0.005) ? 10'000 : 10);
    MakeTrouble();
    if (random_.Chance(scenario_.timed_sync)) process_->commits.SyncIfIdle();
    if (random_.Chance(0.005)) database_.Flush();
    if (random_.Chance(scenario_.snapshot)) process_->snapshots.emplace_back(process_->log);
    if (random_.Chance(0.3)) StepSnapshots();
    if (random_.Chance(0.3)) StepReads();
    // A mending takes long.
    const bool commits = random_.Chance(process_->commits.is_mending() ? 0.25 : 0.6);
    commits ? StepCommits() : StepReclaimer();
  }

  void MakeTrouble() {
    if (random_.Chance(scenario_.crash / 10)) throw Crash();
    if (random_.Chance(scenario_.error / 10)) database_.NoteFailure();  // as of a compaction
    if (random_.Chance(scenario_.full_disk)) files_.LeaveFree(random_.Below(4 * unit_bytes()));
    if (random_.Chance(0.02)) files_.MakeRoom();
    if (random_.Chance(scenario_.wrong_count) && !ends_.empty()) {
      LogWork work;
      work.appended.changes = {
          {random_.Chance(0.8) ? SegmentChange::What::kDead : SegmentChange::What::kLive,
           ends_.rbegin()->first - random_.Below(std::min<size_t>(ends_.size(), 8)),
           random_.Below(4 * unit_bytes())}};
      process_->commits.Submit(std::move(work));
      are_counts_wrong_ = true;
    }
  }

  void ChangeAnyKeys() {
    std::set<size_t> changed;
    // The low keys are hot.
    while (random_.Chance(0.65)) changed.insert(random_.Below(1 + random_.Below(keys())));
    for (const size_t key : changed) model_.Change(key);
  }

  Batch TakeCommit() {
    if (clients_) clients_();
    return model_.TakeCommit();
  }

  void StepCommits() {
    process_->commits.Step(random_.Chance(scenario_.synced_commit));
    if (process_->commits.is_idle() && random_.Chance(0.1)) CheckCounts();
  }

  void StepReclaimer() {
    // It mostly rests while the disk fails.
    if (database_.has_failed() && random_.Chance(0.9)) return;
    FakeReclaimThread& reclaims = process_->reclaims;
    if (reclaims.is_idle() || random_.Chance(0.1)) reclaims.Measure(files_.free_bytes(), now_);
    if (reclaims.policy().PinsTooMuch() && !process_->snapshots.empty()) ReleaseSnapshot();
    if (random_.Chance(0.05)) reclaims.RetryVictims();
    if (reclaims.is_idle()) reclaims.Begin(AnyVictim());
    BusyIndex index(*this);
    const absl::Status status = reclaims.Step(index, 1 + random_.Below(unit_bytes()));
    if (absl::IsDataLoss(status) && faults_.error == 0) throw status.ToString();
    reclaims.DeleteSurplus(random_.Below(2 * unit_bytes()));
  }

  // During a mending the newest is taken, whose commits may be undone.
  ValueLog::Segment AnyVictim() {
    std::vector<ValueLog::Segment> all = process_->reclaims.policy().survey().segments;
    if (process_->commits.is_reopened()) {
      std::erase_if(all, [](const ValueLog::Segment& each) { return each.is_open; });
      return all.empty() ? ValueLog::Segment() : all.back();
    }
    if (all.empty() || !random_.Chance(scenario_.any_victim)) return {};
    return all[random_.Below(all.size())];
  }

  void StepSnapshots() {
    for (Snapshot& each : process_->snapshots) {
      if (each.index.has_value()) {
        Read(*each.index, random_.Below(keys()));
        continue;
      }
      each.index = database_.index();
      if (random_.Chance(0.7)) each.pin.Narrow();
    }
    if (!process_->snapshots.empty() && random_.Chance(0.05)) ReleaseSnapshot();
  }

  void ReleaseSnapshot() {
    if (auto& index = process_->snapshots.front().index) CheckAll(*index);
    process_->snapshots.pop_front();
  }

  // A slow one has no pin. It may fail once its key has another header or place.
  void StepReads() {
    FakeIndex& index = database_.index();
    Read(index, random_.Below(keys()));
    std::vector<LogModel::Lookup>& slow = process_->slow_reads;
    if (random_.Chance(0.2)) slow.push_back(model_.LookUp(index, random_.Below(keys())));
    if (slow.size() < 5) return;
    std::swap(slow[random_.Below(slow.size())], slow.back());
    model_.Finish(std::move(slow.back()), ReaderOf(index), /*may_fail=*/true);
    slow.pop_back();
  }

  // What a failed sync has lost is back when the mending ends.
  void Read(FakeIndex& index, size_t key) {
    model_.Finish(model_.LookUp(index, key), ReaderOf(index), process_->commits.is_mending());
  }

  void CheckAll(FakeIndex& index) {
    for (size_t key = 0; key < keys(); ++key) Read(index, key);
  }

  void CheckCounts() {
    if (are_counts_wrong_) return;
    std::map<uint64_t, uint64_t> referred, counted;
    for (auto [key, stored] : database_.index().of(Column::kRecords)) {
      if (const auto at = TakeLocator(&stored)) referred[at->place.segment] += at->place.bytes;
    }
    for (const ValueLog::Segment& each : process_->log.Look().segments) {
      if (each.live != 0) counted[each.number] = each.live;
    }
    if (referred != counted) throw std::string("the live bytes are not those of the headers");
  }

  void CheckPlacesAreNew(const Placed& placed) {
    std::vector<ListedBody> bodies;
    for (size_t i = 0; i < placed.entries.size(); ++i) {
      const Batch::Change change = placed.entries[i];
      if (change.column == kLogColumn && change.what == Batch::What::kPut)
        DecodeListing(change.key, change.value, &bodies);
    }
    for (const auto& [key, place] : bodies) {
      if (place.segment <= sealed_until_ || place.offset < ends_[place.segment])
        throw fmt::format("byte {} of segment {} is used again", place.offset, place.segment);
      ends_[place.segment] = place.end();
    }
  }

  // These are for a disk without faults.
  void Commit() {
    int steps = 0;
    for (int left = process_->commits.is_idle() ? 1 : 2; left > 0;) {
      if (++steps > kStepsMax) throw std::string("a commit does not end");
      StepCommits();
      if (process_->commits.is_idle()) --left;
    }
  }

  void Reclaim() {
    FakeReclaimThread& reclaims = process_->reclaims;
    for (int steps = 0; steps < kStepsMax; ++steps) {
      const bool was_idle = reclaims.is_idle();
      reclaims.RetryVictims();
      reclaims.Measure(files_.free_bytes(), now_);
      const absl::Status status = reclaims.Step(database_.index(), unit_bytes() / 2);
      if (!status.ok()) throw status.ToString();
      if (reclaims.waits()) Commit();
      if (!reclaims.DeleteSurplus(UINT64_MAX) && was_idle && reclaims.is_idle()) return;
    }
    throw std::string("the reclaimer does not come to rest");
  }

  void ReclaimUntilIdle() {
    do {
      now_ += std::chrono::minutes(1);
      Reclaim();
    } while (!process_->reclaims.policy().is_idle());
  }

  const LogScenario scenario_;
  const LogRules rules_;
  Random random_;
  DiskFaults faults_{random_};
  FakeSegments files_{faults_};
  FakeDatabase database_{faults_};
  LogModel model_;
  std::function<void()> clients_;  // they add to each commit
  LogPolicy::TimePoint now_{std::chrono::hours(1)};
  std::map<uint64_t, uint64_t> ends_;  // of the places so far, by segment
  uint64_t sealed_until_ = 0;          // the last segment before the start
  size_t kept_commit_ = 0;             // that the next start has to find
  bool are_counts_wrong_ = false;
  std::unique_ptr<Process> process_;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_UNIT_VLOG_LOG_WORLD_H_

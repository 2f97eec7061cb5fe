// RocksDB as the value log depends on it: tables, and a write-ahead log of atomic commits whose
// unsynced end may be lost. The first error ends all writes until it is opened again.
#ifndef KINDRED_TESTS_UNIT_VLOG_FAKE_DATABASE_H_
#define KINDRED_TESTS_UNIT_VLOG_FAKE_DATABASE_H_

#include <array>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/batch.h"
#include "store/patch.h"
#include "tests/unit/storage/vlog/fake_segments.h"
#include "vlog/log_disk.h"
#include "vlog/recovery.h"

namespace kindred {

struct FakeCommit {
  struct Change {
    Column column;
    Batch::What what;
    std::string key;
    std::string value = {};
  };

  void Add(const Batch::Change& change) {
    changes.push_back(
        {change.column, change.what, std::string(change.key), std::string(change.value)});
  }

  std::vector<Change> changes;
  std::string note;
  bool all_synced_before = false;
};

// A copy is a snapshot.
class FakeIndex final : public BodyIndex {
 public:
  using Entries = std::map<std::string, std::string, std::less<>>;

  absl::Status Get(Column column, std::string_view key, std::string* value) override {
    *value = At(column, key);
    return {};
  }

  absl::Status ScanListings(const std::string& from, const std::string& until,
                            Page* page) override {
    constexpr size_t kListingsAtOnce = 2;
    const Entries& entries = of(kLogColumn);
    for (auto it = entries.lower_bound(from); it != entries.end() && it->first < until; ++it) {
      if (page->size() == kListingsAtOnce) {
        page->next = it->first;
        break;
      }
      page->push_back({it->first, it->second});
    }
    return {};
  }

  std::string At(Column column, std::string_view key) const {
    const auto found = of(column).find(key);
    return found == of(column).end() ? "" : found->second;
  }
  const Entries& of(Column column) const { return columns_[static_cast<size_t>(column)]; }

  void Apply(const FakeCommit& commit) {
    for (const auto& [column, what, key, value] : commit.changes) {
      Entries& entries = columns_[static_cast<size_t>(column)];
      switch (what) {
        case Batch::What::kPut:
          entries[key] = value;
          break;
        case Batch::What::kPatch:
          if (column == kLogColumn) entries[key] += value;
          if (column != kLogColumn) ApplyPatch(value, &entries[key]);
          break;
        case Batch::What::kDelete:
          entries.erase(key);
          break;
        case Batch::What::kDeleteRange:
          entries.erase(entries.lower_bound(key), entries.lower_bound(value));
          break;
      }
    }
  }

 private:
  std::array<Entries, kColumns + 1> columns_;
};

class FakeDatabase {
 public:
  explicit FakeDatabase(DiskFaults& faults) : faults_(faults), random_(faults.random) {}

  FakeIndex& index() { return index_; }
  // The state of the last sync. Nothing may lead back before it.
  const FakeIndex& synced() const { return synced_; }
  bool has_failed() const { return has_failed_; }
  void NoteFailure() { has_failed_ = true; }
  // See WithBodiesSyncedFirst.
  void SyncBodiesBy(std::function<absl::Status()> sync) { sync_bodies_ = std::move(sync); }

  // A commit that fails may be in the log all the same.
  bool Write(const FakeCommit& commit, bool sync) {
    has_failed_ = has_failed_ || faults_.Fails();
    if (has_failed_) return false;
    log_.push_back(commit);
    if (sync && !SyncLog()) return false;
    index_.Apply(commit);
    return true;
  }

  bool SyncLog() {
    has_failed_ = has_failed_ || !sync_bodies_().ok() || faults_.Fails();
    if (has_failed_) return false;
    for (; synced_commits_ < log_.size(); ++synced_commits_) synced_.Apply(log_[synced_commits_]);
    return true;
  }

  void Flush() {
    if (!SyncLog()) return;
    log_.clear();
    synced_commits_ = 0;
  }

  void LoseUnsynced() {
    if (random_.Chance(0.7))
      log_.resize(synced_commits_ + random_.Below(log_.size() - synced_commits_ + 1));
  }

  // As CutAtMissingBody and DB::Open. The mark of the last sync may be out of date.
  bool Open(SegmentFiles& files, const LogRules& rules) {
    size_t first = random_.Chance(0.5) ? synced_commits_ : 0;
    for (size_t i = first; i < log_.size(); ++i) {
      if (log_[i].all_synced_before) first = i;
    }
    std::vector<std::string> notes;
    for (size_t i = first; i < log_.size(); ++i) notes.push_back(log_[i].note);
    const absl::StatusOr<size_t> whole = CountWholeCommits(files, notes, rules);
    if (!whole.ok() || faults_.Fails()) return false;
    if (first + *whole < synced_commits_) throw std::string("a synced commit lacks a body");
    for (size_t i = synced_commits_; i < first + *whole; ++i) synced_.Apply(log_[i]);
    index_ = synced_;
    log_.clear();
    synced_commits_ = 0;
    has_failed_ = false;
    return true;
  }

 private:
  DiskFaults& faults_;
  Random& random_;
  FakeIndex index_, synced_;
  std::vector<FakeCommit> log_;
  size_t synced_commits_ = 0;
  bool has_failed_ = false;
  std::function<absl::Status()> sync_bodies_ = absl::OkStatus;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_UNIT_VLOG_FAKE_DATABASE_H_

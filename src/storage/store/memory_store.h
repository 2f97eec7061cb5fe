#ifndef KINDRED_STORE_MEMORY_STORE_H_
#define KINDRED_STORE_MEMORY_STORE_H_

// A disk in memory for the simulator and for tests. What is committed waits in a queue until the
// disk's owner says that it is synced; a crash forgets the rest. Everything that happens is drawn
// from one seed or asked for by the owner, so that a run replays exactly.
//
// Threads: none. One thread uses it, which is the simulator's or the test's.

#include <array>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/random.h"
#include "store/store.h"

namespace kindred {

class MemoryStore : public Store {
 public:
  explicit MemoryStore(uint64_t seed = 0) : random_(seed) {}

  uint64_t Commit(Batch batch) override;
  uint64_t durable() const override { return durable_; }
  Found Get(Column column, std::string_view key, std::string* value) override;
  Found GetHeader(std::string_view key, std::string* value) override;
  Found Load(Column column, std::string_view key, std::string* value) override;
  std::vector<std::string> LoadAll(Column column, std::span<const std::string_view> keys) override;
  std::vector<std::string> LoadHeaders(std::span<const std::string_view> keys) override;
  Page Scan(const ScanRequest& request) override;
  void ReadColumn(Column column, ReadSnapshot read) override;
  bool Freeze(uint64_t snapshot, uint64_t frozen_ms_max) override;
  bool Thaw(uint64_t snapshot) override { return frozen_for_.erase(snapshot) > 0; }
  std::optional<Page> ScanSnapshot(uint64_t snapshot, const ScanRequest& request) override;
  std::optional<StoredDigests> DigestsOfSnapshot(uint64_t snapshot) override;
  void ReleaseSnapshot(uint64_t snapshot) override;
  Counts LoadCounts() override { return counts_; }
  std::vector<DigestChange> LoadDigests() override { return digests_.Known(); }
  KeptTotals LoadKept() override { return kept_; }

  // The last sequence that Commit gave out.
  uint64_t last_sequence() const override { return queued_; }

  // What is queued becomes durable: all of it, or the part with a sequence up to `sequence`.
  void Sync() { SyncUpTo(queued_); }
  void SyncUpTo(uint64_t sequence);

  // The power goes: what was queued is lost, but for a prefix of it that may have reached the disk
  // without anybody being told. Sequences go on from where they were.
  void Crash(Random& random);

  // How often Get pretends that it would need the disk. 0 at first.
  void set_not_in_memory_chance(double chance) { not_in_memory_chance_ = chance; }

  uint64_t bodies_read() const { return bodies_read_; }
  bool IsThrottled() const override { return is_throttled_; }
  void set_throttled(bool is_throttled) { is_throttled_ = is_throttled; }

 private:
  struct Queued {
    uint64_t sequence;
    Batch batch;
  };

  using Columns = std::array<std::map<std::string, std::string, std::less<>>, kColumns>;

  Page ScanColumns(const Columns& columns, const ScanRequest& request);
  bool NeedsDisk();
  Found LoadEntry(Column column, std::string_view key, std::string* value) const;
  void AppendBody(const Columns& columns, std::string_view key, std::string* value);
  void ApplyFront();

  // What is on the disk.
  Columns columns_;
  Counts counts_;
  StoredDigests digests_;
  KeptTotals kept_;
  uint64_t durable_ = 0;

  // What is not on the disk yet. Invariant: sequences are in (durable_, queued_] and increasing.
  std::deque<Queued> queue_;
  uint64_t queued_ = 0;

  std::map<uint64_t, std::pair<Columns, StoredDigests>> snapshots_;
  std::set<uint64_t> frozen_for_;  // nothing is synced meanwhile

  Random random_;
  double not_in_memory_chance_ = 0;
  uint64_t bodies_read_ = 0;
  bool is_throttled_ = false;
};

}  // namespace kindred

#endif  // KINDRED_STORE_MEMORY_STORE_H_

#include "follow/supervisor.h"

#include <algorithm>
#include <utility>

#include "fmt/format.h"
#include "follow/shard_import.h"
#include "follow/writer_pause.h"
#include "system/wall_clock.h"

namespace kindred {
namespace {

using ShardPhase = ShardStatus::Phase;

constexpr std::chrono::milliseconds kShardsLookEvery(50);
constexpr uint64_t kSurveyEveryMs = 500;
// A source without a write for so long has no writing clients any more.
constexpr uint64_t kQuietMs = 1000;
// A master pings its replicas every 10 s by default.
constexpr uint64_t kReplicaWaitMsMax = 15000;
constexpr size_t kLagSamplesMax = 100000;  // beyond that the lag in seconds is too small

}  // namespace

Supervisor::Supervisor(RedisSource& source, SourceMasters masters, const ShardSettings& settings,
                       Reporter& reporter)
    : source_(source),
      reporter_(reporter),
      layout_(SlotLayout(masters)),
      masters_(std::move(masters)),
      workers_(masters_.size()) {
  reporter_.BeginStep();
  for (size_t i = 0; i < masters_.size(); ++i) {
    ShardSettings own = settings;
    own.index = i;
    own.slots = masters_[i].slots;
    own.bytes_per_s = (settings.bytes_per_s + masters_.size() - 1) / masters_.size();
    own.is_cancelled = [this] { return is_stopping_.load(); };
    workers_[i].shard = std::make_unique<Shard>(std::move(own), source_, masters_[i].address);
    workers_[i].thread = std::thread([&shard = *workers_[i].shard] {
      const absl::Status result = ImportShard(shard);
      shard.Update([&](ShardStatus& status) {
        status.has_ended = true;
        status.result = result;
      });
    });
  }
}

Supervisor::~Supervisor() {
  is_stopping_ = true;
  for (Worker& worker : workers_) worker.thread.join();
}

absl::Status Supervisor::WaitUntilEnded(const IsCancelled& is_interrupted) {
  const auto has_ended = [](const Worker& worker) { return worker.status.has_ended; };
  return WaitUntil([&] { return std::ranges::all_of(workers_, has_ended); }, is_interrupted);
}

absl::Status Supervisor::WaitUntilCopied(const IsCancelled& is_interrupted) {
  return WaitUntil([this] { return !AnyIs(ShardPhase::kCopying); }, is_interrupted);
}

absl::Status Supervisor::WaitUntilCaughtUp(bool needs_quiet, const IsCancelled& is_interrupted) {
  if (absl::Status status = CurrentOffsets().status(); !status.ok()) return status;
  for (size_t i = 0; i < masters_.size(); ++i) {
    if (absl::Status status = WaitForReplica(i, is_interrupted); !status.ok()) return status;
  }
  std::vector<uint64_t> old_scans;
  old_scans.reserve(workers_.size());
  for (const Worker& worker : workers_) old_scans.push_back(worker.shard->status().scans_begun);
  const auto from = CurrentOffsets();
  if (!from.ok()) return from.status();
  const uint64_t quiet_until_ms = SteadyTimeMs() + (needs_quiet ? kQuietMs : 0);
  // The offsets of a new full copy may be of another history.
  const auto gives_up = [&] { return is_interrupted() || AnyIs(ShardPhase::kCopying); };
  absl::Status status = WaitUntil([&] { return SteadyTimeMs() >= quiet_until_ms; }, gives_up);
  if (!status.ok()) return status;
  const auto until = CurrentOffsets();
  if (!until.ok()) return until.status();

  const auto has_caught_up = [&](const Worker& worker) {
    const size_t i = worker.shard->settings().index;
    if (worker.status.phase == ShardPhase::kScanning)
      return worker.status.last_whole_scan > old_scans[i];
    return worker.status.phase == ShardPhase::kFollowing &&
           worker.status.run_id == masters_[i].run_id &&
           worker.status.applied_offset >= (*until)[i];
  };
  const auto was_written = [&](const Worker& worker) {
    return worker.status.written_offset > (*from)[worker.shard->settings().index];
  };
  status = WaitUntil([&] { return std::ranges::all_of(workers_, has_caught_up); }, gives_up);
  if (status.ok() && needs_quiet && std::ranges::any_of(workers_, was_written))
    return absl::CancelledError("clients still write to the source");
  if (status.ok() && has_unchecked_replica_) {
    return absl::CancelledError(
        "the source is a replica whose master cannot be asked for its offset, so it may lack "
        "writes; all that it has is applied");
  }
  return status;
}

// A replica calls its link up for a minute after the last byte. So it has to reach its master's
// offset. If the master cannot be asked, it gets until something new arrives, which proves nothing.
absl::Status Supervisor::WaitForReplica(size_t index, const IsCancelled& is_interrupted) {
  if (!masters_[index].is_replica) return absl::OkStatus();
  reporter_.Say("the source is a replica: checking that it has all writes of its master");
  const uint64_t deadline_ms = SteadyTimeMs() + kReplicaWaitMsMax;
  const auto offset = [&] { return masters_[index].offset.value_or(-1); };
  const auto upstream = source_.UpstreamOffset(masters_[index].address);
  const int64_t wanted = upstream.value_or(offset() + 1);
  has_unchecked_replica_ = has_unchecked_replica_ || !upstream.has_value();
  const auto is_wait_over = [&] {
    return offset() >= wanted || masters_[index].is_cut_off || SteadyTimeMs() > deadline_ms;
  };
  absl::Status status = WaitUntil(is_wait_over, is_interrupted);
  if (!status.ok() || offset() >= wanted) return status;
  return absl::CancelledError(
      "the source is a replica that is behind its master, or does not hear from it");
}

absl::Status Supervisor::WaitUntil(const std::function<bool()>& is_done,
                                   const IsCancelled& is_interrupted) {
  while (true) {
    absl::Status status =
        SteadyTimeMs() >= surveyed_ms_ + kSurveyEveryMs ? Survey() : absl::OkStatus();
    if (status.ok()) status = Look();
    // A resharding can be the cause of an error, and spoils a success.
    if (!status.ok() || is_done()) {
      absl::Status surveyed = Survey();
      return surveyed.ok() ? status : surveyed;
    }
    if (is_interrupted()) return absl::CancelledError("interrupted");
    if (AnyIs(ShardPhase::kCopying)) {
      ShowCopy();
    } else {
      reporter_.BeginStep();
      ShowLag();
    }
    std::this_thread::sleep_for(kShardsLookEvery);
  }
}

// A source that does not answer is no error here. The shards report that.
absl::Status Supervisor::Survey() {
  auto masters = source_.Survey();
  surveyed_ms_ = SteadyTimeMs();
  for (SourceMaster& master : masters_) master.offset.reset();
  if (!masters.ok()) return absl::OkStatus();
  if (SlotLayout(*masters) != layout_ ||
      std::ranges::any_of(*masters, &SourceMaster::is_migrating)) {
    return absl::AbortedError("slots move between masters");
  }
  const SourceMaster& first = masters->front();
  if (masters_.front().is_replica && !first.is_replica && !first.is_in_cluster)
    reporter_.Say(
        "the source is no longer a replica: writes to its former master are not imported");
  masters_ = *std::move(masters);
  for (size_t i = 0; i < workers_.size(); ++i) {
    const SourceMaster& master = masters_[i];
    workers_[i].shard->Update([&](ShardStatus& status) { status.address = master.address; });
    if (!master.offset) continue;
    std::deque<Sample>& unapplied = workers_[i].unapplied;
    if (!unapplied.empty() && unapplied.back().offset > *master.offset) unapplied.clear();
    if (unapplied.size() == kLagSamplesMax) unapplied.pop_front();
    unapplied.push_back({surveyed_ms_, *master.offset});
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<int64_t>> Supervisor::CurrentOffsets() {
  if (absl::Status status = Survey(); !status.ok()) return status;
  std::vector<int64_t> offsets;
  for (const SourceMaster& master : masters_) {
    if (!master.offset) return absl::CancelledError("the source does not answer");
    if (master.is_cut_off)
      return absl::CancelledError("the source is a replica whose link to its master is down");
    offsets.push_back(*master.offset);
  }
  return offsets;
}

absl::Status Supervisor::Look() {
  absl::Status result;
  for (Worker& worker : workers_) {
    worker.shard->Update([&](ShardStatus& status) {
      worker.status = status;
      status.notes.clear();
    });
    const ShardStatus& status = worker.status;
    for (const std::string& note : status.notes)
      reporter_.Say(fmt::format("{}:{}: {}", status.address.host, status.address.port, note));
    while (!worker.unapplied.empty() && worker.unapplied.front().offset <= status.applied_offset)
      worker.unapplied.pop_front();
    result.Update(status.result);
  }
  return result;
}

bool Supervisor::AnyIs(ShardPhase phase) const {
  return std::ranges::any_of(
      workers_, [phase](const Worker& worker) { return worker.status.phase == phase; });
}

void Supervisor::ShowCopy() {
  constexpr double kUnitsPerKey = 100;  // for a source with a few large keys
  double done = 0, all = 0;
  uint64_t keys = 0;
  for (size_t i = 0; i < workers_.size(); ++i) {
    const ShardStatus& status = workers_[i].status;
    const auto its_keys = static_cast<double>(masters_[i].keys);
    const double share = status.phase == ShardPhase::kCopying ? status.copied_share : 1;
    done += share > 0 ? share * its_keys : static_cast<double>(status.keys);
    all += its_keys;
    keys += status.keys;
  }
  reporter_.ShowProgress(static_cast<uint64_t>(done * kUnitsPerKey),
                         static_cast<uint64_t>(all * kUnitsPerKey),
                         fmt::format("{} keys copied", keys));
}

// A scan may have just begun, and a whole one must follow it.
uint64_t Supervisor::CatchUpMs() const {
  uint64_t longest_ms = 0;
  for (const Worker& worker : workers_) {
    if (worker.status.phase == ShardPhase::kScanning) {
      longest_ms = std::max(longest_ms, 2 * worker.status.scan_ms + kQuietMs);
    } else if (!worker.unapplied.empty()) {
      longest_ms = std::max(longest_ms, SteadyTimeMs() - worker.unapplied.front().time_ms);
    }
  }
  return longest_ms;
}

void Supervisor::ShowLag() {
  int64_t lag_bytes = 0;
  uint64_t writes = 0, keys = 0, scans = 0;
  for (const Worker& worker : workers_) {
    writes += worker.status.writes;
    keys += worker.status.keys;
    scans = std::max(scans, worker.status.scans_begun);
    if (worker.unapplied.empty()) continue;
    lag_bytes += worker.unapplied.back().offset - worker.status.applied_offset;
  }
  if (std::ranges::any_of(masters_, [](const SourceMaster& master) { return !master.offset; })) {
    reporter_.ShowState("lag unknown: the source does not answer");
  } else if (std::ranges::any_of(masters_, &SourceMaster::is_cut_off)) {
    reporter_.ShowState("lag unknown: the link of the source to its master is down");
  } else if (AnyIs(ShardPhase::kScanning)) {
    reporter_.ShowState(fmt::format("scan {}, {} keys copied; a switch-over would take {}", scans,
                                    keys, AboutSeconds(CatchUpMs())));
  } else {
    reporter_.ShowState(fmt::format("lag {} bytes, {:.1f} s; {} writes applied", lag_bytes,
                                    static_cast<double>(CatchUpMs()) / 1000, writes));
  }
}

}  // namespace kindred

#include "mirror/mirror.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "follow/differences.h"
#include "follow/scan_copy.h"
#include "system/wall_clock.h"

namespace kindred {
namespace {

constexpr size_t kChangedNamesPerStep = 1000;
constexpr std::chrono::milliseconds kIdleStepPause(10);
constexpr uint64_t kCheckTargetEveryMs = 500;
// There are gaps for as long as a node is down. So passes rest for as long as they took, within
// these bounds, and a series of gaps is reported once.
constexpr uint64_t kPassRestMsMin = 1000;
constexpr uint64_t kPassRestMsMax = 30000;
constexpr uint64_t kGapSeriesMs = 5000;

}  // namespace

Mirror::Mirror(SourceCluster& cluster, const Connector& connect_target, uint64_t bytes_per_s,
               LagDisplay& display, const IsCancelled& is_interrupted)
    : cluster_(cluster),
      display_(display),
      tasks_(is_interrupted),
      source_(cluster.NewClient(tasks_.is_cancelled())),
      target_(connect_target, tasks_.is_cancelled()),
      omissions_(display),
      listener_(cluster, tasks_),
      scheduler_(cluster, source_, target_, omissions_, tasks_, bytes_per_s),
      current_ms_(SteadyTimeMs()),
      pass_(cluster, source_, target_) {}

absl::Status Mirror::Start(TargetClaim& claim) {
  absl::Status status = target_.Survey();
  if (status.ok()) status = listener_.Start();
  if (status.ok()) status = target_.Claim(cluster_.node_ids(), claim);
  if (!status.ok()) return status;
  const auto counts = target_.KeyCounts();
  if (!counts.ok()) return counts.status();
  databases_ = listener_.Take(0).databases;
  for (int64_t db = 0; db < kTargetDatabases; ++db) {
    if (counts->contains(db)) databases_.set(db);
  }
  scheduler_.Start();
  return status;
}

absl::StatusOr<int64_t> Mirror::CopyAll(bool is_last) {
  omissions_.Clear();
  BeginPass(is_last ? DatabaseSet().set() : databases_,
            is_last ? CopyCause::kLastPass : CopyCause::kComparison);
  absl::Status status = RunUntil([this] { return pass_.has_ended(); });
  const int64_t keys = pass_.source_keys();
  if (status.ok()) status = CatchUp(0);
  if (!status.ok()) return status;
  return keys;
}

absl::Status Mirror::FollowUntil(const std::function<bool()>& is_done) {
  return RunUntil([&] {
    if (stale_.any() && pass_.has_ended() && SteadyTimeMs() >= next_pass_ms_)
      BeginPass(stale_, CopyCause::kComparison);
    return is_done();
  });
}

absl::Status Mirror::CatchUp(uint64_t more_ms) {
  pass_.Abandon();
  const uint64_t until_ms = SteadyTimeMs() + more_ms;
  absl::Status status = RunUntil([&] {
    return std::min(current_ms_, scheduler_.OldestLargeKeyMs().value_or(UINT64_MAX)) > until_ms;
  });
  return status.ok() ? CopyFunctions() : status;
}

void Mirror::ExpectQuiet(bool is_on) {
  expects_quiet_ = is_on;
  has_seen_write_ = false;
}

absl::Status Mirror::CauseOf(const absl::Status& status) const {
  return absl::IsCancelled(status) && !tasks_.status().ok() ? tasks_.status() : status;
}

absl::Status Mirror::RunUntil(const std::function<bool()>& is_done) {
  absl::Status status;
  while (status.ok() && !has_seen_write_ && !is_done()) status = Step();
  return status;
}

absl::Status Mirror::Step() {
  const SourceChanges changes = listener_.Take(kChangedNamesPerStep);
  NoteGaps(changes);
  absl::Status status = tasks_.status();
  if (status.ok() && !changes.names.empty()) status = CopyChanged(changes.names);
  if (!status.ok()) return status;
  current_ms_ = changes.until_ms;
  ShowLag();
  if (SteadyTimeMs() >= next_check_ms_) {
    status = target_.Check();
    if (status.ok()) status = CopyFunctions();
    if (!status.ok()) return status;
    next_check_ms_ = SteadyTimeMs() + kCheckTargetEveryMs;
  }
  if (!pass_.has_ended() && scheduler_.HasRoomForPass()) return ContinuePass();
  if (changes.names.empty()) std::this_thread::sleep_for(kIdleStepPause);
  return status;
}

// The first keys of a database were looked for only in the others.
void Mirror::NoteGaps(const SourceChanges& changes) {
  stale_ |= changes.databases & ~databases_;
  databases_ |= changes.databases;
  if (changes.gap_ms.has_value()) {
    stale_ = databases_;
    const uint64_t now_ms = SteadyTimeMs();
    if (now_ms > std::exchange(last_gap_ms_, now_ms) + kGapSeriesMs)
      display_.Say("changes may have been missed, as after a flush or while a node is down");
  }
  if (stale_.any())
    stale_since_ms_ = std::min(stale_since_ms_, changes.gap_ms.value_or(current_ms_));
}

absl::Status Mirror::CopyChanged(const std::vector<std::string>& names) {
  absl::Status status;
  for (int64_t db = 0; status.ok() && db < kTargetDatabases; ++db) {
    if (!databases_.test(db)) continue;
    if (expects_quiet_ && db < target_.facts().databases) status = LookForWrites(db, names);
    if (status.ok()) status = scheduler_.Copy(db, names, current_ms_, CopyCause::kChange);
  }
  return status;
}

// The source is read last, so whatever expires between the two reads is missing there.
absl::Status Mirror::LookForWrites(int64_t db, const std::vector<std::string>& names) {
  const auto copies = FingerprintKeys(target_.reader(), db, names, {.exact_times = true});
  if (!copies.ok()) return copies.status();
  const auto originals = FingerprintKeys(source_, db, names, {.exact_times = true});
  if (!originals.ok()) return originals.status();
  for (size_t i = 0; i < names.size(); ++i) {
    const KeyFingerprint& original = (*originals)[i];
    const KeyFingerprint& copy = (*copies)[i];
    const bool may_have_expired =
        original.type == "none" || (original.type == "hash" && original.bytes < copy.bytes);
    if (!may_have_expired && !DifferenceOf(original, copy).empty()) has_seen_write_ = true;
  }
  return absl::OkStatus();
}

void Mirror::BeginPass(DatabaseSet databases, CopyCause cause) {
  pass_cause_ = cause;
  pass_.Begin(databases);
  pass_begun_ms_ = SteadyTimeMs();
  pass_since_ms_ = std::min(pass_begun_ms_, std::exchange(stale_since_ms_, UINT64_MAX));
  stale_.reset();
}

absl::Status Mirror::ContinuePass() {
  const auto page = pass_.Next();
  if (!page.ok()) return page.status();
  if (!page->names.empty()) databases_.set(page->db);
  const uint64_t now_ms = SteadyTimeMs();
  if (pass_.has_ended() && now_ms < last_gap_ms_ + kGapSeriesMs)
    next_pass_ms_ = now_ms + std::clamp(now_ms - pass_begun_ms_, kPassRestMsMin, kPassRestMsMax);
  return scheduler_.Copy(page->db, page->names, now_ms, pass_cause_);
}

// Nothing announces their changes. The old ones go first, since a function may have moved to
// another library.
absl::Status Mirror::CopyFunctions() {
  const auto wanted = FunctionLibraries(source_);
  if (!wanted.ok()) return wanted.status();
  const auto present = FunctionLibraries(target_.reader());
  if (!present.ok()) return present.status();
  std::vector<CommandWords> commands;
  std::vector<std::string> names;
  for (const auto& [name, code] : *present) {
    if (wanted->contains(name) && wanted->at(name) == code) continue;
    commands.push_back({"FUNCTION", "DELETE", name});
    names.push_back(name);
  }
  for (const auto& [name, code] : *wanted) {
    if (present->contains(name) && present->at(name) == code) continue;
    commands.push_back({"FUNCTION", "LOAD", code});
    names.push_back(name);
  }
  const auto rejections = target_.TryWrite(0, std::move(commands));
  if (!rejections.ok() && !absl::IsInvalidArgument(rejections.status())) return rejections.status();
  for (size_t i = 0; i < names.size(); ++i) {
    const std::string why =
        rejections.ok() ? (*rejections)[i] : std::string(rejections.status().message());
    if (!why.empty()) omissions_.Add(Omissions::kLibraries, names[i], "is left out: " + why);
  }
  return absl::OkStatus();
}

void Mirror::ShowLag() {
  ExportLag lag{std::min(current_ms_, stale_since_ms_), scheduler_.OldestLargeKeyMs(), {}};
  if (!pass_.has_ended()) {
    lag.current_ms = std::min(lag.current_ms, pass_since_ms_);
    lag.scanned_keys = pass_.source_keys();
  }
  display_.Show(lag);
}

}  // namespace kindred

#include "mirror/mirror.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "fmt/format.h"
#include "follow/differences.h"
#include "follow/scan_copy.h"
#include "system/wall_clock.h"

namespace kindred {
namespace {

constexpr size_t kChangedNamesPerStep = 1000;
constexpr std::chrono::milliseconds kIdleStepPause(10);
constexpr uint64_t kCheckTargetEveryMs = 500;
// While a gap is open, passes rest for as long as they took, within these bounds. A series of gaps
// is reported once.
constexpr uint64_t kPassRestMsMin = 1000;
constexpr uint64_t kPassRestMsMax = 30000;
constexpr uint64_t kGapSeriesMs = 5000;
constexpr uint64_t kNotableWorkMs = 1000;

using Pace = LargeKeyQueue::Pace;

}  // namespace

Mirror::Mirror(SourceCluster& cluster, RedisSource& target, const Options& options,
               LagDisplay& display, const IsCancelled& is_interrupted)
    : options_(options),
      cluster_(cluster),
      display_(display),
      tasks_(is_interrupted),
      source_(cluster.NewClient(tasks_.is_cancelled())),
      target_(target, tasks_.is_cancelled()),
      omissions_(display),
      listener_(cluster, tasks_),
      scheduler_(cluster, source_, target_, omissions_, tasks_, options.bytes_per_s),
      current_ms_(SteadyTimeMs()),
      pass_(cluster, source_, target_) {}

absl::Status Mirror::Start(TargetClaim& claim) {
  absl::Status status = target_.Survey();
  if (status.ok()) status = listener_.Start();
  if (status.ok()) status = target_.Claim(cluster_.node_ids(), claim);
  if (status.ok()) scheduler_.Start();
  return status;
}

absl::StatusOr<int64_t> Mirror::CopyAll() {
  scheduler_.large_keys().SetPace(Pace::kNotNow);
  absl::Status status = BeginPass();
  if (status.ok()) status = EndPass();
  const int64_t keys = pass_.source_keys();
  if (status.ok()) status = CatchUp(0);
  scheduler_.large_keys().SetPace(Pace::kAfterRest);
  if (!status.ok()) return status;
  return keys;
}

absl::Status Mirror::FollowUntil(const std::function<bool()>& is_done) {
  absl::Status status;
  while (status.ok() && !is_done()) {
    const bool is_pass_due =
        gap_ms_.has_value() && pass_.has_ended() && SteadyTimeMs() >= next_pass_ms_;
    status = is_pass_due ? BeginPass() : Step();
  }
  return status;
}

absl::Status Mirror::PrepareSwitchOver() {
  LargeKeyQueue& large = scheduler_.large_keys();
  large.SetPace(Pace::kNotNow);
  absl::Status status = gap_ms_.has_value() && !is_gap_open_ ? BeginPass() : absl::OkStatus();
  if (status.ok() && !is_gap_open_) status = EndPass();
  // Large keys may be written all the time, so there may never be a moment without one.
  const uint64_t now_ms = SteadyTimeMs(), until_ms = now_ms + 2 * large.WorkMs(now_ms);
  if (!status.ok()) return status;
  return RunUntil([&] {
    return current_ms_ > now_ms && (large.HasOnlyBusyKeys() || SteadyTimeMs() > until_ms);
  });
}

absl::Status Mirror::CatchUp(uint64_t more_ms) {
  LargeKeyQueue& large = scheduler_.large_keys();
  large.SetPace(Pace::kAtOnce);
  listener_.RequestMarker();
  const uint64_t until_ms = SteadyTimeMs() + more_ms;
  absl::Status status = RunUntil(
      [&] { return std::min(current_ms_, large.OldestMs().value_or(UINT64_MAX)) > until_ms; });
  return status.ok() ? CopyFunctions() : status;
}

// A pass that begins after the marker needs no feed, so later gaps do not matter.
absl::Status Mirror::Complete() {
  absl::Status status = CatchUp(0);
  if (!status.ok() || has_seen_write_ || (!gap_ms_.has_value() && pass_.has_ended())) return status;
  if (gap_ms_.has_value()) status = BeginPass();
  if (status.ok()) status = EndPass();
  return status.ok() ? CatchUp(0) : status;
}

std::string Mirror::SwitchOverEstimate() {
  const uint64_t now_ms = SteadyTimeMs();
  uint64_t total_ms = 0;
  std::string causes;
  const auto add = [&](uint64_t ms, std::string_view cause) {
    total_ms += ms;
    if (ms >= kNotableWorkMs) causes += fmt::format("{}{}", causes.empty() ? "" : ", ", cause);
  };
  const uint64_t pass_ms = pass_took_ms_.value_or(0);
  add(now_ms - current_ms_, "the backlog");
  add(scheduler_.large_keys().WorkMs(now_ms), "large keys");
  if (gap_ms_.has_value()) {
    add(pass_ms, is_gap_open_ ? "a node is down, so all keys are compared" : "a gap");
  } else if (!pass_.has_ended()) {
    add(pass_ms - std::min(pass_ms, now_ms - pass_begun_ms_), "a gap");
  }
  if (options_.verifies) add(2 * pass_ms, "--verify");
  return AboutSeconds(total_ms) + (causes.empty() ? "" : " (" + causes + ")");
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
  if (status.ok() && !changes.keys.empty()) status = CopyChanged(changes.keys);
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
  if (changes.keys.empty()) std::this_thread::sleep_for(kIdleStepPause);
  return status;
}

void Mirror::NoteGaps(const SourceChanges& changes) {
  is_gap_open_ = changes.is_gap_open;
  if (!changes.gap_ms.has_value()) return;
  gap_ms_ = gap_ms_.value_or(*changes.gap_ms);
  const uint64_t now_ms = SteadyTimeMs();
  if (now_ms > std::exchange(last_gap_ms_, now_ms) + kGapSeriesMs)
    display_.Say("changes may have been missed, as after a flush or restarts: comparing all keys");
}

absl::Status Mirror::CopyChanged(const std::vector<DatabaseKey>& keys) {
  std::map<int64_t, std::vector<std::string>> by_database;
  for (const auto& [db, name] : keys) by_database[db].push_back(name);
  absl::Status status;
  for (const auto& [db, names] : by_database) {
    if (expects_quiet_ && db < target_.facts().databases) {
      for (const std::vector<std::string>& group : target_.ByMaster(names)) {
        if (status.ok() && !group.empty()) status = LookForWrites(db, group);
      }
    }
    if (status.ok()) status = scheduler_.Copy(db, names, current_ms_, CopyCause::kChange);
  }
  return status;
}

// The source is read last, so whatever expires between the two reads is missing there.
absl::Status Mirror::LookForWrites(int64_t db, const std::vector<std::string>& names) {
  const auto copies = FingerprintKeys(target_.reader(target_.MasterOf(names.front())), db, names,
                                      {.exact_times = true});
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

absl::Status Mirror::BeginPass() {
  omissions_.ClearKeys();
  display_.BeginPass();
  bytes_before_pass_ = scheduler_.bytes();
  pass_begun_ms_ = SteadyTimeMs();
  pass_since_ms_ = std::exchange(gap_ms_, std::nullopt).value_or(pass_begun_ms_);
  return pass_.Begin();
}

absl::Status Mirror::ContinuePass() {
  const auto page = pass_.Next();
  if (!page.ok()) return page.status();
  const uint64_t now_ms = SteadyTimeMs();
  if (pass_.has_ended()) {
    pass_took_ms_ = now_ms - pass_begun_ms_;
    if (now_ms < last_gap_ms_ + kGapSeriesMs)
      next_pass_ms_ = now_ms + std::clamp(*pass_took_ms_, kPassRestMsMin, kPassRestMsMax);
  }
  return scheduler_.Copy(page->db, page->names, now_ms, CopyCause::kComparison);
}

absl::Status Mirror::EndPass() {
  return RunUntil([this] { return pass_.has_ended(); });
}

// Nothing announces their changes.
absl::Status Mirror::CopyFunctions() {
  const auto wanted = FunctionLibraries(source_);
  absl::Status status = wanted.status();
  omissions_.ClearLibraries();
  for (size_t master = 0; status.ok() && master < target_.facts().masters.size(); ++master)
    status = CopyFunctionsTo(master, *wanted);
  return status;
}

// The old ones go first, since a function may have moved to another library.
absl::Status Mirror::CopyFunctionsTo(size_t master,
                                     const std::map<std::string, std::string>& wanted) {
  const auto present = FunctionLibraries(target_.reader(master));
  if (!present.ok()) return present.status();
  std::vector<CommandWords> commands;
  std::vector<std::string> names;
  for (const auto& [name, code] : *present) {
    if (wanted.contains(name) && wanted.at(name) == code) continue;
    commands.push_back({"FUNCTION", "DELETE", name});
    names.push_back(name);
  }
  for (const auto& [name, code] : wanted) {
    if (present->contains(name) && present->at(name) == code) continue;
    commands.push_back({"FUNCTION", "LOAD", code});
    names.push_back(name);
  }
  const auto rejections = target_.TryWrite(master, 0, std::move(commands));
  if (!rejections.ok() && !absl::IsInvalidArgument(rejections.status())) return rejections.status();
  for (size_t i = 0; i < names.size(); ++i) {
    const std::string why =
        rejections.ok() ? (*rejections)[i] : std::string(rejections.status().message());
    if (!why.empty()) omissions_.Add(Omissions::kLibraries, names[i], "is left out: " + why);
  }
  return absl::OkStatus();
}

void Mirror::ShowLag() {
  ExportLag lag{
      std::min(current_ms_, gap_ms_.value_or(current_ms_)), scheduler_.large_keys().OldestMs(), {}};
  if (pass_took_ms_.has_value()) lag.switch_over = SwitchOverEstimate();
  if (!pass_.has_ended()) {
    lag.current_ms = std::min(lag.current_ms, pass_since_ms_);
    lag.scanned_keys = pass_.source_keys();
    lag.total_keys = pass_.total_keys();
    lag.scanned_bytes = scheduler_.bytes() - bytes_before_pass_;
  }
  display_.Show(lag);
}

}  // namespace kindred

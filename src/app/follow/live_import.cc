#include "follow/live_import.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "fmt/format.h"
#include "follow/import_state.h"
#include "follow/source_identity.h"
#include "follow/stop_requests.h"
#include "follow/supervisor.h"
#include "follow/verify.h"
#include "follow/writer_pause.h"
#include "import/expiry_suspension.h"
#include "import/left_behind.h"
#include "tools/interrupt.h"

namespace kindred {
namespace {

constexpr int kLiveTargetTimeoutMs = 60000;
constexpr const char* kSourcePasswordVariable = "KINDRED_SOURCE_AUTH";
// The slots must stand still for so long before a new copy begins.
constexpr std::chrono::milliseconds kReshardingPause(2000);
// A paused import can go on for most of this time.
constexpr std::chrono::minutes kFollowSuspensionLease(10);
constexpr std::string_view kPausedAdvice =
    "The import is paused, and nothing expires in the target for up to 10 minutes. Run the same "
    "command to resume it, or add --finish to keep the target as it is.";

// The checkpoints need majorities, whatever the node's defaults are.
absl::StatusOr<RedisClient> ConnectWithQuorum(const HostAndPort& address,
                                              const LiveImportOptions& options) {
  auto client = RedisClient::Connect(address, kLiveTargetTimeoutMs, options.target_tls,
                                     LoginOf(options.user));
  if (!client.ok()) return client;
  const auto setup =
      SetUpKindredConnection(*client, "target", {{"CONSISTENCY", "R", "QUORUM", "W", "QUORUM"}});
  if (!setup.ok()) return setup.status();
  return client;
}

class LiveImport {
 public:
  LiveImport(const LiveImportOptions& options, RedisSource& source, const Connector& connect_target,
             Reporter& reporter)
      : options_(options),
        source_(source),
        reporter_(reporter),
        is_interrupted_([this] { return StopRequests() > heeded_requests_; }),
        target_(connect_target, is_interrupted_, kPatient),
        suspension_(connect_target, is_interrupted_, "follow", kFollowSuspensionLease) {
    settings_.scans = options.scan;
    settings_.skip_unknown = options.skip_unknown;
    settings_.bytes_per_s = options.bytes_per_s;
    settings_.connect_target = connect_target;
    settings_.is_cancelled = is_interrupted_;
  }

  absl::Status Run() {
    if (options_.verify && !options_.follow && !options_.finish) return Verify();
    const auto state = ReadImportState(target_);
    if (!state.ok()) return state.status();
    state_ = *state;
    if (options_.finish && state_.empty())
      return absl::FailedPreconditionError("the target has no unfinished import");
    settings_.follows = options_.follow || !state_.empty();
    if (state_ == kStateOfOldRelease && !options_.replace) {
      return absl::FailedPreconditionError(
          "the target has an unfinished import of an earlier release, with shifted expiry times; "
          "finish it with that release's `kindred import`, or start over with --follow --replace");
    }
    if (options_.finish) return FinishWithoutSource();
    absl::Status status = CheckTakesWrites(target_);
    if (status.ok()) status = CheckSource();
    if (!status.ok()) return status;
    if (state_ != kStateFinishing) status = Import();
    if (status.ok() && settings_.follows) status = Finish();
    pause_.reset();
    if (!state_.empty()) reporter_.Say(kPausedAdvice);
    return status.ok() && options_.verify ? Verify() : status;
  }

 private:
  // An unfinished import goes on only from its own source.
  absl::Status CheckSource() {
    if (state_.empty()) return absl::OkStatus();
    const auto masters = source_.Survey();
    if (!masters.ok()) {
      if (state_ == kStateFinishing) return absl::OkStatus();
      reporter_.Say(kPausedAdvice);
      return masters.status();
    }
    const auto is_same = IsRecordedSource(target_, *masters, SlotLayout(*masters) != state_);
    if (!is_same.ok() || *is_same) return is_same.status();
    const auto may_replace = options_.replace ? true : IsTargetEmpty(target_);
    if (!may_replace.ok()) return may_replace.status();
    if (*may_replace) return SetState(kStateRestarting);
    return absl::FailedPreconditionError(
        "the target has an unfinished import from another server, or from before this one's "
        "restart; --finish keeps that data, and --follow --replace deletes it");
  }

  absl::Status FinishWithoutSource() {
    const auto ids = ReadCheckpointIds(target_);
    if (!ids.ok()) return ids.status();
    const bool is_partial =
        state_ != kStateFinishing && (ids->empty() || std::ranges::count(*ids, std::string()) > 0);
    absl::Status status = Finish();
    if (!state_.empty()) reporter_.Say(kPausedAdvice);
    if (status.ok() && is_partial)
      return absl::DataLossError(
          "the import was stopped during a copy or a scan, so keys may be missing");
    return status.ok() && options_.verify ? Verify() : status;
  }

  void WarnIfCutOff(const SourceMasters& masters) {
    if (std::ranges::any_of(masters, &SourceMaster::is_cut_off))
      reporter_.Say(
          "warning: the source is a replica whose link to its master is down, so it may lack "
          "writes");
  }

  absl::Status Import() {
    auto masters = source_.Survey();
    while (masters.ok()) {
      absl::Status status = ImportFrom(*masters);
      if (!status.ok()) pause_.reset();
      if (suspension_.has_lapsed() && StopRequests() == 0) {
        masters = source_.Survey();
        continue;
      }
      if (!absl::IsAborted(status)) return status;
      reporter_.Say("the source is being resharded: a new full copy begins when that has ended");
      status = state_.empty() ? absl::OkStatus() : SetState(kStateRestarting);
      if (!status.ok()) return status;
      if (heeded_requests_ > 0) return absl::CancelledError("interrupted");
      masters = AwaitStableSlots();
    }
    return masters.status();
  }

  absl::StatusOr<SourceMasters> AwaitStableSlots() {
    std::string layout;
    do {
      auto masters = source_.Survey();
      const bool stands =
          masters.ok() && std::ranges::none_of(*masters, &SourceMaster::is_migrating);
      if (stands && SlotLayout(*masters) == layout) return masters;
      layout = stands ? SlotLayout(*masters) : "";
    } while (SleepUnlessCancelled(kReshardingPause, is_interrupted_));
    return absl::CancelledError("interrupted");
  }

  absl::Status ImportFrom(const SourceMasters& masters) {
    WarnIfCutOff(masters);
    absl::Status status = options_.pause_writers ? CheckCanPause(masters) : absl::OkStatus();
    if (status.ok() && settings_.follows) status = TakeTarget(masters);
    if (status.ok()) status = Supervise(masters);
    if (status.ok()) SayWhatIsLeftBehind();
    if (!status.ok() || !SuspendsExpiry()) return status;
    const auto has_lasted = suspension_.Renew();
    if (has_lasted.value_or(true)) return has_lasted.status();
    return absl::FailedPreconditionError(
        "expiry has resumed in the target, so it may lack keys: the next run makes a full copy");
  }

  absl::Status Supervise(const SourceMasters& masters) {
    Supervisor supervisor(source_, masters, settings_, reporter_);
    if (!settings_.follows) return supervisor.WaitUntilEnded(is_interrupted_);
    const IsCancelled stops = [this] { return is_interrupted_() || suspension_.has_lapsed(); };
    absl::Status status = supervisor.WaitUntilCopied(stops);
    if (!status.ok()) return status;
    if (options_.follow) {
      SayWhatIsLeftBehind();
      reporter_.Say(FollowingText(options_.pause_writers));
      status = supervisor.WaitUntilEnded(stops);
      if (!absl::IsCancelled(status) || StopRequests() != 1) return status;
      heeded_requests_ = 1;
      reporter_.Say("applying the last writes; another Ctrl-C pauses the import");
    }
    if (options_.pause_writers) return CatchUpWithPause(supervisor);
    return supervisor.WaitUntilCaughtUp(/*needs_quiet=*/options_.follow, is_interrupted_);
  }

  WriterPause::Source WritersOf(const SourceMasters& masters) const {
    WriterPause::Source writers;
    for (const SourceMaster& master : masters) {
      writers.servers.push_back(
          {fmt::format("{}:{}", master.address.host, master.address.port),
           [this, address = master.address] { return source_.Connect(address); }});
    }
    return writers;
  }

  absl::Status CheckCanPause(const SourceMasters& masters) const {
    if (masters.front().is_replica && !masters.front().is_in_cluster)
      return absl::FailedPreconditionError("--pause-writers needs the master as the source");
    return WriterPause::Check(WritersOf(masters));
  }

  // A backlog is worked off before the pause. A scan gains nothing by that, nor by being repeated.
  absl::Status CatchUpWithPause(Supervisor& supervisor) {
    const auto catch_up = [&] {
      return supervisor.WaitUntilCaughtUp(/*needs_quiet=*/false, is_interrupted_);
    };
    absl::Status status = settings_.scans ? absl::OkStatus() : catch_up();
    if (!status.ok()) return status;
    const auto masters = source_.Survey();
    if (!masters.ok()) return masters.status();
    reporter_.Say("the pause will take " + AboutSeconds(supervisor.CatchUpMs()));
    pause_.emplace(WritersOf(*masters), [this](std::string_view line) { reporter_.Say(line); });
    status = pause_->Pause();
    if (status.ok() && !settings_.scans) status = catch_up();
    if (status.ok()) status = pause_->Refuse();
    source_.Disconnect();
    if (status.ok()) status = catch_up();
    if (!status.ok()) return status;
    const auto after = source_.Survey();
    if (!after.ok()) return after.status();
    // A master that has restarted or taken over does not refuse writes.
    if (std::ranges::equal(*masters, *after, {}, &SourceMaster::run_id, &SourceMaster::run_id))
      return status;
    return absl::CancelledError("a master of the source has changed during the pause");
  }

  // An import goes on without this.
  void SayWhatIsLeftBehind() {
    const auto masters = source_.Survey();
    if (!masters.ok()) return;
    RetryingClient master([&] { return source_.Connect(masters->front().address); },
                          is_interrupted_);
    master.SetRetries(false).IgnoreError();  // Nothing is queued that could fail.
    for (const std::string& line :
         NameWhatIsLeftBehind(master, target_).value_or(std::vector<std::string>()))
      reporter_.Say(line);
  }

  // Each scan copies every key again, with its time.
  bool SuspendsExpiry() const { return settings_.follows && !settings_.scans; }

  // The checkpoints are made void before a new suspension begins, or a later run would trust them.
  absl::Status RestartIfExpiryHasResumed() {
    if (state_.empty() || state_ == kStateRestarting || state_ == kStateOfOldRelease)
      return absl::OkStatus();
    const auto has_lasted = suspension_.Renew();
    if (has_lasted.value_or(true)) return has_lasted.status();
    reporter_.Say("expiry has resumed in the target, so it may lack keys: starting over");
    return SetState(kStateRestarting);
  }

  absl::Status TakeTarget(const SourceMasters& masters) {
    absl::Status status = SuspendsExpiry() ? RestartIfExpiryHasResumed() : absl::OkStatus();
    if (!status.ok() || state_ == SlotLayout(masters)) return status;
    const bool must_be_empty = state_.empty() && !options_.replace;
    if (must_be_empty) {
      const auto is_empty = IsTargetEmpty(target_);
      if (!is_empty.ok()) return is_empty.status();
      if (!*is_empty) {
        return absl::FailedPreconditionError(
            "--follow needs an empty target; --replace deletes all its keys and functions first");
      }
    }
    if (SuspendsExpiry()) status = suspension_.Begin();
    if (status.ok() && !must_be_empty) status = DeleteAll();
    return status.ok() ? BeginCopy(masters) : status;
  }

  absl::Status DeleteAll() {
    absl::Status status = SetState(kStateRestarting);
    if (status.ok()) status = DeleteSlots(target_, SlotSet().set());
    return status.ok() ? target_.Ask(0, {"FUNCTION", "FLUSH"}).status() : status;
  }

  absl::Status BeginCopy(const SourceMasters& masters) {
    absl::Status status = SetState(SlotLayout(masters));
    return status.ok() ? RecordSource(target_, masters) : status;
  }

  absl::Status SetState(std::string_view state) {
    absl::Status status = WriteImportState(target_, state);
    if (status.ok()) state_ = state;
    return status;
  }

  absl::Status Finish() {
    absl::Status status = SetState(kStateFinishing);
    // From here on a second run follows no more writes, so the source must not take any.
    if (pause_.has_value()) pause_->Keep();
    if (status.ok()) status = suspension_.End();
    if (status.ok()) status = SetState("");
    if (status.ok())
      reporter_.Say(fmt::format("switched over: point the clients to {}", options_.address));
    return status;
  }

  absl::Status Verify() {
    const auto masters = source_.Survey();
    if (masters.ok()) WarnIfCutOff(*masters);
    return masters.ok() ? VerifyImport(source_, *masters, settings_, reporter_) : masters.status();
  }

  const LiveImportOptions& options_;
  RedisSource& source_;
  Reporter& reporter_;
  int heeded_requests_ = 0;  // of StopRequests: the one that asked for the switch-over
  const IsCancelled is_interrupted_;
  RetryingClient target_;
  ExpirySuspension suspension_;
  ShardSettings settings_;
  std::string state_;  // in the target
  std::optional<WriterPause> pause_;
};

absl::Status ImportLive(const LiveImportOptions& options, Reporter& reporter) {
  TlsOptions tls = options.source_tls;
  const auto url = ResolveRedisUrl(options.source, "source", kSourcePasswordVariable, &tls);
  if (!url.ok()) return url.status();
  RedisSource source(*url, tls);

  if (IsRedisUrl(options.address))
    return absl::InvalidArgumentError("the target is a HOST:PORT, not a URL");
  const auto address = ParseHostAndPort(options.address);
  if (!address.ok()) return address.status();
  const Connector connect = [&] { return ConnectWithQuorum(*address, options); };
  // A wrong address is not retried.
  if (absl::Status reached = connect().status(); !reached.ok()) return reached;
  return LiveImport(options, source, connect, reporter).Run();
}

}  // namespace

int RunLiveImport(const LiveImportOptions& options) {
  CountStopRequests();
  Reporter reporter;
  const absl::Status status = ImportLive(options, reporter);
  reporter.Clear();
  return status.ok() ? 0 : ReportFailure(status);
}

}  // namespace kindred

#include "mirror/live_export.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <set>
#include <utility>

#include "base/quoted.h"
#include "fmt/format.h"
#include "follow/redis_url.h"
#include "follow/stop_requests.h"
#include "follow/writer_pause.h"
#include "import/left_behind.h"
#include "mirror/mirror.h"
#include "mirror/verify_export.h"
#include "system/wall_clock.h"
#include "tools/interrupt.h"
#include "tools/progress.h"

namespace kindred {
namespace {

constexpr std::chrono::milliseconds kAttemptPause(300);
constexpr uint64_t kSingleCopyRetryMs = 60000;
constexpr uint64_t kQuietSourceMs = 1000;
// The news of a write can come late, so one alone does not prove that clients still write.
constexpr int kSwitchOverAttempts = 3;
constexpr uint64_t kLateNewsMs = 300;

bool MayPass(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsAborted(status);
}

class LiveExport {
 public:
  LiveExport(const LiveExportOptions& options, SourceCluster& cluster, RedisSource& target,
             LagDisplay& display)
      : options_(options),
        cluster_(cluster),
        target_(target),
        display_(display),
        is_interrupted_([this] { return StopRequests() > (has_followed_ ? 1 : 0); }),
        claim_{.other_data = options.replace  ? TargetClaim::OtherData::kDelete
                             : options.update ? TargetClaim::OtherData::kUpdate
                                              : TargetClaim::OtherData::kRefuse} {}

  absl::Status Run() {
    if (options_.verify && !options_.follow && !options_.replace && !options_.update)
      return OnlyVerify();
    absl::Status status = CheckSource();
    if (status.ok() && options_.pause_writers) status = WriterPause::Check(Writers());
    if (status.ok()) status = RunAttempts();
    if (!status.ok() && claim_.run != 0)
      display_.Say("The export has not finished. Run the same command to resume it.");
    return status;
  }

 private:
  absl::Status OnlyVerify() {
    RedisTarget target(target_, is_interrupted_);
    if (absl::Status status = target.Survey(); !status.ok()) return status;
    return VerifyExport(cluster_, target, Omissions(display_), options_.bytes_per_s,
                        is_interrupted_);
  }

  // During an import keys may be missing, and the target may be that import's source.
  absl::Status CheckSource() {
    RetryingClient source = cluster_.NewClient(is_interrupted_);
    const auto state = ReadImportState(source);
    if (!state.ok() || state->empty()) return state.status();
    return absl::FailedPreconditionError("the source has an unfinished import: finish that first");
  }

  // A target that has never been claimed is more likely a wrong address than one that restarts.
  absl::Status RunAttempts() {
    uint64_t deadline_ms = UINT64_MAX;
    do {
      Mirror mirror(cluster_, target_, {options_.bytes_per_s, options_.verify}, display_,
                    is_interrupted_);
      absl::Status status = mirror.CauseOf(Attempt(mirror));
      if (!MayPass(status) || claim_.run == 0 || SteadyTimeMs() > deadline_ms) return status;
      if (!options_.follow)
        deadline_ms = std::min(deadline_ms, SteadyTimeMs() + kSingleCopyRetryMs);
      if (status != std::exchange(last_failure_, status))
        display_.Say(fmt::format("{}; trying again", std::string(status.message())));
    } while (SleepUnlessCancelled(kAttemptPause, is_interrupted_));
    return absl::CancelledError("interrupted");
  }

  absl::Status Attempt(Mirror& mirror) {
    absl::Status status = mirror.Start(claim_);
    if (status.ok()) status = NameWhatIsMissing(mirror).status();
    if (!status.ok()) return status;
    if (!options_.follow) return CopyOnce(mirror);
    status = Follow(mirror);
    if (!status.ok()) return status;
    if (is_interrupted_()) return absl::CancelledError("interrupted");
    display_.Say("copying the last changes; another Ctrl-C pauses the export");
    return options_.pause_writers ? SwitchOverWithPause(mirror) : SwitchOver(mirror);
  }

  absl::Status CopyAll(Mirror& mirror) {
    const auto keys = mirror.CopyAll();
    if (keys.ok() && !mirror.has_seen_write())
      display_.Say("copied " + Counted(*keys, "key", "keys"));
    return keys.status();
  }

  absl::Status CopyOnce(Mirror& mirror) {
    mirror.ExpectQuiet(true);
    absl::Status status = CopyAll(mirror);
    if (status.ok()) status = mirror.Complete();
    if (!status.ok()) return status;
    if (mirror.has_seen_write()) {
      return absl::FailedPreconditionError(
          "clients write to the source, so one copy cannot be exact; stop them, or use --follow");
    }
    status = CheckCopy(mirror);
    return status.ok() ? Release(mirror) : status;
  }

  absl::Status Follow(Mirror& mirror) {
    absl::Status status = CopyAll(mirror);
    if (!status.ok() || StopRequests() > 0) return status;
    has_followed_ = true;
    last_failure_ = absl::OkStatus();
    display_.Say(FollowingText(options_.pause_writers));
    return mirror.FollowUntil([] { return StopRequests() > 0; });
  }

  absl::Status SwitchOver(Mirror& mirror) {
    display_.Say("the switch-over will take " + mirror.SwitchOverEstimate());
    for (int attempt = 0; attempt < kSwitchOverAttempts; ++attempt) {
      mirror.ExpectQuiet(false);
      absl::Status status = mirror.CatchUp(kLateNewsMs);
      mirror.ExpectQuiet(true);
      if (status.ok()) status = mirror.CatchUp(kQuietSourceMs);
      if (status.ok()) status = mirror.Complete();
      if (status.ok() && !mirror.has_seen_write()) status = CheckCopy(mirror);
      if (status.ok()) status = mirror.CatchUp(0);
      if (!status.ok()) return status;
      if (!mirror.has_seen_write()) return Release(mirror);
    }
    return absl::CancelledError("clients still write to the source");
  }

  // Whatever may fail comes before the refusal, so that clients notice only a delay if it does.
  absl::Status SwitchOverWithPause(Mirror& mirror) {
    absl::Status status = mirror.PrepareSwitchOver();
    if (status.ok()) status = CheckHoldsAll(mirror);
    if (!status.ok()) return status;
    display_.Say("the pause will take " + mirror.SwitchOverEstimate());
    WriterPause pause(Writers(), [this](std::string_view line) { display_.Say(line); });
    status = pause.Pause();
    if (status.ok()) status = options_.verify ? mirror.Complete() : mirror.CatchUp(0);
    if (status.ok()) status = CheckCopy(mirror);
    if (status.ok()) status = pause.Refuse();
    if (status.ok()) status = mirror.Complete();
    if (status.ok()) status = CheckOmissions(mirror);
    if (status.ok()) status = Release(mirror);
    if (status.ok()) pause.Keep();
    status = mirror.CauseOf(status);
    if (!MayPass(status)) return status;
    // Another pause would come at a time that nobody has chosen.
    return absl::FailedPreconditionError(std::string(status.message()));
  }

  WriterPause::Source Writers() {
    return {{{options_.address, [this] { return cluster_.Connect(); }}}, /*is_kindred=*/true};
  }

  absl::Status CheckOmissions(Mirror& mirror) const {
    if (mirror.omissions().size() == 0 || options_.skip_unknown) return absl::OkStatus();
    return absl::FailedPreconditionError(OmissionsText(mirror) + "; --skip-unknown accepts that");
  }

  static std::string OmissionsText(Mirror& mirror) {
    return fmt::format("keys and libraries that the target cannot hold whole: {}",
                       mirror.omissions().size());
  }

  absl::Status CheckHoldsAll(Mirror& mirror) {
    if (absl::Status status = CheckOmissions(mirror); !status.ok()) return status;
    const auto lacks_index = NameWhatIsMissing(mirror);
    if (!lacks_index.ok()) return lacks_index.status();
    if (*lacks_index && !options_.skip_unknown) {
      return absl::FailedPreconditionError(
          "the target lacks a search index; --skip-unknown accepts that");
    }
    return absl::OkStatus();
  }

  absl::Status CheckCopy(Mirror& mirror) {
    display_.Hide();
    if (absl::Status status = CheckHoldsAll(mirror); !status.ok() || !options_.verify)
      return status;
    return VerifyExport(cluster_, mirror.target(), mirror.omissions(), options_.bytes_per_s,
                        is_interrupted_);
  }

  absl::Status Release(Mirror& mirror) {
    display_.Hide();
    if (mirror.omissions().size() > 0) display_.Say(OmissionsText(mirror));
    return mirror.target().Release();
  }

  // Users, settings and search indexes. Returns whether the target lacks one of the last. A user
  // who may not list the indexes gets no note.
  absl::StatusOr<bool> NameWhatIsMissing(Mirror& mirror) {
    RetryingClient& target = mirror.target().reader(0);
    auto lines = NameWhatIsLeftBehind(mirror.source(), target);
    if (!lines.ok()) return lines.status();
    const size_t without_indexes = lines->size();
    for (int64_t db = 0; db < kTargetDatabases; ++db) {
      const auto indexes = mirror.source().Ask(db, {"FT._LIST"}, "");
      if (!indexes.ok()) return indexes.status();
      for (const redisReply* name : ElementsIn(**indexes)) {
        const bool has_databases = !mirror.target().facts().node_id.empty();
        const auto present = target.Ask(has_databases ? db : 0, {"FT._LIST"}, "");
        if (!present.ok()) return present.status();
        const auto is_it = [name](const redisReply* each) {
          return StringIn(*each) == StringIn(*name);
        };
        if (std::ranges::any_of(ElementsIn(**present), is_it)) continue;
        lines->push_back(
            fmt::format("the search index {} of database {} is not copied: create it in the target",
                        Quoted(StringIn(*name)), db));
      }
    }
    for (const std::string& line : *lines) {
      if (noted_.insert(line).second) display_.Say(line);
    }
    return lines->size() > without_indexes;
  }

  const LiveExportOptions& options_;
  SourceCluster& cluster_;
  RedisSource& target_;
  LagDisplay& display_;
  std::atomic<bool> has_followed_{false};  // From then on, the first Ctrl-C switches over.
  const IsCancelled is_interrupted_;
  TargetClaim claim_;
  absl::Status last_failure_;
  std::set<std::string> noted_;
};

absl::Status ExportLive(const LiveExportOptions& options, LagDisplay& display) {
  TlsOptions tls = options.target_tls;
  const auto url = ResolveRedisUrl(options.url, "target", "KINDRED_TARGET_AUTH", &tls);
  if (!url.ok()) return url.status();
  const auto address = ParseHostAndPort(options.address);
  if (IsRedisUrl(options.address) || !address.ok())
    return absl::InvalidArgumentError(
        "an export to a running Redis needs a HOST:PORT as its source");
  SourceCluster cluster(*address, options.source);
  cluster.set_on_unreachable([&display](std::string_view line) { display.Say(line); });
  // A wrong address is not retried.
  if (absl::Status reached = cluster.Connect().status(); !reached.ok()) return reached;
  RedisSource target(*url, tls, "target");
  absl::Status status = LiveExport(options, cluster, target, display).Run();
  if (status.ok() && options.follow)
    display.Say(fmt::format("switched over: point the clients to {}:{}", url->address.host,
                            url->address.port));
  return status;
}

}  // namespace

int RunLiveExport(const LiveExportOptions& options) {
  CountStopRequests();
  LagDisplay display;
  const absl::Status status = ExportLive(options, display);
  display.Hide();
  return status.ok() ? 0 : ReportFailure(status);
}

}  // namespace kindred

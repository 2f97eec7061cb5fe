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
#include "mirror/mirror.h"
#include "mirror/verify_export.h"
#include "system/wall_clock.h"
#include "tools/interrupt.h"

namespace kindred {
namespace {

constexpr int kExportTargetTimeoutMs = 60000;
constexpr std::chrono::milliseconds kAttemptPause(300);
constexpr uint64_t kSingleCopyRetryMs = 60000;
constexpr uint64_t kQuietSourceMs = 1000;
// The news of a write can come late, so one alone does not prove that clients still write.
constexpr int kSwitchOverAttempts = 3;
constexpr uint64_t kLateNewsMs = 300;

class LiveExport {
 public:
  LiveExport(const LiveExportOptions& options, SourceCluster& cluster, Connector connect_target,
             LagDisplay& display)
      : options_(options),
        cluster_(cluster),
        connect_target_(std::move(connect_target)),
        display_(display),
        is_interrupted_([this] { return StopRequests() > (has_followed_ ? 1 : 0); }),
        claim_{.may_replace = options.replace} {}

  absl::Status Run() {
    if (options_.verify && !options_.follow && !options_.replace) return OnlyVerify();
    absl::Status status = CheckSource();
    if (status.ok()) status = RunAttempts();
    if (!status.ok() && claim_.run != 0)
      display_.Say("The export has not finished. Run the same command to resume it.");
    return status;
  }

 private:
  absl::Status OnlyVerify() {
    RedisTarget target(connect_target_, is_interrupted_);
    if (absl::Status status = target.Survey(); !status.ok()) return status;
    return VerifyExport(cluster_, target, DatabaseSet().set(), Omissions(display_),
                        options_.bytes_per_s, is_interrupted_);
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
      Mirror mirror(cluster_, connect_target_, options_.bytes_per_s, display_, is_interrupted_);
      absl::Status status = mirror.CauseOf(Attempt(mirror));
      const bool may_pass = absl::IsUnavailable(status) || absl::IsAborted(status);
      if (!may_pass || claim_.run == 0 || SteadyTimeMs() > deadline_ms) return status;
      if (!options_.follow)
        deadline_ms = std::min(deadline_ms, SteadyTimeMs() + kSingleCopyRetryMs);
      if (status != std::exchange(last_failure_, status))
        display_.Say(fmt::format("{}; trying again", std::string(status.message())));
    } while (SleepUnlessCancelled(kAttemptPause, is_interrupted_));
    return absl::CancelledError("interrupted");
  }

  absl::Status Attempt(Mirror& mirror) {
    absl::Status status = mirror.Start(claim_);
    if (status.ok()) status = NameIndexesAndUsers(mirror);
    if (!status.ok()) return status;
    if (options_.follow) {
      if (StopRequests() == 0) status = Follow(mirror);
      if (status.ok()) status = SwitchOver(mirror);
      if (status.ok()) status = NameIndexesAndUsers(mirror);
    } else {
      status = CopyOnce(mirror);
    }
    if (!status.ok()) return status;
    if (lacks_index_ && !options_.skip_unknown)
      return absl::FailedPreconditionError(
          "the target lacks a search index; --skip-unknown accepts that");
    display_.Hide();
    return mirror.target().Release();
  }

  absl::Status CopyOnce(Mirror& mirror) {
    mirror.ExpectQuiet(true);
    absl::Status status = CopyForTheLastTime(mirror);
    if (!status.ok() || !mirror.has_seen_write()) return status;
    return absl::FailedPreconditionError(
        "clients write to the source, so one copy cannot be exact; stop them, or use --follow");
  }

  absl::Status Follow(Mirror& mirror) {
    const auto keys = mirror.CopyAll(/*is_last=*/false);
    if (!keys.ok()) return keys.status();
    has_followed_ = true;
    last_failure_ = absl::OkStatus();
    display_.Say(fmt::format("copied {} keys", *keys));
    display_.Say("following; to switch over, stop all writes to the source and press Ctrl-C");
    return mirror.FollowUntil([] { return StopRequests() > 0; });
  }

  absl::Status SwitchOver(Mirror& mirror) {
    if (is_interrupted_()) return absl::CancelledError("interrupted");
    display_.Say("copying all keys for the last time; another Ctrl-C pauses the export");
    for (int attempt = 0; attempt < kSwitchOverAttempts; ++attempt) {
      mirror.ExpectQuiet(false);
      absl::Status status = mirror.CatchUp(kLateNewsMs);
      mirror.ExpectQuiet(true);
      if (status.ok()) status = mirror.CatchUp(kQuietSourceMs);
      if (status.ok() && !mirror.has_seen_write()) status = CopyForTheLastTime(mirror);
      if (status.ok()) status = mirror.CatchUp(0);
      if (!status.ok() || !mirror.has_seen_write()) return status;
    }
    return absl::CancelledError("clients still write to the source");
  }

  absl::Status CopyForTheLastTime(Mirror& mirror) {
    const auto keys = mirror.CopyAll(/*is_last=*/true);
    if (!keys.ok() || mirror.has_seen_write()) return keys.status();
    display_.Hide();
    display_.Say(fmt::format("copied {} keys", *keys));
    if (const size_t omitted = mirror.omissions().size(); omitted > 0) {
      const std::string what =
          fmt::format("keys and libraries that the target cannot hold whole: {}", omitted);
      if (!options_.skip_unknown)
        return absl::FailedPreconditionError(what + "; --skip-unknown accepts that");
      display_.Say(what);
    }
    if (!options_.verify) return absl::OkStatus();
    return VerifyExport(cluster_, mirror.target(), mirror.databases(), mirror.omissions(),
                        options_.bytes_per_s, is_interrupted_);
  }

  // A user who may not list them gets no note.
  absl::Status NameIndexesAndUsers(Mirror& mirror) {
    RetryingClient& source = mirror.source();
    lacks_index_ = false;
    for (int64_t db = 0; db < kTargetDatabases; ++db) {
      const auto indexes = source.Ask(db, {"FT._LIST"}, "");
      if (!indexes.ok()) return indexes.status();
      for (const redisReply* name : ElementsIn(**indexes)) {
        if (absl::Status status = CheckIndex(mirror, db, StringIn(*name)); !status.ok())
          return status;
      }
    }
    const auto users = source.Ask(0, {"ACL", "USERS"}, "");
    if (!users.ok()) return users.status();
    for (const redisReply* name : ElementsIn(**users)) {
      if (StringIn(*name) != "default") NoteNotCopied("user " + Quoted(StringIn(*name)));
    }
    return absl::OkStatus();
  }

  absl::Status CheckIndex(Mirror& mirror, int64_t db, std::string_view name) {
    const auto present = mirror.target().reader().Ask(0, {"FT._LIST"}, "");
    if (!present.ok()) return present.status();
    const auto is_it = [name](const redisReply* each) { return StringIn(*each) == name; };
    if (std::ranges::any_of(ElementsIn(**present), is_it)) return absl::OkStatus();
    NoteNotCopied(fmt::format("search index {} of database {}", Quoted(name), db));
    lacks_index_ = true;
    return absl::OkStatus();
  }

  void NoteNotCopied(const std::string& what) {
    if (noted_.insert(what).second)
      display_.Say(fmt::format("the {} is not copied: create it in the target", what));
  }

  const LiveExportOptions& options_;
  SourceCluster& cluster_;
  const Connector connect_target_;
  LagDisplay& display_;
  std::atomic<bool> has_followed_{false};  // From then on, the first Ctrl-C switches over.
  const IsCancelled is_interrupted_;
  TargetClaim claim_;
  absl::Status last_failure_;
  std::set<std::string> noted_;
  bool lacks_index_ = false;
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
  // A wrong address is not retried.
  if (absl::Status reached = cluster.Connect().status(); !reached.ok()) return reached;
  const Connector connect = [&] {
    return RedisClient::Connect(url->address, kExportTargetTimeoutMs, tls, url->credentials);
  };
  absl::Status status = LiveExport(options, cluster, connect, display).Run();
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

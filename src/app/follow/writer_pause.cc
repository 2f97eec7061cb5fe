#include "follow/writer_pause.h"

#include <chrono>

#include "absl/strings/str_join.h"
#include "fmt/format.h"
#include "system/wall_clock.h"

namespace kindred {
namespace {

constexpr const char* kMinReplicas = "min-replicas-to-write";
constexpr const char* kMaxReplicaLag = "min-replicas-max-lag";  // 0 turns the other one off
constexpr const char* kUnreachableReplicas = "1000000";
constexpr const char* kPauseLeaseMs = "10000";
constexpr std::chrono::milliseconds kRenewPauseEvery(2000);

absl::StatusOr<ReplyList> RunOnce(const Connector& connect,
                                  const std::vector<CommandWords>& commands) {
  auto client = connect();
  if (!client.ok()) return client.status();
  auto replies = AskAll(*client, commands);
  for (size_t i = 0; replies.ok() && i < commands.size(); ++i) {
    // A Kindred that misses a node has acted at the others, without which that takes no write.
    if (commands[i][0] == "CLIENT" && StringIn(*(*replies)[i]).starts_with("TRYAGAIN")) continue;
    if (absl::Status error = ErrorFrom(client->name(), *(*replies)[i]); !error.ok()) return error;
  }
  return replies;
}

absl::Status TellAllServers(const WriterPause::Source& source, const CommandWords& command) {
  absl::Status status;
  for (const WriterPause::Server& server : source.servers)
    status.Update(RunOnce(server.connect, {command}).status());
  return status;
}

CommandWords PauseWritesFor(const char* ms) { return {"CLIENT", "PAUSE", ms, "WRITE"}; }

}  // namespace

absl::Status WriterPause::Check(const Source& source) {
  const Connector& connect = source.servers.front().connect;
  const auto settings =
      RunOnce(connect, {source.is_kindred ? CommandWords{"KINDRED", "WRITES"}
                                          : CommandWords{"CONFIG", "GET", kMinReplicas}});
  absl::Status status = settings.status();
  if (status.ok()) {
    const redisReply& present = *settings->front();
    std::vector<CommandWords> probes = {{"CLIENT", "KILL", "ADDR", "0.0.0.0:0"},
                                        PauseWritesFor("0")};
    if (source.is_kindred) {
      probes.push_back({"KINDRED", "WRITES", StringIn(present) == "refused" ? "REFUSE" : "ALLOW"});
      probes.push_back({"ACL", "USERS"});
    } else {
      probes.push_back(
          {"CONFIG", "SET", kMinReplicas, std::string(StringIn(FieldIn(present, kMinReplicas)))});
    }
    status = RunOnce(connect, probes).status();
  }
  if (!absl::IsFailedPrecondition(status)) return status;
  return absl::FailedPreconditionError("the source does not allow --pause-writers: " +
                                       std::string(status.message()));
}

WriterPause::~WriterPause() {
  if (begun_ms_ == 0) return;
  renewer_ = {};
  bool has_undone = true;
  for (const auto& [server, undo] : refusing_) {
    if (RunOnce(server->connect, {undo}).ok()) continue;
    has_undone = false;
    say_(fmt::format("{} may still refuse writes; this allows them: {}", server->name,
                     absl::StrJoin(undo, " ")));
  }
  const bool has_unpaused = TellAllServers(source_, {"CLIENT", "UNPAUSE"}).ok();
  if (has_undone)
    say_(has_unpaused
             ? "not switched over: the source takes writes again"
             : "not switched over: the source may still be paused, which CLIENT UNPAUSE ends");
}

absl::Status WriterPause::Pause() {
  begun_ms_ = SteadyTimeMs();
  absl::Status status = TellAllServers(source_, PauseWritesFor(kPauseLeaseMs));
  if (!status.ok()) return status;
  say_("the source's writers are paused");
  renewer_ = std::jthread([this](const std::stop_token& stop) {
    while (SleepUnlessCancelled(kRenewPauseEvery, [&stop] { return stop.stop_requested(); }))
      TellAllServers(source_, PauseWritesFor(kPauseLeaseMs)).IgnoreError();
  });
  return status;
}

absl::Status WriterPause::Refuse() {
  absl::Status status;
  for (const Server& server : source_.servers) {
    if (status.ok()) status = source_.is_kindred ? RefuseAtKindred(server) : RefuseAtRedis(server);
  }
  return status;
}

// CLIENT KILL reaches all nodes if it names a user.
absl::Status WriterPause::RefuseAtKindred(const Server& server) {
  refusing_.push_back({&server, {"KINDRED", "WRITES", "ALLOW"}});
  const auto replies = RunOnce(server.connect, {{"KINDRED", "WRITES", "REFUSE"}, {"ACL", "USERS"}});
  if (!replies.ok()) return replies.status();
  std::vector<CommandWords> kills;
  for (const redisReply* user : ElementsIn(*replies->back()))
    kills.push_back({"CLIENT", "KILL", "USER", std::string(StringIn(*user))});
  return RunOnce(server.connect, kills).status();
}

absl::Status WriterPause::RefuseAtRedis(const Server& server) {
  const auto settings = RunOnce(server.connect, {{"CONFIG", "GET", "min-replicas-*"}});
  if (!settings.ok()) return settings.status();
  const std::string before(StringIn(FieldIn(*settings->front(), kMinReplicas)));
  std::vector<CommandWords> commands = {{"CONFIG", "SET", kMinReplicas, kUnreachableReplicas},
                                        {"CLIENT", "KILL", "TYPE", "NORMAL"},
                                        {"CLIENT", "KILL", "TYPE", "PUBSUB"}};
  if (StringIn(FieldIn(*settings->front(), kMaxReplicaLag)) == "0")
    commands.insert(commands.begin(), CommandWords{"CONFIG", "SET", kMaxReplicaLag, "10"});
  // A run that was killed may have left its own value.
  refusing_.push_back(
      {&server, {"CONFIG", "SET", kMinReplicas, before == kUnreachableReplicas ? "0" : before}});
  return RunOnce(server.connect, commands).status();
}

void WriterPause::Keep() {
  renewer_ = {};
  say_(fmt::format("writes were paused for {:.1f} s",
                   static_cast<double>(SteadyTimeMs() - std::exchange(begun_ms_, 0)) / 1000));
  TellAllServers(source_, {"CLIENT", "UNPAUSE"}).IgnoreError();  // It ends by itself, too.
  say_(fmt::format("the source has disconnected its clients, and refuses writes until {}",
                   source_.is_kindred
                       ? "KINDRED WRITES ALLOW"
                       : "a restart, or CONFIG SET min-replicas-to-write 0 at each master"));
}

absl::Status CheckTakesWrites(RetryingClient& target) {
  const CommandWords questions[] = {{"CONFIG", "GET", kMinReplicas}, {"KINDRED", "WRITES"}};
  const auto replies = target.Run(0, questions, "");
  if (!replies.ok()) return replies.status();
  const bool is_kindred = StringIn(*replies->back()) == "refused";
  if (!is_kindred && StringIn(FieldIn(*replies->front(), kMinReplicas)) != kUnreachableReplicas)
    return absl::OkStatus();
  return absl::FailedPreconditionError(fmt::format(
      "the target refuses writes since a switch-over; see that no client writes to it, and run {}",
      is_kindred ? "KINDRED WRITES ALLOW" : "CONFIG SET min-replicas-to-write 0 at each master"));
}

std::string_view FollowingText(bool pauses_writers) {
  return pauses_writers
             ? "following; to pause the source's writers and switch over, press Ctrl-C"
             : "following; to switch over, stop all writes to the source and press Ctrl-C";
}

std::string AboutSeconds(uint64_t ms) { return fmt::format("about {} s", ms / 1000 + 1); }

}  // namespace kindred

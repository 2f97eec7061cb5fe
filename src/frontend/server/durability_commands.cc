// SAVE, BGSAVE, BGREWRITEAOF, LASTSAVE, WAIT, WAITAOF, SHUTDOWN: what is said about writes that are
// durable here before they are answered. An RDB file is saved only on request.
#include <memory>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/number.h"
#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "resp/errors.h"
#include "server/arguments.h"
#include "server/command_families.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

constexpr std::string_view kSaveInProgress = "ERR Background save already in progress";
constexpr std::string_view kNoDbFileName = "ERR dbfilename is empty, so no file can be saved";

// Null: no file is configured.
RdbSaver* FileSaverOf(Session& session) {
  RdbSaver* saver = session.server().saver();
  return saver != nullptr && saver->has_file() ? saver : nullptr;
}

// A node restarts from its log and not from the file, so what is saved has to be synced there too.
// A commit that changes `meta` is synced whatever appendfsync says, and with it all earlier ones.
void SyncLogForSave(Session& session, uint64_t now_ms) {
  if (session.server().config().fsync() == "always") return;
  std::string when;
  ByteWriter(&when).U64(now_ms);
  Batch batch;
  batch.Put(Column::kMeta, "saved", std::move(when));
  session.HoldReplyUntil(session.server().shared().store().Commit(std::move(batch)));
}

// Returns the error for the client; empty if the save has begun.
std::string_view StartSave(Session& session, RdbSaver::Job job, uint64_t now_ms) {
  RdbSaver* saver = FileSaverOf(session);
  if (saver == nullptr) return kNoDbFileName;
  std::shared_ptr<BytePipe> pipe = job.reply;
  if (!saver->Start(std::move(job))) return kSaveInProgress;
  SyncLogForSave(session, now_ms);
  if (pipe != nullptr) session.ReplyFrom(std::move(pipe));
  return {};
}

void Save(Session& session, Args, ReplyWriter& reply, uint64_t now_ms) {
  const std::string_view error =
      StartSave(session, {.reply = std::make_shared<BytePipe>()}, now_ms);
  if (!error.empty()) reply.Error(error);
}

void BgSave(Session& session, Args args, ReplyWriter& reply, uint64_t now_ms) {
  const bool schedule = args.size() == 2 && SameWord(args[1], "schedule");
  RdbSaver* saver = FileSaverOf(session);
  if (args.size() == 2 && SameWord(args[1], "cancel")) {
    if (saver != nullptr && saver->CancelSave()) return reply.Simple("Background saving cancelled");
    return reply.Error("ERR Background saving is currently not in progress or scheduled");
  }
  if (args.size() != 1 && !schedule) return reply.Error(kSyntax);
  const std::string_view error = StartSave(session, {}, now_ms);
  error.empty() ? reply.Simple("Background saving started") : reply.Error(error);
}

void BgRewriteAof(Session&, Args, ReplyWriter& reply, uint64_t) {
  reply.Simple("Background append only file rewriting started");
}

void LastSave(Session& session, Args, ReplyWriter& reply, uint64_t) {
  const RdbSaver* saver = session.server().saver();
  reply.Integer(saver == nullptr ? 0 : static_cast<int64_t>(saver->figures().last_save_s));
}

// How many replicas beside one have each write that was answered: W - 1. It is no use to wait until
// there are more, as nobody tells this node about those.
int64_t ReplicasOfWrites(Session& session) {
  const ClusterView& view = session.node().view();
  const Level& level = session.consistency().write;
  uint32_t copies = level.Of(view.replicas());
  for (uint32_t vnode = 0; level.IsLocalQuorum() && vnode < view.topology().vnode_count();
       ++vnode) {
    if (const ReplicaSet* site = view.LocalReplicasOf(vnode))
      copies = std::min(copies, site->Majority());
  }
  return std::max<int64_t>(0, int64_t{copies} - 1);
}

void Wait(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  int64_t wanted = 0;
  uint64_t timeout_ms = 0;
  if (!ExpectInteger(args[1], &wanted, reply)) return;
  if (!ExpectTimeoutMs(args[2], &timeout_ms, reply)) return;
  reply.Integer(ReplicasOfWrites(session));
}

void WaitAof(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  int64_t local = 0;
  uint64_t timeout_ms = 0;
  if (!ExpectInteger(args[1], &local, reply)) return;
  if (local < 0 || local > 1) return reply.Error(kNotZeroOrOne);
  const std::optional<int64_t> replicas = ParseInt64(args[2]);
  if (!replicas || *replicas < 0) return reply.Error(kNotPositive);
  if (!ExpectTimeoutMs(args[3], &timeout_ms, reply)) return;
  const bool synced = session.server().config().fsync() == "always";
  reply.Array(2);
  reply.Integer(synced ? 1 : 0);
  reply.Integer(synced ? ReplicasOfWrites(session) : 0);
}

struct ShutdownOptions {
  bool save = false;
  bool no_save = false;
  bool now = false;
  bool force = false;
  bool abort = false;
};

bool ParseShutdown(Args args, ShutdownOptions* options) {
  for (std::string_view word : args.subspan(1)) {
    if (SameWord(word, "save")) {
      options->save = true;
    } else if (SameWord(word, "nosave")) {
      options->no_save = true;
    } else if (SameWord(word, "now")) {
      options->now = true;
    } else if (SameWord(word, "force")) {
      options->force = true;
    } else if (SameWord(word, "abort")) {
      options->abort = true;
    } else {
      return false;
    }
  }
  const bool others = options->save || options->no_save || options->now || options->force;
  return !(options->save && options->no_save) && !(options->abort && others);
}

// The end of the connection is the answer. As in Redis, a node that is loading saves nothing, and
// one that cannot save keeps running unless it is forced.
void Shutdown(Session& session, Args args, ReplyWriter& reply, uint64_t now_ms) {
  ShutdownOptions options;
  if (!ParseShutdown(args, &options)) return reply.Error(kSyntax);
  if (options.abort) return reply.Error(kNoShutdown);
  Host& host = session.server().host();
  if (options.save && !session.server().loading().is_active()) {
    const auto stop = [&host, force = options.force](bool is_saved) {
      if (is_saved || force) host.Stop();
      return is_saved || force;
    };
    const std::string_view error =
        StartSave(session, {.reply = std::make_shared<BytePipe>(), .on_end = stop}, now_ms);
    if (error.empty()) return;
    if (!options.force) return reply.Error(error);
  }
  host.Stop();
  session.CloseWhenAnswered();
}

constexpr uint32_t kAdminFlags = kFlagNoAsyncLoading | kFlagAdmin | kFlagNoScript;
constexpr std::string_view kWaitTips = "request_policy:all_shards response_policy:agg_min";

constexpr SessionCommand kDurabilityCommands[] = {
    {.row = {.name = "save",
             .arity = 1,
             .flags = kAdminFlags | kFlagNoMulti,
             .summary = "Writes the keys of the whole cluster into an RDB file.",
             .since = "1.0.0",
             .group = "server",
             .complexity = "O(N) for N stored keys"},
     .run = Save,
     .after_all = true},
    {.row = {.name = "bgsave",
             .arity = -1,
             .flags = kAdminFlags,
             .summary = "Starts writing the keys of the whole cluster into an RDB file.",
             .since = "1.0.0",
             .group = "server",
             .complexity = "O(1)",
             .arguments = "[operation=SCHEDULE|CANCEL]"},
     .run = BgSave,
     .after_all = true},
    {.row = {.name = "bgrewriteaof",
             .arity = 1,
             .flags = kAdminFlags,
             .summary = "Has no effect, as Kindred has no AOF.",
             .since = "1.0.0",
             .group = "server",
             .complexity = "O(1)"},
     .run = BgRewriteAof},
    {.row = {.name = "lastsave",
             .arity = 1,
             .flags = kFlagLoading | kFlagStale | kFlagFast,
             .acl = kAclAdmin | kAclDangerous,
             .summary = "Tells when the RDB file was last written.",
             .since = "1.0.0",
             .group = "server",
             .complexity = "O(1)",
             .tips = "nondeterministic_output"},
     .run = LastSave,
     .audit = AuditAsRead},
    {.row = {.name = "wait",
             .arity = 3,
             .acl = kAclConnection,
             .summary = "Tells at once how many further replicas have each acknowledged write.",
             .since = "3.0.0",
             .group = "generic",
             .complexity = "O(1)",
             .arguments = "numreplicas:integer timeout:integer",
             .tips = kWaitTips},
     .run = Wait,
     .after_all = true},
    {.row = {.name = "waitaof",
             .arity = 4,
             .acl = kAclConnection,
             .summary = "Tells at once how many nodes have synced each acknowledged write.",
             .since = "7.2.0",
             .group = "generic",
             .complexity = "O(1)",
             .arguments = "numlocal:integer numreplicas:integer timeout:integer",
             .tips = kWaitTips},
     .run = WaitAof,
     .after_all = true},
    {.row = {.name = "shutdown",
             .arity = -1,
             .flags = kFlagAdmin | kFlagNoScript | kFlagLoading | kFlagStale | kFlagNoMulti |
                      kFlagAllowBusy,
             .summary = "Stops this node cleanly. Its data is kept.",
             .since = "1.0.0",
             .group = "server",
             .complexity = "That of finishing the requests in flight, and of saving",
             .arguments = "[save-selector=NOSAVE|SAVE] [NOW] [FORCE] [ABORT]"},
     .run = Shutdown,
     .after_all = true},
};

}  // namespace

std::span<const SessionCommand> DurabilityCommands() { return kDurabilityCommands; }

}  // namespace kindred

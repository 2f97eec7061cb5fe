// KINDRED SNAPSHOT, and as much of REPLCONF and SYNC as redis-cli needs to fetch RDB files.
#include <memory>

#include "absl/strings/numbers.h"
#include "acl/acl_check.h"
#include "base/number.h"
#include "clients/cluster_client.h"
#include "command/handler_tools.h"
#include "indexing/indexes.h"
#include "resp/errors.h"
#include "server/command_families.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

constexpr std::string_view kSyncIsForFiles =
    "ERR SYNC serves only redis-cli --rdb and --cluster backup; Kindred cannot be the master of a "
    "Redis";
constexpr std::string_view kSyncInProgress = "ERR another client is receiving an RDB file";

void ReplConf(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  if (args.size() % 2 == 0) return reply.Error(kSyntax);
  Session::SyncOptions& options = session.sync_options();
  for (size_t i = 1; i < args.size(); i += 2) {
    if (SameWord(args[i], "capa")) {
      options.knows_end_mark = options.knows_end_mark || SameWord(args[i + 1], "eof");
    } else if (SameWord(args[i], "rdb-filter-only") && SameWord(args[i + 1], "functions")) {
      options.only_functions = true;
    } else if (!SameWord(args[i], "rdb-only")) {
      options.is_replica = options.is_replica || SameWord(args[i], "listening-port");
      return reply.Error(kSyncIsForFiles);
    }
  }
  reply.Simple("OK");
}

void SyncRdb(Session& session, Args, ReplyWriter& reply, uint64_t) {
  using What = RdbSaver::Job::What;
  const Session::SyncOptions& options = session.sync_options();
  RdbSaver* saver = session.server().saver();
  if (saver == nullptr || options.is_replica) return reply.Error(kSyncIsForFiles);
  const auto pipe = std::make_shared<BytePipe>();
  RdbSaver::Job job{options.only_functions ? What::kStreamOfFunctions : What::kStream, pipe,
                    options.knows_end_mark};
  // --cluster backup sends no REPLCONF, and asks each master. --rdb gets all keys on any port.
  if (!options.knows_end_mark && session.cluster_client() != nullptr)
    job.slots = session.cluster_client()->SlotsOfBackup(session.node().view());
  if (!saver->Start(std::move(job))) return reply.Error(kSyncInProgress);
  session.ReplyFrom(pipe);
}

const CommandRow& SyncRowOf(Session& session) { return *session.server().commands().Find("sync"); }

// It reads every key, whatever the user's patterns. So does SYNC, which an ACL may already deny.
bool MayTakeSnapshots(Session& session, Args args) {
  return session.user().MayRun(SyncRowOf(session), args.first(1), session.db());
}

const CommandRow* SnapshotAtNode(Session& session, Args args) {
  const bool is_local = SameWord(args[2], "done") || SameWord(args[2], "indexes") ||
                        SameWord(args[2], "restored") || SameWord(args[2], "history") ||
                        SameWord(args[2], "tried");
  return MayTakeSnapshots(session, args) && !is_local ? &kSnapshotRow : nullptr;
}

// The commands that define all search indexes and aliases, in RESP.
std::string IndexScript(const Catalogs& catalogs, const DatabaseMap& databases) {
  std::string script;
  const auto add = [&script](const std::vector<std::string>& command) {
    ReplyWriter out(&script, 2);
    out.Array(command.size());
    for (const std::string& word : command) out.Bulk(word);
  };
  for (uint8_t db = 0; db < kDatabases; ++db) {
    const search::Catalog& catalog = catalogs[databases.Stored(db)];
    if (!catalog.empty()) add({"SELECT", std::to_string(db)});
    for (const auto& index : catalog.indexes()) add(index->command);
    for (const auto& [alias, name] : catalog.aliases()) add({"FT.ALIASUPDATE", alias, name});
  }
  return script;
}

// What the node does not run: the local forms, and all forms for a user who lacks the permission.
void SnapshotAtSession(Session& session, Args args, ReplyWriter& reply, uint64_t now_ms) {
  if (!MayTakeSnapshots(session, args)) {
    const CommandRow& sync = SyncRowOf(session);
    const AclVerdict verdict = CheckAcl(session.user().user(), sync, args.first(1), session.db());
    const std::string error = session.Deny(verdict, sync, args, now_ms);
    return reply.Error(verdict.denied == AclDenied::kCommand
                           ? "NOPERM a snapshot needs the permission to run the 'sync' command"
                           : error);
  }
  if (args.size() == 3 && SameWord(args[2], "indexes")) {
    return reply.Bulk(IndexScript(session.server().shared().indexes().Current()->catalogs,
                                  session.node().view().topology().databases()));
  }
  LastBackup& last = session.server().last_backup();
  if (args.size() == 3 && SameWord(args[2], "history")) {
    reply.Array(2);
    reply.Integer(static_cast<int64_t>(last.unix_s()));
    return reply.Bulk(last.restored() == 0 ? "" : std::to_string(last.restored()));
  }
  if (args.size() == 4 && SameWord(args[2], "restored")) {
    uint64_t checksum = 0;
    if (!absl::SimpleAtoi(std::string(args[3]), &checksum)) return reply.Error(kNotInteger);
    session.HoldReplyUntil(last.SetRestored(checksum));
    return reply.Simple("OK");
  }
  if (args.size() == 4 && SameWord(args[2], "tried")) {
    if (args[3] != "0" && args[3] != "1") return reply.Error(kSyntax);
    session.HoldReplyUntil(last.SetTried(args[3] == "1"));
    return reply.Simple("OK");
  }
  if (args.size() != 4 || !SameWord(args[2], "done")) return reply.Error(kSyntax);
  const int64_t unix_s = ParseInt64(args[3]).value_or(-1);
  if (unix_s < 0) return reply.Error(kNotInteger);
  session.HoldReplyUntil(last.Set(unix_s));
  reply.Simple("OK");
}

// A backup is recorded by its beginning and its end. Its pages are counted.
AuditedCall AuditSnapshot(const CommandTable& commands, Args words) {
  const bool is_step = SameWord(words[0], "begin") || SameWord(words[0], "done") ||
                       SameWord(words[0], "restored") || SameWord(words[0], "tried");
  return is_step ? AuditAsChange(commands, words) : AuditAsRead(commands, words.first(1));
}

constexpr SessionCommand kSnapshotCommands[] = {
    {.row = {.name = "replconf",
             .arity = -1,
             .flags = kFlagAdmin | kFlagNoScript | kFlagLoading | kFlagStale | kFlagAllowBusy,
             .summary = "Takes the options that redis-cli --rdb sends before SYNC.",
             .since = "3.0.0",
             .group = "server",
             .complexity = "O(1)",
             .is_internal = true},
     .run = ReplConf,
     .audit = AuditAsRead},
    {.row = {.name = "sync",
             .arity = 1,
             .flags = kFlagNoAsyncLoading | kFlagAdmin | kFlagNoScript | kFlagNoMulti,
             .summary = "Sends an RDB file to redis-cli --rdb or --cluster backup.",
             .since = "1.0.0",
             .group = "server"},
     .run = SyncRdb,
     .after_all = true},
    {.row = {.name = "kindred|snapshot",
             .arity = -3,
             .flags = kFlagAdmin | kFlagNoScript | kFlagNoMulti | kFlagSkipSlowlog,
             .summary =
                 "Takes a snapshot of the cluster, or reads its next page, for kindred "
                 "backup and kindred export. DONE records the time of a complete backup, "
                 "RESTORED the checksum of a restored one, and HISTORY returns both. TRIED 1 "
                 "records that a backup has begun.",
             .since = "0.2.0",
             .group = "server",
             .complexity = "O(count)",
             .arguments = "action=BEGIN|NEXT|HEADERS|BODIES|INDEXES|DONE|RESTORED|HISTORY|TRIED "
                          "[PARTIAL] [count:integer] [slots={from:integer until:integer}] "
                          "[unix-time:integer] [checksum] [tried:integer]",
             .tips = "nondeterministic_output"},
     .run = SnapshotAtSession,
     .at_node = SnapshotAtNode,
     .audit = AuditSnapshot},
};

}  // namespace

std::span<const SessionCommand> SnapshotCommands() { return kSnapshotCommands; }

}  // namespace kindred

// How a session answers the commands of the server that its scripts call (coordinator/query_run.h).
#include <memory>
#include <optional>
#include <string>

#include "base/number.h"
#include "clients/session_errors.h"
#include "resp/errors.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {

std::shared_ptr<const ScriptCaller> Session::AsScriptCaller() {
  if (script_caller_ == nullptr) {
    script_caller_ = std::make_shared<ScriptCaller>();
    script_caller_->cluster_face = face() == Face::kCluster;
    script_caller_->run = [this](Args args, ReplyWriter& reply, uint64_t now_ms) {
      if (args[0] != "_audit") return RunForScript(args, reply, now_ms);
      // See ScriptRun::RunKeyless.
      const CommandRow& row = *server_.commands().Find(args[2]);
      AuditScript(row, args.subspan(2), static_cast<uint8_t>(ParseInt64(args[1]).value_or(0)), {});
    };
  }
  return script_caller_;
}

void Session::AuditScript(const CommandRow& row, Args args, uint8_t db, std::string_view reply) {
  std::optional<AuditRecord> record = AuditRecordOf(row, args);
  if (!record.has_value()) return;
  record->within = "script";
  record->db = db;
  record->End(reply);
  server_.audit_log().Add(*record);
}

// The script has checked the command's arity and flags, and the user's permissions.
void Session::RunForScript(Args args, ReplyWriter& reply, uint64_t now_ms) {
  const CommandRow* row = server_.commands().FindFor(args);
  const SessionCommand* command = server_.SessionCommandOf(row);
  if (command != nullptr && command->has_subcommands && args.size() > 1) {
    row = server_.commands().FindSubcommand(row->name, args[1]);
    command = server_.SessionCommandOf(row);
  }
  if (command != nullptr && IsDisabled(*command)) return reply.Error(kClusterDisabled);
  if (command == nullptr || command->run == nullptr) {
    return reply.Error("ERR This Redis command is not allowed from script");
  }
  // As on Redis, these do not reach the client's connection.
  if (row->name == "asking" || row->name == "readonly" || row->name == "readwrite") {
    return reply.Simple("OK");
  }
  const size_t before = reply.out()->size();
  command->run(*this, args, reply, now_ms);
  AuditScript(*row, args, db_, std::string_view(*reply.out()).substr(before));
}

}  // namespace kindred

// How a session answers the commands of the server that its scripts call (coordinator/query_run.h).
#include <memory>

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
      RunForScript(args, reply, now_ms);
    };
  }
  return script_caller_;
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
  command->run(*this, args, reply, now_ms);
}

}  // namespace kindred

#ifndef KINDRED_SESSION_SESSION_COMMAND_H_
#define KINDRED_SESSION_SESSION_COMMAND_H_

// The commands that are answered where the client is connected, without looking at keys: each has
// the same row as every other command, and a handler that sees the session. They stand family by
// family in server/ (server/command_families.h).
//
// Constant data; any thread.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "acl/audit_log.h"
#include "command/row.h"
#include "message/outbox.h"
#include "session/member_questions.h"

namespace kindred {

class Server;
class Session;

// Writes exactly one reply.
using SessionHandler = void (*)(Session& session, Args args, ReplyWriter& reply, uint64_t now_ms);

struct SessionCommand {
  CommandRow row;  // Of kind kSession, or kKeyspace: run by the node, without `run`.
  // Null for a mere container, and for what the session itself runs: WITH, WATCH, EXEC.
  SessionHandler run = nullptr;
  bool has_subcommands = false;
  bool after_all = false;     // Waits for all commands before it, whose effect it shows.
  bool may_overtake = false;  // Commands before it that have not started do not notice it.
  bool cluster_only = false;  // On the plain face it says that cluster support is disabled.
  bool not_queued = false;    // Runs at once also between MULTI and EXEC.
  // The row by which the node runs these arguments; null: `run` does it.
  const CommandRow* (*at_node)(Session& session, Args args) = nullptr;
  // What the other members are asked before `run` (session/member_questions.h), if anything; and
  // how they answer a ClientQuestion, whose arguments have not been checked but for their number.
  std::optional<std::string> (*question)(Session& session, Args args) = nullptr;
  std::string (*for_member)(Server& server, Args args, Peer from, uint64_t now_ms) = nullptr;
  // Sees the answers before `run`, and may add this node's. False: it is too early, and all is
  // repeated with the next tick, for up to request-timeout-ms.
  bool (*settles)(Session& session, Args args, MemberAnswers& answers) = nullptr;
  // What the audit log shows of it (acl/audit_log.h). Null: if it is in @admin or writes, it is
  // recorded by AuditAsChange, and otherwise not at all.
  AuditCall audit = nullptr;
};

using SessionFamilies = std::vector<std::span<const SessionCommand>>;

}  // namespace kindred

#endif  // KINDRED_SESSION_SESSION_COMMAND_H_

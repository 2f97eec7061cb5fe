// HELLO, AUTH, PING, ECHO, SELECT, RESET, QUIT.
#include "clients/modules.h"
#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "command/redis_version.h"
#include "resp/errors.h"
#include "server/command_families.h"
#include "session/client_words.h"
#include "session/login.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

void Hello(Session& session, Args args, ReplyWriter& old_reply, uint64_t now_ms) {
  HelloOptions options;
  if (!ParseHello(args, &options, old_reply)) return;
  if (options.login &&
      !session.LogIn(options.login->user, options.login->password, args[0], now_ms)) {
    old_reply.Error(kWrongPass);
    return;
  }
  if (!session.user().authenticated()) {
    old_reply.Error(kNoAuthHello);
    return;
  }
  if (options.name) SetClientName(session, *options.name);
  if (options.protocol != 0) session.set_protocol(options.protocol);

  // The answer is the first in the protocol that was asked for.
  ReplyWriter reply(old_reply.out(), session.protocol());
  reply.Map(7);
  reply.Bulk("server");
  reply.Bulk("redis");
  reply.Bulk("version");
  reply.Bulk(ReportedRedisVersion().ToString());
  reply.Bulk("proto");
  reply.Integer(session.protocol());
  reply.Bulk("id");
  reply.Integer(static_cast<int64_t>(session.client().id));
  reply.Bulk("mode");
  reply.Bulk(ModeOf(session.face()));
  reply.Bulk("role");
  const ShownRole role = session.server().replica_roles().ShownTo(&session.client());
  reply.Bulk(role.is_replica() ? "replica" : "master");
  reply.Bulk("modules");
  session.face() == Face::kSentinel ? reply.Array(0) : WriteModules(reply);
}

void Auth(Session& session, Args args, ReplyWriter& reply, uint64_t now_ms) {
  const std::optional<Login> login = ParseAuth(args, session.server().acl(), reply);
  if (!login) return;
  if (session.LogIn(login->user, login->password, args[0], now_ms)) {
    reply.Simple("OK");
  } else {
    reply.Error(kWrongPass);
  }
}

void Ping(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  if (args.size() > 2) {
    reply.Error(WrongArity("ping"));
  } else if (session.protocol() == 2 && session.client().is_subscriber()) {
    // Whoever gets messages there takes only what looks like one.
    reply.Array(2);
    reply.Bulk("pong");
    reply.Bulk(args.size() == 2 ? args[1] : "");
  } else if (args.size() == 2) {
    reply.Bulk(args[1]);
  } else {
    reply.Simple("PONG");
  }
}

void Echo(Session&, Args args, ReplyWriter& reply, uint64_t) { reply.Bulk(args[1]); }

void Select(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  int64_t number = 0;
  uint8_t db = 0;
  if (!ExpectInt32(args[1], &number, reply)) return;
  if (session.face() == Face::kCluster && number != 0) return reply.Error(kSelectInCluster);
  if (!ExpectDatabase(args[1], &db, reply)) return;
  session.set_db(db);
  reply.Simple("OK");
}

void ConnectionReset(Session& session, Args, ReplyWriter& reply, uint64_t) {
  session.ResetState();
  reply.Simple("RESET");
}

void Quit(Session& session, Args, ReplyWriter& reply, uint64_t) {
  session.CloseWhenAnswered();
  reply.Simple("OK");
}

constexpr uint32_t kConnectionAnyTime =
    kFlagNoScript | kFlagLoading | kFlagStale | kFlagFast | kFlagNoAuth | kFlagAllowBusy;

constexpr SessionCommand kConnectionCommands[] = {
    {.row = {.name = "hello",
             .arity = -1,
             .flags = kConnectionAnyTime,
             .acl = kAclConnection,
             .summary = "Chooses RESP2 or RESP3, can log in, and describes the node.",
             .since = "6.0.0",
             .group = "connection",
             .complexity = "O(1)",
             .arguments = "[arguments={protover:integer [auth=AUTH {username password}] [SETNAME "
                          "clientname]}]"},
     .run = Hello,
     // In a transaction the replies behind it are of the protocol that it has chosen.
     .after_all = true},
    {.row = {.name = "auth",
             .arity = -2,
             .flags = kConnectionAnyTime,
             .acl = kAclConnection,
             .summary = "Logs in with a password, as the named user or the default one.",
             .since = "1.0.0",
             .group = "connection",
             .complexity = "O(N) for a user with N passwords",
             .arguments = "[username] password"},
     .run = Auth},
    {.row = {.name = "ping",
             .arity = -1,
             .flags = kFlagFast,
             .acl = kAclConnection,
             .summary = "Replies PONG, or the message if there is one.",
             .since = "1.0.0",
             .group = "connection",
             .complexity = "O(1)",
             .arguments = "[message]",
             .tips = "request_policy:all_shards response_policy:all_succeeded"},
     .run = Ping,
     .may_overtake = true},
    {.row = {.name = "echo",
             .arity = 2,
             .flags = kFlagLoading | kFlagStale | kFlagFast,
             .acl = kAclConnection,
             .summary = "Sends its argument back.",
             .since = "1.0.0",
             .group = "connection",
             .complexity = "O(1)",
             .arguments = "message"},
     .run = Echo,
     .may_overtake = true},
    {.row = {.name = "select",
             .arity = 2,
             .flags = kFlagLoading | kFlagStale | kFlagFast,
             .acl = kAclConnection,
             .summary = "Chooses the database for the caller's later commands.",
             .since = "1.0.0",
             .group = "connection",
             .complexity = "O(1)",
             .arguments = "index:integer"},
     .run = Select,
     .may_overtake = true},
    {.row = {.name = "reset",
             .arity = 1,
             .flags = kConnectionAnyTime,
             .acl = kAclConnection,
             .summary = "Puts the caller back into the state of a client that has just connected.",
             .since = "6.2.0",
             .group = "connection",
             .complexity = "O(1)"},
     .run = ConnectionReset,
     .not_queued = true},
    {.row = {.name = "quit",
             .arity = -1,
             .flags = kConnectionAnyTime,
             .acl = kAclConnection,
             .summary = "Replies OK and then disconnects.",
             .since = "1.0.0",
             .group = "connection",
             .complexity = "O(1)",
             .deprecated_since = "7.2.0",
             .replaced_by = "just closing the connection"},
     .run = Quit,
     .not_queued = true},
};

}  // namespace

std::span<const SessionCommand> ConnectionCommands() { return kConnectionCommands; }

}  // namespace kindred

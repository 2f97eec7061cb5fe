// CLIENT: what changes how clients are served.
#include "base/number.h"
#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "resp/errors.h"
#include "server/arguments.h"
#include "server/client_filters.h"
#include "server/command_families.h"
#include "server/help.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

void Kill(Session& session, Args args, ReplyWriter& reply, uint64_t now_ms) {
  const std::string_view by_address[] = {"addr", args[2], "skipme", "no"};
  const std::optional<ClientFilter> filter =
      ParseClientFilter(session, args.size() == 3 ? Args(by_address) : args.subspan(2),
                        /*skips_me=*/true, now_ms, reply);
  if (!filter.has_value()) return;
  const Clients::Killed killed = session.server().clients().Kill(*filter, session.client().id);
  if (killed.self) session.CloseWhenAnswered();  // It still hears what came of it.
  const size_t count = killed.others + (killed.self ? 1 : 0);
  if (args.size() > 3) {
    reply.Integer(static_cast<int64_t>(count));
  } else if (count > 0) {
    reply.Simple("OK");
  } else {
    reply.Error(kNoSuchClient);
  }
}

void PauseClients(Session& session, Args args, ReplyWriter& reply, uint64_t now_ms) {
  uint64_t timeout_ms = 0;
  Pause::What what = Pause::What::kAll;
  if (args.size() > 4) return reply.Error(SubcommandSyntax(args[1], "CLIENT"));
  if (args.size() == 4 && SameWord(args[3], "write")) {
    what = Pause::What::kWrites;
  } else if (args.size() == 4 && !SameWord(args[3], "all")) {
    reply.Error(kPauseMode);
    return;
  }
  if (!ExpectTimeoutMs(args[2], &timeout_ms, reply)) return;
  if (timeout_ms > INT64_MAX - now_ms) return reply.Error("ERR timeout is out of range");
  session.server().pause().Begin(what, now_ms + timeout_ms, now_ms);
  reply.Simple("OK");
}

void Unpause(Session& session, Args, ReplyWriter& reply, uint64_t) {
  session.server().pause().End();
  reply.Simple("OK");
}

// Neither OFF nor SKIP is answered.
void Reply(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  if (SameWord(args[2], "on")) {
    session.set_replies(Session::Replies::kOn);
    reply.Simple("OK");
  } else if (SameWord(args[2], "off")) {
    session.set_replies(Session::Replies::kOff);
  } else if (SameWord(args[2], "skip")) {
    if (session.replies() != Session::Replies::kOff) {
      session.set_replies(Session::Replies::kSkipNext);
    }
  } else {
    reply.Error(kSyntax);
  }
}

void Unblock(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  int64_t id = 0;
  if (args.size() > 4) {
    reply.Error(SubcommandSyntax(args[1], "CLIENT"));
  } else if (args.size() == 4 && !SameWord(args[3], "timeout") && !SameWord(args[3], "error")) {
    reply.Error(kUnblockReason);
  } else if (ExpectInteger(args[2], &id, reply)) {
    const bool as_error = args.size() == 4 && SameWord(args[3], "error");
    bool was_blocked = false;
    session.server().clients().With(static_cast<uint64_t>(id), [&](Client& client) {
      was_blocked = client.awaits_element;
      if (!was_blocked) return;
      client.unblock = as_error ? Client::Unblock::kAsError : Client::Unblock::kAsTimeout;
      if (client.wake != nullptr) client.wake();
    });
    reply.Integer(was_blocked ? 1 : 0);
  }
}

constexpr std::string_view kClientControlHelp[] = {
    "CACHING (YES|NO)",
    "    Opts the following command in or out of tracking.",
    "CAPA <capability> [<capability> ...]",
    "    Names what the caller's library can do. No capability changes anything.",
    "GETREDIR",
    "    Tells which client receives this one's invalidation messages.",
    "GETNAME",
    "    Reads the label that CLIENT SETNAME has set.",
    "ID",
    "    Tells the number by which this node knows the caller.",
    "INFO",
    "    Shows the caller's own line of CLIENT LIST.",
    "KILL <ip:port>",
    "    Disconnects the client with that address.",
    "KILL <option> <value> [<option> <value> [...]]",
    "    Disconnects the clients that pass every filter: ID <id>, USER <username>, ADDR",
    "    <ip:port> (their end), LADDR <ip:port> (this end), TYPE",
    "    (NORMAL|MASTER|REPLICA|PUBSUB), NAME, LIB-NAME, LIB-VER, DB, IP, FLAGS, CAPA,",
    "    each also with NOT- before it; MAXAGE and IDLE <seconds>, as lower bounds.",
    "    The caller is spared unless SKIPME is NO.",
    "LIST [options ...]",
    "    Describes connected clients, one on each line.",
    "    The filters of KILL narrow the list.",
    "UNPAUSE",
    "    Ends a CLIENT PAUSE early.",
    "PAUSE <timeout> [WRITE|ALL]",
    "    Holds back all commands, or only writes, for some milliseconds.",
    "REPLY (ON|OFF|SKIP)",
    "    Turns the caller's replies off or on, or skips the next one.",
    "SETNAME <name>",
    "    Gives the caller a label that CLIENT LIST shows.",
    "SETINFO <option> <value>",
    "    Records the name or version of the caller's library.",
    "    <option> is LIB-NAME or LIB-VER.",
    "UNBLOCK <clientid> [TIMEOUT|ERROR]",
    "    Ends another client's wait, as a timeout or with an error.",
    "TRACKING (ON|OFF) [REDIRECT <id>] [BCAST] [PREFIX <prefix> [...]]",
    "         [OPTIN] [OPTOUT] [NOLOOP]",
    "    Switches on or off the invalidation messages for keys that the caller caches.",
    "TRACKINGINFO",
    "    Shows the caller's tracking mode, redirection and prefixes.",
    "NO-EVICT (ON|OFF)",
    "    Exempts the caller from being disconnected at maxmemory-clients.",
    "NO-TOUCH (ON|OFF)",
    "    Switches the caller's no-touch flag on or off.",
};

void ClientControlHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kClientControlHelp, reply);
}

constexpr uint32_t kControlAnyTime = kFlagNoScript | kFlagLoading | kFlagStale;

constexpr SessionCommand kClientControlCommands[] = {
    {.row = {.name = "client|kill",
             .arity = -3,
             .flags = kFlagAdmin | kControlAnyTime,
             .acl = kAclConnection,
             .summary = "Disconnects the clients that match an address or filters.",
             .since = "2.4.0",
             .group = "connection",
             .complexity = "O(N) for N clients",
             .arguments =
                 "filter=old-format|new-format=<[ID client-id:integer]|[client-type=TYPE "
                 "<NORMAL|MASTER|SLAVE|REPLICA|PUBSUB>]|[USER username]|[ADDR addr]|[LADDR laddr]|"
                 "[skipme=SKIPME <YES|NO>]|[MAXAGE maxage:integer]>..."},
     .run = Kill},
    {.row = {.name = "client|pause",
             .arity = -3,
             .flags = kFlagAdmin | kControlAnyTime,
             .acl = kAclConnection,
             .summary = "Holds back all commands, or only writes, for some milliseconds.",
             .since = "3.0.0",
             .group = "connection",
             .complexity = "O(1)",
             .arguments = "timeout:integer [mode=WRITE|ALL]"},
     .run = PauseClients},
    {.row = {.name = "client|unpause",
             .arity = 2,
             .flags = kFlagAdmin | kControlAnyTime,
             .acl = kAclConnection,
             .summary = "Ends a CLIENT PAUSE early.",
             .since = "6.2.0",
             .group = "connection",
             .complexity = "O(N) for N paused clients"},
     .run = Unpause},
    {.row = {.name = "client|reply",
             .arity = 3,
             .flags = kControlAnyTime,
             .acl = kAclConnection,
             .summary = "Turns the caller's replies off or on, or skips the next one.",
             .since = "3.2.0",
             .group = "connection",
             .complexity = "O(1)",
             .arguments = "action=ON|OFF|SKIP"},
     .run = Reply,
     .may_overtake = true},
    {.row = {.name = "client|unblock",
             .arity = -3,
             .flags = kFlagAdmin | kControlAnyTime,
             .acl = kAclConnection,
             .summary = "Ends another client's wait, as a timeout or with an error.",
             .since = "5.0.0",
             .group = "connection",
             .complexity = "Up to O(N) for N clients",
             .arguments = "client-id:integer [unblock-type=TIMEOUT|ERROR]"},
     .run = Unblock},
    {.row = HelpRow("client|help", "5.0.0", "connection", kAclConnection),
     .run = ClientControlHelp},
};

}  // namespace

std::span<const SessionCommand> ClientControlCommands() { return kClientControlCommands; }

}  // namespace kindred

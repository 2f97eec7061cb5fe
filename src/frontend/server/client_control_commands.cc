// CLIENT: what changes how clients are served.
#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/number.h"
#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "fmt/format.h"
#include "hold/client_pause.h"
#include "hold/previous_release.h"
#include "resp/errors.h"
#include "server/arguments.h"
#include "server/client_filters.h"
#include "server/command_families.h"
#include "server/help.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

// On the standalone port the cluster is one server, so success has to hold for every node.
bool MissesNodes(const Session& session) {
  return session.face() == Face::kPlain && !session.silent_members().empty();
}

absl::StatusOr<ParsedClientFilter> ParseKill(Server& server, Args args, uint64_t me,
                                             uint64_t now_ms) {
  const std::string_view by_address[] = {"addr", args[2], "skipme", "no"};
  return ParseClientFilter(server, args.size() == 3 ? Args(by_address) : args.subspan(2), me,
                           /*skips_me=*/true, now_ms);
}

std::optional<std::string> KillQuestion(Session& session, Args args) {
  const auto parsed = ParseKill(session.server(), args, 0, 0);
  if (!parsed.ok() || !NamesRemoteClients(*parsed, session.server(), session.face())) return {};
  return ClientQuestion(args);
}

std::string KillForMember(Server& server, Args args, Peer, uint64_t now_ms) {
  const auto parsed = ParseKill(server, args, 0, now_ms);
  return std::to_string(parsed.ok() ? server.clients().Kill(parsed->filter, 0).others : 0);
}

// The reply waits for the commands that the killed clients have begun.
void Kill(Session& session, Args args, ReplyWriter& reply, uint64_t now_ms) {
  const uint64_t me = session.client().id;
  const auto parsed = ParseKill(session.server(), args, me, now_ms);
  if (!parsed.ok()) return reply.Error(std::string(parsed.status().message()));
  const Clients::Killed killed = session.server().clients().Kill(parsed->filter, me);
  if (killed.self) session.CloseWhenAnswered();  // It still hears what came of it.
  MemberAnswers counts = session.TakeMemberAnswers();
  counts[kSelf] = std::to_string(killed.others);
  size_t count = killed.self ? 1 : 0;
  std::set<Peer> nodes;
  for (const auto& [peer, text] : counts) {
    const auto there = static_cast<size_t>(ParseInt64(text).value_or(0));
    count += there;
    if (there > 0) nodes.insert(peer);
  }
  const bool has_all =
      parsed->ids.empty() ? parsed->address.has_value() && count > 0 : count >= parsed->ids.size();
  if (!has_all && MissesNodes(session))
    return reply.Error(NodesAreSilent(session.silent_members().size(), count));
  if (args.size() == 3 && count == 0) return reply.Error(kNoSuchClient);
  const std::string text = args.size() == 3 ? "+OK\r\n" : fmt::format(":{}\r\n", count);
  if (nodes.empty()) return reply.Raw(text);
  session.GoOnAtNode([&node = session.node(), nodes, text](std::string* out, uint64_t later_ms) {
    return node.ReplyWhenDrained(nodes, text, out, later_ms);
  });
}

// Of CLIENT PAUSE or UNPAUSE. Nothing: it has written an error.
std::optional<ClientPause> ParsePause(Args args, ReplyWriter& reply, uint64_t now_ms) {
  if (args.size() == 2) return ClientPause();
  const bool is_write = args.size() == 4 && SameWord(args[3], "write");
  uint64_t timeout_ms = 0;
  if (args.size() > 4) {
    reply.Error(SubcommandSyntax(args[1], "CLIENT"));
  } else if (args.size() == 4 && !is_write && !SameWord(args[3], "all")) {
    reply.Error(kPauseMode);
  } else if (ExpectTimeoutMs(args[2], &timeout_ms, reply)) {
    if (timeout_ms <= INT64_MAX - now_ms) return ClientPause{timeout_ms, !is_write};
    reply.Error("ERR timeout is out of range");
  }
  return {};
}

// On the standalone port the cluster is one server.
void PauseClients(Session& session, Args args, ReplyWriter& reply, uint64_t now_ms) {
  std::optional<ClientPause> pause = ParsePause(args, reply, now_ms);
  if (!pause.has_value()) return;
  pause->stays_here = session.face() != Face::kPlain;
  pause->connection = session.client().id;
  pause->missing = session.silent_members();
  session.GoOnAtNode([&node = session.node(), pause](std::string* out, uint64_t later_ms) {
    return node.PauseClients(*pause, out, later_ms);
  });
}

// This is how the previous release pauses, and is paused (hold/previous_release.h).
std::optional<std::string> PauseQuestion(Session& session, Args args) {
  if (session.face() != Face::kPlain || !HasPreviousRelease(session.node().view())) return {};
  return ClientQuestion(args);
}

std::string PauseForMember(Server& server, Args args, Peer, uint64_t now_ms) {
  std::string answer;
  ReplyWriter reply(&answer, 2);
  if (const std::optional<ClientPause> pause = ParsePause(args, reply, now_ms)) {
    Shared& shared = server.shared();
    pause->TakeHere(shared.holds(), shared.clock().Name(now_ms), *shared.cluster().view(), now_ms);
  }
  return answer;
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

bool HasUnblockReason(Args args) {
  return args.size() == 4 && (SameWord(args[3], "timeout") || SameWord(args[3], "error"));
}

// 0: the arguments are wrong, or can name no client.
uint64_t IdToUnblock(Args args) {
  const int64_t id = ParseInt64(args[2]).value_or(0);
  return id > 0 && (args.size() == 3 || HasUnblockReason(args)) ? static_cast<uint64_t>(id) : 0;
}

// A node's answers to CLIENT UNBLOCK. A try that is in flight cannot be called back, so nothing is
// done to a client that has one.
constexpr std::string_view kUnblocked = "1";
constexpr std::string_view kNotBlocked = "0";
constexpr std::string_view kIsTrying = "trying";

std::string UnblockHere(Server& server, Args args, Peer, uint64_t) {
  const bool as_error = args.size() == 4 && SameWord(args[3], "error");
  const Client::Wait end = as_error ? Client::Wait::kEndsAsError : Client::Wait::kEndsAsTimeout;
  std::string_view answer = kNotBlocked;
  server.clients().With(IdToUnblock(args), [&](Client& client) {
    Client::Wait found = Client::Wait::kIdle;
    if (client.wait.compare_exchange_strong(found, end)) {
      answer = kUnblocked;
      if (client.wake != nullptr) client.wake();
    } else if (found == Client::Wait::kTrying) {
      answer = kIsTrying;
    }
  });
  return std::string(answer);
}

std::optional<std::string> UnblockQuestion(Session& session, Args args) {
  const uint64_t id = IdToUnblock(args);
  if (id == 0 || session.server().clients().Has(id)) return {};
  return ClientQuestion(args);
}

bool HasAnswer(const MemberAnswers& answers, std::string_view answer) {
  return std::ranges::any_of(answers, [answer](const auto& each) { return each.second == answer; });
}

bool SettlesUnblock(Session& session, Args args, MemberAnswers& answers) {
  answers[kSelf] = UnblockHere(session.server(), args, kSelf, 0);
  return !HasAnswer(answers, kIsTrying);
}

void Unblock(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  int64_t id = 0;
  if (args.size() > 4) return reply.Error(SubcommandSyntax(args[1], "CLIENT"));
  if (args.size() == 4 && !HasUnblockReason(args)) return reply.Error(kUnblockReason);
  if (!ExpectInteger(args[2], &id, reply)) return;
  const MemberAnswers answers = session.TakeMemberAnswers();
  if (HasAnswer(answers, kUnblocked)) return reply.Integer(1);
  if (HasAnswer(answers, kIsTrying)) return reply.Error(kClientIsBeingServed);
  if (MissesNodes(session)) return reply.Error(NodesAreSilent(session.silent_members().size(), 0));
  reply.Integer(0);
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
    "    Tells the number by which all nodes know the caller.",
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
     .run = Kill,
     .after_all = true,
     .question = KillQuestion,
     .for_member = KillForMember},
    {.row = {.name = "client|pause",
             .arity = -3,
             .flags = kFlagAdmin | kControlAnyTime,
             .acl = kAclConnection,
             .summary = "Holds back all commands, or only writes, for some milliseconds.",
             .since = "3.0.0",
             .group = "connection",
             .complexity = "O(1)",
             .arguments = "timeout:integer [mode=WRITE|ALL]"},
     .run = PauseClients,
     .after_all = true,
     .question = PauseQuestion,
     .for_member = PauseForMember},
    {.row = {.name = "client|unpause",
             .arity = 2,
             .flags = kFlagAdmin | kControlAnyTime,
             .acl = kAclConnection,
             .summary = "Ends a CLIENT PAUSE early.",
             .since = "6.2.0",
             .group = "connection",
             .complexity = "O(N) for N paused clients"},
     .run = PauseClients,
     .question = PauseQuestion,
     .for_member = PauseForMember},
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
     .run = Unblock,
     .after_all = true,
     .question = UnblockQuestion,
     .for_member = UnblockHere,
     .settles = SettlesUnblock},
    {.row = HelpRow("client|help", "5.0.0", "connection", kAclConnection),
     .run = ClientControlHelp},
};

}  // namespace

std::span<const SessionCommand> ClientControlCommands() { return kClientControlCommands; }

}  // namespace kindred

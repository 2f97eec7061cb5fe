// What live imports and exports need of the whole cluster. KINDRED EXPIRY suspends expiry, and
// KINDRED WRITES refuses writes (membership/roster.h). KINDRED FEED tells the keys that have
// changed (node/feed_reading.h).
#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/number.h"
#include "base/upgrade.h"
#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "membership/roster.h"
#include "node/feed_reading.h"
#include "server/command_families.h"
#include "session/member_questions.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

constexpr size_t kSuspensionsMax = 1000;
constexpr size_t kSuspensionNameBytesMax = 200;
constexpr int64_t kSuspensionLeaseMsMax = 86'400'000;

void ListSuspensions(Session& session, uint64_t time_ms, ReplyWriter& reply) {
  const ExpirySuspensions all = session.server().shared().roster().snapshot().roster->suspensions();
  reply.Map(all.size());
  for (const auto& [name, until_ms] : all) {
    reply.Bulk(name);
    reply.Integer(static_cast<int64_t>(until_ms - std::min(until_ms, time_ms)));
  }
}

// A member that had not heard of it would bury the keys that it gets, for all replicas.
RosterChange SuspendingExpiry(std::string_view name, uint64_t until_ms) {
  RosterChange change;
  change.edit = [owned = std::string(name), until_ms](RosterSections* sections,
                                                      ReplyWriter& reply) {
    if (sections->suspensions.size() >= kSuspensionsMax) {
      reply.Error("ERR too many imports suspend expiry");
      return false;
    }
    sections->suspensions[owned] = until_ms;
    sections->needs_all_members = true;
    reply.Simple("OK");
    return true;
  };
  return change;
}

RosterChange RenewingSuspension(std::string_view name, uint64_t until_ms) {
  RosterChange change;
  change.edit = [owned = std::string(name), until_ms](RosterSections* sections,
                                                      ReplyWriter& reply) {
    const bool stands = sections->suspensions.contains(owned);
    if (stands) sections->suspensions[owned] = until_ms;
    reply.Integer(stands ? 1 : 0);
    return true;
  };
  return change;
}

RosterChange ResumingExpiry(std::string_view name) {
  RosterChange change;
  change.edit = [owned = std::string(name)](RosterSections* sections, ReplyWriter& reply) {
    reply.Integer(static_cast<int64_t>(sections->suspensions.erase(owned)));
    return true;
  };
  return change;
}

void KindredExpiry(Session& session, Args args, ReplyWriter& reply, uint64_t now_ms) {
  const uint64_t time_ms = session.server().shared().clock().TimeMs(now_ms);
  if (args.size() == 2) return ListSuspensions(session, time_ms, reply);
  if (args.size() == 4 && SameWord(args[2], "resume"))
    return session.ChangeRoster(ResumingExpiry(args[3]));
  const bool begins = SameWord(args[2], "suspend");
  if (args.size() != 5 || !(begins || SameWord(args[2], "renew")))
    return reply.Error(SubcommandSyntax(args[1], "KINDRED"));
  const int64_t lease_ms = ParseInt64(args[4]).value_or(0);
  if (lease_ms <= 0 || lease_ms > kSuspensionLeaseMsMax || args[3].size() > kSuspensionNameBytesMax)
    return reply.Error("ERR a name has up to 200 bytes, and a lease 1 to 86400000 ms");
  const uint64_t until_ms = time_ms + static_cast<uint64_t>(lease_ms);
  if (!begins) return session.ChangeRoster(RenewingSuspension(args[3], until_ms));
  if (session.node().view().data_format() < kFormatOfSuspendedExpiry) {
    return reply.Error(
        "ERR suspending expiry needs a finalized upgrade: upgrade all nodes, and run `kindred "
        "finalize`");
  }
  session.ChangeRoster(SuspendingExpiry(args[3], until_ms));
}

// An import renews its suspension all the time, so that is only counted.
AuditedCall AuditExpiry(const CommandTable& commands, Args words) {
  const bool is_counted = words.empty() || SameWord(words[0], "renew");
  return is_counted ? AuditAsRead(commands, words) : AuditAsChange(commands, words);
}

void KindredWrites(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  if (args.size() == 2)
    return reply.Bulk(session.server().shared().roster().refuses_writes() ? "refused" : "allowed");
  const bool refuses = SameWord(args[2], "refuse");
  if (args.size() != 3 || !(refuses || SameWord(args[2], "allow")))
    return reply.Error(SubcommandSyntax(args[1], "KINDRED"));
  if (session.node().view().data_format() < kFormatOfRefusedWrites) {
    return reply.Error(
        "ERR refusing writes needs a finalized upgrade: upgrade all nodes, and run `kindred "
        "finalize`");
  }
  RosterChange change;
  change.edit = [refuses](RosterSections* sections, ReplyWriter& edited) {
    sections->refuses_writes = refuses;
    edited.Simple("OK");
    return true;
  };
  session.ChangeRoster(std::move(change));
}

AuditedCall AuditWrites(const CommandTable& commands, Args words) {
  return words.empty() ? AuditAsRead(commands, words) : AuditAsChange(commands, words);
}

std::optional<FeedRead> ParseFeedRead(Server& server, Args args) {
  const bool is_final = args.size() == 4 && SameWord(args[3], "final");
  auto places = FeedRead::ParseCursor(args[2]);
  if (!places.has_value() || (args.size() > 3 && !is_final)) return std::nullopt;
  return FeedRead{*std::move(places), is_final, server.request_timeout_ms()};
}

std::optional<std::string> FeedQuestion(Session& session, Args args) {
  if (!ParseFeedRead(session.server(), args).has_value()) return std::nullopt;
  return KindredQuestion(args);
}

std::string FeedForMember(Server& server, Args args, Peer, uint64_t now_ms) {
  const std::optional<FeedRead> read = ParseFeedRead(server, args);
  return read.has_value() ? ReadOwnFeed(server.shared(), *read, now_ms) : std::string();
}

void KindredFeed(Session& session, Args args, ReplyWriter& reply, uint64_t now_ms) {
  Server& server = session.server();
  const std::optional<FeedRead> read = ParseFeedRead(server, args);
  if (!read.has_value()) return reply.Error(args.size() == 3 ? "ERR invalid cursor" : kSyntax);
  MemberAnswers answers = session.TakeMemberAnswers();
  answers[kSelf] = ReadOwnFeed(server.shared(), *read, now_ms);
  const std::optional<FeedPage> page = JoinFeeds(server.shared(), *read, answers, now_ms);
  if (!page.has_value())
    return reply.Error("TRYAGAIN too many nodes do not answer, or run a release without a feed");
  reply.Map(5);
  reply.Bulk("cursor");
  reply.Bulk(page->cursor);
  reply.Bulk("keys");
  reply.Array(2 * page->keys.size());
  for (const auto& [db, name] : page->keys) {
    reply.Integer(db);
    reply.Bulk(name);
  }
  reply.Bulk("more");
  reply.Integer(page->has_more ? 1 : 0);
  reply.Bulk("gap");
  reply.Bulk(page->is_gap_open ? "open" : page->has_gap ? "yes" : "no");
  reply.Bulk("silent-nodes");
  reply.Integer(page->silent_nodes);
}

// Without the cursor, all calls are repeats of the first.
AuditedCall AuditFeed(const CommandTable& commands, Args) { return AuditAsRead(commands, {}); }

constexpr SessionCommand kTransferCommands[] = {
    {.row = {.name = "kindred|writes",
             .arity = -2,
             .flags = kFlagAdmin | kFlagNoScript | kFlagNoMulti,
             .summary = "Tells or sets whether all nodes refuse writes, as after a switch-over.",
             .since = "0.5.0",
             .group = "server",
             .complexity = "O(1)",
             .arguments = "[action=REFUSE|ALLOW]"},
     .run = KindredWrites,
     .audit = AuditWrites},
    {.row = {.name = "kindred|feed",
             .arity = -3,
             .flags =
                 kFlagAdmin | kFlagNoScript | kFlagNoMulti | kFlagSkipMonitor | kFlagSkipSlowlog,
             .summary = "Returns the keys that have changed in the cluster since a cursor.",
             .since = "0.5.0",
             .group = "server",
             .complexity = "O(N) for N changes",
             .arguments = "cursor [FINAL]",
             .tips = "nondeterministic_output"},
     .run = KindredFeed,
     .question = FeedQuestion,
     .for_member = FeedForMember,
     .audit = AuditFeed},
    {.row = {.name = "kindred|expiry",
             .arity = -2,
             .flags = kFlagAdmin | kFlagNoScript | kFlagNoMulti,
             .summary = "Lists, begins, extends or ends the suspensions of expiry that imports "
                        "need.",
             .since = "0.5.0",
             .group = "server",
             .complexity = "O(1)",
             .arguments = "[action=SUSPEND|RENEW|RESUME] [name] [milliseconds:integer]",
             .tips = "nondeterministic_output"},
     .run = KindredExpiry,
     .audit = AuditExpiry},
};

}  // namespace

std::span<const SessionCommand> TransferCommands() { return kTransferCommands; }

}  // namespace kindred

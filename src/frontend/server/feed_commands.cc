// KINDRED FEED: the keys that have changed in the cluster since a cursor (node/feed_reading.h).
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "node/feed_reading.h"
#include "server/command_families.h"
#include "session/member_questions.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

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

constexpr SessionCommand kFeedCommands[] = {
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
     .audit = AuditAsRead},
};

}  // namespace

std::span<const SessionCommand> FeedCommands() { return kFeedCommands; }

}  // namespace kindred

// CLIENT TRACKING and CLIENT CACHING, and what there is to ask about them: clients/tracking.h.
#include <optional>
#include <utility>
#include <vector>

#include "base/number.h"
#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "resp/errors.h"
#include "server/command_families.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

// The options behind ON or OFF. False, and an error is written: they are none.
bool ParseOptions(Args options, TrackingOptions* out, std::vector<std::string_view>* prefixes,
                  ReplyWriter& reply) {
  const auto refuse = [&reply](std::string_view error) {
    reply.Error(error);
    return false;
  };
  for (size_t i = 0; i < options.size(); ++i) {
    const bool has_value = i + 1 < options.size();
    if (SameWord(options[i], "redirect") && has_value) {
      if (out->redirect != 0) return refuse(kTrackingOneRedirect);
      int64_t id = 0;
      if (!ExpectInteger(options[++i], &id, reply)) return false;
      if (id <= 0) return refuse(kTrackingNoRedirect);
      out->redirect = static_cast<uint64_t>(id);
    } else if (SameWord(options[i], "prefix") && has_value) {
      prefixes->push_back(options[++i]);
    } else if (SameWord(options[i], "bcast")) {
      out->broadcast = true;
    } else if (SameWord(options[i], "optin")) {
      out->opt_in = true;
    } else if (SameWord(options[i], "optout")) {
      out->opt_out = true;
    } else if (SameWord(options[i], "noloop")) {
      out->no_loop = true;
    } else {
      return refuse(kSyntax);
    }
  }
  return true;
}

bool Overlap(std::string_view a, std::string_view b) {
  return a.starts_with(b) || b.starts_with(a);
}

// Adds them to those that the client has named before. An error: two would tell of the same key.
std::optional<std::string> AddPrefixes(const std::vector<std::string_view>& prefixes,
                                       TrackingOptions* out) {
  for (size_t i = 0; i < prefixes.size(); ++i) {
    for (const std::string& known : out->prefixes) {
      if (Overlap(known, prefixes[i])) return TrackingOverlap(prefixes[i], known, "an existing");
    }
    for (size_t j = i + 1; j < prefixes.size(); ++j) {
      if (!Overlap(prefixes[i], prefixes[j])) continue;
      return TrackingOverlap(prefixes[i], prefixes[j], "another provided");
    }
  }
  out->prefixes.insert(prefixes.begin(), prefixes.end());
  if (out->prefixes.empty()) out->prefixes.insert("");
  return std::nullopt;
}

// Why `next` may not follow what the client has chosen before; empty: it may.
std::string_view WhyNot(const TrackingOptions& before, const TrackingOptions& next,
                        bool has_prefixes) {
  if (has_prefixes && !next.broadcast) return kTrackingPrefixes;
  if (before.on && before.broadcast != next.broadcast) return kTrackingSwitchBroadcast;
  if (next.broadcast && (next.opt_in || next.opt_out)) return kTrackingOptAndBroadcast;
  if (next.opt_in && next.opt_out) return kTrackingBothOpts;
  const bool switches = (next.opt_in && before.opt_out) || (next.opt_out && before.opt_in);
  return before.on && switches ? kTrackingSwitchOpt : std::string_view();
}

// Nothing: an error is written.
std::optional<TrackingOptions> ParseTracking(const TrackingOptions& before, Args args,
                                             ReplyWriter& reply) {
  const auto refuse = [&reply](std::string_view error) {
    reply.Error(error);
    return std::nullopt;
  };
  TrackingOptions next;
  std::vector<std::string_view> prefixes;
  if (!ParseOptions(args.subspan(3), &next, &prefixes, reply)) return std::nullopt;
  if (SameWord(args[2], "off")) return TrackingOptions();
  if (!SameWord(args[2], "on")) return refuse(kSyntax);
  next.on = true;
  const std::string_view why = WhyNot(before, next, !prefixes.empty());
  if (!why.empty()) return refuse(why);
  if (next.broadcast) {
    next.prefixes = before.prefixes;
    if (const auto overlap = AddPrefixes(prefixes, &next)) return refuse(*overlap);
  }
  return next;
}

// The members are asked for a target that is not here, as CLIENT TRACKING target.
std::optional<std::string> TrackQuestion(Session& session, Args args) {
  std::string unused;
  ReplyWriter errors(&unused, 2);
  const std::optional<TrackingOptions> next = ParseTracking(session.tracking(), args, errors);
  if (!next || next->redirect == 0 || session.server().clients().Has(next->redirect)) return {};
  const std::string target = std::to_string(next->redirect);
  const std::string_view words[] = {"client", "tracking", target};
  return ClientQuestion(words);
}

std::string TrackForMember(Server& server, Args args, Peer from, uint64_t now_ms) {
  const auto target = static_cast<uint64_t>(ParseInt64(args[2]).value_or(0));
  return server.tracking().AcceptRedirect(from, target, now_ms) ? "1" : "0";
}

void Track(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  std::optional<TrackingOptions> next = ParseTracking(session.tracking(), args, reply);
  if (!next.has_value()) return;
  for (const auto& [peer, has_target] : session.TakeMemberAnswers()) {
    if (has_target == "1") next->redirect_node = peer;
  }
  if (!session.SetTracking(*std::move(next))) return reply.Error(kTrackingNoRedirect);
  session.HoldReplyUntilHeard();
  reply.Simple("OK");
}

void Caching(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  const TrackingOptions& tracking = session.tracking();
  const bool yes = SameWord(args[2], "yes");
  if (!tracking.on || !(tracking.opt_in || tracking.opt_out))
    return reply.Error(kCachingWithoutOpt);
  if (!yes && !SameWord(args[2], "no")) return reply.Error(kSyntax);
  if (yes && !tracking.opt_in) return reply.Error(kCachingYes);
  if (!yes && !tracking.opt_out) return reply.Error(kCachingNo);
  session.HeedCaching();
  reply.Simple("OK");
}

void GetRedir(Session& session, Args, ReplyWriter& reply, uint64_t) {
  reply.Integer(session.client().redirect);
}

void TrackingInfo(Session& session, Args, ReplyWriter& reply, uint64_t) {
  const TrackingOptions& tracking = session.tracking();
  std::vector<std::string_view> flags = {tracking.on ? "on" : "off"};
  if (tracking.broadcast) flags.push_back("bcast");
  if (tracking.opt_in) flags.push_back("optin");
  if (tracking.opt_in && session.heeds_caching()) flags.push_back("caching-yes");
  if (tracking.opt_out) flags.push_back("optout");
  if (tracking.opt_out && session.heeds_caching()) flags.push_back("caching-no");
  if (tracking.no_loop) flags.push_back("noloop");
  if (session.client().tracking == 'R') flags.push_back("broken_redirect");
  reply.Map(3);
  reply.Bulk("flags");
  reply.Set(flags.size());
  for (std::string_view flag : flags) reply.Bulk(flag);
  reply.Bulk("redirect");
  reply.Integer(session.client().redirect);
  reply.Bulk("prefixes");
  reply.Array(tracking.prefixes.size());
  for (const std::string& prefix : tracking.prefixes) reply.Bulk(prefix);
}

constexpr uint32_t kTrackingAnyTime = kFlagNoScript | kFlagLoading | kFlagStale;

constexpr SessionCommand kClientTrackingCommands[] = {
    {.row = {.name = "client|tracking",
             .arity = -3,
             .flags = kTrackingAnyTime,
             .acl = kAclConnection,
             .summary =
                 "Switches on or off the invalidation messages for keys that the caller caches.",
             .since = "6.0.0",
             .group = "connection",
             .complexity = "O(1) without prefixes",
             .arguments = "status=ON|OFF [REDIRECT client-id:integer] [PREFIX prefix]* "
                          "[bcast=BCAST] [optin=OPTIN] [optout=OPTOUT] [noloop=NOLOOP]"},
     .run = Track,
     .question = TrackQuestion,
     .for_member = TrackForMember},
    {.row = {.name = "client|caching",
             .arity = 3,
             .flags = kTrackingAnyTime,
             .acl = kAclConnection,
             .summary = "Opts the following command in or out of tracking.",
             .since = "6.0.0",
             .group = "connection",
             .complexity = "O(1)",
             .arguments = "mode=YES|NO"},
     .run = Caching,
     .may_overtake = true},
    {.row = {.name = "client|getredir",
             .arity = 2,
             .flags = kTrackingAnyTime,
             .acl = kAclConnection,
             .summary = "Tells which client receives this one's invalidation messages.",
             .since = "6.0.0",
             .group = "connection",
             .complexity = "O(1)"},
     .run = GetRedir},
    {.row = {.name = "client|trackinginfo",
             .arity = 2,
             .flags = kTrackingAnyTime,
             .acl = kAclConnection,
             .summary = "Shows the caller's tracking mode, redirection and prefixes.",
             .since = "6.2.0",
             .group = "connection",
             .complexity = "O(1)"},
     .run = TrackingInfo},
};

}  // namespace

std::span<const SessionCommand> ClientTrackingCommands() { return kClientTrackingCommands; }

}  // namespace kindred

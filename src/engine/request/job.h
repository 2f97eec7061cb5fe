// Commands that a coordinator runs, and the callback for their result, which goes to a client, a
// peer or a parent job. The owner of a job completes it exactly once, possibly synchronously.
#ifndef KINDRED_REQUEST_JOB_H_
#define KINDRED_REQUEST_JOB_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "command/consistency.h"
#include "message/forward_messages.h"
#include "request/commands.h"
#include "request/error_reply.h"
#include "request/request.h"
#include "request/turn.h"
#include "resp/reply_parser.h"

namespace kindred {

struct JobResult {
  Outcome outcome = Outcome::kDone;
  uint64_t after = 0;  // sequence: the reply may leave when that is durable
  std::string reply = {};
  Lookups lookups = {};
  // If it was written as a group at LOCAL_QUORUM: see routing/site_barrier.h. Else 0.
  uint64_t group_time = 0;
  bool is_recorded = false;  // see Forwarded
  Failure failure = {};      // if it is refused or unknown, and maybe if it is kNotHere

  static JobResult Of(Outbox::Handover&& handover);
  static JobResult Failed(const Failure& failure);
  // FailureReason::kRejected, with this text.
  static JobResult Rejected(std::string_view error);
  // Its error and failure, as the result of a larger job of which nothing was done.
  JobResult AsRefusal() const;

  // Nothing unless it is done, and the reply a bulk string.
  std::optional<std::string> Text() const {
    ReplyNode node;
    const auto used = ParseReply(reply, &node);
    const bool is_text = used.ok() && used->has_value() && node.type == ReplyNode::Type::kBulk;
    if (outcome != Outcome::kDone || !is_text) return {};
    return std::string(node.text);
  }
};

// How a job is taken to its primary (routing/router.h).
struct RouteOptions {
  // If not, any number of nodes may run it, and it ends as kNotHere when its link breaks.
  bool writes = true;
  bool confirm = false;  // see PendingReply
  // A read that the next node on the way to the primary is to coordinate. To have it confirmed
  // would give a version on which replicas differ a new dot, which clients' tokens do not cover.
  bool delegates = false;
  // With `delegates`: this replica coordinates it instead, at LOCAL_QUORUM. kSelf: none.
  Peer site_replica = kSelf;
  bool when_durable = false;  // it completes after the sync, as its result is sent on at once
};

struct ScriptNeeds;

struct Job {
  // No stripe's lock is held.
  using Then = std::function<void(JobResult&&, const Turn&)>;

  std::shared_ptr<const Commands> commands;
  Consistency consistency = {};
  uint64_t deadline_ms = 0;
  uint64_t writer = 0;  // see Forward
  Then then = {};
  std::shared_ptr<const ScriptCaller> caller = {};  // of its scripts; a part has none
  uint64_t connection = 0;                          // see Request
  Peer sender = kSelf;                              // the node that has forwarded it
  bool is_plain = false;           // a client's command by itself, and no part of anything
  uint64_t first_deadline_ms = 0;  // 0: it has not been renewed (routing/request_timeouts.h)

  // Of a compound that its coordinator computes (coordinator/group_job.h); all attempts share it.
  std::shared_ptr<ScriptNeeds> needs = {};
  // Of a blocking command: whether its client has gone. Then it is not committed. Any loop may ask.
  std::function<bool()> is_abandoned = {};
  uint32_t client_loop = 0;  // of a transaction, which another loop may run

  // Of the attempt that is under way. A part inherits none of them.
  RouteOptions how = {};
  Once once = {};
  Attempt attempt = {};  // empty unless its completion is recorded
  uint64_t undone = 0;   // see PendingReply

  // Of a command on one key.
  static Job Plain(const Request& request, const Topology& topology, Then then);
  // What its primary needs to run it. Any loop may hold that copy.
  Job ForPrimary() const {
    return {.commands = commands,
            .consistency = consistency,
            .sender = sender,
            .is_plain = is_plain,
            .once = once,
            .attempt = attempt};
  }
  // Other commands on the same terms.
  Job Part(std::shared_ptr<const Commands> its_commands, Then its_then) const {
    return {std::move(its_commands), consistency, deadline_ms, writer,
            std::move(its_then),     {},          connection};
  }
  // This site's replicas, if a majority of them is the quorum. Else null.
  const ReplicaSet* SiteToRead(const ClusterView& view) const {
    return is_plain && consistency.read.IsLocalQuorum() ? view.LocalReplicasOf(commands->vnode)
                                                        : nullptr;
  }
  const ReplicaSet* SiteToWrite(const ClusterView& view) const {
    const bool stays = is_plain && consistency.write.IsLocalQuorum() &&
                       commands->keys.size() == 1 &&
                       (commands->IsBlind() || consistency.context.has_value());
    return stays ? view.LocalReplicasOf(commands->vnode) : nullptr;
  }
  // If it was asked for at LOCAL_QUORUM and cannot stay in this site, its NOQUORUM will say so.
  void ExplainNoQuorum(const ClusterView& view);
  // It takes the path of a write but changes nothing, so its outcome is never said to be unknown.
  void FailAsRead();

  // How many replicas are asked for.
  int ReadNeed(const ClusterView& view) const {
    if (const ReplicaSet* site = SiteToRead(view)) return static_cast<int>(site->Majority());
    return static_cast<int>(consistency.read.Of(ReplicaCount(view)));
  }
  int WriteNeed(const ClusterView& view) const {
    if (const ReplicaSet* site = SiteToWrite(view)) return static_cast<int>(site->Majority());
    return static_cast<int>(consistency.write.Of(ReplicaCount(view)));
  }
  uint32_t ReplicaCount(const ClusterView& view) const {
    return commands != nullptr ? view.ReplicasOf(commands->vnode).n() : view.replicas();
  }
};

}  // namespace kindred

#endif  // KINDRED_REQUEST_JOB_H_

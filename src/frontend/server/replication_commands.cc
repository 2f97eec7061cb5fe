// ROLE, REPLICAOF, SLAVEOF, FAILOVER: what a Redis that is a master without replicas says, but for
// the roles of clients/replica_roles.h. No command chooses a key's replicas or its primary.
#include "base/number.h"
#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "resp/errors.h"
#include "server/command_families.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

void WriteReplicaRole(const ShownRole::Address& master, ReplyWriter& reply) {
  reply.Array(5);
  reply.Bulk("slave");
  reply.Bulk(master.host);
  reply.Integer(master.port);
  reply.Bulk("connected");
  reply.Integer(0);
}

void Role(Session& session, Args, ReplyWriter& reply, uint64_t) {
  if (session.face() == Face::kSentinel) {
    reply.Array(2);
    reply.Bulk("sentinel");
    reply.Array(1);
    return reply.Bulk(session.server().sentinel().name());
  }
  const ShownRole role = session.server().replica_roles().ShownTo(&session.client());
  if (role.master.has_value()) return WriteReplicaRole(*role.master, reply);
  reply.Array(3);
  reply.Bulk("master");
  reply.Integer(0);
  reply.Array(role.replicas.size());
  for (const ShownRole::Address& replica : role.replicas) {
    reply.Array(3);
    reply.Bulk(replica.host);
    reply.Bulk(std::to_string(replica.port));
    reply.Bulk("0");
  }
}

void ReplicaOf(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  if (session.face() == Face::kCluster) return reply.Error(kReplicaOfInCluster);
  if (SameWord(args[1], "no") && SameWord(args[2], "one")) return reply.Simple("OK");
  const std::optional<int64_t> port = ParseInt64(args[2]);
  reply.Error(!port || *port < 0 || *port > 65535 ? kInvalidMasterPort : kReplicaOfNotSupported);
}

struct FailoverOptions {
  bool abort = false;
};

bool ParseFailover(Args args, FailoverOptions* options, ReplyWriter& reply) {
  for (size_t i = 1; i < args.size(); ++i) {
    const size_t more = args.size() - 1 - i;
    int64_t number = 0;
    if (SameWord(args[i], "timeout") && more >= 1) {
      if (!ExpectInteger(args[++i], &number, reply)) return false;
    } else if (SameWord(args[i], "abort") && args.size() == 2) {
      options->abort = true;
    } else if (SameWord(args[i], "to") && more >= 2) {
      if (!ExpectInteger(args[i + 2], &number, reply)) return false;
      i += 2;
      if (i + 1 < args.size() && SameWord(args[i + 1], "force")) ++i;
    } else {
      reply.Error(kSyntax);
      return false;
    }
  }
  return true;
}

void Failover(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  FailoverOptions options;
  if (session.face() == Face::kCluster) return reply.Error(kFailoverInCluster);
  if (!ParseFailover(args, &options, reply)) return;
  reply.Error(options.abort ? kNoFailover : kFailoverNeedsReplicas);
}

constexpr uint32_t kReplicationFlags =
    kFlagNoAsyncLoading | kFlagAdmin | kFlagNoScript | kFlagStale;

constexpr SessionCommand kReplicationCommands[] = {
    {.row = {.name = "role",
             .arity = 1,
             .flags = kFlagNoScript | kFlagLoading | kFlagStale | kFlagFast,
             .acl = kAclAdmin | kAclDangerous,
             .summary = "Tells clients whether they may write here.",
             .since = "2.8.12",
             .group = "server",
             .complexity = "O(1)"},
     .run = Role,
     .audit = AuditAsRead},
    {.row = {.name = "replicaof",
             .arity = 3,
             .flags = kReplicationFlags,
             .summary = "Accepts only NO ONE: Kindred places replicas by itself.",
             .since = "5.0.0",
             .group = "server",
             .complexity = "O(1)",
             .arguments = "host port:integer"},
     .run = ReplicaOf},
    {.row = {.name = "slaveof",
             .arity = 3,
             .flags = kReplicationFlags,
             .summary = "The older name of REPLICAOF.",
             .since = "1.0.0",
             .group = "server",
             .complexity = "O(1)",
             .arguments = "host port:integer",
             .deprecated_since = "5.0.0",
             .replaced_by = "`REPLICAOF`"},
     .run = ReplicaOf},
    {.row = {.name = "failover",
             .arity = -1,
             .flags = kFlagAdmin | kFlagNoScript | kFlagStale,
             .summary = "Is refused: primaries fail over automatically.",
             .since = "6.2.0",
             .group = "server",
             .complexity = "O(1)",
             .arguments = "[target=TO {host port:integer [FORCE]}] [ABORT] [TIMEOUT "
                          "milliseconds:integer]"},
     .run = Failover},
};

}  // namespace

std::span<const SessionCommand> ReplicationCommands() { return kReplicationCommands; }

}  // namespace kindred

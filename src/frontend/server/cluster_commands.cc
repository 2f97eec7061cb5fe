// CLUSTER, READONLY, READWRITE, ASKING. On the plain face all of them say what a Redis without
// cluster support says.
#include "base/number.h"
#include "clients/cluster_client.h"
#include "clients/cluster_replies.h"
#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "resp/errors.h"
#include "server/command_families.h"
#include "server/help.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

void Slots(Session& session, Args, ReplyWriter& reply, uint64_t now_ms) {
  const ClusterView& view = session.node().view();
  session.cluster_client()->OnClusterSlots(view, now_ms);
  // phpredis, which names no library, crashes when a master without replicas redirects it to a new
  // node.
  const bool repeats_masters =
      session.server().clients().WordsOf(session.client()).library_name.empty() &&
      view.topology().nodes().size() > 1;
  WriteClusterSlots(view, session.client().tls, reply, repeats_masters);
}

void Shards(Session& session, Args, ReplyWriter& reply, uint64_t) {
  WriteClusterShards(session.node().view(), reply);
}

void Nodes(Session& session, Args, ReplyWriter& reply, uint64_t now_ms) {
  const ClusterView& view = session.node().view();
  const ClusterClient& client = *session.cluster_client();
  const bool tls = session.client().tls;
  std::string text = ClusterNodesText(view, tls, now_ms, client.reads_delayed_map());
  // They come last, so that a look-up by address finds the master.
  if (client.needs_replicas() && !session.server().replica_roles().is_off())
    text += OwnReplicasText(view, tls, now_ms);
  reply.Verbatim(text);
}

void ClusterInfo(Session& session, Args, ReplyWriter& reply, uint64_t) {
  session.cluster_client()->OnClusterInfo();
  const ClusterView& view = session.node().view();
  reply.Verbatim(ClusterInfoText(view, session.server().slot_maps().Update(view)->takeovers));
}

void MyId(Session& session, Args, ReplyWriter& reply, uint64_t) {
  reply.Bulk(session.server().shared().cluster().self_id());
}

void MyShardId(Session& session, Args, ReplyWriter& reply, uint64_t) {
  reply.Bulk(ShardIdOf(session.server().shared().cluster().self_id()));
}

void KeySlotOf(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  reply.Integer(session.node().view().topology().SlotOf(args[2]));
}

// Every node is published as a master, so tools take the keys of a mere replica for a second
// owner's.
bool IsMasterOfSlot(const ClusterView& view, int64_t slot) {
  if (view.members().empty()) return false;
  return view.PeerOfNode(MasterOf(view, view.topology().VnodeOf(static_cast<uint16_t>(slot)))) ==
         kSelf;
}

void CountKeysInSlot(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  int64_t slot = 0;
  if (!ExpectInteger(args[2], &slot, reply)) return;
  if (slot < 0 || slot >= static_cast<int64_t>(kSlots)) {
    reply.Error(kInvalidSlot);
    return;
  }
  if (!IsMasterOfSlot(session.node().view(), slot)) return reply.Integer(0);
  Shared& shared = session.server().shared();
  uint32_t vnode = session.node().view().topology().VnodeOf(static_cast<uint16_t>(slot));
  Stripe& stripe = shared.stripes().OfVnode(vnode);
  std::lock_guard lock(stripe.mutex());
  const auto keys_in = [slot](const Counts& counts) {
    return counts.Of(static_cast<uint16_t>(slot), 0).keys;
  };
  reply.Integer(keys_in(stripe.counts()) - keys_in(stripe.UncommittedCounts()));
}

bool CheckGetKeysInSlot(Args args, ReplyWriter& reply) {
  int64_t slot = 0;
  int64_t count = 0;
  if (!ExpectInteger(args[2], &slot, reply) || !ExpectInteger(args[3], &count, reply)) return false;
  if (slot >= 0 && slot < static_cast<int64_t>(kSlots) && count >= 0) return true;
  reply.Error(kInvalidSlotOrNumber);
  return false;
}

// A client that was served a key of the slot here, without MOVED, takes this node for its master.
const CommandRow* GetKeysAtMaster(Session& session, Args args) {
  const int64_t slot = ParseInt64(args[2]).value_or(-1);
  if (session.cluster_client() == nullptr || slot < 0 || slot >= int64_t{kSlots}) return nullptr;
  const bool lists = IsMasterOfSlot(session.node().view(), slot) ||
                     session.cluster_client()->HasUsedLately(static_cast<uint16_t>(slot));
  return lists ? session.server().commands().FindSubcommand("cluster", args[1]) : nullptr;
}

void GetNoKeysInSlot(Session&, Args args, ReplyWriter& reply, uint64_t) {
  if (CheckGetKeysInSlot(args, reply)) reply.Array(0);
}

void Links(Session& session, Args, ReplyWriter& reply, uint64_t) {
  WriteClusterLinks(session.node().view(), session.server().shared().cluster().links(), reply);
}

// Every node is published as a master (clients/cluster_replies.h).
void Replicas(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  if (session.node().view().topology().IndexOf(args[2])) {
    reply.Array(0);
  } else {
    reply.Error(UnknownNode(args[2]));
  }
}

// Nodes do not report each other.
void CountFailureReports(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  if (session.node().view().topology().IndexOf(args[2])) {
    reply.Integer(0);
  } else {
    reply.Error(UnknownNode(args[2]));
  }
}

constexpr std::string_view kClusterHelp[] = {
    "COUNT-FAILURE-REPORTS <node-id>",
    "    Replies 0 for any member.",
    "COUNTKEYSINSLOT <slot>",
    "    Tells how many keys belong to one slot.",
    "GETKEYSINSLOT <slot> <count>",
    "    Lists up to count keys that belong to one slot.",
    "INFO",
    "    Reports the cluster's health, size and epoch.",
    "KEYSLOT <key>",
    "    Computes which slot a key name belongs to.",
    "MYID",
    "    Tells which member is answering, by its id.",
    "MYSHARDID",
    "    Tells which shard the answering member leads.",
    "NODES",
    "    Describes each member in a line of text: id, address, state and slots.",
    "REPLICAS <node-id>",
    "    Tells which members are shown to clients as replicas of the given one.",
    "SLOTS",
    "    Lists each slot range with the address that serves it.",
    "SHARDS",
    "    Lists each shard with its slot ranges and members.",
    "LINKS",
    "    Describes this node's connections with the other members.",
};

void ClusterHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kClusterHelp, reply);
}

template <bool kReadonly>
void SetReadonly(Session& session, Args, ReplyWriter& reply, uint64_t) {
  session.cluster_client()->set_readonly(kReadonly);
  reply.Simple("OK");
}

// No command is answered with ASK, so there is nothing to be switched.
void Ok(Session&, Args, ReplyWriter& reply, uint64_t) { reply.Simple("OK"); }

constexpr uint32_t kFastAnyTime = kFlagLoading | kFlagStale | kFlagFast;

constexpr SessionCommand kClusterCommands[] = {
    {.row = {.name = "cluster",
             .arity = -2,
             .summary = "Groups the subcommands that cluster clients use.",
             .since = "3.0.0",
             .group = "cluster",
             .complexity = "See each subcommand"},
     .has_subcommands = true},
    {.row = {.name = "cluster|slots",
             .arity = 2,
             .flags = kFlagStale,
             .summary = "Lists each slot range with the address that serves it.",
             .since = "3.0.0",
             .group = "cluster",
             .complexity = "O(N) for N vnodes",
             .tips = "nondeterministic_output",
             .deprecated_since = "7.0.0",
             .replaced_by = "`CLUSTER SHARDS`"},
     .run = Slots,
     .cluster_only = true},
    {.row = {.name = "cluster|shards",
             .arity = 2,
             .flags = kFlagStale,
             .summary = "Lists each shard with its slot ranges and members.",
             .since = "7.0.0",
             .group = "cluster",
             .complexity = "O(N) for N vnodes",
             .tips = "nondeterministic_output"},
     .run = Shards,
     .cluster_only = true},
    {.row = {.name = "cluster|nodes",
             .arity = 2,
             .flags = kFlagStale,
             .summary = "Describes each member in a line of text: id, address, state and slots.",
             .since = "3.0.0",
             .group = "cluster",
             .complexity = "O(N) for N vnodes",
             .tips = "nondeterministic_output"},
     .run = Nodes,
     .cluster_only = true},
    {.row = {.name = "cluster|info",
             .arity = 2,
             .flags = kFlagStale,
             .summary = "Reports the cluster's health, size and epoch.",
             .since = "3.0.0",
             .group = "cluster",
             .complexity = "O(1)",
             .tips = "nondeterministic_output"},
     .run = ClusterInfo,
     .cluster_only = true},
    {.row = {.name = "cluster|myid",
             .arity = 2,
             .flags = kFlagStale,
             .summary = "Tells which member is answering, by its id.",
             .since = "3.0.0",
             .group = "cluster",
             .complexity = "O(1)"},
     .run = MyId,
     .cluster_only = true},
    {.row = {.name = "cluster|myshardid",
             .arity = 2,
             .flags = kFlagStale,
             .summary = "Tells which shard the answering member leads.",
             .since = "7.2.0",
             .group = "cluster",
             .complexity = "O(1)",
             .tips = "nondeterministic_output"},
     .run = MyShardId,
     .cluster_only = true},
    {.row = {.name = "cluster|keyslot",
             .arity = 3,
             .flags = kFlagStale,
             .summary = "Computes which slot a key name belongs to.",
             .since = "3.0.0",
             .group = "cluster",
             .complexity = "O(N) for a key of N bytes",
             .arguments = "key:string"},
     .run = KeySlotOf,
     .cluster_only = true},
    {.row = {.name = "cluster|countkeysinslot",
             .arity = 3,
             .flags = kFlagStale,
             .summary = "Tells how many keys belong to one slot.",
             .since = "3.0.0",
             .group = "cluster",
             .complexity = "O(1)",
             .arguments = "slot:integer"},
     .run = CountKeysInSlot,
     .after_all = true,
     .cluster_only = true},
    {.row = {.name = "cluster|getkeysinslot",
             .arity = 4,
             .flags = kFlagStale,
             .kind = RowKind::kKeyspace,
             .check = CheckGetKeysInSlot,
             .summary = "Lists up to count keys that belong to one slot.",
             .since = "3.0.0",
             .group = "cluster",
             .complexity = "O(N) for N returned keys",
             .arguments = "slot:integer count:integer",
             .tips = "nondeterministic_output"},
     .run = GetNoKeysInSlot,
     .cluster_only = true,
     .at_node = GetKeysAtMaster},
    {.row = {.name = "clusterscan",
             .arity = -2,
             .flags = kFlagReadonly | kFlagNoScript,
             .acl = kAclKeyspace,
             .kind = RowKind::kKeyspace,
             .summary =
                 "Lists the keys of the whole cluster, or of one slot, a few with each call.",
             .since = "9.1.0",
             .group = "cluster",
             .complexity = "O(count) for each call, on a majority of the replicas",
             .arguments =
                 "cursor:string [MATCH pattern] [COUNT count] [TYPE type] [SLOT slot:integer]",
             .tips = "nondeterministic_output"}},
    {.row = {.name = "cluster|links",
             .arity = 2,
             .flags = kFlagStale,
             .summary = "Describes this node's connections with the other members.",
             .since = "7.0.0",
             .group = "cluster",
             .complexity = "O(N) for N vnodes",
             .tips = "nondeterministic_output"},
     .run = Links,
     .cluster_only = true},
    {.row = {.name = "cluster|replicas",
             .arity = 3,
             .flags = kFlagAdmin | kFlagStale,
             .summary = "Tells which members are shown to clients as replicas of the given one.",
             .since = "5.0.0",
             .group = "cluster",
             .complexity = "O(N) for N nodes",
             .arguments = "node-id",
             .tips = "nondeterministic_output"},
     .run = Replicas,
     .cluster_only = true,
     .audit = AuditAsRead},
    {.row = {.name = "cluster|slaves",
             .arity = 3,
             .flags = kFlagAdmin | kFlagStale,
             .summary = "Tells which members are shown to clients as replicas of the given one.",
             .since = "3.0.0",
             .group = "cluster",
             .complexity = "O(N) for N nodes",
             .arguments = "node-id",
             .tips = "nondeterministic_output",
             .deprecated_since = "5.0.0",
             .replaced_by = "`CLUSTER REPLICAS`"},
     .run = Replicas,
     .cluster_only = true,
     .audit = AuditAsRead},
    {.row = {.name = "cluster|count-failure-reports",
             .arity = 3,
             .flags = kFlagAdmin | kFlagStale,
             .summary = "Replies 0 for any member.",
             .since = "3.0.0",
             .group = "cluster",
             .complexity = "O(1)",
             .arguments = "node-id",
             .tips = "nondeterministic_output"},
     .run = CountFailureReports,
     .cluster_only = true,
     .audit = AuditAsRead},
    {.row = HelpRow("cluster|help", "5.0.0", "cluster"), .run = ClusterHelp, .cluster_only = true},
    {.row = {.name = "readonly",
             .arity = 1,
             .flags = kFastAnyTime,
             .acl = kAclConnection,
             .summary =
                 "Is accepted for cluster clients. Reads are equally consistent at every node.",
             .since = "3.0.0",
             .group = "cluster",
             .complexity = "O(1)"},
     .run = SetReadonly<true>,
     .cluster_only = true},
    {.row = {.name = "readwrite",
             .arity = 1,
             .flags = kFastAnyTime,
             .acl = kAclConnection,
             .summary = "Undoes READONLY.",
             .since = "3.0.0",
             .group = "cluster",
             .complexity = "O(1)"},
     .run = SetReadonly<false>,
     .cluster_only = true},
    {.row = {.name = "asking",
             .arity = 1,
             .flags = kFlagFast,
             .acl = kAclConnection,
             .summary = "Has no effect, because every node serves every slot.",
             .since = "3.0.0",
             .group = "cluster",
             .complexity = "O(1)"},
     .run = Ok,
     .may_overtake = true,
     .cluster_only = true},
};

}  // namespace

std::span<const SessionCommand> ClusterCommands() { return kClusterCommands; }

}  // namespace kindred

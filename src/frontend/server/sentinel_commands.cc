// SENTINEL: the commands by which clients of Redis Sentinel find their server. They exist only on
// the Sentinel port (clients/sentinel.h).
#include "server/sentinel_commands.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "command/handler_tools.h"
#include "fmt/format.h"
#include "server/command_families.h"
#include "server/help.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

constexpr std::string_view kNoSuchMaster = "ERR No such master with that name";

using SentinelFields = std::vector<std::pair<std::string_view, std::string>>;

void WriteSentinelFields(const SentinelFields& fields, ReplyWriter& reply) {
  reply.Map(fields.size());
  for (const auto& [name, value] : fields) {
    reply.Bulk(name);
    reply.Bulk(value);
  }
}

// The cluster as one client of the Sentinel port is told of it.
class SentinelPicture {
 public:
  SentinelPicture(Session& session, uint64_t now_ms)
      : session_(session),
        sentinel_(session.server().sentinel()),
        view_(session.server().shared().cluster().view()),
        master_(sentinel_.Update(*view_, now_ms)) {}

  bool Has(std::string_view name) const { return name == sentinel_.name(); }

  void WriteAddress(ReplyWriter& reply) const {
    if (!master_.has_value()) return reply.NilArray();
    reply.Array(2);
    reply.Bulk(HostOf(*master_));
    reply.Bulk(std::to_string(PortOf(*master_)));
  }

  // Without a majority, this node stands in as a master that is down.
  void WriteMaster(ReplyWriter& reply) const {
    SentinelFields fields = Instance(shown_master(), PortOf(shown_master()),
                                     master_.has_value() ? "master" : "s_down,o_down,master");
    fields.front().second = sentinel_.name();
    const std::string others = std::to_string(size() - 1);
    fields.insert(fields.end(), {{"role-reported", "master"},
                                 {"config-epoch", std::to_string(view_->epoch())},
                                 {"num-slaves", others},
                                 {"num-other-sentinels", others},
                                 {"quorum", std::to_string(size() / 2 + 1)}});
    WriteSentinelFields(fields, reply);
  }

  void WriteReplicas(ReplyWriter& reply) const {
    reply.Array(size() - 1);
    for (size_t i = 0; i < size(); ++i) {
      if (i == shown_master()) continue;
      const bool is_up = master_.has_value() && sentinel_.IsUp(*view_, i);
      SentinelFields fields = Instance(i, PortOf(i), is_up ? "slave" : "s_down,slave,disconnected");
      fields.insert(fields.end(), {{"role-reported", "slave"},
                                   {"master-link-status", is_up ? "ok" : "err"},
                                   {"master-host", HostOf(shown_master())},
                                   {"master-port", std::to_string(PortOf(shown_master()))},
                                   {"slave-priority", "100"},
                                   {"slave-repl-offset", "0"}});
      WriteSentinelFields(fields, reply);
    }
  }

  // Nodes do not tell each other their Sentinel ports. As for CLUSTER MEET, they are taken to be
  // configured alike: each has it as far from its standalone port as this node.
  void WriteSentinels(ReplyWriter& reply) const {
    const int64_t distance = session_.server().ports().sentinel - PortOf(self());
    reply.Array(size() - 1);
    for (size_t i = 0; i < size(); ++i) {
      if (i == self()) continue;
      const bool is_up = sentinel_.IsUp(*view_, i);
      WriteSentinelFields(
          Instance(i, PortOf(i) + distance, is_up ? "sentinel" : "s_down,sentinel,disconnected"),
          reply);
    }
  }

  void WriteQuorum(ReplyWriter& reply) const {
    size_t usable = 0;
    for (size_t i = 0; i < size(); ++i) usable += sentinel_.IsUp(*view_, i) ? 1 : 0;
    master_.has_value()
        ? reply.Simple(fmt::format("OK {} usable Sentinels. They are a majority", usable))
        : reply.Error(fmt::format("NOQUORUM {} usable Sentinels. They are no majority", usable));
  }

  std::string InfoSection() const {
    return fmt::format(
        "# Sentinel\r\nsentinel_masters:1\r\nsentinel_tilt:0\r\nsentinel_tilt_since_seconds:-1\r\n"
        "sentinel_running_scripts:0\r\nsentinel_scripts_queue_length:0\r\n"
        "sentinel_simulate_failure_flags:0\r\n"
        "master0:name={},status={},address={}:{},slaves={},sentinels={}\r\n",
        sentinel_.name(), master_.has_value() ? "ok" : "odown", HostOf(shown_master()),
        PortOf(shown_master()), size() - 1, size());
  }

 private:
  size_t size() const { return view_->members().size(); }
  size_t self() const { return view_->IsMember(kSelf) ? view_->NodeIndexOf(kSelf) : 0; }
  size_t shown_master() const { return master_.value_or(self()); }
  uint16_t PortOf(size_t node) const { return sentinel_.PortOf(view_->topology().nodes()[node]); }

  // A single node that listens on all addresses has no host of its own: the client knows one.
  std::string HostOf(size_t node) const {
    const std::string& host = view_->topology().nodes()[node].host;
    if (!host.empty()) return host;
    const std::string& local = session_.client().local_address;
    const size_t bracket = local.starts_with('[') ? 1 : 0;
    return local.substr(bracket, local.rfind(':') - 2 * bracket);
  }

  SentinelFields Instance(size_t node, int64_t port, std::string flags) const {
    return {{"name", HostOf(node) + ":" + std::to_string(port)},
            {"ip", HostOf(node)},
            {"port", std::to_string(port)},
            {"runid", view_->topology().nodes()[node].id},
            {"flags", std::move(flags)}};
  }

  Session& session_;
  Sentinel& sentinel_;
  const std::shared_ptr<const ClusterView> view_;
  const std::optional<size_t> master_;
};

void SentinelMasterAddress(Session& session, Args args, ReplyWriter& reply, uint64_t now_ms) {
  const SentinelPicture picture(session, now_ms);
  picture.Has(args[2]) ? picture.WriteAddress(reply) : reply.NilArray();
}

void SentinelMasters(Session& session, Args, ReplyWriter& reply, uint64_t now_ms) {
  reply.Array(1);
  SentinelPicture(session, now_ms).WriteMaster(reply);
}

template <void (SentinelPicture::*kWrite)(ReplyWriter&) const>
void SentinelOfName(Session& session, Args args, ReplyWriter& reply, uint64_t now_ms) {
  const SentinelPicture picture(session, now_ms);
  picture.Has(args[2]) ? (picture.*kWrite)(reply) : reply.Error(kNoSuchMaster);
}

void SentinelMyId(Session& session, Args, ReplyWriter& reply, uint64_t) {
  reply.Bulk(session.server().shared().cluster().self_id());
}

constexpr std::string_view kSentinelHelp[] = {
    "GET-MASTER-ADDR-BY-NAME <master-name>",
    "    Return the address of the node that clients are to connect to.",
    "MASTER <master-name> | MASTERS",
    "    Show the state of that node.",
    "REPLICAS <master-name>",
    "    Show the other nodes.",
    "SENTINELS <master-name>",
    "    Show the Sentinel ports of the other nodes.",
    "CKQUORUM <master-name>",
    "    Check that this node reaches a majority of the nodes.",
    "MYID",
    "    Return the id of this node.",
};

void SentinelHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kSentinelHelp, reply);
}

// They change nothing, so unlike Redis's they are not for administrators only.
constexpr SessionCommand SentinelRow(std::string_view name, int arity, SessionHandler run,
                                     std::string_view summary, std::string_view since = "0.2.0") {
  SessionCommand command;
  command.row.name = name;
  command.row.arity = arity;
  command.row.flags = kFlagNoScript | kFlagLoading | kFlagStale | kFlagAllowBusy;
  command.row.kind = RowKind::kSession;
  command.row.acl = kAclConnection;
  command.row.summary = summary;
  command.row.since = since;
  command.row.group = "connection";
  command.row.complexity = "O(N) for N nodes";
  command.row.arguments = arity == 3 ? "master-name" : "";
  command.run = run;
  return command;
}

constexpr SessionCommand kSentinelCommands[] = {
    {.row = {.name = "sentinel",
             .arity = -2,
             .summary = "Groups the subcommands of the Sentinel port.",
             .since = "0.2.0",
             .group = "connection",
             .complexity = "See each subcommand"},
     .has_subcommands = true},
    SentinelRow("sentinel|get-master-addr-by-name", 3, SentinelMasterAddress,
                "On the Sentinel port, returns the address of the node to connect to."),
    SentinelRow("sentinel|masters", 2, SentinelMasters,
                "On the Sentinel port, returns a list with the state of that node."),
    SentinelRow("sentinel|master", 3, SentinelOfName<&SentinelPicture::WriteMaster>,
                "On the Sentinel port, returns the state of the node to connect to."),
    SentinelRow("sentinel|replicas", 3, SentinelOfName<&SentinelPicture::WriteReplicas>,
                "On the Sentinel port, lists the nodes other than the master."),
    SentinelRow("sentinel|slaves", 3, SentinelOfName<&SentinelPicture::WriteReplicas>,
                "The older name of SENTINEL REPLICAS."),
    SentinelRow("sentinel|sentinels", 3, SentinelOfName<&SentinelPicture::WriteSentinels>,
                "On the Sentinel port, lists the Sentinel ports of the other nodes."),
    SentinelRow("sentinel|ckquorum", 3, SentinelOfName<&SentinelPicture::WriteQuorum>,
                "On the Sentinel port, checks that the node reaches a majority.", "0.3.0"),
    SentinelRow("sentinel|myid", 2, SentinelMyId, "On the Sentinel port, returns the node's id."),
    {.row = HelpRow("sentinel|help", "0.2.0", "connection"), .run = SentinelHelp},
};

}  // namespace

std::span<const SessionCommand> SentinelCommands() { return kSentinelCommands; }

void AppendSentinelInfo(Session& session, Args sections, uint64_t now_ms, std::string* info) {
  const auto covers_it = [](std::string_view name) {
    return SameWord(name, "sentinel") || SameWord(name, "default") || SameWord(name, "all") ||
           SameWord(name, "everything");
  };
  if (!sections.empty() && std::ranges::none_of(sections, covers_it)) return;
  if (!info->empty()) *info += "\r\n";
  *info += SentinelPicture(session, now_ms).InfoSection();
}

}  // namespace kindred

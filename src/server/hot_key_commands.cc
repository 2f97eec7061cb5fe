// KINDRED HOT.
#include <cmath>
#include <string>

#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "fmt/format.h"
#include "server/command_families.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

constexpr int64_t kDefaultHotKeys = 10;

double Rounded(double number, double parts) { return std::round(number * parts) / parts; }

// Where the key's writes run; empty if the node is no member of anything yet.
std::string PrimaryOf(uint16_t slot, const ClusterView& view) {
  if (view.members().empty()) return {};
  const Peer primary = view.PrimaryOf(view.topology().VnodeOf(slot));
  const NodeInfo& node = view.topology().nodes()[view.NodeIndexOf(primary)];
  return fmt::format("{}:{}", node.host, node.port != 0 ? node.port : node.tls_port);
}

void Hot(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  int64_t count = kDefaultHotKeys;
  if (args.size() > 3) return reply.Error(SubcommandSyntax(args[1], "KINDRED"));
  if (args.size() == 3 && !ExpectInteger(args[2], &count, reply)) return;
  if (count <= 0) return reply.Error(kNotPositive);
  const std::vector<HotKey> keys = session.server().hot_keys().Hottest(
      static_cast<size_t>(count), session.server().host().SteadyNs() / 1'000'000);
  reply.Array(keys.size());
  for (const HotKey& key : keys) {
    reply.Map(6);
    reply.Bulk("key");
    reply.Bulk(key.key);
    reply.Bulk("db");
    reply.Integer(key.db);
    reply.Bulk("slot");
    reply.Integer(key.slot);
    reply.Bulk("per-second");
    reply.Double(Rounded(key.per_s, 10));
    reply.Bulk("writes");
    reply.Double(Rounded(key.writes_per_s / key.per_s, 100));
    reply.Bulk("primary");
    reply.Bulk(PrimaryOf(key.slot, session.node().view()));
  }
}

constexpr SessionCommand kHotKeyCommands[] = {
    {.row = {.name = "kindred|hot",
             .arity = -2,
             .flags = kFlagAdmin | kFlagNoScript | kFlagStale,
             .summary = "Returns the keys that this node's clients name most, with how often in a "
                        "second, which share of that writes, and the node that runs the writes.",
             .since = "0.2.0",
             .group = "server",
             .complexity = "O(1)",
             .arguments = "[count:integer]",
             .tips = "nondeterministic_output"},
     .run = Hot},
};

}  // namespace

std::span<const SessionCommand> HotKeyCommands() { return kHotKeyCommands; }

}  // namespace kindred

#include "session/node_report.h"

#include <algorithm>
#include <cmath>
#include <mutex>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "base/number.h"
#include "command/handler_tools.h"
#include "fmt/format.h"
#include "indexing/indexes.h"
#include "session/server.h"

namespace kindred {
namespace {

// Of the slow log or the hot keys, in a report.
constexpr size_t kReportedEntriesMax = 128;

double Rounded(double number, double scale) { return std::round(number * scale) / scale; }

// Where the key's writes run; empty if the node is no member of anything yet.
std::string PrimaryAddressOf(uint16_t slot, const ClusterView& view) {
  if (view.members().empty()) return {};
  const Peer primary = view.PrimaryOf(view.topology().VnodeOf(slot));
  const NodeInfo& node = view.topology().nodes()[view.NodeIndexOf(primary)];
  return fmt::format("{}:{}", node.host, node.port != 0 ? node.port : node.tls_port);
}

void WriteCount(uint64_t count, ReplyWriter& reply) { reply.Integer(static_cast<int64_t>(count)); }

// A sample has its age in place of its time, so that the reader needs no common clock.
void WriteLoadSample(const LoadSample& sample, uint64_t now_ms, ReplyWriter& reply) {
  reply.Array(7);
  WriteCount(now_ms - std::min(now_ms, sample.at_ms), reply);
  WriteCount(sample.reads_per_s, reply);
  WriteCount(sample.writes_per_s, reply);
  WriteCount(sample.errors_per_s, reply);
  sample.p99_us.has_value() ? WriteCount(*sample.p99_us, reply) : reply.Nil();
  WriteCount(sample.disk_bytes, reply);
  WriteCount(sample.memory_bytes, reply);
}

void WriteIndex(const Indexes::Status& status, const DatabaseMap& databases, ReplyWriter& reply) {
  const search::IndexDefinition& index = *status.index.definition;
  reply.Map(7);
  reply.Bulk("name");
  reply.Bulk(index.name);
  reply.Bulk("db");
  reply.Integer(databases.Named(status.index.db));
  reply.Bulk("on");
  reply.Bulk(NameOf(index.type));
  reply.Bulk("prefixes");
  reply.Array(index.prefixes.size());
  for (const std::string& prefix : index.prefixes) reply.Bulk(prefix);
  reply.Bulk("fields");
  reply.Map(index.fields.size());
  for (const search::Field& field : index.fields) {
    reply.Bulk(field.name);
    reply.Bulk(NameOf(field.type));
  }
  reply.Bulk("built");
  reply.Double(status.fraction_built);
  reply.Bulk("vector-bytes");
  WriteCount(status.vector_bytes, reply);
}

void WriteIndexes(Shared& shared, size_t count, ReplyWriter& reply) {
  std::vector<Indexes::Status> statuses = shared.indexes().Statuses();
  statuses.resize(std::min(count, statuses.size()));
  const auto view = shared.cluster().view();
  reply.Array(statuses.size());
  for (const Indexes::Status& status : statuses)
    WriteIndex(status, view->topology().databases(), reply);
}

// By vnode, because the nodes' totals overlap or leave gaps while they disagree on the primaries.
void WriteKeyCounts(Shared& shared, ReplyWriter& reply) {
  const auto view = shared.cluster().view();
  if (view->members().empty()) return reply.Map(0);
  const Topology& topology = view->topology();
  std::vector<int64_t> keys(topology.vnode_count());
  for (uint32_t i = 0; i < shared.stripes().size(); ++i) {
    Stripe& stripe = shared.stripes()[i];
    const std::lock_guard lock(stripe.mutex());
    for (const auto& [where, number] : stripe.counts().all())
      keys[topology.VnodeOf(where.first)] += number.keys;
  }
  std::vector<uint32_t> held;
  for (uint32_t vnode = 0; vnode < keys.size(); ++vnode) {
    if (view->IsReplica(vnode)) held.push_back(vnode);
  }
  reply.Map(held.size());
  for (const uint32_t vnode : held) {
    reply.Integer(vnode);
    reply.Integer(keys[vnode]);
  }
}

void WriteLoad(Server& server, size_t samples, uint64_t now_ms, ReplyWriter& reply) {
  constexpr std::string_view kReported[] = {"server",      "clients", "memory",
                                            "persistence", "kindred", "nodes"};
  reply.Map(5);
  reply.Bulk("info");
  reply.Bulk(server.Info(Face::kPlain, kReported, /*tells_keys=*/false, now_ms));
  reply.Bulk("not-ready");
  const std::vector<std::string> reasons = WhyNotReady(HealthFactsOf(server, /*is_loading=*/false));
  reply.Array(reasons.size());
  for (const std::string& reason : reasons) reply.Bulk(reason);
  reply.Bulk("keys");
  WriteKeyCounts(server.shared(), reply);
  reply.Bulk("repair");
  const RepairReport repair = server.shared().requested_repair().report();
  reply.Array(repair.is_running ? 2 : 0);
  if (repair.is_running) {
    WriteCount(repair.vnodes, reply);
    WriteCount(repair.vnodes_left, reply);
  }
  reply.Bulk("samples");
  const std::vector<LoadSample> newest = server.load_history().Newest(samples);
  reply.Array(newest.size());
  for (const LoadSample& sample : newest) WriteLoadSample(sample, now_ms, reply);
}

}  // namespace

HealthFacts HealthFactsOf(Server& server, bool is_loading) {
  Shared& shared = server.shared();
  const CertificateExpiry expiry = server.host().certificate_expiry();
  const auto now_s = static_cast<int64_t>(server.host().WallUs() / 1'000'000);
  const auto is_past = [now_s](int64_t end_s) { return end_s != 0 && end_s <= now_s; };
  return {shared.cluster().view(),
          is_loading,
          shared.cluster().stands_down(),
          shared.counters().returned_peers(),
          server.loading().is_active(),
          server.DefaultConsistency().read.IsLocalQuorum(),
          is_past(expiry.server_s) || is_past(expiry.client_s),
          is_past(expiry.server_s) && server.ports().plain == 0 && server.ports().cluster == 0};
}

void WriteCommandLog(const CommandLog& log, size_t count, ReplyWriter& reply) {
  const std::vector<LoggedCommand> commands = log.Newest(count);
  reply.Array(commands.size());
  for (const LoggedCommand& command : commands) {
    reply.Array(6);
    WriteCount(command.id, reply);
    WriteCount(command.unix_s, reply);
    WriteCount(command.measure, reply);
    const std::vector<std::string> words = UnpackFromLog(command.packed_args);
    reply.Array(words.size());
    for (const std::string& word : words) reply.Bulk(word);
    reply.Bulk(command.client_address);
    reply.Bulk(command.client_name);
  }
}

void WriteHotKeys(Server& server, size_t count, ReplyWriter& reply) {
  const std::vector<HotKey> keys =
      server.hot_keys().Hottest(count, server.host().SteadyNs() / 1'000'000);
  const auto view = server.shared().cluster().view();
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
    reply.Bulk(PrimaryAddressOf(key.slot, *view));
  }
}

std::string Server::Report(std::string_view question, uint64_t now_ms) {
  const std::vector<std::string> words = absl::StrSplit(std::string(question), ' ');
  if (words.size() != 4) return {};
  const auto count = static_cast<size_t>(std::max<int64_t>(0, ParseInt64(words[3]).value_or(0)));
  std::string report;
  ReplyWriter reply(&report, words[1] == "3" ? 3 : 2);
  if (SameWord(words[2], "load")) {
    WriteLoad(*this, count, now_ms, reply);
  } else if (SameWord(words[2], "slowlog")) {
    WriteCommandLog(command_logs_.slow, std::min(count, kReportedEntriesMax), reply);
  } else if (SameWord(words[2], "indexes")) {
    WriteIndexes(shared(), count, reply);
  } else if (SameWord(words[2], "hot")) {
    WriteHotKeys(*this, std::min(count, kReportedEntriesMax), reply);
  }
  return report;
}

}  // namespace kindred

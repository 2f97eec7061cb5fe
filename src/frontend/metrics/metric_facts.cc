#include "metrics/metric_facts.h"

#include <algorithm>
#include <map>
#include <mutex>

#include "base/quoted.h"
#include "clients/health.h"
#include "fmt/format.h"
#include "indexing/indexes.h"
#include "session/node_report.h"

namespace kindred {
namespace {

std::vector<PeerFacts> PeerFactsOf(Changes& changes, const ClusterView& view, uint64_t now_ms) {
  const std::map<Peer, uint64_t> behind_since_ms = changes.BehindSinceMs();
  std::vector<PeerFacts> peers;
  for (Peer peer : view.members()) {
    if (peer == kSelf) continue;
    const NodeInfo& node = view.topology().nodes()[view.NodeIndexOf(peer)];
    const auto behind = behind_since_ms.find(peer);
    peers.push_back(
        {.id = node.id.substr(0, 8),
         .address = fmt::format("{}:{}", node.host, node.port != 0 ? node.port : node.tls_port),
         .is_up = IsMemberUp(view, peer),
         .lag_ms = behind == behind_since_ms.end() ? 0 : now_ms - std::min(now_ms, behind->second),
         .missed_keys = changes.missed_writes().keys_of(peer)});
  }
  return peers;
}

void AddStripeFigures(Shared& shared, MetricFacts* facts) {
  for (uint32_t i = 0; i < shared.stripes().size(); ++i) {
    Stripe& stripe = shared.stripes()[i];
    std::lock_guard lock(stripe.mutex());
    facts->siblings_added += stripe.siblings_added();
    facts->stages.queue.Merge(shared.primaries()[i].stage_times().queue);
    facts->stages.replication.Merge(shared.primaries()[i].stage_times().replication);
  }
}

SearchFacts SearchFactsOf(Shared& shared, const Topology& topology) {
  const Indexes::Counters& counters = shared.indexes().counters();
  SearchFacts facts{{},
                    shared.stripes().index_backlog().marked,
                    counters.indexed_keys,
                    counters.direct_keys,
                    counters.compared_vnodes,
                    counters.throttled_ms};
  for (const auto& [index, fraction_built, vector_bytes] : shared.indexes().Statuses()) {
    const std::string quoted = Quoted(index.definition->name);
    facts.indexes.push_back({quoted.substr(1, quoted.size() - 2),
                             topology.databases().Named(index.db), fraction_built, vector_bytes});
  }
  return facts;
}

// Counting them anew would hold the locks of all stripes at once.
uint64_t GossipedKeys(Shared& shared) {
  for (const KnownNode& node : shared.known_nodes().all()) {
    if (node.id == shared.cluster().self_id()) return node.digest.keys;
  }
  return 0;
}

}  // namespace

MetricFacts GatherMetrics(Server& server, const MeasureDisk& measure_disk, uint64_t now_ms) {
  Shared& shared = server.shared();
  const HealthFacts health = HealthFactsOf(server, /*is_loading=*/false);
  MetricFacts facts;
  facts.info = server.BasicFacts(now_ms);
  facts.info.commands = server.command_statistics().totals();
  facts.info.hot_keys = server.hot_keys().Hottest(1, server.host().SteadyNs() / 1'000'000);
  facts.disk = measure_disk();
  facts.redundancy = RedundancyOf(*health.view);
  facts.peers = PeerFactsOf(shared.changes(), *health.view, now_ms);
  AddStripeFigures(shared, &facts);
  facts.search = SearchFactsOf(shared, health.view->topology());
  facts.differing_keys = shared.counters().differing_keys();
  facts.primary_keys = GossipedKeys(shared);
  facts.last_backup_s = server.last_backup().unix_s();
  facts.is_backup_configured =
      facts.last_backup_s != 0 || server.last_backup().is_tried() || facts.disk.has_backup_schedule;
  facts.certificates = server.host().certificate_expiry();
  facts.is_ready = WhyNotReady(health).empty();
  return facts;
}

}  // namespace kindred

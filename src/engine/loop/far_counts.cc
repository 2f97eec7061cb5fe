#include "loop/far_counts.h"

#include <algorithm>
#include <utility>

#include "message/keyspace_messages.h"
#include "store/counts.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint64_t kEveryMs = 5000;

std::vector<Counts::Number> SumByDb(const Tally<CountTell>& tally) {
  std::vector<Counts::Number> by_db(kDatabases);
  for (const auto& [peer, tell] : tally.answers) {
    for (size_t db = 0; db < std::min(by_db.size(), tell.by_db.size()); ++db) {
      const CountTell::Number& told = tell.by_db[db];
      const auto untimed = static_cast<int64_t>(told.untimed);
      by_db[db].AddTotal({told.keys, told.expiring, untimed,
                          absl::int128(told.mean_expiry_ms) * (told.expiring - untimed)});
    }
  }
  return by_db;
}

}  // namespace

std::optional<std::map<Peer, std::vector<uint32_t>>> VnodesByCounter(const ClusterView& view) {
  std::map<Peer, std::vector<uint32_t>> vnodes;
  for (uint32_t vnode = 0; vnode < view.topology().vnode_count(); ++vnode) {
    const Peer primary = view.PrimaryOf(vnode);  // a replica, if one is alive
    if (!view.ReplicasOf(vnode).Has(primary)) return std::nullopt;
    vnodes[primary].push_back(vnode);
  }
  return vnodes;
}

void FarCounts::OnSecond(const Turn& turn) {
  if (turn.now_ms < next_ms_) return;
  auto vnodes = VnodesByCounter(*turn.view);
  if (!vnodes.has_value()) return;
  next_ms_ = turn.now_ms + kEveryMs;
  rounds_.Cancel(std::exchange(round_, rounds_.NewId()));
  Round<CountTell> round{.terms = {.id = round_}, .is_enough = kUntilOneIsMissing};
  for (auto& [peer, list] : *vnodes) {
    std::erase_if(list, [&](uint32_t vnode) { return turn.view->IsReplica(vnode); });
    if (!list.empty()) round.terms.peers.insert(peer);
  }
  if (round.terms.peers.empty()) return;
  round.question = [of = *std::move(vnodes)](Peer peer, uint64_t id) {
    return CountAsk{id, of.at(peer)};
  };
  round.then = [this](Tally<CountTell>&& tally, const Turn&) {
    if (tally.missing.empty()) counters_.set_far_keys(SumByDb(tally));
  };
  rounds_.Begin(std::move(round), turn);
}

}  // namespace kindred

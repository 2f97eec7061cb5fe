#include "cluster/topology_key.h"

#include <string>
#include <utility>

#include "request/internal_commands.h"
#include "request/locate.h"
#include "store/keys.h"

namespace kindred {

namespace {

constexpr char kRetiredKey[] = "topology-key-retired";

}  // namespace

TopologyKey::TopologyKey(const Settings& settings, Store& store, Router& router,
                         const ClusterView& view)
    : settings_(settings), store_(store), router_(router) {
  std::string value;
  is_stored_ = settings.unknown_peer_version >= kMajoritiesVersion ||
               store.Load(Column::kMeta, kRetiredKey, &value) == Found::kFound;
  is_retired_ = is_stored_ || view.is_alone();
}

bool TopologyKey::IsInUse(const ClusterView& view) const {
  if (view.topology().origin().has_value()) return false;
  return view.peer_version() < kMajoritiesVersion ||
         (!is_retired_ && settings_.rules.key_before_vote);
}

// The empty topology changes nothing.
void TopologyKey::Write(const Topology& next, SuccessorVote::Then then, const Turn& turn) {
  const std::string bytes = next.Encode();
  const std::string_view args[] = {SucceedRow().name, kTopologyKey, bytes};
  const auto hear = [then = std::move(then)](JobResult&& result, const Turn& later) {
    const auto stands = Topology::Decode(result.Text().value_or(""));
    then(stands.ok() ? std::optional(*stands) : std::nullopt, later);
  };
  router_.SendOwn(LocateCommand(turn.topology(), {&SucceedRow(), args, kOwnDatabase}),
                  {.confirm = next.epoch() == 0, .when_durable = true}, hear, turn);
}

void TopologyKey::OnTick(const Turn& turn) {
  if (turn.view->peer_version() < kMajoritiesVersion) is_retired_ = false;
  if (turn.view->is_alone() || std::exchange(is_stored_, is_retired_) == is_retired_) return;
  Batch batch;
  if (is_retired_) {
    batch.Put(Column::kMeta, kRetiredKey, "\1");
  } else {
    batch.Delete(Column::kMeta, kRetiredKey);
  }
  store_.Commit(std::move(batch));
}

void TopologyKey::Look(SuccessorVote::Then on_successor, const Turn& turn) {
  const ClusterView& view = *turn.view;
  if (!IsInUse(view) || std::exchange(read_at_view_, view.version()) == view.version()) return;
  const auto hear = [this, on_successor = std::move(on_successor), version = view.peer_version()](
                        const std::optional<Topology>& stands, const Turn& then) {
    if (!stands.has_value()) {
      read_at_view_ = 0;
    } else if (stands->epoch() > then.view->epoch()) {
      on_successor(stands, then);
    } else if (version >= kMajoritiesVersion) {
      is_retired_ = true;
    }
  };
  Write(Topology(), hear, turn);
}

}  // namespace kindred

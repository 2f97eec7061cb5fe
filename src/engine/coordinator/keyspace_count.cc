// DBSIZE adds up the counts of the primaries. A count leaves out undecided groups, whose clients
// may have been answered. So a node first waits for those that it has when it is asked. A new
// primary may have missed a group, so the other replicas are asked in a step before. The cluster
// face leaves that out: it counts one node, and does not wait for the others.
#include <algorithm>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

#include "coordinator/keyspace.h"
#include "loop/far_counts.h"

namespace kindred {
namespace {

// It may have missed writes, and is about to get them. One whose disk refuses writes is not.
bool CountsTooEarly(Peer peer, const ClusterView& view) {
  const SyncState& state = view.sync_state(peer);
  return (state.is_repairing || state.is_isolated) && !view.has_disk_trouble(peer) &&
         !view.has_single_copies();
}

// At a lower level, and at LOCAL_QUORUM, any replica's count will do.
bool CountsCommitted(Level level, const ClusterView& view) {
  const auto replicas = static_cast<uint32_t>(view.replicas());
  return !level.IsLocal() && !level.IsLocalQuorum() && level.Of(replicas) > replicas / 2;
}

// A replica whose disk refuses writes could not end its groups.
std::map<Peer, std::vector<uint32_t>> VnodesByOtherReplica(const ClusterView& view) {
  std::map<Peer, std::vector<uint32_t>> vnodes;
  for (uint32_t vnode = 0; vnode < view.topology().vnode_count(); ++vnode) {
    for (const Peer peer : view.ReplicasOf(vnode)) {
      if (peer != view.PrimaryOf(vnode) && view.alive(peer) && view.link_up(peer) &&
          !view.has_disk_trouble(peer))
        vnodes[peer].push_back(vnode);
    }
  }
  return vnodes;
}

std::vector<UndecidedGroup> GroupsOf(const std::vector<uint32_t>& vnodes, Stripes& stripes,
                                     const ClusterView& view) {
  std::vector<UndecidedGroup> groups;
  for (uint32_t index = 0; index < stripes.size(); ++index) {
    std::lock_guard lock(stripes[index].mutex());
    for (const UndecidedGroup& group : stripes[index].undecided().All()) {
      if (std::ranges::binary_search(vnodes, view.VnodeOfRecordKey(group->items.front().key)))
        groups.push_back(group);
    }
  }
  return groups;
}

bool IsKept(const Guarded& group, Stripes& stripes, const ClusterView& view) {
  const std::string& key = group.items.front().key;
  Stripe& stripe = stripes.OfVnode(view.VnodeOfRecordKey(key));
  std::lock_guard lock(stripe.mutex());
  return stripe.undecided().Find(key, NameOf(group)) != nullptr && !stripe.IsOver(group);
}

}  // namespace

// A primary without a majority, or before its repair has ended, may lack acknowledged writes. In
// the second case nobody is asked, and the next tick tries again.
void Keyspace::Count(Job& job, const Turn& turn) {
  const ClusterView& view = *turn.view;
  if (!counters_.has_value() || counters_->view_version != view.version())
    counters_ = Counters{view.version(), VnodesByCounter(view), VnodesByOtherReplica(view)};
  if (!counters_->primaries.has_value()) return Fail(job, turn);
  const bool is_exact = CountsCommitted(job.level, view);
  const auto is_early = [&view](Peer peer) { return CountsTooEarly(peer, view); };
  const bool is_in_doubt = !view.are_all_alive() || std::ranges::any_of(view.members(), is_early);
  if (is_exact && is_in_doubt && !Sabotaged(deps_.settings.rules.distrust_totals)) {
    bool waits = false;
    for (uint32_t vnode = 0; vnode < view.topology().vnode_count(); ++vnode) {
      if (!job.Includes(vnode, view)) continue;
      const ReplicaSet& replicas = view.ReplicasOf(vnode);
      if (!view.are_all_alive() && !replicas.IsMajority(view.AliveOf(replicas)))
        return Fail(job, turn);
      waits = waits || is_early(view.PrimaryOf(vnode));
    }
    if (waits) return BeginLater(job);
  }
  const bool tells_exact = is_exact && view.peer_version() >= kExactKeyspaceVersion;
  if (!tells_exact || job.cluster_face || view.replicas() == 1) job.has_asked_replicas = true;
  auto vnodes = job.has_asked_replicas ? *counters_->primaries : counters_->other_replicas;
  if (job.cluster_face && view.has_left()) vnodes[kSelf].clear();
  Round<CountTell> round{{.peers = {kSelf}}};
  for (auto& [peer, list] : vnodes) {
    if (peer == kSelf) continue;
    if (job.cluster_face) std::erase_if(list, [&](uint32_t vnode) { return !job.IsExtra(vnode); });
    if (!list.empty()) round.terms.peers.insert(peer);
  }
  round.question = [of = std::move(vnodes), is_exact, tells_exact](Peer peer, uint64_t id) mutable {
    return CountAsk{id, std::move(of[peer]), peer == kSelf ? is_exact : tells_exact};
  };
  Step(job, std::move(round), &Keyspace::OnCounts, turn);
}

void Keyspace::OnCountAsk(LinkId link, const CountAsk& ask, const Turn& turn) {
  const Settings& settings = deps_.settings;
  const uint64_t doubt_ms = turn.DeadlineMs(settings.doubt_ms);
  const uint64_t failed_ms =
      turn.DeadlineMs(settings.request_timeout_ms * settings.request_timeouts_max);
  AskedCount asked{link, ask, doubt_ms, ask.is_exact ? failed_ms : doubt_ms};
  if (!Sabotaged(settings.rules.count_after_verdicts)) {
    asked.decisions = deps_.concluder.AwaitedVerdicts();
    if (ask.is_exact) asked.groups = GroupsOf(ask.vnodes, deps_.stripes, *turn.view);
  }
  CountOrWait(std::move(asked), turn);
}

void Keyspace::OnTick(const Turn& turn) {
  if (asked_counts_.empty()) return;
  const std::set<std::string> awaited = deps_.concluder.AwaitedVerdicts();
  for (AskedCount& asked : std::exchange(asked_counts_, {})) {
    if (asked.ask.is_exact && turn.now_ms >= asked.until_ms) continue;  // Its job has failed.
    if (asked.ask.is_exact && turn.now_ms >= asked.doubt_ms) FindOutcomes(asked, turn);
    std::erase_if(asked.decisions, [&](const std::string& each) {
      return !awaited.contains(each) || asked.uncommitted->contains(each);
    });
    std::erase_if(asked.groups, [&](const UndecidedGroup& group) {
      return asked.uncommitted->contains(group->decision) ||
             !IsKept(*group, deps_.stripes, *turn.view);
    });
    CountOrWait(std::move(asked), turn);
  }
}

// A transaction that has not committed yet comes after the count. All others are recovered now.
void Keyspace::FindOutcomes(AskedCount& asked, const Turn& turn) {
  asked.doubt_ms = turn.DeadlineMs(deps_.settings.doubt_ms);
  std::map<std::string, std::vector<UndecidedGroup>> by_decision;
  for (const std::string& decision : asked.decisions) by_decision.try_emplace(decision);
  for (const UndecidedGroup& group : asked.groups) {
    group->decision.empty() ? deps_.concluder.Recover(group, turn)
                            : by_decision[group->decision].push_back(group);
  }
  for (auto& each : by_decision) {
    const auto hear = [this, uncommitted = asked.uncommitted, each](
                          std::optional<bool> is_committed, const Turn& then) {
      if (is_committed == false) uncommitted->insert(each.first);
      if (is_committed != true) return;
      deps_.concluder.OnVerdict({each.first, true}, then);
      for (const UndecidedGroup& group : each.second) {
        if (IsKept(*group, deps_.stripes, *then.view)) deps_.concluder.Recover(group, then);
      }
    };
    deps_.concluder.ReadOutcome(each.first, hear, turn);
  }
}

void Keyspace::CountOrWait(AskedCount asked, const Turn& turn) {
  const bool awaits_verdict =
      !(asked.decisions.empty() && asked.groups.empty()) && turn.now_ms < asked.until_ms;
  if (awaits_verdict || deps_.concluder.is_showing_transaction())
    return asked_counts_.push_back(std::move(asked));
  const CountAsk& ask = asked.ask;
  CountTell tell{ask.id, {}};
  for (const Counts::Number& number : deps_.stripes.CountKeys(turn.topology(), ask.vnodes)) {
    tell.by_db.push_back({number.keys, number.with_expiry, static_cast<uint64_t>(number.untimed),
                          number.MeanExpiryMs()});
  }
  turn.out->answers.push_back({asked.link, 0, std::move(tell)});
}

void Keyspace::OnCounts(Job& job, std::map<Peer, CountTell>&& counts, const Turn& turn) {
  if (!std::exchange(job.has_asked_replicas, true)) return Next(job, turn);
  int64_t total = 0;
  for (const auto& [peer, tell] : counts)
    total += job.db < tell.by_db.size() ? tell.by_db[job.db].keys : 0;
  job.Reply().Integer(total);
  Finish(job, turn);
}

}  // namespace kindred

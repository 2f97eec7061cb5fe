#include "cluster/seeker.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "fmt/format.h"
#include "state/boot.h"

namespace kindred {
namespace {

// Between two attempts it waits longer and longer, by chance a bit more or less: of several nodes
// that ask at the same time each may be in the others' way.
constexpr uint64_t kPauseMsMin = 100;
constexpr uint64_t kPauseMsMax = 2000;
// So long after a node has come the others are waited for before most of them found a cluster: one
// of them may be in a cluster already.
constexpr uint64_t kFoundingDelayMs = 3000;
constexpr uint64_t kFoundingDelayWithMemberMs = 10000;  // it is asked again meanwhile
// A caller that cannot be dialed back prevents a founding for so long after each call.
constexpr uint64_t kCallHoldsMs = 10000;
constexpr uint64_t kClusterIsKnown = UINT64_MAX;  // as called_until_ms_
// If several nodes want to be the founder, they give way after this.
constexpr uint64_t kFounderPrecedenceMs = 15000;
constexpr size_t kNobodyFounds = SIZE_MAX;
// Longer than a join may take (cluster/members_join.cc).
constexpr uint64_t kJoinMsMax = 10000;

// A seed that withholds its vote answers like a member without a topology, for which all releases
// wait. The reason is in the field `accepted`.
constexpr uint64_t kKnowsCluster = 0;
constexpr uint64_t kWantsToBeFounder = 1;

FoundTell WithoutVote(const FoundAsk& ask, uint64_t reason) {
  return {ask.ballot, true, 0, reason, "", {}};
}

}  // namespace

Seeker::Seeker(const Deps& deps, uint64_t seed) : deps_(deps), random_(seed) {}
Seeker::~Seeker() = default;

void Seeker::Begin(bool seeks, uint64_t listen_ms) {
  deps_.members.set_takes_joiners(false);
  is_standalone_ = !seeks && deps_.cluster.view()->members().size() == 1;
  if (!seeks) return;
  state_ = State::kSeeking;
  listen_ms_ = Sabotaged(deps_.rules.await_callers) ? 0 : listen_ms;
  holds_keys_ = deps_.members.KeysHere() > 0;
  std::string bytes;
  TopologyPaxos::Vote vote;
  if (deps_.store.Load(Column::kMeta, kFoundingVoteKey, &bytes) == Found::kFound) {
    TopologyPaxos::Vote::Decode(bytes, &vote);
  }
  const Topology& alone = deps_.cluster.view()->topology();
  founding_.emplace(alone.nodes()[*alone.IndexOf(deps_.cluster.self_id())], alone, std::move(vote));
}

// One that is to take another's place is for a cluster that there is. And a node that is in one,
// though it has not been told so itself yet, is asked again soon.
bool Seeker::MayVote(const Turn& turn) const {
  return state_ == State::kSeeking && turn.view->members().size() == 1 && !holds_keys_ &&
         deps_.cluster.replaces().empty() &&
         turn.now_ms >= std::max(listen_until_ms_.value_or(UINT64_MAX), called_until_ms_);
}

bool Seeker::AwaitsSeeds(const Turn& turn) const {
  if (list_.nodes == 0) return true;
  const bool needs_all = list_.needs_all && !holds_keys_ && !Sabotaged(deps_.rules.await_all_seeds);
  return voters_.size() + 1 < list_.nodes && (needs_all || turn.now_ms < found_at_ms_);
}

// A new cluster gets its founder's roster. So a node that has one withholds its vote, which the
// others wait for, while it proposes itself.
bool Seeker::WantsToBeFounder(const Turn& turn) const {
  return list_.needs_all && deps_.members.HasRoster() &&
         (seeds_.size() + 1 < list_.nodes ||
          turn.now_ms < found_at_ms_ + listen_ms_ + kFounderPrecedenceMs);
}

void Seeker::OnCalled(const std::string& caller_id, uint64_t now_ms) {
  if (strangers_.contains(caller_id) || Sabotaged(deps_.rules.heed_callers)) return;
  called_until_ms_ = std::max(called_until_ms_, now_ms + kCallHoldsMs);
}

// The list comes first: a caller is followed only where the seeds would found a cluster otherwise.
bool Seeker::IsToFollow(Peer caller, const FoundTell& tell, const Turn& turn) {
  if (holds_keys_ || Sabotaged(deps_.rules.heed_callers)) return false;
  const NodeInfo& self = turn.view->topology().nodes()[turn.view->NodeIndexOf(kSelf)];
  const auto is_here = [&](const NodeInfo& node) {
    return node.host == self.host && node.peer_port == self.peer_port;
  };
  const auto topology = Topology::Decode(tell.topology);
  if (!tell.is_member || !topology.ok() || std::ranges::none_of(topology->nodes(), is_here)) {
    strangers_.insert(deps_.cluster.IdOf(caller).value_or(""));
    return false;
  }
  called_until_ms_ = kClusterIsKnown;
  const auto is_listed = [this](Peer peer) { return !list_.callers.contains(peer); };
  const size_t linked = 1 + static_cast<size_t>(std::ranges::count_if(seeds_, is_listed));
  // By found_at_ms_ each linked seed has had time to answer.
  return member_seeds_.empty() && 2 * linked > list_.nodes && turn.now_ms >= found_at_ms_;
}

// A node that has left this one's cluster may still run, and tell of it.
void Seeker::RefuseIfForeign(const FoundTell& member, const Turn& turn) {
  const auto topology = Topology::Decode(member.topology);
  if (topology.ok() && topology->IndexOf(deps_.cluster.self_id()).has_value() &&
      topology->epoch() <= turn.view->epoch())
    return;
  trouble_ = Members::kHoldsKeys;
  state_ = State::kRefused;
}

// Its own name may not resolve yet, so a node that is not listed keeps waiting.
void Seeker::TryToResume(const Turn& turn) {
  if (!deps_.cluster.replaces().empty() || Sabotaged(deps_.rules.resume_alone)) {
    trouble_ = Members::kHoldsKeys;
    state_ = State::kRefused;
  } else if (!AwaitsSeeds(turn)) {
    if (list_.names_self) {
      state_ = State::kResumed;
    } else {
      trouble_ = "this node holds keys of its own, and no address in join leads to it";
    }
  }
}

void Seeker::KeepVote(const TopologyPaxos::Vote& before) {
  if (founding_->vote() == before) return;
  Batch batch;
  batch.Put(Column::kMeta, kFoundingVoteKey, founding_->vote().Encode());
  deps_.store.Commit(std::move(batch));
}

void Seeker::OnMessage(Peer, LinkId link, const FoundAsk& ask, const Turn& turn) {
  const bool is_member = state_ != State::kSeeking || turn.view->members().size() > 1;
  if (is_member || holds_keys_) {
    std::string topology = turn.view->topology().Encode();
    const uint64_t is_cluster = !is_standalone_ || deps_.guard.has_given_up_any() ? 1 : 0;
    turn.out->answers.push_back(
        {link, 0, FoundTell{ask.ballot, true, 0, is_cluster, std::move(topology), {}}});
  } else if (called_until_ms_ == kClusterIsKnown) {
    turn.out->answers.push_back({link, 0, WithoutVote(ask, kKnowsCluster)});
  } else if (MayVote(turn) && list_.nodes > 1) {
    // With a list of one this node founds alone, which would break a promise given here.
    const TopologyPaxos::Vote before = founding_->vote();
    FoundTell tell = founding_->OnAsk(ask);
    KeepVote(before);
    if (WantsToBeFounder(turn)) {
      // Without an answer, the link would be closed as silent.
      turn.out->answers.push_back({link, 0, WithoutVote(ask, kWantsToBeFounder)});
      return;
    }
    turn.out->answers.push_back({link, deps_.store.last_sequence(), std::move(tell)});
    // The other proposer can finish if this node does not interrupt it.
    try_at_ms_ = std::max(try_at_ms_, turn.now_ms + kPauseMsMin + random_.Below(kPauseMsMin));
  }
}

void Seeker::OnMessage(Peer from, const FoundTell& tell, const Turn& turn) {
  if (state_ != State::kSeeking) return;
  if (tell.is_member && tell.topology.empty()) {
    if (tell.accepted == kKnowsCluster)
      called_until_ms_ = std::max(called_until_ms_, turn.now_ms + kCallHoldsMs);
    return;
  }
  if (list_.callers.contains(from)) {
    if (!IsToFollow(from, tell, turn)) return;
  } else if (!tell.is_member) {
    if (seeds_.contains(from)) voters_.insert(from);
    return Count(tell, turn);
  } else {
    if (holds_keys_) return RefuseIfForeign(tell, turn);
    voters_.erase(from);
    member_seeds_.insert(from);
    if (IsToWaitFor(tell, turn)) return;
  }
  if (joins_ != kSelf) return;
  joins_ = from;
  may_be_member_ = true;
  join_until_ms_ = turn.now_ms + kJoinMsMax;
  deps_.members.AskToJoin(from, turn);
}

bool Seeker::IsToWaitFor(const FoundTell& member, const Turn& turn) {
  // Newcomers that wait for their turn must not found a second cluster, even if they are most
  // seeds.
  found_at_ms_ = turn.now_ms + kFoundingDelayWithMemberMs;
  const auto topology = Topology::Decode(member.topology);
  if (list_.nodes == 0 || !topology.ok() || topology->nodes().empty()) return true;
  if (list_.nodes == 2 || topology->nodes().size() > 1 || member.accepted != 0) return false;
  const NodeInfo& node = topology->nodes().front();
  trouble_ = fmt::format("the node at {}:{} serves alone: start it with the same join, too",
                         node.host, node.peer_port);
  return true;
}

void Seeker::OnSeedUp(Peer peer, const Turn& turn) {
  if (state_ != State::kSeeking || !seeds_.insert(peer).second) return;
  found_at_ms_ = std::max(found_at_ms_, turn.now_ms + kFoundingDelayMs);
  pause_ms_ = kPauseMsMin;
  try_at_ms_ = std::min(try_at_ms_, turn.now_ms + random_.Below(kPauseMsMin));
}

// The founder tells the others, as one of them may have no seed to ask.
void Seeker::OnMemberUp(Peer peer, const Turn& turn) {
  if (state_ == State::kFounded) {
    turn.out->sends.push_back({peer, turn.loop, TopologyTell{0, turn.view->topology().Encode()}});
  }
  OnSeedUp(peer, turn);
}

void Seeker::OnLinkDown(Peer peer) {
  seeds_.erase(peer);
  voters_.erase(peer);
  member_seeds_.erase(peer);
  if (joins_ == peer) joins_ = kSelf;
}

// Asks this node itself first.
void Seeker::Ask(const FoundAsk& ask) {
  const TopologyPaxos::Vote before = founding_->vote();
  FoundTell tell = founding_->OnAsk(ask);
  KeepVote(before);
  own_ = {deps_.store.last_sequence(), ask, std::move(tell)};
}

void Seeker::Count(const FoundTell& tell, const Turn& turn) {
  if (!MayVote(turn)) return;
  // A list of one needs no vote (TryAgain).
  const size_t nodes = AwaitsSeeds(turn) || list_.nodes == 1 ? kNobodyFounds : list_.nodes;
  if (const auto next = founding_->OnTell(tell, nodes)) Ask(*next);
  const std::optional<Topology>& founded = founding_->chosen();
  // Its other members ask this node, and are told. A node that is not in it is taken in later.
  if (!founded.has_value() || !founded->IndexOf(deps_.cluster.self_id()).has_value()) return;
  deps_.cluster.NoteFounding(founded->nodes());
  deps_.cluster.Install(*founded);
  state_ = State::kFounded;
}

void Seeker::CheckJoin(const Turn& turn) {
  const Members& members = deps_.members;
  switch (members.join_state()) {
    case Members::JoinState::kMember:
      state_ = State::kJoined;
      return;
    case Members::JoinState::kRefused:
      joins_ = kSelf;
      trouble_ = members.join_failure().Text();
      may_be_member_ = members.join_failure().is_unknown;
      // Only a transient failure is retried.
      if (!members.join_failure().is_transient) state_ = State::kRefused;
      try_at_ms_ = turn.now_ms + kPauseMsMin + random_.Below(kPauseMsMin);
      return;
    case Members::JoinState::kNone:
    case Members::JoinState::kAsking:
      if (turn.now_ms >= join_until_ms_) joins_ = kSelf;
  }
}

void Seeker::TryAgain(const Turn& turn) {
  if (list_.nodes == 1 && MayVote(turn)) {
    state_ = State::kFounded;
  } else {
    Ask(founding_->Begin());
  }
}

void Seeker::OnTick(const Turn& turn) {
  if (state_ != State::kSeeking) return;
  if (!listen_until_ms_.has_value()) {
    listen_until_ms_ = turn.now_ms + listen_ms_;
    found_at_ms_ = std::max(found_at_ms_, turn.now_ms + kFoundingDelayMs);
  }
  if (holds_keys_) TryToResume(turn);
  if (state_ != State::kSeeking) return;
  if (joins_ != kSelf) return CheckJoin(turn);
  if (!own_.has_value()) {
    if (turn.now_ms >= try_at_ms_) TryAgain(turn);
    return;
  }
  if (deps_.store.durable() < own_->after) return;
  const Own own = *std::exchange(own_, std::nullopt);
  for (Peer seed : seeds_) {
    if (own.ask.topology.empty() || !list_.callers.contains(seed))
      turn.out->sends.push_back({seed, turn.loop, own.ask});
  }
  try_at_ms_ = turn.now_ms + pause_ms_ / 2 + random_.Below(pause_ms_ + 1);
  if (turn.now_ms >= listen_until_ms_)
    pause_ms_ = std::clamp(pause_ms_ * 2, kPauseMsMin, kPauseMsMax);
  Count(own.tell, turn);
}

}  // namespace kindred

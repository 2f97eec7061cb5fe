#include "cluster/seeker.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "fmt/format.h"

namespace kindred {
namespace {

constexpr char kVoteKey[] = "founding";
// Between two attempts it waits longer and longer, by chance a bit more or less: of several nodes
// that ask at the same time each may be in the others' way.
constexpr uint64_t kPauseMsMin = 100;
constexpr uint64_t kPauseMsMax = 2000;
// So long after a node has come the others are waited for before most of them found a cluster: one
// of them may be in a cluster already.
constexpr uint64_t kFoundingDelayMs = 3000;
constexpr uint64_t kFoundingDelayWithMemberMs = 10000;  // it is asked again meanwhile
constexpr size_t kNobodyFounds = SIZE_MAX;
// Longer than a join may take (cluster/members_join.cc).
constexpr uint64_t kJoinMsMax = 10000;

}  // namespace

Seeker::Seeker(const Deps& deps, uint64_t seed) : deps_(deps), random_(seed) {}
Seeker::~Seeker() = default;

void Seeker::Begin(bool seeks) {
  deps_.members.set_takes_joiners(false);
  if (!seeks) return;
  state_ = State::kSeeking;
  std::string bytes;
  TopologyPaxos::Vote vote;
  if (deps_.store.Load(Column::kMeta, kVoteKey, &bytes) == Found::kFound) {
    TopologyPaxos::Vote::Decode(bytes, &vote);
  }
  const Topology& alone = deps_.cluster.view()->topology();
  founding_.emplace(alone.nodes()[*alone.IndexOf(deps_.cluster.self_id())], alone, std::move(vote));
}

// One that is to take another's place is for a cluster that there is. And a node that is in one,
// though it has not been told so itself yet, is asked again soon.
bool Seeker::MayVote(const Turn& turn) const {
  return state_ == State::kSeeking && turn.view->members().size() == 1 &&
         deps_.cluster.replaces().empty();
}

void Seeker::KeepVote(const TopologyPaxos::Vote& before) {
  if (founding_->vote() == before) return;
  Batch batch;
  batch.Put(Column::kMeta, kVoteKey, founding_->vote().Encode());
  deps_.store.Commit(std::move(batch));
}

void Seeker::OnMessage(Peer, LinkId link, const FoundAsk& ask, const Turn& turn) {
  const bool is_member = state_ != State::kSeeking || turn.view->members().size() > 1;
  if (is_member) {
    std::string topology = turn.view->topology().Encode();
    const uint64_t has_survived = deps_.guard.has_given_up_any() ? 1 : 0;
    turn.out->answers.push_back(
        {link, 0, FoundTell{ask.ballot, true, 0, has_survived, std::move(topology), {}}});
  } else if (MayVote(turn)) {
    const TopologyPaxos::Vote before = founding_->vote();
    FoundTell tell = founding_->OnAsk(ask);
    KeepVote(before);
    turn.out->answers.push_back({link, deps_.store.last_sequence(), std::move(tell)});
    // The other proposer can finish if this node does not interrupt it.
    try_at_ms_ = std::max(try_at_ms_, turn.now_ms + kPauseMsMin + random_.Below(kPauseMsMin));
  }
}

void Seeker::OnMessage(Peer from, const FoundTell& tell, const Turn& turn) {
  if (state_ != State::kSeeking) return;
  if (!tell.is_member) {
    if (seeds_.contains(from)) voters_.insert(from);
    return Count(tell, turn);
  }
  if (IsToWaitFor(tell, turn) || joins_ != kSelf) return;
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
  if (nodes_ == 0 || !topology.ok() || topology->nodes().empty()) return true;
  if (nodes_ == 2 || topology->nodes().size() > 1 || member.accepted != 0) return false;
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
  const bool waits = voters_.size() + 1 < nodes_ && turn.now_ms < found_at_ms_;
  const size_t nodes = nodes_ == 0 || waits ? kNobodyFounds : nodes_;
  if (const auto next = founding_->OnTell(tell, nodes)) Ask(*next);
  const std::optional<Topology>& founded = founding_->chosen();
  // Its other members ask this node, and are told. A node that is not in it is taken in later.
  if (!founded.has_value() || !founded->IndexOf(deps_.cluster.self_id()).has_value()) return;
  const auto is_upgraded = [&](const NodeInfo& node) { return deps_.cluster.IsUpgraded(node.id); };
  if (std::ranges::all_of(founded->nodes(), is_upgraded)) deps_.cluster.NoteFounding();
  deps_.cluster.Install(*founded);
  state_ = State::kFounded;
}

void Seeker::LookAtJoin(const Turn& turn) {
  const Members& members = deps_.members;
  switch (members.join_state()) {
    case Members::JoinState::kMember:
      state_ = State::kJoined;
      return;
    case Members::JoinState::kRefused:
      joins_ = kSelf;
      trouble_ = members.join_failure().Text();
      may_be_member_ = members.join_failure().is_unknown;
      // What others are busy with passes; what else is wrong does not.
      if (!members.join_failure().is_transient) state_ = State::kRefused;
      try_at_ms_ = turn.now_ms + kPauseMsMin + random_.Below(kPauseMsMin);
      return;
    case Members::JoinState::kNone:
    case Members::JoinState::kAsking:
      if (turn.now_ms >= join_until_ms_) joins_ = kSelf;
  }
}

void Seeker::TryAgain(const Turn& turn) {
  if (nodes_ == 1 && deps_.cluster.replaces().empty()) {
    state_ = State::kFounded;
  } else if (std::string why = deps_.members.WhyNotToJoin(turn); !why.empty()) {
    trouble_ = std::move(why);
    state_ = State::kRefused;
  } else {
    Ask(founding_->Begin());
  }
}

void Seeker::OnTick(const Turn& turn) {
  if (state_ != State::kSeeking) return;
  if (joins_ != kSelf) return LookAtJoin(turn);
  if (!own_.has_value()) {
    if (turn.now_ms >= try_at_ms_) TryAgain(turn);
    return;
  }
  if (deps_.store.durable() < own_->after) return;
  const Own own = *std::exchange(own_, std::nullopt);
  for (Peer seed : seeds_) turn.out->sends.push_back({seed, turn.loop, own.ask});
  try_at_ms_ = turn.now_ms + pause_ms_ / 2 + random_.Below(pause_ms_ + 1);
  pause_ms_ = std::clamp(pause_ms_ * 2, kPauseMsMin, kPauseMsMax);
  Count(own.tell, turn);
}

}  // namespace kindred

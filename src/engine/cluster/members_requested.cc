// Cluster-wide changes that clients request: CONFIG SET colocate, SWAPDB, and KINDRED LEAVE,
// WEIGHT, ZONE, REPLICAS, REBALANCE, CANCEL, GIVE-UP and RECOVER FORCE. The runner applies one at a
// time. The client is answered when the change is committed; data may move for long after that.
#include <algorithm>
#include <utility>

#include "cluster/members.h"
#include "command/handler_tools.h"
#include "fmt/format.h"
#include "request/awaited_members.h"
#include "request/redundancy.h"
#include "topology/moves.h"
#include "topology/planner.h"
#include "topology/vacancy.h"

namespace kindred {
namespace {

constexpr std::string_view kOwnCommand = "kindred|";
// The runner has told nothing for so long.
constexpr uint64_t kAnswerMs = 9000;
// A "leave" without FORCE, which the runner refuses if too few nodes would remain.
constexpr std::string_view kUnforcedLeave = "unforced-leave";
constexpr uint8_t kUnforcedLeaveVersion = 32;  // of the peer protocol

// In the words of CONFIG SET where the session refuses it (clients/session_errors.h).
std::string Refusal(bool colocates, std::string_view why) {
  return colocates ? fmt::format(
                         "ERR CONFIG SET failed (possibly related to argument 'colocate') "
                         "- {}",
                         why)
                   : fmt::format("ERR {}", why);
}

// Repeating a leave that is under way removes no further node, and is allowed.
absl::Status CheckEnoughRemain(const Topology& topology, const Topology& target) {
  const auto staying =
      std::ranges::count(topology.nodes(), false, [](const NodeInfo& n) { return n.is_leaving; });
  const auto holders = std::ranges::count(target.nodes(), false, IsVacancy);
  if (std::ssize(target.nodes()) >= staying || holders >= topology.replicas_wanted())
    return absl::OkStatus();
  return absl::FailedPreconditionError(fmt::format(
      "only {} of the {} replicas of each key would remain. Add a node first, lower replicas, or "
      "insist with kindred leave --force or KINDRED LEAVE ... FORCE",
      holders, topology.replicas_wanted()));
}

// The runner checks if it can, as only it knows of a leave that another node has just asked for.
absl::StatusOr<std::vector<std::string>> LeaveWords(std::vector<std::string> words,
                                                    const ClusterView& view) {
  const bool is_forced = words.size() > 2 && SameWord(words.back(), "force");
  if (is_forced) words.pop_back();
  const auto target = PlanWanted(view.topology(), words);
  if (!target.ok()) return target.status();
  if (is_forced) return words;
  if (view.peer_version() >= kUnforcedLeaveVersion) {
    words.front() = kUnforcedLeave;
  } else if (absl::Status status = CheckEnoughRemain(view.topology(), *target); !status.ok()) {
    return status;
  }
  return words;
}

absl::StatusOr<std::vector<std::string>> WordsOf(const Request& request, const ClusterView& view) {
  if (request.row->name == "config|set") {
    const auto colocation = Colocation::Parse(request.args[3]);
    if (!colocation.ok()) return colocation.status();
    return std::vector<std::string>{"colocate", colocation->text()};
  }
  if (request.row->name == "swapdb") {
    return std::vector<std::string>{"swapdb", std::string(request.args[1]),
                                    std::string(request.args[2])};
  }
  std::vector<std::string> words = {std::string(request.row->name.substr(kOwnCommand.size()))};
  for (size_t i = 2; i < request.args.size(); ++i) words.emplace_back(request.args[i]);
  if (words.front() == "recover" || words.front() == "finalize") return words;
  if (words.front() == "leave") return LeaveWords(std::move(words), view);
  const auto wanted = PlanWanted(view.topology(), words);
  if (!wanted.ok()) return wanted.status();
  return words;
}

absl::StatusOr<Topology> PlanAtRunner(const Topology& topology, std::vector<std::string> words) {
  if (words.empty() || words.front() != kUnforcedLeave) return PlanWanted(topology, words);
  words.front() = "leave";
  auto target = PlanWanted(topology, words);
  if (!target.ok()) return target;
  if (absl::Status status = CheckEnoughRemain(topology, *target); !status.ok()) return status;
  return target;
}

// Whether keys that have a majority of their replicas now would have none.
bool LosesMajority(const ClusterView& view, const Topology& next) {
  const auto is_up = [&](uint16_t node) { return view.link_up(view.PeerOfNode(node)); };
  for (uint32_t vnode = 0; vnode < next.vnode_count(); ++vnode) {
    const ReplicaSet& now = view.ReplicasOf(vnode);
    const auto then = next.NextReplicasOf(vnode);
    const auto up = static_cast<size_t>(std::ranges::count_if(then, is_up));
    if (now.IsMajority(view.ReachableOf(now)) && 2 * up <= then.size()) return true;
  }
  return false;
}

// Whether most of the members that remain are gone, so that they could not vote.
bool LosesVoters(const ClusterView& view, const Topology& target) {
  const auto is_gone = [&](const NodeInfo& node) {
    return IsMemberGone(view, view.PeerOfNode(*view.topology().IndexOf(node.id)));
  };
  return 2 * std::ranges::count_if(target.nodes(), is_gone) >= std::ssize(target.nodes());
}

}  // namespace

bool Members::Runs(const CommandRow& row) {
  return row.kind == RowKind::kKeyspace &&
         (row.name == "config|set" || row.name == "swapdb" || row.name.starts_with(kOwnCommand));
}

// --- the client's node

Submitted Members::SubmitChange(const Request& request, std::string* reply, const Turn& turn) {
  ReplyWriter writer(reply, request.protocol);
  const bool colocates = request.row->name == "config|set";
  const Topology& topology = turn.view->topology();
  const auto words = WordsOf(request, *turn.view);
  if (!words.ok()) {
    writer.Error(Refusal(colocates, std::string(words.status().message())));
    return {.done = true};
  }
  const bool stands = colocates && words->back() == topology.colocation().text();
  if (stands && !topology.colocation_change().has_value()) {
    writer.Simple("OK");
    return {.done = true, .after = deps_.store.last_sequence()};
  }
  const auto number = deps_.requested_change.Request(*words);
  if (!number.has_value()) {
    writer.Error(Refusal(colocates, "another client is changing it at this moment; try again"));
    return {.done = true};
  }
  // Apart from the numbers of the node's other components.
  const uint64_t id = ++last_request_ | (uint64_t{7} << 61);
  changing_[id] = {*number, request.protocol, colocates};
  return {false, 0, id};
}

void Members::TickRequested(const Turn& turn) {
  if (turn.loop == 0) {
    if (auto wanted = deps_.requested_change.TakeNew()) {
      answer_until_ms_ = turn.now_ms + kAnswerMs;
      AskToChange(*std::move(wanted), turn);
    }
    // To look through all keys may take longer.
    const bool goes_on = turn.view->topology().colocation_change().has_value();
    if (answer_until_ms_ != 0 && turn.now_ms >= answer_until_ms_ && !goes_on) {
      std::erase_if(passed_on_, [](const auto& each) { return each.second.is_own; });
      EndOwnChange("no answer came in time; it may still change");
    }
  }
  for (auto each = changing_.begin(); each != changing_.end();) {
    const auto [number, protocol, colocates] = each->second;
    const auto error = deps_.requested_change.TakeOutcome(number);
    if (!error.has_value()) {
      ++each;
      continue;
    }
    std::string reply;
    ReplyWriter writer(&reply, protocol);
    error->empty() ? writer.Simple("OK") : writer.Error(Refusal(colocates, *error));
    turn.out->replies.push_back({each->first, deps_.store.last_sequence(), std::move(reply)});
    each = changing_.erase(each);
  }
}

void Members::AskToChange(std::vector<std::string> words, const Turn& turn) {
  // The runner may be of the previous release.
  if (words.size() == 1 && words[0] == "finalize") return EndOwnChange(Finalize(turn));
  Joiner client;
  client.is_own = true;
  client.passed_to = RunnerOf(*turn.view);
  if (client.passed_to == kSelf) return StartWanted(client, words, turn);
  passed_on_[++last_id_] = client;
  turn.out->sends.push_back({client.passed_to, turn.loop, ChangeAsk{last_id_, std::move(words)}});
}

void Members::EndOwnChange(std::string error) {
  answer_until_ms_ = 0;
  deps_.requested_change.End(std::move(error));
}

// --- the runner

void Members::OnMessage(Peer from, LinkId link, ChangeAsk message, const Turn& turn) {
  if (!turn.view->IsMember(from)) return;
  const Joiner asker{.link = link, .ask_id = message.id};
  if (RunnerOf(*turn.view) != kSelf) {
    return AnswerJoin(asker, ChangeFailure::Transient("not all members can be reached"), turn);
  }
  StartWanted(asker, message.words, turn);
}

void Members::StartWanted(const Joiner& asker, const std::vector<std::string>& words,
                          const Turn& turn) {
  const Topology& topology = turn.view->topology();
  if (words.size() == 3 && words[0] == "swapdb") return StartSwap(asker, words, turn);
  if (words.size() >= 2 && words[0] == "recover")
    return StartRecovery(asker, std::span(words).subspan(2), turn);
  if (words.size() == 2 && words[0] == "colocate") {
    auto colocation = Colocation::Parse(words[1]);
    if (colocation.ok()) return StartColocation(asker, *std::move(colocation), turn);
    return AnswerJoin(asker, {std::string(colocation.status().message())}, turn);
  }
  if (running_.has_value() || topology.colocation_change().has_value()) {
    return AnswerJoin(
        asker, ChangeFailure::Transient("the cluster is being changed at this moment"), turn);
  }
  const auto target = PlanAtRunner(topology, words);
  if (!target.ok()) return AnswerJoin(asker, {std::string(target.status().message())}, turn);
  if (words[0] == "cancel") return StartCancel(asker, *target, turn);
  if (words[0] == "give-up") {
    if (*target == topology) return AnswerJoin(asker, {}, turn);
    const std::string gone = *IdOfMember(topology, words[1]);
    std::string why = WhyNotToGiveUp(*turn.view, deps_.cluster.PeerOf(gone));
    if (why.empty()) return StartReplacement(asker, gone, *target, turn);
    return AnswerJoin(asker, {std::move(why)}, turn);
  }
  auto next = PlanMovesTo(*target, *turn.view);
  if (!next.ok()) return AnswerJoin(asker, {std::string(next.status().message())}, turn);
  if (IsSameButEpoch(topology, *next)) return AnswerJoin(asker, {}, turn);
  if (LosesMajority(*turn.view, *next)) {
    return AnswerJoin(asker,
                      {"some keys would have no majority of their replicas; first start the nodes "
                       "that are down, or have those leave"},
                      turn);
  }
  if (LosesVoters(*turn.view, *target))
    return AnswerJoin(asker,
                      {"no majority of the members would be up; first start the nodes that are "
                       "down, or have those leave"},
                      turn);
  StartChange(asker, *std::move(next), turn);
}

void Members::Remove(std::vector<std::string> node_ids, const Turn& turn) {
  Joiner nobody;
  nobody.is_nobody = true;
  node_ids.insert(node_ids.begin(), "leave");
  StartWanted(nobody, node_ids, turn);
}

absl::StatusOr<Topology> Members::PlanMovesTo(const Topology& target,
                                              const ClusterView& view) const {
  if (view.topology().is_recovering())
    return absl::FailedPreconditionError(
        "a forced recovery is under way, and kindred status shows how far it is");
  const auto possible =
      Sabotaged(deps_.settings.rules.plan_around) ? target : PlanAroundGone(view, target);
  if (!possible.ok()) return possible.status();
  if (const std::set<Peer> awaited = AwaitedVoters(view); !awaited.empty()) {
    return absl::FailedPreconditionError(fmt::format(
        "a change of the cluster needs a majority of the members. Nothing was changed: "
        "start the nodes that are down ({}), or see kindred recover if they are lost for good",
        ShortIdsOf(view, awaited)));
  }
  return PlanMoves(view.topology(), *possible);
}

std::string Members::WhyNotWithAll(const ClusterView& view) const {
  if (running_.has_value() || view.topology().colocation_change().has_value()) {
    return "the cluster is being changed at this moment";
  }
  if (view.topology().is_moving()) return "data is moving between the nodes";
  const bool are_up =
      std::ranges::all_of(view.members(), [&](Peer peer) { return view.link_up(peer); });
  return are_up ? std::string() : std::string(kMemberIsDown);
}

}  // namespace kindred

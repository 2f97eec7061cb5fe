#include "tests/sim/operator.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "fmt/format.h"
#include "request/redundancy.h"
#include "topology/recovery_plan.h"

namespace kindred {
namespace {

constexpr uint64_t kLookEveryUs = 20'000;
constexpr int kRunbookStepsMax = 25;

}  // namespace

WorldOptions Operator::Servers(size_t nodes, const Rules& rules, bool joiner) {
  WorldOptions options;
  options.rules = rules;
  options.calm = options.as_server = options.versions = options.marks = options.is_by_hand = true;
  options.nodes = nodes + (joiner ? 1 : 0);
  options.joiner = joiner;
  options.server_vnodes = 16;
  return options;
}

WorldOptions Operator::ThreeZones(size_t nodes, const Rules& rules) {
  WorldOptions options = Servers(nodes, rules, /*joiner=*/true);
  options.sites = true;
  options.layout = {3, options.nodes, 3, 1000};
  return options;
}

bool Operator::IsMember(size_t node) {
  TestNode& its = world_.node(node);
  return its.up() && !its.shared().cluster().is_replaced() &&
         (view(node).epoch() > 1 || view(node).members().size() > 1);
}

void Operator::HeedRefusals() {
  for (size_t node = 0; node < world_.size(); ++node) {
    const auto refusal = world_.node(node).up() ? RefusalOf(node) : std::nullopt;
    if (!refusal.has_value() || !refills) continue;
    const bool is_outdated = refusal->why == RollbackGuard::Refusal::Why::kOutdated ||
                             refusal->why == RollbackGuard::Refusal::Why::kVacated;
    if (is_outdated && !refusal->may_refill) continue;
    Wipe(node);
    world_.StartNode(node);
    if (is_outdated) successors_.insert(node);
  }
  std::erase_if(successors_, [this](size_t node) { return IsMember(node); });
  const std::optional<size_t> member = successors_.empty() ? std::nullopt : FindSurvivor();
  if (member.has_value() && world_.now_us() % (10 * kLookEveryUs) < kLookEveryUs) {
    for (size_t node : successors_) Join(node, *member);
  }
}

bool Operator::WaitUntil(const std::function<bool()>& is_so, double seconds) {
  const uint64_t end_us = world_.now_us() + static_cast<uint64_t>(seconds * kSecondUs);
  while (!is_so() && world_.now_us() < end_us) {
    const uint64_t before_us = world_.now_us();
    world_.RunUntil(std::min(before_us + kLookEveryUs, end_us));
    if (before_us / kSecondUs != world_.now_us() / kSecondUs) world_.PassSecond();
    HeedRefusals();
  }
  return is_so();
}

void Operator::Wait(double seconds) {
  WaitUntil([] { return false; }, seconds);
}

std::string Operator::Ask(size_t node, std::vector<std::string> args,
                          const Consistency& consistency) {
  const auto reply = std::make_shared<std::string>();
  const TestNode& its_node = world_.node(node);
  const auto has_died = [&, life = its_node.life()] {
    return !its_node.up() || its_node.life() != life;
  };
  const std::string command = args.front();
  world_.Command(node, std::move(args), consistency, 1000,
                 [reply](const std::string& its) { *reply = its; });
  // The timeout of a second is renewed while replicas respond.
  WaitUntil([&] { return !reply->empty() || has_died(); },
            static_cast<double>(Settings().request_timeouts_max + 1));
  if (reply->empty() && !has_died())
    ADD_FAILURE() << "node " << node << " has not answered " << command << Status();
  return *reply;
}

void Operator::BeginChange(size_t node, std::vector<std::string> words) {
  world_.node(node).shared().requested_change().Request(std::move(words));
}

std::optional<std::string> Operator::Change(size_t node, std::vector<std::string> words) {
  TestNode& its = world_.node(node);
  const uint64_t life = its.life();
  const auto number = its.shared().requested_change().Request(std::move(words));
  std::optional<std::string> outcome;
  const auto is_over = [&] {
    if (!number.has_value() || !its.up() || its.life() != life) return true;
    if (!outcome.has_value()) outcome = its.shared().requested_change().TakeOutcome(*number);
    return outcome.has_value();
  };
  WaitUntil(is_over, 10);
  return outcome;
}

void Operator::Join(size_t node, size_t member) {
  if (world_.can_serve(node) && world_.IsLinked(node, member))
    world_.node(node).Join(member, world_.NowMs(node));
}

// A TestNode has no option `replace`, so its request is made for it.
void Operator::Replace(size_t node, const std::string& lost_id, size_t member) {
  const JoinAsk ask{1, view(node).topology().nodes().front(), lost_id, kMessageVersion};
  world_.node(member).OnRequestMessage(node, 1, ask, world_.NowMs(member));
  const auto is_taken = [&] {
    return IsMember(member) && view(member).topology().IndexOf(ask.node.id).has_value();
  };
  if (WaitUntil(is_taken, 2)) Join(node, member);
}

void Operator::SetCut(const std::vector<size_t>& some, const std::vector<size_t>& others,
                      bool is_cut) {
  for (size_t one : some) {
    for (size_t other : others) {
      world_.SetLinkFault(one, other, {.drops = is_cut});
      world_.SetLinkFault(other, one, {.drops = is_cut});
    }
  }
}

std::vector<size_t> Operator::AllBut(const std::vector<size_t>& nodes) {
  std::vector<size_t> rest;
  for (size_t node = 0; node < world_.size(); ++node) {
    if (std::ranges::count(nodes, node) == 0) rest.push_back(node);
  }
  return rest;
}

void Operator::Restore(size_t node, const MemoryStore& image) {
  world_.CrashNode(node);
  world_.node(node).RestoreDisk(image);
  world_.StartNode(node);
  Wait(0.1);
}

void Operator::Wipe(size_t node) {
  world_.CrashNode(node);
  world_.node(node).LoseDisk(world_.random().Next());
}

bool Operator::IsHealthy(size_t at, size_t members) {
  if (!IsMember(at)) return false;
  const ClusterView& its = view(at);
  const auto agrees = [&](size_t node) {
    if (!IsMember(node) || !its.topology().IndexOf(world_.node(node).id()).has_value())
      return false;
    return view(node).epoch() == its.epoch() && view(node).are_all_alive() &&
           RedundancyOf(view(node)).short_of_copy == 0 && !view(node).topology().is_moving();
  };
  size_t agreeing = 0;
  for (size_t node = 0; node < world_.size(); ++node) agreeing += agrees(node) ? 1 : 0;
  return agreeing == members && its.members().size() == members;
}

// Of the members that nobody refuses, the one with the latest topology.
std::optional<size_t> Operator::FindSurvivor() {
  std::optional<size_t> best;
  for (size_t node = 0; node < world_.size(); ++node) {
    if (!IsMember(node) || RefusalOf(node).has_value()) continue;
    if (!best.has_value() || view(node).epoch() > view(*best).epoch()) best = node;
  }
  return best;
}

void Operator::TakeStep(size_t at) {
  const Topology topology = view(at).topology();
  const Redundancy redundancy = RedundancyOf(view(at));
  const std::vector<std::string> lost = UnreachedMembers(view(at));
  const auto recover = [&] {
    for (uint32_t vnode : LossOfRecovery(topology, lost).at_risk) at_risk.insert(vnode);
    Change(at, {"recover", "force"});
  };
  for (size_t node = 0; node < world_.size(); ++node) {  // it has died before it was told
    if (!IsMember(node) && topology.IndexOf(world_.node(node).id())) return Join(node, at);
  }
  if (redundancy.without_majority > redundancy.blocked_by_move) return recover();
  if (!lost.empty()) {
    const std::vector<std::string> gently = topology.is_moving()
                                                ? std::vector<std::string>{"cancel"}
                                                : std::vector<std::string>{"leave", lost.front()};
    if (Change(at, gently) != "") recover();
    return;
  }
  for (size_t node = 0; node < world_.size() && !topology.is_moving(); ++node) {
    if (!world_.node(node).up() || topology.IndexOf(world_.node(node).id()).has_value()) continue;
    if (!IsMember(node)) return Join(node, at);
    Wipe(node);  // of an earlier cluster
    return world_.StartNode(node);
  }
}

std::string Operator::Status() {
  std::string text;
  for (size_t node = 0; node < world_.size(); ++node) {
    text += fmt::format("\n{} {}", node, world_.node(node).id().substr(0, 4));
    if (!world_.node(node).up()) continue;
    const ClusterView& its = view(node);
    text += fmt::format(" epoch {}{}{}:", its.epoch(), its.topology().is_moving() ? " moving" : "",
                        RefusalOf(node).has_value() ? " refused" : "");
    for (size_t i = 0; i < its.members().size(); ++i) {
      const NodeInfo& member = its.topology().nodes()[i];
      text += fmt::format(" {}{}{}{}", member.id.substr(0, 4), member.is_filling ? "(filling)" : "",
                          member.is_leaving ? "(leaving)" : "",
                          its.alive(its.PeerOfNode(i)) ? "" : "(down)");
    }
    if (world_.node(node).shared().cluster().is_replaced())
      text += fmt::format(" removed, with {} jobs", world_.node(node).pending());
    text += " " + world_.node(node).node().members().join_failure().Text();
  }
  return text;
}

bool Operator::FollowRunbook() {
  for (size_t node = 0; node < world_.size(); ++node) world_.StartNode(node);
  for (int step = 0; step < kRunbookStepsMax; ++step) {
    const auto is_healthy = [&] {
      const auto at = FindSurvivor();
      return at.has_value() && IsHealthy(*at, world_.size());
    };
    if (WaitUntil(is_healthy, 3)) return true;
    if (const auto at = FindSurvivor()) {
      TakeStep(*at);
      continue;
    }
    for (size_t node = 0; node < world_.size(); ++node) {  // they all refuse each other
      if (!IsMember(node)) continue;
      world_.node(node).shared().guard().DeclareAmnesty(world_.NowMs(node));
      has_kept_old = true;
    }
  }
  return false;
}

}  // namespace kindred

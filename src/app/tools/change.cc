#include "tools/change.h"

#include <chrono>
#include <csignal>
#include <cstdio>
#include <optional>
#include <string_view>
#include <thread>

#include "fmt/format.h"
#include "tools/interrupt.h"
#include "tools/moves.h"
#include "tools/status.h"

namespace kindred {
namespace {

constexpr int kChangeTimeoutMs = 15'000;  // the nodes have to agree on it
constexpr std::chrono::milliseconds kChangeAskEvery(200);
constexpr int kTriesMax = 50;

template <typename Reply>
bool IsToBeTriedAgain(const Reply& reply) {
  return reply.ok() && (*reply)->type == REDIS_REPLY_ERROR &&
         StringIn(**reply).ends_with("try again");
}

// What KINDRED PLAN answers: a map for each node, whose id comes first.
void TellPlan(const redisReply& nodes) {
  fmt::print("{:<10}{:>12}{:>12}{:>14}\n", "node", "vnodes now", "after", "moving in");
  int64_t moved = 0, all = 0;
  for (const redisReply* node : ElementsIn(nodes)) {
    const int64_t gets = FieldIn(*node, "replicas-moved-here").integer;
    fmt::print("{:<10}{:>12}{:>12}{:>14}\n", StringIn(ElementAt(*node, 1)).substr(0, 8),
               FieldIn(*node, "replicas-before").integer, FieldIn(*node, "replicas-after").integer,
               gets);
    moved += gets;
    all += FieldIn(*node, "replicas-after").integer;
  }
  fmt::print("\n{} of {} vnode replicas would move, {} % of the data. Nothing was changed.\n",
             moved, all, all == 0 ? 0 : (100 * moved + all / 2) / all);
}

struct PlanSummary {
  std::vector<int64_t> before, after;  // the vnodes of each node
  int64_t left_out = 0;                // vnode replicas, for nodes that are down
};

std::optional<PlanSummary> AskForPlan(RedisClient& client, const std::vector<std::string>& words) {
  std::vector<std::string> command = {"KINDRED", "PLAN"};
  command.insert(command.end(), words.begin(), words.end());
  const auto plan = client.Ask(command);
  if (!plan.ok() || (*plan)->type != REDIS_REPLY_ARRAY) return std::nullopt;
  PlanSummary summary;
  for (const redisReply* node : ElementsIn(**plan)) {
    summary.before.push_back(FieldIn(*node, "replicas-before").integer);
    summary.after.push_back(FieldIn(*node, "replicas-after").integer);
    summary.left_out += FieldIn(*node, "replicas-left-out").integer;
  }
  return summary;
}

// After a change has ended, asking for it again would move nothing.
// One that has left out vnodes may still move some.
bool IsUndone(RedisClient& client, const std::vector<std::string>& words,
              const PlanSummary& first) {
  if (words.front() == "leave") {
    const auto nodes = client.AskText({"INFO", "nodes"});
    return nodes.ok() && nodes->find(":id=" + words[1]) != std::string::npos;
  }
  const auto plan = AskForPlan(client, words);
  if (!plan.has_value()) return false;
  if (first.left_out + plan->left_out == 0) return plan->before != plan->after;
  return plan->before == first.before && first.before != first.after;
}

void TellLeftOut(const PlanSummary& plan) {
  if (plan.left_out == 0) return;
  fmt::print(
      "{} vnode replicas cannot go where they belong, as nodes are down.\nRun `kindred rebalance` "
      "when those are back or replaced.\n",
      plan.left_out);
}

// Shorter prefixes may be ambiguous, and are left to the server.
bool IsGivenUp(RedisClient& client, const std::string& node) {
  const std::string ids =
      "," + FieldOf(client.AskText({"INFO", "kindred"}).value_or(""), "given_up_nodes");
  return node.size() >= 8 && ids.find("," + node) != std::string::npos;
}

void TellGiveUp(const std::string& node, bool only_plans) {
  fmt::print(
      "Giving up node {} lets tombstones be collected without it. The risks:\n"
      "- Writes that only this node has are lost: those made with W ONE or LOCAL_QUORUM, and its "
      "hints.\n"
      "- Its data never counts again. If it returns, it is refilled from the other replicas.\n"
      "- Until then its keys have one copy less. If they lose their majority, it cannot restore "
      "that.\n{}\n",
      node, only_plans ? "Nothing was changed." : "done");
}

}  // namespace

std::string RefusalText(const RedisClient& client, const redisReply& reply) {
  const std::string_view error = StringIn(reply), code = "ERR ";
  if (error.starts_with("ERR unknown"))
    return client.name() + " is not a Kindred server, or is too old for this command";
  return fmt::format("{} answers: {}", client.name(),
                     error.substr(error.starts_with(code) ? code.size() : 0));
}

absl::StatusOr<RedisClient::Reply> AskForChange(RedisClient& client,
                                                const std::vector<std::string>& command) {
  auto reply = client.Ask(command);
  for (int tries = 0; tries < kTriesMax && IsToBeTriedAgain(reply) && !IsInterrupted(); ++tries) {
    if (tries == 0) fmt::print(stderr, "kindred: retrying, as {}\n", RefusalText(client, **reply));
    std::this_thread::sleep_for(kChangeAskEvery);
    reply = client.Ask(command);
  }
  if (!reply.ok() || (*reply)->type != REDIS_REPLY_ERROR) return reply;
  return absl::FailedPreconditionError(RefusalText(client, **reply));
}

int RunFinalize(const std::string& address, const ConnectionOptions& connection) {
  std::signal(SIGPIPE, SIG_IGN);  // a node that hangs up is an error, which is told
  auto client = connection.Greet(address, kChangeTimeoutMs);
  if (!client.ok()) return ReportFailure(client.status());
  const std::string before = client->AskText({"INFO", "kindred"}).value_or("");
  const auto reply = AskForChange(*client, {"KINDRED", "FINALIZE"});
  if (!reply.ok()) return ReportFailure(reply.status());
  if (FieldOf(before, "upgrade_finalized") == "1") {
    fmt::print("nothing was changed: the cluster is already finalized, at data format {}\n",
               FieldOf(before, "finalized_format"));
  } else {
    fmt::print("the upgrade is finalized; no node can go back to the previous release\n");
  }
  return 0;
}

int RunChange(const std::string& address, const std::vector<std::string>& words, bool only_plans,
              const ConnectionOptions& connection) {
  HeedInterrupts();
  const auto where = ParseHostAndPort(address);
  auto client = where.ok() ? connection.Greet(address, kChangeTimeoutMs) : where.status();
  if (!client.ok()) return ReportFailure(client.status());
  if (words.front() == "give-up" && IsGivenUp(*client, words[1])) {
    fmt::print("node {} has been given up already\n", words[1]);
    return 0;
  }
  const PlanSummary plan = AskForPlan(*client, words).value_or(PlanSummary());
  // Before the change, as a node with few keys leaves at once.
  const std::vector<HostAndPort> others = OtherNodes(*where, connection);
  std::vector<std::string> command = {"KINDRED"};
  if (only_plans) command.emplace_back("PLAN");
  command.insert(command.end(), words.begin(), words.end());
  const auto reply = AskForChange(*client, command);
  if (!reply.ok()) return ReportFailure(reply.status());
  if (words.front() == "give-up") {
    TellGiveUp(words[1], only_plans);
    return 0;
  }
  if (only_plans) {
    TellPlan(**reply);
    TellLeftOut(plan);
    return 0;
  }
  if (words.front() == "cancel") {
    fmt::print("cancelled; the cluster is as it was before the change\n");
    return 0;
  }
  fmt::print("accepted; data is moving, and `kindred status {}` shows the progress\n",
             client->name());
  TellLeftOut(plan);
  std::fflush(stdout);
  const int code = AwaitMoves(*where, connection, others, [&](const HostAndPort& node) {
    auto again = connection.Open(node, kChangeTimeoutMs);
    return again.ok() && IsUndone(*again, words, plan);
  });
  if (words.front() == "replicas") WarnOfQuorums(*where, connection);
  return code;
}

}  // namespace kindred

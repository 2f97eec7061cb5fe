#include "recover/recover.h"

#include <chrono>
#include <cstdio>
#include <filesystem>
#include <thread>

#include "backup/rdb_export.h"
#include "fmt/format.h"
#include "recover/recovery_text.h"
#include "tools/change.h"
#include "tools/interrupt.h"
#include "tools/moves.h"

namespace kindred {
namespace {

constexpr int kRecoverTimeoutMs = 60'000;
// Nodes that are refused dial again within a second or two.
constexpr int kAmnestyLooksMax = 50;
constexpr std::chrono::milliseconds kAmnestyLookEvery(200);

std::string TextIn(const redisReply& fields, std::string_view name) {
  return std::string(StringIn(FieldIn(fields, name)));
}

absl::StatusOr<RecoveryFacts> AskForFacts(RedisClient& client) {
  const auto reply = AskForChange(client, {"KINDRED", "RECOVER"});
  if (!reply.ok()) return reply.status();
  const redisReply& fields = **reply;
  const redisReply& lost = FieldIn(fields, "lost");
  if (lost.type == REDIS_REPLY_NIL)
    return absl::InvalidArgumentError(client.name() + " has told no plan");
  RecoveryFacts facts{.lost = {},
                      .nodes = FieldIn(fields, "nodes").integer,
                      .replicas = FieldIn(fields, "replicas").integer,
                      .vnodes = FieldIn(fields, "vnodes").integer,
                      .without_majority = FieldIn(fields, "vnodes-without-majority").integer,
                      .at_risk = FieldIn(fields, "vnodes-at-risk").integer,
                      .without_copy = FieldIn(fields, "vnodes-without-copy").integer,
                      .is_moving = FieldIn(fields, "moving").integer != 0,
                      .slots_at_risk = TextIn(fields, "slots-at-risk"),
                      .slots_without_copy = TextIn(fields, "slots-without-copy")};
  for (const redisReply* node : ElementsIn(lost)) {
    facts.lost.push_back(
        {TextIn(*node, "id"), TextIn(*node, "address"), TextIn(*node, "state") == "outdated"});
  }
  return facts;
}

absl::Status KeepOld(RedisClient& client) {
  const auto before = client.AskText({"INFO", "kindred"});
  if (!before.ok()) return before.status();
  if (NumberOf(*before, "outdated") == 0 && FieldOf(*before, "outdated_nodes").empty()) {
    return absl::FailedPreconditionError(
        "no running node is outdated, so nothing was changed; start all nodes first");
  }
  if (const auto done = AskForChange(client, {"KINDRED", "RECOVER", "KEEP-OLD"}); !done.ok())
    return done.status();
  for (int looks = 0; looks < kAmnestyLooksMax && !IsInterrupted(); ++looks) {
    std::this_thread::sleep_for(kAmnestyLookEvery);
    const auto info = client.AskText({"INFO", "kindred"});
    if (!info.ok()) return info.status();
    if (NumberOf(*info, "nodes_alive") == NumberOf(*info, "nodes")) break;
  }
  fmt::print("outdated nodes are accepted as they are; keys that were deleted may be back\n");
  return absl::OkStatus();
}

// A survivor may have a collection's root, but have missed a write of one of its pages.
void TellDamagedKeys(const HostAndPort& address, const ConnectionOptions& connection) {
  fmt::print("checking the collections; the cluster is in service, so this may be interrupted\n");
  std::fflush(stdout);
  JobControl control;
  control.on_progress = [](auto...) {
    return IsInterrupted() ? absl::CancelledError("interrupted") : absl::OkStatus();
  };
  std::error_code error;
  const std::filesystem::path dir = std::filesystem::temp_directory_path(error);
  const auto damaged = FindDamagedKeys([&] { return connection.Open(address, kRecoverTimeoutMs); },
                                       error ? "." : dir, control);
  if (!damaged.ok()) {
    return fmt::print("they were not checked ({}); `kindred export --partial` checks them, too\n",
                      std::string(damaged.status().message()));
  }
  if (damaged->empty()) return fmt::print("no collection lacks pages\n");
  fmt::print("These collections lack pages. Commands on them may fail until you delete them:\n");
  for (const std::string& name : *damaged) fmt::print("  {}\n", name);
}

absl::StatusOr<int> Force(RedisClient& client, const RecoveryFacts& facts,
                          const RecoverOptions& options, const HostAndPort& address,
                          const ConnectionOptions& connection) {
  if (facts.is_needed()) {
    std::vector<std::string> command = {"KINDRED", "RECOVER", "FORCE"};
    command.insert(command.end(), options.nodes.begin(), options.nodes.end());
    // So that only the nodes that were shown are given up.
    for (size_t i = 0; options.nodes.empty() && i < facts.lost.size(); ++i)
      command.push_back(facts.lost[i].id);
    if (const auto done = AskForChange(client, command); !done.ok()) return done.status();
    fmt::print("{}\nthe survivors are merging their data\n", LossText(facts));
    std::fflush(stdout);
  }
  if (const int code = AwaitMoves(address, connection); code != 0) return code;
  if (facts.at_risk > 0) TellDamagedKeys(address, connection);
  if (facts.survivors() < facts.replicas) {
    fmt::print("Keys have {} of {} replicas. Add empty nodes with `kindred join`.\n",
               facts.survivors(), facts.replicas);
  }
  return 0;
}

absl::StatusOr<int> Recover(const RecoverOptions& options, const ConnectionOptions& connection) {
  const auto address = ParseHostAndPort(options.address);
  auto client =
      address.ok() ? connection.Greet(options.address, kRecoverTimeoutMs) : address.status();
  if (!client.ok()) return client.status();
  if (options.keeps_old) {
    if (absl::Status status = KeepOld(*client); !status.ok()) return status;
    return 0;
  }
  const auto facts = AskForFacts(*client);
  if (!facts.ok()) return facts.status();
  if (!facts->is_needed()) fmt::print("All nodes are reachable: there is nothing to give up.\n");
  if (options.forces) return Force(*client, *facts, options, *address, connection);
  if (facts->is_needed())
    fmt::print("{}{}", LossText(*facts), ChoicesText(*facts, options.address));
  return 0;
}

}  // namespace

int RunRecover(const RecoverOptions& options, const ConnectionOptions& connection) {
  HeedInterrupts();
  const absl::StatusOr<int> code = Recover(options, connection);
  if (code.ok()) return *code;
  fmt::print(stderr, "kindred: {}\n", std::string(code.status().message()));
  return 1;
}

}  // namespace kindred

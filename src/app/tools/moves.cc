#include "tools/moves.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <thread>

#include "fmt/format.h"
#include "tools/faults_text.h"
#include "tools/interrupt.h"
#include "tools/members.h"

namespace kindred {
namespace {

constexpr int kMovesTimeoutMs = 15'000;  // of the node that is asked; an epoch may just come
constexpr int kMemberTimeoutMs = 1000;
constexpr std::chrono::milliseconds kMovesAskEvery(200);
constexpr int kAskMembersEvery = 5;  // of these

std::vector<Member> LiveMembers(const HostAndPort& address, const ConnectionOptions& connection) {
  auto face = ConnectToClusterFace(address, kMemberTimeoutMs, connection);
  if (!face.ok()) return {};
  auto members = AskForMembers(*face).value_or(std::vector<Member>());
  std::erase_if(members, [](const Member& member) { return !member.alive; });
  return members;
}

// A member that does not answer has been reported before.
void AskMembers(const HostAndPort& address, const ConnectionOptions& connection, Moves* moves) {
  for (const Member& member : LiveMembers(address, connection)) {
    auto client = connection.Open(member.cluster_face, kMemberTimeoutMs);
    if (!client.ok()) continue;
    const auto told = client->AskText({"INFO", "kindred"});
    if (told.ok()) moves->Tell(member.id, *told);
  }
}

}  // namespace

Progress MovesOf(std::string_view info) {
  if (NumberOf(info, "filling") == 0) return {};
  Progress progress{NumberOf(info, "filling_keys"), NumberOf(info, "filling_keys_total"),
                    NumberOf(info, "filling_sec")};
  progress.bytes = NumberOf(info, "filling_bytes");
  if (progress.all > 0)
    progress.note = fmt::format("{} of about {} keys", progress.done, progress.all);
  return progress;
}

void Moves::Tell(const std::string& node, std::string_view info) {
  awaited_.merge(IdsIn(FieldOf(info, "change_waits_for")));
  const Progress now = MovesOf(info);
  Progress& known = nodes_[node];
  if (now.all > 0) {
    known = now;
  } else {
    known.done = known.all;  // it has all of it, or nothing is known yet
  }
}

Progress Moves::Sum() const {
  Progress sum;
  for (const auto& [node, each] : nodes_) {
    sum.done += each.done;
    sum.all += each.all;
    sum.bytes += each.bytes;
    sum.took_s = std::max(sum.took_s, each.took_s);
  }
  if (sum.all > 0) sum.note = fmt::format("{} of about {} keys", sum.done, sum.all);
  return sum;
}

std::vector<HostAndPort> OtherNodes(const HostAndPort& address,
                                    const ConnectionOptions& connection) {
  std::vector<HostAndPort> others;
  for (const Member& member : LiveMembers(address, connection)) {
    if (!member.is_asked) others.push_back(member.cluster_face);
  }
  return others;
}

int AwaitMoves(HostAndPort address, const ConnectionOptions& connection,
               const std::vector<HostAndPort>& others,
               const std::function<bool(const HostAndPort&)>& is_undone) {
  auto next = others.begin();
  auto client = connection.Open(address, kMovesTimeoutMs);
  Moves moves;
  ProgressLine line;
  std::set<std::string> awaited;
  for (int asked = 0; !IsInterrupted(); ++asked) {
    const auto info = client.ok() ? client->AskText({"INFO", "kindred"})
                                  : absl::StatusOr<std::string>(client.status());
    if (!info.ok()) {
      line.Clear();
      if (next != others.end()) {
        fmt::print("{}:{} no longer answers; asking {}:{}\n", address.host, address.port,
                   next->host, next->port);
        std::fflush(stdout);
        address = *next++;
        client = connection.Open(address, kMovesTimeoutMs);
        continue;
      }
      // One that has joined has other users.
      if (others.empty() && absl::IsFailedPrecondition(info.status())) {
        fmt::print("the change continues in the background; {}\n",
                   std::string(info.status().message()));
        return 0;
      }
      fmt::print("{}:{} no longer answers; ask another node for the progress\n", address.host,
                 address.port);
      if (others.empty())
        fmt::print("it was stopped, or the change was cancelled; its log says which\n");
      return 1;
    }
    if (NumberOf(*info, "moving") == 0 && NumberOf(*info, "filling") == 0) {
      line.Clear();
      if (is_undone != nullptr && is_undone(address)) {
        fmt::print(stderr, "kindred: the change was cancelled, or undone by a later one\n");
        return 1;
      }
      fmt::print("done\n");
      return 0;
    }
    if (asked % kAskMembersEvery == 1) {
      AskMembers(address, connection, &moves);
      const auto before = std::exchange(awaited, moves.TakeAwaited());
      if (awaited != before && !awaited.empty()) {
        line.Clear();
        fmt::print(stderr, "kindred: {}",
                   AwaitedNodesText(awaited, NumberOf(*info, "moving") != 0));
      }
    }
    line.Show(moves.Sum());
    std::this_thread::sleep_for(kMovesAskEvery);
  }
  line.Clear();
  fmt::print("the change continues in the background\n");
  return kInterrupted;
}

}  // namespace kindred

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

// A member that does not answer has been reported before.
void AskMembers(const HostAndPort& address, const ConnectionOptions& connection, Moves* moves) {
  auto face = ConnectToClusterFace(address, kMemberTimeoutMs, connection);
  if (!face.ok()) return;
  const auto members = AskForMembers(*face);
  if (!members.ok()) return;
  for (const Member& member : *members) {
    if (!member.alive) continue;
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

int AwaitMoves(const HostAndPort& address, const ConnectionOptions& connection, bool may_leave,
               const std::function<bool()>& is_undone) {
  auto client = connection.Open(address, kMovesTimeoutMs);
  Moves moves;
  ProgressLine line;
  std::set<std::string> awaited;
  for (int asked = 0; !IsInterrupted(); ++asked) {
    const auto info = client.ok() ? client->AskText({"INFO", "kindred"})
                                  : absl::StatusOr<std::string>(client.status());
    if (!info.ok()) {
      line.Clear();
      if (absl::IsFailedPrecondition(info.status())) {  // one that has joined has other users
        fmt::print("the change continues in the background; {}\n",
                   std::string(info.status().message()));
        return 0;
      }
      fmt::print("{}:{} no longer answers; ask another node for the progress\n", address.host,
                 address.port);
      if (!may_leave)
        fmt::print("it was stopped, or the change was cancelled; its log says which\n");
      return may_leave ? 0 : 1;
    }
    if (NumberOf(*info, "moving") == 0 && NumberOf(*info, "filling") == 0) {
      line.Clear();
      if (is_undone != nullptr && is_undone()) {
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

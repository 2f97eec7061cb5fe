#include "tools/repair.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "fmt/format.h"
#include "tools/change.h"
#include "tools/interrupt.h"
#include "tools/progress.h"
#include "tools/redis_client.h"

namespace kindred {
namespace {

constexpr int kRepairTimeoutMs = 5000;
constexpr std::chrono::milliseconds kRepairAskEvery(100);

// What KINDRED REPAIR answers.
struct Report {
  int64_t number = 0, running = 0, nodes = 0, nodes_away = 0, vnodes = 0, vnodes_left = 0;
  int64_t keys = 0, differing = 0, healed = 0;
  int64_t deep = 0, vnodes_to_scrub = 0, wrong_digests = 0, disk_fails = 0;
};

Report ReportOf(const redisReply& fields) {
  Report report;
  const std::pair<std::string_view, int64_t*> places[] = {
      {"number", &report.number},
      {"running", &report.running},
      {"nodes", &report.nodes},
      {"nodes-away", &report.nodes_away},
      {"vnodes", &report.vnodes},
      {"vnodes-left", &report.vnodes_left},
      {"keys", &report.keys},
      {"keys-differing", &report.differing},
      {"keys-healed", &report.healed},
      {"deep", &report.deep},
      {"vnodes-to-scrub", &report.vnodes_to_scrub},
      {"wrong-digests", &report.wrong_digests},
      {"disk-fails", &report.disk_fails},
  };
  for (const auto& [field, value] : places) *value = FieldIn(fields, field).integer;
  return report;
}

absl::StatusOr<Report> Ask(RedisClient& client, const std::vector<std::string>& command) {
  const auto reply = client.Ask(command);
  if (!reply.ok()) return reply.status();
  if ((*reply)->type != REDIS_REPLY_ERROR) return ReportOf(**reply);
  return absl::UnavailableError(RefusalText(client, **reply));
}

// `to_scrub`: the most that was left of that.
Progress ProgressOf(const Report& report, int64_t to_scrub,
                    std::chrono::steady_clock::time_point begun) {
  const int64_t took_s =
      std::chrono::duration_cast<std::chrono::seconds>(std::chrono::steady_clock::now() - begun)
          .count();
  if (report.vnodes_to_scrub > 0)
    return {to_scrub - report.vnodes_to_scrub, to_scrub, took_s, "reading all data"};
  return {report.vnodes - report.vnodes_left, report.vnodes, took_s,
          Counted(report.healed, "key", "keys") + " repaired"};
}

// What has come of it, as a sentence; returns the exit code.
int Tell(const std::string& name, const Report& report) {
  const std::string away = Counted(report.nodes_away, "other node", "other nodes");
  if (report.deep != 0) {
    fmt::print("{} has read all its files and records: {}\n", name,
               report.wrong_digests == 0
                   ? "no damage in them"
                   : Counted(report.wrong_digests, "wrong digest was", "wrong digests were") +
                         " corrected");
    fmt::print(
        "whether each collection has all its pages is checked by `kindred backup --verify`\n");
    if (report.nodes + report.nodes_away == 0) return 0;
  }
  if (report.nodes == 0) {
    fmt::print(stderr, "kindred: {} cannot reach {}: nothing was compared\n", name, away);
    return 1;
  }
  const bool all_healed = report.healed == report.differing;
  const std::string found =
      report.differing == 0 ? "none differed"
      : all_healed
          ? Counted(report.healed, "differed and was repaired", "differed and were repaired")
          : fmt::format("{} differed, and {} could be repaired; run it again for the rest",
                        report.differing, report.healed);
  fmt::print("{} has compared {} with {}: {}\n", name, Counted(report.keys, "key", "keys"),
             Counted(report.nodes, "other node", "other nodes"), found);
  if (report.nodes_away > 0) {
    fmt::print("{} could not be reached; run it again when all nodes are up\n", away);
  }
  return all_healed && report.nodes_away == 0 ? 0 : 1;
}

int WatchRepair(RedisClient& client, const std::string& name, Report report) {
  auto begun = std::chrono::steady_clock::now();
  int64_t to_scrub = 0;
  ProgressLine line;
  while (report.running != 0) {
    if (report.deep != 0 && report.disk_fails != 0) {
      line.Clear();
      return ReportFailure(absl::DataLossError(
          name +
          " has a damaged file, or its disk fails; its log says which, and what happens next"));
    }
    if (report.vnodes_to_scrub == 0 && std::exchange(to_scrub, 0) > 0)
      begun = std::chrono::steady_clock::now();
    to_scrub = std::max(to_scrub, report.vnodes_to_scrub);
    line.Show(ProgressOf(report, to_scrub, begun));
    std::this_thread::sleep_for(kRepairAskEvery);
    const auto next = IsInterrupted() ? absl::StatusOr<Report>(report)
                                      : Ask(client, {"KINDRED", "REPAIR", "STATUS"});
    if (IsInterrupted()) {
      line.Clear();
      fmt::print("{} continues in the background; the same command shows the progress\n", name);
      return kInterrupted;
    }
    if (!next.ok()) {
      line.Clear();
      return ReportFailure(absl::UnavailableError(
          fmt::format("{}; the repair is incomplete, but repaired keys stay repaired",
                      std::string(next.status().message()))));
    }
    report = *next;
  }
  line.Clear();
  return Tell(name, report);
}

}  // namespace

int RunRepair(const std::string& address, bool is_deep, const ConnectionOptions& connection) {
  HeedInterrupts();
  auto client = connection.Greet(address, kRepairTimeoutMs);
  if (!client.ok()) return ReportFailure(client.status());
  const std::string& name = client->name();
  std::vector<std::string> command = {"KINDRED", "REPAIR"};
  if (is_deep) command.emplace_back("DEEP");
  const auto report = Ask(*client, command);
  if (report.ok() && is_deep && report->deep == 0) {
    return ReportFailure(absl::UnavailableError(
        name + " is running a repair without --deep; run this again when that has ended"));
  }
  return report.ok() ? WatchRepair(*client, name, *report) : ReportFailure(report.status());
}

}  // namespace kindred

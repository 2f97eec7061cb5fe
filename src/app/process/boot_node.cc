#include "process/boot_node.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "fmt/format.h"
#include "process/own_address.h"
#include "system/log.h"
#include "system/wall_clock.h"

namespace kindred {
namespace {

using Clock = std::chrono::steady_clock;

// For the first batch of a node, whose sync may share the disk with much else.
constexpr std::chrono::seconds kBootSyncMax(30);
constexpr std::chrono::milliseconds kLookEvery(200);

BootOptions BootOptionsOf(const Config& config) {
  const Ports ports = config.ports();
  BootOptions options;
  options.self.host = AdvertisedHost(config);
  options.self.port = static_cast<uint16_t>(ports.plain);
  options.self.cluster_port = static_cast<uint16_t>(ports.cluster);
  options.self.peer_port = static_cast<uint16_t>(ports.peer);
  options.self.http_port = static_cast<uint16_t>(ports.http);
  options.self.tls_port = static_cast<uint16_t>(ports.tls);
  options.self.tls_cluster_port = static_cast<uint16_t>(ports.tls_cluster);
  options.self.zone = config.GetText("zone");
  options.self.weight = static_cast<uint32_t>(config.GetNumber("weight"));
  options.replicas = static_cast<uint32_t>(config.GetNumber("replicas"));
  options.vnodes = static_cast<uint32_t>(config.GetNumber("vnodes"));
  options.colocation = Colocation::Parse(config.GetText("colocate")).value();
  return options;
}

absl::StatusOr<Booted> ReadIdentity(const Config& config, RocksStore& store, Random& random) {
  BootOptions options = BootOptionsOf(config);
  options.timeline = random.Next();
  auto booted = Boot(store, options, SteadyTimeMs(), random);
  if (booted.ok()) return booted;
  return absl::Status(booted.status().code(),
                      fmt::format("the data directory {} is not usable: {}", config.data_dir(),
                                  std::string(booted.status().message())));
}

// A disk that refuses writes may still be read, which is better than no node.
absl::Status AwaitDurable(const Config& config, RocksStore& store, uint64_t sequence) {
  const auto deadline = Clock::now() + kBootSyncMax;
  while (!store.WaitDurable(sequence, kLookEvery) && store.healthy()) {
    if (Clock::now() < deadline) continue;
    return absl::FailedPreconditionError(fmt::format(
        "the data directory {} cannot be written to: {}", config.data_dir(), store.error()));
  }
  return absl::OkStatus();
}

// The member that this node is to replace, if it has not done so already.
absl::Status TakePlace(const Config& config, Identity* identity) {
  const std::string& gone = config.GetText("replace");
  if (gone.empty()) return absl::OkStatus();
  const std::vector<NodeInfo>& nodes = identity->topology.nodes();
  const auto is_gone = [&](const NodeInfo& node) { return node.id.starts_with(gone); };
  if (nodes.size() == 1) {
    identity->replaces = gone;
  } else if (std::ranges::any_of(nodes, is_gone)) {
    return absl::FailedPreconditionError(
        fmt::format("the data directory {} holds the data of node {}, which is a member of the "
                    "cluster: a replacement for {} needs an empty one; keep this one, and start it "
                    "without replace",
                    config.GetText("dir"), identity->self.id, gone));
  }
  return absl::OkStatus();
}

void LogIdentity(const Config& config, const Booted& booted) {
  const Identity& identity = booted.identity;
  Log(LogLevel::kNotice, "node {} {}, epoch {}, {} nodes", identity.self.id,
      !identity.lived_before ? "is new"
      : booted.was_clean     ? "was shut down cleanly"
                             : "was not shut down cleanly",
      identity.topology.epoch(), identity.topology.nodes().size());
  const std::string& colocate = config.GetText("colocate");
  const std::string& in_force = identity.topology.colocation().text();
  if (!colocate.empty() && Colocation::Parse(colocate)->text() != in_force) {
    Log(LogLevel::kNotice,
        "colocate is '{}' in this node's cluster, not '{}': CONFIG SET changes it", in_force,
        colocate);
  }
}

}  // namespace

bool SeeksCluster(const Config& config, const Identity& identity, bool is_told_to_join) {
  const bool has_survived = !identity.witness.given_up.empty();
  return !config.join()->empty() && identity.topology.nodes().size() == 1 &&
         (is_told_to_join || !has_survived);
}

absl::StatusOr<Booted> BootNode(const Config& config, RocksStore& store, CommitListeners listeners,
                                bool is_told_to_join, Random& random) {
  auto booted = ReadIdentity(config, store, random);
  if (!booted.ok()) return booted;
  store.Start(std::move(listeners));
  absl::Status written = AwaitDurable(config, store, booted->sequence);
  const bool joins =
      written.ok() && store.healthy() && SeeksCluster(config, booted->identity, is_told_to_join);
  if (joins && ForgetOwnCluster(store, booted->identity)) {
    written = AwaitDurable(config, store, store.last_sequence());
    if (!written.ok()) return written;
    const bool was_clean = booted->was_clean;
    booted = ReadIdentity(config, store, random);
    if (!booted.ok()) return booted;
    booted->was_clean = was_clean;
    written = AwaitDurable(config, store, booted->sequence);
  }
  if (written.ok()) written = TakePlace(config, &booted->identity);
  if (!written.ok()) return written;
  LogIdentity(config, *booted);
  return booted;
}

}  // namespace kindred

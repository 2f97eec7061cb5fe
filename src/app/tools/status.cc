#include "tools/status.h"

#include <signal.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/quorum_warning.h"
#include "base/unsafe_defaults.h"
#include "fmt/format.h"
#include "nlohmann/json.hpp"
#include "tools/faults_text.h"
#include "tools/kept_keys.h"
#include "tools/members.h"
#include "tools/moves.h"
#include "tools/redis_client.h"

namespace kindred {
namespace {

constexpr int kStatusTimeoutMs = 2000;
constexpr int64_t kSlots = 16384;
constexpr int64_t kDeadMinS = 10;  // who is back sooner was not missed

struct NodeRow : Member {
  bool writes = true;                          // its disk takes them
  bool is_filling = false;                     // it was lost, and the node does not count yet
  int64_t to_compare = 0;                      // vnodes: so far it is from that,
  Progress moves;                              // and what it has got of its part
  Progress catch_up;                           // of writes that it has missed, in vnodes
  std::string clock = "right";                 // or "off", or "waits"
  int64_t first_slots = 0;                     // of which it is the first replica
  int64_t replica_slots = 0;                   // of which it is any
  std::string plain_port = "-";                // the standalone port; with --tls its TLS port
  std::optional<int64_t> keys;                 // of its first slots
  int64_t floor_age_s = 0;                     // so long it keeps what is dead,
  std::string floor_held_by;                   // as this node lacks that
  std::vector<std::string> hints_for;          // nodes that are away, as INFO tells them
  std::string zone;                            // percent-encoded
  std::string below_majority;                  // as INFO tells it
  int64_t dead_s = 0;                          // so long no node has heard of it
  std::optional<int64_t> remove_dead_after_s;  // its setting, if it has answered
  std::string version;                         // empty if it has not answered
  std::string commit;                          // likewise
  std::string peer_tls;                        // as INFO tells it,
  std::string peer_tls_trouble;                // and this
  std::vector<std::string> unsafe_lines;       // of its configuration, as sentences
  bool is_damaged = false;
  bool is_outdated = false;
  bool is_given_up = false;
  bool keys_have_majority = true;
  bool is_dead = false;  // in the view of the asked node
};

struct ClusterStatus {
  int64_t epoch = 0;
  int64_t vnodes = 0;
  std::vector<NodeRow> nodes;
  int64_t slots_without_majority = kSlots;
  int64_t replicas = 0;  // of a key
  bool is_moving = false;
  bool is_recovering = false;
  bool is_expiry_suspended = false;
  bool refuses_writes = false;
  std::set<std::string> awaited;       // by the change in progress
  int64_t blocked_by_move = 0;         // vnodes
  std::set<std::string> broken_links;  // as INFO tells them
  std::vector<std::string> sites;      // likewise
  bool is_finalized = true;
  std::string finalize_enables;
  std::pair<int64_t, bool> upgrade_rank;  // of the member that has told these two
};

// Also a node behind a broken link, which the asked one shows as suspect.
bool IsUp(const NodeRow& node, const ClusterStatus& status) {
  return node.alive || std::ranges::any_of(status.broken_links, [&](const std::string& link) {
           return link.find(node.id) != std::string::npos;
         });
}

// KINDRED PLACEMENT: ["slots", [first, last, first, last, ...], "nodes", [["id", id, ...], ...]]...
void CountSlots(const redisReply& shards, ClusterStatus* status) {
  std::map<std::string, NodeRow*> by_id;
  for (NodeRow& node : status->nodes) by_id[node.id] = &node;
  for (const redisReply* shard : ElementsIn(shards)) {
    const auto ranges = ElementsIn(FieldIn(*shard, "slots"));
    const auto replicas = ElementsIn(FieldIn(*shard, "nodes"));
    int64_t slots = 0;
    for (size_t j = 0; j + 1 < ranges.size(); j += 2)
      slots += ranges[j + 1]->integer - ranges[j]->integer + 1;
    status->replicas = std::ssize(replicas);
    size_t alive = 0;
    std::vector<NodeRow*> holders;
    for (size_t j = 0; j < replicas.size(); ++j) {
      const auto node = by_id.find(std::string(StringIn(FieldIn(*replicas[j], "id"))));
      if (node == by_id.end()) continue;
      alive += IsUp(*node->second, *status) && !node->second->is_filling ? 1 : 0;
      holders.push_back(node->second);
      node->second->replica_slots += slots;
      if (j == 0) node->second->first_slots += slots;
    }
    const bool has_majority = alive * 2 > replicas.size();
    if (has_majority) status->slots_without_majority -= slots;
    for (NodeRow* node : holders) node->keys_have_majority &= has_majority;
  }
}

int64_t KeysIn(const std::string& keyspace) {
  int64_t keys = 0;
  for (int db = 0; db < 16; ++db) {
    const std::string field = FieldOf(keyspace, fmt::format("db{}", db));
    if (field.starts_with("keys=")) keys += std::strtoll(field.c_str() + 5, nullptr, 10);
  }
  return keys;
}

// The lines node0, node1, … of INFO nodes:
// "id=...,addr=...,state=dead,heard_sec=12,...[,zone=NAME]"
void NoteNodes(std::string_view info, std::vector<NodeRow>* nodes) {
  constexpr std::string_view kDead = ",state=dead,heard_sec=", kZone = ",zone=";
  for (size_t i = 0; i < nodes->size(); ++i) {
    const std::string line = FieldOf(info, fmt::format("node{}", i));
    const auto node = std::ranges::find_if(
        *nodes, [&line](const NodeRow& row) { return line.starts_with("id=" + row.id + ","); });
    if (node == nodes->end()) continue;
    // The asked node is read first. Its view counts, as in its console.
    if (node->plain_port == "-") {
      const std::string_view name = std::string_view(line).substr(0, line.find(",state="));
      node->plain_port = name.substr(name.rfind(':') + 1);
      node->is_dead = line.find(kDead) != std::string::npos;
    }
    if (const size_t at = line.find(kZone); at != std::string::npos && node->zone.empty())
      node->zone = line.substr(at + kZone.size());
    if (const size_t at = line.find(kDead); at != std::string::npos && !node->alive) {
      // A node that has restarted counts from its start.
      const int64_t dead_s = std::strtoll(line.c_str() + at + kDead.size(), nullptr, 10);
      node->dead_s = std::max(node->dead_s, dead_s);
    }
  }
}

void NoteBrokenLinks(std::string_view info, ClusterStatus* status) {
  for (int i = 0;; ++i) {
    std::string link = FieldOf(info, fmt::format("broken_link{}", i));
    if (link.empty()) return;
    status->broken_links.insert(std::move(link));
  }
}

void NoteOutdated(std::string_view info, const std::string& teller, ClusterStatus* status) {
  const std::string ids = FieldOf(info, "outdated_nodes");
  for (NodeRow& node : status->nodes) {
    const bool says_so = node.id == teller && NumberOf(info, "outdated") == 1;
    node.is_outdated = node.is_outdated || says_so || ids.find(node.id) != std::string::npos;
  }
}

void NoteSites(std::string_view info, ClusterStatus* status) {
  for (int i = 0;; ++i) {
    std::string site = FieldOf(info, fmt::format("site{}", i));
    if (site.empty()) return;
    status->sites.push_back(std::move(site));
  }
}

// A member of the previous release tells of the upgrade before this one, so the latest release
// counts. If one of its members is finalized, the others are about to learn it.
void NoteUpgrade(std::string_view info, ClusterStatus* status) {
  const std::string finalized = FieldOf(info, "upgrade_finalized");
  const std::pair<int64_t, bool> rank(NumberOf(info, "peer_protocol"), finalized == "1");
  if (rank < status->upgrade_rank) return;
  status->upgrade_rank = rank;
  status->is_finalized = finalized == "1";
  status->finalize_enables = FieldOf(info, "finalize_enables");
}

// The lines unsafe_default0, unsafe_default1, …: "option=NAME,place=FILE:LINE"
std::vector<std::string> UnsafeLinesIn(std::string_view info) {
  constexpr std::string_view kOption = "option=", kPlace = ",place=";
  std::vector<std::string> sentences;
  for (int i = 0;; ++i) {
    const std::string line = FieldOf(info, fmt::format("unsafe_default{}", i));
    const size_t at = line.find(kPlace);
    if (!line.starts_with(kOption) || at == std::string::npos) return sentences;
    sentences.push_back(UnsafeLineWarning(line.substr(kOption.size(), at - kOption.size()),
                                          line.substr(at + kPlace.size())));
  }
}

// What only the node itself knows.
void AskNode(const ConnectionOptions& connection, NodeRow* node, ClusterStatus* status) {
  auto client = connection.Open(node->cluster_face, kStatusTimeoutMs);
  if (IsCertificateRefusal(client.status()))
    fmt::print(stderr, "kindred: {}\n", std::string(client.status().message()));
  if (!client.ok()) return;
  const auto info = client->AskText({"INFO", "kindred", "nodes", "keyspace", "persistence"});
  if (!info.ok()) return;
  if (FieldOf(*info, "node_id") != node->id) return;  // another one has its address
  status->awaited.merge(IdsIn(FieldOf(*info, "change_waits_for")));
  node->writes = FieldOf(*info, "aof_last_write_status") != "err";
  node->is_damaged = NumberOf(*info, "disk_damaged") == 1;
  node->clock = FieldOf(*info, "clock");
  node->is_filling = NumberOf(*info, "filling") == 1;
  node->to_compare = NumberOf(*info, "vnodes_to_compare");
  node->moves = MovesOf(*info);
  node->catch_up = {NumberOf(*info, "catch_up_vnodes"), NumberOf(*info, "vnodes_held"),
                    NumberOf(*info, "catch_up_sec")};
  node->catch_up.bytes = NumberOf(*info, "catch_up_bytes");
  node->floor_age_s = NumberOf(*info, "oldest_floor_age_sec");
  node->floor_held_by = FieldOf(*info, "oldest_floor_held_by");
  for (int i = 0;; ++i) {
    std::string hints = FieldOf(*info, fmt::format("hints_for{}", i));
    if (hints.empty()) break;
    node->hints_for.push_back(std::move(hints));
  }
  node->plain_port = FieldOf(*info, connection.tls.tls ? "tls_port" : "plain_port");
  node->below_majority = FieldOf(*info, "below_majority");
  node->peer_tls = FieldOf(*info, "peer_tls");
  node->peer_tls_trouble = FieldOf(*info, "peer_tls_trouble");
  node->unsafe_lines = UnsafeLinesIn(*info);
  node->keys = KeysIn(*info);
  node->version = FieldOf(*info, "kindred_version");
  node->commit = FieldOf(*info, "kindred_commit");
  node->remove_dead_after_s = NumberOf(*info, "remove_dead_after_sec");
  NoteOutdated(*info, node->id, status);
  NoteBrokenLinks(*info, status);
  NoteSites(*info, status);
  NoteUpgrade(*info, status);
  NoteNodes(*info, &status->nodes);
}

absl::StatusOr<ClusterStatus> AskCluster(const HostAndPort& address,
                                         const ConnectionOptions& connection) {
  auto face = ConnectToClusterFace(address, kStatusTimeoutMs, connection);
  if (!face.ok()) return face.status();
  const auto info = face->AskText({"INFO", "kindred", "nodes"});
  if (!info.ok()) return info.status();
  ClusterStatus status;
  status.epoch = NumberOf(*info, "epoch");
  status.vnodes = NumberOf(*info, "vnodes");
  status.is_moving = NumberOf(*info, "moving") != 0;
  status.is_recovering = NumberOf(*info, "recovering") != 0;
  status.blocked_by_move = NumberOf(*info, "vnodes_blocked_by_move");
  const std::set<std::string> given_up = IdsIn(FieldOf(*info, "given_up_nodes"));
  const auto members = AskForMembers(*face);
  if (!members.ok()) return members.status();
  for (const Member& member : *members) {
    static_cast<Member&>(status.nodes.emplace_back()) = member;
    status.nodes.back().is_given_up = given_up.contains(member.id);
  }
  NoteNodes(*info, &status.nodes);
  NoteOutdated(*info, FieldOf(*info, "node_id"), &status);
  NoteBrokenLinks(*info, &status);
  NoteSites(*info, &status);
  NoteUpgrade(*info, &status);
  const auto suspensions = face->Ask({"KINDRED", "EXPIRY"});
  status.is_expiry_suspended = suspensions.ok() && (*suspensions)->elements > 0;
  status.refuses_writes = face->AskText({"KINDRED", "WRITES"}).value_or("") == "refused";
  for (NodeRow& node : status.nodes) AskNode(connection, &node, &status);
  const auto shards = face->Ask({"KINDRED", "PLACEMENT"});
  if (!shards.ok()) return shards.status();
  if ((*shards)->type == REDIS_REPLY_ERROR) {
    return absl::FailedPreconditionError(
        fmt::format("the replicas cannot be listed: {}", StringIn(**shards)));
  }
  CountSlots(**shards, &status);
  // The placement does not show the majorities that a move needs.
  if (status.is_moving && !FieldOf(*info, "vnodes_without_majority").empty() && status.vnodes > 0) {
    status.slots_without_majority =
        NumberOf(*info, "vnodes_without_majority") * kSlots / status.vnodes;
  }
  return status;
}

std::string_view StateOf(const NodeRow& node) {
  if (node.is_given_up) return "given up";
  if (node.is_outdated) return "outdated";
  if (node.clock == "off") return "clock off";
  if (node.clock == "waits") return "waits";
  if (!node.alive) return node.is_dead ? "dead" : "suspect";
  if (!node.writes) return "no writes";
  return node.is_filling ? "filling" : "alive";
}

std::string AddressOf(const NodeRow& node) {
  return fmt::format("{}:{}", node.cluster_face.host, node.plain_port);
}

int64_t VnodesOf(int64_t slots, const ClusterStatus& status) {
  return (slots * status.vnodes + kSlots - 1) / kSlots;
}

// One sentence, for the keys that are kept longest.
void PrintKeptKeys(const std::vector<NodeRow>& nodes) {
  const NodeRow* longest = nullptr;
  for (const NodeRow& node : nodes) {
    if (node.floor_held_by.empty()) continue;
    if (longest == nullptr || node.floor_age_s > longest->floor_age_s) longest = &node;
  }
  if (longest == nullptr) return;
  const auto holds = [&](const NodeRow& node) {
    return longest->floor_held_by.starts_with("id=" + node.id);
  };
  const auto holder = std::ranges::find_if(nodes, holds);
  const std::string_view state = holder == nodes.end() ? "suspect" : StateOf(*holder);
  fmt::print("\n{}\n", KeptKeysText(longest->floor_age_s, longest->floor_held_by, state));
}

DeadNodeFacts FactsOfDead(const NodeRow& dead, const ClusterStatus& status) {
  DeadNodeFacts facts;
  facts.id = dead.id;
  facts.dead_s = dead.dead_s;
  facts.members = static_cast<int64_t>(status.nodes.size());
  facts.replicas = status.replicas;
  facts.is_given_up = dead.is_given_up;
  facts.keys_have_majority = status.slots_without_majority == 0 || dead.keys_have_majority;
  for (const NodeRow& node : status.nodes) {
    if (&node == &dead) continue;
    if (node.remove_dead_after_s) facts.remove_after_s.push_back(*node.remove_dead_after_s);
    if (!IsUp(node, status)) ++facts.others_down;
  }
  facts.has_voters = 2 * (facts.others_down + 1) < facts.members;
  return facts;
}

// Nodes that die together are not last heard of in the same second.
void PrintDead(const ClusterStatus& status) {
  const auto is_missed = [](const NodeRow& node) {
    return node.dead_s >= kDeadMinS || node.is_given_up;
  };
  if (std::ranges::none_of(status.nodes, is_missed)) return;
  std::vector<DeadNodeFacts> dead;
  for (const NodeRow& node : status.nodes) {
    if ((node.dead_s > 0 || node.is_given_up) && !node.is_outdated)
      fmt::print("\n{}", DeadNodeText(dead.emplace_back(FactsOfDead(node, status))));
  }
  const auto asked = std::ranges::find_if(status.nodes, &NodeRow::is_asked);
  if (asked == status.nodes.end() || status.is_recovering) return;
  fmt::print("{}", HealingText(dead, AddressOf(*asked),
                               fmt::format("{}:{}", asked->cluster_face.host, asked->peer_port)));
}

void PrintFilling(const NodeRow& node) {
  fmt::print(
      "\nNode {} is receiving its share of the data, and does not count towards quorums yet: {} "
      "comparisons of a vnode with another replica are left.\n",
      node.id.substr(0, 8), node.to_compare);
  if (node.moves.all > 0) fmt::print("{}\n", ProgressBar(node.moves));
}

void PrintQuorumWarnings(const std::vector<NodeRow>& nodes) {
  std::map<std::string, std::string> ids_by_settings;
  for (const NodeRow& node : nodes) {
    if (node.below_majority.empty()) continue;
    std::string& ids = ids_by_settings[node.below_majority];
    ids += (ids.empty() ? "" : ", ") + node.id.substr(0, 8);
  }
  for (const auto& [settings, ids] : ids_by_settings) {
    fmt::print("\nWarning: at {} {}.\n", ids, QuorumWarning(settings));
  }
}

void PrintPeerTls(const std::vector<NodeRow>& nodes) {
  for (const NodeRow& node : nodes) {
    if (!node.peer_tls_trouble.empty())
      fmt::print("\nWarning: at {} {}.\n", node.id.substr(0, 8), node.peer_tls_trouble);
  }
  if (std::ranges::none_of(nodes, [](const NodeRow& node) { return node.peer_tls == "optional"; }))
    return;
  fmt::print(
      "\nNodes accept links without TLS until the upgrade is finalized, and all members have "
      "linked by TLS.\n");
}

void PrintUnsafeLines(const std::vector<NodeRow>& nodes) {
  std::map<std::string, std::string> ids_by_sentence;
  for (const NodeRow& node : nodes) {
    for (const std::string& sentence : node.unsafe_lines) {
      std::string& ids = ids_by_sentence[sentence];
      ids += (ids.empty() ? "" : ", ") + node.id.substr(0, 8);
    }
  }
  for (const auto& [sentence, ids] : ids_by_sentence)
    fmt::print("\nWarning: at {} {}.\n", ids, sentence);
}

OutageFacts OutageOf(const ClusterStatus& status) {
  OutageFacts facts{.without_majority = VnodesOf(status.slots_without_majority, status),
                    .blocked_by_move = status.blocked_by_move,
                    .is_moving = status.is_moving,
                    .is_recovering = status.is_recovering,
                    .awaited = status.awaited};
  for (const NodeRow& node : status.nodes) {
    if (node.is_outdated) facts.outdated.push_back(node.id);
    if (!IsUp(node, status)) ++facts.nodes_down;
  }
  return facts;
}

void PrintDiskTrouble(const ClusterStatus& status) {
  const auto only_refuses = [](const NodeRow& node) { return !node.writes && !node.is_damaged; };
  if (std::ranges::any_of(status.nodes, only_refuses))
    fmt::print("\nThe disk of a node refuses writes; its log says why.\n");
  for (const NodeRow& node : status.nodes) {
    if (!node.is_damaged) continue;
    fmt::print(
        "\nData on the disk of node {} is damaged; its log names the file.\n{}\n",
        node.id.substr(0, 8),
        status.replicas > 1
            ? "It refills itself from the other nodes as soon as they can do without it.\n"
              "Start those that are down."
            : "No other node has a copy. Stop it and run `kindred salvage DIR`, which drops\n"
              "damaged large values, or restore a backup.");
  }
}

void Print(const ClusterStatus& status) {
  fmt::print("epoch {}, {} nodes, {} vnodes\n\n", status.epoch, status.nodes.size(), status.vnodes);
  constexpr const char* kRow = "{:<10}{:<{}}  {:<9}{:<10}{:>14}{:>10} {:>11}{}\n";
  size_t width = 22;
  for (const NodeRow& node : status.nodes) width = std::max(width, AddressOf(node).size());
  const bool has_zones =
      std::ranges::any_of(status.nodes, [](const NodeRow& node) { return !node.zone.empty(); });
  fmt::print(fmt::runtime(kRow), "node", "client address", width, "cluster", "state",
             "first replica", "replica", "keys", has_zones ? "  zone" : "");
  for (const NodeRow& node : status.nodes) {
    fmt::print(fmt::runtime(kRow), node.id.substr(0, 8), AddressOf(node), width,
               node.cluster_face.port, StateOf(node), VnodesOf(node.first_slots, status),
               VnodesOf(node.replica_slots, status), node.keys ? std::to_string(*node.keys) : "-",
               node.zone.empty() ? "" : "  " + node.zone);
  }
  if (!status.sites.empty()) fmt::print("\n{}", SitesText(status.sites));
  PrintDead(status);
  if (!status.broken_links.empty()) fmt::print("\n{}", BrokenLinksText(status.broken_links));
  PrintDiskTrouble(status);
  if (std::ranges::any_of(status.nodes, [](const NodeRow& node) { return node.clock == "off"; })) {
    fmt::print(
        "\nA node is excluded from quorums until its clock is corrected; its log shows the "
        "offset.\n");
  }
  for (const NodeRow& node : status.nodes) {
    if (node.is_filling) PrintFilling(node);
    if (node.is_filling || node.catch_up.done == 0) continue;
    fmt::print("\nNode {} is receiving writes that it has missed.\n{}\n", node.id.substr(0, 8),
               ProgressBar(node.catch_up));
  }
  std::vector<std::string> hints;
  for (const NodeRow& node : status.nodes) {
    hints.insert(hints.end(), node.hints_for.begin(), node.hints_for.end());
  }
  if (!hints.empty()) fmt::print("\n{}", KeptHintsText(hints));
  if (std::ranges::none_of(status.nodes, &NodeRow::is_outdated)) PrintKeptKeys(status.nodes);
  if (status.refuses_writes) {
    fmt::print(
        "\nWarning: all writes are refused, as after a switch-over to another server. KINDRED "
        "WRITES ALLOW ends that.\n");
  }
  if (status.is_expiry_suspended) {
    fmt::print(
        "\nWarning: no key expires, because an import runs or was interrupted. KINDRED EXPIRY "
        "tells for how long.\n");
  }
  PrintQuorumWarnings(status.nodes);
  PrintUnsafeLines(status.nodes);
  PrintPeerTls(status.nodes);
  if (!status.is_finalized) {
    fmt::print(
        "\nThe upgrade is not finalized. When all nodes run the new release and none is to\n"
        "go back, run `kindred finalize`. It enables\n{}.\n",
        status.finalize_enables);
  }
  fmt::print("{}", NextStepText(OutageOf(status)));
  if (status.slots_without_majority > 0) fmt::print("{}", LocalServiceText(status.sites));
}

// Changes leave out vnodes while nodes are down. Only an administrator may ask for a plan, and a
// monitoring user is not to fill the ACL LOG.
void PrintMisplaced(const HostAndPort& address, const ConnectionOptions& connection) {
  if (!connection.user.empty()) return;
  auto client = connection.Open(address, kStatusTimeoutMs);
  if (!client.ok()) return;
  const auto plan = client->Ask({"KINDRED", "PLAN", "REBALANCE"});
  if (!plan.ok()) return;
  int64_t misplaced = 0;
  for (const redisReply* node : ElementsIn(**plan)) {
    for (const char* field : {"replicas-moved-here", "replicas-left-out"})
      misplaced += FieldIn(*node, field).integer;
  }
  if (misplaced == 0) return;
  fmt::print(
      "\n{} vnode replicas are not where they belong. Run `kindred rebalance` when all nodes are "
      "up.\n",
      misplaced);
}

using Json = nlohmann::ordered_json;

void PrintObject(const Json& json) {
  fmt::print("{}\n", json.dump(2, ' ', false, Json::error_handler_t::replace));
}

// The fields are documented in docs/operate/monitoring.md.
void PrintJson(const ClusterStatus& status) {
  const auto or_null = [](const std::string& text) { return text.empty() ? Json() : Json(text); };
  Json nodes = Json::array();
  for (const NodeRow& node : status.nodes) {
    nodes.push_back({{"id", node.id},
                     {"address", AddressOf(node)},
                     {"cluster_port", node.cluster_face.port},
                     {"state", StateOf(node)},
                     {"zone", or_null(node.zone)},
                     {"first_replica_vnodes", VnodesOf(node.first_slots, status)},
                     {"replica_vnodes", VnodesOf(node.replica_slots, status)},
                     {"keys", node.keys ? Json(*node.keys) : Json()},
                     {"version", or_null(node.version)},
                     {"commit", or_null(node.commit)}});
  }
  const Json json = {{"epoch", status.epoch},
                     {"replicas", status.replicas},
                     {"vnodes", status.vnodes},
                     {"vnodes_without_majority", VnodesOf(status.slots_without_majority, status)},
                     {"moving", status.is_moving},
                     {"broken_links", status.broken_links.size()},
                     {"upgrade_finalized", status.is_finalized},
                     {"finalize_enables", or_null(status.finalize_enables)},
                     {"nodes", nodes}};
  PrintObject(json);
}

}  // namespace

void WarnOfQuorums(const HostAndPort& address, const ConnectionOptions& connection) {
  const auto status = AskCluster(address, connection);
  if (status.ok()) PrintQuorumWarnings(status->nodes);
}

int RunStatus(const std::string& address, bool as_json, const ConnectionOptions& connection) {
  signal(SIGPIPE, SIG_IGN);  // a node that hangs up is an error, which is told
  const auto where = ParseHostAndPort(address);
  const absl::StatusOr<ClusterStatus> status =
      where.ok() ? AskCluster(*where, connection) : where.status();
  if (!status.ok()) {
    const std::string why(status.status().message());
    fmt::print(stderr, "kindred: {}\n", why);
    if (as_json) PrintObject({{"error", why}});
    return 1;
  }
  as_json ? PrintJson(*status) : Print(*status);
  if (!as_json && !status->is_moving && std::ssize(status->nodes) > status->replicas)
    PrintMisplaced(*where, connection);
  return status->slots_without_majority == 0 ? 0 : 1;
}

}  // namespace kindred

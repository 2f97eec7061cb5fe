#include "tools/faults_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "absl/strings/str_split.h"
#include "base/number.h"

namespace kindred {
namespace {

constexpr size_t kShortIdDigits = 8;

// The conditions are those of cluster/dead_node_remover.h.
std::string RemovalText(const DeadNodeFacts& facts) {
  if (!facts.keys_have_majority)
    return facts.is_given_up ? "Some of its keys have no majority."
                             : "Start it if you can: some keys have no majority.";
  if (!facts.has_voters)
    return "Nothing can be changed without a majority of the members: start them.\nIf their logs "
           "are damaged, see `kindred salvage`; if they are lost, `kindred recover`.";
  std::vector<int64_t> after_s = facts.remove_after_s;
  std::erase(after_s, 0);
  std::ranges::sort(after_s);
  const auto majority = static_cast<size_t>(facts.members / 2 + 1);
  if (after_s.empty()) return "It stays a member, as remove-dead-after is off.";
  if (facts.members - facts.others_down <= facts.replicas) {
    return fmt::format("It is not removed, as fewer than {} nodes would remain.", facts.replicas);
  }
  if (after_s.size() < majority) {
    return "It is not removed, as remove-dead-after is not set on a majority of the nodes.";
  }
  return fmt::format("It is removed when it has been dead for {} s.", after_s[majority - 1]);
}

std::string ShortIdAfter(const std::string& field, std::string_view name) {
  const size_t at = field.find(name);
  return at == std::string::npos ? "?" : field.substr(at + name.size(), kShortIdDigits);
}

using SiteFields = std::map<std::string, std::string>;

SiteFields FieldsOfSite(const std::string& line) {
  return absl::StrSplit(line, absl::ByAnyChar(",="));
}

std::string SiteWarnings(std::map<std::string, SiteFields> sites) {
  if (sites.contains("")) {
    return "\nWarning: some nodes have no zone, so replicas may be spread unevenly. Use `kindred "
           "zone`.\n";
  }
  int64_t most = 0;
  for (auto& [name, site] : sites) most = std::max(most, ParseInt64(site["replicas"]).value_or(0));
  std::string text;
  for (auto& [name, site] : sites) {
    if (site["local_quorum"] == "0" && site["up"] != "0" && site["replicas"] != "0") {
      text += fmt::format(
          "\nWarning: site {} has too few nodes up for LOCAL_QUORUM on some keys.\n", name);
    }
    // Only a lack of nodes leaves a site two replicas short of another.
    if (ParseInt64(site["nodes"]).value_or(0) + 1 >= most) continue;
    text += fmt::format(
        "\nWarning: site {} has too few nodes for an even share of the replicas. Add nodes, or "
        "correct its name with `kindred zone`.\n",
        name);
  }
  return text;
}

}  // namespace

std::string DeadNodeText(const DeadNodeFacts& facts) {
  if (facts.is_given_up) {
    return fmt::format(
        "Node {} was given up. Its keys have one copy less; if it returns, it is refilled.\n{}\n",
        facts.id.substr(0, kShortIdDigits), RemovalText(facts));
  }
  return fmt::format(
      "No node has heard from {} for {} s: it is dead, or cut off from all others.\nSince then its "
      "keys have had one copy less, and their tombstones are kept.\n{}\n",
      facts.id.substr(0, kShortIdDigits), facts.dead_s, RemovalText(facts));
}

std::string HealingText(const std::vector<DeadNodeFacts>& dead, const std::string& address,
                        const std::string& peer_address) {
  std::string replace, leave, give_up;
  for (const DeadNodeFacts& node : dead) {
    if (!node.keys_have_majority || !node.has_voters) continue;
    const std::string id = node.id.substr(0, kShortIdDigits);
    replace += fmt::format("    kindred server --dir new-{1} --join {0} --replace {1}\n",
                           peer_address, id);
    if (node.members - node.others_down > node.replicas) leave += " " + id;
    if (!node.is_given_up) give_up += fmt::format("    kindred give-up {} {}\n", address, id);
  }
  std::string text;
  if (!replace.empty())
    text += "  Restore the copies on new machines, with your usual options:\n" + replace;
  if (!leave.empty())
    text += fmt::format("  Restore the copies on the remaining nodes:\n    kindred leave {}{}\n",
                        address, leave);
  if (!give_up.empty())
    text += "  Only collect tombstones again (--plan shows the risks):\n" + give_up;
  return text.empty() ? text
                      : "\nStart the dead nodes if you can. Otherwise do one of these:\n" + text;
}

std::set<std::string> IdsIn(const std::string& field) {
  return absl::StrSplit(field, ',', absl::SkipEmpty());
}

std::string AwaitedNodesText(const std::set<std::string>& ids, bool is_moving) {
  std::string names;
  for (const std::string& id : ids)
    names += (names.empty() ? "" : ", ") + id.substr(0, kShortIdDigits);
  return fmt::format("The change waits for nodes that are down: {}.\nStart them, {}.\n", names,
                     is_moving ? "replace them, have them leave, or run `kindred cancel`"
                               : "or see `kindred recover` if they are lost for good");
}

std::string NextStepText(const OutageFacts& facts) {
  std::string text;
  for (const std::string& id : facts.outdated) {
    text += fmt::format(
        "\nThe data of node {} has gone back in time, so the node does not count. It is refilled "
        "when its\nkeys, and the members, have a majority without it. Otherwise see `kindred "
        "recover`.\n",
        id.substr(0, kShortIdDigits));
  }
  if (facts.is_recovering) text += "\nA forced recovery is under way.\n";
  if (facts.without_majority > 0) {
    text += fmt::format("\n{} vnodes have no majority of their replicas alive.\n",
                        facts.without_majority);
  }
  const bool are_all_outdated = std::cmp_greater_equal(facts.outdated.size(), facts.nodes_down);
  if (facts.without_majority > facts.blocked_by_move && !facts.outdated.empty() &&
      are_all_outdated) {
    text += "Run `kindred recover` at a node that is not outdated.\n";
  } else if (facts.without_majority > facts.blocked_by_move) {
    text +=
        facts.nodes_down == 0
            ? "Wait until the nodes are filled. If no copy is left, see `kindred recover`.\n"
            : "Start the nodes that are down. If their logs are damaged, stop them and run\n"
              "`kindred salvage DIR` for each. If they are lost for good, see `kindred recover`.\n";
  }
  if (!facts.awaited.empty() && !facts.is_recovering && facts.blocked_by_move == 0)
    return text + "\n" + AwaitedNodesText(facts.awaited, facts.is_moving);
  if (!facts.is_moving || facts.nodes_down == 0) return text;
  if (facts.is_recovering)
    return text + "It waits for the nodes that are down: start them, or recover again.\n";
  if (facts.blocked_by_move == 0) {
    return text +
           "\nData is moving while a node is down. If the move does not end, start that node, or "
           "run `kindred cancel`.\n";
  }
  return text + fmt::format(
                    "{} of them lack it only because of the change in progress. That is cancelled "
                    "within seconds,\nor at once by `kindred cancel`.\n",
                    facts.blocked_by_move);
}

std::string BrokenLinksText(const std::set<std::string>& told) {
  std::set<std::pair<std::string, std::string>> links;
  for (const std::string& field : told) {
    links.emplace(ShortIdAfter(field, "from="), ShortIdAfter(field, "to="));
  }
  std::string text;
  for (const auto& [from, to] : links) {
    const bool is_mutual = links.contains({to, from});
    if (is_mutual && to < from) continue;
    text += fmt::format("The link {} {} {} {} is down or very slow. Requests go around it.\n",
                        is_mutual ? "between" : "from", from, is_mutual ? "and" : "to", to);
  }
  return text;
}

std::string SitesText(const std::vector<std::string>& told) {
  std::map<std::string, SiteFields> sites;
  std::map<std::string, int64_t> lags_ms;
  for (const std::string& line : told) {
    SiteFields fields = FieldsOfSite(line);
    const std::string name = fields["name"];
    lags_ms[name] = std::max(lags_ms[name], ParseInt64(fields["lag_ms"]).value_or(0));
    sites.try_emplace(name, std::move(fields));
  }
  constexpr const char* kSiteRow = "{:<22} {:>8}{:>10} {:>11} {:>11}  {}\n";
  std::string text = fmt::format(fmt::runtime(kSiteRow), "site", "nodes up", "replicas",
                                 "round trip", "max lag", "if it is lost");
  for (auto& [name, site] : sites) {
    std::string_view loss = "some keys have no copy";
    if (site["loss_keeps_copy"] == "1") loss = "a copy remains, but no majority";
    if (site["loss_keeps_majority"] == "1") loss = "a majority remains";
    text +=
        fmt::format(fmt::runtime(kSiteRow),
                    (name.empty() ? "(none)" : name) + (site["primary"] == "1" ? " (primary)" : ""),
                    site["up"] + " of " + site["nodes"], site["replicas"],
                    site["round_trip_ms"] + " ms", fmt::format("{} ms", lags_ms[name]), loss);
  }
  return text + SiteWarnings(std::move(sites));
}

std::string LocalServiceText(const std::vector<std::string>& told) {
  std::set<std::string> names;
  for (const std::string& line : told) {
    SiteFields site = FieldsOfSite(line);
    if (site["local_quorum"] == "1") names.insert(site["name"]);
  }
  std::string text;
  for (const std::string& name : names)
    text += fmt::format("Site {} still serves plain reads and writes at LOCAL_QUORUM.\n", name);
  return text;
}

}  // namespace kindred

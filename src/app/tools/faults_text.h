// Says for `kindred status` what a dead node means and what will become of it, which links are
// broken, and what the loss of a site would mean. Pure functions.
#ifndef KINDRED_TOOLS_FAULTS_TEXT_H_
#define KINDRED_TOOLS_FAULTS_TEXT_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace kindred {

struct DeadNodeFacts {
  std::string id;
  int64_t dead_s = 0;
  int64_t members = 0;
  int64_t replicas = 0;  // of a key
  int64_t others_down = 0;
  // The setting of each member that has told it; 0: off.
  std::vector<int64_t> remove_after_s;
  bool keys_have_majority = true;  // those of this node
  bool is_given_up = false;
  bool has_voters = true;  // a majority of the members is up
};

std::string DeadNodeText(const DeadNodeFacts& facts);

// The commands that restore the copies of these dead nodes. `address` and `peer_address` are those
// of a live member.
std::string HealingText(const std::vector<DeadNodeFacts>& dead, const std::string& address,
                        const std::string& peer_address);

// Of a field of INFO that lists them.
std::set<std::string> IdsIn(const std::string& field);
// What to do if a move, or else the filling of a node, waits for nodes that are down.
std::string AwaitedNodesText(const std::set<std::string>& ids, bool is_moving);

struct OutageFacts {
  int64_t without_majority = 0;  // vnodes
  int64_t blocked_by_move = 0;   // of these
  int64_t nodes_down = 0;
  bool is_moving = false;
  bool is_recovering = false;
  std::vector<std::string> outdated = {};  // ids
  std::set<std::string> awaited = {};      // likewise, by the change in progress
};

// Paragraphs on what needs an operator, each with the next step; empty: nothing does.
std::string NextStepText(const OutageFacts& facts);

// A line for each pair of nodes. `told` are `broken_link` fields of INFO: "from=ID,to=ID".
std::string BrokenLinksText(const std::set<std::string>& told);

// A table of the sites. `told` are `site` fields of INFO, those of the asked node first. It shows
// what that node sees, and the longest lag that any node has told. A warning follows if a zone
// looks mistyped, or a site that is up lacks its local quorum.
std::string SitesText(const std::vector<std::string>& told);

// For a cluster without a majority: a line for each site that, as any node tells, has its own.
std::string LocalServiceText(const std::vector<std::string>& told);

}  // namespace kindred

#endif  // KINDRED_TOOLS_FAULTS_TEXT_H_

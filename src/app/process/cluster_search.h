#ifndef KINDRED_PROCESS_CLUSTER_SEARCH_H_
#define KINDRED_PROCESS_CLUSTER_SEARCH_H_

// How a node that starts comes together with the others. One that has no cluster yet finds it
// through the option join, or founds it with others that look for one; one that comes back finds
// its peers; and others join this one. Loop 0 does it (cluster/seeker.h, network/seeds.h); here it
// is waited for, and the log told of it.
//
// The main thread.

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/status.h"
#include "config/config.h"
#include "network/loop.h"
#include "node/shared.h"
#include "process/signals.h"

namespace kindred {

class ClusterSearch {
 public:
  // `first`: loop 0, which has started. `is_try`: the node was alone until now, and can be so again
  // if this fails. All of it outlives the search.
  ClusterSearch(const Config& config, bool is_try, Loop& first, Shared& shared, Signals& signals);

  // Whether the node has no cluster yet, nor is one by itself.
  bool is_needed() const { return search_.state != Seeker::State::kNone; }

  // Each of these returns early if the process is to end.

  // Returns when the node is in its cluster; an error is one sentence for the user.
  // REQUIRES: is_needed()
  absl::Status Find();
  // A node that comes back has to find the others first, and to hear the time from them. Where they
  // are away, too, it serves what it can. It also waits for the others' links to it, so that all
  // of them take it for the primary of its vnodes at the same moment.
  void WaitForPeers();
  // A new cluster gathers before it serves anybody.
  void LetOthersJoin();

  // A cluster of others was found.
  bool has_joined() const { return search_.state == Seeker::State::kJoined; }
  // The node may be in it, though that was not found out (cluster/seeker.h).
  bool may_be_member() const { return search_.may_be_member; }

 private:
  absl::Status AwaitCluster();
  absl::Status WhyNoCluster() const;
  bool HasFoundPeers() const;
  bool IsLinkedBothWays() const;
  void WaitUntil(const std::function<bool()>& is_so, std::chrono::milliseconds look_every,
                 std::chrono::milliseconds timeout);

  const std::string join_;
  const int64_t timeout_s_;  // 0: none
  const bool is_try_;
  const bool needs_all_;
  Loop& first_;
  Shared& shared_;
  Signals& signals_;
  Loop::Search search_;  // as it stood last
  size_t gather_ = 0;    // so many nodes are to be in the cluster that was found
};

}  // namespace kindred

#endif  // KINDRED_PROCESS_CLUSTER_SEARCH_H_

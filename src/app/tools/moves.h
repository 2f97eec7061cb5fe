#ifndef KINDRED_TOOLS_MOVES_H_
#define KINDRED_TOOLS_MOVES_H_

// Data that moves to other nodes: how far it is, as those tell that get it. One thread.

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tools/progress.h"
#include "tools/redis_client.h"

namespace kindred {

// Of one node, from its INFO kindred: keys that it has got, of all that it is to get.
Progress MovesOf(std::string_view info);

// Of all nodes. It never goes back when one of them has all of it.
class Moves {
 public:
  void Tell(const std::string& node, std::string_view info);
  Progress Sum() const;
  // Ids of the nodes that are down, and that it was said to wait for since the last call.
  std::set<std::string> TakeAwaited() { return std::exchange(awaited_, {}); }

 private:
  std::map<std::string, Progress> nodes_;
  std::set<std::string> awaited_;
};

// The live members of its cluster besides the node with this client port, if it tells of them.
std::vector<HostAndPort> OtherNodes(const HostAndPort& address,
                                    const ConnectionOptions& connection);

// Waits until nothing moves any more, and shows how far it is. `address`: any client port of a
// node. If that leaves or dies, the `others` are asked in turn. Returns the exit code, which is 1
// if none answers, or if the one that does says that the change `is_undone` by then.
int AwaitMoves(HostAndPort address, const ConnectionOptions& connection,
               const std::vector<HostAndPort>& others = {},
               const std::function<bool(const HostAndPort&)>& is_undone = nullptr);

}  // namespace kindred

#endif  // KINDRED_TOOLS_MOVES_H_

#ifndef KINDRED_TOOLS_JOIN_H_
#define KINDRED_TOOLS_JOIN_H_

// `kindred join` and `kindred replace`: has a node that runs alone and is empty join a cluster, or
// take the place of a member that is gone for good, and waits until it has its data.

#include <string>

#include "tools/redis_client.h"

namespace kindred {

struct JoinOptions {
  std::string address;  // any client port of the node that joins
  std::string member;   // any client port of a member of the cluster, or its peer-port
  std::string gone;     // whose place is taken: the beginning of an id; empty: nobody's
};

// Returns the exit code: 0 also if the node is a member there already.
int RunJoin(const JoinOptions& options, const ConnectionOptions& connection);

}  // namespace kindred

#endif  // KINDRED_TOOLS_JOIN_H_

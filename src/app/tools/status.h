#ifndef KINDRED_TOOLS_STATUS_H_
#define KINDRED_TOOLS_STATUS_H_

// `kindred status HOST:PORT`: what the cluster looks like from one of its nodes, as a table or
// as JSON.

#include <string>

#include "tools/redis_client.h"

namespace kindred {

// Returns the exit code: 0 if the node answers and a majority of the replicas of every vnode is
// alive, as it sees them. By TLS all of it is asked at the nodes' TLS ports.
int RunStatus(const std::string& address, bool as_json, const ConnectionOptions& connection);

// Prints only its warnings about quorums below a majority, if there are any.
void WarnOfQuorums(const HostAndPort& address, const ConnectionOptions& connection);

}  // namespace kindred

#endif  // KINDRED_TOOLS_STATUS_H_

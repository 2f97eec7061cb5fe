#ifndef KINDRED_TOOLS_REPAIR_H_
#define KINDRED_TOOLS_REPAIR_H_

// `kindred repair HOST:PORT`: has a node compare all that it holds with the other replicas and heal
// what differs, and shows how far it is: as a bar on a terminal, else line by line. The node works
// by itself, also when nobody watches any more.

#include <string>

#include "tools/redis_client.h"

namespace kindred {

// Returns the exit code: 0 if all replicas were compared and nothing differs any more, 130 if it
// was interrupted, else 1. `is_deep`: the node first reads all its data.
int RunRepair(const std::string& address, bool is_deep, const ConnectionOptions& connection);

}  // namespace kindred

#endif  // KINDRED_TOOLS_REPAIR_H_

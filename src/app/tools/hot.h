#ifndef KINDRED_TOOLS_HOT_H_
#define KINDRED_TOOLS_HOT_H_

// `kindred hot HOST:PORT`: the keys that the clients of a whole cluster use most, as a table.

#include <cstddef>
#include <string>

#include "tools/redis_client.h"

namespace kindred {

// Returns the exit code: 0 if all nodes that are alive have answered. By TLS they are asked at
// their TLS ports.
int RunHot(const std::string& address, size_t count, const ConnectionOptions& connection);

}  // namespace kindred

#endif  // KINDRED_TOOLS_HOT_H_

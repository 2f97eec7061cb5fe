// `kindred recover`. The main thread.
#ifndef KINDRED_RECOVER_RECOVER_H_
#define KINDRED_RECOVER_RECOVER_H_

#include <string>
#include <vector>

#include "tools/redis_client.h"

namespace kindred {

struct RecoverOptions {
  std::string address;
  std::vector<std::string> nodes;  // that are to be given up; none: all that are unreachable
  bool forces = false;
  bool keeps_old = false;
};

// Returns the exit code.
int RunRecover(const RecoverOptions& options, const ConnectionOptions& connection);

}  // namespace kindred

#endif  // KINDRED_RECOVER_RECOVER_H_

// Converts EVAL, FCALL and their variants from the client's form to the one that nodes send each
// other (script/script_call.h). Any loop.
#ifndef KINDRED_COORDINATOR_SCRIPT_REQUESTS_H_
#define KINDRED_COORDINATOR_SCRIPT_REQUESTS_H_

#include <cstdint>
#include <memory>
#include <string>

#include "request/operation.h"
#include "request/request.h"

namespace kindred {

class ClusterTime;
class CommandTable;
class DotClock;
class Eviction;
class MinReplicas;
class Scripts;
class Stripes;

struct ScriptRequestDeps {
  const CommandTable& commands;
  Stripes& stripes;
  DotClock& clock;
  const ClusterTime& time;
  Eviction& eviction;
  const MinReplicas& min_replicas;
  Scripts& scripts;
};

// It reads keys that it does not name, which only a script can find: SORT with BY or GET.
bool NeedsScript(const CommandRow& row, Args args);

// Validates a script call outside a MULTI, and caches a new script. Returns the error, if any.
std::string ErrorOfScript(const ScriptRequestDeps& deps, const Request& request, const Turn& turn);

// `id` is the request's, and seeds the random numbers of its scripts.
// REQUIRES: the arguments have passed their rows' checks.
std::shared_ptr<const Commands> LocateGroup(const ScriptRequestDeps& deps, const Request& request,
                                            uint64_t id, const Turn& turn);

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_SCRIPT_REQUESTS_H_

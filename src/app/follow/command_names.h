#ifndef KINDRED_FOLLOW_COMMAND_NAMES_H_
#define KINDRED_FOLLOW_COMMAND_NAMES_H_

// A master replicates a command under the name that `rename-command` has given it. COMMAND INFO
// tells the original name. If the master denies that, names are taken as they are. One thread.

#include <map>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "follow/pipeline.h"

namespace kindred {

class SourceCommandNames {
 public:
  explicit SourceCommandNames(Connector connect) : connect_(std::move(connect)) {}

  // Looks up all usual names in advance, so that a buffered stream can be applied without the
  // master.
  absl::Status Load(RedisClient& master);

  // Replaces `name` by the original one, in upper case.
  absl::Status Resolve(std::string& name);

 private:
  absl::Status LookUp(RedisClient& master, const CommandWords& names);

  const Connector connect_;
  std::map<std::string, std::string> originals_;  // empty: the master does not tell
};

}  // namespace kindred

#endif  // KINDRED_FOLLOW_COMMAND_NAMES_H_

#ifndef KINDRED_CONFIG_RENAMED_COMMANDS_H_
#define KINDRED_CONFIG_RENAMED_COMMANDS_H_

// What `rename-command` of Redis's files does: a client finds a command by its new name only, or,
// where that is empty, not at all. Between nodes, for ACLs and in statistics it keeps its own name.
//
// Constant data; any thread.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "command/table.h"
#include "config/config.h"

namespace kindred {

class RenamedCommands {
 public:
  // `commands` outlives it. REQUIRES: !WhyNot(renamed, commands)
  RenamedCommands(const std::vector<RenamedCommand>& renamed, const CommandTable& commands);

  // In Redis's words: there is no such command, or the new name is another's.
  static std::optional<std::string> WhyNot(const std::vector<RenamedCommand>& renamed,
                                           const CommandTable& commands);

  bool any() const { return !names_.empty(); }
  // The own name of the command that a client calls `typed`, which is `typed` where there is none
  // either; nothing: it was taken away.
  std::optional<std::string_view> OwnNameOf(std::string_view typed) const;

 private:
  explicit RenamedCommands(const CommandTable& commands) : commands_(&commands) {}
  std::optional<std::string> Add(const RenamedCommand& renamed);

  const CommandTable* commands_;
  // By what is typed, in lower case. The names are those of the rows; empty: it was taken away.
  absl::flat_hash_map<std::string, std::string_view> names_;
};

}  // namespace kindred

#endif  // KINDRED_CONFIG_RENAMED_COMMANDS_H_

#ifndef KINDRED_TESTS_UNIT_SERVER_COMMANDS_PAGE_H_
#define KINDRED_TESTS_UNIT_SERVER_COMMANDS_PAGE_H_

// docs/reference/commands.md: every command for people, as COMMAND DOCS has them for programs. It
// is made from the rows by a test (tests/unit/frontend/server/commands_page_test.cc), which also
// sees that it is up to date. Differences from Redis are added here.
//
// Pure functions, any thread.

#include <span>
#include <string>
#include <string_view>

#include "command/table.h"

namespace kindred {

struct CommandDifference {
  std::string_view name;  // The row's: "client|id".
  std::string_view text;  // Markdown, whole sentences.
  bool is_all = false;    // It replaces the row's summary.
};

std::span<const CommandDifference> CommandDifferences();

// In Markdown: one table a group, in it the commands by name, subcommands with their container.
std::string CommandsPage(const CommandTable& commands);

// Whether the command is there only to say that Kindred does not do this, as clients and scripts
// ask for it.
bool IsRefused(const CommandRow& row);

}  // namespace kindred

#endif  // KINDRED_TESTS_UNIT_SERVER_COMMANDS_PAGE_H_

#include "tools/command_line.h"

#include "absl/strings/str_split.h"

namespace kindred {

std::vector<const CLI::App*> ShownCommands(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App* command) { return !command->get_group().empty(); });
}

std::vector<const CLI::Option*> ShownOptions(const CLI::App& app) {
  return app.get_options([](const CLI::Option* option) { return !option->get_group().empty(); });
}

std::vector<std::string> Names(const CLI::Option& option) {
  if (!option.nonpositional()) return {};
  return absl::StrSplit(option.get_name(false, true), ',');
}

std::string ValueName(const CLI::Option& option) {
  return option.get_items_expected_max() == 0 ? "" : option.get_type_name();
}

}  // namespace kindred

#include "tools/bash_completion.h"

#include <string_view>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "fmt/format.h"
#include "tools/command_line.h"

namespace kindred {
namespace {

// Which values there are for the option before the cursor, then which words for the command.
constexpr std::string_view kScript = R"(# Completion of {0} for bash.
_{0}() {{
  local word=${{COMP_WORDS[COMP_CWORD]}} before=${{COMP_WORDS[COMP_CWORD - 1]}} words=
  # Bash takes the "=" of --option=value for a word.
  [[ $word != = ]] || word=
  [[ $before != = ]] || before=${{COMP_WORDS[COMP_CWORD - 2]}}
  COMPREPLY=()
  case "$((COMP_CWORD > 1)) ${{COMP_WORDS[1]}} $before" in
{1}  esac
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$word")
}}
complete -F _{0} {0}
)";

constexpr std::string_view kPaths =
    "compopt -o filenames 2> /dev/null; mapfile -t COMPREPLY < <(compgen {} -- \"$word\"); return";

// What bash does to complete a value with this name.
std::string Action(const std::string& value) {
  if (value == "FILE") return fmt::format(kPaths, "-f");
  if (value == "DIR") return fmt::format(kPaths, "-d");
  if (value.find('|') == std::string::npos) return "return";
  return fmt::format("words='{}'", absl::StrReplaceAll(value, {{"|", " "}}));
}

// The lines for `command`, whose options are those of `apps`.
std::string Cases(const std::string& command, const std::vector<const CLI::App*>& apps) {
  std::map<std::string, std::vector<std::string>> befores;  // by what is to be done
  std::vector<std::string> words;
  for (const CLI::App* app : apps) {
    for (const CLI::Option* option : ShownOptions(*app)) {
      const std::string value = ValueName(*option);
      for (const std::string& name : Names(*option)) {
        words.push_back(name);
        if (!value.empty()) {
          befores[Action(value)].push_back(fmt::format("'1 {} {}'", command, name));
        }
      }
    }
  }
  std::string cases;
  for (const auto& [action, patterns] : befores) {
    cases += fmt::format("    {}) {} ;;\n", absl::StrJoin(patterns, " | "), action);
  }
  return cases + fmt::format("    '1 {} '*) words='{}' ;;\n", command, absl::StrJoin(words, " "));
}

}  // namespace

std::string BashCompletion(const CLI::App& app,
                           const std::map<std::string, std::string>& passed_on) {
  std::string cases;
  std::vector<std::string> words;
  for (const CLI::App* command : ShownCommands(app)) {
    std::vector<const CLI::App*> apps = {command};
    const auto further = passed_on.find(command->get_name());
    if (further != passed_on.end()) apps.push_back(app.get_subcommand(further->second));
    cases += Cases(command->get_name(), apps);
    words.push_back(command->get_name());
  }
  for (const CLI::Option* option : ShownOptions(app)) {
    for (const std::string& name : Names(*option)) words.push_back(name);
  }
  cases += fmt::format("    '0 '*) words='{}' ;;\n", absl::StrJoin(words, " "));
  return fmt::format(kScript, app.get_name(), cases);
}

}  // namespace kindred

#ifndef KINDRED_TOOLS_COMMAND_LINE_H_
#define KINDRED_TOOLS_COMMAND_LINE_H_

// What the manual page and the shell's completion both ask a description of the command line.

#include <string>
#include <vector>

#include "CLI/CLI.hpp"

namespace kindred {

// Without the hidden ones, which are of no group; in the order in which they were added.
std::vector<const CLI::App*> ShownCommands(const CLI::App& app);
std::vector<const CLI::Option*> ShownOptions(const CLI::App& app);

// As they are typed, "--port"; none for what is known by its place.
std::vector<std::string> Names(const CLI::Option& option);

// What a value of the option is: "FILE", "DIR", "no|yes" if there is a list, or another word;
// nothing for a flag.
std::string ValueName(const CLI::Option& option);

}  // namespace kindred

#endif  // KINDRED_TOOLS_COMMAND_LINE_H_

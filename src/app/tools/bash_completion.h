#ifndef KINDRED_TOOLS_BASH_COMPLETION_H_
#define KINDRED_TOOLS_BASH_COMPLETION_H_

// A script for bash that completes the command line: commands, options, files and folders, and the
// values of options that have a list of them. Made from the command line's own description, by a
// pure function.

#include <map>
#include <string>

#include "CLI/CLI.hpp"

namespace kindred {

// `passed_on`: commands that also take the options of another one, which they pass on to it.
std::string BashCompletion(const CLI::App& app,
                           const std::map<std::string, std::string>& passed_on);

}  // namespace kindred

#endif  // KINDRED_TOOLS_BASH_COMPLETION_H_

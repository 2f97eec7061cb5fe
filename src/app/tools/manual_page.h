#ifndef KINDRED_TOOLS_MANUAL_PAGE_H_
#define KINDRED_TOOLS_MANUAL_PAGE_H_

// The manual page, made from the command line's own description: what --help says, in the language
// of man(7). A pure function.

#include <string>
#include <string_view>

#include "CLI/CLI.hpp"

namespace kindred {

// `app` has subcommands, and a description in the form "Name: what it is"; hidden subcommands and
// options are left out. `date` is that of the page, as 2026-12-31.
std::string ManualPage(const CLI::App& app, std::string_view version, std::string_view date);

}  // namespace kindred

#endif  // KINDRED_TOOLS_MANUAL_PAGE_H_

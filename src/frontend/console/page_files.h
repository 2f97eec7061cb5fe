#ifndef KINDRED_CONSOLE_PAGE_FILES_H_
#define KINDRED_CONSOLE_PAGE_FILES_H_

// The files of the console's page. embed.cmake writes the definition. Constant data; any thread.

#include <span>
#include <string_view>

namespace kindred {

struct PageFile {
  std::string_view path;  // "/console/main.js"
  std::span<const unsigned char> bytes;
};

std::span<const PageFile> PageFiles();

}  // namespace kindred

#endif  // KINDRED_CONSOLE_PAGE_FILES_H_

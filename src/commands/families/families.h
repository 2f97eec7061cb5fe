// All commands that have keys or work over all of them. A new type adds its families here. The
// commands of a connection and of the server are listed in server/command_families.h.
//
// Constant data; any thread.
#ifndef KINDRED_FAMILIES_FAMILIES_H_
#define KINDRED_FAMILIES_FAMILIES_H_

#include <span>
#include <vector>

#include "bitmaps/bitmap_families.h"
#include "keys/key_families.h"
#include "strings/string_families.h"

namespace kindred {

// For a CommandTable.
std::vector<std::span<const CommandRow>> DataCommandFamilies();

}  // namespace kindred

#endif  // KINDRED_FAMILIES_FAMILIES_H_

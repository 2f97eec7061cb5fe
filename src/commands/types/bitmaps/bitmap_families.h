// The rows of the commands on bitmaps.
// Each family stands beside its handlers in the file of its name. Constant data; any thread.
#ifndef KINDRED_BITMAPS_BITMAP_FAMILIES_H_
#define KINDRED_BITMAPS_BITMAP_FAMILIES_H_

#include <span>

#include "command/row.h"

namespace kindred {

std::span<const CommandRow> BitmapCommands();    // SETBIT, BITCOUNT, BITPOS, ...
std::span<const CommandRow> BitfieldCommands();  // BITFIELD, BITFIELD_RO
std::span<const CommandRow> BitopCommands();     // BITOP

}  // namespace kindred

#endif  // KINDRED_BITMAPS_BITMAP_FAMILIES_H_

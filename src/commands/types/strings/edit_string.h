// What APPEND, SETRANGE, SETBIT and BITFIELD make of a string: of a long one they change only the
// bytes that they touch. Pure functions, any thread.
#ifndef KINDRED_STRINGS_EDIT_STRING_H_
#define KINDRED_STRINGS_EDIT_STRING_H_

#include <string>
#include <string_view>

#include "value/change.h"

namespace kindred {

// Writes `bytes` there. A key that does not exist has the empty string.
Change EditString(const ValueView* value, size_t offset, std::string_view bytes);
// The same in several places (base/edits.h).
Change EditString(const ValueView* value, std::string edits);
// The string becomes `next`, which may be the same.
Change EditString(const ValueView& old, Value next);

}  // namespace kindred

#endif  // KINDRED_STRINGS_EDIT_STRING_H_

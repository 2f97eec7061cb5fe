#ifndef KINDRED_BASE_QUOTED_H_
#define KINDRED_BASE_QUOTED_H_

// What users have sent, for people to read: as redis-cli shows it. It cannot be taken for anything
// but text, nor do anything to a terminal or to lines. A pure function.

#include <string>
#include <string_view>

namespace kindred {

// `text` in quotes, with escapes for what is not printable: "a\n\xff".
std::string Quoted(std::string_view text);

}  // namespace kindred

#endif  // KINDRED_BASE_QUOTED_H_

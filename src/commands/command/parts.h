// A command on several keys as parts, one for each key, and one reply out of theirs. Pure
// functions.
#ifndef KINDRED_COMMAND_PARTS_H_
#define KINDRED_COMMAND_PARTS_H_

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "command/row.h"

namespace kindred {

// The arguments of the part of a command that is on its i-th key alone.
std::vector<std::string_view> PartArgs(Args args, KeyRange keys, size_t i);

// `replies`: RESP bytes, in the order of the keys. The first error, where there is one.
std::string JoinReplies(Join join, std::span<const std::string> replies, int protocol);

}  // namespace kindred

#endif  // KINDRED_COMMAND_PARTS_H_

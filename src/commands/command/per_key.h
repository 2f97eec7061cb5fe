// Splits a multi-key command into one command for each key, and joins their replies. Pure
// functions.
#ifndef KINDRED_COMMAND_PER_KEY_H_
#define KINDRED_COMMAND_PER_KEY_H_

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "command/row.h"

namespace kindred {

// The arguments of the command for its i-th key alone.
std::vector<std::string_view> ArgsForKey(Args args, KeyRange keys, size_t i);

// `replies`: RESP bytes, in the order of the keys. The first error, where there is one.
std::string JoinReplies(Join join, std::span<const std::string> replies, int protocol);

}  // namespace kindred

#endif  // KINDRED_COMMAND_PER_KEY_H_

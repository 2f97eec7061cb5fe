// Whether a script's text shows that it touches no key but those that its call declares. Only then
// may other commands of a connection be on their way beside it (pipeline/footprint.h): what a
// script has touched so far says nothing of its next call.
//
// It shows so if each redis.call and redis.pcall names its command in quotes, and has for the
// command's one key
//
//   KEYS[1]                          of a function: its first parameter in the place of KEYS
//   key, after `local key = KEYS[1]`
//   key, in `for i, key in ipairs(KEYS) do`
//
// and nothing else in the text could give these names another value. In doubt it does not, which
// costs time and nothing else.
//
// Threads: any.
#ifndef KINDRED_SCRIPT_DECLARED_KEYS_H_
#define KINDRED_SCRIPT_DECLARED_KEYS_H_

#include "command/table.h"
#include "script/script.h"

namespace kindred {

// The text is read once.
bool KeepsToDeclaredKeys(const Script& script, const CommandTable& commands);

}  // namespace kindred

#endif  // KINDRED_SCRIPT_DECLARED_KEYS_H_

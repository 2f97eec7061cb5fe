// The rows of the commands on keys of any type, and on all of them.
// Each family stands beside its handlers in the file of its name. Constant data; any thread.
#ifndef KINDRED_KEYS_KEY_FAMILIES_H_
#define KINDRED_KEYS_KEY_FAMILIES_H_

#include <span>

#include "command/row.h"

namespace kindred {

std::span<const CommandRow> KeyCommands();        // DEL, EXISTS, TYPE, ...
std::span<const CommandRow> ExpiryCommands();     // EXPIRE, TTL, PERSIST, ...
std::span<const CommandRow> RenameCommands();     // RENAME, RENAMENX, COPY
std::span<const CommandRow> DumpCommands();       // DUMP, RESTORE
std::span<const CommandRow> ObjectCommands();     // OBJECT, MEMORY USAGE
std::span<const CommandRow> KeyspaceCommands();   // SCAN, KEYS, DBSIZE, FLUSHALL, ...
std::span<const CommandRow> ExtensionCommands();  // SIBLINGS

// Those that nodes find by their words, and clients by a command of the server's that they are a
// subcommand of: COMMAND tells that DEBUG has no keys, and DEBUG OBJECT has one.
std::span<const CommandRow> UnlistedCommands();
const CommandRow& DebugObjectRow();
// `_move key key DB db`: MOVE without its script, for a staged copy. It is never sent to a peer.
const CommandRow& MoveRow();

}  // namespace kindred

#endif  // KINDRED_KEYS_KEY_FAMILIES_H_

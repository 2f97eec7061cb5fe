// Which commands can end the wait of a client that is blocked on one of their keys.
#ifndef KINDRED_COMMAND_UNBLOCKING_H_
#define KINDRED_COMMAND_UNBLOCKING_H_

#include "command/row.h"

namespace kindred {

// FLUSHDB, FLUSHALL and SWAPDB, which name no keys.
inline bool MayUnblockAllClients(const CommandRow& row) {
  return (row.flags & kFlagWrite) != 0 && row.group == "server";
}

// It adds elements, moves or removes whole keys, or changes a consumer group.
inline bool MayUnblockClients(const CommandRow& row) {
  if ((row.flags & kFlagWrite) == 0) return false;
  if (row.group == "generic" || MayUnblockAllClients(row) || row.name.starts_with("xgroup"))
    return true;
  return (row.flags & kFlagDenyOom) != 0 && (row.group == "list" || row.group == "sorted-set" ||
                                             row.group == "geo" || row.group == "stream");
}

}  // namespace kindred

#endif  // KINDRED_COMMAND_UNBLOCKING_H_

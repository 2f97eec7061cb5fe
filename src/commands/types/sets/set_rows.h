// What the rows of all set commands have in common, and the files that have them. Constant data;
// any thread.
#ifndef KINDRED_SETS_SET_ROWS_H_
#define KINDRED_SETS_SET_ROWS_H_

#include <span>

#include "command/row.h"

namespace kindred {

// Completes a row. Unless it says where its keys are, it has one.
constexpr CommandRow SetTypeRow(CommandRow row) {
  if (row.keys.first == 0) {
    row.keys = kFirstKey;
    row.kind = (row.flags & kFlagWrite) != 0 ? RowKind::kWrite : RowKind::kRead;
  } else {
    row.kind = RowKind::kManyKeys;
  }
  row.flags |= kFlagCollection;
  row.acl = kAclSet;
  row.group = "set";
  return row;
}

std::span<const CommandRow> SetMemberCommands();
std::span<const CommandRow> SetRandomCommands();
std::span<const CommandRow> SetAlgebraCommands();

}  // namespace kindred

#endif  // KINDRED_SETS_SET_ROWS_H_

// What the hash commands have in common, and the files that have their rows. Constant data and pure
// functions; any thread.
#ifndef KINDRED_HASHES_HASH_ROWS_H_
#define KINDRED_HASHES_HASH_ROWS_H_

#include <optional>
#include <span>
#include <string_view>

#include "collection/command_keys.h"
#include "command/row.h"
#include "hashes/hash.h"

namespace kindred {

// Completes a row.
constexpr CommandRow HashRow(CommandRow row) {
  row.flags |= kFlagCollection;
  row.acl = kAclHash;
  row.keys = kFirstKey;
  row.kind = (row.flags & kFlagWrite) != 0 ? RowKind::kWrite : RowKind::kRead;
  row.group = "hash";
  return row;
}

// The command's hash, as CommandKey's Read, Find and FindOrCreate give it.
std::optional<Hash> ReadHash(CommandKeys& keys);
std::optional<Hash> FindHash(CommandKeys& keys);
Hash FindOrCreateHash(CommandKeys& keys);

// A hash that does not exist has no fields.
std::optional<Hash::Field> FindField(std::optional<Hash>& hash, std::string_view name);
// Its value, or nil.
void ReplyWithField(const std::optional<Hash::Field>& field, ReplyWriter& reply);

std::span<const CommandRow> HashReadCommands();
std::span<const CommandRow> HashWriteCommands();
std::span<const CommandRow> HashRandomCommands();
std::span<const CommandRow> HashExpiryCommands();

}  // namespace kindred

#endif  // KINDRED_HASHES_HASH_ROWS_H_

// What the rows of the Bloom filter commands have in common.
#ifndef KINDRED_BLOOM_BLOOM_ROWS_H_
#define KINDRED_BLOOM_BLOOM_ROWS_H_

#include "command/row.h"

namespace kindred {

// The class of their keyspace events, that of Redis's modules.
inline constexpr char kBloomEvent = 'd';
inline constexpr std::string_view kNoBloomFilter = "ERR not found";

// Completes a row. It reads, unless it has kFlagWrite.
constexpr CommandRow BloomRow(CommandRow row) {
  const bool writes = (row.flags & kFlagWrite) != 0;
  row.flags |= kFlagCollection | (writes ? kFlagDenyOom : kFlagReadonly | kFlagFast);
  row.acl = kAclBloom;
  row.keys = kFirstKey;
  row.key_use = kKeyAccess | (writes ? kKeyReadWrite | kKeyUpdate : kKeyReadOnly);
  row.kind = writes ? RowKind::kWrite : RowKind::kRead;
  row.since = "8.0.0";
  row.group = "bf";
  if (row.complexity.empty())
    row.complexity = "O(K log N) for each item, with K hashes and N bytes";
  return row;
}

}  // namespace kindred

#endif  // KINDRED_BLOOM_BLOOM_ROWS_H_

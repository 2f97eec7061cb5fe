// Payloads for RESTORE of the values that an import cannot pass on as they stood in their file.
// rdb/object_parser.h and rdb/stream_parser.h have the formats. Pure functions.
#ifndef KINDRED_RDB_OBJECT_PAYLOADS_H_
#define KINDRED_RDB_OBJECT_PAYLOADS_H_

#include <string>
#include <vector>

#include "rdb/object.h"

namespace kindred {

std::string ExpiringHashPayload(const std::vector<DumpedField>& fields);
// Of a set, hash or sorted set.
std::string UnorderedPayload(const RdbObject& value);
// A stream that has never had an entry, so that any can be added.
std::string EmptyStreamPayload(const std::vector<DumpedGroup>& groups);

}  // namespace kindred

#endif  // KINDRED_RDB_OBJECT_PAYLOADS_H_

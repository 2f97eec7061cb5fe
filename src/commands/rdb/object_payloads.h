// Payloads for RESTORE of the values that an import cannot pass on as they stood in their file.
// rdb/object_parser.h and rdb/stream_parser.h have the formats. Pure functions.
#ifndef KINDRED_RDB_OBJECT_PAYLOADS_H_
#define KINDRED_RDB_OBJECT_PAYLOADS_H_

#include <string>
#include <vector>

#include "rdb/encoding.h"
#include "rdb/object.h"

namespace kindred {

std::string ExpiringHashPayload(const std::vector<DumpedField>& fields);
// Of a set, hash or sorted set.
std::string UnorderedPayload(const RdbObject& value);
// A stream that has never had an entry, so that any can be added.
std::string EmptyStreamPayload(const RdbObject& last_part);

// Two parts of a stream that rdb/object_writer.h shares. The first skips what is not released.
void WriteReleasedIds(std::vector<PendingEntry> entries, RdbWriter& out);
void WriteProducers(const Producers::State& state, const std::vector<StreamProducer>& producers,
                    RdbWriter& out);

}  // namespace kindred

#endif  // KINDRED_RDB_OBJECT_PAYLOADS_H_

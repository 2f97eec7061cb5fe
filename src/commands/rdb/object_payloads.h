// Payloads for RESTORE of the values that an import or an export cannot pass on as they are.
// rdb/object_parser.h and rdb/stream_parser.h have the formats. Pure functions.
#ifndef KINDRED_RDB_OBJECT_PAYLOADS_H_
#define KINDRED_RDB_OBJECT_PAYLOADS_H_

#include <span>
#include <string>
#include <vector>

#include "rdb/encoding.h"
#include "rdb/object.h"

namespace kindred {

// A hash whose fields expire, in the encoding of Valkey 9.
std::string ValkeyHashPayload(const std::vector<DumpedField>& fields);
// Of a list, set, hash or sorted set. REQUIRES: it has a part
std::string PayloadOfParts(std::span<const RdbObject> parts);
// A stream with its groups, but without entries or a last id, so that any entry can be added.
// REQUIRES: `type` is kStream5; or kStream2, and no pending entry is released
std::string EmptyStreamPayload(const RdbObject& stream, RdbType type);

// Two parts of a stream that rdb/object_writer.h shares. The first skips what is not released.
void WriteReleasedIds(std::vector<PendingEntry> entries, RdbWriter& out);
void WriteProducers(const Producers::State& state, const std::vector<StreamProducer>& producers,
                    RdbWriter& out);

}  // namespace kindred

#endif  // KINDRED_RDB_OBJECT_PAYLOADS_H_

// Reads a stream from RDB; rdb/stream_object.h and rdb/stream_nodes.h have the format.
//
// Kindred has no XNACK, so the pending entries that it has released go to a consumer with an empty
// name, from which they can be claimed. What idempotent producers have sent is not kept.
//
// Malformed input fails the command (tree/tree_stop.h). A pure function.
#ifndef KINDRED_RDB_STREAM_PARSER_H_
#define KINDRED_RDB_STREAM_PARSER_H_

#include "rdb/encoding.h"
#include "rdb/object.h"

namespace kindred {

// REQUIRES: `type` is one of a stream
void ParseStream(RdbType type, RdbReader& in, ObjectBuilder& out);

}  // namespace kindred

#endif  // KINDRED_RDB_STREAM_PARSER_H_

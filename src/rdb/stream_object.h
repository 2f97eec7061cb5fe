// A stream with its consumer groups in RDB. rdb/encoding.h has `length`, `string` and `time`, and
// rdb/stream_nodes.h has `nodes` and `raw id`. [2: ...] is there from kStream2 on, [3: ...] in
// kStream3.
//
//   stream   := nodes size:length last:id [2: first:id max_deleted:id entries_added:length]
//               count:length group*
//   group    := name:string last_delivered:id [2: entries_read:length]          -1: it is unknown
//               count:length (raw id delivered:time deliveries:length)* count:length consumer*
//   consumer := name:string seen:time [3: active:time] count:length (raw id)*   -1: never active
//   id       := ms:length sequence:length
//
// kStream2 is written, since Redis 7.0 reads no later one. A consumer that comes from it counts as
// last active when it was last seen, as in Redis.
//
// Malformed input fails the command (tree/tree_stop.h). Pure functions.
#ifndef KINDRED_RDB_STREAM_OBJECT_H_
#define KINDRED_RDB_STREAM_OBJECT_H_

#include "rdb/encoding.h"
#include "streams/stream.h"

namespace kindred {

// Writes the type and the object.
void WriteStreamObject(Stream stream, RdbWriter& out);
// REQUIRES: `type` is one of a stream, and the stream is new
void ReadStreamObject(RdbType type, RdbReader& in, Stream stream);

}  // namespace kindred

#endif  // KINDRED_RDB_STREAM_OBJECT_H_

// Reads a stream from RDB.
//
// Malformed input fails the command (tree/tree_stop.h). A pure function.
//
// A stream with its consumer groups in RDB. rdb/encoding.h has `length`, `string` and `time`, and
// rdb/stream_nodes.h has `nodes` and `raw id`. [2: ...] is there from kStream2 on, and so on.
//
//   stream   := nodes size:length last:id [2: first:id max_deleted:id entries_added:length]
//               count:length group*
//               [4: seconds:length size:length count:length producer* added:length twice:length]
//   producer := name:string count:length (message:string id)*
//   group    := name:string last_delivered:id [2: entries_read:length]          -1: it is unknown
//               count:length (raw id delivered:time deliveries:length)* count:length consumer*
//               [5: count:length (raw id)*]                                     released by XNACK
//   consumer := name:string seen:time [3: active:time] count:length (raw id)*   -1: never active
//   id       := ms:length sequence:length
#ifndef KINDRED_RDB_STREAM_PARSER_H_
#define KINDRED_RDB_STREAM_PARSER_H_

#include "rdb/encoding.h"
#include "rdb/object.h"

namespace kindred {

// REQUIRES: `type` is one of a stream
void ParseStream(RdbType type, RdbReader& in, ObjectBuilder& out);

}  // namespace kindred

#endif  // KINDRED_RDB_STREAM_PARSER_H_

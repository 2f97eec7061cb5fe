// Reads a value of any type and encoding from RDB, for RESTORE and for files. The formats are in
// rdb/encoding.h, rdb/collection_objects.h and rdb/stream_object.h.
//
// Malformed input fails the command (tree/tree_stop.h). Pure functions.
#ifndef KINDRED_RDB_OBJECT_PARSER_H_
#define KINDRED_RDB_OBJECT_PARSER_H_

#include <cstdint>
#include <optional>

#include "rdb/encoding.h"
#include "rdb/object.h"

namespace kindred {

// Nothing: Kindred has no such type. `version` is that of the payload or the file.
std::optional<Kind> KindOfRdbType(RdbType type, uint64_t version);

// Returns the last part (ObjectBuilder). A collection may be empty, or have a name twice.
RdbObject ParseObject(RdbType type, uint64_t version, RdbReader& in,
                      const ObjectBuilder::OnPart& on_part = nullptr);

}  // namespace kindred

#endif  // KINDRED_RDB_OBJECT_PARSER_H_

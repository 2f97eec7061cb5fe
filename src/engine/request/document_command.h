// The internal command by which a search reads a hash or a JSON document.
//
//   _document key [field ...]      nil for a missing key or another type; else a bulk string:
//
//   document := kind:u8 expires_ms:varint (json | has_other_fields:u8 field*)
//   field    := name:bytes value:bytes expires_ms:varint
//
// If fields are named, the others of a large hash are left out. Any thread.
#ifndef KINDRED_REQUEST_DOCUMENT_COMMAND_H_
#define KINDRED_REQUEST_DOCUMENT_COMMAND_H_

#include "command/row.h"

namespace kindred {

const CommandRow& DocumentRow();

}  // namespace kindred

#endif  // KINDRED_REQUEST_DOCUMENT_COMMAND_H_

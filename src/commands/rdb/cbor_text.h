// Turns CBOR (RFC 8949), as Redis 8.8 writes a JSON document, into JSON text. Arrays of numbers
// come as typed arrays (RFC 8746), and Redis has the tag 65536 for those of bfloat16.
//
// Malformed input fails the command (tree/tree_stop.h). Strings are not checked for UTF-8. A pure
// function.
#ifndef KINDRED_RDB_CBOR_TEXT_H_
#define KINDRED_RDB_CBOR_TEXT_H_

#include <string>
#include <string_view>

namespace kindred {

std::string JsonTextOfCbor(std::string_view cbor);

}  // namespace kindred

#endif  // KINDRED_RDB_CBOR_TEXT_H_

// What DUMP gives and RESTORE takes: one value in RDB, the format of Redis's snapshots, so that
// keys can be moved between Redis and Kindred both ways.
//
//   payload := type:u8 object version:u16 crc64:u64        the last two little-endian; the checksum
//                                                          is of all before it
//
// rdb/encoding.h has the types and the object of a string, rdb/object_parser.h and
// rdb/stream_parser.h have the others. Payloads are written with the version of Redis 7.0; only a
// hash whose fields expire has that of Redis 7.4, and a stream with released entries or producers
// that of Redis 8.8. They are read up to Redis 8.8 and Valkey 9.
//
// Malformed input fails the command with Redis's error (tree/tree_stop.h). Pure functions.
#ifndef KINDRED_RDB_PAYLOAD_H_
#define KINDRED_RDB_PAYLOAD_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "collection/command_keys.h"

namespace kindred {

inline constexpr size_t kPayloadFooterBytes = 10;

// Adds version and checksum to a type and its object.
std::string WithPayloadFooter(std::string object);
std::string WithPayloadFooter(std::string object, uint64_t version);
// The reverse; it checks them.
std::string_view WithoutPayloadFooter(std::string_view payload);
// REQUIRES: the payload has a footer
uint64_t PayloadVersion(std::string_view payload);

// REQUIRES: the key exists
std::string DumpPayload(CommandKey& key, const Call& call);
// The key gets the value. False: it is a hash whose fields have all expired, so it is empty.
bool RestorePayload(std::string_view payload, uint64_t expires_ms, CommandKey& key,
                    const Call& call);

}  // namespace kindred

#endif  // KINDRED_RDB_PAYLOAD_H_

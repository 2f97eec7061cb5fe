// A body in a segment:
//
//   stored := payload key checksum:u64
//
// The payload is the body, in LZ4's block format if it is shorter than the locator's `value_bytes`.
// The checksum is the CRC-64 of all before it, xor a hash of the place. A place never recurs, so
// what a reused file still holds is no body. The payload is first, so that a read does not have to
// move it.
//
// Pure functions, any thread.
#ifndef KINDRED_VLOG_BODY_FORMAT_H_
#define KINDRED_VLOG_BODY_FORMAT_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "vlog/log_disk.h"
#include "vlog/place.h"

namespace kindred {

inline size_t StoredBytesMax(std::string_view key, std::string_view body) {
  return body.size() + key.size() + sizeof(uint64_t);
}

// Appends it with a checksum that has no place yet.
void EncodeBody(std::string_view key, std::string_view body, std::string* out,
                bool may_compress = true);
// Puts the place into the checksum of the body with which `bytes` ends, or takes it out again.
void TogglePlace(const BodyPlace& place, const LogRules& rules, std::span<char> bytes);
// REQUIRES, for both: the place has been taken out
bool IsWholeBody(std::string_view key, std::string_view stored);
// Replaces the stored body, which begins at `from`, by its `value_bytes`. False: it has others.
bool DecodeBody(std::string_view key, size_t value_bytes, size_t from, std::string* bytes);

}  // namespace kindred

#endif  // KINDRED_VLOG_BODY_FORMAT_H_

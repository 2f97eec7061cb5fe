// What a key holds, as commands see it: a kind, bytes, and when it expires. No replication in it.
#ifndef KINDRED_VALUE_VALUE_H_
#define KINDRED_VALUE_VALUE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "causal/bytes_view.h"
#include "causal/version.h"

namespace kindred {

// Databases are numbered from 0, as in Redis; SELECT refuses others.
inline constexpr size_t kDatabases = 16;
// What nodes keep for themselves, and no command of a client reaches: decisions
// (state/decisions.h).
inline constexpr uint8_t kOwnDatabase = kDatabases;

// A live value that somebody else owns; valid as long as its record is not changed.
struct ValueView {
  Kind kind = Kind::kString;
  uint64_t expires_ms = kNever;  // absolute
  BytesView payload;
};

// A value to be written.
struct Value {
  Kind kind = Kind::kString;
  uint64_t expires_ms = kNever;  // absolute
  std::string payload;
};

inline ValueView ViewOf(const Version& version) {
  return {version.kind, version.expires_ms, version.payload};
}

// A key that does not exist has no bytes.
inline BytesView PayloadOf(const ValueView* value) {
  return value != nullptr ? value->payload : BytesView();
}

}  // namespace kindred

#endif  // KINDRED_VALUE_VALUE_H_

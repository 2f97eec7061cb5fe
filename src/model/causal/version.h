#ifndef KINDRED_CAUSAL_VERSION_H_
#define KINDRED_CAUSAL_VERSION_H_

// A version is one value that a write gave to a key, or the tombstone that a deletion left, under
// the dot that names the write. A plain value; whoever holds it owns it.

#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "causal/dot.h"
#include "causal/shared_bytes.h"

namespace kindred {

// The numbers are part of the stored format.
enum class Kind : uint8_t {
  kTombstone = 0,
  kString = 1,
  kHash = 2,
  kList = 3,
  kSet = 4,
  kSortedSet = 5,
  kStream = 6,
  kBloom = 7,
  kJson = 8,
  kPage = 15,  // a part of a large collection (value/pages.h)
};
inline constexpr bool IsCollection(Kind kind) {
  return kind >= Kind::kHash && kind <= Kind::kBloom;
}
// Four bits of a stored version. Kinds that are not named here are types of others (value/type.h).
inline constexpr bool IsKind(uint8_t number) { return number < 16; }

inline constexpr uint64_t kNever = 0;

// Version::written of a tombstone that a primary has made for a key that did not exist.
inline constexpr uint64_t kNeverWritten = 1;

struct Version {
  Dot dot;
  uint64_t expires_ms = kNever;  // absolute; kNever: it stays
  Kind kind = Kind::kTombstone;
  bool guarded = false;  // written under a grant, so that it spreads only once it is decided
  // What a client wrote unguarded, named anew under a grant.
  bool renamed = false;
  SharedBytes payload;
  // The time of the write, if it has been named anew since, be it a client's or not; 0: the dot's.
  uint64_t written = 0;

  uint64_t WrittenAt() const { return written != 0 ? written : dot.time; }
  // No other guarded version overtakes it.
  bool IsClients() const { return !guarded || renamed; }

  // Expired is as dead as deleted, whether or not the sweeper has been there.
  bool DeadAt(uint64_t now_ms) const {
    return kind == Kind::kTombstone || (expires_ms != kNever && expires_ms <= now_ms);
  }

  // Makes it a tombstone with the same dot. A tombstone holds neither payload nor expiry.
  void Bury() {
    kind = Kind::kTombstone;
    expires_ms = kNever;
    payload = {};
  }

  bool operator==(const Version&) const = default;

  // A version on its own, for messages; a record names its dots more briefly.
  //   version := actor:u64 time:u64 body                  no time is 0
  void Encode(ByteWriter& out) const;
  // False, and `*out` is anything, unless the reader stands before a version in exactly that form.
  static bool Decode(ByteReader& in, Version* out);

  // Everything but the dot.
  //   body   := flags:u8 [expires_ms:u64] [written:u64] [payload:bytes]
  //   flags  := kind in bits 0-3; bit 4: guarded; bit 5: expires_ms follows;
  //             bit 6: renamed; bit 7: written follows.
  // The payload is there unless it is a tombstone; a tombstone does not expire.
  void EncodeBody(ByteWriter& out) const;
  static bool DecodeBody(ByteReader& in, Version* out);
};

}  // namespace kindred

#endif  // KINDRED_CAUSAL_VERSION_H_

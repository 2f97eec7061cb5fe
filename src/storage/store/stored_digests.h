// The digests of slots (merkle/slot_digests.h) as the store keeps them beside the records. Each
// batch brings its changes, so after a crash the digests still fit the records, and a node compares
// with the others without reading its data.
//
//   digests := changes                                   one kSet for each slot that is known
//   changes := u8(1) varint(n) n*( u8(what) u16(slot) u64(sum) varint(dead) )
//
// A plain value.
#ifndef KINDRED_STORE_STORED_DIGESTS_H_
#define KINDRED_STORE_STORED_DIGESTS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace kindred {

struct DigestChange {
  enum class What : uint8_t {
    kAdd = 0,        // both numbers are differences, and wrap around
    kSet = 1,        // the slot has been counted
    kForgetAll = 2,  // records have changed in a way that was not followed
  };
  uint64_t sum = 0;   // of the records' hashes
  uint32_t dead = 0;  // tombstones among them
  uint16_t slot = 0;
  What what = What::kAdd;

  bool operator==(const DigestChange&) const = default;
};

inline constexpr DigestChange kForgetDigests{.what = DigestChange::What::kForgetAll};

class StoredDigests {
 public:
  void Apply(const DigestChange& change);
  // One kSet for each slot that is known.
  std::vector<DigestChange> Known() const;

  std::string Encode() const;
  static bool Decode(std::string_view bytes, StoredDigests* digests);

 private:
  std::vector<DigestChange> by_slot_;  // kSet where it is known; empty until one is
};

std::string EncodeDigestChanges(const std::vector<DigestChange>& changes);
bool DecodeDigestChanges(std::string_view bytes, std::vector<DigestChange>* changes);

}  // namespace kindred

#endif  // KINDRED_STORE_STORED_DIGESTS_H_

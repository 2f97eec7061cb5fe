// The digests of all slots that a node had counted when it was stopped in an orderly way, so that
// its next start need not read all records again. They are worth something only beside the mark of
// that very stop (state/boot.h), which they name by its clock.
//
//   digests := u8(1) u64(clock) varint(n) n*( u16(slot) u64(digest) )
//
// A plain value.
#ifndef KINDRED_MERKLE_SAVED_DIGESTS_H_
#define KINDRED_MERKLE_SAVED_DIGESTS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kindred {

struct SavedDigests {
  uint64_t clock = 0;
  std::vector<std::pair<uint16_t, uint64_t>> slots;

  std::string Encode() const;
  // Nothing, if it is of another form: then the slots are counted again.
  static SavedDigests Decode(std::string_view bytes);
};

}  // namespace kindred

#endif  // KINDRED_MERKLE_SAVED_DIGESTS_H_

#include "base/bytes.h"

namespace kindred {

void ByteWriter::LongVarint(uint64_t value) {
  while (value >= 0x80) {
    out_->push_back(static_cast<char>(value | 0x80));
    value >>= 7;
  }
  out_->push_back(static_cast<char>(value));
}

uint64_t ByteReader::LongVarint() {
  uint64_t value = 0;
  for (size_t i = 0, shift = 0; i < rest_.size() && shift < 64; ++i, shift += 7) {
    const auto byte = static_cast<uint8_t>(rest_[i]);
    // The tenth byte has room for one bit only.
    if (shift == 63 && byte > 1) break;
    value |= static_cast<uint64_t>(byte & 0x7f) << shift;
    if (byte < 0x80) {
      // A last byte of zero adds nothing: the same number has a shorter encoding.
      if (byte == 0 && shift > 0) break;
      rest_.remove_prefix(i + 1);
      return value;
    }
  }
  Fail();
  return 0;
}

}  // namespace kindred

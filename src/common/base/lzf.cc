#include "base/lzf.h"

#include <algorithm>
#include <cstdint>

#include "base/bytes.h"

namespace kindred {
namespace {

constexpr size_t kLiteralMax = 32;
constexpr size_t kLongCopy = 7;
constexpr size_t kLzfDistanceMax = 8192;

// Byte by byte, because a copy may overlap what it makes: that is how runs are written.
bool AppendCopy(size_t distance, size_t length, size_t size, std::string* out) {
  if (distance > out->size() || length > size - out->size()) return false;
  for (size_t i = 0; i < length; ++i) out->push_back((*out)[out->size() - distance]);
  return true;
}

// Takes the whole pieces from `*compressed`. `*out` may grow to `size`.
bool LzfAppend(std::string_view* compressed, size_t size, std::string* out) {
  ByteReader in(*compressed);
  while (in.remaining() > 0) {
    const size_t control = in.U8();
    if (control < kLiteralMax) {
      const std::string_view literals = in.Raw(control + 1);
      if (!in.ok()) break;
      if (literals.size() > size - out->size()) return false;
      out->append(literals);
    } else {
      size_t length = control >> 5;
      if (length == kLongCopy) length += in.U8();
      const size_t distance = ((control & 0x1f) << 8 | in.U8()) + 1;
      if (!in.ok()) break;
      if (!AppendCopy(distance, length + 2, size, out)) return false;
    }
    compressed->remove_prefix(compressed->size() - in.remaining());
  }
  return true;
}

}  // namespace

std::optional<std::string_view> LzfDecoder::Feed(std::string_view compressed) {
  const size_t kept = std::min(plain_.size(), kLzfDistanceMax);
  plain_.erase(0, plain_.size() - kept);
  unfinished_ += compressed;
  std::string_view rest = unfinished_;
  if (!LzfAppend(&rest, kept + left_, &plain_)) return std::nullopt;
  unfinished_.erase(0, unfinished_.size() - rest.size());
  left_ -= plain_.size() - kept;
  return std::string_view(plain_).substr(kept);
}

}  // namespace kindred

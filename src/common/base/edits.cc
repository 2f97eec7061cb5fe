#include "base/edits.h"

#include <algorithm>

#include "base/bytes.h"

namespace kindred {
namespace {

// No value is longer, so that a few wrong bytes cannot ask for all memory.
constexpr uint64_t kOffsetMax = uint64_t{1} << 32;
// What is the same is passed over in long strides, what differs is taken in short ones.
constexpr size_t kLongStride = 4096, kShortStride = 32;

}  // namespace

void AddEdit(size_t offset, std::string_view bytes, std::string* edits) {
  ByteWriter out(edits);
  out.Varint(offset);
  out.Bytes(bytes);
}

std::optional<size_t> EndOfEdits(std::string_view edits) {
  size_t end = 0;
  for (ByteReader in(edits); in.remaining() > 0;) {
    const uint64_t offset = in.Varint();
    end = std::max<size_t>(end, offset + in.Bytes().size());
    if (!in.ok() || offset > kOffsetMax) return {};
  }
  return end;
}

bool ApplyEdits(std::string_view edits, std::string* bytes, size_t from) {
  const std::optional<size_t> end = EndOfEdits(edits);
  if (!end.has_value()) return false;
  bytes->resize(std::max(bytes->size(), from + *end));
  for (ByteReader in(edits); in.remaining() > 0;) {
    const uint64_t offset = in.Varint();
    std::ranges::copy(in.Bytes(), bytes->data() + from + offset);
  }
  return true;
}

std::optional<std::string> EditsBetween(std::string_view before, std::string_view after,
                                        size_t bytes_max) {
  if (after.size() < before.size()) return {};
  const std::string_view common = after.substr(0, before.size());
  const auto is_same = [&](size_t at, size_t stride) {
    return at < before.size() && before.substr(at, stride) == common.substr(at, stride);
  };
  std::string edits;
  for (size_t at = before.data() == after.data() ? before.size() : 0; at < after.size();) {
    while (is_same(at, kLongStride)) at += kLongStride;
    while (is_same(at, kShortStride)) at += kShortStride;
    const size_t begin = at = std::min(at, before.size());
    while (at < after.size() && at - begin <= bytes_max && !is_same(at, kShortStride))
      at += kShortStride;
    const std::string_view differing = after.substr(begin, at - begin);
    if (edits.size() + differing.size() > bytes_max) return {};
    if (!differing.empty()) AddEdit(begin, differing, &edits);
  }
  return edits;
}

}  // namespace kindred

#include "base/splices.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/bytes.h"

namespace kindred {
namespace {

constexpr size_t kComparedBytes = 16;  // which takes no call
constexpr size_t kAnchorBytes = 32;
constexpr size_t kErasedBytesSought = 4096;

bool IsSameBlock(const char* a, const char* b) { return std::memcmp(a, b, kComparedBytes) == 0; }

size_t SameAtFront(std::string_view a, std::string_view b) {
  const size_t most = std::min(a.size(), b.size());
  size_t same = 0;
  while (same + kComparedBytes <= most && IsSameBlock(&a[same], &b[same])) same += kComparedBytes;
  while (same < most && a[same] == b[same]) ++same;
  return same;
}

size_t SameAtBack(std::string_view a, std::string_view b) {
  const size_t most = std::min(a.size(), b.size());
  size_t same = 0;
  while (same + kComparedBytes <= most &&
         IsSameBlock(&a[a.size() - same - kComparedBytes], &b[b.size() - same - kComparedBytes]))
    same += kComparedBytes;
  while (same < most && a[a.size() - same - 1] == b[b.size() - same - 1]) ++same;
  return same;
}

// How many bytes of each come before they agree again. A wrong guess only costs further splices.
std::pair<size_t, size_t> DifferingFronts(std::string_view before, std::string_view after,
                                          size_t bytes_max) {
  for (size_t at = kAnchorBytes / 2; at <= bytes_max && at + kAnchorBytes <= after.size();
       at *= 2) {
    const std::string_view anchor = after.substr(at, kAnchorBytes);
    if (at < before.size() && before.substr(at).starts_with(anchor)) return {at, at};
    const size_t found = before.substr(0, at + kErasedBytesSought).find(anchor);
    if (found != std::string_view::npos) return {found, at};
  }
  return {before.size(), after.size()};
}

}  // namespace

void AddSplice(size_t offset, std::string_view before, std::string_view after,
               std::string* splices) {
  if (before == after) return;
  const size_t front = SameAtFront(before, after);
  before.remove_prefix(front);
  after.remove_prefix(front);
  const size_t back = SameAtBack(before, after);
  ByteWriter out(splices);
  out.Varint(offset + front);
  out.Varint(before.size() - back);
  out.Bytes(after.substr(0, after.size() - back));
}

// At each difference it looks for the place where `before` goes on as `after` does. A wrong guess
// only makes the splices longer.
std::string SplicesOfErasures(std::string_view before, std::string_view after) {
  constexpr size_t kSoughtBytes = 24;
  std::string splices;
  size_t offset = 0;
  while (true) {
    const size_t same = SameAtFront(before, after);
    before.remove_prefix(same);
    after.remove_prefix(same);
    offset += same;
    // The next erasure may come sooner than that many bytes.
    size_t erased = std::string_view::npos;
    for (size_t sought = kSoughtBytes; sought >= 3 && erased == std::string_view::npos; sought /= 2)
      erased = before.substr(0, before.size() - std::min(before.size(), after.size()) + sought)
                   .find(after.substr(0, sought));
    if (after.empty() || erased == std::string_view::npos) break;
    AddSplice(offset, before.substr(0, erased), {}, &splices);
    before.remove_prefix(erased);
  }
  AddSplice(offset, before, after, &splices);
  return splices;
}

std::optional<CostedSplices> SplicesBetween(std::string_view before, std::string_view after,
                                            size_t bytes_max) {
  // Without their common end, the last change is found however large it is.
  const size_t back = SameAtBack(before, after);
  before.remove_suffix(back);
  after.remove_suffix(back);
  CostedSplices result;
  for (size_t offset = 0; !before.empty() || !after.empty();) {
    const size_t same = SameAtFront(before, after);
    before.remove_prefix(same);
    after.remove_prefix(same);
    const auto [erased, inserted] = DifferingFronts(before, after, bytes_max);
    if (result.splices.size() + inserted > bytes_max) return std::nullopt;
    AddSplice(offset + same, before.substr(0, erased), after.substr(0, inserted), &result.splices);
    before.remove_prefix(erased);
    after.remove_prefix(inserted);
    offset += same + inserted;
    if (erased != inserted) result.moved_bytes += before.size() + back;
  }
  return result;
}

std::string SplicesOfPage(std::string_view before, std::string_view after) {
  constexpr size_t kShortBytes = 128;
  std::string best;
  AddSplice(0, before, after, &best);
  if (best.size() > kShortBytes && after.size() < before.size()) {
    std::string erasures = SplicesOfErasures(before, after);
    if (erasures.size() < best.size()) best = std::move(erasures);
  }
  if (best.size() <= kShortBytes) return best;
  std::optional<CostedSplices> several = SplicesBetween(before, after, best.size() / 2);
  return several.has_value() ? std::move(several->splices) : std::move(best);
}

bool ApplySplices(std::string_view splices, std::string* bytes, size_t from) {
  size_t size = bytes->size() - from;
  for (ByteReader in(splices); !in.AtEnd();) {
    const uint64_t offset = in.Varint();
    const uint64_t erased = in.Varint();
    const size_t inserted = in.Bytes().size();
    if (!in.ok() || offset > size || erased > size - offset) return false;
    size += inserted - erased;
  }
  for (ByteReader in(splices); !in.AtEnd();) {
    const uint64_t offset = in.Varint();
    const uint64_t erased = in.Varint();
    bytes->replace(from + offset, erased, in.Bytes());
  }
  return true;
}

}  // namespace kindred

#include "value/splices.h"

#include <algorithm>

#include "base/bytes.h"

namespace kindred {

void AddSplice(size_t offset, std::string_view before, std::string_view after,
               std::string* splices) {
  if (before == after) return;
  const auto front = static_cast<size_t>(std::ranges::mismatch(before, after).in1 - before.begin());
  before.remove_prefix(front);
  after.remove_prefix(front);
  const auto back = static_cast<size_t>(
      std::mismatch(before.rbegin(), before.rend(), after.rbegin(), after.rend()).first -
      before.rbegin());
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
    const auto same =
        static_cast<size_t>(std::ranges::mismatch(before, after).in1 - before.begin());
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

bool ApplySplices(std::string_view splices, std::string* bytes) {
  for (ByteReader in(splices); !in.AtEnd();) {
    const uint64_t offset = in.Varint();
    const uint64_t erased = in.Varint();
    const std::string_view inserted = in.Bytes();
    if (!in.ok() || offset > bytes->size() || erased > bytes->size() - offset) return false;
    bytes->replace(offset, erased, inserted);
  }
  return true;
}

}  // namespace kindred

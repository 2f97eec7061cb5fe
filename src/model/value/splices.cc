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

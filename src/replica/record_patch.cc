#include "replica/record_patch.h"

#include "base/edits.h"
#include "store/patch.h"

namespace kindred {
namespace {

constexpr size_t kPatchedBytesMin = 8u << 10;
constexpr size_t kEditedPart = 8;  // at most one of so many bytes
// To come to a patch costs a reader about as much as so many bytes do.
constexpr size_t kPatchCostBytes = 512;

bool HasValueOf(size_t bytes_min, const Record& record) {
  return record.versions.size() == 1 && record.versions.front().payload.size() >= bytes_min;
}

// The stored form up to the bytes of the payload, with which it ends.
std::string HeadOf(Record record) {
  const SharedBytes payload = std::exchange(record.versions.front().payload, {});
  std::string head;
  ByteWriter out(&head);
  record.Encode(out);
  head.pop_back();  // the length of nothing
  out.Varint(payload.size());
  return head;
}

}  // namespace

std::optional<std::string> PatchBetween(const Record& before, const Record& after) {
  // A marker changes nothing but the context, so a patch pays for smaller values.
  const size_t bytes_min = before.versions == after.versions ? kPatchCostBytes : kPatchedBytesMin;
  if (!HasValueOf(bytes_min, before) || !HasValueOf(bytes_min, after)) return {};
  const SharedBytes& value = after.versions.front().payload;
  const auto edits =
      EditsBetween(before.versions.front().payload, value, value.size() / kEditedPart);
  // By chance, so that nobody has to count them.
  if (!edits.has_value() || after.Digest() % value.size() < edits->size() + kPatchCostBytes)
    return {};
  return MakePatch(HeadOf(before), HeadOf(after), *edits);
}

}  // namespace kindred

#include "replica/record_patch.h"

#include <algorithm>

#include "base/splices.h"
#include "store/patch.h"

namespace kindred {
namespace {

constexpr size_t kEditedDivisor = 8;  // at most one of so many bytes
// To move so many bytes in memory costs a reader about as much as to read one.
constexpr size_t kMovedBytesPerByte = 32;
constexpr size_t kMarkedBytesMin = 16;
constexpr size_t kMarkersInRowMin = 16;  // on average, before the record is written whole
constexpr size_t kPagePatchesInRow = 8;  // likewise
constexpr size_t kPatchedPageBytesMin = 128;

struct Terms {
  size_t value_bytes_min;
  size_t patch_cost_bytes;  // to come to a patch costs a reader about as much as so many bytes do
};
constexpr Terms kAtRest{8u << 10, 512};
// A busy record is read from the cache, and its patches are merged before they leave the memtable.
constexpr Terms kBusy{512, 96};
constexpr uint64_t kBusyTime = uint64_t{10'000} << 16;  // between two dots: ten seconds

bool HasValueOf(size_t bytes_min, const Record& record) {
  return record.versions.size() == 1 && record.versions.front().payload.size() >= bytes_min;
}

// The stored form up to the bytes of the payload, with which it ends.
std::string HeadOf(Record record) {
  constexpr size_t kUsualHeadBytes = 64;
  const SharedBytes payload = std::exchange(record.versions.front().payload, {});
  std::string head;
  head.reserve(kUsualHeadBytes);
  ByteWriter out(&head);
  record.Encode(out);
  head.pop_back();  // the length of nothing
  out.Varint(payload.size());
  return head;
}

// Only the context has changed.
std::optional<std::string> PatchOfMarker(const Record& before, const Record& after) {
  const size_t bytes = after.versions.front().payload.size();
  if (after.Digest() % std::max(bytes / kAtRest.patch_cost_bytes, kMarkersInRowMin) == 0) return {};
  const std::string head = HeadOf(before);
  if (bytes <= head.size()) return {};  // the patch would be larger than the record

  return MakePatch(head, HeadOf(after), {});
}

// By chance, so that nobody has to count the patches.
bool IsWholeDue(const Record& after, size_t patch_cost) {
  return after.Digest() % after.versions.front().payload.size() < patch_cost;
}

std::optional<std::string> PatchOfPage(const Record& before, const Record& after,
                                       std::string_view splices) {
  if (!HasValueOf(1, before) || !HasValueOf(kPatchedPageBytesMin + 2 * splices.size(), after) ||
      after.Digest() % kPagePatchesInRow == 0)
    return {};
  return MakeSplicingPatch(HeadOf(before), HeadOf(after), splices);
}

// For values whose parts move: documents, collections and pages.
std::optional<std::string> SplicingPatch(const Record& before, const Record& after,
                                         const Terms& terms) {
  const SharedBytes& value = after.versions.front().payload;
  const auto change =
      SplicesBetween(before.versions.front().payload, value, value.size() / kEditedDivisor);
  if (!change.has_value() || IsWholeDue(after, terms.patch_cost_bytes + change->splices.size() +
                                                   change->moved_bytes / kMovedBytesPerByte))
    return {};
  return MakeSplicingPatch(HeadOf(before), HeadOf(after), change->splices);
}

}  // namespace

std::optional<std::string> PatchBetween(const Record& before, const Record& after,
                                        const Change* page_delta) {
  if (page_delta != nullptr) return PatchOfPage(before, after, page_delta->bytes);
  if (HasValueOf(kMarkedBytesMin, after) && before.versions == after.versions)
    return PatchOfMarker(before, after);
  if (!HasValueOf(kBusy.value_bytes_min, before) || !HasValueOf(kBusy.value_bytes_min, after))
    return {};
  const Version &was = before.versions.front(), &is = after.versions.front();
  const Terms& terms = is.dot.time - was.dot.time < kBusyTime ? kBusy : kAtRest;
  if (std::min(was.payload.size(), is.payload.size()) < terms.value_bytes_min) return {};
  if (is.kind == Kind::kJson || is.kind == Kind::kPage || IsCollection(is.kind))
    return SplicingPatch(before, after, terms);
  const auto edits = is.payload.EditsSince(was.payload, is.payload.size() / kEditedDivisor);
  if (!edits.has_value() || IsWholeDue(after, terms.patch_cost_bytes + edits->size())) return {};
  return MakePatch(HeadOf(before), HeadOf(after), *edits);
}

}  // namespace kindred

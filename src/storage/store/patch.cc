#include "store/patch.h"

#include <utility>

#include "base/bytes.h"
#include "base/edits.h"
#include "base/splices.h"

namespace kindred {
namespace {

constexpr char kEditing = '\xff', kSplicing = '\xfe';

std::string PatchOf(char format, std::string_view old_head, std::string_view new_head,
                    std::string_view changes) {
  std::string patch(1, format);
  ByteWriter out(&patch);
  out.Bytes(old_head);
  out.Bytes(new_head);
  out.Raw(changes);
  return patch;
}

}  // namespace

std::string MakePatch(std::string_view old_head, std::string_view new_head,
                      std::string_view edits) {
  return PatchOf(kEditing, old_head, new_head, edits);
}

std::string MakeSplicingPatch(std::string_view old_head, std::string_view new_head,
                              std::string_view splices) {
  return PatchOf(kSplicing, old_head, new_head, splices);
}

bool MayBePatch(std::string_view bytes) {
  return bytes.starts_with(kEditing) || bytes.starts_with(kSplicing);
}

bool IsSplicingPatch(std::string_view patch) { return patch.starts_with(kSplicing); }

bool ApplyPatch(std::string_view patch, std::string* value) {
  PatchedValue patched(std::move(*value));
  const bool fits = patched.Apply(patch);
  *value = std::move(patched).Finish();
  return fits;
}

PatchedValue::PatchedValue(std::string value) : bytes_(std::move(value)) {}

bool PatchedValue::Apply(std::string_view patch) {
  if (!MayBePatch(patch)) return false;
  ByteReader in(patch.substr(1));
  const std::string_view old_head = in.Bytes(), new_head = in.Bytes();
  if (!in.ok() || !std::string_view(bytes_).substr(begin_).starts_with(old_head)) return false;
  const size_t head_end = begin_ + old_head.size();
  const auto apply = patch.front() == kEditing ? ApplyEdits : ApplySplices;
  if (!apply(in.Raw(in.remaining()), &bytes_, head_end)) return false;
  begin_ = head_end > new_head.size() ? head_end - new_head.size() : 0;
  bytes_.replace(begin_, head_end - begin_, new_head);
  return true;
}

std::string PatchedValue::Finish() && { return std::move(bytes_.erase(0, begin_)); }

}  // namespace kindred

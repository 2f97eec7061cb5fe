#include "store/patch.h"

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

bool ApplyPatch(std::string_view patch, std::string* value) {
  if (!MayBePatch(patch)) return false;
  ByteReader in(patch.substr(1));
  const std::string_view old_head = in.Bytes(), new_head = in.Bytes();
  if (!in.ok() || !value->starts_with(old_head)) return false;
  const auto apply = patch.front() == kEditing ? ApplyEdits : ApplySplices;
  if (!apply(in.Raw(in.remaining()), value, old_head.size())) return false;
  value->replace(0, old_head.size(), new_head);
  return true;
}

}  // namespace kindred

#include "store/patch.h"

#include "base/bytes.h"
#include "base/edits.h"

namespace kindred {
namespace {

constexpr uint8_t kFormat = 0xff;

}  // namespace

std::string MakePatch(std::string_view old_head, std::string_view new_head,
                      std::string_view edits) {
  std::string patch;
  ByteWriter out(&patch);
  out.U8(kFormat);
  out.Bytes(old_head);
  out.Bytes(new_head);
  out.Raw(edits);
  return patch;
}

bool MayBePatch(std::string_view bytes) { return bytes.starts_with(static_cast<char>(kFormat)); }

bool ApplyPatch(std::string_view patch, std::string* value) {
  if (!MayBePatch(patch)) return false;
  ByteReader in(patch.substr(1));
  const std::string_view old_head = in.Bytes(), new_head = in.Bytes();
  if (!in.ok() || !value->starts_with(old_head)) return false;
  if (!ApplyEdits(in.Raw(in.remaining()), value, old_head.size())) return false;
  value->replace(0, old_head.size(), new_head);
  return true;
}

}  // namespace kindred

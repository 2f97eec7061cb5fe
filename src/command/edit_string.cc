#include "command/edit_string.h"

#include "base/check.h"
#include "base/edits.h"

namespace kindred {
namespace {

// What is shorter travels whole, which also a replica can take that has missed the write before.
constexpr size_t kInPartsBytesMin = 256;

}  // namespace

Change EditString(const ValueView* value, std::string edits) {
  const ValueView old = value != nullptr ? *value : ValueView{};
  if (old.payload.size() >= kInPartsBytesMin) return Change::Elements(old, std::move(edits));
  Value next = {Kind::kString, old.expires_ms, std::string(old.payload)};
  const bool fits = ApplyEdits(edits, &next.payload);
  CHECK(fits);
  return Change::Put(std::move(next));
}

Change EditString(const ValueView* value, size_t offset, std::string_view bytes) {
  std::string edits;
  AddEdit(offset, bytes, &edits);
  return EditString(value, std::move(edits));
}

}  // namespace kindred

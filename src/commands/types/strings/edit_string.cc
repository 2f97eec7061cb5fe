#include "strings/edit_string.h"

#include <algorithm>

#include "base/check.h"
#include "base/edits.h"

namespace kindred {
namespace {

// What is shorter travels whole, which also a replica can take that has missed the write before.
constexpr size_t kDeltaBytesMin = 256;

}  // namespace

Change EditString(const ValueView* value, std::string edits) {
  const ValueView old = value != nullptr ? *value : ValueView{};
  if (old.payload.size() >= kDeltaBytesMin) return Change::Elements(old, std::move(edits));
  std::string next(old.payload);
  const bool fits = ApplyEdits(edits, &next);
  CHECK(fits);
  return Change::Put({Kind::kString, old.expires_ms, std::move(next)});
}

Change EditString(const ValueView* value, size_t offset, std::string_view bytes) {
  const ValueView old = value != nullptr ? *value : ValueView{};
  if (old.payload.size() >= kDeltaBytesMin) {
    std::string edits;
    AddEdit(offset, bytes, &edits);
    return Change::Elements(old, std::move(edits));
  }
  std::string next(std::max(old.payload.size(), offset + bytes.size()), '\0');
  std::ranges::copy(old.payload.str(), next.data());
  std::ranges::copy(bytes, next.data() + offset);
  return Change::Put({Kind::kString, old.expires_ms, std::move(next)});
}

Change EditString(const ValueView& old, Value next) {
  if (next.payload == old.payload) return Change::None();
  if (old.payload.size() < kDeltaBytesMin) return Change::Put(std::move(next));
  auto edits = EditsBetween(old.payload, next.payload, next.payload.size() / 2);
  return edits.has_value() ? Change::Elements(old, *std::move(edits))
                           : Change::Put(std::move(next));
}

}  // namespace kindred

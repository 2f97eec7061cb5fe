#include "value/type.h"

#include <array>
#include <cstddef>

#include "base/check.h"
#include "base/edits.h"

namespace kindred {
namespace {

bool Edit(std::string_view edits, std::string* value) { return ApplyEdits(edits, value); }

constexpr ValueType kString = {"string", Edit};

// By kind, of which a stored version has four bits.
std::array<const ValueType*, 16> types = {nullptr, &kString};

}  // namespace

const ValueType* TypeOf(Kind kind) { return types.at(static_cast<size_t>(kind)); }

void AddType(Kind kind, const ValueType& type) {
  CHECK(kind != Kind::kTombstone && TypeOf(kind) == nullptr);
  types.at(static_cast<size_t>(kind)) = &type;
}

}  // namespace kindred

#include "value/type.h"

#include <array>
#include <cstddef>

#include "base/check.h"
#include "base/edits.h"
#include "value/splices.h"

namespace kindred {
namespace {

bool Edit(std::string_view edits, std::string* value) { return ApplyEdits(edits, value); }

constexpr ValueType kString = {"string", Edit};
constexpr ValueType kHash = {"hash", ApplySplices};
constexpr ValueType kList = {"list", ApplySplices};
constexpr ValueType kSet = {"set", ApplySplices};
constexpr ValueType kSortedSet = {"zset", ApplySplices};
constexpr ValueType kStream = {"stream", ApplySplices};
constexpr ValueType kPage = {"page", ApplySplices};

// By kind, of which a stored version has four bits.
constinit std::array<const ValueType*, 16> types = [] {
  std::array<const ValueType*, 16> built_in = {nullptr, &kString,    &kHash,  &kList,
                                               &kSet,   &kSortedSet, &kStream};
  built_in[static_cast<size_t>(Kind::kPage)] = &kPage;
  return built_in;
}();

}  // namespace

const ValueType* TypeOf(Kind kind) { return types.at(static_cast<size_t>(kind)); }

void AddType(Kind kind, const ValueType& type) {
  CHECK(kind != Kind::kTombstone && TypeOf(kind) == nullptr);
  types.at(static_cast<size_t>(kind)) = &type;
}

}  // namespace kindred

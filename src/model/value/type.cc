#include "value/type.h"

#include <array>
#include <cstddef>

#include "absl/strings/match.h"
#include "base/check.h"
#include "base/edits.h"
#include "base/splices.h"

namespace kindred {
namespace {

bool Edit(std::string_view edits, std::string* value) { return ApplyEdits(edits, value); }
bool Splice(std::string_view splices, std::string* value) { return ApplySplices(splices, value); }

constexpr ValueType kString = {"string", Edit};
constexpr ValueType kHash = {"hash", Splice};
constexpr ValueType kList = {"list", Splice};
constexpr ValueType kSet = {"set", Splice};
constexpr ValueType kSortedSet = {"zset", Splice};
constexpr ValueType kStream = {"stream", Splice};
constexpr ValueType kBloom = {kBloomTypeName, Splice};
constexpr ValueType kJson = {kJsonTypeName, Splice};
constexpr ValueType kPage = {"page", Splice};

// By kind, of which a stored version has four bits.
constinit std::array<const ValueType*, 16> types = [] {
  std::array<const ValueType*, 16> built_in = {nullptr,     &kString, &kHash,  &kList, &kSet,
                                               &kSortedSet, &kStream, &kBloom, &kJson};
  built_in[static_cast<size_t>(Kind::kPage)] = &kPage;
  return built_in;
}();

}  // namespace

const ValueType* TypeOf(Kind kind) { return types.at(static_cast<size_t>(kind)); }

bool IsTypeNamed(Kind kind, std::string_view name) {
  const ValueType* const type = TypeOf(kind);
  return type != nullptr &&
         absl::EqualsIgnoreCase({name.data(), name.size()}, {type->name.data(), type->name.size()});
}

void AddType(Kind kind, const ValueType& type) {
  CHECK(kind != Kind::kTombstone && TypeOf(kind) == nullptr);
  types.at(static_cast<size_t>(kind)) = &type;
}

}  // namespace kindred

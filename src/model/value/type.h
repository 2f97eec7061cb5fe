// The types of values: what a type is called, and how a delta is applied to a value of it. What
// else can be done with one its commands know. A new type is a Kind, a row here and its commands;
// nodes, replicas and messages pass its values on without looking.
#ifndef KINDRED_VALUE_TYPE_H_
#define KINDRED_VALUE_TYPE_H_

#include <string>
#include <string_view>

#include "causal/version.h"

namespace kindred {

// Those of Redis's modules.
inline constexpr std::string_view kJsonTypeName = "ReJSON-RL";
inline constexpr std::string_view kBloomTypeName = "MBbloom--";

struct ValueType {
  std::string_view name;  // as TYPE tells it
  // Changes a value's bytes in place. `operations` are those of one or more changes, one behind the
  // other. False: they do not fit the value. Null: a value of this type is always written whole.
  bool (*change)(std::string_view operations, std::string* value) = nullptr;
};

// Null: a version of Kindred that is not this one knows it.
const ValueType* TypeOf(Kind kind);
// In any case.
bool IsTypeNamed(Kind kind, std::string_view name);

// A type that is not built in. Before there are other threads. REQUIRES: the kind has no type yet;
// `type` lives as long as the process.
void AddType(Kind kind, const ValueType& type);

}  // namespace kindred

#endif  // KINDRED_VALUE_TYPE_H_

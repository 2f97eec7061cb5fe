// From dialect 3 on, a JSON path returns all its values, as the text of an array. Pure functions.
#ifndef KINDRED_RESULTS_ALL_VALUES_H_
#define KINDRED_RESULTS_ALL_VALUES_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "schema/field_reader.h"

namespace kindred::search {

inline bool ReturnsAllValues(const IndexDefinition& index, size_t dialect) {
  return dialect >= 3 && index.type == DocumentType::kJson;
}

// Nothing: the path selects none. As in Redis, the only scalar of a SORTABLE field is no array. It
// may Fail.
std::optional<std::string> AllValuesText(const IndexDefinition& index, const Document& json,
                                         std::string_view path, FieldReader& reader);

}  // namespace kindred::search

#endif  // KINDRED_RESULTS_ALL_VALUES_H_

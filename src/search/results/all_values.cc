#include "results/all_values.h"

#include <algorithm>
#include <vector>

#include "json/json_text.h"
#include "schema/argument_reader.h"
#include "schema/search_limits.h"

namespace kindred::search {

std::optional<std::string> AllValuesText(const IndexDefinition& index, const Document& json,
                                         std::string_view path, FieldReader& reader) {
  if (!path.starts_with('$')) return std::nullopt;
  const std::vector<JsonValue> values = reader.Select(json, path);
  if (values.empty()) return std::nullopt;
  const auto is_sortable = [&](const Field& field) {
    return field.is_sortable && field.identifier == path;
  };
  if (values.size() == 1 && !values[0].is_array() && std::ranges::any_of(index.fields, is_sortable))
    return reader.Text(json, path);
  std::string text;
  for (const JsonValue& value : values) {
    text += text.empty() ? '[' : ',';
    text += JsonText(value);
    CheckLimit(text.size(), kResultBytesMax, "bytes of results");
  }
  return text + ']';
}

}  // namespace kindred::search

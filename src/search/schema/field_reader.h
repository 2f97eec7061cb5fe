// Finds a field of a hash, or what a path selects in a JSON document. It parses each path once, and
// may fail the command as a JSON command does.
//
// A value of one thread.
#ifndef KINDRED_SCHEMA_FIELD_READER_H_
#define KINDRED_SCHEMA_FIELD_READER_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "json/json_path.h"
#include "json/json_value.h"
#include "json/json_work.h"
#include "schema/document.h"

namespace kindred::search {

class FieldReader {
 public:
  // Null: there is none.
  static const Document::HashField* FindInHash(const Document& hash, std::string_view name);
  // As replies have it: a string without quotes, a boolean as 1 or 0, anything else as JSON.
  static std::string TextOf(const JsonValue& value);

  // Paths share the work limit of one JSON command until this is called.
  void ResetWork() { work_.reset(); }

  // Views of the document. A malformed path selects nothing.
  std::vector<JsonValue> Select(const Document& json, std::string_view path);
  // The text of a hash's field, or of the first value of a path. Nothing also for null.
  std::optional<std::string> Text(const Document& document, std::string_view identifier);

 private:
  std::map<std::string, std::optional<JsonPath>, std::less<>> paths_;
  std::optional<JsonWork> work_;
};

}  // namespace kindred::search

#endif  // KINDRED_SCHEMA_FIELD_READER_H_

// Reads JSON text (RFC 8259) into the stored form, with nlohmann-json's event parser. Pure
// functions.
#ifndef KINDRED_JSON_JSON_PARSER_H_
#define KINDRED_JSON_JSON_PARSER_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "json/json_numbers.h"
#include "json/json_value.h"
#include "json/json_work.h"

namespace kindred {

struct ParsedJson {
  std::string bytes;
  size_t depth = 0;  // of its containers; 0: a scalar

  JsonValue value() const { return JsonValue(bytes); }
};

// Of two members with one name, the first gives the place and the last the value. `arrays` rounds
// the numbers with which an array begins. It fails the command if the text is malformed, too deep
// or too large.
ParsedJson ParseJson(std::string_view text, JsonWork& work,
                     const std::optional<FloatFormat>& arrays = std::nullopt);

}  // namespace kindred

#endif  // KINDRED_JSON_JSON_PARSER_H_

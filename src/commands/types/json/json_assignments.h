// What JSON.SET and JSON.MSET do to one document. As in Redis, all paths are resolved in the
// document as it was before the command, to places: the names and positions that lead to a value.
// The assignments then take effect in order. One is skipped at a place that an earlier one has
// removed, and so is one that would add a member that is there by then.
//
// Values on the stack of one thread.
#ifndef KINDRED_JSON_JSON_ASSIGNMENTS_H_
#define KINDRED_JSON_JSON_ASSIGNMENTS_H_

#include <optional>
#include <span>
#include <string>

#include "json/json_document.h"
#include "json/json_parser.h"

namespace kindred {

struct JsonAssignment {
  // `matches` are those of `path`. It fails the command if there are none and `path` can make none,
  // or if the document would be too deep.
  JsonAssignment(JsonDocument& document, const JsonPath& path, JsonMatches matches,
                 ParsedJson value);

  JsonMatches places;                     // in the order of the document
  std::optional<std::string> new_member;  // its name; the place is then its object
  std::string bytes;
  bool has_written = false;
};

// Edits or assigns `document` in one pass, and sets each `has_written`. It may take their bytes.
void ApplyAssignments(std::span<JsonAssignment> assignments, JsonDocument& document);

}  // namespace kindred

#endif  // KINDRED_JSON_JSON_ASSIGNMENTS_H_

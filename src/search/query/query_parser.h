// Parses the query language of Redis's search. Dialects 2 to 4 are
//
//   query      := any ["=>" "[" "KNN" value "@" name parameter (name value)* "]" [attributes]]
//   any        := all ("|" all)*
//   all        := unary+
//   unary      := ("-" | "~") unary | primary attributes*
//   primary    := "(" any ")" | "*" | "ismissing" "(" "@" name ")" | word
//               | "%" value "%" | "%%" value "%%" | "%%%" value "%%%"
//               | "@" name ("|" name)* ":" unary
//               | "@" name ":" "{" tag ("|" tag)* "}"
//               | "@" name ":" "[" (bound [bound] | number number number unit) "]"
//               | "@" name ":" "[" "VECTOR_RANGE" value parameter "]"
//               | "@" name ("==" | "!=" | "<" | "<=" | ">" | ">=") number
//   word, tag  := ["*"] (text | string | parameter) ["*"] | "w" string
//   attributes := "=>" "{" ("$" name ":" value [";"])* "}"
//
// In dialect 1, plain words that follow each other are one primary, "|" binds tighter than a space,
// a field applies to a whole union, and "-" and "~" apply to all up to the next of them.
//
// A pure function.
#ifndef KINDRED_QUERY_QUERY_PARSER_H_
#define KINDRED_QUERY_QUERY_PARSER_H_

#include <string_view>

#include "query/query.h"
#include "query/query_scanner.h"
#include "schema/index_definition.h"

namespace kindred::search {

// It fails the command if `text` is malformed, or beyond the limits.
Query ParseQuery(const IndexDefinition& index, std::string_view text, const QueryOptions& options);

}  // namespace kindred::search

#endif  // KINDRED_QUERY_QUERY_PARSER_H_

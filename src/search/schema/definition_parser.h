// Reads the arguments of FT.CREATE, which docs/develop/search.md describes. A pure function.
#ifndef KINDRED_SCHEMA_DEFINITION_PARSER_H_
#define KINDRED_SCHEMA_DEFINITION_PARSER_H_

#include <span>
#include <string_view>

#include "schema/index_definition.h"

namespace kindred::search {

// args[0] is the command's name. It fails the command (tree/tree_stop.h) if they are malformed.
IndexDefinition ParseDefinition(std::span<const std::string_view> args);

}  // namespace kindred::search

#endif  // KINDRED_SCHEMA_DEFINITION_PARSER_H_

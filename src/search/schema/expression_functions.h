// The functions and operators of APPLY and FILTER. Constant data; any thread.
#ifndef KINDRED_SCHEMA_EXPRESSION_FUNCTIONS_H_
#define KINDRED_SCHEMA_EXPRESSION_FUNCTIONS_H_

#include <cstddef>
#include <string_view>

#include "schema/cell.h"

namespace kindred::search {

struct ExpressionFunction {
  std::string_view name;
  size_t arguments_min, arguments_max;
  // It may fail the query.
  Cell (*call)(const Row& arguments);
  bool takes_null = false;  // Otherwise a null argument makes the result null.
};

// It fails the query if there is none.
const ExpressionFunction& FindExpressionFunction(std::string_view name);

}  // namespace kindred::search

#endif  // KINDRED_SCHEMA_EXPRESSION_FUNCTIONS_H_

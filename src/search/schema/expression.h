// An expression of APPLY or FILTER. From the loosest operators to the tightest:
//
//   ||    &&    !    == != < <= > >=    + -    * / %    ^
//   operand := number | string | NULL | "@" name | "$" name | name "(" arguments ")" | "(" ... ")"
//
// A plain value.
#ifndef KINDRED_SCHEMA_EXPRESSION_H_
#define KINDRED_SCHEMA_EXPRESSION_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "schema/deadline.h"
#include "schema/expression_functions.h"

namespace kindred::search {

struct Expression {
  // The last three evaluate only the operands that they need.
  enum class Kind : uint8_t { kConstant, kColumn, kCall, kAnd, kOr, kCase };
  using Parameters = std::map<std::string_view, std::string_view>;
  using FindColumn = absl::FunctionRef<size_t(const std::string& name)>;

  // Both may fail the query. `*terms` counts those of all its expressions.
  static Expression Parse(std::string_view text, const Parameters& parameters,
                          FindColumn find_column, size_t* terms);
  Cell Evaluate(const Row& row, Deadline& deadline) const;

  Kind kind = Kind::kConstant;
  Cell constant = {};
  size_t column = 0;
  const ExpressionFunction* function = nullptr;
  std::vector<Expression> operands = {};
  size_t height = 0;
};

}  // namespace kindred::search

#endif  // KINDRED_SCHEMA_EXPRESSION_H_

#include "schema/expression.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "absl/strings/ascii.h"
#include "schema/argument_reader.h"
#include "schema/search_limits.h"
#include "text/words.h"

namespace kindred::search {

namespace {

struct Operator {
  std::string_view token;
  int precedence;
};
constexpr int kNotPrecedence = 3, kPowerPrecedence = 7;
constexpr Operator kOperators[] = {{"||", 1}, {"&&", 2}, {"==", 4}, {"!=", 4}, {"<=", 4},
                                   {">=", 4}, {"<", 4},  {">", 4},  {"+", 5},  {"-", 5},
                                   {"*", 6},  {"/", 6},  {"%", 6},  {"^", 7}};

void AddOperand(Expression& parent, Expression operand) {
  parent.height = std::max(parent.height, operand.height + 1);
  CheckLimit(parent.height, kExpressionDepthMax, "levels in an expression");
  parent.operands.push_back(std::move(operand));
}

Expression CallOf(std::string_view name) {
  if (name == "&&") return {.kind = Expression::Kind::kAnd};
  if (name == "||") return {.kind = Expression::Kind::kOr};
  if (IsKeyword(name, "case")) return {.kind = Expression::Kind::kCase};
  return {.kind = Expression::Kind::kCall, .function = &FindExpressionFunction(name)};
}

Expression Join(std::string_view token, Expression left, Expression right) {
  Expression joined = CallOf(token);
  if (joined.kind != Expression::Kind::kCall && left.kind == joined.kind) {
    joined = std::move(left);
  } else {
    AddOperand(joined, std::move(left));
  }
  AddOperand(joined, std::move(right));
  return joined;
}

class ExpressionParser {
 public:
  ExpressionParser(std::string_view text, const Expression::Parameters& parameters,
                   Expression::FindColumn find_column, size_t* terms)
      : rest_(text), parameters_(parameters), find_column_(find_column), terms_(terms) {}

  Expression Parse() {
    Expression whole = Above(0);
    Expect(rest_.empty());
    return whole;
  }

 private:
  void Expect(bool condition) const {
    if (!condition) FailAbout("Syntax error in the expression near '{}'", rest_);
  }

  bool Skip(std::string_view token) {
    while (!rest_.empty() && absl::ascii_isspace(rest_[0])) rest_.remove_prefix(1);
    if (!rest_.starts_with(token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }

  std::string Take(size_t bytes) {
    return Unescape(std::exchange(rest_, rest_.substr(bytes)).substr(0, bytes));
  }

  std::string Name() {
    Expect(WordLength(rest_) > 0);
    return Take(WordLength(rest_));
  }

  const Operator* SkipOperatorAbove(int precedence) {
    for (const Operator& next : kOperators) {
      if (next.precedence > precedence && Skip(next.token)) return &next;
    }
    return nullptr;
  }

  // Precedence climbing.
  Expression Above(int precedence) {
    CheckLimit(++depth_, kExpressionDepthMax, "levels in an expression");
    CheckLimit(++*terms_, kExpressionTermsMax, "terms in expressions");
    Expression left = Operand();
    while (const Operator* const next = SkipOperatorAbove(precedence)) {
      // Only "^" groups to the right.
      Expression right = Above(std::min(next->precedence, kPowerPrecedence - 1));
      left = Join(next->token, std::move(left), std::move(right));
    }
    --depth_;
    return left;
  }

  Expression Operand() {
    if (Skip("(")) {
      Expression inner = Above(0);
      Expect(Skip(")"));
      return inner;
    }
    if (Skip("!")) {
      Expression negation = CallOf("!");
      AddOperand(negation, Above(kNotPrecedence));
      return negation;
    }
    for (const std::string_view sign : {"-", "+"}) {
      if (Skip(sign)) return Join(sign, {.constant = Cell::Number(0)}, Above(kPowerPrecedence));
    }
    for (const std::string_view quote : {"'", "\""}) {
      if (Skip(quote)) return String(quote);
    }
    if (Skip("@")) return {.kind = Expression::Kind::kColumn, .column = find_column_(Name())};
    if (Skip("$")) return Parameter();
    double number = 0;
    const auto [end, error] = std::from_chars(rest_.data(), rest_.data() + rest_.size(), number);
    if (error != std::errc()) return Call();
    return {.constant = Cell::StoredNumber(Take(end - rest_.data()))};
  }

  Expression String(std::string_view quote) {
    size_t end = 0;
    while (end < rest_.size() && rest_[end] != quote[0]) end += rest_[end] == '\\' ? 2 : 1;
    Expect(end < rest_.size());
    Expression string = {.constant = Cell::Text(Take(end))};
    Skip(quote);
    return string;
  }

  Expression Parameter() {
    const std::string name = Name();
    const auto parameter = parameters_.find(name);
    if (parameter == parameters_.end()) FailAbout("No such parameter `{}`", name);
    *terms_ += parameter->second.size() / kTermBytesMax;
    return {.constant = Cell::Text(parameter->second)};
  }

  Expression Call() {
    const std::string name = Name();
    if (IsKeyword(name, "NULL")) return {};
    if (!Skip("(")) FailAbout("Unknown symbol '{}'", name);
    Expression call = CallOf(name);
    do {
      AddOperand(call, Above(0));
    } while (Skip(","));
    Expect(Skip(")"));
    const size_t count = call.operands.size();
    if (call.function == nullptr
            ? count != 3
            : count < call.function->arguments_min || count > call.function->arguments_max)
      FailAbout("Invalid number of arguments for function '{}'", name);
    return call;
  }

  std::string_view rest_;
  const Expression::Parameters& parameters_;
  const Expression::FindColumn find_column_;
  size_t* const terms_;
  size_t depth_ = 0;
};

}  // namespace

Expression Expression::Parse(std::string_view text, const Parameters& parameters,
                             FindColumn find_column, size_t* terms) {
  return ExpressionParser(text, parameters, find_column, terms).Parse();
}

Cell Expression::Evaluate(const Row& row, Deadline& deadline) const {
  const auto holds = [&](const Expression& operand) {
    return operand.Evaluate(row, deadline).IsTrue();
  };
  switch (kind) {
    case Kind::kConstant:
    case Kind::kColumn: {
      const Cell& cell = kind == Kind::kColumn ? row[column] : constant;
      deadline.SpendBytes(cell.Bytes());
      return cell;
    }
    case Kind::kAnd:
      return Cell::Number(std::ranges::all_of(operands, holds));
    case Kind::kOr:
      return Cell::Number(std::ranges::any_of(operands, holds));
    case Kind::kCase:
      return operands[holds(operands[0]) ? 1 : 2].Evaluate(row, deadline);
    case Kind::kCall:
      break;
  }
  Row arguments;
  arguments.reserve(operands.size());
  for (const Expression& operand : operands) {
    arguments.push_back(operand.Evaluate(row, deadline));
    if (arguments.back().is_null() && !function->takes_null) return {};
    // Each level holds its arguments while the next is evaluated.
    CheckLimit(BytesOf(arguments), 2 * kComputedBytesMax, "bytes in the arguments of a function");
  }
  deadline.SpendBytes(BytesOf(arguments));
  return function->call(arguments);
}

}  // namespace kindred::search

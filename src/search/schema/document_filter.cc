#include "schema/document_filter.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>

#include "schema/argument_reader.h"
#include "schema/search_limits.h"
#include "tree/tree_stop.h"

namespace kindred::search {

namespace {

constexpr std::string_view kKeyProperty = "__key";
// In checks of a Deadline, which are counted and not timed, so that all replicas decide alike.
constexpr int kFilterChecksMax = 8192;

// The properties of one document.
struct FilterInput {
  bool IsMissing(const Expression& operand) const {
    return operand.kind == Expression::Kind::kColumn && is_missing[operand.column];
  }

  bool ComputesWithMissing(const Expression& call) const {
    if (call.kind != Expression::Kind::kCall || call.function->name == "exists") return false;
    return std::ranges::any_of(call.operands, [this](const Expression& operand) {
      return IsMissing(operand) || ComputesWithMissing(operand);
    });
  }

  bool Holds(const Expression& test) {
    constexpr std::string_view kComparisons[] = {"==", "!=", "<", "<=", ">", ">="};
    const auto holds = [this](const Expression& operand) { return Holds(operand); };
    const std::vector<Expression>& operands = test.operands;
    deadline.Spend();
    if (test.kind == Expression::Kind::kAnd) return std::ranges::all_of(operands, holds);
    if (test.kind == Expression::Kind::kOr) return std::ranges::any_of(operands, holds);
    if (test.kind == Expression::Kind::kCase) return Holds(operands[Holds(operands[0]) ? 1 : 2]);
    const std::string_view name = test.function == nullptr ? "" : test.function->name;
    if (name == "!" && !IsMissing(operands[0])) return !Holds(operands[0]);
    if (std::ranges::count(kComparisons, name) > 0 &&
        (IsMissing(operands[0]) || IsMissing(operands[1])))
      return false;
    if (ComputesWithMissing(test)) Fail("a field is missing");
    return test.Evaluate(row, deadline).IsTrue();
  }

  Row row;
  std::vector<bool> is_missing;
  Deadline deadline{[checks = 0]() mutable { return ++checks > kFilterChecksMax; }};
};

// Nothing: it is missing.
std::optional<Cell> ReadProperty(const DocumentFilter::Property& property, const Document& document,
                                 FieldReader& reader) {
  if (document.type == DocumentType::kHash) {
    const auto* const field = FieldReader::FindInHash(document, property.identifier);
    if (field == nullptr) return std::nullopt;
    return property.is_numeric && ParseNumber(field->value) ? Cell::StoredNumber(field->value)
                                                            : Cell::Text(field->value);
  }
  if (!property.identifier.starts_with('$')) return std::nullopt;
  const std::vector<JsonValue> values = reader.Select(document, property.identifier);
  if (values.empty()) return std::nullopt;
  if (values[0].type() == JsonType::kNull) return Cell();
  const std::string text = FieldReader::TextOf(values[0]);
  return values[0].is_number() || values[0].is_bool() ? Cell::StoredNumber(text) : Cell::Text(text);
}

}  // namespace

DocumentFilter::DocumentFilter(std::string_view text, const IndexDefinition& index) : text_(text) {
  const auto column_of = [&](const std::string& name) -> size_t {
    const auto field = std::ranges::find_if(index.fields, [&](const Field& each) {
      return each.name == name || each.identifier == name;
    });
    Property property = {name};
    if (field != index.fields.end())
      property = {field->identifier, field->type == FieldType::kNumeric};
    const auto known = std::ranges::find(properties_, property.identifier, &Property::identifier);
    if (known != properties_.end()) return known - properties_.begin();
    properties_.push_back(property);
    CheckLimit(properties_.size(), kColumnsMax, "properties");
    return properties_.size() - 1;
  };
  size_t terms = 0;
  expression_ = Expression::Parse(text, {}, column_of, &terms);
}

uint64_t DocumentFilter::PassesUntil(std::string_view key, const Document& document,
                                     FieldReader& reader) const {
  uint64_t at_ms = 0;
  try {
    FilterInput input;
    std::map<uint64_t, std::vector<size_t>> expiring = {{0, {}}};  // columns, by time
    size_t bytes = 0;
    for (const Property& property : properties_) {
      const auto* const field = FieldReader::FindInHash(document, property.identifier);
      if (field != nullptr && field->expires_ms != 0)
        expiring[field->expires_ms].push_back(input.row.size());
      const std::optional<Cell> cell = property.identifier == kKeyProperty
                                           ? Cell::Text(key)
                                           : ReadProperty(property, document, reader);
      input.is_missing.push_back(!cell);
      bytes += input.row.emplace_back(cell.value_or(Cell())).Bytes();
      if (bytes > kDocumentIndexBytesMax) return 0;
    }
    for (const auto& [ms, columns] : expiring) {
      at_ms = ms;
      for (const size_t column : columns) {
        input.row[column] = Cell();
        input.is_missing[column] = true;
      }
      if (!input.Holds(expression_)) return at_ms;
    }
  } catch (const CommandError&) {
    return at_ms;
  }
  return UINT64_MAX;
}

}  // namespace kindred::search

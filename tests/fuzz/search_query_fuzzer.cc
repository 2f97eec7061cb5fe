// Any bytes as a search query of each dialect, and as an expression of FT.AGGREGATE. A query is
// refused, or a document matches it with scores exactly if it does without.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "query/matcher.h"
#include "query/query_parser.h"
#include "schema/expression.h"
#include "schema/terms.h"
#include "tree/tree_stop.h"

namespace kindred::search {

namespace {

// Each field has the first letter of its type, but the text is "s".
IndexDefinition FuzzedIndex() {
  IndexDefinition index;
  for (const char* name : {"t", "n", "s", "g", "v"}) {
    Field field;
    field.name = name;
    field.type = static_cast<FieldType>(index.fields.size());
    field.indexes_empty = field.indexes_missing = true;
    field.vector = {.is_hnsw = true, .dimensions = 1};
    index.fields.push_back(field);
  }
  return index;
}

std::string FuzzedRow() {
  std::string row(4, '\0');
  for (const std::string& term : {std::string("x"), NumberTerm(1), WordTerm("x"), PlaceTerm({})}) {
    std::string terms;
    ByteWriter(&terms).Bytes(term);
    ByteWriter(&terms).Bytes("\1\2");
    row += {static_cast<char>(IndexRow::State::kPresent), 0, 0};
    ByteWriter(&row).Bytes(terms);
  }
  return row;
}

void TryQuery(std::string_view text, size_t dialect) try {
  static const IndexDefinition index = FuzzedIndex();
  static const std::string bytes = FuzzedRow();
  const Query query =
      ParseQuery(index, text, {.dialect = dialect, .parameters = {{"p", "1234"}, {"e", ""}}});
  IndexRow row;
  row.Read(bytes);
  CHECK(row.error().empty());
  Deadline deadline;
  const WordStatistics statistics = {1, std::vector<double>(query.words, 1)};
  const auto distance_to = [](size_t) { return std::optional(1.0); };
  const auto score =
      Matcher(index, query, row, distance_to, deadline, &statistics).Score(query.filter);
  CHECK(score.has_value() ==
        Matcher(index, query, row, distance_to, deadline).Score(query.filter).has_value());
  CHECK(score.value_or(0) >= 0);
} catch (const CommandError& error) {
  CHECK(!error.text.empty());
}

void TryExpression(std::string_view text) try {
  const Row row = {Cell(), Cell::Number(7), Cell::Text("1,2")};
  const auto find_column = [&](const std::string& name) { return name.size() % row.size(); };
  size_t terms = 0;
  Deadline deadline;
  const Cell value = Expression::Parse(text, {}, find_column, &terms).Evaluate(row, deadline);
  std::string bytes;
  ByteWriter out(&bytes);
  value.Write(out);
  ByteReader in(bytes);
  CHECK(Cell::Read(in).Compare(value) == 0);
} catch (const CommandError& error) {
  CHECK(!error.text.empty());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  TryQuery(text, 1);
  TryQuery(text, 2);
  TryExpression(text);
  return 0;
}

}  // namespace kindred::search

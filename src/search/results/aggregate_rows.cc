#include "results/aggregate_rows.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "base/bytes.h"
#include "json/json_text.h"
#include "results/all_values.h"
#include "results/result_writer.h"
#include "schema/search_limits.h"
#include "tree/tree_stop.h"

namespace kindred::search {

namespace {

Cell AllFieldsOf(const Document& document, bool as_array) {
  if (document.type == DocumentType::kJson) {
    const std::string whole = JsonText(JsonValue(document.json));
    return Cell::List({Cell::Text("$"), Cell::Text(as_array ? "[" + whole + "]" : whole)});
  }
  Row items;
  for (const Document::HashField& field : document.fields) {
    items.push_back(Cell::Text(field.name));
    items.push_back(Cell::Text(field.value));
  }
  return Cell::List(std::move(items));
}

Cell LoadCell(const Document& document, const std::string& identifier, FieldReader& reader) {
  if (document.type == DocumentType::kJson && identifier.starts_with('$')) {
    const std::vector<JsonValue> values = reader.Select(document, identifier);
    if (!values.empty() && values[0].is_number())
      return Cell::StoredNumber(FieldReader::TextOf(values[0]));
  }
  return Cell::Text(reader.Text(document, identifier));
}

}  // namespace

AggregateRows::AggregateRows(const IndexDefinition& index, const AggregatePlan& plan,
                             std::vector<Row> rows, uint64_t total, const Documents& documents)
    : plan_(plan), rows_(std::move(rows)), total_(total) {
  if (plan.loads()) Load(index, documents);
  Deadline deadline;
  for (size_t i = 1; i < plan.stages.size(); ++i) RunStage(i, deadline);
  size_t name_bytes = 0;
  for (const auto& property : plan.output) name_bytes += property.name.size();
  CheckLimit(name_bytes * rows_.size(), kResultBytesMax, "bytes of results");
}

void AggregateRows::Load(const IndexDefinition& index, const Documents& documents) {
  FieldReader reader;
  size_t bytes = 0;
  const auto counted = [&](Cell cell) {
    bytes += cell.Bytes();
    CheckLimit(bytes, kResultBytesMax, "bytes of results");
    return cell;
  };
  for (Row& row : rows_) {
    const std::optional<Document>& document = documents.at(row[0].text);
    if (!document) continue;
    for (const auto& loaded : plan_.loaded)
      row[loaded.column] = counted(LoadCell(*document, loaded.name, reader));
    for (const auto& loaded : plan_.loaded_arrays)
      row[loaded.column] =
          counted(Cell::Text(AllValuesText(index, *document, loaded.name, reader)));
    if (plan_.whole_column)
      row[*plan_.whole_column] = counted(AllFieldsOf(*document, plan_.returns_all_values));
  }
}

void AggregateRows::RunStage(size_t number, Deadline& deadline) {
  const Stage& stage = plan_.stages[number];
  const std::unique_ptr<Collector> collector = stage.NewCollector(plan_.width);
  for (size_t rank = 0; rank < rows_.size(); ++rank) {
    Row row = std::move(rows_[rank]);
    row[0] = Cell::Number(rank);
    stage.Feed(row, *collector, deadline);
  }
  rows_ = collector->Take();
  if (number == plan_.counted_stage) total_ = collector->total();
}

std::vector<std::pair<std::string_view, const Cell*>> AggregateRows::PropertiesOf(
    const Row& row) const {
  std::vector<std::pair<std::string_view, const Cell*>> properties;
  for (const auto& [name, column, shows_null] : plan_.output) {
    if (shows_null || !row[column].is_null()) properties.emplace_back(name, &row[column]);
  }
  if (plan_.whole_column) {
    const Row& items = row[*plan_.whole_column].items;
    for (size_t i = 0; i < items.size(); i += 2) {
      if (std::ranges::count(plan_.output, items[i].text, &AggregatePlan::NamedColumn::name) == 0)
        properties.emplace_back(items[i].text, &items[i + 1]);
    }
  }
  return properties;
}

void AggregateRows::Write(size_t row, ReplyWriter& reply) const {
  const auto properties = PropertiesOf(rows_[row]);
  reply.Map(properties.size());
  for (const auto& [name, cell] : properties) {
    reply.Bulk(name);
    cell->Reply(reply);
  }
}

std::string AggregateRows::Encode() const {
  std::string all, one;
  for (const Row& row : rows_) {
    one.clear();
    ByteWriter out(&one);
    for (const auto& [name, cell] : PropertiesOf(row)) {
      out.Bytes(name);
      cell->Write(out);
    }
    CheckLimit(one.size(), kAnswerBytesMax / 2, "bytes in a row of a cursor");
    ByteWriter(&all).Bytes(one);
  }
  all.shrink_to_fit();
  return all;
}

void WriteCursorBatch(std::string_view batch, ReplyWriter& reply) {
  ByteReader in(batch);
  const uint64_t total = in.Varint(), next_id = in.Varint(), count = in.Varint();
  if (count > kResultsMax) in.Fail();
  std::vector<std::pair<size_t, std::string>> rows;  // the number of properties, and their reply
  while (rows.size() < count && in.ok()) {
    auto& [properties, bytes] = rows.emplace_back();
    ReplyWriter writer(&bytes, reply.protocol());
    ByteReader row(in.Bytes());
    for (; row.ok() && row.remaining() > 0; ++properties) {
      writer.Bulk(row.Bytes());
      Cell::Read(row).Reply(writer);
    }
    if (!row.ok()) in.Fail();
  }
  if (!in.AtEnd()) Fail("ERR a node has sent a malformed search result");

  reply.Array(2);
  ResultWriter out(reply, total, rows.size(), 1);
  for (const auto& [properties, bytes] : rows) {
    out.BeginResult();
    out.Part("extra_attributes").Map(properties);
    reply.Raw(bytes);
    out.EndResult();
  }
  out.Finish();
  reply.Integer(next_id);
}

}  // namespace kindred::search

// FT.AGGREGATE. A node's answer is that of the first stage's collector.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "json/json_text.h"
#include "results/aggregate_plan.h"
#include "results/document_check.h"
#include "results/result_writer.h"
#include "results/search.h"
#include "results/search_kinds.h"

namespace kindred::search {

namespace {

Cell AllFieldsOf(const Document& document) {
  if (document.type == DocumentType::kJson)
    return Cell::List({Cell::Text("$"), Cell::Text(JsonText(JsonValue(document.json)))});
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

class Aggregation final : public Search {
 public:
  Aggregation(Catalog::Definition index, ArgumentReader in)
      : index_(std::move(index)),
        plan_(AggregatePlan::Parse(*index_, in)),
        collector_(plan_.stages[0].NewCollector(plan_.width)) {}

  uint64_t timeout_ms() const override { return plan_.timeout_ms; }
  bool needs_documents() const override { return plan_.whole_column || !plan_.loaded.empty(); }

 private:
  void WriteAnswer(const IndexView& view, ByteWriter& out) const override {
    const std::unique_ptr<Collector> collector = plan_.stages[0].NewCollector(plan_.width);
    ForEachMatchingRow(
        *index_, plan_.query, view, plan_.sources, plan_.width,
        [&](Row& row, Deadline& deadline) { plan_.stages[0].Feed(row, *collector, deadline); });
    collector->Write(out);
  }

  void ReadAnswer(ByteReader& in) override { collector_->Merge(in); }

  std::vector<std::string> FinishMerge() override {
    rows_ = collector_->Take();
    std::vector<std::string> keys;
    for (size_t i = 0; i < rows_.size() && needs_documents(); ++i) keys.push_back(rows_[i][0].text);
    return keys;
  }

  // Returns how many rows it has dropped, as their documents no longer match.
  size_t Load(std::span<const std::optional<Document>> documents, Deadline& deadline) {
    DocumentCheck check(*index_, plan_.query, deadline);
    FieldReader reader;
    size_t bytes = 0;
    const auto counted = [&](Cell cell) {
      bytes += cell.Bytes();
      CheckLimit(bytes, kResultBytesMax, "bytes of results");
      return cell;
    };
    for (size_t i = 0; i < rows_.size(); ++i) {
      const std::optional<Document>& document = documents[i];
      Row& row = rows_[i];
      if (!document || !check.StillMatches(row[0].text, document)) {
        row.clear();
        continue;
      }
      for (const auto& loaded : plan_.loaded)
        row[loaded.column] = counted(LoadCell(*document, loaded.name, reader));
      if (plan_.whole_column) row[*plan_.whole_column] = counted(AllFieldsOf(*document));
    }
    return std::erase_if(rows_, [](const Row& row) { return row.empty(); });
  }

  void RunStage(const Stage& stage, Deadline& deadline) {
    collector_ = stage.NewCollector(plan_.width);
    for (size_t rank = 0; rank < rows_.size(); ++rank) {
      Row row = std::move(rows_[rank]);
      row[0] = Cell::Number(rank);
      stage.Feed(row, *collector_, deadline);
    }
    rows_ = collector_->Take();
  }

  void WriteProperties(const Row& row, ReplyWriter& reply) const {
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
    reply.Map(properties.size());
    for (const auto& [name, cell] : properties) {
      reply.Bulk(name);
      cell->Reply(reply);
    }
  }

  void WriteReply(std::span<const std::optional<Document>> documents, ReplyWriter& reply) override {
    Deadline deadline;
    uint64_t total = collector_->total();
    if (needs_documents()) total -= Load(documents, deadline);
    for (size_t i = 1; i < plan_.stages.size(); ++i) {
      RunStage(plan_.stages[i], deadline);
      if (i == plan_.counted_stage) total = collector_->total();
    }
    size_t name_bytes = 0;
    for (const auto& property : plan_.output) name_bytes += property.name.size();
    CheckLimit(name_bytes * rows_.size(), kResultBytesMax, "bytes of results");

    ResultWriter out(reply, total, rows_.size(), 1);
    for (const Row& row : rows_) {
      out.BeginResult();
      WriteProperties(row, out.Part("extra_attributes"));
      out.EndResult();
    }
    out.Finish();
  }

  const Catalog::Definition index_;
  const AggregatePlan plan_;

  // Of the coordinator.
  std::unique_ptr<Collector> collector_;
  std::vector<Row> rows_;
};

}  // namespace

std::unique_ptr<Search> ParseAggregation(Catalog::Definition index, ArgumentReader in) {
  return std::make_unique<Aggregation>(std::move(index), in);
}

}  // namespace kindred::search

// FT.SEARCH. A node's answer is that of a Ranking.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "json/json_text.h"
#include "query/condition_builder.h"
#include "query/query_parser.h"
#include "resp/double_text.h"
#include "results/all_values.h"
#include "results/document_check.h"
#include "results/highlighter.h"
#include "results/query_arguments.h"
#include "results/ranking.h"
#include "results/result_writer.h"
#include "results/search.h"
#include "results/search_kinds.h"

namespace kindred::search {

namespace {

constexpr size_t kDefaultPageSize = 10;
constexpr size_t kLightPartsMax = 64;

// It visits no value twice.
bool IsSimplePath(const std::string& path) {
  return path.find_first_of("?,") == std::string::npos && path.find("..") == std::string::npos;
}

class DocumentSearch final : public Search {
 public:
  DocumentSearch(Catalog::Definition index, ArgumentReader in, Round round)
      : index_(std::move(index)) {
    QueryArguments common(in);
    while (!in.done()) {
      if (!ParseOption(in)) common.ParseOption(in);
    }
    timeout_ms_ = common.timeout_ms;
    returns_all_values_ = ReturnsAllValues(*index_, common.options.dialect);
    if (highlighter_ && index_->type == DocumentType::kJson &&
        (returned_.empty() || returns_all_values_))
      Fail("ERR HIGHLIGHT on JSON needs RETURN, and DIALECT 1 or 2");
    Selection selection = {ParseQuery(*index_, common.text, common.options)};
    Condition& filter = selection.query.filter;
    if (!filters_.empty() && filter.kind != Condition::Kind::kAnd)
      filter = Wrap(Condition::Kind::kAnd, std::move(filter));
    filter.children.insert(filter.children.end(), filters_.begin(), filters_.end());
    PlanColumns(selection);
    if (score_column_ != 0) selection.query.scoring = common.scoring();
    PlanPage(selection);
    ranking_ = std::make_unique<Ranking>(*index_, std::move(selection), round);
  }

  uint64_t timeout_ms() const override { return timeout_ms_; }

  std::vector<std::string> TakeKeys() override {
    std::vector<std::string> keys;
    for (Row& row : ranking_->TakePage()) keys.push_back(std::move(row[0].text));
    return keys;
  }

  bool is_light() const override {
    size_t parts = returned_.size();
    const bool has_simple_paths =
        std::ranges::all_of(returned_, IsSimplePath, &Projection::identifier) &&
        std::ranges::all_of(index_->fields, IsSimplePath, &Field::identifier);
    ForEachCondition(query().filter, [&](const Condition& condition) {
      parts += condition.kind == Condition::Kind::kPattern ? condition.terms[1].size() : 1;
    });
    return has_simple_paths && !highlighter_ && parts <= kLightPartsMax;
  }

 private:
  // A result's encoded fields.
  struct Content {
    std::string bytes;
    size_t fields = 0;
  };

  bool ParseOption(ArgumentReader& in) {
    if (in.Skip("LIMIT")) {
      ParseLimit(in, page_);
    } else if (in.Skip("SORTBY")) {
      sort_by_ = PropertyName(in.Text("SORTBY"));
      is_descending_ = !in.Skip("ASC") && in.Skip("DESC");
    } else if (in.Skip("RETURN")) {
      returned_.clear();
      for (Projection& item : ParseProjections(in.List("RETURN"))) {
        if (std::ranges::count(returned_, item.name, &Projection::name) == 0)
          returned_.push_back(std::move(item));
      }
      if (returned_.empty()) has_content_ = false;
    } else if (in.Skip("HIGHLIGHT")) {
      highlighter_.emplace(*index_, in);
    } else if (in.Skip("NOCONTENT")) {
      has_content_ = false;
    } else if (in.Skip("WITHSCORES")) {
      has_scores_ = true;
    } else if (in.Skip("WITHSORTKEYS")) {
      has_sort_keys_ = true;
    } else if (in.Skip("INKEYS")) {
      const std::span<const std::string_view> keys = in.List("INKEYS");
      in_keys_.emplace(keys.begin(), keys.end());
    } else if (in.Skip("FILTER")) {
      const FieldList fields = FilteredField(in, FieldType::kNumeric);
      const ConditionBuilder::Bound low = FilterBound(in);
      filters_.push_back(ConditionBuilder::Range(fields, low, FilterBound(in)));
    } else if (in.Skip("GEOFILTER")) {
      const FieldList fields = FilteredField(in, FieldType::kGeo);
      const GeoPoint center = {FilterBound(in).number, FilterBound(in).number};
      const double radius = FilterBound(in).number;
      filters_.push_back(ConditionBuilder::Circle(fields, center, radius, in.Text("GEOFILTER")));
    } else {
      return false;
    }
    return true;
  }

  FieldList FilteredField(ArgumentReader& in, FieldType type) const {
    CheckLimit(filters_.size(), kQueryTermsMax, "terms in a query");
    const std::string_view name = in.Text("FILTER");
    const std::optional<size_t> field = index_->FindField(name);
    if (!field || index_->fields[*field].type != type) FailAbout("Unknown field `{}`", name);
    return {static_cast<uint16_t>(*field)};
  }

  static ConditionBuilder::Bound FilterBound(ArgumentReader& in) {
    const std::string_view text = in.Text("FILTER");
    const std::optional<double> number = ParseNumber(text.substr(text.starts_with('(') ? 1 : 0));
    if (!number) FailAbout("Bad arguments for FILTER: `{}` is no number", text);
    return {*number, text.starts_with('(')};
  }

  const Query& query() const { return ranking_->query(); }
  static size_t DistanceColumn(size_t clause) { return 1 + clause; }

  void PlanColumns(Selection& selection) {
    using enum ColumnSource::Kind;
    for (size_t i = 0; i < selection.query.vectors.size(); ++i) selection.AddColumn({kDistance, i});
    const bool only_counts = page_.count == 0;
    const bool sorts_by_score = !sort_by_ && selection.query.words > 0;
    if ((has_scores_ || sorts_by_score) && !only_counts)
      score_column_ = selection.AddColumn({kScore});
    if (sorts_by_score) page_.keys.push_back({score_column_, true});
    if (!sort_by_) return;
    const std::optional<ColumnSource> source =
        ColumnSource::Find(*index_, selection.query, *sort_by_);
    if (!source && index_->FindField(*sort_by_))
      Fail("ERR SORTBY needs the name of a distance, not a vector field");
    if (!source) FailAbout("Property `{}` not loaded nor in schema", *sort_by_);
    if (!only_counts) page_.keys.push_back({selection.AddColumn(*source), is_descending_});
  }

  void PlanPage(Selection& selection) {
    const Query& asked = selection.query;
    const auto is_distance = [&](const Projection& item) {
      return asked.FindDistance(item.identifier).has_value();
    };
    selection.fetches =
        has_content_ && (returned_.empty() || !std::ranges::all_of(returned_, is_distance));
    if (asked.has_knn) {
      page_.keys.push_back({DistanceColumn(asked.vectors.size() - 1)});
      selection.stage.ordering = {{page_.keys.back()}, 0, asked.vectors.back().k};
      selection.page = page_;
    } else if (sort_by_ && asked.scoring.scorer == Scorer::kBm25StdNorm) {
      selection.page = page_;  // Any match may have the best score.
    } else {
      selection.stage.ordering = page_;
    }
  }

  void WriteAnswer(const IndexView& view, ByteWriter& out) const override {
    IndexView narrowed = view;
    if (in_keys_)
      narrowed.accepts = [&, &keys = *in_keys_](std::string_view key) {
        return keys.contains(key) && view.accepts(key);
      };
    if (in_keys_) narrowed.accepts_slot = nullptr;
    ranking_->WriteAnswer(narrowed, out);
  }

  void ReadAnswer(ByteReader& in) override { ranking_->ReadAnswer(in); }
  void Review(Demand& demand) override { ranking_->Review(documents(), demand); }

  Highlighter::Terms MatchedWords(const std::string& key, const std::optional<Document>& document,
                                  DocumentCheck& check) const {
    Highlighter::Terms matched;
    if (highlighter_ && check.StillMatches(key, document))
      check.ForEachMatchedWord(
          [&](size_t, const IndexRow::Term& term) { matched.emplace(term.text); });
    return matched;
  }

  std::optional<std::string> TextOf(const Document& document, std::string_view identifier,
                                    const Highlighter::Terms& matched, FieldReader& reader) const {
    if (returns_all_values_) return AllValuesText(*index_, document, identifier, reader);
    std::optional<std::string> text = reader.Text(document, identifier);
    if (!text || !highlighter_) return text;
    const Field* const field = highlighter_->Find(identifier);
    if (field == nullptr) return text;
    if (document.type == DocumentType::kJson && !reader.Select(document, identifier)[0].is_string())
      FailUnsupported("HIGHLIGHT of a JSON array");
    return highlighter_->Mark(*field, *text, matched);
  }

  Content ContentOf(const Row& row, const Document& document, const Highlighter::Terms& matched,
                    FieldReader& reader) const {
    Content content;
    const auto add = [&](std::string_view name, std::string_view value) {
      ReplyWriter out(&content.bytes, 2);
      out.Bulk(name);
      out.Bulk(value);
      ++content.fields;
      CheckLimit(content.bytes.size(), kResultBytesMax, "bytes of results");
    };
    const auto add_property = [&](std::string_view identifier, std::string_view name) {
      if (const std::optional<size_t> clause = query().FindDistance(identifier)) {
        const Cell& distance = row[DistanceColumn(*clause)];
        if (!distance.is_null()) add(name, distance.ToText());
        return;
      }
      if (const std::optional<size_t> field = index_->FindField(identifier))
        identifier = index_->fields[*field].identifier;
      if (const std::optional<std::string> text = TextOf(document, identifier, matched, reader))
        return add(name, *text);
      if (identifier == "__key") add(name, row[0].text);
    };
    for (const Projection& item : returned_) add_property(item.identifier, item.name);
    if (!returned_.empty()) return content;

    for (const VectorClause& clause : query().vectors) {
      if (!clause.distance_name.empty()) add_property(clause.distance_name, clause.distance_name);
    }
    if (sort_by_ && index_->FindField(*sort_by_) &&
        FieldReader::FindInHash(document, *sort_by_) == nullptr)
      add_property(*sort_by_, *sort_by_);
    for (const Document::HashField& field : document.fields) {
      if (highlighter_ && highlighter_->Find(field.name) != nullptr) {
        add(field.name, TextOf(document, field.name, matched, reader).value_or(""));
      } else {
        add(field.name, field.value);
      }
    }
    if (document.type == DocumentType::kJson) {
      const std::string whole = JsonText(JsonValue(document.json));
      returns_all_values_ ? add("$", "[" + whole + "]") : add("$", whole);
    }
    return content;
  }

  void WriteSortKey(const Row& row, ReplyWriter& reply) const {
    const Cell key = sort_by_ ? row[page_.keys[0].column] : Cell();
    if (key.is_null()) return reply.Nil();
    char buffer[kDoubleTextMax];
    reply.Bulk(key.type == Cell::Type::kNumber ? "#" + std::string(DoubleText(key.number, buffer))
                                               : "$" + key.text);
  }

  void WriteReply(Context&, ReplyWriter& reply) override {
    Deadline deadline;
    DocumentCheck check(*index_, query(), {}, deadline);
    FieldReader reader;
    const std::vector<Row> rows = ranking_->TakePage();
    const std::optional<Document> unfetched = Document();
    std::vector<std::pair<const Row*, Content>> results;
    size_t bytes = 0;
    for (const Row& row : rows) {
      const std::string& key = row[0].text;
      const std::optional<Document>& document =
          documents().empty() ? unfetched : documents().at(key);
      deadline.Spend(returned_.size());
      results.emplace_back(
          &row, has_content_ && document
                    ? ContentOf(row, *document, MatchedWords(key, document, check), reader)
                    : Content());
      bytes += results.back().second.bytes.size();
      CheckLimit(bytes, kResultBytesMax, "bytes of results");
    }

    ResultWriter out(reply, ranking_->total(), results.size(),
                     1 + has_scores_ + has_sort_keys_ + has_content_);
    for (const auto& [row, content] : results) {
      out.BeginResult();
      out.Part("id").Bulk((*row)[0].text);
      if (has_scores_) out.Part("score").Double((*row)[score_column_].number);
      if (has_sort_keys_) WriteSortKey(*row, out.Part("sortkey"));
      if (has_content_) out.Part("extra_attributes").Map(content.fields);
      reply.Raw(content.bytes);
      out.EndResult();
    }
    out.Finish();
  }

  // Constant after construction.
  const Catalog::Definition index_;
  uint64_t timeout_ms_ = 0;
  std::vector<Condition> filters_;
  std::optional<std::set<std::string, std::less<>>> in_keys_;
  std::optional<std::string> sort_by_;
  std::vector<Projection> returned_;  // empty: all
  bool is_descending_ = false, has_content_ = true, has_scores_ = false, has_sort_keys_ = false;
  bool returns_all_values_ = false;
  std::optional<Highlighter> highlighter_;
  size_t score_column_ = 0;  // 0: there is none
  Ordering page_ = {.count = kDefaultPageSize};

  std::unique_ptr<Ranking> ranking_;
};

}  // namespace

std::unique_ptr<Search> ParseDocumentSearch(Catalog::Definition index, ArgumentReader in,
                                            Round round) {
  return std::make_unique<DocumentSearch>(std::move(index), in, round);
}

}  // namespace kindred::search

// FT.SEARCH. A node's answer is that of TopRows, whose first column is the key.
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
#include "results/column_source.h"
#include "results/document_check.h"
#include "results/query_arguments.h"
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
  DocumentSearch(Catalog::Definition index, ArgumentReader in) : index_(std::move(index)) {
    QueryArguments common(in);
    while (!in.done()) {
      if (!ParseOption(in)) common.ParseOption(in);
    }
    timeout_ms_ = common.timeout_ms;
    query_ = ParseQuery(*index_, common.text, common.options);
    if (!filters_.empty()) {
      if (query_.filter.kind != Condition::Kind::kAnd)
        query_.filter = Wrap(Condition::Kind::kAnd, std::move(query_.filter));
      query_.filter.children.insert(query_.filter.children.end(), filters_.begin(), filters_.end());
    }
    PlanColumns();
    if (score_column_ != 0) common.CheckScorer();
    merged_ = std::make_unique<TopRows>(gathering_, sources_.size());
  }

  uint64_t timeout_ms() const override { return timeout_ms_; }

  bool needs_documents() const override {
    const auto is_distance = [&](const Projection& item) {
      return query_.FindDistance(item.identifier).has_value();
    };
    return has_content_ && (returned_.empty() || !std::ranges::all_of(returned_, is_distance));
  }

  bool is_light() const override {
    size_t parts = returned_.size();
    const bool has_simple_paths =
        std::ranges::all_of(returned_, IsSimplePath, &Projection::identifier) &&
        std::ranges::all_of(index_->fields, IsSimplePath, &Field::identifier);
    ForEachCondition(query_.filter, [&](const Condition& condition) {
      parts += condition.kind == Condition::Kind::kPattern ? condition.terms[1].size() : 1;
    });
    return has_simple_paths && parts <= kLightPartsMax;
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

  size_t AddColumn(ColumnSource source) {
    source.column = sources_.size();
    sources_.push_back(source);
    return source.column;
  }

  static size_t DistanceColumn(size_t clause) { return 1 + clause; }

  void PlanColumns() {
    using enum ColumnSource::Kind;
    AddColumn({kKey});
    for (size_t i = 0; i < query_.vectors.size(); ++i) AddColumn({kDistance, i});
    const bool only_counts = page_.count == 0;
    const bool sorts_by_score = !sort_by_ && query_.words > 0;
    if ((has_scores_ || sorts_by_score) && !only_counts) score_column_ = AddColumn({kScore});
    if (sorts_by_score) page_.keys.push_back({score_column_, true});
    if (sort_by_) {
      const std::optional<ColumnSource> source = ColumnSource::Find(*index_, query_, *sort_by_);
      if (!source && index_->FindField(*sort_by_))
        Fail("ERR SORTBY needs the name of a distance, not a vector field");
      if (!source) FailAbout("Property `{}` not loaded nor in schema", *sort_by_);
      if (!only_counts) page_.keys.push_back({AddColumn(*source), is_descending_});
    }
    gathering_ = page_;
    if (!query_.has_knn) return;
    page_.keys.push_back({DistanceColumn(query_.vectors.size() - 1)});
    gathering_ = {{page_.keys.back()}, 0, query_.vectors.back().k};
  }

  void WriteAnswer(const IndexView& view, ByteWriter& out) const override {
    IndexView narrowed = view;
    if (in_keys_)
      narrowed.accepts = [&, &keys = *in_keys_](std::string_view key) {
        return keys.contains(key) && view.accepts(key);
      };
    if (in_keys_) narrowed.accepts_slot = nullptr;
    TopRows best(gathering_, sources_.size());
    ForEachMatchingRow(*index_, query_, narrowed, sources_, sources_.size(),
                       [&](const Row& row, Deadline& deadline) { best.Add(row, deadline); });
    best.Write(out);
  }

  void ReadAnswer(ByteReader& in) override { merged_->Merge(in); }

  std::vector<std::string> FinishMerge() override {
    rows_ = merged_->Take();
    if (query_.has_knn) {
      Deadline deadline;
      merged_ = std::make_unique<TopRows>(page_, sources_.size());
      for (const Row& row : rows_) merged_->Add(row, deadline);
      rows_ = merged_->Take();
    }
    std::vector<std::string> keys;
    keys.reserve(rows_.size());
    for (const Row& row : rows_) keys.push_back(row[0].text);
    return keys;
  }

  Content ContentOf(const Row& row, const Document& document, FieldReader& reader) const {
    Content content;
    const auto add = [&](std::string_view name, std::string_view value) {
      ReplyWriter out(&content.bytes, 2);
      out.Bulk(name);
      out.Bulk(value);
      ++content.fields;
      CheckLimit(content.bytes.size(), kResultBytesMax, "bytes of results");
    };
    const auto add_property = [&](std::string_view identifier, std::string_view name) {
      if (const std::optional<size_t> clause = query_.FindDistance(identifier)) {
        const Cell& distance = row[DistanceColumn(*clause)];
        if (!distance.is_null()) add(name, distance.ToText());
        return;
      }
      if (const std::optional<size_t> field = index_->FindField(identifier))
        identifier = index_->fields[*field].identifier;
      if (const std::optional<std::string> text = reader.Text(document, identifier))
        add(name, *text);
    };
    for (const Projection& item : returned_) add_property(item.identifier, item.name);
    if (!returned_.empty()) return content;

    for (const VectorClause& clause : query_.vectors) {
      if (!clause.distance_name.empty()) add_property(clause.distance_name, clause.distance_name);
    }
    for (const Document::HashField& field : document.fields) add(field.name, field.value);
    if (document.type == DocumentType::kJson) {
      if (sort_by_ && index_->FindField(*sort_by_)) add_property(*sort_by_, *sort_by_);
      add("$", JsonText(JsonValue(document.json)));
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

  void WriteReply(std::span<const std::optional<Document>> documents, ReplyWriter& reply) override {
    Deadline deadline;
    DocumentCheck check(*index_, query_, deadline);
    FieldReader reader;
    const bool has_documents = needs_documents();
    const std::optional<Document> unfetched = Document();
    std::vector<std::pair<const Row*, Content>> results;
    for (size_t i = 0, bytes = 0; i < rows_.size(); ++i) {
      const std::optional<Document>& document = has_documents ? documents[i] : unfetched;
      if (!document || (has_documents && !check.StillMatches(rows_[i][0].text, document))) continue;
      deadline.Spend(returned_.size());
      results.emplace_back(&rows_[i],
                           has_content_ ? ContentOf(rows_[i], *document, reader) : Content());
      bytes += results.back().second.bytes.size();
      CheckLimit(bytes, kResultBytesMax, "bytes of results");
    }

    ResultWriter out(reply, merged_->total() - (rows_.size() - results.size()), results.size(),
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
  Query query_;
  uint64_t timeout_ms_ = 0;
  std::vector<Condition> filters_;
  std::optional<std::set<std::string, std::less<>>> in_keys_;
  std::optional<std::string> sort_by_;
  std::vector<Projection> returned_;  // empty: all
  bool is_descending_ = false, has_content_ = true, has_scores_ = false, has_sort_keys_ = false;
  std::vector<ColumnSource> sources_;
  size_t score_column_ = 0;  // 0: there is none
  Ordering page_ = {.count = kDefaultPageSize};
  Ordering gathering_;  // the page, or the k nearest

  // Of the coordinator.
  std::unique_ptr<TopRows> merged_;
  std::vector<Row> rows_;
};

}  // namespace

std::unique_ptr<Search> ParseDocumentSearch(Catalog::Definition index, ArgumentReader in) {
  return std::make_unique<DocumentSearch>(std::move(index), in);
}

}  // namespace kindred::search

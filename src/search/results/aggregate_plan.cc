#include "results/aggregate_plan.h"

#include <algorithm>
#include <functional>
#include <span>
#include <string_view>
#include <utility>

#include "query/query_parser.h"
#include "results/all_values.h"
#include "text/words.h"
#include "tree/tree_stop.h"

namespace kindred::search {

namespace {

// As in Redis, for SORTBY without MAX or LIMIT.
constexpr size_t kDefaultSortedRows = 10;
constexpr size_t kStagesMax = 32;
constexpr size_t kStageKeysMax = 32;

Reducer::Function ReducerNamed(std::string_view typed) {
  using enum Reducer::Function;
  constexpr std::pair<std::string_view, Reducer::Function> kNames[] = {
      {"COUNT", kCount},
      {"SUM", kSum},
      {"AVG", kAverage},
      {"STDDEV", kDeviation},
      {"MIN", kMin},
      {"MAX", kMax},
      {"FIRST_VALUE", kFirst},
      {"COUNT_DISTINCT", kCountDistinct},
      {"COUNT_DISTINCTISH", kCountDistinct},
      {"TOLIST", kList},
      {"QUANTILE", kQuantile}};
  for (const auto& [name, function] : kNames) {
    if (IsKeyword(typed, name)) return function;
  }
  FailUnsupported("the reducer " + std::string(typed));
}

struct ReduceClause {
  explicit ReduceClause(ArgumentReader& in)
      : function(in.Text("REDUCE")), arguments(in.List("REDUCE")) {
    if (in.Skip("AS")) {
      name = in.Text("AS");
      return;
    }
    name = "__generated_alias" + LowerCase(function);
    for (size_t i = 0; i < arguments.size(); ++i)
      name += (i == 0 ? "" : ",") + LowerCase(PropertyName(arguments[i]));
  }

  std::string_view function;
  std::span<const std::string_view> arguments;
  std::string name;
};

class AggregatePlanner {
 public:
  AggregatePlanner(const IndexDefinition& index, ArgumentReader in, QueryArguments& common,
                   Round round)
      : index_(index), in_(in), common_(common), round_(round) {}

  AggregatePlan PlanHybrid(std::span<const std::string_view> scores) {
    combined_column_ = scores.size();
    const std::vector<Clause> clauses = ParseClauses();
    plan_.query.filter.kind = Condition::Kind::kAnd;
    plan_.width += scores.size();
    if (!has_load_) Name("__key", AddSource({}));
    if (!has_load_ && scores.back().empty()) Name("__score", combined_column_);
    for (size_t i = 0; i < scores.size(); ++i) {
      if (!scores[i].empty()) Name(std::string(scores[i]), 1 + i);
    }
    for (const Clause& clause : clauses) clause();
    if (PreviousOrdering() == nullptr) Limit({.count = kDefaultSortedRows});
    FinishStages();
    return std::move(plan_);
  }

  AggregatePlan Plan() {
    const std::vector<Clause> clauses = ParseClauses();
    plan_.query = ParseQuery(index_, common_.text, common_.options);
    for (const VectorClause& clause : plan_.query.vectors) {
      if (!clause.distance_name.empty()) Use(clause.distance_name);
    }
    if (adds_scores_) {
      plan_.query.scoring = common_.scoring();
      Name("__score", AddSource({ColumnSource::Kind::kScore}));
    }
    for (const Clause& clause : clauses) clause();
    FinishStages();
    return std::move(plan_);
  }

 private:
  using Clause = std::function<void()>;
  using Arguments = std::span<const std::string_view>;

  bool is_hybrid() const { return combined_column_ != 0; }

  // Names are resolved later, as they depend on the query, whose options may come last.
  std::vector<Clause> ParseClauses() {
    std::vector<Clause> clauses;
    while (!in_.done()) {
      if (Clause clause = ParseClause()) clauses.push_back(std::move(clause));
      CheckLimit(clauses.size(), kColumnsMax, "clauses");
    }
    plan_.timeout_ms = common_.timeout_ms;
    plan_.stages.emplace_back();
    return clauses;
  }

  // Empty: it was an option.
  Clause ParseClause() {
    if (in_.Skip("LOAD")) {
      has_load_ = true;
      if (in_.Skip("*")) return [this] { LoadAll(); };
      return [this, list = in_.List("LOAD")] { Load(list); };
    }
    if (in_.Skip("APPLY")) {
      const std::string_view text = in_.Text("APPLY");
      return [this, text, name = in_.Skip("AS") ? in_.Text("AS") : text] { AddStep(text, name); };
    }
    if (in_.Skip("FILTER"))
      return [this, text = in_.Text("FILTER")] { AddStep(text, std::nullopt); };
    if (in_.Skip("GROUPBY")) {
      const Arguments keys = in_.List("GROUPBY");
      std::vector<ReduceClause> reducers;
      while (in_.Skip("REDUCE")) reducers.emplace_back(in_);
      return [this, keys, reducers] { Group(keys, reducers); };
    }
    if (in_.Skip("SORTBY")) {
      const Arguments keys = in_.List("SORTBY");
      return [this, keys, max = in_.Skip("MAX") ? in_.Count("MAX", 0, INT32_MAX) : 0] {
        Sort(keys, max);
      };
    }
    if (in_.Skip("LIMIT")) {
      Ordering limit;
      ParseLimit(in_, limit);
      return [this, limit] { Limit(limit); };
    }
    is_hybrid() ? ParseHybridOption() : ParseOption();
    return {};
  }

  void ParseOption() {
    if (in_.Skip("ADDSCORES")) {
      adds_scores_ = true;
    } else if (in_.Skip("WITHCURSOR")) {
      plan_.cursor = Cursor::Parse(in_);
    } else {
      common_.ParseOption(in_);
    }
  }

  void ParseHybridOption() {
    if (in_.Skip("NOSORT")) return;
    in_.RefuseUnsupported({"WITHCURSOR", "EXPLAINSCORE", "FORMAT", "DIALECT"});
    if (!IsKeyword(in_.rest()[0], "PARAMS") && !IsKeyword(in_.rest()[0], "TIMEOUT"))
      in_.ExpectEnd();
    common_.ParseOption(in_);
  }

  size_t NewColumn() {
    CheckLimit(plan_.width, kColumnsMax, "properties");
    return plan_.width++;
  }

  size_t AddSource(ColumnSource source) {
    source.column = NewColumn();
    plan_.sources.push_back(source);
    return source.column;
  }

  size_t AddLoaded(const std::string& name) {
    const std::optional<size_t> field = index_.FindField(name);
    plan_.loaded.push_back({field ? index_.fields[*field].identifier : name, NewColumn()});
    return plan_.loaded.back().column;
  }

  size_t Name(const std::string& name, size_t column, bool shows_null = false) {
    const auto old = std::ranges::find(plan_.output, name, &AggregatePlan::NamedColumn::name);
    (old == plan_.output.end() ? plan_.output.emplace_back() : *old) = {name, column, shows_null};
    return column;
  }

  // A field of the schema needs no LOAD.
  size_t Find(const std::string& name) {
    const auto known = std::ranges::find(plan_.output, name, &AggregatePlan::NamedColumn::name);
    if (known != plan_.output.end()) return known->column;
    if (!is_grouped_) {
      if (is_hybrid() && name == "__score") return combined_column_;
      if (is_hybrid() && name == "__key") return AddSource({});
      if (auto source = ColumnSource::Find(index_, plan_.query, name)) {
        if (source->is_field() && plan_.whole_column && !round_.is_of_version_30())
          source->kind = ColumnSource::Kind::kField;
        return Name(name, AddSource(*source));
      }
      if (plan_.whole_column) return Name(name, AddLoaded(name));
    }
    FailAbout("Property `{}` not loaded nor in schema", name);
  }

  size_t Use(std::string_view property) {
    const size_t column = Find(PropertyName(property));
    if (plan_.stages.size() == 1 &&
        std::ranges::count(plan_.loaded, column, &AggregatePlan::NamedColumn::column) > 0)
      loads_first_ = true;
    return column;
  }

  void CheckCanLoad() const {
    if (is_grouped_) Fail("LOAD cannot be applied after projectors or reducers");
  }

  void LoadAll() {
    CheckCanLoad();
    plan_.whole_column = NewColumn();
  }

  void Load(Arguments list) {
    using enum ColumnSource::Kind;
    CheckCanLoad();
    for (const Projection& item : ParseProjections(list)) {
      if (item.name == "__score" && adds_scores_) continue;
      if (item.identifier == "__score" && is_hybrid()) {
        Name(item.name, combined_column_);
        continue;
      }
      std::optional<ColumnSource> source =
          item.identifier == "__key" ? ColumnSource{kKey}
                                     : ColumnSource::Find(index_, plan_.query, item.identifier);
      if (source && source->kind == kFoldedField) source->kind = kField;
      Name(item.name, source ? AddSource(*source) : AddLoaded(item.identifier));
    }
  }

  void AddStep(std::string_view text, std::optional<std::string_view> name) {
    const auto use = [this](const std::string& property) { return Use(property); };
    Stage::Step step = {Expression::Parse(text, common_.options.parameters, use, &terms_), {}};
    if (name) {
      step.output = Name(std::string(*name), NewColumn(), /*shows_null=*/true);
    } else {
      plan_.counted_stage = plan_.stages.size() - 1;
    }
    plan_.stages.back().steps.push_back(std::move(step));
  }

  // Returns the one that has ended.
  Stage& EndStage() {
    CheckLimit(plan_.stages.size(), kStagesMax, "GROUPBY, SORTBY and LIMIT clauses");
    plan_.counted_stage = plan_.stages.size() - 1;
    plan_.stages.emplace_back();
    return plan_.stages[plan_.counted_stage];
  }

  SortKey ParseSortKey(ArgumentReader& in) {
    return {Use(in.Text("SORTBY")), !in.Skip("ASC") && in.Skip("DESC")};
  }

  Reducer MakeReducer(const ReduceClause& clause) {
    using enum Reducer::Function;
    ArgumentReader in(clause.arguments);
    Reducer reducer;
    reducer.function = ReducerNamed(clause.function);
    if (reducer.function != kCount) reducer.input = Use(in.Text(clause.function));
    if (reducer.function == kQuantile) reducer.quantile = in.Number("QUANTILE", 0, 1);
    if (reducer.function == kFirst && in.Skip("BY")) reducer.by = ParseSortKey(in);
    in.ExpectEnd();
    reducer.output = NewColumn();
    return reducer;
  }

  void Group(Arguments keys, std::span<const ReduceClause> reducers) {
    CheckLimit(keys.size(), kStageKeysMax, "properties in GROUPBY");
    Grouping grouping;
    for (const std::string_view key : keys) grouping.columns.push_back(Use(key));
    for (const ReduceClause& clause : reducers) grouping.reducers.push_back(MakeReducer(clause));
    plan_.output.clear();
    for (size_t i = 0; i < keys.size(); ++i)
      Name(PropertyName(keys[i]), grouping.columns[i], /*shows_null=*/true);
    for (size_t i = 0; i < reducers.size(); ++i)
      Name(reducers[i].name, grouping.reducers[i].output, /*shows_null=*/true);
    EndStage().grouping = std::move(grouping);
    is_grouped_ = true;
    plan_.whole_column.reset();
  }

  // Null unless the stage before ends with SORTBY or LIMIT.
  Ordering* PreviousOrdering() {
    if (plan_.stages.size() < 2) return nullptr;
    Stage& previous = plan_.stages[plan_.stages.size() - 2];
    return previous.grouping ? nullptr : &previous.ordering;
  }

  bool IsAppliedInLastStage(std::string_view property) const {
    const auto known =
        std::ranges::find(plan_.output, PropertyName(property), &AggregatePlan::NamedColumn::name);
    return known != plan_.output.end() &&
           std::ranges::any_of(plan_.stages.back().steps, [&](const Stage::Step& step) {
             return step.output == known->column;
           });
  }

  // As in Redis, a SORTBY and a LIMIT are one step, in either order, at the place of the first.
  bool JoinsLimit(Arguments keys) {
    const Ordering* const limit = PreviousOrdering();
    if (limit == nullptr || !limit->keys.empty()) return false;
    if (round_.is_of_version_30()) return plan_.stages.back().steps.empty();
    return std::ranges::none_of(keys,
                                [this](std::string_view key) { return IsAppliedInLastStage(key); });
  }

  void Sort(Arguments keys, size_t max) {
    if (keys.empty() && max == 0 && !round_.is_of_version_30()) return;
    CheckLimit(keys.size() / 2, kStageKeysMax, "properties in SORTBY");
    const size_t counted_stage = plan_.counted_stage;
    Stage later;
    if (JoinsLimit(keys)) {
      later = std::move(plan_.stages.back());
      plan_.stages.pop_back();
    }
    Ordering& ordering = plan_.stages.back().ordering;
    for (ArgumentReader in(keys); !in.done();) {
      ordering.keys.push_back(ParseSortKey(in));
      CheckLimit(ordering.keys.size(), kStageKeysMax, "properties in SORTBY");
    }
    ordering.count = max > 0 ? max : ordering.count.value_or(kDefaultSortedRows);
    EndStage();
    plan_.stages.back() = std::move(later);
    plan_.counted_stage = std::max(plan_.counted_stage, counted_stage);
  }

  void Limit(const Ordering& limit) {
    Ordering* const previous = PreviousOrdering();
    Ordering& ordering = previous != nullptr ? *previous : EndStage().ordering;
    ordering.offset = limit.offset;
    ordering.count = limit.count;
  }

  // The steps have computed with one value of each path, but the reply shows all.
  void ShowAllValues() {
    plan_.returns_all_values = true;
    for (AggregatePlan::NamedColumn& shown : plan_.output) {
      const auto source = std::ranges::find(plan_.sources, shown.column, &ColumnSource::column);
      const auto loaded =
          std::ranges::find(plan_.loaded, shown.column, &AggregatePlan::NamedColumn::column);
      const bool is_field = source != plan_.sources.end() && source->is_field();
      if (!is_field && loaded == plan_.loaded.end()) continue;
      shown.column = NewColumn();
      plan_.loaded_arrays.push_back(
          {is_field ? index_.fields[source->number].identifier : loaded->name, shown.column});
    }
  }

  void FinishStages() {
    if (!is_grouped_ && ReturnsAllValues(index_, common_.options.dialect)) ShowAllValues();
    if (plan_.stages.size() > 1 && plan_.stages.back().steps.empty()) plan_.stages.pop_back();
    if (plan_.stages[0].grouping && !loads_first_) plan_.loaded.clear();
    const bool needs_best_score = plan_.query.scoring.scorer == Scorer::kBm25StdNorm;
    if (!plan_.query.has_knn && !loads_first_ && !needs_best_score && !is_hybrid()) return;
    // The nodes then only gather the rows.
    Stage gathering;
    if (plan_.query.has_knn) {
      const size_t distance =
          AddSource({ColumnSource::Kind::kDistance, plan_.query.vectors.size() - 1});
      gathering.ordering = {{{distance}}, 0, plan_.query.vectors.back().k};
    }
    plan_.stages.insert(plan_.stages.begin(), std::move(gathering));
    ++plan_.counted_stage;
  }

  const IndexDefinition& index_;
  ArgumentReader in_;
  QueryArguments& common_;
  const Round round_;
  AggregatePlan plan_;
  size_t terms_ = 0;
  size_t combined_column_ = 0;  // of FT.HYBRID's score
  bool adds_scores_ = false, has_load_ = false, is_grouped_ = false;
  bool loads_first_ = false;  // the first stage uses what only the documents have
};

}  // namespace

AggregatePlan AggregatePlan::Parse(const IndexDefinition& index, ArgumentReader in, Round round) {
  QueryArguments common(in);
  return AggregatePlanner(index, in, common, round).Plan();
}

AggregatePlan AggregatePlan::ParseHybrid(const IndexDefinition& index, ArgumentReader in,
                                         std::span<const std::string_view> scores,
                                         QueryArguments& common) {
  return AggregatePlanner(index, in, common, {}).PlanHybrid(scores);
}

}  // namespace kindred::search

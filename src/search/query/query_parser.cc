#include "query/query_parser.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "query/condition_builder.h"
#include "schema/argument_reader.h"
#include "schema/search_limits.h"
#include "schema/terms.h"
#include "tree/tree_stop.h"

namespace kindred::search {

namespace {

constexpr double kInfinity = std::numeric_limits<double>::infinity();

// Nothing: it had only stop words, and is left out.
using Parsed = std::optional<Condition>;

// Collects the operands of an intersection or a union.
class Operands {
 public:
  explicit Operands(Condition::Kind kind) : joined_{.kind = kind} {}

  void Add(Parsed operand) {
    if (!operand) return;
    has_any_ = true;
    if (operand->kind != joined_.kind || operand->weight != 1 || operand->has_proximity() ||
        !operand->fields.empty())
      return joined_.children.push_back(std::move(*operand));
    if (joined_.children.empty()) return joined_.children.swap(operand->children);
    for (Condition& child : operand->children) joined_.children.push_back(std::move(child));
  }

  Parsed Take() {
    if (!has_any_) return std::nullopt;
    return std::move(joined_.children.size() == 1 ? joined_.children[0] : joined_);
  }

 private:
  Condition joined_;
  bool has_any_ = false;
};

bool HasWords(const Condition& condition) {
  return condition.word || (condition.kind != Condition::Kind::kNot &&
                            std::ranges::any_of(condition.children, HasWords));
}

bool ParseTruth(std::string_view text, std::string_view what) {
  if (IsKeyword(text, "true") || text == "1") return true;
  if (IsKeyword(text, "false") || text == "0") return false;
  FailAbout("Bad arguments for {}: expected true or false", what);
}

// Each `scope` has the fields in which words are looked for.
class QueryParser {
 public:
  QueryParser(const IndexDefinition& index, std::string_view text, const QueryOptions& options)
      : index_(index), options_(options), in_(text, options), build_(index, options) {}

  Query Parse() {
    for (const std::string_view name : options_.in_fields) {
      if (!index_.FindField(name)) FailAbout("Unknown field `{}` in INFIELDS", name);
    }
    FieldList scope;
    for (size_t i = 0; i < index_.fields.size(); ++i) {
      if (index_.fields[i].type == FieldType::kText && IsSearched(i)) scope.push_back(i);
    }
    Parsed filter = in_.Peek() == 0 ? Parsed() : Group(scope);
    if (in_.Skip("=>")) Knn();
    if (in_.Peek() != 0) in_.FailHere();
    // Stop words alone find nothing, but do not restrict KNN.
    query_.filter =
        std::move(filter).value_or(Condition{.kind = query_.has_knn ? Kind::kAnd : Kind::kOr});
    ApplyProximity(query_.filter);
    query_.words = build_.words();
    return std::move(query_);
  }

 private:
  using Kind = Condition::Kind;

  bool is_dialect_1() const { return options_.dialect == 1; }

  void RequireDialect2(const std::string& feature) const {
    if (is_dialect_1()) in_.FailHere("Syntax error (" + feature + " needs DIALECT 2)");
  }

  bool IsSearched(size_t field) const {
    return options_.in_fields.empty() ||
           std::ranges::count(options_.in_fields, index_.fields[field].name) > 0;
  }

  // In dialect 1, an unknown field or one of another type is none, and so matches nothing.
  FieldList Resolve(const std::string& name, FieldType type) const {
    const std::optional<size_t> field = index_.FindField(name);
    if (field && index_.fields[*field].type == type) return {static_cast<uint16_t>(*field)};
    if (is_dialect_1()) return {};
    in_.FailHere(field ? "Expected a " + std::string(NameOf(type)) + " field" : "Unknown field",
                 name);
  }

  // Makes a phrase of the words of each intersection that has a slop or an order.
  void ApplyProximity(Condition& condition) const {
    for (Condition& child : condition.children) ApplyProximity(child);
    if (condition.kind != Kind::kAnd) return;
    Condition phrase = {.kind = Kind::kPhrase,
                        .slop = condition.slop ? condition.slop : options_.slop,
                        .is_ordered = condition.is_ordered || options_.is_ordered};
    const bool applies =
        phrase.has_proximity() && std::ranges::count_if(condition.children, HasWords) > 1;
    Operands all(Kind::kAnd);
    for (Condition& child : condition.children) {
      if (applies && HasWords(child)) {
        phrase.children.push_back(std::move(child));
      } else {
        all.Add(std::move(child));
      }
    }
    if (applies) all.Add(std::move(phrase));
    const double weight = condition.weight;
    condition = all.Take().value_or(Condition{.kind = Kind::kAnd});
    condition.weight *= weight;
  }

  Parsed Group(const FieldList& scope) { return is_dialect_1() ? All(scope) : Any(scope); }

  Parsed Any(const FieldList& scope) {
    Operands any(Kind::kOr);
    do {
      any.Add(is_dialect_1() ? Unary(scope) : All(scope));
    } while (in_.Skip("|"));
    return any.Take();
  }

  Parsed All(const FieldList& scope, std::string_view ends = ")|=") {
    Operands all(Kind::kAnd);
    do {
      all.Add(is_dialect_1() ? Any(scope) : Unary(scope));
    } while (in_.Peek() != 0 && ends.find(in_.Peek()) == std::string_view::npos);
    return all.Take();
  }

  Parsed Unary(const FieldList& scope) {
    CheckLimit(++depth_, kQueryDepthMax, "levels in a query");
    build_.CountTerms(1);
    Parsed parsed;
    const bool is_negated = !in_.SeesPlainWord() && in_.Skip("-");
    if (is_negated || in_.Skip("~")) {
      parsed = is_dialect_1() ? All(scope, is_negated ? ")=~-\"" : ")=~") : Unary(scope);
      if (parsed && is_negated && parsed->kind == Kind::kNot) {
        parsed = Condition(std::move(parsed->children[0]));
      } else if (parsed) {
        parsed = Wrap(is_negated ? Kind::kNot : Kind::kOptional, std::move(*parsed));
      }
    } else {
      parsed = Primary(scope);
      Condition dropped;
      Attributes(parsed ? *parsed : dropped);
    }
    --depth_;
    return parsed;
  }

  Parsed Primary(const FieldList& scope) {
    if (in_.Skip("(")) {
      Parsed group = Group(scope);
      in_.Expect(")");
      return group;
    }
    if (in_.Skip("@")) return OnField();
    if (in_.SkipLoneStar()) return Condition{.kind = Kind::kAnd};
    if (in_.Sees("%")) return Fuzzy(scope);
    if (in_.Sees("ismissing", "(")) return Missing();

    const bool takes_more = is_dialect_1() && in_.SeesPlainWord();
    Operands words(Kind::kAnd);
    do {
      words.Add(build_.Text(scope, in_.Word()));
    } while (takes_more && in_.SeesPlainWord());
    return words.Take();
  }

  Condition Fuzzy(const FieldList& scope) {
    constexpr size_t kEditsMax = 3;
    size_t edits = 0;
    while (edits < kEditsMax && in_.Skip("%")) ++edits;
    const std::string word = in_.Value();
    for (size_t i = 0; i < edits; ++i) in_.Expect("%");
    return build_.Fuzzy(scope, word, edits);
  }

  Condition Missing() {
    RequireDialect2("ismissing");
    for (const std::string_view token : {"ismissing", "(", "@"}) in_.Expect(token);
    const std::string name = in_.Name();
    const std::optional<size_t> field = index_.FindField(name);
    if (!field) in_.FailHere("Unknown field", name);
    if (!index_.fields[*field].indexes_missing)
      FailAbout("'ismissing' requires field '{}' to be defined with 'INDEXMISSING'", name);
    in_.Expect(")");
    return {.kind = Kind::kMissing, .fields = {static_cast<uint16_t>(*field)}};
  }

  Parsed OnField() {
    const std::string name = in_.Name();
    if (const std::string_view comparison = in_.Comparison(); !comparison.empty())
      return Compared(name, comparison);
    if (in_.Sees(":", "{")) return Tags(name);
    if (in_.Sees(":", "[")) {
      in_.Expect(":");
      in_.Expect("[");
      Condition condition = Bracketed(name);
      in_.Expect("]");
      return condition;
    }
    FieldList scope = Resolve(name, FieldType::kText);
    while (in_.Skip("|")) {
      build_.CountTerms(1);
      for (const uint16_t field : Resolve(in_.Name(), FieldType::kText)) scope.push_back(field);
    }
    std::erase_if(scope, [&](size_t field) { return !IsSearched(field); });
    in_.Expect(":");
    if (in_.SkipLoneStar()) in_.FailHere("Syntax error", "*");
    Parsed parsed = is_dialect_1() ? Any(scope) : Unary(scope);
    // This keeps the group apart until ApplyProximity, so that its slop is counted by itself.
    if (parsed && parsed->kind == Kind::kAnd) parsed->fields = scope;
    return parsed;
  }

  Condition Tags(const std::string& name) {
    const FieldList fields = Resolve(name, FieldType::kTag);
    in_.Expect(":");
    in_.Expect("{");
    std::vector<Literal> tags;
    do {
      build_.CountTerms(1);
      tags.push_back(in_.Tag());
    } while (in_.Skip("|"));
    in_.Expect("}");
    return fields.empty() ? Condition() : build_.Tags(fields[0], tags);
  }

  Condition Compared(const std::string& name, std::string_view comparison) {
    RequireDialect2(std::string(comparison));
    const FieldList fields = Resolve(name, FieldType::kNumeric);
    const ConditionBuilder::Bound bound = {in_.Number(), comparison.size() == 1};
    if (comparison[0] == '<') return ConditionBuilder::Range(fields, {-kInfinity}, bound);
    if (comparison[0] == '>') return ConditionBuilder::Range(fields, bound, {kInfinity});
    const Condition equal = ConditionBuilder::Range(fields, bound, bound);
    return comparison == "==" ? equal : Wrap(Kind::kNot, equal);
  }

  ConditionBuilder::Bound Bound() {
    const bool is_exclusive = in_.Skip("(");
    return {in_.Number(), is_exclusive};
  }

  Condition Bracketed(const std::string& name) {
    for (const std::string_view relation : {"WITHIN", "CONTAINS", "INTERSECTS", "DISJOINT"}) {
      if (in_.Sees(relation)) FailUnsupported("GEOSHAPE");
    }
    if (in_.Skip("VECTOR_RANGE")) {
      RequireDialect2("VECTOR_RANGE");
      const double radius = RequireNumber(in_.Value(), "VECTOR_RANGE", 0, kInfinity);
      Condition near = AddVectorClause(name);
      // The radius has the precision of the distances, so that a returned one includes its
      // document.
      const bool is_double = index_.fields[near.fields[0]].vector.type == VectorType::kFloat64;
      query_.vectors.back().radius = is_double ? radius : static_cast<float>(radius);
      return near;
    }
    const ConditionBuilder::Bound first = Bound();
    if (in_.Sees("]")) RequireDialect2("a single number");
    const auto second = in_.Sees("]") && !first.is_exclusive ? first : Bound();
    if (in_.Sees("]"))
      return ConditionBuilder::Range(Resolve(name, FieldType::kNumeric), first, second);
    const double radius = in_.Number();
    const std::string unit = in_.Value();
    return ConditionBuilder::Circle(Resolve(name, FieldType::kGeo), {first.number, second.number},
                                    radius, unit);
  }

  Condition AddVectorClause(const std::string& name) {
    const FieldList fields = Resolve(name, FieldType::kVector);
    const VectorOptions& options = index_.fields[fields[0]].vector;
    VectorClause& clause = query_.vectors.emplace_back();
    CheckLimit(query_.vectors.size(), kVectorClausesMax, "vectors in a query");
    clause.field = fields[0];
    clause.vector = PrepareVector(options, in_.Parameter());
    clause.ef = options.ef_runtime;
    clause.epsilon = options.epsilon;
    return {.kind = Kind::kNear, .fields = fields, .clause = query_.vectors.size() - 1};
  }

  void Knn() {
    in_.Expect("[");
    RequireDialect2("KNN");
    in_.Expect("KNN");
    const size_t k = RequireCount(in_.Value(), "KNN", 0, kResultsMax);
    in_.Expect("@");
    const std::string name = in_.Name();
    Condition nearest = AddVectorClause(name);
    query_.has_knn = true;
    VectorClause& clause = query_.vectors.back();
    clause.k = k;
    while (!in_.Skip("]")) {
      const std::string attribute = in_.Name();
      SetVectorAttribute(clause, attribute, in_.Value());
    }
    Attributes(nearest);
    if (clause.distance_name.empty()) clause.distance_name = "__" + name + "_score";
  }

  void Attributes(Condition& condition) {
    while (in_.Sees("=>", "{")) {
      in_.Expect("=>");
      in_.Expect("{");
      for (; !in_.Skip("}"); in_.Skip(";")) {
        in_.Expect("$");
        const std::string name = in_.Name();
        in_.Expect(":");
        if (IsKeyword(name, "weight") && !query_.has_knn) {
          condition.weight = RequireNumber(in_.Value(), "$weight", 0, 1e9);
        } else if (IsKeyword(name, "slop")) {
          const std::optional<uint32_t> slop = ParseSlop(in_.Value());
          if (condition.kind == Kind::kAnd) condition.slop = slop;
        } else if (IsKeyword(name, "inorder")) {
          condition.is_ordered =
              ParseTruth(in_.Value(), "$inorder") && condition.kind == Kind::kAnd;
        } else if (condition.kind == Kind::kNear) {
          SetVectorAttribute(query_.vectors[condition.clause], name, in_.Value());
        } else {
          FailUnsupported("the attribute $" + name);
        }
      }
    }
  }

  void SetVectorAttribute(VectorClause& clause, const std::string& name, const std::string& value) {
    if ((IsKeyword(name, "EF_RUNTIME") || IsKeyword(name, "EPSILON")) &&
        !index_.fields[clause.field].vector.is_hnsw)
      FailAbout("Invalid option: {} needs an HNSW field", name);
    if (IsKeyword(name, "AS") || IsKeyword(name, "YIELD_DISTANCE_AS")) {
      if (index_.FindField(value) || query_.FindDistance(value))
        FailAbout("Property `{}` already exists", value);
      clause.distance_name = value;
    } else if (IsKeyword(name, "EF_RUNTIME")) {
      clause.ef = RequireCount(value, "EF_RUNTIME", 1, kEfRuntimeMax);
    } else if (IsKeyword(name, "EPSILON") && !query_.has_knn) {
      clause.epsilon = RequireNumber(value, "EPSILON", 0, 1e9);
    } else if (IsKeyword(name, "BATCH_SIZE")) {
      clause.ef = std::max(clause.ef, RequireCount(value, "BATCH_SIZE", 1, kEfRuntimeMax));
    } else if (IsKeyword(name, "HYBRID_POLICY")) {
      clause.is_exact = IsKeyword(value, "ADHOC_BF");
      if (!clause.is_exact && !IsKeyword(value, "BATCHES"))
        FailUnsupported("HYBRID_POLICY " + value);
    } else {
      FailUnsupported("the vector attribute " + name);
    }
  }

  const IndexDefinition& index_;
  const QueryOptions& options_;
  QueryScanner in_;
  ConditionBuilder build_;
  Query query_;
  size_t depth_ = 0;
};

}  // namespace

Query ParseQuery(const IndexDefinition& index, std::string_view text, const QueryOptions& options) {
  return QueryParser(index, text, options).Parse();
}

}  // namespace kindred::search

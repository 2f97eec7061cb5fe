#include "results/hybrid_arguments.h"

#include <algorithm>
#include <string>
#include <utility>

#include "query/condition_builder.h"
#include "query/query_parser.h"
#include "text/words.h"
#include "tree/tree_stop.h"

namespace kindred::search {

namespace {

Query ParseWithoutVectors(const IndexDefinition& index, std::string_view text,
                          const QueryOptions& options) {
  Query query = ParseQuery(index, text, options);
  if (!query.vectors.empty())
    Fail("ERR the SEARCH and FILTER of FT.HYBRID take no vector expression");
  return query;
}

}  // namespace

HybridArguments::HybridArguments(ArgumentReader& in) {
  in.Text("the command");
  in.Text("the index");
  in.Skip("2");
  if (!in.Skip("SEARCH")) Fail("ERR FT.HYBRID needs SEARCH and VSIM");
  text_ = in.Text("SEARCH");
  ParseName(in, kText);
  if (in.Skip("SCORER")) scorer_ = ScorerNamed(in.Text("SCORER"));
  ParseName(in, kText);
  if (!in.Skip("VSIM")) {
    in.ExpectEnd();
    Fail("ERR FT.HYBRID needs SEARCH and VSIM");
  }
  field_ = in.Text("VSIM");
  if (!field_.starts_with('@')) Fail("Missing @ prefix for vector field name");
  vector_ = in.Text("VSIM");
  is_range_ = in.Skip("RANGE");
  if (is_range_ || in.Skip("KNN")) ParseNearness(ArgumentReader(in.List("VSIM")));
  if (in.Skip("FILTER")) ParseFilter(in);
  ParseName(in, kVector);
  if (in.Skip("COMBINE")) ParseFusion(in);
}

bool HybridArguments::ParseName(ArgumentReader& in, Score score) {
  if (!in.Skip("YIELD_SCORE_AS")) return false;
  const std::string_view name = in.Text("YIELD_SCORE_AS");
  if (std::ranges::count(names_, name) > 0)
    FailAbout("Property `{}` specified more than once", name);
  names_[score] = name;
  return true;
}

void HybridArguments::ParseNearness(ArgumentReader in) {
  const std::string_view extent = is_range_ ? "RADIUS" : "K",
                         effort = is_range_ ? "EPSILON" : "EF_RUNTIME";
  extent_ = {};
  while (!in.done()) {
    in.RefuseUnsupported({"SHARD_K_RATIO"});
    if (in.Skip(extent)) {
      extent_ = in.Text(extent);
    } else if (in.Skip(effort)) {
      effort_ = in.Text(effort);
    } else if (!ParseName(in, kVector)) {
      in.ExpectEnd();
    }
  }
  if (extent_.empty()) FailAbout("Missing required argument {}", extent);
}

void HybridArguments::ParseFilter(ArgumentReader& in) {
  if (in.done() || !ParseNumber(in.rest()[0])) {
    filter_ = in.Text("FILTER");
    return;
  }
  ArgumentReader list(in.List("FILTER"));
  filter_ = list.Text("FILTER");
  while (!list.done()) {
    if (list.Skip("POLICY")) {
      is_exact_ = list.Skip("ADHOC");
      if (!is_exact_ && !list.Skip("BATCHES")) Fail("ERR POLICY must be ADHOC or BATCHES");
    } else if (list.Skip("BATCH_SIZE")) {
      list.Count("BATCH_SIZE", 1, INT64_MAX);  // A graph search chooses its own.
    } else {
      list.ExpectEnd();
    }
  }
}

void HybridArguments::ParseFusion(ArgumentReader& in) {
  constexpr double kNumberMax = 1e100;
  fusion_.is_linear = in.Skip("LINEAR");
  if (!fusion_.is_linear && !in.Skip("RRF")) Fail("ERR COMBINE needs RRF or LINEAR");
  bool has_alpha = false, has_beta = false;
  for (ArgumentReader list(in.List("COMBINE")); !list.done();) {
    if (list.Skip("WINDOW")) {
      window_ = list.Count("WINDOW", 1, kResultsMax);
    } else if (!fusion_.is_linear && list.Skip("CONSTANT")) {
      fusion_.constant = list.Number("CONSTANT", 0, kNumberMax);
    } else if (fusion_.is_linear && list.Skip("ALPHA")) {
      fusion_.weights[kText] = list.Number("ALPHA", -kNumberMax, kNumberMax);
      has_alpha = true;
    } else if (fusion_.is_linear && list.Skip("BETA")) {
      fusion_.weights[kVector] = list.Number("BETA", -kNumberMax, kNumberMax);
      has_beta = true;
    } else if (!ParseName(list, kCombined)) {
      list.ExpectEnd();
    }
  }
  if (has_alpha != has_beta) FailAbout("Missing value for {}", has_alpha ? "BETA" : "ALPHA");
  ParseName(in, kCombined);
}

Selection HybridArguments::TextList(const IndexDefinition& index,
                                    const QueryOptions& options) const {
  Selection list = {.query = ParseWithoutVectors(index, text_, options), .fetches = true};
  list.query.scoring.scorer = scorer_;
  list.stage.ordering = {{{list.AddColumn({ColumnSource::Kind::kScore}), true}}, 0, window_};
  return list;
}

// It is spelled in the query language, whose parser checks all values.
Query HybridArguments::VectorQuery(const IndexDefinition& index,
                                   const QueryOptions& options) const {
  if (!vector_.starts_with('$')) Fail("ERR VSIM needs the name of a parameter, such as $vector");
  const auto parameter = options.parameters.find(vector_.substr(1));
  if (parameter == options.parameters.end()) FailAbout("No such parameter `{}`", vector_.substr(1));
  std::string field = "@";
  for (const char byte : field_.substr(1)) {
    if (!IsWordByte(byte)) field += '\\';
    field += byte;
  }
  std::string text = is_range_ ? field + ":[VECTOR_RANGE $x $v]" : "*=>[KNN $x " + field + " $v]";
  if (!effort_.empty()) text += is_range_ ? "=>{$EPSILON: $e}" : "=>{$EF_RUNTIME: $e}";
  Query query = ParseQuery(
      index, text,
      {.dialect = 2, .parameters = {{"v", parameter->second}, {"x", extent_}, {"e", effort_}}});
  if (query.vectors.size() != 1) FailAbout("Expected a vector field, not `{}`", field_);
  return query;
}

Selection HybridArguments::VectorList(const IndexDefinition& index,
                                      const QueryOptions& options) const {
  Query near = VectorQuery(index, options);
  Selection list = {.query = ParseWithoutVectors(index, filter_, options), .fetches = true};
  Query& query = list.query;
  query.vectors = std::move(near.vectors);
  query.vectors[0].is_exact = is_exact_;
  query.has_knn = !is_range_;
  if (is_range_) {
    if (query.filter.kind != Condition::Kind::kAnd)
      query.filter = Wrap(Condition::Kind::kAnd, std::move(query.filter));
    query.filter.children.push_back(std::move(near.filter));
  }
  const size_t count = is_range_ ? window_ : std::min(query.vectors[0].k, window_);
  list.stage.ordering = {{{list.AddColumn({ColumnSource::Kind::kDistance})}}, 0, count};
  return list;
}

}  // namespace kindred::search

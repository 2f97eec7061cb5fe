#include "schema/definition_parser.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "json/json_path.h"
#include "schema/argument_reader.h"
#include "schema/document_filter.h"
#include "schema/index_path.h"
#include "schema/search_limits.h"
#include "text/words.h"
#include "tree/tree_stop.h"

namespace kindred::search {

namespace {

template <typename Enum>
std::optional<Enum> SkipNameUpTo(Enum last, ArgumentReader& in) {
  for (int i = 0; i <= static_cast<int>(last); ++i) {
    if (in.Skip(NameOf(static_cast<Enum>(i)))) return static_cast<Enum>(i);
  }
  return std::nullopt;
}

VectorOptions ParseVectorOptions(ArgumentReader& outer) {
  VectorOptions options;
  options.is_hnsw = outer.Skip("HNSW");
  if (!options.is_hnsw && !outer.Skip("FLAT"))
    FailUnsupported("the vector algorithm " + std::string(outer.Text("VECTOR")));
  std::optional<VectorType> type;
  std::optional<Metric> metric;
  for (ArgumentReader in(outer.List("VECTOR")); !in.done();) {
    if (in.Skip("TYPE")) {
      type = SkipNameUpTo(VectorType::kBfloat16, in);
      if (!type) FailUnsupported("the vector type " + std::string(in.Text("TYPE")));
    } else if (in.Skip("DIM")) {
      options.dimensions = in.Count("DIM", 1, kDimensionsMax);
    } else if (in.Skip("DISTANCE_METRIC")) {
      metric = SkipNameUpTo(Metric::kCosine, in);
      if (!metric) Fail("Bad arguments for DISTANCE_METRIC: expected L2, IP or COSINE");
    } else if (in.Skip("INITIAL_CAP") || in.Skip("BLOCK_SIZE")) {
      in.Count("INITIAL_CAP or BLOCK_SIZE", 0, INT64_MAX);  // Hints for Redis's allocator.
    } else if (options.is_hnsw && in.Skip("M")) {
      options.m = in.Count("M", 2, kLinksMax);
    } else if (options.is_hnsw && in.Skip("EF_CONSTRUCTION")) {
      options.ef_construction = in.Count("EF_CONSTRUCTION", 1, kEfConstructionMax);
    } else if (options.is_hnsw && in.Skip("EF_RUNTIME")) {
      options.ef_runtime = in.Count("EF_RUNTIME", 1, kEfRuntimeMax);
    } else if (options.is_hnsw && in.Skip("EPSILON")) {
      options.epsilon = in.Number("EPSILON", 0, 1e9);
    } else {
      in.ExpectEnd();
    }
  }
  if (!type || !metric || options.dimensions == 0)
    Fail("Missing mandatory parameter: a vector field needs TYPE, DIM and DISTANCE_METRIC");
  options.type = *type;
  options.metric = *metric;
  return options;
}

// False: the next argument is none.
bool ParseFieldOption(ArgumentReader& in, Field& field) {
  const bool is_tag = field.type == FieldType::kTag, is_text = field.type == FieldType::kText;
  if (is_text) in.RefuseUnsupported({"PHONETIC"});
  if (is_tag && in.Skip("SEPARATOR")) {
    const std::string_view separator = in.Text("SEPARATOR");
    if (separator.size() != 1)
      FailAbout("Tag separator must be a single character. Got `{}`", separator);
    field.separator = separator[0];
    return true;
  }
  // A field may have the name "weight".
  if (is_text && in.rest().size() > 1 && ParseNumber(in.rest()[1]) && in.Skip("WEIGHT")) {
    field.weight = in.Number("WEIGHT", 0, 1e9);
    return true;
  }
  const auto flag = [&](std::string_view keyword, bool applies, bool* is_set) {
    if (!applies || !in.Skip(keyword)) return false;
    *is_set = true;
    return true;
  };
  return flag("CASESENSITIVE", is_tag, &field.is_case_sensitive) ||
         flag("NOSTEM", is_text, &field.no_stem) ||
         flag("INDEXEMPTY", is_tag || is_text, &field.indexes_empty) ||
         flag("WITHSUFFIXTRIE", is_tag || is_text, &field.has_suffix_trie) ||
         flag("INDEXMISSING", true, &field.indexes_missing) ||
         flag("SORTABLE", field.type != FieldType::kVector, &field.is_sortable) ||
         flag("UNF", field.is_sortable, &field.is_unnormalized) ||
         flag("NOINDEX", field.type != FieldType::kVector, &field.no_index);
}

Field ParseField(ArgumentReader& in, DocumentType document_type) {
  const bool is_json = document_type == DocumentType::kJson;
  Field field;
  field.identifier = in.Text("SCHEMA");
  field.name = in.Skip("AS") ? in.Text("AS") : field.identifier;
  if (field.name.empty()) Fail("Field name cannot be empty");
  if (is_json) JsonPath::Parse(field.identifier);
  // Replies and filters tell a path from a name by its `$`.
  if (is_json && !field.identifier.starts_with('$'))
    field.identifier = RootedPath(field.identifier);

  in.RefuseUnsupported({"GEOSHAPE"});
  const std::optional<FieldType> type = SkipNameUpTo(FieldType::kVector, in);
  if (!type) FailAbout("Invalid field type for field `{}`, or a misplaced option", field.name);
  field.type = *type;
  if (field.type == FieldType::kVector) field.vector = ParseVectorOptions(in);
  if (field.type == FieldType::kTag && !is_json) field.separator = ',';
  while (ParseFieldOption(in, field)) {
  }

  if (field.no_index && field.indexes_missing)
    FailAbout("Field `{}` cannot be defined with both NOINDEX and INDEXMISSING", field.name);
  if (is_json || field.is_case_sensitive || field.type == FieldType::kNumeric)
    field.is_unnormalized = field.is_sortable;
  return field;
}

void ParseIndexOption(ArgumentReader& in, IndexDefinition& index) {
  if (in.done()) Fail("No schema found");
  in.RefuseUnsupported({"LANGUAGE_FIELD", "SCORE_FIELD", "PAYLOAD_FIELD", "TEMPORARY", "NOOFFSETS",
                        "NOFIELDS", "NOFREQS", "SKIPINITIALSCAN", "INDEXALL"});
  if (in.Skip("ON")) {
    const std::optional<DocumentType> type = SkipNameUpTo(DocumentType::kJson, in);
    if (!type) Fail("Bad arguments for ON: expected HASH or JSON");
    index.type = *type;
  } else if (in.Skip("PREFIX")) {
    for (const std::string_view prefix : in.List("PREFIX")) index.prefixes.emplace_back(prefix);
    CheckLimit(index.prefixes.size(), kPrefixesMax, "prefixes");
  } else if (in.Skip("LANGUAGE")) {
    index.language = in.Language();
  } else if (in.Skip("SCORE")) {
    index.score = in.Number("SCORE", 0, 1);
  } else if (in.Skip("STOPWORDS")) {
    std::vector<std::string>& words = index.stop_words.emplace();
    for (const std::string_view word : in.List("STOPWORDS")) words.push_back(FoldCase(word));
    std::ranges::sort(words);
  } else if (!in.Skip("MAXTEXTFIELDS") && !in.Skip("NOHL")) {  // These describe every index.
    in.ExpectEnd();
  }
}

}  // namespace

IndexDefinition ParseDefinition(std::span<const std::string_view> args) {
  ArgumentReader in(args);
  in.Text("FT.CREATE");
  IndexDefinition index;
  index.name = in.Text("FT.CREATE");
  if (index.name.empty() || index.name.find_first_of("\r\n") != std::string::npos)
    Fail("ERR the name of an index cannot be empty or have a line break");
  std::optional<std::string_view> filter;
  while (!in.Skip("SCHEMA")) {
    if (in.Skip("FILTER")) {
      filter = in.Text("FILTER");
    } else {
      ParseIndexOption(in, index);
    }
  }
  if (index.prefixes.empty()) index.prefixes.emplace_back();

  if (in.done()) Fail("Fields arguments are missing");
  while (!in.done()) {
    Field field = ParseField(in, index.type);
    if (index.FindField(field.name)) FailAbout("Duplicate field in schema - {}", field.name);
    index.fields.push_back(std::move(field));
    CheckLimit(index.fields.size(), kFieldsMax, "fields");
  }
  if (filter) index.filter = std::make_shared<const DocumentFilter>(*filter, index);
  index.command.assign(args.begin(), args.end());
  return index;
}

}  // namespace kindred::search

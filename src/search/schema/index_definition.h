// What FT.CREATE and FT.ALTER say about an index. Constant once it is in a catalog; any thread.
#ifndef KINDRED_SCHEMA_INDEX_DEFINITION_H_
#define KINDRED_SCHEMA_INDEX_DEFINITION_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kindred::search {

class DocumentFilter;

enum class DocumentType : uint8_t { kHash, kJson };
enum class FieldType : uint8_t { kTag, kNumeric, kText, kGeo, kVector };
enum class Metric : uint8_t { kL2, kInnerProduct, kCosine };
enum class VectorType : uint8_t { kFloat32, kFloat64, kFloat16, kBfloat16 };

// As FT.CREATE spells them.
std::string_view NameOf(DocumentType type);
std::string_view NameOf(FieldType type);
std::string_view NameOf(Metric metric);
std::string_view NameOf(VectorType type);

struct VectorOptions {
  bool is_hnsw = false;
  VectorType type = VectorType::kFloat32;
  Metric metric = Metric::kL2;
  size_t dimensions = 0;
  size_t m = 16;
  size_t ef_construction = 200;
  size_t ef_runtime = 10;
  double epsilon = 0.01;

  // Of one vector.
  size_t bytes() const {
    return dimensions * (type == VectorType::kFloat32 ? 4 : type == VectorType::kFloat64 ? 8 : 2);
  }
};

struct Field {
  std::string identifier;  // a field of the hash, or a JSONPath
  std::string name;        // in queries
  FieldType type = FieldType::kTag;
  char separator = 0;  // of tags; 0: none
  double weight = 1;
  bool is_case_sensitive = false;
  bool is_sortable = false;
  bool is_unnormalized = false;
  bool no_index = false;
  bool no_stem = false;
  bool indexes_missing = false;
  bool indexes_empty = false;
  bool has_suffix_trie = false;
  VectorOptions vector;
};

struct IndexDefinition {
  // Whether a key of database 0 has one of the prefixes.
  bool Covers(std::string_view key) const;
  // Its position in `fields`.
  std::optional<size_t> FindField(std::string_view field_name) const;
  bool IsStopWord(std::string_view word) const;
  // Names its data on a node. Under the id itself, a data format below 6 has entries of another
  // layout, which the indexer deletes like those of a dropped index. No id has the highest bit.
  uint64_t data_id() const { return id | uint64_t{1} << 63; }

  uint64_t id = 0;  // never used for another index
  // FT.ALTER raises it and appends fields. All documents must then be indexed again, and the index
  // answers meanwhile.
  uint64_t revision = 0;
  std::vector<std::string> command;  // an FT.CREATE that makes this index

  std::string name;
  DocumentType type = DocumentType::kHash;
  std::vector<std::string> prefixes;             // never none; "" covers all keys
  std::shared_ptr<const DocumentFilter> filter;  // null: none
  std::string language = "english";
  double score = 1;
  std::optional<std::vector<std::string>> stop_words;  // sorted; nothing: the default ones
  std::vector<Field> fields;
};

}  // namespace kindred::search

#endif  // KINDRED_SCHEMA_INDEX_DEFINITION_H_

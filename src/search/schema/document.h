// The contents of a key that is a hash or a JSON document. An index passes over a document of the
// other type. A plain value.
#ifndef KINDRED_SCHEMA_DOCUMENT_H_
#define KINDRED_SCHEMA_DOCUMENT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "schema/index_definition.h"

namespace kindred::search {

struct Document {
  struct HashField {
    std::string name;
    std::string value;
    uint64_t expires_ms = 0;  // 0: never
  };

  DocumentType type = DocumentType::kHash;
  std::vector<HashField> fields;  // of a hash, in the order of HGETALL
  std::string json;               // as json/json_value.h stores it
  uint64_t time = 0;              // what a flush watermark is compared with
  uint64_t expires_ms = 0;        // 0: never
  bool has_other_fields = false;  // than `fields`; no index uses them
};

struct KeyedDocument {
  std::string key;
  std::optional<Document> document;  // nothing: the key is missing, or has another type
  uint16_t slot = 0;                 // of the key; only UpdateIndex needs it
};

}  // namespace kindred::search

#endif  // KINDRED_SCHEMA_DOCUMENT_H_

// The FILTER of FT.CREATE. Its properties are the fields of the schema, other fields of a hash, and
// __key. As in Redis, a comparison with a missing field is false, and any other computation with
// one, or any error, leaves the document out.
//
// Constant; any thread.
#ifndef KINDRED_SCHEMA_DOCUMENT_FILTER_H_
#define KINDRED_SCHEMA_DOCUMENT_FILTER_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "schema/expression.h"
#include "schema/field_reader.h"

namespace kindred::search {

class DocumentFilter {
 public:
  struct Property {
    std::string identifier;
    bool is_numeric = false;
  };

  // It fails the command if `text` is malformed.
  DocumentFilter(std::string_view text, const IndexDefinition& index);

  const std::string& text() const { return text_; }
  const std::vector<Property>& properties() const { return properties_; }

  // The time in ms at which the document stops passing because a field expires. 0: it does not
  // pass. UINT64_MAX: it always does.
  uint64_t PassesUntil(std::string_view key, const Document& document, FieldReader& reader) const;

 private:
  std::string text_;
  std::vector<Property> properties_;  // the columns of expression_
  Expression expression_;
};

}  // namespace kindred::search

#endif  // KINDRED_SCHEMA_DOCUMENT_FILTER_H_

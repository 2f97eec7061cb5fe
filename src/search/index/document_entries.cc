#include "index/document_entries.h"

#include <cstddef>

namespace kindred::search {

void DocumentEntries::Read(const IndexDefinition& index, const StoredRow& from) {
  stored = from;
  exists = !stored.row.empty();
  row.Read(stored.row);
  lifetime = row.lifetime();
  postings.clear();
  if (!exists) return;
  if (!row.error().empty()) return postings.push_back({kFailureList});
  const bool is_numbered = !index.is_legacy();
  bool has_expiring_field = false;
  for (size_t i = 0; i < index.fields.size(); ++i) {
    for (const IndexRow::Term& term : row.TermsOf(i))
      postings.push_back({static_cast<uint16_t>(i), term.text, is_numbered ? term.positions : ""});
    has_expiring_field |= row.Expires(i);
  }
  for (size_t i = 0; i < index.fields.size(); ++i) {
    if (index.fields[i].indexes_missing && (row.IsMissing(i) || row.Expires(i)))
      postings.push_back({static_cast<uint16_t>(kFirstMissingList + i)});
  }
  if (index.lists_keys || is_numbered) postings.push_back({kKeyList});
  if (has_expiring_field && is_numbered) postings.push_back({kExpiringList});
  if (has_expiring_field) lifetime = {};
}

}  // namespace kindred::search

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
  bool has_expiring_field = false;
  for (size_t i = 0; i < index.fields.size(); ++i) {
    for (const IndexRow::Term& term : row.TermsOf(i))
      postings.push_back({static_cast<uint16_t>(i), term.text, term.positions});
    has_expiring_field |= row.Expires(i);
  }
  for (size_t i = 0; i < index.fields.size(); ++i) {
    if (index.fields[i].indexes_missing && (row.IsMissing(i) || row.Expires(i)))
      postings.push_back({static_cast<uint16_t>(kFirstMissingList + i)});
  }
  postings.push_back({kKeyList});
  if (!has_expiring_field) return;
  postings.push_back({kExpiringList});
  lifetime = {};
}

}  // namespace kindred::search

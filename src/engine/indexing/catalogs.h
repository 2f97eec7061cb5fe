// The index definitions of all databases: a section of the roster (membership/roster.h).
//
//   catalogs := (db:u8 catalog:bytes)*      by stored number, so that SWAPDB moves indexes too
//
// The id of an index is the hybrid time of its creation. So the watermark of a flush drops the
// indexes of a database together with its keys, as in Redis. A plain value.
#ifndef KINDRED_INDEXING_CATALOGS_H_
#define KINDRED_INDEXING_CATALOGS_H_

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "replica/stale_keys.h"
#include "schema/catalog.h"
#include "value/value.h"

namespace kindred {

struct DbIndex {
  uint8_t db = 0;
  search::Catalog::Definition definition;
};

class Catalogs {
 public:
  // Leaves out what is malformed, or dropped by these watermarks.
  static Catalogs Decode(std::string_view bytes, std::span<const uint64_t> flushed);
  std::string Encode() const;

  search::Catalog& operator[](uint8_t db) { return by_db_.at(db); }
  const search::Catalog& operator[](uint8_t db) const { return by_db_.at(db); }
  std::vector<DbIndex> All() const;
  IndexedPrefixes Prefixes() const;

 private:
  std::array<search::Catalog, kDatabases> by_db_;
};

}  // namespace kindred

#endif  // KINDRED_INDEXING_CATALOGS_H_

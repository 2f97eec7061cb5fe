#include "indexing/catalogs.h"

#include "base/bytes.h"

namespace kindred {

Catalogs Catalogs::Decode(std::string_view bytes, std::span<const uint64_t> flushed) {
  Catalogs catalogs;
  for (ByteReader in(bytes); in.remaining() > 0;) {
    const uint8_t db = in.U8();
    auto catalog = search::Catalog::Decode(in.Bytes());
    if (db < kDatabases && catalog.has_value()) catalogs[db] = *std::move(catalog);
  }
  for (const auto& [db, index] : catalogs.All()) {
    if (db >= flushed.size() || index->id > flushed[db]) continue;
    const std::string_view drop[] = {"FT.DROPINDEX", index->name};
    catalogs[db].Apply(drop, 0).IgnoreError();
  }
  return catalogs;
}

std::string Catalogs::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  for (uint8_t db = 0; db < kDatabases; ++db) {
    if (by_db_[db].empty()) continue;
    out.U8(db);
    out.Bytes(by_db_[db].Encode());
  }
  return bytes;
}

std::vector<DbIndex> Catalogs::All() const {
  std::vector<DbIndex> all;
  for (uint8_t db = 0; db < kDatabases; ++db) {
    for (const auto& index : by_db_[db].indexes()) all.push_back({db, index});
  }
  return all;
}

IndexedPrefixes Catalogs::Prefixes() const {
  IndexedPrefixes prefixes;
  for (const auto& [db, index] : All()) {
    for (const std::string& prefix : index->prefixes) prefixes.Add(db, prefix);
  }
  return prefixes;
}

}  // namespace kindred

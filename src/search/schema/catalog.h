// All index definitions and aliases of a cluster.
//
//   catalog := count:varint index* count:varint (alias:bytes name:bytes)*
//   index   := id:varint revision:varint unused:u8 count:varint argument:bytes*
//
// The arguments are those of FT.CREATE. The message of a status is a whole RESP error. A plain
// value, whose copies share the definitions.
#ifndef KINDRED_SCHEMA_CATALOG_H_
#define KINDRED_SCHEMA_CATALOG_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "schema/index_definition.h"

namespace kindred::search {

class Catalog {
 public:
  using Definition = std::shared_ptr<const IndexDefinition>;

  // Nothing: it is malformed. No bytes are an empty catalog.
  static std::optional<Catalog> Decode(std::string_view bytes);
  std::string Encode() const;

  // Runs FT.CREATE, FT.ALTER, FT.DROPINDEX, FT.ALIASADD, FT.ALIASUPDATE or FT.ALIASDEL, whose name
  // is args[0]. A new index gets `new_id`. An error changes nothing. Deleting the documents for DD
  // is left to the caller.
  absl::Status Apply(std::span<const std::string_view> args, uint64_t new_id);

  absl::StatusOr<Definition> Find(std::string_view name_or_alias) const;
  // Null: there is none.
  Definition FindById(uint64_t id) const;
  // Whether some index does.
  bool Covers(std::string_view key) const;

  bool empty() const { return indexes_.empty(); }
  // In the order of their creation.
  const std::vector<Definition>& indexes() const { return indexes_; }
  // The name of the index for each alias.
  const std::map<std::string, std::string, std::less<>>& aliases() const { return aliases_; }

 private:
  Definition Require(std::string_view name_or_alias) const;
  void Add(IndexDefinition index);
  void Alter(std::span<const std::string_view> args);
  void Drop(std::span<const std::string_view> args);
  void SetAlias(std::string_view alias, std::string_view name, bool may_exist);

  std::vector<Definition> indexes_;
  std::map<std::string, std::string, std::less<>> aliases_;
};

}  // namespace kindred::search

#endif  // KINDRED_SCHEMA_CATALOG_H_

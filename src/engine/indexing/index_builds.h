// How far this node has indexed the keys that are older than an index, or than its last FT.ALTER.
// It is stored in the batch that gets so far. The store has data of no other indexes than these.
//
//   builds := 1 (id:u64 revision:varint built_fields:varint is_done:u8 next:bytes)*
//
// Plain values.
#ifndef KINDRED_INDEXING_INDEX_BUILDS_H_
#define KINDRED_INDEXING_INDEX_BUILDS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "schema/index_definition.h"

namespace kindred {

struct IndexBuild {
  // From 0 to 1, which it is only when all is done.
  double FractionOf(const search::IndexDefinition& index) const;
  // Whether a command with these arguments cannot depend on a field that is not built yet.
  bool Answers(const search::IndexDefinition& index, std::span<const std::string> args) const;

  uint64_t revision = 0;
  uint64_t built_fields = 0;  // of the last revision that was done
  bool is_done = false;
  std::string next = {};  // the record key at which the walk goes on
};

using IndexBuilds = std::map<uint64_t, IndexBuild>;  // by IndexDefinition::data_id

std::string EncodeBuilds(const IndexBuilds& builds);
std::optional<IndexBuilds> DecodeBuilds(std::string_view bytes);

}  // namespace kindred

#endif  // KINDRED_INDEXING_INDEX_BUILDS_H_

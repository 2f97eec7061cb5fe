// The progress of this node's index builds. A new index, or one that FT.ALTER has given more
// fields, has to take in the keys that exist already. The indexer (indexing/indexer.h) *builds* it
// by a walk over all records in key order, while marks cover the keys that are written meanwhile.
//
// The progress is stored in the same batch as the index entries, so a build resumes after a crash.
// It also lists the indexes that have entries in the store, so that those of a dropped one are
// found.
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
  // The share of the walk that is done, from 0 to 1. It is 1 only at the end.
  double FractionOf(const search::IndexDefinition& index) const;
  // Whether the index can answer this FT command already. While an altered index is built again,
  // it answers the commands that cannot depend on the added fields.
  bool CanAnswer(const search::IndexDefinition& index, std::span<const std::string> args) const;

  uint64_t revision = 0;      // of the definition that the walk is for (search::RevisionOfData)
  uint64_t built_fields = 0;  // so many fields were indexed by the last walk that has ended
  bool is_done = false;
  std::string next = {};  // the record key at which the walk goes on
};

using IndexBuilds = std::map<uint64_t, IndexBuild>;  // by IndexDefinition::data_id

std::string EncodeBuilds(const IndexBuilds& builds);
// Nothing: the bytes are damaged or of another format.
std::optional<IndexBuilds> DecodeBuilds(std::string_view bytes);

}  // namespace kindred

#endif  // KINDRED_INDEXING_INDEX_BUILDS_H_

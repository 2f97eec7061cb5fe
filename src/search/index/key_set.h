// A set of keys that keeps only their 128-bit hashes, and fails the query when it is full. A plain
// value.
#ifndef KINDRED_INDEX_KEY_SET_H_
#define KINDRED_INDEX_KEY_SET_H_

#include <cstdint>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "base/hash.h"
#include "schema/argument_reader.h"
#include "schema/search_limits.h"

namespace kindred::search {

class KeySet {
 public:
  // False: it was there.
  bool Insert(std::string_view key) {
    CheckLimit(hashes_.size(), kVectorMatchesMax, "documents in a vector search");
    return hashes_.insert(HashOf(key)).second;
  }
  bool Contains(std::string_view key) const { return hashes_.contains(HashOf(key)); }

 private:
  static std::pair<uint64_t, uint64_t> HashOf(std::string_view key) {
    return {Hash64(key), Hash64(key, 1)};
  }

  absl::flat_hash_set<std::pair<uint64_t, uint64_t>> hashes_;
};

}  // namespace kindred::search

#endif  // KINDRED_INDEX_KEY_SET_H_

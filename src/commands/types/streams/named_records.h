// Records in a Tree, in the order of their names: the groups of a stream, the consumers of a group.
// Several such sets share a tree, each under a number of its own, its scope.
//
//   key   := scope:number head          the first 64 bytes of the name, or all of a shorter one
//   value := tail:bytes record          the rest of the name
//
// streams/stream_id.h has `number`. Names with the same head are in the order of their tails.
//
// It throws, and its views last, as the tree's do. A value on the stack of one thread.
#ifndef KINDRED_STREAMS_NAMED_RECORDS_H_
#define KINDRED_STREAMS_NAMED_RECORDS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "collection/arguments.h"
#include "tree/tree.h"

namespace kindred {

class NamedRecords {
 public:
  // `tree` outlives it.
  NamedRecords(Tree& tree, uint64_t scope) : tree_(tree), scope_(scope) {}

  uint64_t size() const { return Ranks().size(); }
  std::optional<std::string_view> Find(std::string_view name) const;
  // The name and the record. REQUIRES: index < size()
  std::pair<std::string, std::string_view> At(uint64_t index) const;
  void ForEach(absl::FunctionRef<void(std::string name, std::string_view record)> visit) const;

  void Put(std::string_view name, std::string_view record);
  void Erase(std::string_view name);
  void Clear();

 private:
  // Where a name is, or would be put.
  struct Place {
    uint64_t rank = 0;
    std::optional<std::string_view> record;
  };

  std::string KeyOf(std::string_view name) const;
  Place PlaceOf(std::string_view name) const;
  RankRange Ranks() const;
  std::pair<std::string, std::string_view> Decode(const Tree::Entry& entry) const;

  Tree& tree_;
  const uint64_t scope_;
};

// The ranks of the entries whose keys are not less than `from`, and less than `to`.
RankRange RanksBetweenKeys(Tree& tree, std::string_view from, std::string_view to);
// The ranks of the entries whose keys begin with the number `scope`.
RankRange RanksOfScope(Tree& tree, uint64_t scope);

}  // namespace kindred

#endif  // KINDRED_STREAMS_NAMED_RECORDS_H_

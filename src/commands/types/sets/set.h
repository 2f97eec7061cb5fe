// A Redis set in a Collection: its members are the names of a Dictionary in the first tree.
//
//   header := "" | encoding:u8 next_sequence:varint      "": an intset. 1: listpack, 2: hashtable
//   value  := stamp [sequence:varint]                    of a member; a listpack's count from 1
//
// The encoding only says in which order members are told, which applications rely on for small
// sets. It changes at Redis's default limits, and never back. An intset is told in numeric order.
// A listpack is told by sequence number, behind the members without one that it had as an intset.
//
// It throws, and its views last, as the tree's do. A value on the stack of one thread.
#ifndef KINDRED_SETS_SET_H_
#define KINDRED_SETS_SET_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "collection/collection.h"
#include "tree/dictionary.h"

namespace kindred {

class Set {
 public:
  using Visit = absl::FunctionRef<void(std::string_view)>;

  static constexpr size_t kIntsetMembersMax = 512;
  static constexpr size_t kListpackMembersMax = 128;
  static constexpr size_t kListpackMemberBytesMax = 64;

  // `collection` outlives it.
  explicit Set(Collection& collection);

  uint64_t size() const { return members_.size(); }
  // As OBJECT ENCODING tells it.
  std::string_view encoding() const;

  bool Has(std::string_view member) { return members_.Find(member).value.has_value(); }
  // Ranks follow the hashes of the members, not the order of ForEach.
  std::string_view At(uint64_t rank) { return members_.At(rank).name; }
  // The set must not be changed meanwhile. It goes on behind a visit that misses a page.
  void ForEach(Visit visit);
  // As Dictionary::Scan, but a small set is told at once.
  uint64_t Scan(uint64_t cursor, uint64_t count, Visit visit);

  // Each is false if the set has the same members as before.
  bool Add(std::string_view member);
  // A member that is there is added anew, so that a concurrent remove does not take it.
  bool Renew(std::string_view member);
  bool Remove(std::string_view member);
  void RemoveAt(std::vector<uint64_t> ranks) { members_.EraseRanks(std::move(ranks)); }
  // Quicker than to add them one by one. REQUIRES: it is new, and no member is there twice
  void Fill(std::span<const std::string_view> members);

 private:
  enum class Encoding : uint8_t { kIntset = 0, kListpack = 1, kHashtable = 2 };
  struct Header {
    Encoding encoding = Encoding::kIntset;
    uint64_t next_sequence = 1;
  };

  static Encoding EncodingWith(Encoding encoding, std::string_view member, uint64_t new_size);
  void Insert(const Dictionary::Place& place, std::string_view member);
  Header ReadHeader() const;
  void WriteHeader(const Header& header);

  Collection& collection_;
  Dictionary members_;
};

}  // namespace kindred

#endif  // KINDRED_SETS_SET_H_

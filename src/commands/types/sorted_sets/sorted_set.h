// A sorted set in the two trees of a Collection. The first has the members in the order of their
// scores, and of their bytes where scores are equal. The second is a Dictionary from member to
// score.
//
//   header := "" | 0x01                     0x01: it has outgrown Redis's listpack limits
//   first tree:
//     key   := score member_head            the member's first 256 bytes, or all if it has fewer
//     value := member_tail                  the rest of the member
//   second tree:
//     name  := member
//     value := score
//   score  := u64                           big-endian: the bits of the double, all inverted if it
//                                           is negative, else the sign bit set; never NaN or -0
//
// It throws, and its views last, as a tree's do. A value on the stack of one thread.
#ifndef KINDRED_SORTED_SETS_SORTED_SET_H_
#define KINDRED_SORTED_SETS_SORTED_SET_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "collection/collection.h"
#include "tree/dictionary.h"
#include "tree/tree.h"

namespace kindred {

struct ScoredMember {
  std::string member;
  double score = 0;

  // The order of a sorted set.
  bool operator<(const ScoredMember& other) const {
    return score != other.score ? score < other.score : member < other.member;
  }
};

class SortedSet {
 public:
  // `member` is good until the visit returns.
  using Visit = absl::FunctionRef<void(std::string_view member, double score)>;

  // `collection` outlives it.
  explicit SortedSet(Collection& collection);

  // Scores ascend by this number.
  static uint64_t OrderOf(double score);

  uint64_t size() const { return by_score_.size(); }
  // For OBJECT ENCODING: "listpack" or "skiplist".
  std::string_view encoding() const { return is_small() ? "listpack" : "skiplist"; }

  std::optional<double> ScoreOf(std::string_view member);
  // REQUIRES: `member` is there with this score
  uint64_t RankOf(std::string_view member, double score);
  // The rank of the first member whose score is not less than `score`; if `is_upper`, is greater.
  uint64_t ScoreBound(double score, bool is_upper);
  // The same for the bytes of members. As in Redis, it means little unless all scores are equal.
  uint64_t MemberBound(std::string_view member, bool is_upper);

  // Visits the ranks from `from` up to, but without, `to`. The set must not be changed meanwhile.
  void Scan(uint64_t from, uint64_t to, Tree::Order order, Visit visit);
  // Ascending until `visit` returns false, as Tree::ScanWhile.
  void ScanWhile(uint64_t from, uint64_t to,
                 absl::FunctionRef<bool(std::string_view member, double score)> visit);
  // As Scan, but ranks follow the hashes. Another set finds the members fastest in that order.
  void ScanByHash(uint64_t from, uint64_t to, Visit visit);
  // What Scan visits, as a copy.
  std::vector<ScoredMember> Slice(uint64_t from, uint64_t to, Tree::Order order);
  // A step of ZSCAN, as Dictionary::Scan. A small set is visited at once, in order.
  uint64_t ScanFromCursor(uint64_t cursor, uint64_t count, Visit visit);

  // Adds the member or changes its score; true if it is new. REQUIRES: `score` is not NaN
  bool Put(std::string_view member, double score);
  // The same with the score that `decide` makes of the old one. Nothing: no change.
  void Update(std::string_view member,
              absl::FunctionRef<std::optional<double>(std::optional<double> old)> decide);
  // False: it was not there.
  bool Remove(std::string_view member);
  void Erase(uint64_t from, uint64_t to);
  // Quicker than to put them one by one; they may be in any order.
  // REQUIRES: it is empty, no member is there twice, and no score is NaN
  void Fill(std::vector<ScoredMember> members);

 private:
  bool is_small() const { return header_.empty(); }
  void NoteGrowth(std::string_view member);
  // The first rank that is not before this member with this score; if `is_upper`, is behind it.
  uint64_t Bound(std::string_view member, double score, bool is_upper);

  std::string& header_;
  Tree& by_score_;
  Dictionary by_member_;
};

// Builds the two trees of a sorted set bottom-up, over many commands. Each tree gets all members in
// its own order, so each page is written once. Until the commit they are the third and fourth tree
// of the collection, which no other command looks at. The fifth has one entry: the sum of the
// hashes of what the one has got, less that of the other.
class SortedSetBuilder {
 public:
  // By SortedSet::OrderOf the score, or Dictionary::OrderOf the member; then by the member's bytes.
  enum class Order : uint8_t { kByScore, kByHash };

  // `collection` outlives it.
  explicit SortedSetBuilder(Collection& collection) : collection_(collection) {}

  uint64_t size(Order order) { return TreeOf(order).size(); }
  // Fails the command unless each comes behind the one before it. REQUIRES: no score is NaN
  void Append(Order order, std::span<const ScoredMember> members);
  // What was built replaces the set. Fails the command unless both trees have got the same.
  void Commit();

 private:
  Tree& TreeOf(Order order);
  ScoredMember Last(Order order);
  uint64_t TakeBalance();

  Collection& collection_;
};

}  // namespace kindred

#endif  // KINDRED_SORTED_SETS_SORTED_SET_H_

// Union, intersection and difference of sorted sets. A plain set counts as one whose scores are 1,
// and a key that does not exist as an empty one.
//
// It throws as a tree does. A value on the stack of one thread.
#ifndef KINDRED_SORTED_SETS_SORTED_SET_OPERANDS_H_
#define KINDRED_SORTED_SETS_SORTED_SET_OPERANDS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "collection/command_keys.h"
#include "sets/set.h"
#include "sorted_sets/sorted_set.h"

namespace kindred {

class SortedSetOperands {
 public:
  // kCount is a sum in which every score is 1.
  enum class Aggregate : uint8_t { kSum, kMin, kMax, kCount };

  // Reads the key as the next operand. Fails with WRONGTYPE. `key` outlives it.
  void Add(CommandKey& key) { operands_.emplace_back(key); }
  size_t size() const { return operands_.size(); }
  void set_weight(size_t i, double weight) { operands_[i].weight = weight; }
  void set_aggregate(Aggregate aggregate) { aggregate_ = aggregate; }

  // The members of each result are in no particular order. REQUIRES: size() > 0
  std::vector<ScoredMember> Union();
  std::vector<ScoredMember> Intersection();
  std::vector<ScoredMember> Difference();
  // It stops counting at `limit`, unless that is 0.
  uint64_t IntersectionSize(uint64_t limit);

 private:
  struct Operand {
    explicit Operand(CommandKey& key);

    uint64_t size() const;
    std::optional<double> ScoreOf(std::string_view member);
    // Of any order that stays the same.
    void Scan(uint64_t from, uint64_t to, SortedSet::Visit visit);
    void ForEach(SortedSet::Visit visit) { Scan(0, size(), visit); }

    std::optional<SortedSet> sorted;  // at most one of the two
    std::optional<Set> plain;
    double weight = 1;
  };

  // The smallest first. Redis adds scores in this order, which shows in their rounding.
  std::vector<Operand*> BySize();
  // Infinity times zero is NaN.
  double Weighted(const Operand& operand, double score) const;
  double Aggregated(double so_far, double score) const;
  // `score` is the member's in the first of `operands`. Nothing: one of the others lacks it.
  std::optional<double> CommonScore(std::span<Operand* const> operands, std::string_view member,
                                    double score) const;

  std::vector<Operand> operands_;
  Aggregate aggregate_ = Aggregate::kSum;
};

}  // namespace kindred

#endif  // KINDRED_SORTED_SETS_SORTED_SET_OPERANDS_H_

#include "sorted_sets/sorted_set_operands.h"

#include <algorithm>
#include <cmath>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"

namespace kindred {
namespace {

constexpr double kPlainScore = 1;

double ZeroIfNan(double score) { return std::isnan(score) ? 0 : score; }

}  // namespace

SortedSetOperands::Operand::Operand(CommandKey& key) {
  key.CountLookup();
  if (key.value() == nullptr) return;
  if (key.value()->kind == Kind::kSet) {
    plain.emplace(*key.Find(Kind::kSet));
  } else {
    sorted.emplace(*key.Find(Kind::kSortedSet));
  }
}

uint64_t SortedSetOperands::Operand::size() const {
  if (sorted.has_value()) return sorted->size();
  return plain.has_value() ? plain->size() : 0;
}

std::optional<double> SortedSetOperands::Operand::ScoreOf(std::string_view member) {
  if (sorted.has_value()) return sorted->ScoreOf(member);
  if (plain.has_value() && plain->Has(member)) return kPlainScore;
  return std::nullopt;
}

void SortedSetOperands::Operand::Scan(uint64_t from, uint64_t to, SortedSet::Visit visit) {
  if (sorted.has_value()) return sorted->ScanByHash(from, to, visit);
  if (!plain.has_value()) return;
  if (to - from == size())
    return plain->ForEach([&](std::string_view member) { visit(member, kPlainScore); });
  ForEachElement(to - from, [&](size_t i) { visit(plain->At(from + i), kPlainScore); });
}

double SortedSetOperands::Weighted(const Operand& operand, double score) const {
  return aggregate_ == Aggregate::kCount ? operand.weight : score * operand.weight;
}

std::vector<SortedSetOperands::Operand*> SortedSetOperands::BySize() {
  std::vector<Operand*> operands;
  operands.reserve(size());
  for (Operand& operand : operands_) operands.push_back(&operand);
  std::ranges::stable_sort(operands, {}, &Operand::size);
  return operands;
}

// If `score` is NaN, a sum becomes zero, and a minimum or maximum stays.
double SortedSetOperands::Aggregated(double so_far, double score) const {
  if (aggregate_ == Aggregate::kMin) return std::min(so_far, score);
  return aggregate_ == Aggregate::kMax ? std::max(so_far, score) : ZeroIfNan(so_far + score);
}

std::vector<ScoredMember> SortedSetOperands::Union() {
  const std::vector<Operand*> operands = BySize();
  std::vector<ScoredMember> members;
  absl::flat_hash_map<std::string, size_t> places;
  ForEachElement(operands.size(), [&](size_t i) {
    operands[i]->ForEach([&](std::string_view member, double score) {
      score = ZeroIfNan(Weighted(*operands[i], score));
      const auto [place, is_new] = places.try_emplace(std::string(member), members.size());
      if (is_new) return members.push_back({std::string(member), score});
      members[place->second].score = Aggregated(members[place->second].score, score);
    });
  });
  return members;
}

std::optional<double> SortedSetOperands::CommonScore(std::span<Operand* const> operands,
                                                     std::string_view member, double score) const {
  score = ZeroIfNan(Weighted(*operands.front(), score));
  for (Operand* operand : operands.subspan(1)) {
    const std::optional<double> found = operand->ScoreOf(member);
    if (!found.has_value()) return std::nullopt;
    score = Aggregated(score, Weighted(*operand, *found));
  }
  return score;
}

std::vector<ScoredMember> SortedSetOperands::Intersection() {
  const std::vector<Operand*> operands = BySize();
  std::vector<ScoredMember> members;
  operands.front()->ForEach([&](std::string_view member, double score) {
    const std::optional<double> common = CommonScore(operands, member, score);
    if (common.has_value()) members.push_back({std::string(member), *common});
  });
  return members;
}

// Each step takes twice as many members as the last, so a low limit reads few pages.
uint64_t SortedSetOperands::IntersectionSize(uint64_t limit) {
  const std::vector<Operand*> operands = BySize();
  const uint64_t candidates = operands.front()->size();
  if (limit == 0 || limit > candidates) limit = candidates;
  uint64_t count = 0;
  for (uint64_t from = 0, stride = limit; from < candidates && count < limit; stride *= 2) {
    const uint64_t to = std::min(from + stride, candidates);
    operands.front()->Scan(from, to, [&](std::string_view member, double score) {
      if (CommonScore(operands, member, score).has_value()) ++count;
    });
    from = to;
  }
  return std::min(count, limit);
}

// Operands that are smaller than the first are read whole. In the others its members are looked up.
std::vector<ScoredMember> SortedSetOperands::Difference() {
  Operand& first = operands_.front();
  absl::flat_hash_set<std::string> excluded;
  std::vector<Operand*> larger;
  ForEachElement(size() - 1, [&](size_t i) {
    Operand& other = operands_[i + 1];
    if (other.size() >= first.size()) return larger.push_back(&other);
    other.ForEach([&](std::string_view member, double) { excluded.emplace(member); });
  });
  std::vector<ScoredMember> members;
  first.ForEach([&](std::string_view member, double score) {
    ScoredMember candidate = {std::string(member), score};
    const auto has_it = [&](Operand* other) { return other->ScoreOf(member).has_value(); };
    if (excluded.contains(candidate.member) || std::ranges::any_of(larger, has_it)) return;
    members.push_back(std::move(candidate));
  });
  return members;
}

}  // namespace kindred

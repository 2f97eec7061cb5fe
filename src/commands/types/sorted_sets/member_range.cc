#include "sorted_sets/member_range.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <string>

#include "tree/tree_stop.h"

namespace kindred {
namespace {

// Redis takes more here than for a score: leading space, overflow, and the empty string for 0.
double ScoreOfEnd(std::string_view text) {
  const std::string terminated(text);
  char* end = nullptr;
  const double score = std::strtod(terminated.c_str(), &end);
  if (*end != '\0' || std::isnan(score)) Fail("ERR min or max is not a float");
  return score;
}

}  // namespace

MemberRange::MemberRange(By by, std::string_view start, std::string_view stop, Tree::Order order)
    : by_(by),
      descends_(order == Tree::Order::kDescending),
      start_(Parse(start)),
      stop_(Parse(stop)) {}

MemberRange::End MemberRange::Parse(std::string_view text) const {
  End end = {.text = text, .is_excluded = text.starts_with('(')};
  switch (by_) {
    case By::kRank:
      end.index = IntegerArgument(text);
      break;
    case By::kScore:
      end.score = ScoreOfEnd(text.substr(end.is_excluded ? 1 : 0));
      break;
    case By::kLex:
      if (!end.is_excluded && !text.starts_with('[') && text != "-" && text != "+")
        Fail("ERR min or max not valid string range item");
      break;
  }
  return end;
}

uint64_t MemberRange::BoundIn(SortedSet& set, const End& end, bool is_upper) const {
  if (by_ == By::kScore) return set.ScoreBound(end.score, is_upper);
  if (end.text == "-") return 0;
  if (end.text == "+") return set.size();
  return set.MemberBound(end.text.substr(1), is_upper);
}

RankRange MemberRange::RanksIn(SortedSet& set) const {
  if (by_ == By::kRank) {
    const RankRange ranks = RanksOf(start_.index, stop_.index, set.size());
    return descends_ ? RankRange{set.size() - ranks.to, set.size() - ranks.from} : ranks;
  }
  const End& min = descends_ ? stop_ : start_;
  const End& max = descends_ ? start_ : stop_;
  RankRange ranks;
  ForEachElement(2, [&](size_t i) {
    if (i == 0) ranks.from = BoundIn(set, min, min.is_excluded);
    if (i == 1) ranks.to = BoundIn(set, max, !max.is_excluded);
  });
  return {ranks.from, std::max(ranks.from, ranks.to)};
}

}  // namespace kindred

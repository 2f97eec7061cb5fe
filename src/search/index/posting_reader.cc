#include "index/posting_reader.h"

#include <utility>

#include "geo/geo_area.h"
#include "query/matcher.h"
#include "schema/argument_reader.h"
#include "schema/search_limits.h"
#include "schema/terms.h"

namespace kindred::search {

namespace {

// A seek costs about as much as reading so many postings.
constexpr size_t kStepsPerSeek = 16;

// The nine cells around a center do not cover a circle that is very large, or at an edge of the
// grid.
bool FitsCells(const Condition& circle) {
  const double degrees = circle.radius_m / kEarthRadiusMeters / kRadiansPerDegree;
  return degrees < 10 && std::abs(circle.center.latitude) + degrees < 80 &&
         circle.center.longitude < 179.999;
}

}  // namespace

std::vector<PostingReader::Range> PostingReader::RangesOf(const Condition& leaf, uint16_t field) {
  using enum Condition::Kind;
  const std::string list(keys_.List(leaf.kind == kMissing ? kFirstMissingList + field : field));
  std::vector<Range> ranges;
  if (leaf.kind == kTerms) {
    for (const std::string& term : leaf.terms) ranges.push_back({list + term, list + term + '\1'});
  } else if (leaf.kind == kRange) {
    ranges.push_back({list + leaf.terms[0], list + leaf.terms[1] + '\1'});
  } else if (leaf.kind == kPattern) {
    ranges.push_back({list + leaf.terms[0], PrefixEnd(list + leaf.terms[0])});
  } else if (leaf.kind == kCircle && FitsCells(leaf)) {
    for (const GeoCell& cell :
         GeoArea{leaf.center, false, leaf.radius_m, leaf.radius_m, {}}.Cells())
      ranges.push_back({list + NumberTerm(cell.FirstScore()), list + NumberTerm(cell.EndScore())});
  } else {
    ranges.push_back({list, PrefixEnd(list)});
  }
  return ranges;
}

bool PostingReader::ReadEntries(const Condition& leaf, VisitEntry visit, size_t& steps_left) {
  for (const uint16_t field : leaf.fields) {
    for (Range& range : RangesOf(leaf, field)) {
      if (!ReadRange(leaf, field, std::move(range), visit, steps_left)) return false;
    }
  }
  return true;
}

bool PostingReader::ReadRange(const Condition& leaf, uint16_t field, Range range, VisitEntry visit,
                              size_t& steps_left) {
  const bool is_pattern = leaf.kind == Condition::Kind::kPattern;
  const bool tests_terms = is_pattern || leaf.kind == Condition::Kind::kCircle;
  const size_t term_begin = keys_.List(0).size();
  std::string last_head;  // a key up to the end of its term
  bool goes_on = true, is_accepted = true;
  size_t rejected = 0, expansions = 0;

  const auto read = [&](std::string_view key, std::string_view value) {
    deadline_.SpendBytes(value.size());
    if (steps_left == 0) return goes_on = false;
    --steps_left;
    const size_t term_end = key.find('\0', term_begin);
    const std::string_view term = key.substr(term_begin, term_end - term_begin);
    if (tests_terms && key.substr(0, term_end) != last_head) {
      last_head = key.substr(0, term_end);
      is_accepted = AcceptsInTime(leaf, term, deadline_);
      if (is_accepted && is_pattern)
        CheckLimit(++expansions, kExpansionsMax, "terms for a wildcard");
      rejected = 0;
    }
    if (is_accepted) return goes_on = visit({field, term, key.substr(term_end + 1), value});
    if (++rejected < kStepsPerSeek) return true;
    range.from = last_head + '\1';
    return false;
  };
  while (!range.from.empty()) {
    deadline_.Spend(kStepsPerSeek);
    reader_.Scan(std::exchange(range.from, {}), range.until, read);
  }
  return goes_on;
}

}  // namespace kindred::search

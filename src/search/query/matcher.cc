#include "query/matcher.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/bytes.h"

namespace kindred::search {

namespace {

// BM25's usual k1 and b.
constexpr double kSaturation = 1.2;
constexpr double kLengthInfluence = 0.75;
// Nested weights must not reach infinity, which a weight of 0 would turn into NaN.
constexpr double kScoreMax = 1e100;

std::optional<double> ZeroIf(bool matches) { return matches ? std::optional(0.0) : std::nullopt; }

double CountVarints(std::string_view bytes) {
  return std::ranges::count_if(bytes, [](uint8_t byte) { return byte < 0x80; });
}

}  // namespace

std::optional<double> Matcher::Score(const Condition& condition) {
  deadline_.Spend();
  const std::optional<double> score = UnweightedScore(condition);
  return score ? std::optional(std::min(*score * condition.weight, kScoreMax)) : std::nullopt;
}

std::optional<double> Matcher::UnweightedScore(const Condition& condition) {
  using enum Condition::Kind;
  switch (condition.kind) {
    case kAnd:
      return ScoreAll(condition);
    case kOr:
      return ScoreAny(condition);
    case kNot:
      return ZeroIf(!Score(condition.children[0]));
    case kOptional:
      return statistics_ == nullptr ? 0 : Score(condition.children[0]).value_or(0);
    case kPhrase:
      if (condition.has_proximity()) {
        const std::optional<double> score = ScoreAll(condition);
        return score && HasProximity(condition) ? score : std::nullopt;
      }
      for (const size_t field : condition.fields) {
        if (HasPhrase(condition, field)) return ScoreAll(condition);
      }
      return std::nullopt;
    case kMissing:
      return ZeroIf(row_.IsMissing(condition.fields[0]));
    case kNear: {
      const std::optional<double> distance = distance_to_(condition.clause);
      return ZeroIf(distance && *distance <= query_.vectors[condition.clause].radius);
    }
    case kTerms:
    case kRange:
    case kPattern:
    case kCircle:
      break;
  }
  return ScoreTerms(condition);
}

std::optional<double> Matcher::ScoreAll(const Condition& condition) {
  double sum = 0;
  for (const Condition& child : condition.children) {
    const std::optional<double> score = Score(child);
    if (!score) return std::nullopt;
    sum += *score;
  }
  return sum;
}

std::optional<double> Matcher::ScoreAny(const Condition& condition) {
  std::optional<double> sum;
  for (const Condition& child : condition.children) {
    if (const std::optional<double> score = Score(child)) sum = sum.value_or(0) + *score;
    if (sum && statistics_ == nullptr) break;
  }
  return sum;
}

std::span<const IndexRow::Term> Matcher::TermsFor(const Condition& condition, size_t field) {
  const std::span<const IndexRow::Term> terms = row_.TermsOf(field);
  if (condition.kind == Condition::Kind::kCircle) return terms;
  const std::string_view low = condition.terms.front(), high = condition.terms.back();
  const auto first = std::ranges::lower_bound(terms, low, {}, &IndexRow::Term::text);
  return {first, std::find_if_not(first, terms.end(), [&](const IndexRow::Term& term) {
            deadline_.Spend();
            return condition.kind == Condition::Kind::kPattern ? term.text.starts_with(low)
                                                               : term.text <= high;
          })};
}

std::optional<double> Matcher::ScoreTerms(const Condition& condition) {
  const bool is_scored = statistics_ != nullptr && condition.word.has_value();
  bool matches = false;
  double frequency = 0;
  for (const size_t field : condition.fields) {
    for (const IndexRow::Term& term : TermsFor(condition, field)) {
      if (!AcceptsInTime(condition, term.text, deadline_)) continue;
      if (!is_scored) return 0;
      matches = true;
      deadline_.SpendBytes(term.positions.size());
      frequency += index_.fields[field].weight * CountVarints(term.positions);
    }
  }
  if (!matches) return std::nullopt;
  const double length =
      1 - kLengthInfluence + kLengthInfluence * row_.words() / statistics_->average_words;
  return statistics_->idf[condition.word.value_or(0)] * frequency * (kSaturation + 1) /
         (frequency + kSaturation * length);
}

bool Matcher::HasProximity(const Condition& phrase) {
  Proximity proximity(row_, deadline_);
  for (const Condition& child : phrase.children) {
    AddOccurrences(child, proximity);
    proximity.FinishOperand();
  }
  return proximity.Holds(phrase.slop.value_or(UINT32_MAX), phrase.is_ordered);
}

void Matcher::AddOccurrences(const Condition& condition, Proximity& proximity) {
  using enum Condition::Kind;
  for (const Condition& child : condition.children) {
    if (condition.kind == kAnd || condition.kind == kPhrase ||
        (condition.kind != kNot && Score(child)))
      AddOccurrences(child, proximity);
  }
  if (!condition.word) return;
  for (const size_t field : condition.fields) {
    for (const IndexRow::Term& term : TermsFor(condition, field)) {
      if (AcceptsInTime(condition, term.text, deadline_)) proximity.Add(field, term.positions);
    }
  }
}

bool Matcher::HasPhrase(const Condition& phrase, size_t field) {
  std::vector<uint64_t> ends;  // the positions at which the words so far end
  for (const Condition& word : phrase.children) {
    const std::span<const IndexRow::Term> found = TermsFor(word, field);
    if (found.empty()) return false;
    deadline_.Spend(found[0].positions.size());
    std::vector<uint64_t> next;
    for (ByteReader in(found[0].positions); in.remaining() > 0;) {
      const uint64_t position = in.Varint();
      if (ends.empty() || std::ranges::binary_search(ends, position - 1)) next.push_back(position);
    }
    if (next.empty()) return false;
    ends = std::move(next);
  }
  return true;
}

}  // namespace kindred::search

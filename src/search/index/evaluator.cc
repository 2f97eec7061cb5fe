#include "index/evaluator.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <set>
#include <span>
#include <utility>

#include "index/document_counts.h"
#include "index/key_set.h"
#include "index/planner.h"
#include "vectors/distance.h"

namespace kindred::search {

// The k nearest so far. Keys break ties.
class Evaluator::NearestKeys {
 public:
  explicit NearestKeys(size_t k) : k_(k) {}

  // Nothing beyond it can enter.
  const double& radius() const { return radius_; }
  const auto& entries() const { return entries_; }

  void Add(std::optional<double> distance, std::string_view key) {
    if (!distance || *distance > radius_) return;
    entries_.emplace(*distance, key);
    if (entries_.size() > k_) entries_.erase(std::prev(entries_.end()));
    if (entries_.size() == k_) radius_ = entries_.rbegin()->first;
  }

 private:
  const size_t k_;
  double radius_ = std::numeric_limits<double>::infinity();
  std::set<std::pair<double, std::string>> entries_;
};

Evaluator::Evaluator(const IndexDefinition& index, const Query& query, const IndexView& view)
    : index_(index),
      query_(query),
      view_(view),
      deadline_(view.is_late),
      keys_(index.data_id()),
      postings_(index, view.reader, deadline_),
      candidates_({index, view.reader, postings_, vectors_, deadline_}),
      distances_(query.vectors.size()) {
  for (const VectorClause& clause : query.vectors)
    vectors_.emplace_back(index, clause, view, deadline_);
  Analyzer analyzer(index);
  for (const auto& [key, document, slot] : view.marked) {
    Analysis& analysis = marked_[key] = analyzer.Analyze(key, document).value_or(Analysis());
    deadline_.SpendBytes(analysis.row.size());
  }
}

void Evaluator::MoveTo(std::string_view key, const Analysis* marked) {
  key_ = key;
  analysis_ = marked;
  is_candidate_ = false;
  has_row_ = marked != nullptr;
  if (has_row_) row_.Read(marked->row, view_.now_ms);
  std::ranges::fill(distances_, std::nullopt);
}

bool Evaluator::MoveToIndexed(std::string_view key, const Lifetime& posted,
                              std::string_view row_bytes) {
  if (!view_.accepts(key) || (!marked_.empty() && marked_.contains(key))) return false;
  MoveTo(key);
  has_row_ = !row_bytes.empty();
  if (has_row_) row_.Read(StoredRow::Decode(row_bytes).row, view_.now_ms);
  return IsVisible(posted) || IsVisible(row().lifetime());
}

IndexRow& Evaluator::row() {
  if (has_row_) return row_;
  // A vector set may be ahead of the snapshot. The row then has an error, and matches nothing.
  if (!view_.reader.Get(keys_.Row(key_), &row_bytes_)) row_bytes_.clear();
  deadline_.SpendBytes(row_bytes_.size());
  row_.Read(StoredRow::Decode(row_bytes_).row, view_.now_ms);
  has_row_ = true;
  return row_;
}

std::optional<std::string_view> Evaluator::ValueOf(size_t field) {
  if (is_candidate_ && !has_row_ && HasColumn(index_, field)) {
    const std::string_view cell = candidates_.CellOf(field);
    if (cell.empty()) return std::nullopt;
    if (const std::optional<std::string_view> value = ValueOfCell(cell)) return value;
  }
  return row().ValueOf(field);
}

std::optional<double> Evaluator::DistanceTo(size_t clause) {
  std::optional<double>& distance = distances_[clause];
  if (distance) return distance;
  const VectorClause& wanted = query_.vectors[clause];
  const std::optional<std::string_view> value = row().ValueOf(wanted.field);
  if (!value) return std::nullopt;
  if (analysis_ == nullptr) return distance = vectors_[clause].DistanceOf(key_, value);
  return distance = NearestDistance(index_.fields[wanted.field].vector, wanted.vector,
                                    analysis_->vectors.at(wanted.field));
}

std::optional<double> Evaluator::YieldedDistance(size_t clause) {
  const auto distance_to = [this](size_t each) { return DistanceTo(each); };
  // KNN has its distance already, and needs no row.
  IndexRow& whole = query_.IsKnn(clause) ? row_ : row();
  return Matcher(index_, query_, whole, distance_to, deadline_).YieldedDistance(clause);
}

std::optional<double> Evaluator::Test(IndexRow& tested, const Condition& condition,
                                      const WordStatistics* statistics) {
  const auto distance_to = [this](size_t clause) { return DistanceTo(clause); };
  return Matcher(index_, query_, tested, distance_to, deadline_, statistics).Score(condition);
}

double Evaluator::Score() {
  if (!statistics_) return FinalScore(0);
  IndexRow* const partial =
      is_candidate_ && !query_.scoring.needs_row() ? candidates_.RowToScore() : nullptr;
  if (partial == nullptr) return FinalScore(Test(query_.filter, &*statistics_).value_or(0));
  return FinalScore(Test(*partial, candidates_.scored(), &*statistics_).value_or(0));
}

double Evaluator::FinalScore(double sum) {
  const auto distance_to = [this](size_t clause) { return DistanceTo(clause); };
  IndexRow& whole = query_.scoring.needs_row() ? row() : row_;  // otherwise it is not looked at
  return Matcher(index_, query_, whole, distance_to, deadline_).FinalScore(sum);
}

bool Evaluator::PassesUndecided() {
  if (candidates_.undecided().empty()) return true;
  IndexRow* const partial = candidates_.RowToDecide();
  if (partial == nullptr) return PassesFilter();
  return std::ranges::all_of(candidates_.undecided(), [&](const Condition* condition) {
    return Test(*partial, *condition).has_value();
  });
}

double Evaluator::CountDocumentsWith(const Condition& word) {
  double count = candidates_.CountWith(word, marked_numbers_);
  for (const auto& [key, analysis] : marked_) {
    MoveTo(key, &analysis);
    if (Test(word)) ++count;
  }
  return count;
}

void Evaluator::PrepareScores() {
  if (query_.words == 0) return;
  candidates_.PrepareScores(query_.filter);
  IndexTotals totals = IndexTotals::Load(keys_, view_.reader);
  for (const KeyedDocument& keyed : view_.marked) {
    MoveTo(keyed.key);
    totals.words -= row().words();
    totals.rows -= row_bytes_.empty() ? 0 : 1;
    if (!row_bytes_.empty()) marked_numbers_.Add(StoredRow::Decode(row_bytes_).number);
    const Analysis& analysis = marked_[keyed.key];
    MoveTo(keyed.key, &analysis);
    totals.words += row().words();
    totals.rows += analysis.row.empty() ? 0 : 1;
  }
  WordStatistics& statistics = statistics_.emplace();
  const double documents = totals.rows;
  if (totals.words > 0) statistics.average_words = totals.words / documents;
  statistics.idf.resize(query_.words);
  ForEachCondition(query_.filter, [&](const Condition& condition) {
    if (!condition.word) return;
    const double count = std::min(CountDocumentsWith(condition), documents);
    statistics.idf[*condition.word] = query_.scoring.InverseFrequency(documents, count);
  });
}

void Evaluator::ForEachMarked(Visit visit) {
  for (const KeyedDocument& keyed : view_.marked) {
    const Analysis& analysis = marked_[keyed.key];
    if (analysis.row.empty() || !view_.accepts(keyed.key)) continue;
    MoveTo(keyed.key, &analysis);
    if (IsVisible(row_.lifetime())) visit();
  }
}

void Evaluator::ForEachRow(Visit visit) {
  ScanPrefix(view_.reader, keys_.Row(""), [&](std::string_view key, std::string_view bytes) {
    deadline_.SpendBytes(bytes.size());
    if (MoveToIndexed(key, {}, bytes) && row().error().empty()) visit();
    return true;
  });
}

void Evaluator::ForEachInList(uint16_t list, Visit visit) {
  candidates_.ForEachInList(list, [&](const DocumentCell& cell) {
    if (MoveToIndexed(cell.key, cell.lifetime)) visit();
  });
}

void Evaluator::ForEachInRange(size_t clause, Visit visit) {
  KeySet seen;  // a document may have several vectors
  vectors_[clause].ForEachInRange([&](const Neighbor& near) {
    if (MoveToIndexed(near.key, {}) && seen.Insert(near.key) && PassesFilter()) visit();
  });
}

// Rows and vectors are found by key, so the first two cases need no numbers.
void Evaluator::ForEachIndexedMatch(bool reads_rows, Visit visit) {
  const Condition& filter = query_.filter;
  if (reads_rows && filter.is_everything()) return ForEachRow(visit);
  if (filter.kind == Condition::Kind::kNear) return ForEachInRange(filter.clause, visit);
  candidates_.ForEach(filter, view_.accepts_slot, [&](const DocumentCell& cell) {
    if (!MoveToIndexed(cell.key, cell.lifetime)) return;
    is_candidate_ = IsVisible(cell.lifetime);
    if (is_candidate_ ? PassesUndecided() : PassesFilter()) visit();
  });
}

void Evaluator::FindNearestIndexed(NearestKeys& nearest) {
  const size_t knn = vectors_.size() - 1;
  const VectorClause& clause = query_.vectors[knn];
  VectorSearch& search = vectors_[knn];
  KeySet seen;
  const auto consider = [&](const Neighbor& near) {
    if (near.distance > nearest.radius() || !seen.Insert(near.key) ||
        !MoveToIndexed(near.key, near.lifetime))
      return;
    if (PassesFilter()) nearest.Add(DistanceTo(knn), near.key);
  };
  const auto is_enough = [&](std::span<const Neighbor> neighbors) {
    std::ranges::for_each(neighbors, consider);
    return !neighbors.empty() && nearest.entries().size() == clause.k &&
           nearest.radius() <= neighbors.back().distance;
  };

  if (search.has_graph() && !Planner(postings_).IsSelective(query_.filter) &&
      search.Widen(clause.k, is_enough))
    return;
  if (!Planner::HasSource(query_.filter)) return search.ScanExactly(nearest.radius(), consider);
  ForEachIndexedMatch(/*reads_rows=*/false, [&] {
    // This spares most matches the look-up of their row.
    const std::optional<double> distance = search.DistanceOf(key_);
    if (distance && *distance <= nearest.radius() && !seen.Contains(key_))
      nearest.Add(DistanceTo(knn), key_);
  });
}

void Evaluator::ForEachMatch(bool reads_rows, Visit visit) {
  if (!query_.has_knn) {
    ForEachMarked([&] {
      if (PassesFilter()) visit();
    });
    return ForEachIndexedMatch(reads_rows, visit);
  }
  const size_t knn = vectors_.size() - 1;
  if (query_.vectors[knn].k == 0) return;
  NearestKeys nearest(query_.vectors[knn].k);
  ForEachMarked([&] {
    if (PassesFilter()) nearest.Add(DistanceTo(knn), key_);
  });
  FindNearestIndexed(nearest);
  for (const auto& [distance, key] : nearest.entries()) {
    const auto marked = marked_.find(key);
    MoveTo(key, marked == marked_.end() ? nullptr : &marked->second);
    distances_[knn] = distance;
    if (!reads_rows || row().error().empty()) visit();
  }
}

void Evaluator::ForEachFailure(Visit visit) {
  ForEachMarked([&] {
    if (!row().error().empty()) visit();
  });
  ForEachInList(kFailureList, visit);
}

uint64_t Evaluator::CountDocuments() {
  const std::optional<uint64_t> counted = CountBySlots(index_, view_, deadline_);
  uint64_t count = counted.value_or(0);
  if (!counted) ForEachInList(kKeyList, [&] { ++count; });
  ForEachMarked([&] { count += row().error().empty() ? 1 : 0; });
  return count;
}

}  // namespace kindred::search

#include "results/ranking.h"

#include <bit>
#include <numeric>
#include <utility>

#include "results/document_check.h"
#include "schema/argument_reader.h"
#include "schema/search_limits.h"
#include "tree/tree_stop.h"

namespace kindred::search {

namespace {

constexpr size_t kSpareRowsMin = 8, kFirstSpareRowsMax = 1024;
constexpr size_t kSpareRowsGrowth = 8;  // from round to round
// So many rounds look for new matches if those that were found no longer fill the page.
constexpr uint8_t kRoundsForNewMatches = 3;

// More neighbours make a graph search slower, so KNN has none to spare in its first round.
size_t RowsToAsk(size_t needed, bool has_knn, Round round) {
  const int first = has_knn ? 2 : 1;
  if (needed == 0 || needed >= kResultsMax || round.number < first) return needed;
  size_t spare = std::min(kSpareRowsMin + needed / 16, kFirstSpareRowsMax);
  for (int i = first; i < round.number && spare < kResultsMax; ++i) spare *= kSpareRowsGrowth;
  return std::min(needed + spare, kResultsMax);
}

void WriteStatistics(const std::optional<WordStatistics>& statistics, ByteWriter& out) {
  out.Varint(statistics ? 1 + statistics->idf.size() : 0);
  if (!statistics) return;
  out.U64(std::bit_cast<uint64_t>(statistics->average_words));
  for (const double idf : statistics->idf) out.U64(std::bit_cast<uint64_t>(idf));
}

// A node with another format of the index may count the query's words differently.
std::optional<WordStatistics> ReadStatistics(ByteReader& in, size_t words) {
  std::vector<double> numbers;
  for (uint64_t count = in.Varint(); count > 0 && in.ok(); --count)
    numbers.push_back(std::bit_cast<double>(in.U64()));
  if (numbers.size() != 1 + words) return std::nullopt;
  return WordStatistics{numbers[0], {numbers.begin() + 1, numbers.end()}};
}

}  // namespace

Ranking::Ranking(const IndexDefinition& index, Selection selection, Round round)
    : index_(index), selection_(std::move(selection)), round_(round) {
  const size_t needed = ordering().end();
  const size_t rows = selection_.fetches ? RowsToAsk(needed, query().has_knn, round) : needed;
  asked_ = {ordering().keys, 0, rows};
  if (query().has_knn) selection_.query.vectors.back().k = rows;
}

const ColumnSource* Ranking::FindScore() const {
  const auto found =
      std::ranges::find(selection_.sources, ColumnSource::Kind::kScore, &ColumnSource::kind);
  return found == selection_.sources.end() ? nullptr : &*found;
}

bool Ranking::sends_statistics() const {
  return selection_.fetches && !round_.is_of_version_30() && FindScore() != nullptr;
}

void Ranking::WriteAnswer(const IndexView& view, ByteWriter& out) const {
  TopRows best(asked_, selection_.width);
  const bool only_counts =
      asked_.end() == 0 && selection_.stage.steps.empty() && !sends_statistics();
  if (only_counts && query().filter.is_everything() && !query().has_knn) {
    best.AddToTotal(Evaluator(index_, query(), view).CountDocuments());
    return best.Write(out);
  }
  const std::optional<WordStatistics> statistics = ForEachMatchingRow(
      index_, query(), view, selection_.sources, selection_.width,
      [&](Row& row, Deadline& deadline) { selection_.stage.Feed(row, best, deadline); });
  best.Write(out);
  if (sends_statistics()) WriteStatistics(statistics, out);
}

void Ranking::LowerHorizon(const Row& row) {
  if (!horizon_ || ordering().Precedes(row, *horizon_)) horizon_ = row;
}

void Ranking::Sort() {
  const auto precedes = [this](const Candidate& a, const Candidate& b) {
    return ordering().Precedes(a.row, b.row);
  };
  if (!std::is_sorted(candidates_.begin(), candidates_.end(), precedes))
    std::stable_sort(candidates_.begin(), candidates_.end(), precedes);
}

void Ranking::ReadAnswer(ByteReader& in) {
  TopRows answer(asked_, selection_.width);
  answer.Merge(in);
  total_ += answer.total();
  std::vector<Row> rows = answer.Take();
  const bool has_more = query().has_knn || answer.total() > rows.size();
  if (has_more && !rows.empty() && rows.size() == asked_.end()) LowerHorizon(rows.back());
  for (Row& row : rows) candidates_.push_back({std::move(row), statistics_.size()});
  statistics_.push_back(sends_statistics() ? ReadStatistics(in, query().words) : std::nullopt);

  Sort();
  const size_t useful = RowsToAsk(asked_.end(), /*has_knn=*/false, {});
  if (candidates_.size() > useful) {
    candidates_.resize(useful);
    LowerHorizon(candidates_.back().row);
  }
  size_t bytes = 0;
  for (const Candidate& candidate : candidates_) bytes += BytesOf(candidate.row);
  CheckLimit(candidates_.size(), kResultsMax, "results");
  CheckLimit(bytes, kResultBytesMax, "bytes of results");
}

void Ranking::Check(const Documents& documents) {
  Deadline deadline;
  DocumentCheck check(index_, query(), selection_.sources, deadline);
  size_t bytes = 0;
  for (auto& [row, answer, is_checked] : candidates_) {
    const auto document = is_checked ? documents.end() : documents.find(row[0].text);
    if (document == documents.end()) continue;
    is_checked = true;
    const std::optional<WordStatistics>& statistics = statistics_[answer];
    const bool matches = check.StillMatches(document->first, document->second);
    if (matches && round_.ranks_fetched) check.Fill(row, statistics ? &*statistics : nullptr);
    if (!matches || !selection_.stage.Apply(row, deadline)) row.clear();
    bytes += BytesOf(row);
    CheckLimit(bytes, kResultBytesMax, "bytes of results");
  }
  const size_t gone =
      std::erase_if(candidates_, [](const Candidate& each) { return each.row.empty(); });
  dropped_ += gone;
  total_ -= gone;
  Sort();
}

bool Ranking::NeedsRound() const {
  const size_t end = ordering().end();
  if (!round_.fills_pages || end == 0) return false;
  if (horizon_) return kept() < end || ordering().Precedes(*horizon_, candidates_[end - 1].row);
  return kept() < end && kept() + dropped_ >= end && round_.number < kRoundsForNewMatches;
}

std::vector<size_t> Ranking::Page(size_t margin) const {
  std::vector<size_t> places(candidates_.size());
  std::iota(places.begin(), places.end(), 0);
  const Ordering& page = selection_.page ? *selection_.page : ordering();
  if (selection_.page) {
    std::stable_sort(places.begin(), places.begin() + kept(), [&](size_t a, size_t b) {
      return page.Precedes(candidates_[a].row, candidates_[b].row);
    });
  }
  places.resize(std::min(std::min(page.end(), kept()) + margin, places.size()));
  const size_t skipped = std::min(page.offset - std::min(page.offset, margin), places.size());
  places.erase(places.begin(), places.begin() + skipped);
  return places;
}

void Ranking::Review(const Documents& documents, Demand& demand) {
  if (!selection_.fetches) return;
  if (!documents.empty()) Check(documents);
  if (NeedsRound()) {
    if (round_.number >= Round::kLast)
      Fail("TRYAGAIN the documents change faster than the search reads them");
    demand.needs_round = true;
    return;
  }
  const auto is_checked = [this](size_t place) { return candidates_[place].is_checked; };
  if (std::ranges::all_of(Page(0), is_checked)) return;
  for (const size_t place : Page(margin_)) {
    if (!is_checked(place)) demand.keys.push_back(candidates_[place].row[0].text);
  }
  margin_ = std::clamp(4 * margin_, kSpareRowsMin, kResultsMax);
}

std::vector<Row> Ranking::TakePage() {
  const ColumnSource* const score =
      query().scoring.scorer == Scorer::kBm25StdNorm ? FindScore() : nullptr;
  double best = 0;
  for (size_t i = 0; score != nullptr && i < kept(); ++i)
    best = std::max(best, candidates_[i].row[score->column].number);
  std::vector<Row> rows;
  for (const size_t place : Page(0)) {
    Row& row = rows.emplace_back(std::move(candidates_[place].row));
    if (score != nullptr && best > 0) row[score->column].number /= best;
  }
  return rows;
}

}  // namespace kindred::search

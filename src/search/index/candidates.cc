#include "index/candidates.h"

#include <algorithm>
#include <string>

#include "index/planner.h"

namespace kindred::search {

void Candidates::PrepareScores(const Condition& filter) {
  has_retired_ = NumberedState::Load(keys_, deps_.reader).retired_weight > 0;
  can_score_ = true;
  scored_ = LoadScored(filter);
}

// A match has passed all operands of an intersection, so those without words can be left out.
Condition Candidates::LoadScored(const Condition& condition) {
  Condition all = {.kind = Condition::Kind::kAnd, .weight = condition.weight};
  if (condition.kind == Condition::Kind::kAnd) {
    for (const Condition& operand : condition.children) all.children.push_back(LoadScored(operand));
    return all;
  }
  bool has_words = false;
  ForEachCondition(condition, [&](const Condition& part) {
    has_words |= part.word.has_value();
    has_phrase_ |= part.kind == Condition::Kind::kPhrase;
  });
  if (!has_words || condition.kind == Condition::Kind::kNot) return all;
  can_score_ = can_score_ && rows_.Load(condition);
  return condition;
}

size_t Candidates::CountWith(const Condition& word, const NumberSet& ignored) {
  const NumberSet numbers = selector_.Select(word).numbers.Without(ignored);
  return numbers.Count() - (has_retired_ ? selector_.List(kRetiredList, &numbers).Count() : 0);
}

void Candidates::ForEach(const Condition& filter, const AcceptsSlot& accepts, Visit visit) {
  shortlist_ = selector_.Select(filter);
  const size_t steps = shortlist_.numbers.Count() * kEntriesPerRow;
  can_decide_ = std::ranges::all_of(
      shortlist_.undecided, [&](const Condition* each) { return rows_.Load(*each, steps); });
  Walk(accepts, visit);
}

void Candidates::ForEachInList(uint16_t list, Visit visit) {
  shortlist_ = {selector_.List(list)};
  Walk(nullptr, visit);
}

void Candidates::Walk(const AcceptsSlot& accepts, Visit visit) {
  columns_.clear();
  ColumnReader documents(deps_.reader, keys_.Column(kDocumentColumn), shortlist_.numbers,
                         deps_.deadline);
  std::string long_key;
  shortlist_.numbers.ForEach([&](uint64_t number) {
    deps_.deadline.Spend();
    const std::string_view bytes = documents.CellOf(number);
    if (bytes.empty()) return;  // it is retired
    if (accepts != nullptr && !accepts(DocumentCell::SlotOf(bytes))) return;
    DocumentCell cell = DocumentCell::Decode(bytes);
    if (cell.key.empty() && deps_.reader.Get(NumberKey(keys_.LongKeys(), number), &long_key)) {
      deps_.deadline.SpendBytes(long_key.size());
      cell.key = long_key;
    }
    number_ = number;
    words_ = cell.words;
    visit(cell);
  });
}

std::string_view Candidates::CellOf(size_t field) {
  auto column = columns_.find(field);
  if (column == columns_.end())
    column = columns_
                 .try_emplace(field, deps_.reader, keys_.Column(field), shortlist_.numbers,
                              deps_.deadline)
                 .first;
  return column->second.CellOf(number_);
}

}  // namespace kindred::search

#include "index/selector.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "index/column_reader.h"
#include "index/numbered_format.h"
#include "index/planner.h"
#include "schema/argument_reader.h"
#include "schema/terms.h"

namespace kindred::search {

namespace {

// Reading the posting of a number costs about as much as testing so many cells.
constexpr size_t kCellsPerPosting = 16;
// More terms than these are likely to be rare ones, for which a scan is shorter.
constexpr size_t kSkippedListsMax = 8;

}  // namespace

Shortlist Selector::Select(const Condition& condition, const NumberSet* within) {
  using Kind = Condition::Kind;
  if (within != nullptr && within->bitmaps() == 0) return {};
  deps_.deadline.Spend(within == nullptr ? 1 : within->bitmaps());
  switch (condition.kind) {
    case Kind::kAnd:
      return Intersect(condition, within);
    case Kind::kPhrase:
      return {Intersect(condition, within).numbers, {&condition}};
    case Kind::kOr:
      return Unite(condition, within);
    case Kind::kNot:
      return Negate(condition, within);
    case Kind::kOptional:
      return {All(within)};
    case Kind::kNear:
      return {Near(condition, within), {&condition}};
    case Kind::kMissing:
    case Kind::kTerms:
    case Kind::kRange:
    case Kind::kPattern:
    case Kind::kCircle:
      break;
  }
  if (std::optional<NumberSet> numbers = Leaf(condition, within)) return {*std::move(numbers)};
  return {All(within), {&condition}};
}

NumberSet Selector::List(uint16_t list, const NumberSet* within) {
  return Select({.kind = Condition::Kind::kTerms, .fields = {list}, .terms = {""}}, within).numbers;
}

const Condition* Selector::DriverOf(const Condition& all) {
  if (!Planner::HasSource(all)) return nullptr;
  const bool has_choice = std::ranges::count_if(all.children, Planner::HasSource) > 1;
  for (const Condition& operand : all.children) {
    if (Planner::HasSource(operand) && (!has_choice || loaded_.IsLoaded(operand))) return &operand;
  }
  return Planner(deps_.postings).Cheapest(all).operand;
}

Shortlist Selector::Intersect(const Condition& all, const NumberSet* within) {
  const Condition* const driver = within == nullptr ? DriverOf(all) : nullptr;
  Shortlist shortlist = driver == nullptr ? Shortlist{All(within)} : Select(*driver);
  for (const Condition& operand : all.children) {
    if (&operand == driver) continue;
    Shortlist narrowed = Select(operand, &shortlist.numbers);
    shortlist.numbers = std::move(narrowed.numbers);
    shortlist.undecided.insert(shortlist.undecided.end(), narrowed.undecided.begin(),
                               narrowed.undecided.end());
  }
  return shortlist;
}

Shortlist Selector::Unite(const Condition& any, const NumberSet* within) {
  Shortlist shortlist;
  for (const Condition& operand : any.children) {
    const Shortlist part = Select(operand, within);
    deps_.deadline.Spend(part.numbers.bitmaps());
    shortlist.numbers.AddAll(part.numbers);
    if (!part.undecided.empty()) shortlist.undecided.assign(1, &any);
  }
  return shortlist;
}

Shortlist Selector::Negate(const Condition& negation, const NumberSet* within) {
  NumberSet all = All(within);
  const Shortlist excluded = Select(negation.children[0], &all);
  if (!excluded.undecided.empty()) return {std::move(all), {&negation}};
  all = all.Without(excluded.numbers);
  all.AddAll(List(kExpiringList, &excluded.numbers));
  return {std::move(all)};
}

NumberSet Selector::Near(const Condition& near, const NumberSet* within) {
  if (within != nullptr && within->Count() <= kSelectiveMax) return *within;
  NumberSet numbers;
  std::string bytes;
  deps_.vectors[near.clause].ForEachInRange([&](const Neighbor& neighbor) {
    deps_.deadline.Spend(kEntriesPerRow);
    if (deps_.reader.Get(keys_.Row(neighbor.key), &bytes))
      numbers.Add(StoredRow::Decode(bytes).number);
  });
  return within == nullptr ? numbers : numbers.Within(*within);
}

std::optional<NumberSet> Selector::Leaf(const Condition& leaf, const NumberSet* within) {
  if (const NumberSet* numbers = loaded_.NumbersOf(leaf))
    return within == nullptr ? *numbers : numbers->Within(*within);
  if (within != nullptr && leaf.kind == Condition::Kind::kTerms &&
      leaf.fields.size() * leaf.terms.size() <= kSkippedListsMax)
    return BySkipping(leaf, *within);
  if (leaf.kind == Condition::Kind::kRange && leaf.fields.size() == 1) {
    const size_t steps = within == nullptr
                             ? IndexTotals::Load(keys_, deps_.reader).rows / kCellsPerPosting
                             : within->Count() / kCellsPerPosting + within->bitmaps();
    if (auto numbers = ByAllPostings(leaf, within, steps)) return numbers;
    if (auto numbers = ByColumn(leaf, All(within))) return numbers;
  }
  return ByAllPostings(leaf, within,
                       within == nullptr ? SIZE_MAX : within->Count() * kEntriesPerRow);
}

std::optional<NumberSet> Selector::ByAllPostings(const Condition& leaf, const NumberSet* within,
                                                 size_t steps) {
  NumberSet numbers;
  const auto add = [&](const PostingEntry& entry) {
    numbers.AddBlock(entry.block_id(), entry.value);
    return true;
  };
  if (!deps_.postings.ReadEntries(leaf, add, steps)) return std::nullopt;
  if (within != nullptr) return numbers.Within(*within);
  return numbers;
}

NumberSet Selector::BySkipping(const Condition& terms, const NumberSet& within) {
  NumberSet numbers;
  const std::vector<uint32_t> ids = within.PostingBlocks();
  const auto add = [&](uint32_t id, std::string_view block) { numbers.AddBlock(id, block); };
  for (const uint16_t field : terms.fields) {
    for (const std::string& term : terms.terms)
      ReadBlocks(deps_.reader, keys_.Term(field, term), ids, deps_.deadline, add);
  }
  return numbers.Within(within);
}

std::optional<NumberSet> Selector::ByColumn(const Condition& range, const NumberSet& within) {
  const double low = NumberOfTerm(range.terms[0]), high = NumberOfTerm(range.terms[1]);
  ColumnReader column(deps_.reader, keys_.Column(range.fields[0]), within, deps_.deadline);
  NumberSet numbers;
  bool is_known = true;
  within.ForEach([&](uint64_t number) {
    const std::string_view cell = is_known ? column.CellOf(number) : "";
    if (cell.empty()) return;
    const std::optional<double> value = ParseNumber(ValueOfCell(cell).value_or(""));
    is_known = value.has_value();
    if (value && low <= *value && *value <= high) numbers.Add(number);
  });
  if (!is_known) return std::nullopt;
  return numbers;
}

}  // namespace kindred::search

#include "index/partial_rows.h"

#include <algorithm>
#include <set>
#include <string>
#include <tuple>

#include "base/bytes.h"
#include "index/numbered_format.h"
#include "schema/search_limits.h"

namespace kindred::search {

namespace {

constexpr size_t kLoadedBytesMax = size_t{64} << 20;

bool IsOfTerms(const Condition& leaf) {
  return leaf.kind == Condition::Kind::kTerms || leaf.kind == Condition::Kind::kPattern;
}

bool IsCombination(const Condition& condition) {
  return !condition.children.empty() || condition.kind == Condition::Kind::kAnd ||
         condition.kind == Condition::Kind::kOr;
}

// The distance of words in two fields depends on the lengths of fields, which only the row has.
bool MeasuresAcrossFields(const Condition& condition) {
  if (!condition.has_proximity()) return false;
  std::set<uint16_t> fields;
  ForEachCondition(condition, [&](const Condition& part) {
    if (part.word) fields.insert(part.fields.begin(), part.fields.end());
  });
  return fields.size() > 1;
}

// As many positions as were counted, all 0.
std::string_view StandInPositions(std::string_view posted) {
  static const std::string kZeros(kDocumentTermsMax, '\0');
  return std::string_view(kZeros).substr(0,
                                         ByteReader(posted.substr(kOnlyCounted.size())).Varint());
}

}  // namespace

bool PartialRows::Load(const Condition& condition, size_t steps) {
  if (IsOfTerms(condition)) return numbers_.contains(&condition) || LoadLeaf(condition, steps);
  return IsCombination(condition) && !MeasuresAcrossFields(condition) &&
         std::ranges::all_of(condition.children,
                             [&](const Condition& child) { return Load(child, steps); });
}

bool PartialRows::IsLoaded(const Condition& condition) const {
  if (condition.children.empty()) return numbers_.contains(&condition);
  return std::ranges::all_of(condition.children,
                             [this](const Condition& child) { return IsLoaded(child); });
}

bool PartialRows::LoadLeaf(const Condition& leaf, size_t steps) {
  NumberSet numbers;
  std::string_view term;
  const auto keep = [&](const PostingEntry& entry) {
    bytes_ +=
        sizeof(TermBlock) + sizeof(NumberSet::Bitmap) + entry.term.size() + entry.value.size();
    if (bytes_ > kLoadedBytesMax) return false;
    numbers.AddBlock(entry.block_id(), entry.value);
    if (entry.term != term) term = Copy(entry.term);
    blocks_[entry.block_id()].push_back({entry.field, term, Copy(entry.value)});
    return true;
  };
  if (!postings_.ReadEntries(leaf, keep, steps)) return false;
  numbers_[&leaf] = std::move(numbers);
  return true;
}

std::string_view PartialRows::Copy(std::string_view bytes) {
  auto* const copy = static_cast<char*>(arena_.allocate(bytes.size(), 1));
  return {copy, bytes.copy(copy, bytes.size())};
}

const NumberSet* PartialRows::NumbersOf(const Condition& leaf) const {
  const auto found = numbers_.find(&leaf);
  return found == numbers_.end() ? nullptr : &found->second;
}

void PartialRows::Open(uint32_t id) {
  open_id_ = id;
  size_t count = 1;
  first_ = {};
  std::vector<TermBlock>& blocks = blocks_[id];
  const auto name = [](const TermBlock& block) { return std::tie(block.field, block.term); };
  std::ranges::sort(blocks, {}, name);
  for (size_t i = blocks.size(); i-- > 0;) {
    if (i > 0 && name(blocks[i]) == name(blocks[i - 1])) continue;  // two conditions have it
    occurrences_.resize(std::max(occurrences_.size(), count + kPostingBlockSize));
    ForEachInBlock(blocks[i].postings, [&](size_t offset, std::string_view positions) {
      occurrences_[count] = {&blocks[i], positions, first_[offset]};
      first_[offset] = count++;
    });
  }
}

IndexRow* PartialRows::RowOf(uint64_t number, uint64_t words, bool needs_positions) {
  const uint32_t id = number / kPostingBlockSize;
  if (id != open_id_) Open(id);
  row_.Clear(fields_, words);
  for (size_t i = first_[number % kPostingBlockSize]; i != 0;) {
    const auto& [block, positions, next] = occurrences_[i];
    i = next;
    const bool is_counted = positions.starts_with(kOnlyCounted);
    if (is_counted && needs_positions) return nullptr;
    row_.AddTerm(block->field, {block->term, is_counted ? StandInPositions(positions) : positions});
  }
  return &row_;
}

}  // namespace kindred::search

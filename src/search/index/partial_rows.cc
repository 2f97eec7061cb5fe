#include "index/partial_rows.h"

#include <algorithm>
#include <set>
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
  const auto keep = [&](const PostingEntry& entry) {
    bytes_ +=
        sizeof(TermBlock) + sizeof(NumberSet::Bitmap) + entry.term.size() + entry.value.size();
    if (bytes_ > kLoadedBytesMax) return false;
    numbers.AddBlock(entry.block_id(), entry.value);
    blocks_[entry.block_id()].push_back(
        {entry.field, std::string(entry.term), std::string(entry.value)});
    return true;
  };
  if (!postings_.ReadEntries(leaf, keep, steps)) return false;
  numbers_[&leaf] = std::move(numbers);
  return true;
}

const NumberSet* PartialRows::NumbersOf(const Condition& leaf) const {
  const auto found = numbers_.find(&leaf);
  return found == numbers_.end() ? nullptr : &found->second;
}

void PartialRows::Open(uint32_t id, const NumberSet::Bitmap& wanted) {
  open_id_ = id;
  occurrences_.resize(kPostingBlockSize);
  for (std::vector<Occurrence>& each : occurrences_) each.clear();
  std::vector<TermBlock>& blocks = blocks_[id];
  const auto name = [](const TermBlock& block) { return std::tie(block.field, block.term); };
  std::ranges::sort(blocks, {}, name);
  for (size_t i = 0; i < blocks.size(); ++i) {
    if (i > 0 && name(blocks[i]) == name(blocks[i - 1])) continue;  // two conditions have it
    ForEachInBlock(blocks[i].postings, [&](size_t offset, std::string_view positions) {
      if (wanted.Has(offset)) occurrences_[offset].push_back({&blocks[i], positions});
    });
  }
}

IndexRow* PartialRows::RowOf(uint64_t number, uint64_t words, const NumberSet& candidates,
                             bool needs_positions) {
  const uint32_t id = number / kPostingBlockSize;
  if (id != open_id_) Open(id, candidates.BitmapOf(id));
  row_.Clear(fields_, words);
  for (const auto& [block, positions] : occurrences_[number % kPostingBlockSize]) {
    const bool is_counted = positions.starts_with(kOnlyCounted);
    if (is_counted && needs_positions) return nullptr;
    row_.AddTerm(block->field, {block->term, is_counted ? StandInPositions(positions) : positions});
  }
  return &row_;
}

}  // namespace kindred::search

#include "index/numbered_writer.h"

#include <algorithm>
#include <cstddef>
#include <iterator>

#include "base/bytes.h"

namespace kindred::search {

namespace {

// A change of more words than these, and than a share of all, retires the number.
constexpr size_t kWordsInPlaceMax = 8;
constexpr size_t kPostingsPerChangeInPlace = 4;
constexpr uint64_t kWordsPerRetiredWord = 2;
// So much more is purged to finish a block, whose postings would otherwise be written again.
constexpr uint64_t kExtraPurgedWeightMax = 32768;
// With so many numbers for each document, the search for free ones begins again at 0.
constexpr uint64_t kNumbersPerDocument = 2;

}  // namespace

NumberedWriter::NumberedWriter(const IndexDefinition& index, IndexReader& reader, IndexBatch& batch)
    : index_(index),
      reader_(reader),
      batch_(batch),
      keys_(index.data_id()),
      stored_state_(NumberedState::Load(keys_, reader)),
      state_(stored_state_),
      counts_(keys_, reader, batch) {}

void NumberedWriter::Replace(std::string_view key, DocumentEntries& before,
                             DocumentEntries& after) {
  erased_.clear();
  added_.clear();
  std::ranges::set_difference(before.postings, after.postings, std::back_inserter(erased_));
  std::ranges::set_difference(after.postings, before.postings, std::back_inserter(added_));
  const bool retires = before.exists && ChangesManyWords(after.postings.size());
  const uint64_t number =
      after.exists && (retires || !before.exists) ? TakeNumber() : before.stored.number;
  after.stored.number = number;
  counts_.Replace(before, after);
  if (retires) {
    DocumentEntries none;
    Retire(before);
    UpdateCells(key, before.stored.number, before, none);
    UpdateCells(key, number, none, after);
  } else {
    for (const Posting& posting : erased_) Post(posting, number, /*is_added=*/false);
    UpdateCells(key, number, before, after);
  }
  for (const Posting& posting : retires ? after.postings : added_)
    Post(posting, number, /*is_added=*/true);
}

bool NumberedWriter::ChangesManyWords(size_t postings) const {
  const auto is_word = [this](const Posting& each) { return IsOfType(each, FieldType::kText); };
  const size_t words =
      std::ranges::count_if(erased_, is_word) + std::ranges::count_if(added_, is_word);
  return words > std::max(kWordsInPlaceMax, postings / kPostingsPerChangeInPlace);
}

void NumberedWriter::Post(const Posting& posting, uint64_t number, bool is_added) {
  const std::string_view prefix = keys_.Term(posting.list, posting.term);
  if (IsOfType(posting, FieldType::kNumeric) || IsOfType(posting, FieldType::kGeo)) {
    const auto offset = static_cast<char>(number % kPostingBlockSize);
    const std::string key = BlockKey(prefix, number / kPostingBlockSize) + offset;
    is_added ? batch_.Put(key, std::string{offset, '\0'}) : batch_.Delete(key);
  } else if (is_added) {
    postings_.Set(prefix, number, PostedPositions(posting.positions));
  } else {
    postings_.Set(prefix, number, std::nullopt);
  }
}

void NumberedWriter::UpdateCells(std::string_view key, uint64_t number, DocumentEntries& before,
                                 DocumentEntries& after) {
  const auto set = [&](uint16_t column, std::string_view cell) {
    cells_.Set(keys_.Column(column), number, cell.empty() ? std::nullopt : std::optional(cell));
  };
  for (size_t field = 0; field < index_.fields.size(); ++field) {
    if (!HasColumn(index_, field)) continue;
    const std::string cell = FieldCell(index_, field, after.row);
    if (cell != FieldCell(index_, field, before.row)) set(field, cell);
  }
  if (before.exists != after.exists && !DocumentCell::Fits(key)) {
    const std::string long_key = NumberKey(keys_.LongKeys(), number);
    after.exists ? batch_.Put(long_key, key) : batch_.Delete(long_key);
  }
  if (!after.exists) return set(kDocumentColumn, "");
  // Each write brings a later time, which the cell can do without.
  if (!before.exists || after.stored.slot != before.stored.slot ||
      after.row.words() != before.row.words() || after.lifetime.time < before.lifetime.time ||
      after.lifetime.expires_ms != before.lifetime.expires_ms)
    set(kDocumentColumn,
        DocumentCell{after.stored.slot, after.lifetime, after.row.words(), key}.Encode());
}

uint64_t NumberedWriter::TakeNumber() {
  for (;; ++state_.next_number) {
    const uint32_t id = state_.next_number / kPostingBlockSize;
    if (!used_.contains(id)) {
      NumberSet numbers;
      std::string block;
      for (const uint16_t list : {kKeyList, kFailureList, kRetiredList}) {
        if (reader_.Get(BlockKey(keys_.Term(list), id), &block)) numbers.AddBlock(id, block);
      }
      used_[id] = numbers.BitmapOf(id);
    }
    if (!used_[id].Has(state_.next_number % kPostingBlockSize)) return state_.next_number++;
  }
}

void NumberedWriter::Retire(const DocumentEntries& document) {
  const uint64_t number = document.stored.number, weight = document.row.words() + 1;
  ByteWriter out(&retired_[number]);
  out.Varint(weight);
  for (const Posting& posting : document.postings) {
    if (IsOfType(posting, FieldType::kText)) {
      out.Varint(posting.list);
      out.Bytes(posting.term);
    } else {
      Post(posting, number, /*is_added=*/false);
    }
  }
  Post({kRetiredList}, number, /*is_added=*/true);
  state_.retired_weight += weight;
}

// The bound held before this batch, so it purges little more than it has retired.
void NumberedWriter::PurgeDownTo(uint64_t weight_max) {
  const auto is_due = [&] { return state_.retired_weight > weight_max; };
  const std::string prefix(keys_.Retired()), middle = NumberKey(prefix, state_.next_purged);
  std::vector<std::string> purged;
  const auto purge = [&](std::string_view key, std::string_view entry) {
    const uint64_t number = ByteReader(key.substr(prefix.size())).U64();
    const bool is_in_same_block =
        number / kPostingBlockSize == (state_.next_purged - 1) / kPostingBlockSize;
    if (state_.retired_weight + (is_in_same_block ? kExtraPurgedWeightMax : 0) <= weight_max)
      return false;
    Purge(number, entry);
    state_.next_purged = number + 1;
    purged.emplace_back(key);
    return true;
  };
  if (is_due()) reader_.Scan(middle, PrefixEnd(prefix), purge);
  if (is_due()) reader_.Scan(prefix, middle, purge);
  for (const std::string& key : purged) batch_.Delete(key);
  for (const auto& [number, entry] : retired_)
    is_due() ? Purge(number, entry) : batch_.Put(NumberKey(prefix, number), entry);
}

void NumberedWriter::Purge(uint64_t number, std::string_view entry) {
  ByteReader in(entry);
  state_.retired_weight -= in.Varint();
  while (in.remaining() > 0)
    Post({static_cast<uint16_t>(in.Varint()), in.Bytes()}, number, /*is_added=*/false);
  Post({kRetiredList}, number, /*is_added=*/false);
}

void NumberedWriter::Finish(const IndexTotals& totals) {
  PurgeDownTo(totals.words / kWordsPerRetiredWord);
  const auto may_exist = [this](uint64_t number) {
    const auto used = used_.find(number / kPostingBlockSize);
    return used == used_.end() || used->second.words != NumberSet::Bitmap().words;
  };
  cells_.Store(reader_, batch_, may_exist);
  postings_.Store(reader_, batch_, may_exist);
  counts_.Store(state_);
  if (state_.next_number > kNumbersPerDocument * totals.rows) state_.next_number = 0;
  if (totals.rows == 0) state_ = {};
  if (state_ != stored_state_) state_.Store(keys_, batch_);
}

}  // namespace kindred::search

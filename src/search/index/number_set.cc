#include "index/number_set.h"

namespace kindred::search {

void NumberSet::AddBlock(uint32_t id, std::string_view postings) {
  Bitmap& bitmap = bitmaps_[id];
  ForEachInBlock(postings, [&](size_t offset, std::string_view) { bitmap.Add(offset); });
}

void NumberSet::AddAll(const NumberSet& other) {
  for (const auto& [id, added] : other.bitmaps_) {
    Bitmap& bitmap = bitmaps_[id];
    for (size_t i = 0; i < bitmap.words.size(); ++i) bitmap.words[i] |= added.words[i];
  }
}

NumberSet NumberSet::Masked(const NumberSet& mask, uint64_t flipped) const {
  NumberSet result;
  for (const auto& [id, bitmap] : bitmaps_) {
    Bitmap left = mask.BitmapOf(id);
    for (size_t i = 0; i < left.words.size(); ++i)
      left.words[i] = bitmap.words[i] & (left.words[i] ^ flipped);
    if (left.words != Bitmap().words) result.bitmaps_.insert(result.bitmaps_.end(), {id, left});
  }
  return result;
}

size_t NumberSet::Count() const {
  size_t count = 0;
  for (const auto& [id, bitmap] : bitmaps_) {
    for (const uint64_t word : bitmap.words) count += std::popcount(word);
  }
  return count;
}

NumberSet::Bitmap NumberSet::BitmapOf(uint32_t id) const {
  const auto found = bitmaps_.find(id);
  return found == bitmaps_.end() ? Bitmap() : found->second;
}

std::vector<uint32_t> NumberSet::PostingBlocks() const {
  std::vector<uint32_t> ids;
  ids.reserve(bitmaps_.size());
  for (const auto& [id, bitmap] : bitmaps_) ids.push_back(id);
  return ids;
}

std::vector<uint32_t> NumberSet::ColumnBlocks() const {
  std::vector<uint32_t> ids;
  constexpr uint64_t kMask = (uint64_t{1} << kColumnBlockSize) - 1;
  for (const auto& [id, bitmap] : bitmaps_) {
    for (size_t offset = 0; offset < kPostingBlockSize; offset += kColumnBlockSize) {
      if ((bitmap.words[offset / kWordBits] >> offset % kWordBits & kMask) != 0)
        ids.push_back((id * kPostingBlockSize + offset) / kColumnBlockSize);
    }
  }
  return ids;
}

}  // namespace kindred::search

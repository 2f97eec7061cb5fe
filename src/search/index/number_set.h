// A set of document numbers, with a bitmap for each block of postings in which it has any. So a
// small set is cheap in a large index, and a large one takes about a bit for each document.
//
// A plain value.
#ifndef KINDRED_INDEX_NUMBER_SET_H_
#define KINDRED_INDEX_NUMBER_SET_H_

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "index/block.h"

namespace kindred::search {

class NumberSet {
 public:
  static constexpr size_t kWordBits = 64;
  struct Bitmap {
    bool Has(size_t offset) const {
      return (words[offset / kWordBits] >> offset % kWordBits & 1) != 0;
    }
    void Add(size_t offset) { words[offset / kWordBits] |= uint64_t{1} << offset % kWordBits; }

    std::array<uint64_t, kPostingBlockSize / kWordBits> words = {};
  };

  void Add(uint64_t number) {
    bitmaps_[number / kPostingBlockSize].Add(number % kPostingBlockSize);
  }
  void AddBlock(uint32_t id, std::string_view postings);
  void AddAll(const NumberSet& other);
  NumberSet Within(const NumberSet& other) const { return Masked(other, 0); }
  NumberSet Without(const NumberSet& other) const { return Masked(other, UINT64_MAX); }

  size_t bitmaps() const { return bitmaps_.size(); }
  size_t Count() const;
  Bitmap BitmapOf(uint32_t id) const;
  // Those in which it has numbers, ascending.
  std::vector<uint32_t> PostingBlocks() const;
  std::vector<uint32_t> ColumnBlocks() const;

  // Ascending.
  template <typename Visit>
  void ForEach(const Visit& visit) const {
    for (const auto& [id, bitmap] : bitmaps_) {
      for (size_t i = 0; i < bitmap.words.size(); ++i) {
        for (uint64_t word = bitmap.words[i]; word != 0; word &= word - 1)
          visit(id * kPostingBlockSize + i * kWordBits + std::countr_zero(word));
      }
    }
  }

 private:
  NumberSet Masked(const NumberSet& mask, uint64_t flipped) const;

  absl::btree_map<uint32_t, Bitmap> bitmaps_;
};

}  // namespace kindred::search

#endif  // KINDRED_INDEX_NUMBER_SET_H_

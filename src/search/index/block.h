// A block has a value for some of up to 256 consecutive document numbers. Posting lists and columns
// are made of blocks, each under a key that ends with its id as a u32 (index/index_keys.h).
//
//   block := (gap:u8 value:bytes)+      the gap is the count of numbers that are passed over
#ifndef KINDRED_INDEX_BLOCK_H_
#define KINDRED_INDEX_BLOCK_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "base/bytes.h"
#include "index/index_store.h"
#include "schema/deadline.h"

namespace kindred::search {

// The numbers in a block. A write replaces whole blocks, and a query pays for each that it reads.
inline constexpr size_t kPostingBlockSize = 256;
inline constexpr size_t kColumnBlockSize = 32;

// Calls `visit(offset, value)` in ascending order. It ends at bytes that are malformed.
template <typename Visit>
void ForEachInBlock(std::string_view block, const Visit& visit) {
  const char *next = block.data(), *const end = next + block.size();
  for (size_t offset = 0; end - next >= 2; ++offset) {
    offset += static_cast<uint8_t>(*next++);
    uint64_t size = static_cast<uint8_t>(*next++);
    if (size >= 0x80) {  // A reader for all would keep the position in memory, which is slow.
      ByteReader in(std::string_view(next - 1, end));
      size = in.Varint();
      if (!in.ok()) return;
      next = end - in.remaining();
    }
    if (offset >= kPostingBlockSize || size > static_cast<size_t>(end - next)) return;
    visit(offset, std::string_view(next, size));
    next += size;
  }
}

std::string BlockKey(std::string_view prefix, uint32_t id);

// Visits those of the blocks that exist. It scans where ids are close, and skips the rest.
// REQUIRES: `ids` ascend
void ReadBlocks(IndexReader& reader, std::string_view prefix, std::span<const uint32_t> ids,
                Deadline& deadline,
                absl::FunctionRef<void(uint32_t id, std::string_view block)> visit);

// Gathers changes, so that each block is read and written once. A value of one thread.
class BlockChanges {
 public:
  explicit BlockChanges(size_t block_size) : block_size_(block_size) {}

  // No value erases the number. The last change of a number counts.
  void Set(std::string_view prefix, uint64_t number, std::optional<std::string_view> value);
  // `may_exist` is asked about the first number of each block, to spare a look-up.
  void Store(IndexReader& reader, IndexBatch& batch,
             absl::FunctionRef<bool(uint64_t number)> may_exist) const;

 private:
  const size_t block_size_;
  std::string key_;
  absl::flat_hash_map<std::string, std::string> changes_;  // (offset:u8 is_set:u8 value:bytes)*
};

}  // namespace kindred::search

#endif  // KINDRED_INDEX_BLOCK_H_

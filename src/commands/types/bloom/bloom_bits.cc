#include "bloom/bloom_bits.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr uint64_t kChunkBits = 8 * BloomBits::kChunkBytes;

std::string ChunkKey(uint64_t index) {
  std::string key;
  ByteWriter(&key).U32(static_cast<uint32_t>(index));
  return key;
}

}  // namespace

std::string_view BloomBits::Stored(uint64_t index) {
  const std::string key = ChunkKey(index);
  return tree_.AtIfKey(tree_.LowerBound(key), key).value_or(Tree::Entry()).value;
}

bool BloomBits::Test(uint64_t bit) {
  const auto changed = changed_.find(bit / kChunkBits);
  const std::string_view chunk =
      changed != changed_.end() ? changed->second : Stored(bit / kChunkBits);
  const size_t byte = bit % kChunkBits / 8;
  return byte < chunk.size() && (chunk[byte] >> bit % 8 & 1) != 0;
}

void BloomBits::Set(uint64_t bit) {
  const uint64_t index = bit / kChunkBits;
  auto changed = changed_.find(index);
  if (changed == changed_.end()) changed = changed_.emplace(index, Stored(index)).first;
  std::string& chunk = changed->second;
  const size_t byte = bit % kChunkBits / 8;
  chunk.resize(std::max(chunk.size(), byte + 1));
  chunk[byte] = static_cast<char>(chunk[byte] | 1 << bit % 8);
}

void BloomBits::Save() {
  auto next = changed_.begin();
  ForEachElement(changed_.size(), [&](size_t) {
    const auto& [index, chunk] = *next++;
    const std::string key = ChunkKey(index);
    const uint64_t rank = tree_.LowerBound(key);
    const bool is_stored = rank < tree_.size() && tree_.KeyAt(rank) == key;
    is_stored ? tree_.Replace(rank, chunk) : tree_.Insert(rank, key, chunk);
  });
  changed_.clear();
}

void BloomBits::Read(uint64_t offset, size_t size, std::string* out) {
  const size_t begin = out->size();
  const uint64_t from = tree_.LowerBound(ChunkKey(offset / kChunkBytes));
  const uint64_t to = tree_.LowerBound(ChunkKey((offset + size + kChunkBytes - 1) / kChunkBytes));
  out->resize(begin + size);
  tree_.Scan(from, to, Tree::Order::kAscending, [&](const Tree::Entry& chunk) {
    const uint64_t at = uint64_t{ByteReader(chunk.key).U32()} * kChunkBytes;
    const uint64_t first = std::max(at, offset);
    const uint64_t end = std::min(at + chunk.value.size(), offset + size);
    if (first < end) chunk.value.copy(&(*out)[begin + first - offset], end - first, first - at);
  });
}

void BloomBits::Write(uint64_t offset, std::string_view bytes) {
  const uint64_t first = offset / kChunkBytes;
  uint64_t index = first;
  std::vector<Tree::OwnedEntry> chunks;
  for (size_t at = offset % kChunkBytes; !bytes.empty(); at = 0, ++index) {
    const std::string_view part = bytes.substr(0, kChunkBytes - at);
    bytes.remove_prefix(part.size());
    std::string chunk(part.size() < kChunkBytes ? Stored(index) : "");
    chunk.resize(kChunkBytes);
    chunk.replace(at, part.size(), part);
    chunk.resize(chunk.find_last_not_of('\0') + 1);
    if (!chunk.empty()) chunks.push_back({ChunkKey(index), std::move(chunk)});
  }
  tree_.ReplaceRange(tree_.LowerBound(ChunkKey(first)), tree_.LowerBound(ChunkKey(index)), chunks);
}

}  // namespace kindred
